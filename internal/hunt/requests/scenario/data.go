package scenario

import "github.com/faultline-dev/faultline/history/traits"

// A dataScenario is a scenario for a cache, a register or a counter. Its fields list operations, separated by
// spaces: read, write, delete, and expiring, which writes a value with a short time to live.
type dataScenario struct {
	name, doc string
	// before prepares the key: B performs these operations, and A those that begin with "a:".
	before string
	// ofA and ofB are the operations whose requests interleave.
	ofA, ofB string
}

func dataTable(workload string) []dataScenario {
	const cached = "write read a:read" // B writes the key; then B and A read it, so that both have it in their caches
	caches := []dataScenario{
		// name, doc, the operations before, those of A, those of B
		{"write-read", "A writes, and B reads", cached, "write", "read"},
		{"write-write", "A and B write", cached, "write", "write"},
		{"write-refill", "A writes, and B writes and reads", cached, "write", "write read"},
		{"uncached", "A writes a key that is not cached, and B reads", "write", "write", "read"},
		{"miss", "A reads a key that is not cached, and B writes", "write", "read", "write"},
		{"miss-refill", "A reads a key that is not cached, and B writes and reads", "write", "read", "write read"},
		{"absent", "A reads a key without a value, and B writes", "", "read", "write"},
		{"hit", "A reads a cached key, and B writes", cached, "read", "write"},
		// A itself writes and caches the old value. B does nothing, so only A's own write can make that value stale.
		{name: "own", doc: "A reads its own write", before: "a:write a:read", ofA: "write read"},
	}
	switch w := traits.OfWorkload(workload); {
	case w.Aside:
		return caches
	case w.Expires:
		return append(caches,
			dataScenario{"delete", "A deletes, and B reads", cached, "delete", "read"},
			dataScenario{"deleted", "A reads, and B deletes", "write", "read", "delete"},
			dataScenario{"expiring", "A writes a value that expires, and B reads", "write", "expiring", "read"})
	case w.Registers, w.Counts:
		return []dataScenario{
			{"write-write", "A writes, and B reads and writes", "write", "write", "read write"},
			{"first-write", "A and B write a new key", "", "write", "read write"},
			{"read", "A reads, and B writes", "write", "read", "write"},
		}
	}
	return nil
}

func dataScenarios(workload string) (all []Scenario) {
	for _, s := range dataTable(workload) {
		readsServer := s.before == "write" && s.ofA == "read" && s.ofB == "write" // so a reply that is mixed up shows
		all = append(all, Scenario{Name: s.name, Doc: s.doc, Alone: s.ofB == "", Explored: true, Reconnects: readsServer, play: s.run})
	}
	return all
}
