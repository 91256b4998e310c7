package zookeeper

import (
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/facts/cause"
)

// bugs returns the known bugs. docs/findings.md describes those of current releases.
func bugs() []clients.Risk { return slices.Concat(startBugs(), dataBugs()) }

// startBugs returns the bugs after which a server never starts again.
func startBugs() []clients.Risk {
	staleEpoch := func(message string) clients.Risk {
		return clients.Risk{
			Reference: "ZOOKEEPER-2354", Anomalies: "no-recovery", Quote: message, Needs: cause.Crash,
			Text: "A server that dies after it has stored the writes of a new epoch, " +
				"but before it has stored the epoch, " +
				"exits at every start (ZOOKEEPER-2354). ZOOKEEPER-4269 has fixed only a part of this.",
		}
	}
	return []clients.Risk{
		{
			Reference: "zookeeper-unsynced-first-snapshot",
			Anomalies: "no-recovery", Quote: "No snapshot found", Fault: "disk", Variants: clients.PowerCuts,
			Text: "ZooKeeper does not sync its snapshots. " +
				"If a power failure removes the first one, the server exits with \"No snapshot found\".",
		},
		{
			Reference: "zookeeper-log-without-header",
			Anomalies: "no-recovery", Quote: "invalid magic number 0", Fault: "disk", Variants: "torn",
			Text: "ZooKeeper extends a new log before its header is on disk. " +
				"If a power failure keeps only the size, the server exits at every start. " +
				"ext4 can keep a size without its data, but no real file system has shown it for this log.",
		},
		staleEpoch("currentEpoch.tmp"),
		staleEpoch("is older than the last zxid"),
		{
			Reference: "ZOOKEEPER-2332", Affected: "..3.9.3", // no release of 3.8 has the fix
			Anomalies: "no-recovery", Quote: "EOFException", Needs: cause.Crash,
			Text: "A server that has died between the creation of a log and its header exits with an EOFException " +
				"(ZOOKEEPER-2332).",
		},
	}
}

// dataBugs returns the bugs that lose writes, or hide them from a read.
func dataBugs() []clients.Risk {
	const losses = "lost lost-write diverged incompatible-order out-of-bounds digest-mismatch " +
		"replica-mismatch changed-state"
	gap := clients.Risk{
		Reference: "ZOOKEEPER-4925", Affected: "3.9.3..3.9.4",
		Anomalies: losses, Needs: cause.SeveralNodes + " " + cause.Disruption,
		Text: "A server that has caught up can have a gap in the log that it later sends to " +
			"followers (ZOOKEEPER-4925).",
	}
	gapInRead := gap // without a sync, any read may be stale
	gapInRead.Options, gapInRead.Anomalies = "reads=sync", "stale-read"
	gapInQuorumRead := gapInRead
	gapInQuorumRead.Options = "reads=quorum"
	return []clients.Risk{
		{
			Reference: "ZOOKEEPER-1675", Workaround: "reads=quorum", Anomalies: "stale-read",
			Options: "reads=sync", Needs: cause.OtherServer + " " + cause.RecentValue,
			Text: "At the leader, sync does not wait for the writes that followers have already applied. " +
				"So a read after it can miss a write of the last milliseconds (ZOOKEEPER-1675). " +
				"--opt reads=quorum avoids this.",
		},
		{
			// The change for ZOOKEEPER-4785 has fixed it.
			Reference: "ZOOKEEPER-4643", Affected: "..3.8.5 3.9.0..3.9.2",
			Anomalies: losses, Needs: cause.SeveralNodes + " " + cause.Crash,
			Text: "A follower stores a new epoch before the writes that it has missed. " +
				"If it dies in between, it can win the next election and truncate them (ZOOKEEPER-4643).",
		},
		gap, gapInRead, gapInQuorumRead,
		{
			Reference: "zookeeper-renewed-ttl-znode", Anomalies: "early-eviction", Options: "ttl-znode=reused",
			Quote: "to live, so it had to last", // a value without a TTL is in no such znode
			Text: "The leader lists the expired znodes, and then deletes them without looking at their times again. " +
				"So it can delete a znode that a client has just modified. --opt ttl-znode=fresh avoids this.",
			Workaround: "ttl-znode=fresh",
		},
	}
}
