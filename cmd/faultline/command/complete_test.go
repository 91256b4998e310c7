package command

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// printed runs a command, and returns all that it printed and its exit code.
func printed(args ...string) (string, int) {
	var out strings.Builder
	env := Default()
	env.Stdout, env.Stderr = &out, &out
	code := Main(args, env)
	return out.String(), code
}

func TestShellCompletesNames(t *testing.T) {
	for line, want := range map[string]string{
		"run --system et":                          "etcd",
		"run --workload cache-":                    "cache-aside",
		"run --nemesis kill,partition:lea":         "kill,partition:leader",
		"run --system redis --opt mo":              "mode=",
		"hunt --system etcd --opt reads=ser":       "reads=serializable",
		"run --workload lock --opt tt":             "ttl=",
		"run --nemesis pause --opt pause.fo":       "pause.for=",
		"check --level read-yo":                    "read-your-writes",
		"list systems zoo":                         "zookeeper",
		"suite smo":                                "smoke",
		"init --language ja":                       "java",
		"init --client zoo":                        "zookeeper",
		"check --model que":                        "queue",
		"run --system zookeeper --workload l":      "lock",
		"run --system kafka --workload l":          "log",
		"run --system ./my.yaml --opt min-overlap": "min-overlap=",
	} {
		out, _ := printed(append([]string{cobra.ShellCompRequestCmd}, strings.Fields(line)...)...)
		first, _, _ := strings.Cut(out, "\n")
		if got, _, _ := strings.Cut(first, "\t"); got != want {
			t.Errorf("%s: got %q, want %q", line, out, want)
		}
	}
}

func TestLikelyMistakesAreExplained(t *testing.T) {
	for line, want := range map[string]string{
		"run --faults partition,kill":                        "use --nemesis partition,kill",
		"hunt --faults kill:leader":                          "use --nemesis kill:leader",
		"list systems ectd":                                  "etcd",
		"run --level causal --opt level=sequential":          "given twice",
		"run --on sim --workload queue --level linearisable": "did you mean linearizable?",
		"run --workload queue --level causal":                "a queue has no such level",
		"run --workload lock --level causal":                 "promised",
		"run --workload watch --level causal":                "the workload watch has no levels",
		"run redis":                                          "use `faultline run --system redis`",
		"hunt redis":                                         "use `faultline hunt --system redis`",
		"rnu":                                                "did you mean run?",
		"open":                                               `"open"; expected one of`,
		"run --duration 5s":                                  "did you mean --time?",
		"run --for 10s":                                      "use --time 10s",
		"run --junit out.xml":                                "runs/latest/junit.xml",
		"run --html out.html":                                "report --open",
		"run --workload set --level casual":                  "causal",
	} {
		out, code := printed(strings.Fields(line)...)
		if code != exit.Usage || !strings.Contains(out, want) {
			t.Errorf("%s: exit %d, %s", line, code, out)
		}
	}
}

// TestBashCompletesAListOfFaults runs the script for bash. A function stands in for the command.
func TestBashCompletesAListOfFaults(t *testing.T) {
	script, _ := printed("completion", "bash")
	answer, _ := printed(cobra.ShellCompRequestCmd, "run", "--nemesis", "partition,ki")
	answer, _, _ = strings.Cut(answer, "Completion ended") // this goes to standard error
	script += `
		faultline() { printf %s "$ANSWER"; }
		_init_completion() { words=(faultline run --nemesis partition,ki); cword=3; cur=partition,ki; }
		__start_faultline; echo "${COMPREPLY[@]}"`
	bash := exec.CommandContext(t.Context(), "bash", "-c", script)
	bash.Env = append(os.Environ(), "ANSWER="+answer)
	if out, err := bash.Output(); err != nil || string(out) != "partition,kill\n" {
		t.Errorf("got %q, %v", out, err)
	}
}

func TestShortAnswers(t *testing.T) {
	for line, want := range map[string]string{
		"--version":                 " (commit ",
		"list suites":               "smoke ",
		"list anomalies stale-read": "  3. Client 2 reads x = 1.\n",
		"list anomalies G0 --json":  `"causes": "Write locks`,
	} {
		if out, code := printed(strings.Fields(line)...); code != 0 || !strings.Contains(out, want) {
			t.Errorf("%s: exit %d, %s", line, code, out)
		}
	}
}

func TestHelpFitsAPager(t *testing.T) {
	for _, c := range Root().Commands() {
		out, _ := printed(c.Name(), "--help-all")
		_, flags, _ := strings.Cut(out, "Flags:") // examples are not wrapped, so that they can be pasted
		description, _, _ := strings.Cut(out, "Usage:")
		for line := range strings.SplitSeq(description+flags, "\n") {
			if utf8.RuneCountInString(line) > pipedHelpWidth {
				t.Errorf("%s: too wide: %s", c.Name(), line)
			}
		}
	}
}

func TestListHasEveryLevel(t *testing.T) {
	for _, level := range slices.Concat(consistency.Names(), txn.Levels()) {
		if named(levelEntries(), level).Doc == "" {
			t.Errorf("list levels lacks %s", level)
		}
	}
}

func TestListsFitATerminal(t *testing.T) {
	const width = 80
	env := Default()
	var out strings.Builder
	for _, entries := range [][]entry{env.systemEntries(), env.workloadEntries(), env.faultEntries(), env.runEntries(), levelEntries()} {
		out.WriteString(render.Document{overviewOf(entries, width), detailsOf(entries, width)}.Text(render.Screen{Width: width}))
	}
	for line := range strings.Lines(out.String()) {
		if utf8.RuneCountInString(line) > width {
			t.Errorf("too wide: %s", line)
		}
	}
}

func TestHelpShowsEachFlagOnceAndTheMainOnesFirst(t *testing.T) {
	out, _ := printed("run", "--help-all")
	_, flags, _ := strings.Cut(out, "\nFlags:\n")
	if !strings.HasPrefix(strings.TrimSpace(flags), "--system ") {
		t.Errorf("--system is not the first flag:\n%s", flags)
	}
	for _, flag := range []string{"--opt", "--time", "--seeds", "--help"} {
		if n := strings.Count(flags, "  "+flag+" ") + strings.Count(flags, "-h, "+flag); n != 1 {
			t.Errorf("%s is listed %d times", flag, n)
		}
	}
}
