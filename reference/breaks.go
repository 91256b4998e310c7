package reference

import "slices"

// The kinds of bugs that can be planted. Break.Doc explains what they do in each workload.
const (
	lose      = "lose"
	delay     = "delay"
	repeat    = "repeat"
	old       = "old"
	refused   = "refused"
	blind     = "blind"
	swap      = "swap"
	grantHeld = "grant-held"
	forget    = "forget"
	early     = "early"
	late      = "late"
	phantom   = "phantom"
	twice     = "twice"
	stuck     = "stuck"
	sameToken = "same-token"
	unfenced  = "unfenced"
	share     = "share"
	partial   = "partial"
	overwrite = "overwrite"
	half      = "half"
	unread    = "unread"
	torn      = "torn"
	fork      = "fork"
	cut       = "cut"
)

// Break is a bug that can be planted in the store. A run with this bug must report at least one of
// the Anomalies.
type Break struct {
	Workload  string
	Modes     []string // nil for all modes
	Way, Doc  string
	Anomalies []string
}

// Of reports whether the bug can be planted in runs of this case.
func (b Break) Of(c Case) bool {
	if c.Mode == programs && slices.Contains(b.Anomalies, "version-conflict") {
		return false // client programs report no versions
	}
	return b.Workload == c.Workload.Name && (b.Modes == nil || slices.Contains(b.Modes, c.Mode))
}

// Breaks returns all bugs that can be planted.
func Breaks() []Break { return slices.Concat(objectBreaks(), transactionBreaks()) }

func objectBreaks() []Break {
	stale := []string{"stale-read", "lost-write", "nonlinearizable", "diverged"}
	double := []string{"double-hold"}
	update := []string{"lost-update-under-lock"}
	fence := []string{"fence-regression"}
	gone := []string{"stale-read", "resurrected", "early-eviction", "expired-read"}
	behind := []string{"stale-read", "diverged"}
	element := []string{"lost", "resurrected", "stale-read", "diverged"}
	bounds := []string{"out-of-bounds", "diverged"}
	exclusive := []string{sessions, queued, setnx, lease}
	versions := []string{"version-conflict"}
	return []Break{
		{"register", nil, lose, "an acknowledged write is lost", stale},
		{"register", nil, delay, "an acknowledged write takes effect late and overwrites newer values", stale},
		{"register", nil, repeat, "a write takes effect again and overwrites newer values", stale},
		{"register", nil, old, "a read returns an older value", stale},
		{"register", nil, stuck, "a node no longer learns of changes", stale},
		{"register", nil, refused, "a rejected write takes effect", []string{"aborted-read"}},
		{"register", nil, blind, "a compare-and-set does not compare", stale},
		{"register", nil, share, "two changes have the same revision", versions},
		{"cache", nil, share, "two changes have the same revision", versions},
		{"lock", exclusive, grantHeld, "a lock is granted although another client holds it", double},
		{"lock", exclusive, forget, "a granted lock is forgotten", double},
		{"lock", exclusive, early, "a lock expires after a quarter of its lease", double},
		{"lock", []string{lease, fenced}, sameToken, "a lock is granted with the same token as before", fence},
		{"lock", []string{fenced}, lose, "an acknowledged write under the lock is lost", update},
		{"lock", []string{fenced}, old, "a read under the lock returns an older value", update},
		{"lock", []string{fenced}, refused, "a rejected write under the lock takes effect", []string{"aborted-read"}},
		{"cache", nil, lose, "an acknowledged set or delete is lost", gone},
		{"cache", nil, delay, "an acknowledged set or delete takes effect late and overwrites newer values", gone},
		{"cache", nil, old, "a get returns an older value", gone},
		{"cache", []string{exact, atLeast}, early, "a value expires after a quarter of its time to live", []string{"early-eviction"}},
		{"cache", []string{exact, atMost}, late, "a value expires after three times its time to live", []string{"expired-read"}},
		{"cache-aside", nil, lose, "an acknowledged write or delete is lost", behind},
		{"cache-aside", nil, delay, "an acknowledged write or delete takes effect late and overwrites newer values", behind},
		{"cache-aside", nil, old, "a read returns an older value", behind},
		{"set", nil, lose, "an acknowledged add or remove is lost", element},
		{"set", nil, delay, "an acknowledged add or remove takes effect late", element},
		{"set", nil, old, "a read returns an older state", element},
		{"set", nil, stuck, "a node no longer learns of changes", element},
		{"set", nil, repeat, "an add or remove takes effect again", element},
		{"set", []string{whole, merged}, twice, "a read returns an element twice", []string{"duplicated"}},
		{"set", []string{whole, merged}, phantom, "a read returns an element that was never added", []string{"phantom"}},
		{"set", nil, refused, "a rejected add or remove takes effect", []string{"phantom", "lost", "stale-read"}},
		{"counter", nil, lose, "an acknowledged add is not counted", bounds},
		{"counter", nil, repeat, "an add counts twice", bounds},
		{"counter", nil, old, "a read returns an older sum", bounds},
		{"counter", nil, stuck, "a node no longer learns of changes", bounds},
		{"batch", nil, lose, "an acknowledged batch is lost", []string{"lost"}},
		{"batch", nil, half, "an acknowledged batch changes only one table", []string{"partial-batch"}},
		{"batch", nil, forget, "an interrupted batch is never completed", []string{"partial-batch"}},
		{"batch", nil, old, "a read misses an acknowledged batch", []string{"stale-read", "lost"}},
		{"batch", nil, refused, "a refused batch takes effect", []string{"phantom"}},
		{"queue", nil, lose, "an acknowledged element is lost", []string{"lost"}},
		{"queue", nil, repeat, "an element is dequeued twice", []string{"duplicated"}},
		{"queue", nil, swap, "the second element is dequeued before the first", []string{"reordered"}},
		{"log", nil, lose, "an acknowledged message is lost", []string{"lost-write"}},
		{"log", nil, cut, "the last messages of a partition are lost", []string{"lost-write"}},
		{"log", nil, repeat, "a message is stored twice", []string{"duplicate"}},
		{"log", nil, share, "two messages have the same offset", []string{"inconsistent-offsets"}},
		{"log", nil, refused, "a refused send takes effect", []string{"G1a"}},
		{"log", nil, phantom, "a poll returns a message that was never sent", []string{"phantom"}},
		{"log", []string{""}, unread, "a poll begins one message too late", []string{"poll-skip"}},
		{"log", []string{""}, old, "a poll returns its last message again", []string{"nonmonotonic-poll"}},
		{"log", nil, swap, "a poll returns two messages in the wrong order", []string{"int-nonmonotonic-poll"}},
		{"log", nil, early, "a transaction polls messages that it has sent itself", []string{"precommitted-read"}},
	}
}

