package command

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// TestEveryCommandShowsAnExample checks that the help of every command starts with an example.
func TestEveryCommandShowsAnExample(t *testing.T) {
	t.Parallel()
	env := Default()
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		if c.Hidden || c.Name() == "help" || c.Name() == "completion" {
			return
		}
		if c.Example == "" || c.Short == "" {
			t.Errorf("%s has no example, or does not say what it does", c.CommandPath())
		}
		for _, sub := range c.Commands() {
			visit(sub)
		}
	}
	visit(newRootCmd(&env))
}

// TestEveryAnomalyHasItsPromise checks that reports explain the violated promise for every anomaly
// that a planted bug can cause.
func TestEveryAnomalyHasItsPromise(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for _, s := range Default().Systems {
		for _, b := range s.SelfTest.Bugs {
			for _, name := range b.Expects {
				seen[name] = true
			}
		}
	}
	if len(seen) < 10 {
		t.Errorf("the catalogues have only %v", seen)
	}
	for name := range seen {
		r := rundir.Results{Verdict: checker.Invalid, Anomalies: []rundir.Anomaly{{Anomaly: checker.Anomaly{Name: name}}}}
		var text strings.Builder
		if err := reports.Text(&text, r, nil, reports.TextOptions{}); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(text.String(), "Violated rule: ") {
			t.Errorf("%s breaks no promise that a report knows", name)
		}
	}
}

func TestHelpShowsASwitchWithoutAValue(t *testing.T) {
	t.Parallel()
	c := &cobra.Command{Use: "example"}
	c.Flags().Bool("json", false, "print JSON")
	var help strings.Builder
	printFlags(&help, c, 100)
	if want := "--json   print JSON\n"; !strings.HasSuffix(help.String(), want) {
		t.Errorf("expected %q at the end of %q", want, help.String())
	}
}

// eachCommand calls f for all commands that the help lists, with the arguments that name them.
func eachCommand(c *cobra.Command, f func(c *cobra.Command, args []string)) {
	f(c, strings.Fields(c.CommandPath())[1:])
	for _, sub := range c.Commands() {
		if !sub.Hidden {
			eachCommand(sub, f)
		}
	}
}

func TestHelpFitsOnOneScreen(t *testing.T) {
	const rows, columns = 40, 100
	eachCommand(Root(), func(c *cobra.Command, args []string) {
		out, code := printed(append(args, "--help")...)
		if lines := strings.Count(out, "\n"); code != 0 || lines > rows || !strings.Contains(out, "\nExamples:\n  faultline ") {
			t.Errorf("%s: exit code %d; want an example within %d lines, got %d:\n%s", c.CommandPath(), code, rows, lines, out)
		}
		for line := range strings.SplitSeq(out, "\n") {
			if utf8.RuneCountInString(line) > columns {
				t.Errorf("%s: too wide: %s", c.CommandPath(), line)
			}
		}
		short, isShort := shortHelpOf(c)
		if isShort && !strings.Contains(out, c.CommandPath()+" --help-all") {
			t.Errorf("%s does not say how to see all flags", c.CommandPath())
		}
		for name := range strings.FieldsSeq(short.flags) {
			if !strings.Contains(out, "  --"+name+" ") {
				t.Errorf("%s lacks its main flag --%s", c.CommandPath(), name)
			}
		}
	})
}

func TestHelpAllShowsEverything(t *testing.T) {
	eachCommand(Root(), func(c *cobra.Command, args []string) {
		out, code := printed(append(args, "--help-all")...)
		hasDescription := strings.Contains(strings.Join(strings.Fields(out), " "), strings.Join(strings.Fields(c.Long), " "))
		if code != 0 || !hasDescription || !strings.Contains(out, c.Example) {
			t.Errorf("%s: exit code %d, and a part is missing:\n%s", c.CommandPath(), code, out)
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && !strings.Contains(out, " --"+f.Name+" ") {
				t.Errorf("%s lacks --%s", c.CommandPath(), f.Name)
			}
		})
		for _, sub := range c.Commands() {
			if !sub.Hidden && !strings.Contains(out, "\n  "+sub.Name()+" ") {
				t.Errorf("%s lacks the command %s", c.CommandPath(), sub.Name())
			}
		}
	})
}

func TestTheSuiteInTheHelpWorksAsATestAndAsAComparison(t *testing.T) {
	out, _ := printed("suite", "--help")
	file := regexp.MustCompile(`(?s)  name: mine\n.*?\n\n`).FindString(out)
	comparison := "  compare: true\n" + strings.Replace(file, ", expect: invalid", "", 1)
	for _, text := range []string{file, comparison} {
		path := filepath.Join(t.TempDir(), "mine.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, code := printed("suite", path, "--dry-run"); code != 0 || !strings.Contains(out, "reads=serializable") {
			t.Errorf("exit code %d for\n%s\n%s", code, text, out)
		}
	}
}
