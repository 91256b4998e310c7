package suites

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/internal/base/flagadvice"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// cells returns a cell for each workload of a case.
func (c CaseSummary) cells() (all []Cell) {
	for _, part := range c.byWorkload() {
		all = append(all, part.cell())
	}
	return all
}

// cell describes a case with one workload.
func (c CaseSummary) cell() Cell {
	cell := Cell{Workload: c.Test.Workload, State: c.Shown(), Shared: c.isPart, Outcome: "not run, or interrupted"}
	if c.State == Skipped {
		return cell
	}
	o := c.Runs[max(0, slices.IndexFunc(c.Runs, func(o Outcome) bool { return o.State == c.State }))]
	cell.Folder, cell.Outcome = o.Folder, c.happened(o)
	if c.State != Untested {
		cell.Promise, cell.Tested, cell.Porcupine = o.promised(c.isPart), c.tested(), c.porcupineFinding()
	}
	return cell
}

// facts returns the texts of a cell, each after its label.
func (c Cell) facts() [][2]string {
	return [][2]string{{"promise", c.Promise}, {"result", c.Outcome}, {"tested", c.Tested}, {"Porcupine", c.Porcupine}}
}

// Lines returns a line for each text that the cell has: "promise: linearizability".
func (c Cell) Lines() (lines []string) {
	for _, fact := range c.facts() {
		if fact[1] != "" {
			lines = append(lines, fact[0]+": "+fact[1])
		}
	}
	return lines
}

// storedTest returns the test.json of the workload of a run, or the zero value.
func (o Outcome) storedTest(shared bool) rundir.Test {
	folder, err := &rundir.Folder{Path: o.Folder}, error(nil)
	if shared {
		folder, err = o.folderOf(o.Results.Workload)
	}
	var test rundir.Test
	if err == nil {
		test, _ = folder.Test() // without the file, the cell only lacks the promise
	}
	return test
}

// promised returns what the system promises to the workload of a run, or "" if that is not known.
func (o Outcome) promised(shared bool) string {
	test := o.storedTest(shared)
	text, setting := test.Promise.Level, "reads"
	if g, declared := verdict.PromiseOf(&o.Results); declared && g.Inferred {
		text = g.String() + ", by our inference"
	} else if declared {
		text = g.String()
	} else if test.Promise.Lock != "" {
		text, setting = lockPromise(test), "recipe"
	}
	if value := o.Results.Settings[setting]; value != "" && text != "" {
		text += "; " + setting + "=" + value
	}
	return text
}

// lockPromise says what a lock promises, and which events end that promise according to the system's documentation.
func lockPromise(test rundir.Test) string {
	if locks.Promise(test.Promise.Lock) == locks.FencedData {
		return "fencing tokens protect the data, also after a lease"
	}
	var ends []string
	if admitsTwo(test, cause.Failover, cause.UnplannedFailover) {
		ends = append(ends, "a fail-over")
	}
	if admitsTwo(test, cause.Crash) {
		ends = append(ends, "a crash")
	}
	if admitsTwo(test, cause.LeaseEnd) || locks.Promise(test.Promise.Lock) == locks.WithinLease {
		ends = append(ends, "the end of its lease")
	}
	text := "one holder at a time"
	if test.Promise.Permits > 1 {
		text = "at most " + phrase.Plural(test.Promise.Permits, "holder")
	}
	return joined(", until ", text, strings.Replace(phrase.List(ends), " and ", " or ", 1))
}

// admitsTwo reports whether a system documents that its lock can have two holders after one of the events.
func admitsTwo(test rundir.Test, events ...cause.Event) bool {
	isMeant := func(event cause.Event) bool { return slices.Contains(events, event) }
	return slices.ContainsFunc(test.About.Risks, func(r rundir.Risk) bool {
		return !r.Bug && slices.ContainsFunc(r.Needs, isMeant) && slices.Contains(r.Anomalies, locks.DoubleHold)
	})
}

func (c CaseSummary) results() (all []rundir.Results) {
	for _, o := range c.Runs {
		all = append(all, o.Results)
	}
	return all
}

