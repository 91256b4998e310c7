package suites

import (
	"errors"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestEachFormSumsPorcupinesResults(t *testing.T) {
	run := func(folder string, o rundir.SecondOpinion) Outcome {
		return Outcome{State: Expected, Folder: folder, Results: rundir.Results{Verdict: checker.Invalid, Porcupine: &o}}
	}
	m := Sum(Suite{Name: "s", Cases: []Case{{Name: "control", Of: 2, Need: 2}}}, []Outcome{
		run("first", rundir.SecondOpinion{Keys: 3, Legal: 3}),
		run("second", rundir.SecondOpinion{Keys: 3, Legal: 1, Illegal: 2, Violations: []crosscheck.Violation{{Key: "k1"}}}),
	})
	var text, markdown, junit, page strings.Builder
	if err := errors.Join(m.WriteText(&text), m.WriteMarkdown(&markdown), WriteJUnit(&junit, m), m.WriteHTML(&page)); err != nil {
		t.Fatal(err)
	}
	for _, form := range []string{text.String(), markdown.String(), junit.String(), page.String()} {
		if !strings.Contains(form, "Porcupine confirms that 2 of 6 keys are not linearizable.") {
			t.Errorf("Porcupine's result is missing in:\n%s", form)
		}
	}
}
