package reports

import (
	"errors"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// everyOutput is like everything, but also has the outputs for CI.
func everyOutput(t *testing.T, s Source) map[string]string {
	t.Helper()
	var markdown, junit strings.Builder
	if err := errors.Join(writeSummary(&markdown, s), writeJUnit(&junit, s)); err != nil {
		t.Fatal(err)
	}
	all := everything(t, s)
	all["Markdown"], all["JUnit"] = markdown.String(), junit.String()
	return all
}

func TestEachOutputNamesTheDamageThatALockAllows(t *testing.T) {
	t.Parallel()
	const want = "The run had 2 overlaps of two holders and 1 lost update."
	s := readSynth(t, synthetic.Situations()["valid"])
	s.Results.Checks[0].Figures = map[string]float64{"overlaps": 2, "lost_updates": 1}
	long := strings.Repeat("a warning that competes for the few lines of a brief text ", 5)
	s.Results.Warnings = []string{long, long, long}
	var annotations strings.Builder
	if err := WriteAnnotations(&annotations, s.Results, ""); err != nil {
		t.Fatal(err)
	}
	outputs := everyOutput(t, s)
	outputs["annotation"] = annotations.String()
	for name, text := range outputs {
		if !strings.Contains(text, want) {
			t.Errorf("the %s lacks %q", name, want)
		}
	}
}

func TestEachOutputNamesTheWritesThatACrashMayLose(t *testing.T) {
	t.Parallel()
	s := readSynth(t, synthetic.Situations()["valid"])
	s.Results.Rollbacks = []replication.Rollback{{Event: "the crash of n1", Writes: 41}}
	for name, text := range everyOutput(t, s) {
		if !strings.Contains(text, "explains the loss of up to 41 writes") {
			t.Errorf("the %s does not name the loss", name)
		}
	}
}

func TestARunWithSeveralWorkloadsShowsItsWarnings(t *testing.T) {
	t.Parallel()
	const warning = "The run had 1 lost update."
	outputs := everyOutput(t, Source{Results: rundir.Results{
		System: "raft", Verdict: checker.Valid, Warnings: []string{warning},
		Workloads: []rundir.WorkloadResult{{Workload: "lock", Verdict: checker.Valid}, {Workload: "set", Verdict: checker.Valid}},
	}})
	for _, name := range []string{"brief text", "full text", "Markdown", "JUnit"} {
		if !strings.Contains(outputs[name], warning) {
			t.Errorf("the %s lacks the warning:\n%s", name, outputs[name])
		}
	}
}