// happened says what the runs of one workload have shown. o is the run that has decided their state.
func (c CaseSummary) happened(o Outcome) string {
	damage := reports.Damage(c.results()...)
	linearizable := verdict.ModelClaim(c.results(), consistency.Linearizable, checker.PerConnection)
	text := ""
	if linearizable.Verdict == checker.Invalid {
		text = "not linearizable"
	} else if linearizable.Verdict == checker.Valid && damage == "" {
		text = "linearizable"
	}
	switch {
	case c.State == Untested:
		return "could not be tested"
	case c.State == Undecided, o.Results.Verdict == checker.Unknown && c.State.Allowed():
		why := flagadvice.AsFields(cmp.Or(c.Expect.untested(o.Results), verdict.Incomplete(o.Results), o.Results.Why()))
		return joined("; ", "no verdict: "+checker.Short(strings.TrimSuffix(why, ".")), damage)
	case damage == "" && c.State == Unexpected:
		return c.Result()
	case damage == "" && linearizable.Verdict != checker.Invalid:
		if promise, _ := verdict.PromiseOf(&o.Results); promise.Weak() { // another run may well show less
			return "no anomaly this time, but linearizability is not promised"
		}
		return joined(", ", text, "no anomaly", c.allowedOverlaps())
	case c.State == Unexpected && c.Expect.needsFlaw():
		text = joined(", ", text, "but must be "+c.Expect.String())
	case c.State == Unexpected && slices.ContainsFunc(c.results(), c.Expect.hasBug):
		text = joined(", ", text, "shows a bug")
	case c.State == Unexpected && c.Expect.Documented:
		text = joined(", ", text, "not only as documented")
	case c.State == Known:
		text = joined(", ", text, "shows a known bug")
	case c.State == Documented:
		text = joined(", ", text, "as documented")
	}
	return joined(": ", text, damage) + c.knownBugNames()
}

// allowedOverlaps counts the times at which a lock without anomalies had two holders, or returns "".
func (c CaseSummary) allowedOverlaps() string {
	n := 0
	for _, r := range c.results() {
		for _, check := range r.Checks {
			n += int(check.Figures["overlaps"])
		}
	}
	if n == 0 {
		return ""
	}
	return "but " + phrase.Plural(n, "allowed overlap") + " of two holders"
}

// tested says how much the runs of one workload have done, and what limits their verdict.
func (c CaseSummary) tested() string {
	var operations, holds, partitions, faults, leaders int
	overloaded := false
	for _, r := range c.results() {
		operations, holds, leaders = operations+r.Ops.Total, holds+r.Holds(), leaders+r.LeaderChanges()
		partitions, faults = partitions+r.Partitions(), faults+len(r.Faults)
		overloaded = overloaded || r.Overloaded()
	}
	work, disruption := phrase.Plural(operations, "operation"), phrase.Plural(faults, "fault")
	if holds > 0 {
		work = phrase.Plural(holds, "hold")
	}
	if partitions > 0 && partitions == faults {
		disruption = phrase.Plural(partitions, "partition")
	}
	text := work + ", " + disruption
	if leaders > 0 {
		text += ", " + phrase.Plural(leaders, "change") + " of the leader"
	}
	if c.Of > 1 {
		text += "; " + c.runCounts()
	}
	if overloaded {
		text += "; " + verdict.Overloaded
	}
	return text
}

// porcupineFinding is the short form of porcupineNotes.
func (c CaseSummary) porcupineFinding() string {
	o, asked := c.secondOpinion()
	text := fmt.Sprintf("%s of %s linearizable", phrase.Thousands(o.Legal), phrase.Plural(o.Keys, "key"))
	switch {
	case !asked:
		return ""
	case o.NotRun != "":
		return "did not run, because " + o.NotRun
	case len(o.Disagreed) > 0:
		return "disagrees on " + phrase.Plural(len(o.Disagreed), "key") + ", which is a bug in faultline"
	case o.Illegal > 0:
		text = fmt.Sprintf("%s of %s not linearizable", phrase.Thousands(o.Illegal), phrase.Plural(o.Keys, "key"))
	}
	if open := o.Keys - o.Legal - o.Illegal; open > 0 {
		text += ", " + phrase.Thousands(open) + " not finished"
	}
	return text
}

// joined joins those of the texts that are not empty.
func joined(separator string, texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), separator)
}
