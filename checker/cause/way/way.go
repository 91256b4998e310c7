// Package way names the ways in which state travels between nodes, or from a node to its disk and back. A bug often
// sits in only one of them: a key may keep its lease in the log, and lose it in a snapshot.
package way

// The ways.
const (
	Election   = "election"   // a new leader takes the state over
	Log        = "log"        // a node catches up from the leader's log
	Truncation = "truncation" // a node discards writes that were not committed
	Snapshot   = "snapshot"   // a node replaces its data by the leader's
	Restart    = "restart"    // a node reads its files again
	PowerCut   = "power-cut"  // the same, without what it had not synced
	Compaction = "compaction" // a node rewrites its files
	Reconnect  = "reconnect"  // a client loses its connection, and opens another
	Partition  = "partition"  // a client asks a node that no new state can reach
	Interrupt  = "interrupt"  // a fault hits a node at a chosen message or file operation, such as in its catch-up
	Migration  = "migration"  // keys move to another shard
)

// All returns the ways in the order in which tables show them.
func All() []string {
	return []string{Election, Log, Truncation, Snapshot, Restart, PowerCut, Compaction, Reconnect, Partition, Interrupt, Migration}
}

// Phrase returns the words for a way in a sentence, such as "an election".
func Phrase(name string) string {
	switch name {
	case Election:
		return "an election"
	case Log:
		return "a catch-up from the log"
	case PowerCut:
		return "a power cut"
	case Interrupt:
		return "an interrupt"
	}
	return "a " + name
}

// Missing says which step has failed if a way did not occur.
func Missing(name string) string {
	switch name {
	case Election:
		return "no node logged that it had won an election"
	case Log:
		return "no node missed writes and then caught up from the log"
	case Truncation:
		return "no node logged that it had discarded writes"
	case Snapshot:
		return "no node logged that it had replaced its data by a snapshot"
	case Restart:
		return "no node started again from its own files"
	case PowerCut:
		return "no power cut took effect"
	case Compaction:
		return "no node logged that it had rewritten its files"
	case Reconnect:
		return "no fault ended the connections of clients"
	case Partition:
		return "no running node was cut off from the leader or from a majority"
	case Interrupt:
		return "no node reached the message or the file operation of a round's interrupt"
	}
	return "no keys were moved to another shard"
}

// Tested is a way across which a run has tested its workload.
type Tested struct {
	Way string `json:"way"`
	// Led is set if the node that had received the state has also returned it after winning an election.
	Led bool `json:"led,omitempty"`
	// Times is how often the run has tested the way. It is 0 in the results of releases that did not count.
	Times int `json:"times,omitempty"`
}
