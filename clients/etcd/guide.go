package etcd

import (
	"slices"

	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/clients"
)

func guide() clients.Guide {
	const stale = "A serializable read returns the member's own data. etcd documents that this may be stale. Linearizable reads, the default, prevent it."
	return clients.Guide{
		Driver:        "go.etcd.io/etcd/client/v3",
		Changed:       changes,
		PromiseSource: promiseSource,
		Avoids: map[string]map[string]string{
			way.Snapshot: {"snapshot-count": "100000", "catchup-entries": "100000", "burst": "0"},
		},
		Requests: map[string]string{
			"": "Each client is connected to one member, and makes one attempt for each operation. " +
				"A version in this report is a revision: the header's for a write, the key's mod_revision for a read.",
			"register": "Read: Get. Write: Put. Compare-and-set: a Txn that compares the value, and then puts the new one or gets the current one.",
			"watch":    "Put, DeleteRange, Range and Txn. A client's watchers share one gRPC stream, which the client reads without the driver's watcher.",
			"lock":     "A lock is a concurrency.Mutex whose lease is renewed in the background.",
		},
		Risks: slices.Concat(bugs(), unsyncedRisks(), []clients.Risk{
			{
				Options: []string{"reads=serializable"}, Needs: []cause.Event{cause.OtherServer},
				Anomalies: []string{"stale-read", "early-eviction"}, // in a cache, a member that lags also misses a new entry
				URL:       guaranteesPage,
				Text:      stale,
			},
			{
				Options: []string{"reads=local"}, Needs: []cause.Event{cause.OtherServer},
				Anomalies: []string{"stale-read", "early-eviction"},
				URL:       guaranteesPage,
				Text:      stale,
			},
			{
				Options: []string{"recipe=mutex"}, Needs: []cause.Event{cause.LeaseEnd},
				Anomalies: []string{"double-hold", "lost-update-under-lock"},
				URL:       locksPage,
				Text: "A lease can expire before its holder notices. etcd documents that " +
					"its lock alone does not protect a resource. Writes that check the lock (recipe=guarded) prevent lost updates.",
			},
		}),
	}
}
