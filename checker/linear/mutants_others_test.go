package linear

// otherMutants returns changes to the checkers of locks, caches, sets and the weaker models. The tests of their own
// packages must notice them.
func otherMutants() []mutant {
	const (
		holds     = "../locks/holds.go"
		conflicts = "../locks/conflicts.go"
		windows   = "../caches/windows.go"
		sessions  = "../consistency/sessions.go"
	)
	return []mutant{
		// The search refutes such a history too, so only the tests of sets miss the anomaly's name.
		{"an element may be seen after its remove", "../sets/element.go", "return r.inv > end && r.ret < p.inv", "return false"},
		{"a reader may share a lock with a writer", conflicts, "a.shared && b.shared", "a.shared || b.shared"},
		{"a semaphore has one permit more", conflicts, "len(others) < j.o.Permits", "len(others) <= j.o.Permits"},
		{"a holder must notice its loss at once", conflicts, "to-from < b.ttl", "to-from < 0"},
		{"a hold goes on after the holder has learned of its loss", holds, "x.lost > 0 && x.lost < end.at", "false"},
		{"an update does not show that a hold goes on", holds, "x.inv <= last && at > end.at", "x.inv <= last && at < 0"},
		{"the lease does not limit what a lock promises", holds, "return min(x.end.at, x.bound)", "return x.end.at"},
		{"a fault that was not felt excuses a loss", conflicts, "s.TookEffect && s.Start < to", "s.Start < to"},
		{"a later fault excuses a loss", conflicts, "s.TookEffect && s.Start < to", "s.TookEffect"},

		{"a value may outlive its expiry", windows, "case g.inv > s.latest:", "case false:"},
		{"a get that overlaps the expiry must miss", windows, "case g.inv > s.latest:", "case g.ret > s.latest:"},
		{"the value of a failed set may be read", windows, "case s.failed:", "case false:"},
		{"a delete does not excuse a miss", windows, "d.ret >= s.inv && d.inv <= g.ret", "d.ret < 0"},
		{"a get does not show that its set is done", windows, "ok && g.ret < k.sets[i].end", "ok && g.ret < 0"},
		{"a failed delete removes the value", windows, "if !c.failed {", "if true {"},

		{"a client may read an older value again", sessions, "|| past[t.from[i]] {", "{"},
		{"a client may read the initial value again", sessions, "if t.from[i] == initial ||", "if"},
		{"a client may miss its own write", sessions, "if w == initial {", "if false {"},
		{"a client may disagree with itself on its last write", sessions, "o.own > p && o.source != w", "o.own < 0 && p < 0"},
		{"a set must keep an element that was removed", "../consistency/final_set.go", "m.removed || m.add < 0", "m.add < 0"},
	}
}
