package suites

import (
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// The values of Expect.KnownBugs.
const (
	UnfixedBugs = "unfixed" // those that no newer release fixes
	AllBugs     = "all"
)

// IgnoringKnownBugs returns the suite in which no known bug fails a case.
func (s Suite) IgnoringKnownBugs() Suite {
	s.Cases = slices.Clone(s.Cases)
	for i := range s.Cases {
		s.Cases[i].Expect.KnownBugs = AllBugs
	}
	return s
}

// tolerates reports whether a run that was to be valid has shown only anomalies that the case allows.
func (e Expect) tolerates(r rundir.Results) bool {
	if e.Any || e.Verdict != checker.Valid || r.Verdict != checker.Invalid {
		return false
	}
	counts := func(c rundir.ClassCount) bool { return !e.excuses(c) }
	return len(r.Classes) > 0 && !slices.ContainsFunc(r.Classes, counts)
}

// excuses reports whether some anomalies are a known bug or documented behaviour that the case allows.
func (e Expect) excuses(c rundir.ClassCount) bool {
	if c.Class == anomaly.Documented {
		return e.Documented
	}
	return c.Class == anomaly.KnownBug && (e.KnownBugs == AllBugs || e.KnownBugs == UnfixedBugs && c.Fixed == "")
}

// hasKnownBug reports whether a known bug has broken a promise in a run. A control breaks none, since it must fail.
func (e Expect) hasKnownBug(r rundir.Results) bool {
	isKnownBug := func(c rundir.ClassCount) bool { return c.Class == anomaly.KnownBug }
	return r.Verdict == checker.Invalid && !e.needsFlaw() && slices.ContainsFunc(r.Classes, isKnownBug)
}

// hasBug reports whether a run has an anomaly that is a bug, known or not, and that the case does not allow.
func (e Expect) hasBug(r rundir.Results) bool {
	return slices.ContainsFunc(r.Classes, func(c rundir.ClassCount) bool {
		return c.Class == anomaly.Bug || c.Class == anomaly.KnownBug && !e.excuses(c)
	})
}

func (c CaseSummary) showsKnownBug(o Outcome) bool { return c.Expect.hasKnownBug(o.Results) }

// knownBugsOf returns the references of the known bugs in some runs, each once.
func knownBugsOf(runs ...Outcome) (references []string) {
	for _, o := range runs {
		for _, c := range o.Results.Classes {
			if c.Reference != "" {
				references = lists.AppendNew(references, c.Reference)
			}
		}
	}
	return references
}

// allowedBugs returns the references of the known bugs that have made a case Known.
func (c CaseSummary) allowedBugs() []string {
	if c.State != Known {
		return nil
	}
	return knownBugsOf(c.Runs...)
}

// KnownBugsSentence names some known bugs, each once. It returns "" for none.
func KnownBugsSentence(references []string) string {
	references = slices.Compact(slices.Sorted(slices.Values(references)))
	switch len(references) {
	case 0:
		return ""
	case 1:
		return "The known bug " + references[0] + " has broken a promise."
	}
	return "The known bugs " + phrase.List(references) + " have broken promises."
}

// knownBugs returns the distinct known bugs that the case's runs have shown.
func (c CaseSummary) knownBugs() (all []rundir.Explanation) {
	for _, o := range c.Runs {
		for _, e := range o.Results.Explanations {
			same := func(other rundir.Explanation) bool { return other.Reference == e.Reference }
			if e.Reference != "" && !slices.ContainsFunc(all, same) {
				all = append(all, e)
			}
		}
	}
	return all
}

// knownBugNames returns the end of the case's Result, such as "; known bug ZOOKEEPER-4925, fixed in 3.9.4".
func (c CaseSummary) knownBugNames() string {
	var text strings.Builder
	for _, e := range c.knownBugs() {
		text.WriteString("; known bug " + e.Reference)
		if e.Fixed != "" {
			text.WriteString(", fixed in " + e.Fixed)
		}
	}
	return text.String()
}

// excusedBugs describes the known bugs that do not fail the case. Their texts have the workarounds.
func (c CaseSummary) excusedBugs() (notes []string) {
	tolerated := func(o Outcome) bool { return c.Expect.tolerates(o.Results) }
	if c.State != Known || !slices.ContainsFunc(c.Runs, tolerated) {
		return nil
	}
	for _, e := range c.knownBugs() {
		why := "No release fixes this bug, so it does not fail the suite. "
		if e.Fixed != "" {
			why = "Known bugs are ignored, so this one does not fail the suite. "
		}
		notes = append(notes, why+e.Text)
	}
	return notes
}
