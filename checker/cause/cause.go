// Package cause names the events that a documented weakness or a known bug can need. The systems'
// guides use the names, and package causes looks for the events in a run. Stored runs contain them.
package cause

import (
	"slices"
	"strings"
)

// An Event is something that can occur in a run, and that a risk can need.
type Event string

// Each event must fit the time of the anomaly's witness.
const (
	// Crash means that a node's processes were killed, or its power failed.
	Crash Event = "crash"
	// Disruption means that any fault but maintenance affected the nodes.
	Disruption Event = "disruption"
	// Failover means that a replica became the primary. It is also the name of the path that shows this.
	Failover Event = "failover"
	// UnplannedFailover is a Failover that no command has requested of a healthy cluster.
	UnplannedFailover Event = "unplanned-failover"
	// LeaseEnd means that the first holder's lease or session had time to end.
	LeaseEnd Event = "lease-end"
	// ClockSkew means that a fault made a clock jump, or run more than 10 % too fast or too slow.
	ClockSkew Event = "clock-skew"
	// Retry means that a client sent a request again. Its operation then has this word as its form.
	Retry Event = "retry"
	// OtherServer means that the operations of the witness did not all go to one server.
	OtherServer Event = "other-server"
	// UnknownWrite means that the witness contains an operation with unknown outcome.
	UnknownWrite Event = "unknown-write"
	// NoSurvivor means that no node responded after the last fault.
	NoSurvivor Event = "no-survivor"
	// NodePause means that nodes were paused, rather than clients.
	NodePause Event = "node-pause"
	// SecondRestart means that a fault restarted nodes after an earlier fault had done so.
	SecondRestart Event = "second-restart"
	// CrashInDefragmentation means that a node crashed while a defragmentation was in progress.
	CrashInDefragmentation Event = "crash-in-defragmentation"
	// RecentValue means that the witness's last operation began only a moment after the others had ended.
	RecentValue Event = "recent-value"
)

// These concern a server whose memory is full.
const (
	// Eviction means that a server with the anomaly's key has removed keys during the witness.
	Eviction Event = "eviction"
	// ExpiringKey means that the anomaly's key can have had a time to live.
	ExpiringKey Event = "expiring-key"
)

// IsFault reports whether the event is a fault of nodes, or a fail-over. Its effect ends at some time.
func (e Event) IsFault() bool {
	return slices.Contains([]Event{
		Crash, Disruption, Failover, UnplannedFailover, NodePause, SecondRestart, CrashInDefragmentation, ClockSkew,
	}, e)
}

// CopyOf begins the form of a read that a replica has answered in place of its primary, whose name follows. Such a
// replica has all that the primary has, so the read counts as the primary's when faultline looks for a fail-over.
const CopyOf = "copy of "

// Source returns the server whose data an operation has used, given its form and the server that answered it.
func Source(form, server string) string {
	if primary, copied := strings.CutPrefix(form, CopyOf); copied {
		return primary
	}
	return server
}

// These describe the whole run.
const (
	// OneNode means that the cluster has a single node.
	OneNode Event = "one-node"
	// SeveralNodes means that the cluster has more than one node.
	SeveralNodes Event = "several-nodes"
)

// These concern a store with revisions. They must occur before the end of the anomaly's witness.
const (
	// Compaction means that old revisions were discarded.
	Compaction Event = "compaction"
	// ProgressRequest means that a client asked for a progress notification.
	ProgressRequest Event = "progress-request"
	// RefusedRevision means that a transaction with writes failed, because it also read at a compacted
	// or future revision.
	RefusedRevision Event = "refused-revision"
)
