package redis

import (
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/citation"
	"github.com/faultline-dev/faultline/internal/base/release"
)

// unpropagated lists the anomalies of a command whose effect reaches the replicas and the append-only
// file in another form, or not at all. The workload api finds them.
func unpropagated() []string { return []string{"replica-mismatch", "changed-state"} }

// differences returns the forms of the anomalies in which a command leaves one of some facts different:
// at a replica, or after the server has loaded its append-only file.
func differences(command string, aspects ...string) []string {
	var all []string
	for _, aspect := range aspects {
		form := command + ": " + aspect
		all = append(all, form, form+" after the "+replayStep)
	}
	return all
}

func streamBugs() []clients.Risk {
	approximateTrim := func(strategy string) clients.Risk {
		return clients.Risk{
			Reference: "redis-xadd-approximate-trim", Affected: []release.Range{{First: "8.2.0", Fixed: "8.12.0"}},
			URL:       citation.Finding("redis-and-valkey-some-commands-leave-the-replicas-different"),
			Anomalies: unpropagated(), Forms: differences("XADD", "entries"), Command: strategy,
			Text: "If XADD trims with ~ and with DELREF or ACKED, the replicas can keep the trimmed entries.",
		}
	}
	return []clients.Risk{
		{
			Reference: "redis/redis#6744", Affected: []release.Range{{First: "7.2.0", Fixed: "8.12.0"}}, // 5.0.8 had fixed it
			Anomalies: unpropagated(),
			Forms:     slices.Concat(differences("XCLAIM", "consumer"), differences("XAUTOCLAIM", "consumer")),
			Text: "If XCLAIM or XAUTOCLAIM claims nothing, " +
				"its new consumer exists only at the primary (redis/redis#6744).",
		},
		{
			Reference: "redis/redis#14963", Affected: []release.Range{{Fixed: "8.6.4"}},
			Anomalies: unpropagated(), Forms: differences("XREADGROUP", "consumer"),
			Text: "If XREADGROUP delivers no new entry, " +
				"its new consumer exists only at the primary (redis/redis#14963).",
		},
		{
			Reference: "redis/redis#12898", Affected: []release.Range{{First: "7.0.0", Fixed: "7.4.0"}},
			Anomalies: unpropagated(), Forms: differences("XREADGROUP", "group's entries-read"),
			Text: "Without NOACK, XREADGROUP advances the group's entries-read only at the " +
				"primary (redis/redis#12898).",
		},
		{
			Reference: "redis-xreadgroup-history",
			URL:       citation.Finding("redis-and-valkey-some-commands-leave-the-replicas-different"),
			Anomalies: unpropagated(), Forms: differences("XREADGROUP", "delivery count"),
			Text: "If XREADGROUP reads a consumer's pending entries again, only the primary counts this delivery.",
		},
		approximateTrim("DELREF"), approximateTrim("ACKED"),
		{
			Reference: "redis/redis#15569", Affected: []release.Range{{First: "8.2.0", Fixed: "8.12.0"}},
			Anomalies: unpropagated(), Forms: differences("XDELEX", "pending entry"), Command: "DELREF",
			Text: "If XDELEX with DELREF names only deleted entries, " +
				"they stay pending at the replicas (redis/redis#15569).",
		},
		// Only the releases whose loader has these checks print these messages.
		{
			Reference: "redis/redis#15489", Affected: []release.Range{{Fixed: "8.12.0"}},
			Anomalies: []string{"fatal", "no-recovery"}, Quote: "entries_read inconsistent with entries_added",
			Text: "After XSETID has lowered entries-added below a group's entries-read, " +
				"the server cannot load its own snapshot (redis/redis#15489).",
		},
		{
			Reference: "redis/redis#15815", Affected: []release.Range{{Fixed: "8.12.0"}},
			Anomalies: []string{"fatal", "no-recovery"}, Quote: "Stream listpack bad entry count",
			Text: "After XDEL, a trim with MINID can leave an empty node in a stream. " +
				"The server then cannot load its own snapshot (redis/redis#15815).",
		},
	}
}

func commandBugs() []clients.Risk {
	return []clients.Risk{
		{
			Reference: "redis/redis#15599", Affected: []release.Range{{Fixed: "8.12.0"}},
			Anomalies: unpropagated(), Forms: differences("BITFIELD", "type", "value"), Command: "FAIL",
			Text: "A BITFIELD whose writes all overflow creates or extends its key, " +
				"but is not replicated (redis/redis#15599).",
		},
		{
			Reference: "redis-sort-store-order", Anomalies: unpropagated(),
			URL:   citation.Finding("redis-and-valkey-some-commands-leave-the-replicas-different"),
			Forms: differences("SORT", "list"), Command: "ALPHA",
			Text: "If SORT with BY, ALPHA and STORE finds equal weights, " +
				"each server stores the elements in an order of its own.",
		},
		{
			Reference: "redis/redis#14224",
			Affected:  []release.Range{{First: "7.4.0", Fixed: "7.4.6"}, {First: "8.0.0", Fixed: "8.0.4"}},
			Anomalies: unpropagated(), Forms: differences("HINCRBYFLOAT", "field expiry"),
			Text: "HINCRBYFLOAT removes the expiry of its field at the replicas (redis/redis#14224).",
		},
		{
			Reference: "redis-hpersist-at-late-replica", Affected: []release.Range{{First: "7.4.0", Fixed: "8.12.0"}},
			URL:       citation.Finding("redis-and-valkey-some-commands-leave-the-replicas-different"),
			Anomalies: unpropagated(), Forms: differences("HPERSIST", "type", "field"),
			Text: "A replica that lags removes a field whose expiry has passed, " +
				"although a later HPERSIST has kept the field.",
		},
	}
}

func vectorBugs() []clients.Risk {
	return []clients.Risk{
		{
			Reference: "redis-vadd-update", Affected: []release.Range{{First: "8.0.0"}},
			URL:       citation.Finding("redis-vadd-neither-stores-nor-replicates-an-update"),
			Anomalies: unpropagated(), Forms: differences("VADD", "vector"),
			Text: "A VADD that replaces an element reaches neither the replicas nor the append-only file.",
		},
		{
			Reference: "redis/redis#15269", Affected: []release.Range{{First: "8.0.0", Fixed: "8.10.0"}}, Command: "CAS",
			Anomalies: []string{"replica-mismatch"}, Forms: []string{"VADD: vector set attributes-count"},
			Text: "The primary does not count the attributes of a VADD with CAS and SETATTR (redis/redis#15269).",
		},
		{
			Reference: "redis-vadd-cas-in-aof", Affected: []release.Range{{First: "8.0.0"}},
			URL:       citation.Finding("redis-after-vadd-with-cas-the-server-never-starts-again"),
			Anomalies: []string{"fatal", "no-recovery"}, Quote: "(fakeClient->flags & CLIENT_BLOCKED) == 0",
			Text: "A server aborts when it loads an append-only file that has a VADD with CAS. " +
				"--opt skip=VADD avoids this.",
		},
	}
}
