package suites

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/junittest"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestConclusion(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		states []State
		want   Conclusion
	}{
		{nil, Conclusion{Expected, 0, "s: this shard has no cases"}},
		{[]State{Expected, Expected}, Conclusion{Expected, 0, "s: 2 of 2 cases passed"}},
		{[]State{Expected, Expected, Undecided}, Conclusion{Undecided, 2, "s: 2 of 3 cases passed; 1 had no verdict"}},
		{[]State{Expected, Known}, Conclusion{Known, 0, "s: 1 of 2 cases passed; 1 failed in a known way"}},
		{[]State{Known, Undecided}, Conclusion{Undecided, 2, "s: 0 of 2 cases passed; 1 failed in a known way and 1 had no verdict"}},
		{[]State{Expected, Skipped}, Conclusion{Skipped, 255, "s: 1 of 2 cases passed; 1 remained untested"}},
		{
			[]State{Undecided, Skipped, Untested},
			Conclusion{Untested, 255, "s: 0 of 3 cases passed; 1 had no verdict and 2 remained untested"},
		},
		{
			[]State{Untested, Unexpected, Expected},
			Conclusion{Unexpected, 1, "s: 1 of 3 cases failed; 1 passed and 1 remained untested"},
		},
	} {
		if got := Conclude("s", test.states...); got != test.want {
			t.Errorf("%v: got %+v, want %+v", test.states, got, test.want)
		}
	}
}

func TestAllOutputsOfASuiteAgree(t *testing.T) {
	t.Parallel()
	s := read(t, "{name: s, runs: [{name: a}]}")
	for _, state := range []State{Expected, Unexpected, Undecided, Untested, Skipped} {
		m := Sum(s, []Outcome{{State: state}})
		var text, markdown, page, junit bytes.Buffer
		err := errors.Join(m.WriteText(&text), m.WriteMarkdown(&markdown), m.WriteHTML(&page), WriteJUnit(&junit, m))
		if err != nil {
			t.Fatal(err)
		}
		label, headline := state.Label(), m.Conclusion().Headline
		if m.State() != state || m.Report().State != state {
			t.Errorf("%s: the summary has the state %s, and its JSON %s", state, m.State(), m.Report().State)
		}
		if !strings.HasSuffix(text.String(), label+"  "+headline+".\n") ||
			!strings.Contains(markdown.String(), label+" "+headline) ||
			!strings.Contains(page.String(), label+"</span><h1>"+headline) {
			t.Errorf("%s: an output lacks %s %s:\n%s\n%s", state, label, headline, &text, &markdown)
		}
		if strings.Contains(junit.String(), `failures="0" errors="0"`) != (state == Expected) {
			t.Errorf("%s: %s", state, &junit)
		}
	}
}

func TestACaseWithoutRunsHasNotPassed(t *testing.T) {
	t.Parallel()
	if state := Sum(read(t, "{name: s, runs: [{name: a}]}"), nil).State(); state != Skipped {
		t.Errorf("got %s", state)
	}
}

func TestSuitesOfSystemsAreCompleteAndShort(t *testing.T) {
	t.Parallel()
	// A run also starts its containers, reads all keys and is checked. ZooKeeper needs longest for that.
	const aroundContainers = 10 * time.Second
	for _, name := range []string{"zookeeper", "redis", "etcd", "raft"} {
		s, err := Open(name)
		if err != nil {
			t.Fatal(err)
		}
		faults := map[string]string{} // by workload
		var total time.Duration
		for _, c := range s.Cases {
			if c.Need != c.Of {
				t.Errorf("%s: %s may miss in some runs", name, c.Name)
			}
			if c.Expect.Verdict == checker.Valid && !c.Expect.Any {
				for workload := range strings.SplitSeq(c.Test.Workload, ",") {
					faults[workload] += c.Test.Nemesis + strings.ReplaceAll(c.Test.Plan, "silent", "partition")
				}
				if c.Expect.duties == nil {
					t.Errorf("%s: %s tests no promise", name, c.Name)
				}
			}
			total += c.Time()
			if c.Test.On == "docker" {
				total += aroundContainers
			}
		}
		for _, workload := range []string{"register", "lock", "cache"} {
			for _, fault := range []string{"partition", "kill", "pause"} {
				if !strings.Contains(faults[workload], fault) {
					t.Errorf("%s tests no %s under %s", name, workload, fault)
				}
			}
		}
		if !slices.ContainsFunc(s.Cases, func(c Case) bool { return len(c.Expect.Anomalies) > 0 }) {
			t.Errorf("%s has no control", name)
		}
		if !slices.ContainsFunc(s.Cases, func(c Case) bool { return c.Test.Options["plan"] == "rounds" }) {
			t.Errorf("%s has no rounds", name)
		}
		limit := 8 * time.Minute
		if s.Parallel() == AsManyAsFit { // two cores hold about two cases at a time
			total, limit = total/2, 5*time.Minute
		}
		if total > limit {
			t.Errorf("%s takes about %v", name, total)
		}
	}
}

