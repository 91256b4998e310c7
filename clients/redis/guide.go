package redis

import (
	"fmt"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/release"
	"github.com/faultline-dev/faultline/clients/internal/symptoms"
	"github.com/faultline-dev/faultline/internal/facts/cause"
)

func guide() clients.Guide {
	const (
		losses    = symptoms.Rollback + " duplicated"
		failover  = "Replication is asynchronous, so a fail-over loses the writes that only the old primary has. Redis documents this. WAIT (option wait) makes it rarer."
		unsynced  = "Unless appendfsync is always, a power failure loses the latest writes. Redis documents this."
		halfMoved = "A slot moves key by key, and replicas follow asynchronously. After a fail-over during the move, the two primaries can disagree on who has a key."
		twoCopies = "A MIGRATE that times out can leave a key at both servers. Redis documents this. If a client then removes the key, the other copy appears."
	)
	return clients.Guide{
		Driver:  "github.com/redis/go-redis/v9",
		Changed: changes,
		Requests: map[string]string{
			"":           "A client looks up the primary when its session begins. It follows MOVED and ASK, and makes no other second attempt.",
			"register":   "Read: GET. Write: SET. Compare-and-set: a Lua script with GET and SET.",
			"set":        "Add: SADD. Read: SISMEMBER or SMEMBERS.",
			"durability": "Append: RPUSH. Sync: WAITAOF 1 0. Read: LRANGE. The boot is the beginning of run_id in INFO.",
			"api":        "The commands of COMMAND DOCS in one pipeline, some in MULTI or in scripts. A script reads the whole state at each node.",
			"lock":       "Acquire: SET NX PX. Release: a Lua script that deletes the key if it still has the client's value.",
			"watch": "Each client has its own RESP 3 connections with CLIENT TRACKING. Cache: GET or MGET. Write: SET, MSET or RENAME. Delete: DEL or UNLINK. " +
				"Flush: FLUSHDB or FLUSHALL ASYNC. The forms multi and script send the command in a transaction or in Lua.",
		},
		Risks: append(bugs(), []clients.Risk{
			{
				Options: "mode=sentinel", Fault: "admin", Variants: "failover", Needs: cause.Failover, Anomalies: losses,
				Text: "SENTINEL FAILOVER promotes a replica while the old primary still accepts writes. These writes are lost.",
			},
			{Options: "mode=sentinel", Needs: cause.Failover, Anomalies: losses, Text: failover},
			{Options: "mode=cluster", Needs: cause.UnplannedFailover, Anomalies: losses, Text: failover},
			{Options: "mode=cluster", Fault: "admin", Variants: "reshard", Needs: cause.Failover, Anomalies: losses, Text: halfMoved},
			{Options: "mode=cluster", Fault: "admin", Variants: "reshard", Needs: cause.Disruption, Anomalies: "resurrected duplicated", Text: twoCopies},
			{Options: "fsync=everysec", Fault: "disk", Variants: clients.PowerCuts, Anomalies: losses, Text: unsynced},
			{Options: "fsync=everysec", Needs: cause.Crash, Anomalies: losses, Text: "With appendfsync everysec, Redis postpones its writes to the file " +
				"for up to 2 s while an fsync is slow, and acknowledges them anyway. A killed server loses them. The value always prevents this."},
			{Options: "fsync=no", Fault: "disk", Variants: clients.PowerCuts, Anomalies: losses, Text: unsynced},
			{Options: "reads=replica", Needs: cause.OtherServer, Anomalies: "stale-read", Text: "Replicas lag behind the primary. Redis documents this."},
			{Needs: cause.LeaseEnd, Anomalies: "double-hold lost-update-under-lock", Text: "A lock expires even if its holder is paused, or if a server's clock jumps. " +
				"The documentation of Redis recommends fencing tokens for this reason."},
		}...),
	}
}

// bugs returns the known bugs. docs/findings.md describes those of current releases.
func bugs() []clients.Risk {
	const tornTransaction = "G1b G-single-process fractured-read incompatible-order lost-write lost-synced-write"
	early7 := release.UpTo("7.0.", 4)
	all := []clients.Risk{
		{Versions: early7, Anomalies: "embedded-invalidation", Text: "Before 7.0.5, the invalidation of a flush in a transaction " +
			"stands inside the reply to EXEC (redis/redis#11038)."},
		{Versions: early7, Fault: "disk", Anomalies: "lost-earlier-write", Text: "Before 7.0.5, " +
			"a rewrite opens a new append-only file without syncing the old one (redis/redis#11004)."},
		{Versions: release.UpTo("7.4.", 2), Options: "fsync=everysec", Fault: "disk", Anomalies: "lost-synced-write", Text: "Before 7.4.3, " +
			"WAITAOF can return before the sync (redis/redis#13793)."},
		{Versions: release.UpTo("7.0.", 15), Options: "mode=cluster", Fault: "disk", Variants: clients.PowerCuts, Anomalies: "no-recovery", Quote: "cluster", Text: "Before 7.2, " +
			"Redis overwrites nodes.conf in place, so a power failure can damage it (redis/redis#10924)."},
		{Bug: true, Options: "mode=cluster", Fault: "disk", Variants: clients.PowerCuts, Anomalies: "no-recovery fatal", Quote: "cluster", Text: "Redis does not always sync nodes.conf. " +
			"After a power failure, a node can refuse the damaged file, or start without its identity."},
		{
			Bug: true, Fault: "disk", Variants: "torn", Anomalies: "no-recovery", Quote: "Bad file format",
			Text: "Redis drops an incomplete end of its append-only file, but refuses one that ends in zeros. redis-check-aof --fix cuts them off.",
		},
		{Bug: true, Fault: "disk", Variants: "torn", Anomalies: tornTransaction, Text: "If the append-only file ends within a command of a transaction, " +
			"Redis leaves its MULTI there. The next start loses later writes, or applies half of the transaction (valkey-io/valkey#4342)."},
	}
	for threads := 2; threads <= threadsMax; threads++ {
		all = append(all, clients.Risk{
			Versions: release.UpTo("8.6.", 3) + "8.8.0", Options: fmt.Sprint("fsync=always io-threads=", threads),
			Needs: cause.Crash, Anomalies: symptoms.Rollback + " duplicated lost-synced-write",
			Text: "With io-threads, Redis 8.6 and 8.8 acknowledge some writes before they are in the append-only file, even with appendfsync always. io-threads=1 avoids this.",
		})
	}
	return append(all, commandBugs()...)
}

// commandBugs returns the known bugs that the workload api finds. Their explanations begin with the command.
func commandBugs() []clients.Risk {
	const (
		mismatch = "replica-mismatch"
		consumer = "If XCLAIM or XAUTOCLAIM claims nothing, its new consumer exists only at the primary (redis/redis#6744)."
	)
	return []clients.Risk{
		{Bug: true, Anomalies: mismatch, Quote: "after XCLAIM, the consumer", Text: consumer},
		{Bug: true, Anomalies: mismatch, Quote: "after XAUTOCLAIM, the consumer", Text: consumer},
		{
			Bug: true, Anomalies: mismatch, Quote: "after BITFIELD,",
			Text: "A BITFIELD whose writes all overflow creates or extends its key, but is not replicated (redis/redis#15599).",
		},
		{
			Versions: "8.8.0", Anomalies: mismatch, Quote: `after VADD, the vector "`,
			Text: "A VADD that replaces an element reaches neither the replicas nor the append-only file.",
		},
		{
			Versions: "8.8.0", Anomalies: "wrong-reply-count", Quote: "after SET,",
			Text: "SET with GET and a digest of the wrong length sends two replies.",
		},
	}
}
