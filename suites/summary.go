package suites

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports"
)

// Summary contains the outcomes of a suite.
type Summary struct {
	Suite Suite
	Seed  uint64
	Took  time.Duration
	Cases []CaseSummary
	// Link returns the address of a run's folder for the HTML summary. If it is nil, the folder's
	// path is used.
	Link func(folder string) string
}

// CaseSummary contains the outcomes of a case.
type CaseSummary struct {
	Case
	State State
	Met   int // number of runs that were as expected
	Runs  []Outcome
}

// Sum returns the summary of a suite with the given outcomes.
func Sum(s Suite, outcomes []Outcome) Summary {
	m := Summary{Suite: s}
	for i, c := range s.Cases {
		x := CaseSummary{Case: c}
		count := map[State]int{}
		for _, o := range outcomes {
			if o.Case == i {
				x.Runs = append(x.Runs, o)
				count[o.State]++
			}
		}
		x.Met = count[Expected]
		x.State = Expected
		if x.Met < c.Need {
			for _, st := range []State{Unexpected, Untested, Skipped, Undecided} {
				if count[st] > 0 {
					x.State = st
					break
				}
			}
		}
		m.Cases = append(m.Cases, x)
	}
	return m
}

// State returns the worst state of all cases. From the worst to the best, the states are:
// unexpected, not tested, not run, unknown, expected.
func (m Summary) State() State {
	for _, st := range []State{Unexpected, Untested, Skipped, Undecided} {
		if slices.ContainsFunc(m.Cases, func(c CaseSummary) bool { return c.State == st }) {
			return st
		}
	}
	return Expected
}

// Sentence returns the outcome of the suite in one sentence.
func (m Summary) Sentence() string {
	count := map[State]int{}
	runs, tries := 0, 0
	for _, c := range m.Cases {
		count[c.State]++
		runs += len(c.Runs)
		tries += len(slices.DeleteFunc(c.Tries(), Try.overloaded)) // the comparison counts those
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %d of %d cases as expected, in %d runs", m.Suite.Name, count[Expected], len(m.Cases), runs)
	for _, st := range []State{Unexpected, Untested, Undecided, Skipped} {
		if count[st] > 0 {
			fmt.Fprintf(&b, "; %d %s", count[st], st)
		}
	}
	if tries > 0 {
		fmt.Fprintf(&b, "; runs repeated because their first verdict was unknown: %d", tries)
	}
	return b.String() + "."
}

// Tries returns the attempts that were repeated because of an unknown verdict or an overloaded machine.
func (c CaseSummary) Tries() []Try {
	var all []Try
	for _, o := range c.Runs {
		all = append(all, o.Tries...)
	}
	return all
}

// String returns the attempt as text: "repeated after unknown: REASON".
func (t Try) String() string {
	if t.overloaded() {
		return "repeated because " + t.Why
	}
	return "repeated after unknown: " + t.Why
}

// Bound describes how rare anomalies must be, given that none was found: "no anomaly in 10 runs; at
// 95 % confidence, fewer than 26 % of all runs have one". It returns "" if any run was invalid or
// fewer than two were valid.
func (c CaseSummary) Bound() string {
	n := 0
	for _, o := range c.Runs {
		switch o.Results.Verdict {
		case checker.Invalid:
			return ""
		case checker.Valid:
			n++
		case checker.Unknown: // such runs prove nothing, so they do not count
		}
	}
	if n < 2 {
		return ""
	}
	return fmt.Sprintf("no anomaly in %d runs; at 95 %% confidence, fewer than %s of all runs have one", n, rate(n))
}

// rate returns the 95 % upper confidence bound on the failure rate after n runs without a failure.
// For 10 runs, it is "26 %".
func rate(n int) string {
	p := 1 - math.Pow(0.05, 1/float64(n))
	return strconv.FormatFloat(100*p, 'g', 2, 64) + " %"
}

// Found returns the anomalies in the case's runs, with how often each was found: "stale-read × 3".
func (c CaseSummary) Found() string {
	n := map[string]int{}
	for _, o := range c.Runs {
		for name, k := range o.Results.AnomalyCounts() {
			n[name] += k
		}
	}
	var s []string
	for _, name := range slices.Sorted(maps.Keys(n)) {
		s = append(s, fmt.Sprintf("%s × %d", name, n[name]))
	}
	return strings.Join(s, ", ")
}

// Why returns the reasons why runs were not as expected.
func (c CaseSummary) Why() []string {
	var why []string
	for _, o := range c.Runs {
		if o.State == Expected {
			continue
		}
		s := o.Why(c.Expect)
		if s != "" && !slices.Contains(why, s) && len(why) < 3 {
			why = append(why, s)
		}
	}
	return why
}

// Why returns the reason why the run was not as expected: the result of the run, and the unexpected
// verdicts on consistency models.
func (o Outcome) Why(e Expect) string {
	switch o.State {
	case Untested:
		return o.Error
	case Unexpected, Undecided:
		s := []string{reports.Sentence(o.Results)}
		for _, model := range slices.Sorted(maps.Keys(e.Ladder)) {
			if got, want := o.Results.Ladder[model], e.Ladder[model]; got != want {
				s = append(s, fmt.Sprintf("%s is %s, expected %s.", model, got, want))
			}
		}
		return strings.Join(s, " ")
	case Skipped:
		return "not run, or interrupted"
	case Waiting, Running, Expected:
	}
	return ""
}
