package suites

import (
	"cmp"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// A Conclusion is the result of some cases together. Every output of a suite shows it.
type Conclusion struct {
	// State is the worst state of the cases. From the worst to the best, the states are: unexpected, not
	// tested, not run, unknown, known, documented, expected.
	State State
	// ExitCode is that of `faultline suite`.
	ExitCode int
	// Headline is a text such as "etcd 3.6.16: 6 of 6 cases passed".
	Headline string
}

// Conclude returns the conclusion for cases with these states, each of which must pass. The headline begins with
// the subject.
func Conclude(subject string, states ...State) Conclusion {
	l := verdict.Ledger{Subject: subject, Suite: true}
	for _, state := range states {
		c := verdict.Case{Search: "case", Outcome: verdict.Undecided, Required: true}
		switch state {
		case Expected:
			c.Outcome = verdict.Passed
		case Known:
			c.Outcome = verdict.Documented
		case Documented:
			c.Outcome, c.Why = verdict.Documented, verdict.AsDocumented
		case ExpectedFailure:
			c.Outcome, c.Why = verdict.Documented, verdict.AsExpected
		case Unexpected:
			c.Outcome = verdict.Violated
		case Untested, Skipped, Waiting, Running:
			c.Outcome, l.Failure = verdict.Pending, "a case was not performed"
		case Undecided:
		}
		l.Cases = append(l.Cases, c)
	}
	drawn := verdict.Conclude(l)
	c := Conclusion{ExitCode: drawn.ExitCode, Headline: drawn.Headline}
	switch {
	case drawn.Verdict == checker.Valid && slices.Contains(states, Known):
		c.State = Known
	case drawn.Verdict == checker.Valid && slices.Contains(states, Documented):
		c.State = Documented
	case drawn.Verdict == checker.Valid:
		c.State = Expected
	case drawn.Verdict == checker.Invalid:
		c.State = Unexpected
	case drawn.ExitCode != exit.Broken:
		c.State = Undecided
	case slices.Contains(states, Untested):
		c.State = Untested
	default:
		c.State = Skipped
	}
	return c
}

// Sum returns the summary of a suite with the given outcomes. It reads the stories of failures from the
// folders of their runs.
func Sum(s Suite, outcomes []Outcome) Summary {
	m := Summary{Suite: s}
	for i, c := range s.Cases {
		x := CaseSummary{Case: c}
		for _, o := range outcomes {
			if o.Case == i {
				x.Runs = append(x.Runs, o)
			}
		}
		x = x.decided()
		x.Failure, x.Limits = x.failure(), x.limits()
		m.Cases = append(m.Cases, x)
	}
	return m
}

// decided returns the case with the state that follows from those of its runs.
func (c CaseSummary) decided() CaseSummary {
	count := map[State]int{}
	for _, o := range c.Runs {
		count[o.State]++
	}
	c.Met = count[Expected] + count[Documented] + count[Known]
	switch {
	case c.Met < c.Need:
		c.State = Skipped // unless a run says why the case has not passed
		for _, st := range []State{Unexpected, Untested, Skipped, Undecided} {
			if count[st] > 0 {
				c.State = st
				break
			}
		}
	case count[Known] > 0 || slices.ContainsFunc(c.Runs, c.showsKnownBug): // also in a run that the case may miss
		c.State = Known
	case count[Documented] > 0:
		c.State = Documented
	default:
		c.State = Expected
	}
	return c
}

// Shown returns the state that summaries show. It tells a case that has failed as expected from one that has passed.
func (c CaseSummary) Shown() State {
	if c.State == Expected && slices.ContainsFunc(c.Runs, func(o Outcome) bool { return o.shown() == ExpectedFailure }) {
		return ExpectedFailure
	}
	return c.State
}

func (o Outcome) shown() State { return o.State.Given(o.Results.Verdict) }

// Given returns how summaries show the state of a run with this verdict.
func (s State) Given(v checker.Verdict) State {
	if s == Expected && v != checker.Valid {
		return ExpectedFailure
	}
	return s
}

// Conclusion returns the result of the suite.
func (m Summary) Conclusion() Conclusion {
	// If the start of a deployment has no verdict, neither have the situations that were left out because of it.
	isDoubtfulStart := func(c CaseSummary) bool {
		return c.State == Undecided && slices.ContainsFunc(c.Runs, m.Suite.neverServes)
	}
	hasDoubtfulStart := slices.ContainsFunc(m.Cases, isDoubtfulStart)
	var states []State
	for _, c := range m.counted() {
		state := c.Shown()
		if state == Skipped && hasDoubtfulStart {
			state = Undecided
		}
		states = append(states, state)
	}
	return Conclude(m.subject()+m.buildMark(), states...)
}

// Label returns the word that people see for a state, such as PASS or FAIL. Files keep the state's own value.
func (s State) Label() string {
	switch s {
	case Expected:
		return "PASS"
	case ExpectedFailure:
		return "XFAIL"
	case Documented:
		return "DOCUMENTED"
	case Known:
		return "KNOWN"
	case Unexpected:
		return "FAIL"
	case Untested:
		return "ERROR"
	case Skipped, Waiting, Running:
		return "NOT RUN"
	case Undecided:
	}
	return "UNKNOWN"
}

// Tone returns the colour of a state.
func (s State) Tone() render.Tone {
	tones := map[State]render.Tone{
		Expected: render.Good, ExpectedFailure: render.Documented, Documented: render.Documented, Known: render.Known,
		Unexpected: render.Bad, Undecided: render.Unsure,
	}
	return cmp.Or(tones[s], render.Soft)
}

// Badge returns the Label as a cell of a table.
func (s State) Badge() render.Cell { return render.Cell{Text: s.Label(), Tone: s.Tone(), Badge: true} }