// outputsOf returns all outputs of a summary by their names.
func outputsOf(t *testing.T, m Summary) map[string]string {
	t.Helper()
	var text, markdown, page, junit bytes.Buffer
	err := errors.Join(m.WriteText(&text), m.WriteMarkdown(&markdown), m.WriteHTML(&page), WriteJUnit(&junit, m))
	if err = errors.Join(err, junittest.Check(junit.Bytes())); err != nil {
		t.Fatal(err)
	}
	return map[string]string{"text": text.String(), "markdown": markdown.String(), "page": page.String(), "junit": junit.String()}
}

func TestTheSummarySaysIfValidRunsWereOverloaded(t *testing.T) {
	s := read(t, "{name: s, runs: [{name: a}]}")
	for _, overloaded := range []bool{true, false} {
		run := Outcome{State: Expected, Results: rundir.Results{Verdict: checker.Valid, Load: &rundir.Load{Overloaded: overloaded}}}
		for name, output := range outputsOf(t, Sum(s, []Outcome{run})) {
			if strings.Contains(output, "The machine was overloaded") != overloaded {
				t.Errorf("overloaded is %v, and the %s is\n%s", overloaded, name, output)
			}
		}
	}
}

func TestThePageAndJUnitHaveAllWarnings(t *testing.T) {
	s := read(t, "{name: s, runs: [{name: a, opts: {reads: local}, opts.reads: lease}]}")
	run := Outcome{State: Expected, Results: rundir.Results{Verdict: checker.Valid, Warnings: []string{"n1 logged <b>"}}}
	outputs := outputsOf(t, Sum(s, []Outcome{run}))
	for _, name := range []string{"page", "junit"} {
		if !strings.Contains(outputs[name], "n1 logged &lt;b&gt;") || !strings.Contains(outputs[name], "is repeated") {
			t.Errorf("the %s lacks a warning:\n%s", name, outputs[name])
		}
	}
	if limits := Sum(s, []Outcome{run}).Report().Cases[0].Limits; len(limits) != 2 {
		t.Errorf("a merge of shards would get %+v", limits)
	}
	_, folded, _ := strings.Cut(outputs["page"], "<details><summary>Flags")
	if strings.Count(outputs["page"], "opt=reads") != 1 || !strings.Contains(folded, "opt=reads") {
		t.Errorf("the flags are not folded away:\n%s", outputs["page"])
	}
}

func TestAnErrorOfSeveralCasesIsShownOnce(t *testing.T) {
	s := read(t, "{name: s, runs: [{name: a}, {name: b}, {name: c}, {name: d}]}")
	var progress strings.Builder
	view := NewView(&progress, nil, s)
	var outcomes []Outcome
	for i, text := range []string{"no engine", "no engine", "no engine", "no image"} {
		outcomes = append(outcomes, Outcome{Case: i, State: Untested, Error: text})
		view.Update(outcomes[i])
	}
	outputs := outputsOf(t, Sum(s, outcomes))
	delete(outputs, "junit") // a CI service shows each case alone
	outputs["progress"] = progress.String()
	for name, output := range outputs {
		if strings.Count(output, "no engine") != 1 || strings.Count(output, "no image") != 1 {
			t.Errorf("the %s is\n%s", name, output)
		}
	}
	if !strings.Contains(outputs["text"], "a, and 2 other cases with the same error") {
		t.Errorf("the text is\n%s", outputs["text"])
	}
}
