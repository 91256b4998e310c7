package rundir

import (
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// Holds returns how often a client has held a lock. It is 0 for other workloads, and for a run with several.
func (r *Results) Holds() int {
	for _, c := range r.Checks {
		if c.Checker == "lock" {
			return int(c.Figures["holds"])
		}
	}
	return 0
}

// Partitions counts the partitions that have taken effect.
func (r *Results) Partitions() (n int) {
	for _, f := range r.Faults {
		if f.Fault == "partition" && f.Bit {
			n++
		}
	}
	return n
}

// LeaderChanges counts the elections that the nodes have logged since the first fault began. A node that is
// elected twice in a row counts once.
func (r *Results) LeaderChanges() (n int) {
	leader := ""
	for _, e := range r.Elections {
		if len(r.Faults) > 0 && e.At >= r.Faults[0].Start && e.Node != leader {
			n++
		}
		leader = e.Node
	}
	return n
}

// Work says how much the clients have done: "2,310 holds" for a lock, and otherwise "9,400 operations".
func (r *Results) Work() string {
	if holds := r.Holds(); holds > 0 {
		return phrase.Plural(holds, "hold")
	}
	return phrase.Plural(r.Ops.Total, "operation")
}

// LeaderChangeWords returns "6 changes of the leader", or "" if the logs show none.
func (r *Results) LeaderChangeWords() string {
	n := r.LeaderChanges()
	if n == 0 {
		return ""
	}
	return phrase.Plural(n, "change") + " of the leader"
}
