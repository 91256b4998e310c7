package rundir

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history/traits"
)

// This file has the figures that all outputs give for a run. They count what was damaged, whereas Totals counts the
// checkers' findings: many reads can miss one lost write, and each workload has its own name for such a read.

// Damage describes all damage of one kind.
type Damage struct {
	Count int `json:"count"`
	// First is when it first showed, or 0 if that is unknown.
	First time.Duration `json:"first_ns,omitempty"`
	// Nodes counts the wrong answers by node. Writers counts the acknowledged writes among the lost ones, by the node
	// that acknowledged them. In both, "" stands for an unknown node.
	Nodes   map[string]int `json:"nodes,omitempty"`
	Writers map[string]int `json:"writers,omitempty"`
}

// Plus returns the sum of d and e.
func (d Damage) Plus(e Damage) Damage {
	if d.Count == 0 {
		return e
	}
	return Damage{d.Count + e.Count, min(d.First, e.First), sumOf(d.Nodes, e.Nodes), sumOf(d.Writers, e.Writers)}
}

func sumOf(a, b map[string]int) map[string]int {
	if len(a) == 0 {
		return b
	}
	sum := maps.Clone(a)
	for node, n := range b {
		sum[node] += n
	}
	return sum
}

// atLeast raises the count to one that another check has measured. The nodes of the further damage are unknown.
func (d Damage) atLeast(n int) Damage {
	if n > d.Count {
		d.Count, d.Nodes, d.Writers = n, unlocated(n).Nodes, nil
	}
	return d
}

func unlocated(n int) Damage { return Damage{Count: n, Nodes: map[string]int{"": n}} }

// Violations returns the damage that makes a run invalid, by the results of DamageName.
func (r *Results) Violations() map[string]Damage {
	if r.Damage != nil {
		return r.Damage
	}
	all, located := map[string]Damage{}, r.Located
	if located == nil {
		located = r.damageOf(r.Anomalies)
	}
	for name, total := range r.Count() {
		d, kind := located[name], r.kindOf(name)
		switch {
		case d.Count == 0:
			d = unlocated(total.Count)
		case kind == reads.Stale: // each read counts
			d.Count = total.Count
		}
		if name == caches.Resurrected && kind != reads.Stale {
			d.Count = r.CameBack()
		}
		all[kind] = all[kind].Plus(d)
	}
	if lost := r.lostWrites(); lost > 0 && traits.OfWorkload(r.Workload).Caches && all[reads.Lost].Count > 0 {
		d := unlocated(max(lost, r.CameBack())) // a get also misses a write that has only not reached its node
		d.First = all[reads.Lost].First
		all[reads.Lost] = d
	}
	forbidsLosses := r.Consistency != nil && !r.Consistency.Level.Weak() && r.Consistency.Level.Until == ""
	for kind, n := range r.measured() {
		if all[kind].Count > 0 || kind == reads.Lost && forbidsLosses && r.Verdict == checker.Invalid {
			all[kind] = all[kind].atLeast(n)
		}
	}
	return all
}

// DamageCounts counts the Violations, and also the damage that the run's level allows.
func (r *Results) DamageCounts() map[string]int {
	counts := r.measured()
	for kind, d := range r.Violations() {
		counts[kind] = d.Count
	}
	return counts
}

// measured returns the damage that the checks have counted whatever the run's level is.
func (r *Results) measured() map[string]int {
	counts := map[string]int{reads.Lost: r.lostWrites()}
	for _, c := range r.Checks {
		counts[reads.Stale] = max(counts[reads.Stale], int(c.Figures["stale_reads"]))
		counts[locks.LostUpdate] = max(counts[locks.LostUpdate], int(c.Figures["lost_updates"]))
	}
	maps.DeleteFunc(counts, func(_ string, n int) bool { return n <= 0 })
	return counts
}

func (r *Results) lostWrites() int { return cmp.Or(r.Consistency, &Consistency{}).Lost.Count }

// CameBack counts the removed elements of a set, or the deleted keys of a cache, that were there again in the end.
func (r *Results) CameBack() int {
	total := r.Count()[caches.Resurrected]
	if traits.OfWorkload(r.Workload).Caches { // its checker reports each get
		return cmp.Or(total.Keys, total.Count)
	}
	return total.Count
}

// kindOf returns the damage that the anomalies with a name show in a run of one workload.
func (r *Results) kindOf(name string) string {
	c := r.Consistency
	switch {
	case name == sets.Lost:
		return reads.Lost
	case c == nil, name != caches.EarlyEviction && name != caches.Resurrected:
		return name
	case c.Lost.Count > 0:
		return reads.Lost
	case c.Promised != nil && c.Promised.Durable && c.Promised.Until == "" && c.Held.Verdict == checker.Valid:
		return reads.Stale // no write is gone, so the nodes that missed one only lagged
	}
	return name
}

// DamageName returns the kind of damage that an anomaly shows, such as "lost-write" for "lost". It is the name of an anomaly.
func (r *Results) DamageName(a Anomaly) string {
	for _, w := range r.Workloads { // only the workload's own results have the evidence for kindOf
		isRenamed := w.Workload == a.Workload && w.Damage != nil && w.Damage[a.Name].Count == 0
		if isRenamed && w.Damage[reads.Lost].Count > 0 {
			return reads.Lost
		} else if isRenamed {
			return reads.Stale
		}
	}
	return r.kindOf(a.Name)
}

// damageOf sums up located anomalies by name. It leaves out each name of which the run has further anomalies, since
// examples say nothing about those.
func (r *Results) damageOf(anomalies []Anomaly) map[string]Damage {
	byChecker := map[[2]string]Damage{} // two checkers may describe the same anomalies
	all, totals := map[string]Damage{}, r.Count()
	for _, a := range anomalies {
		one := Damage{Count: 1, First: a.Time, Nodes: map[string]int{a.Node: 1}}
		if a.Acknowledged {
			one.Writers = map[string]int{a.Writer: 1}
		}
		source := [2]string{a.Checker, a.Name}
		byChecker[source] = byChecker[source].Plus(one)
		if byChecker[source].Count == totals[a.Name].Count {
			all[a.Name] = byChecker[source]
		}
	}
	return all
}

// SumDamage sets the Damage of a run from that of its workloads. Each workload reports the anomalies of the servers,
// such as a panic, so those count only once.
func (r *Results) SumDamage() {
	r.Damage = map[string]Damage{}
	for _, w := range r.Workloads {
		for kind, d := range w.Damage {
			ofServers := slices.ContainsFunc(r.Anomalies, func(a Anomaly) bool { return a.Name == kind && len(a.Ops) == 0 })
			if !ofServers {
				r.Damage[kind] = r.Damage[kind].Plus(d)
			} else if d.Count > r.Damage[kind].Count {
				r.Damage[kind] = d
			}
		}
	}
}
