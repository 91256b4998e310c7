package etcd

import (
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/release"
	"github.com/faultline-dev/faultline/internal/facts/cause"
)

func guide() clients.Guide {
	const stale = "A serializable read returns the member's own data. etcd documents that this may be stale. Linearizable reads, the default, prevent it."
	return clients.Guide{
		Driver:  "go.etcd.io/etcd/client/v3",
		Changed: changes,
		Requests: map[string]string{
			"": "Each client is connected to one member, and makes one attempt for each operation. " +
				"A version in this report is a revision: the header's for a write, the key's mod_revision for a read.",
			"register": "Read: Get. Write: Put. Compare-and-set: a Txn that compares the value, and then puts the new one or gets the current one.",
			"watch":    "Put, DeleteRange, Range and Txn. A client's watchers share one gRPC stream, which the client reads without the driver's watcher.",
			"lock":     "A lock is a concurrency.Mutex whose lease is renewed in the background.",
		},
		Risks: []clients.Risk{
			{Options: "reads=serializable", Needs: cause.OtherServer, Anomalies: "stale-read", Text: stale},
			{Options: "reads=local", Needs: cause.OtherServer, Anomalies: "stale-read", Text: stale},
			{Versions: "3.5.0 3.5.1 3.5.2", Needs: cause.Crash, Anomalies: "version-conflict diverged digest-mismatch replica-mismatch", Text: "etcd 3.5.0 to 3.5.2 can store the consistent index before they apply its entry. " +
				"A member that is killed then never applies this entry (etcd-io/etcd#13766). 3.5.3 fixes this."},
			{Versions: release.UpTo("3.5.", 99) + release.UpTo("3.6.", 16), Anomalies: "aborted-read revision-conflict digest-mismatch replica-mismatch", Text: "A transaction that writes, and reads at a compacted revision, " +
				"fails at its client's member, but the other members apply its writes (etcd-io/etcd#18667). 3.7 fixes this; --opt without=mixed-transactions avoids it."},
			{Versions: release.UpTo("3.5.", 15), Anomalies: "lost-event", Text: "Before 3.5.16, a compaction at the revision of a delete drops its event (etcd-io/etcd#18089)."},
			{Versions: release.UpTo("3.5.", 12), Anomalies: "lost-event", Text: "Before 3.5.13, a compacted watcher on a full stream skips events instead of being canceled (etcd-io/etcd#17529)."},
			{Versions: release.UpTo("3.5.", 7), Anomalies: "early-progress stale-progress", Text: "Before 3.5.8, etcd answers a request for progress without waiting for its watchers (etcd-io/etcd#15220)."},
			{Versions: release.UpTo("3.5.", 7), Anomalies: "duplicate-event", Text: "Before 3.5.8, a member that gets a snapshot sends its watchers old events again (etcd-io/etcd#15271)."},
			{Versions: release.UpTo("3.5.", 4), Fault: "disk", Variants: clients.PowerCuts, Anomalies: "lost lost-write version-conflict version-regression", Text: "Before 3.5.5, " +
				"a cluster of one member acknowledges a write before it is synced (etcd-io/etcd#14370)."},
			{Versions: release.UpTo("3.5.", 5), Fault: "admin", Variants: "defragment", Needs: cause.Crash, Anomalies: "version-conflict version-regression diverged digest-mismatch replica-mismatch", Text: "Before 3.5.6, " +
				"a member that is killed in a defragmentation applies entries twice (etcd-io/etcd#14685)."},
			{Versions: "3.5.5 3.5.6", Fault: "disk", Variants: "torn", Anomalies: "no-recovery", Quote: "max entry size", Text: "In 3.5.5 and 3.5.6, " +
				"a member whose log ends within a record exits with \"max entry size limit exceeded\" (etcd-io/etcd#15069)."},
			{Versions: release.UpTo("3.5.", 13), Fault: "admin", Variants: "compact", Needs: cause.Crash, Anomalies: "version-regression version-conflict revision-conflict stale-read digest-mismatch replica-mismatch", Text: "Before 3.5.14, " +
				"a member that is killed in a compaction after a delete can start with a lower revision (etcd-io/etcd#17780)."},
			{Bug: true, Anomalies: "wrong-event", Quote: "without the previous value", Text: "etcd can send a new watcher's first events " +
				"before it has noted the request for prev_kv. --opt without=previous avoids this."},
			{Bug: true, Options: "campaign=plain", Anomalies: "dead-leader", Text: "Campaign can elect a candidate whose lease has ended (etcd-io/etcd#22387). " +
				"--opt campaign=checked avoids this."},
			{Bug: true, Fault: "pause", Anomalies: "early-expiry", Text: "A leader that was paused can revoke leases that clients have renewed " +
				"with its successor. etcd-io/etcd#16822 has made this rarer."},
			{Options: "recipe=mutex", Needs: cause.LeaseEnd, Anomalies: "double-hold lost-update-under-lock", Text: "A lease can expire before its holder notices. etcd documents that " +
				"its lock alone does not protect a resource. Writes that check the lock (recipe=guarded) prevent lost updates."},
		},
	}
}
