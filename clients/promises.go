package clients

import (
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// Promises says what a system guarantees, and under which faults.
type Promises struct {
	// Consistency returns the consistency model that the system documents for registers, caches, sets or
	// counters with these options. level is a value of the option "level", such as
	// "sequential:connection", or "none". note says in one sentence what the documentation states.
	Consistency func(workload string, o options.Values) (level, note string)
	// Ordered returns how the versions in the system's replies are ordered, for example per key. It
	// may be nil, so call System.Sequence instead.
	Ordered func(workload string, o options.Values) history.Sequence
	// Decisions lists the system's clock-dependent behavior, such as lease expiry, for the given
	// workload and options. Clock faults use the list to tell whether they can affect the result.
	// If Decisions is nil, every clock is assumed to matter.
	Decisions func(workload string, o options.Values) []cluster.Decision

	// Survives lists the kinds of faults that the system is built to survive: partition, pause, kill, disk and
	// clock. Hunts inject no others. It is nil if the system must survive all.
	Survives []string
	// MajorityServes is set if the system promises to serve whenever a majority of its nodes is connected.
	MajorityServes bool
	// Independent reports whether the nodes never talk to each other with these options, so that no fault of their
	// links can take effect. Call System.Linked instead.
	Independent func(options.Values) bool
	// Tolerates returns how many of its nodes the system can do without. The default is a minority.
	Tolerates func(o options.Values, nodes int) int
	// Erasable is how many nodes may lose their data in one run, and start again as the same members.
	Erasable int
}

// Sequence returns how the versions in the system's replies are ordered.
func (s System) Sequence(workload string, o options.Values) history.Sequence {
	if s.Promises.Ordered == nil {
		return history.Unordered
	}
	return s.Promises.Ordered(workload, o)
}

// Linked reports whether the nodes of the system talk to each other.
func (s System) Linked(o options.Values) bool {
	return s.Promises.Independent == nil || !s.Promises.Independent(o)
}

// PerStore implements Promises.Ordered for systems whose versions increase across all keys.
func PerStore(string, options.Values) history.Sequence { return history.PerStore }
