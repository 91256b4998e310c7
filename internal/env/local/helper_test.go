//go:build unix

package local

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/base/subprocess"
	"github.com/faultline-dev/faultline/internal/tests/goroutines"
	"github.com/faultline-dev/faultline/internal/tests/localtest"
)

// The test binary also runs as a node, and as a harness that is killed.
func TestMain(m *testing.M) {
	localtest.Main()
	if os.Getenv("LOCAL_TEST_HARNESS") != "" {
		helperHarness()
	}
	if os.Getenv("LOCAL_TEST_PROGRAM") != "" {
		programHarness()
	}
	goroutines.MustEnd(m)
}

// helperHarness starts a cluster, prints the pids and waits to be killed.
func helperHarness() {
	c, err := New(Config{
		Names: Names(2), Ports: localtest.Ports(), Framed: true,
		Command: localtest.Command(localtest.Node), Dir: os.Getenv("DIR"),
	})
	if err == nil {
		err = c.Up(ctx())
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	for _, n := range c.(*local).procs {
		fmt.Println(n.current().pid)
	}
	time.Sleep(time.Minute)
	os.Exit(1)
}

// programHarness starts a program with a child, prints a line and waits to be killed.
func programHarness() {
	cmd := exec.Command("sh", "-c", "sleep 60 & echo; wait")
	cmd.Stdout = os.Stdout
	if _, err := subprocess.StartHelper(cmd); err == nil {
		fmt.Println()
		time.Sleep(time.Minute)
	}
	os.Exit(1)
}

func TestChildrenOfAHelperEndWithAKilledHarness(t *testing.T) {
	harness := exec.CommandContext(t.Context(), os.Args[0])
	harness.Env = append(os.Environ(), "LOCAL_TEST_PROGRAM=1")
	out, err := harness.StdoutPipe()
	if err == nil {
		err = harness.Start()
	}
	if err == nil {
		_, err = io.ReadFull(out, make([]byte, 2)) // a line from the harness, and one from the program
	}
	if err != nil {
		t.Fatal(err)
	}
	_ = harness.Process.Kill()
	_ = out.(*os.File).SetReadDeadline(time.Now().Add(30 * time.Second))
	if _, err := io.ReadAll(out); err != nil {
		t.Errorf("a process still has the output open: %v", err)
	}
	_ = harness.Wait()
}
