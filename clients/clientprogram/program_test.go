//go:build unix

package clientprogram

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/goroutines"
)

// behaviour is the variable that makes the test binary a client program.
const behaviour = "SYSTEMFILE_TEST_CLIENT"

func TestMain(m *testing.M) {
	if how := os.Getenv(behaviour); how != "" {
		clientProgram(how)
		return
	}
	goroutines.MustEnd(m)
}

// clientProgram answers all operations, but misbehaves at the second one.
func clientProgram(how string) {
	in := bufio.NewScanner(os.Stdin)
	in.Scan()
	if how == "mute" {
		select {}
	}
	fmt.Println(`{"operations":["read","write"]}`)
	for id := 1; in.Scan(); id++ {
		if id == 2 {
			switch how {
			case "crash":
				fmt.Fprintln(os.Stderr, "out of ideas")
				os.Exit(3)
			case "half":
				fmt.Printf(`{"id":2,"type":"fail"`)
				os.Exit(0)
			case "hang":
				time.Sleep(time.Hour)
			case "endless":
				for {
					fmt.Print("endless ")
				}
			}
		}
		fmt.Printf("{\"id\":%d,\"type\":\"ok\",\"value\":5}\n", id)
	}
}

// systemWith returns the system of a file whose client is a program.
func systemWith(command string) clients.System {
	s := clients.System{Name: "x", Ports: []cluster.Port{{Name: "client"}}}
	s.File.Path, s.Drivers.Program = "x.yaml", &clients.Program{Command: []string{command}, Dir: "/"}
	return NewDriver(s, Settings{}).System()
}

// start opens a session with the test binary as the client program.
func start(tb testing.TB, how string) (*Client, error) {
	tb.Helper()
	tb.Setenv(behaviour, how)
	s := systemWith(os.Args[0])
	ctx, cancel := context.WithCancel(tb.Context())
	defer cancel()
	if how == "mute" {
		cancel()
	}
	c, err := s.Open(ctx, clients.Target{Node: cluster.Node{Name: "n1", Ports: map[string]string{"client": "127.0.0.1:1"}}})
	if err != nil {
		return nil, err
	}
	return c.(*Client), nil
}

// TestPrograms checks that an operation has an unknown outcome if the program fails during it.
func TestPrograms(t *testing.T) {
	for how, want := range map[string]string{
		"fine":    "",
		"crash":   "the client program ended (exit status 3); its last output: out of ideas",
		"half":    "the client program ended (exit status 0)",
		"hang":    "deadline exceeded",
		"endless": "printed a line of more than",
	} {
		t.Run(how, func(t *testing.T) {
			c, err := start(t, how)
			if err != nil {
				t.Fatal(err)
			}
			defer func() {
				for range 2 {
					if err := c.Close(); err != nil {
						t.Error(err)
					}
				}
			}()
			if r, err := (register{c}).Read(t.Context(), "k"); err != nil || r.Value != int64(5) {
				t.Fatalf("%v, %v", r, err)
			}
			ctx := t.Context()
			if how == "hang" {
				short, cancel := context.WithTimeout(ctx, 10*time.Millisecond)
				defer cancel()
				ctx = short
			}
			_, err = register{c}.Write(ctx, "k", int64(1))
			if want == "" && err == nil {
				return
			}
			if history.TypeOf(err) != history.Info || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %s", err, want)
			}
		})
	}
}

func TestMutePrograms(t *testing.T) {
	if _, err := start(t, "mute"); history.TypeOf(err) != history.Fail {
		t.Errorf("%v", err)
	}
}

func TestMissingProgram(t *testing.T) {
	s := systemWith("no-such-program")
	if err := s.Drivers.Learn(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "the client of x needs the program no-such-program, which is missing on this machine") {
		t.Error(err)
	}
}

// BenchmarkOperation measures how long the protocol takes for one operation, with a program that
// answers at once.
func BenchmarkOperation(b *testing.B) {
	c, err := start(b, "fast")
	if err != nil {
		b.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	ctx, cancel := context.WithTimeout(b.Context(), time.Hour)
	defer cancel()
	for b.Loop() {
		if _, err := (register{c}).Read(ctx, "k1"); err != nil {
			b.Fatal(err)
		}
	}
}
