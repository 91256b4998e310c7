package zookeeper

import (
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/facts/cause"
)

func guide() clients.Guide {
	const losses = "lost lost-write diverged incompatible-order out-of-bounds digest-mismatch replica-mismatch changed-state"
	const staleEpoch = "A server that dies after it has stored the writes of a new epoch, but before it has stored the epoch, " +
		"exits at every start (ZOOKEEPER-2354). ZOOKEEPER-4269 has fixed only a part of this."
	return clients.Guide{
		Driver:  "github.com/go-zookeeper/zk",
		Changed: changes,
		Requests: map[string]string{
			"": "Each client has one session with one server. A version in this report is a znode's mzxid.",
			"register": "Read: getData, with reads=sync after a sync of the root. Write: setData, or create for a new key. " +
				"Compare-and-set: getData, and then setData with the version that it returned.",
			"lock": "A lock is an ephemeral znode. The data under the lock is read after a sync.",
			"watch": "Clients speak the protocol themselves. Write: setData, or create for a missing znode. Move: the client drops its connection, " +
				"and sends its last zxid and its watches to the next server. Events are listed with the reply that follows them.",
		},
		Risks: []clients.Risk{
			{Options: "reads=local", Needs: cause.OtherServer, Anomalies: "stale-read", Text: "A server answers reads from its own data. ZooKeeper documents that this may be stale. " +
				"A sync before each read makes it rare."},
			{Fault: "disk", Variants: clients.PowerCuts, Anomalies: "no-recovery", Bug: true, Quote: "No snapshot found", Text: "ZooKeeper does not sync its snapshots. " +
				"If a power failure removes the first one, the server exits with \"No snapshot found\"."},
			{
				Bug: true, Fault: "disk", Variants: "torn", Anomalies: "no-recovery", Quote: "invalid magic number 0",
				Text: "ZooKeeper extends a new log before its header is on disk. If a power failure keeps only the size, the server exits at every start.",
			},
			{Bug: true, Anomalies: "no-recovery", Quote: "currentEpoch.tmp", Text: staleEpoch},
			{Bug: true, Anomalies: "no-recovery", Quote: "is older than the last zxid", Text: staleEpoch},
			{Versions: "3.9.0 3.9.1 3.9.2", Anomalies: "no-recovery", Quote: "EOFException", Text: "Before 3.9.3, a server that has died between the creation of a log " +
				"and its header exits with an EOFException (ZOOKEEPER-2332)."},
			{Versions: "3.9.0 3.9.1", Needs: cause.Crash, Anomalies: losses, Text: "Before 3.9.2, a follower stores a new epoch before the writes that it has missed. " +
				"If it dies in between, it can win the next election and truncate them (ZOOKEEPER-4643)."},
			{Versions: "3.9.3", Needs: cause.Disruption, Anomalies: losses, Text: "In 3.9.3, a server that has caught up can have a gap in the log " +
				"that it later sends to followers (ZOOKEEPER-4925)."},
			{Needs: cause.LeaseEnd, Anomalies: "double-hold lost-update-under-lock", Text: "A session can expire before its client notices, and the client's ephemeral znodes are then deleted. " +
				"So the lock alone does not protect a resource."},
		},
	}
}
