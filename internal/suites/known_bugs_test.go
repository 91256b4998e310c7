package suites

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestWhichKnownBugsFailACase(t *testing.T) {
	t.Parallel()
	strict := read(t, "{name: s, runs: [{name: a}]}")
	usual := read(t, "{name: s, runs: [{name: a, expect: {known-bugs: unfixed}}]}")
	unfixed := rundir.ClassCount{Class: anomaly.KnownBug, Reference: "BUG-1"}
	fixed := rundir.ClassCount{Class: anomaly.KnownBug, Reference: "BUG-2", Fixed: "1.2"}
	for _, c := range []struct {
		suite Suite
		found []rundir.ClassCount
		want  State
		text  string
	}{
		{strict, []rundir.ClassCount{unfixed}, Unexpected, "known bug BUG-1"},
		{usual, []rundir.ClassCount{unfixed}, Known, "No release fixes this bug, so it does not fail the suite. Set x."},
		{usual, []rundir.ClassCount{unfixed, fixed}, Unexpected, "known bug BUG-2, fixed in 1.2"},
		{usual, []rundir.ClassCount{unfixed, {Class: anomaly.Unexamined}}, Unexpected, "FAIL"},
		{read(t, "{name: s, runs: [{name: a, expect: any}]}"), []rundir.ClassCount{fixed}, Known, "The known bug BUG-2 has"},
		{read(t, "{name: s, runs: [{name: a, expect: invalid}]}"), []rundir.ClassCount{fixed}, Expected, "as it must"},
		{usual, nil, Unexpected, "FAIL"},
		{usual.IgnoringKnownBugs(), []rundir.ClassCount{fixed}, Known, "Known bugs are ignored"},
		{usual.IgnoringKnownBugs(), []rundir.ClassCount{fixed, {Class: anomaly.Bug}}, Unexpected, "FAIL"},
	} {
		r := rundir.Results{Verdict: checker.Invalid, Classes: c.found}
		for _, f := range c.found {
			r.Anomalies = append(r.Anomalies, rundir.Anomaly{Anomaly: checker.Anomaly{Name: "lost"}})
			r.Explanations = append(r.Explanations, rundir.Explanation{Reference: f.Reference, Fixed: f.Fixed, Text: "Set x."})
		}
		state := stateOf(c.suite.Cases[0].Expect, r, nil)
		var text strings.Builder
		err := Sum(c.suite, []Outcome{{State: state, Results: r}}).WriteText(&text)
		if err != nil || state != c.want || !strings.Contains(text.String(), c.text) {
			t.Errorf("%+v: got %s, want %s with %q: %v\n%s", c.found, state, c.want, c.text, err, &text)
		}
	}
}

// withKnownBug returns a run of the case in withPromises, in which a known bug has broken the promise of locks.
func withKnownBug() rundir.Results {
	r := showing(0, "double-hold", anomaly.KnownBug)
	r.Classes[0].Reference = "BUG-1"
	return r
}

func TestACaseWithAKnownBugIsKnownInEachOutput(t *testing.T) {
	t.Parallel()
	m := summaryWithPromises(t, withKnownBug())
	if rows := rowsOf(m); rows[0] != "KNOWN KNOWN KNOWN" || m.Conclusion().ExitCode != 0 {
		t.Errorf("got the rows %q and %+v", rows, m.Conclusion())
	}
	var text, markdown, page, junit, annotations, progress strings.Builder
	m.Suite.promises = nil // the other promises have passed
	err := errors.Join(m.WriteText(&text), m.WriteMarkdown(&markdown), m.WriteHTML(&page),
		WriteJUnit(&junit, m), WriteAnnotations(&annotations, m))
	if err != nil {
		t.Fatal(err)
	}
	NewView(&progress, nil, m.Suite).Update(m.Cases[0].Runs[0])
	for _, b := range []*strings.Builder{&text, &markdown, &page, &junit, &annotations, &progress} {
		output := b.String()
		isGreen := strings.Contains(output, "PASS") || strings.Contains(output, `class="badge valid"`)
		if isGreen || !strings.Contains(output, "KNOWN") || !strings.Contains(output, "The known bug BUG-1") {
			t.Errorf("got:\n%s", output)
		}
	}
	if !strings.HasSuffix(text.String(), "1 failed in a known way. The known bug BUG-1 has broken a promise.\n") {
		t.Errorf("the last line does not name the bug:\n%s", &text)
	}
	if report := m.Report(); report.State != Known || !slices.Equal(report.Cases[0].KnownBugs, []string{"BUG-1"}) {
		t.Errorf("got %+v", report)
	}
}

func TestAKnownBugWithoutAStoryMarksTheEventsOfItsRun(t *testing.T) {
	t.Parallel()
	r := showing(1, "lost", anomaly.KnownBug)
	r.Occurred = []string{"election"}
	if rows := rowsOf(summaryWithPromises(t, r)); rows[1] != "KNOWN KNOWN" {
		t.Errorf("got the rows %q", rows)
	}
}

func TestAResumedRunWithAKnownBugIsKnown(t *testing.T) {
	t.Parallel()
	dir, s := t.TempDir(), read(t, withPromises)
	j, err := NewJournal(dir, s, 1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	asOlderReleasesStoredIt := Outcome{State: Expected, Results: withKnownBug()}
	if err := errors.Join(j.Add(asOlderReleasesStoredIt), j.Close()); err != nil {
		t.Fatal(err)
	}
	if j, err = Resume(dir, s); err != nil {
		t.Fatal(err)
	}
	if err := j.Close(); err != nil || j.Done[0].State != Known {
		t.Errorf("got %+v, %v", j.Done, err)
	}
}

func TestAComparisonListsOnlyTheCasesThatItsTableDoesNotDescribe(t *testing.T) {
	t.Parallel()
	s := read(t, "{name: s, compare: true, defaults: {nemesis: partition}, runs: [{name: quiet}, {name: loud}]}")
	table := Sum(s, []Outcome{{Case: 0, State: Expected}, {Case: 1, State: Undecided}}).caseTable(s.Compare)
	if got := (render.Document{table}).Text(render.Log()); strings.Contains(got, "quiet") || !strings.Contains(got, "loud") {
		t.Errorf("got:\n%s", got)
	}
}