func transactionBreaks() []Break {
	realtime := []string{"G-single-realtime", "G-nonadjacent-realtime", "G2-item-realtime"}
	skewed := append([]string{"lost-update", "G-single", "G-nonadjacent", "G2-item"}, realtime...)
	parts := []string{"fractured-read", "lost-update", "G-single"}
	conflict := append([]string{"incompatible-order"}, parts...)           // incompatible-order is reported if a transaction read its own append
	lostTxn := []string{"lost-write", "lost-update", "incompatible-order"} // incompatible-order is reported if the transaction's own reads showed the append
	total := []string{"wrong-total", "nil-balance"}
	strict, snapshot, stronger := []string{""}, []string{snapshots}, []string{"", snapshots}
	return []Break{
		{"append", nil, lose, "an acknowledged transaction is lost", lostTxn},
		{"append", nil, refused, "a refused transaction takes effect", []string{"G1a"}},
		{"append", nil, partial, "a read returns an intermediate value of another transaction", []string{"G1b"}},
		{"append", nil, repeat, "an element is appended twice", []string{"duplicate-elements"}},
		{"append", strict, old, "a transaction reads an old state", realtime},
		{"append", strict, unread, "a transaction commits although another transaction has changed the data that it read", skewed},
		{"append", stronger, torn, "a transaction sees only some of another transaction's writes", parts},
		{"append", snapshot, overwrite, "two concurrent transactions change the same key", conflict},
		{"rmw", nil, lose, "an acknowledged transaction is lost", lostTxn},
		{"rmw", nil, refused, "a refused transaction takes effect", []string{"G1a"}},
		{"rmw", nil, partial, "a read returns an intermediate value of another transaction", []string{"G1b"}},
		{"rmw", strict, old, "a transaction reads an old state", realtime},
		{"rmw", strict, unread, "a transaction commits although another transaction has changed the data that it read", skewed},
		{"rmw", nil, torn, "a transaction sees only some of another transaction's writes", parts},
		{"rmw", snapshot, overwrite, "two concurrent transactions change the same key", parts},
		{"bank", nil, half, "a transfer changes only one account", total},
		{"bank", nil, torn, "a read sees only a part of a transfer", total},
		{"bank", nil, forget, "an account is missing in a read", []string{"nil-balance"}},
		{"bank", snapshot, overwrite, "two concurrent transfers change the same account", total},
		{"long-fork", nil, fork, "a read misses one of two writes at random", skewed},
		{"long-fork", nil, lose, "an acknowledged write is lost", []string{"lost-write"}},
		{"long-fork", nil, refused, "a refused write takes effect", []string{"G1a"}},
		{"write-skew", nil, unread, "a transaction commits although another transaction has changed the data that it read", skewed},
		{"write-skew", nil, lose, "an acknowledged insertion is lost", []string{"lost-write", "G2-item"}},
		{"write-skew", nil, refused, "a refused insertion takes effect", []string{"G1a"}},
	}
}
