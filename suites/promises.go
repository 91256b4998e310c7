package suites

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/facts/way"
	"github.com/faultline-dev/faultline/rundir"
)

// A promise is something that a system documents, and that cases of a suite test.
type promise struct {
	Name, Text, Source string
	// workloads test the promise.
	workloads []string
	// anomalies break it in any workload. An anomaly that no promise names breaks the promise of its workload.
	anomalies []string
}

// A duty is a promise that a case tests, with the ways that must occur in its run.
type duty struct {
	promise
	ways []string
}

// waysIn returns the ways across which a run has tested a promise. A way may be listed twice.
func (p promise) waysIn(r rundir.Results) (all []rundir.Way) {
	if slices.Contains(p.workloads, r.Workload) {
		return r.Ways
	}
	for _, w := range r.Workloads {
		if slices.Contains(p.workloads, w.Workload) {
			all = append(all, w.Ways...)
		}
	}
	return all
}

// missingWays returns a sentence on the first promise that a run has not tested across all its ways, or "".
func (e Expect) missingWays(r rundir.Results) string {
	for _, d := range e.duties {
		var missing []string
		for _, name := range d.ways {
			if !slices.ContainsFunc(d.waysIn(r), func(w rundir.Way) bool { return w.Way == name }) {
				missing = append(missing, way.Phrase(name))
			}
		}
		if missing != nil {
			return fmt.Sprintf("Not tested: the promise %q across %s. That did not happen, or no client read the state "+
				"afterwards at the node that had received it.", d.Name, phrase.List(missing))
		}
	}
	return ""
}

// broken returns the promises that a run has broken, beginning with that of its worst anomaly.
func (e Expect) broken(r rundir.Results) (all []promise) {
	if r.Verdict != checker.Invalid || e.needsFlaw() {
		return nil
	}
	workloads := r.Workloads
	if workloads == nil {
		workloads = []rundir.WorkloadResult{{Workload: r.Workload, Classes: r.Classes}}
	}
	for _, worst := range r.Classes {
		same := func(c rundir.ClassCount) bool { return c.Anomaly == worst.Anomaly && !e.excuses(c) }
		for _, w := range workloads {
			p, found := e.promiseOf(w.Workload, worst.Anomaly)
			if found && slices.ContainsFunc(w.Classes, same) && !slices.ContainsFunc(all, p.is) {
				all = append(all, p)
			}
		}
	}
	return all
}

func (p promise) is(other promise) bool { return p.Name == other.Name }

// promiseOf returns the promise that an anomaly of a workload breaks. A promise that names the anomaly comes first,
// even if the case is not meant to test it.
func (e Expect) promiseOf(workload, anomaly string) (_ promise, found bool) {
	ofWorkload := func(p promise) bool { return slices.Contains(p.workloads, workload) }
	for _, fits := range []func(promise) bool{
		func(p promise) bool { return slices.Contains(p.anomalies, anomaly) },
		func(p promise) bool { return ofWorkload(p) && p.anomalies == nil },
		ofWorkload,
	} {
		if i := slices.IndexFunc(e.promises, fits); i >= 0 {
			return e.promises[i], true
		}
	}
	return promise{}, false
}

// brokenText returns sentences such as "Broken promise: A lock has one holder. ", or "".
func (e Expect) brokenText(r rundir.Results) string {
	var text strings.Builder
	for _, p := range e.broken(r) {
		text.WriteString("Broken promise: " + strings.TrimSuffix(p.Text, ".") + ". ")
	}
	return text.String()
}
