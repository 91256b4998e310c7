package suites

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/checker/failover/safeguards"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// A promise is something that a system documents, and that cases of a suite test.
type promise struct {
	Name, Text, Source string
	// workloads test the promise.
	workloads []string
	// anomalies break it in any workload. An anomaly that no promise names breaks the promise of its workload.
	anomalies []string
	// after lists ways, such as a restart. If it is set, the anomalies break the promise only in a run with one of them.
	after []string
}

// A duty is a promise that a case tests, with the ways that must occur in its run.
type duty struct {
	promise
	ways []string
}

// waysIn returns the ways across which a run has tested a promise.
func (p promise) waysIn(r rundir.Results) (all []way.Tested) {
	if p.unbreakableIn(r) != "" {
		return nil
	}
	if slices.Contains(p.workloads, r.Workload) {
		return r.Ways
	}
	for _, w := range r.Workloads {
		if slices.Contains(p.workloads, w.Workload) {
			all = merged(all, w.Ways)
		}
	}
	return all
}

// merged adds the ways of a further workload. The workloads of a run meet the same events, so their counts do not add up.
func merged(all, further []way.Tested) []way.Tested {
	for _, w := range further {
		i := slices.IndexFunc(all, func(other way.Tested) bool { return other.Way == w.Way })
		if i < 0 {
			all = append(all, w)
			continue
		}
		all[i].Led = all[i].Led || w.Led
		all[i].Times = max(all[i].Times, w.Times)
	}
	return all
}

// unbreakableIn says why a run could not have shown any of the anomalies that a promise lists, or returns "". Most
// anomalies are looked for in every run of their workloads. These two are not.
func (p promise) unbreakableIn(r rundir.Results) (why string) {
	for _, name := range p.anomalies {
		switch {
		case name == safeguards.Anomaly && r.LacksGuard():
			why = "no setting had to stop a write: the safeguard was off, or the fault did not last until it had to act"
		case name == outages.Name && len(r.Rounds) == 0 && (r.Outages == nil || r.Outages.Limit == 0):
			why = "the run had no limit on outages; set max-outage under expect"
		default:
			return ""
		}
	}
	return why
}

// missingWays returns a sentence on the first promise that a run has not tested across all its ways, or "".
func (e Expect) missingWays(r rundir.Results) string {
	for _, d := range e.duties {
		if why := d.unbreakableIn(r); why != "" && e.Verdict == checker.Valid {
			return fmt.Sprintf("Not tested: the promise %q, because %s.", d.Name, why)
		}
		for _, name := range d.ways {
			if !slices.ContainsFunc(d.waysIn(r), func(w way.Tested) bool { return w.Way == name }) {
				return fmt.Sprintf("Not tested: the promise %q across %s, because %s.", d.Name, way.Phrase(name), failedStep(r, name))
			}
		}
	}
	return ""
}

// failedStep says how far a run has come towards testing a way.
func failedStep(r rundir.Results, name string) string {
	idle := slices.IndexFunc(r.Faults, func(f rundir.Fault) bool { return !f.Bit })
	switch occurred := slices.Contains(r.Occurred, name); {
	case occurred && name == way.Partition:
		return "a node was cut off, but got no request in that time"
	case occurred:
		return "that occurred, but no client then read older state from that node's own copy"
	case idle >= 0:
		return fmt.Sprintf("the fault %s did not take effect, and %s", r.Faults[idle].Fault, way.Missing(name))
	}
	return way.Missing(name)
}

// broken returns the promises that a run has broken, beginning with that of the anomaly in its story.
func (e Expect) broken(r rundir.Results) (all []promise) {
	if r.Verdict != checker.Invalid || e.needsFlaw() {
		return nil
	}
	add := func(workload string, c rundir.ClassCount) {
		p, found := e.promiseOf(r, workload, c.Anomaly)
		if found && !e.excuses(c) && !slices.ContainsFunc(all, p.is) {
			all = append(all, p)
		}
	}
	lead := verdict.LeadAnomaly(r)
	for _, c := range r.Classes {
		if c.Anomaly == lead.Name && c.Class == lead.Class {
			add(cmp.Or(lead.Workload, r.Workload), c)
		}
	}
	workloads := r.Workloads
	if workloads == nil {
		workloads = []rundir.WorkloadResult{{Workload: r.Workload, Classes: r.Classes}}
	}
	for _, worst := range r.Classes {
		for _, w := range workloads {
			for _, c := range w.Classes {
				if c.Anomaly == worst.Anomaly {
					add(w.Workload, c)
				}
			}
		}
	}
	return all
}

func (p promise) is(other promise) bool { return p.Name == other.Name }

// promiseOf returns the promise that an anomaly of a workload breaks. A promise that names the anomaly comes first,
// even if the case is not meant to test it. Of several that fit equally, the one that the case tests comes first.
func (e Expect) promiseOf(r rundir.Results, workload, anomaly string) (_ promise, found bool) {
	var promises []promise
	for _, d := range e.duties {
		promises = append(promises, d.promise)
	}
	promises = append(promises, e.promises...)
	ofWorkload := func(p promise) bool { return slices.Contains(p.workloads, workload) }
	names := []string{anomaly, r.DamageName(rundir.Anomaly{Anomaly: checker.Anomaly{Name: anomaly}, Workload: workload})}
	isMeant := func(name string) bool { return slices.Contains(names, name) }
	for _, fits := range []func(promise) bool{
		func(p promise) bool { return slices.ContainsFunc(p.anomalies, isMeant) && p.appliesTo(r) },
		func(p promise) bool { return ofWorkload(p) && p.anomalies == nil },
		ofWorkload,
	} {
		if i := slices.IndexFunc(promises, fits); i >= 0 {
			return promises[i], true
		}
	}
	return promise{}, false
}

// appliesTo reports whether a run has had one of the events after which the promise holds, if it names any.
func (p promise) appliesTo(r rundir.Results) bool {
	if p.after == nil {
		return true
	}
	crashes := func(f rundir.Fault) bool { return traits.Of(f.Fault).Has(traits.Down) }
	counts := r.PathCounts()
	hasElected := counts[string(cause.Failover)]+counts[way.Election]+rundir.LeaderChanges(r.Rounds) > 0
	return slices.Contains(p.after, way.Restart) && slices.ContainsFunc(r.Faults, crashes) ||
		slices.Contains(p.after, way.Election) && hasElected
}

// brokenText names the promise that the anomaly of a run's story breaks, or returns "". The other anomalies may be
// its consequences, so only the table of promises has theirs.
func (e Expect) brokenText(r rundir.Results) string {
	broken := e.broken(r)
	if broken == nil {
		return ""
	}
	return fmt.Sprintf(" It breaks the promise %q, which says: “%s.”", broken[0].Name, strings.TrimSuffix(broken[0].Text, "."))
}
