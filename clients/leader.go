package clients

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/options"
)

// Leader says how faultline finds the leader of a system, so that it can aim faults at it and measure fail-overs.
type Leader struct {
	// Find returns the name of the current leader, according to the nodes. It asks all nodes
	// concurrently (AtOnce) and with a timeout, since some may not answer.
	Find func(context.Context, cluster.Cluster, cluster.Runtime, options.Values) (string, error)
	// Leads asks one node whether it leads. Faultline uses it to measure and count the fail-overs of servers that
	// it has not configured itself. Without it, faultline uses Find for that.
	Leads func(context.Context, Target) (Leadership, error)
	// Shown is set if experiments have shown that one node performs all writes. Without Find, faults then find
	// the leader by writing.
	Shown bool
	// Absent reports whether the system has no leader with these options.
	Absent func(options.Values) bool
	// Failover returns how long the other nodes need to take over from a node that is cut off, or 0
	// if they never do. By default, faults last longer than this.
	Failover func(options.Values) time.Duration
	// Prompt reports whether there is one leader, which the other nodes replace within seconds. Partitions can then
	// follow each other densely. If Prompt is nil, they take turns at fixed times.
	Prompt func(options.Values) bool
}

// Always implements Leader.Prompt for systems whose elections do not depend on options.
func Always(options.Values) bool { return true }

// NamesLeader reports whether faults can be aimed at the system's leader.
func (s System) NamesLeader() bool { return s.Leader.Find != nil || s.Leader.Shown }

// Takes implements Leader.Failover for systems whose fail-over does not depend on options.
func Takes(d time.Duration) func(options.Values) time.Duration {
	return func(options.Values) time.Duration { return d }
}

// WholeStore is the only group of a system whose leader leads all the data of its nodes.
const WholeStore = "store"

// Leadership is what a node says about its own role.
type Leadership struct {
	// Groups names the replicated groups that the node leads, such as streams. A follower has none.
	Groups []string
	// Unwatched is set if the node knows that nothing would promote or replace it. A Redis without sentinels
	// and outside a cluster is such a node.
	Unwatched bool
	// Stream names the sequence of writes that the node produces as a leader, or is connected to as a follower.
	// Offset says how much of it the node has executed. Stream is "" if the node does not report this.
	Stream string
	Offset int64
	// Rank is nil unless the run is to check which replica a fail-over promotes.
	Rank *replication.Rank
}

// Leading returns the Leadership of a node in a system with one group.
func Leading(leads bool) Leadership {
	if !leads {
		return Leadership{}
	}
	return Leadership{Groups: []string{WholeStore}}
}
