package helpers_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/helpers"
)

func TestTheExamplesLinkToTheHelpers(t *testing.T) {
	for language, path := range map[string]string{
		"python": "client/faultline.py", "java": "client/Faultline.java", "node": "client/faultline.mjs",
		"go": "libraries/go/faultline/faultline.go",
	} {
		linked, err := os.ReadFile("../../examples/" + path)
		if source, _ := helpers.Source(language); err != nil || !bytes.Equal(linked, source) {
			t.Errorf("examples/%s differs from the helper (%v); it must be a symbolic link", path, err)
		}
	}
}

func TestPythonNamesOnlyALineThatWaitsForAStore(t *testing.T) {
	need(t, "python3")
	t.Setenv("PYTHONPATH", "python")
	source, err := os.ReadFile("testdata/waits.py")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range []string{"driver", "native", "coroutine", "task", "two_tasks", "timer", "other_thread"} {
		t.Run(f, func(t *testing.T) {
			want := 0
			for i, line := range strings.Split(string(source), "\n") {
				if _, comment, _ := strings.Cut(line, "#"); strings.Contains(comment, f) {
					want = i + 1
				}
			}
			// An operation passes other lines before it waits. The program's time limit ends a wrong answer.
			const settled = 40
			ask := startWaiting(t, f)
			for inARow := 0; inARow < settled; inARow++ {
				if ask() != want {
					inARow = 0
				}
				time.Sleep(5 * time.Millisecond)
			}
		})
	}
}

// startWaiting begins an operation of waits.py. ask returns the line at which it waits, or 0.
func startWaiting(t *testing.T, f string) (ask func() int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	cmd := exec.CommandContext(ctx, "python3", "-B", "testdata/waits.py")
	in, _ := cmd.StdinPipe() // Start would fail too
	out, _ := cmd.StdoutPipe()
	t.Cleanup(func() { cancel(); _ = cmd.Wait() })
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintf(in, "%s\n{\"id\":1,\"f\":%q,\"value\":1,\"trace\":true}\n", hello, f)
	lines, last := json.NewDecoder(out), 0
	return func() int {
		fmt.Fprintln(in, `{"stack":1}`)
		var answer struct {
			ID, Stack int
			Frames    []struct{ Line int }
		}
		for answer.Stack == 0 {
			if err := lines.Decode(&answer); err != nil || answer.ID != 0 {
				t.Fatalf("the operation has ended, or stays at line %d: %v", last, err)
			}
		}
		if last = 0; len(answer.Frames) > 0 {
			last = answer.Frames[0].Line
		}
		return last
	}
}
