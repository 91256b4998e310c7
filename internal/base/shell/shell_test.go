package shell_test

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/reports/plain"
)

func TestQuote(t *testing.T) {
	for arg, want := range map[string]string{
		"partition:one,kill": "partition:one,kill",
		"größe=1":            "größe=1",
		"":                   "''",
		"partition, kill":    "'partition, kill'",
		"a?":                 "'a?'",
		"[a]":                "'[a]'",
		"#a":                 "'#a'",
		"~":                  "'~'",
		"a!b":                "'a!b'",
		"=ls":                "'=ls'",
		"it's":               `'it'\''s'`,
		"a\nb's\n":           `$'a\nb\047s\n'`,
	} {
		if got := shell.Quote(arg); got != want {
			t.Errorf("%q: %s, want %s", arg, got, want)
		}
	}
}

// Bash reads the arguments back from a line that was printed as the reports print it.
func TestBashReadsWhatWasPrinted(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("bash is not installed")
	}
	parts := append(strings.Split("a7 \n\t\r\x1b'\"\\$`?*[]{},#~!=&;|<>()é\u202e\u00a0", ""), "\xff", "##[", "::")
	rng := rand.New(rand.NewPCG(1, 2))
	args := make([]string, 2000)
	for i := range args {
		for range rng.IntN(5) {
			args[i] += parts[rng.IntN(len(parts))]
		}
	}
	cmd := exec.CommandContext(t.Context(), bash, "-c", `printf '%s\0' `+plain.Lines(plain.Clean(shell.Join(args...))))
	cmd.Dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(cmd.Dir, "a"), nil, 0o600); err != nil { // for patterns to match
		t.Fatal(err)
	}
	out, err := cmd.Output()
	if got := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"); err != nil || !slices.Equal(got, args) {
		t.Errorf("%v\n got %q\nwant %q", err, got, args)
	}
}

func TestWrappedCommandHasTheSameArguments(t *testing.T) {
	args := []string{"--client", "python3 it's.py --port 1 --host a", "--opt", "a\nb --c", "--seed", "7"}
	lines := shell.Wrap(shell.Join(append([]string{"printf", `%s\0`}, args...)...), 20)
	out, err := exec.CommandContext(t.Context(), "bash", "-c", strings.Join(lines, "\n    ")).Output()
	if want := strings.Join(args, "\x00") + "\x00"; err != nil || string(out) != want || len(lines) != 4 {
		t.Errorf("%q printed %q, %v", lines, out, err)
	}
}
