package main

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// onTerminal runs the command on a terminal of 100 columns, and returns what it prints on standard output.
func onTerminal(t *testing.T, dir string, args ...string) string {
	t.Helper()
	outer, terminal := pseudoTerminal(t)
	defer outer.Close()
	if err := unix.IoctlSetWinsize(int(terminal.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 40, Col: 100}); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "faultline", args...) // TestMain has put it into PATH
	cmd.Dir, cmd.Stdout, cmd.Env = dir, terminal, append(os.Environ(), "NO_COLOR=1", "TERM=xterm")
	err := cmd.Start()
	_ = terminal.Close()
	if err != nil {
		t.Fatal(err)
	}
	out, _ := io.ReadAll(outer) // ends with an error when the command closes the terminal
	_ = cmd.Wait()              // the text has the verdict
	return strings.ReplaceAll(string(out), "\r", "")
}

func TestTerminalGetsTheStoryAndThenTheVerdict(t *testing.T) {
	dir := t.TempDir()
	history := onTerminal(t, dir, "gen", "--anomaly", "stale-read", "--ops", "100")
	if err := os.WriteFile(dir+"/h.jsonl", []byte(history), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{
		"check --html page.html h.jsonl",
		"run --on sim --seed 1 --opt vary=false --opt reads=local --time 5s",
		"report runs/latest",
	} {
		out := onTerminal(t, dir, strings.Fields(command)...)
		story, ending, _ := strings.Cut(out, "\nINVALID  ")
		isOrdered := strings.HasPrefix(story, "what happened") && strings.Contains(ending, "\nreport: ")
		if !isOrdered || strings.Count(out, "\n") > 30 || strings.Contains(out, "\t") {
			t.Errorf("%s:\n%s", command, out)
		}
	}
}
