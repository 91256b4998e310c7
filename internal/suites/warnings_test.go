package suites

import (
	"errors"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestACaseWarnsOfAnUpdateThatALockMayLose(t *testing.T) {
	lock := rundir.Results{Verdict: checker.Valid, Checks: []rundir.Check{{Figures: map[string]float64{"lost_updates": 1}}}}
	m := Sum(Suite{Name: "s", Cases: []Case{{Name: "lease", Of: 1, Need: 1}}}, []Outcome{{State: Expected, Results: lock}})
	var junit, page, text, markdown strings.Builder
	if err := errors.Join(WriteJUnit(&junit, m), m.WriteHTML(&page), m.WriteText(&text), m.WriteMarkdown(&markdown)); err != nil {
		t.Fatal(err)
	}
	for _, form := range []string{junit.String(), page.String(), text.String(), markdown.String()} {
		if !strings.Contains(form, "The run had 1 lost update.") {
			t.Errorf("the warning is missing in:\n%s", form)
		}
	}
}
