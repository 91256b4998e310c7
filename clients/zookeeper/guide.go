package zookeeper

import (
	"slices"

	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/clients"
)

func guide() clients.Guide {
	return clients.Guide{
		Driver:        "github.com/go-zookeeper/zk",
		Changed:       changes,
		PromiseSource: promiseSource,
		Avoids: map[string]map[string]string{
			way.Snapshot:   {"config": "commitLogCount=100000"},
			way.Compaction: {"snap-count": "1000000"},
		},
		Requests: map[string]string{
			"": "Each client has one session with one server. A version in this report is a znode's mzxid.",
			"register": "Read: getData; with reads=sync after a sync of the root, with reads=quorum after a write. " +
				"Write: setData, or create for a new key. " +
				"Compare-and-set: getData, and then setData with the version that it returned.",
			"cache": "A key is a persistent znode. Set: createTTL of a child with the value, and then setData of " +
				"the key with the child's path. Get: getData of the key and of that child. " +
				"Delete: setData without data.",
			"lock": "A lock is an ephemeral znode. The data under the lock is read after a sync.",
			"watch": "Clients speak the protocol themselves. Write: setData, or create for a missing znode. Move: the client drops its connection, " +
				"and sends its last zxid and its watches to the next server. Events are listed with the reply that follows them.",
		},
		Risks: slices.Concat(bugs(), unsyncedRisks(), []clients.Risk{
			{
				Options: []string{"reads=local"}, Needs: []cause.Event{cause.OtherServer},
				Anomalies: []string{"stale-read"},
				URL:       consistencyPage,
				Text:      staleReadsText,
			},
			{ // In a cache, a server that lags also misses a new entry. With reused znodes, a known bug can have deleted it.
				Options: []string{"reads=local", "ttl-znode=fresh"}, Needs: []cause.Event{cause.OtherServer},
				Anomalies: []string{"early-eviction"},
				URL:       consistencyPage,
				Text:      staleReadsText,
			},
			{
				Needs: []cause.Event{cause.LeaseEnd}, Anomalies: []string{"double-hold", "lost-update-under-lock"},
				URL: sessionsPage, Inferred: true,
				Text: "A session can expire before its client notices, and the client's ephemeral znodes are then deleted. " +
					"So the lock alone does not protect a resource.",
			},
		}),
	}
}

const staleReadsText = "A server answers reads from its own data. ZooKeeper documents that this may be stale. " +
	"Calling sync before each read (--opt reads=sync) makes it rare, and writing before each read (--opt reads=quorum) prevents it."
