// Package anomaly lists the anomalies that faultline reports, each with its rank, its noun and the
// promise that it breaks. A new anomaly needs one row here, and one in damage.go.
package anomaly

import (
	"cmp"
	"slices"
	"strings"
)

// Kind describes the anomalies of one name.
type Kind struct {
	Name      string // as in results.json: "stale-read"
	One, Many string // the noun in singular and plural: "stale read", "stale reads"
	Promise   string // the rule that the anomaly violates, as a sentence
}

// kinds lists all anomalies, the most serious first. The order is roughly: nodes with different
// data (often the cause of the other anomalies), lost data, values that were never written, locks
// with two holders, wrong order, outdated data, and servers that failed.
//
// A row without texts has those of the name without its suffix -process or -realtime.
var kinds = []Kind{ //nolint:gochecknoglobals // a table
	{
		"model-mismatch", "disagreement with the model", "disagreements with the model",
		"With one client and without faults, a store returns what its model says.",
	},
	{"diverged", "diverged key", "diverged keys", "After the last fault is reverted, all nodes return the same data."},
	{"replica-mismatch", "mismatch between replicas", "mismatches between replicas", "A replica that has caught up has the same whole state as its leader."},
	{"changed-state", "change without a request", "changes without a request", "A restart, a snapshot, a rewrite of the log and a resync change no data."},
	{"revision-conflict", "revision conflict", "revision conflicts", "All nodes agree on which changes each revision has made."},
	{"version-conflict", "version conflict", "version conflicts", "Two changes never have the same version."},
	{"version-regression", "version regression", "version regressions", "A later change has a greater version."},
	{"lost-write", "lost write", "lost writes", "An acknowledged write is kept until a later write replaces it."},
	{"lost-synced-write", "lost synced write", "lost synced writes", "A write that the server has confirmed to be on disk survives every crash."},
	{"lost-earlier-write", "lost earlier write", "lost earlier writes", "A crash loses only the last writes: if a write survives, so do all writes before it."},
	{"lost", "lost write", "lost writes", "An acknowledged element is never lost."},
	{
		"unsafe-acknowledgement", "unsafe acknowledgement", "unsafe acknowledgements",
		"A primary acknowledges no write while it reaches fewer nodes than its settings require.",
	},
	{"lost-update-under-lock", "lost update under the lock", "lost updates under the lock", "A client that holds a lock never overwrites an update that it has not read."},
	{"corruption", "corruption", "corruptions", "A node's data is never corrupted."},
	{"inconsistent-offsets", "offset with several messages", "offsets with several messages", "Two messages never have the same offset."},
	{"partial-batch", "partial batch", "partial batches", "In the end, either all writes of a batch have taken effect or none."},
	{"state-machine-safety", "violation of state-machine-safety", "violations of state-machine-safety", "No two nodes apply different commands at the same position of the log."},
	{"leader-completeness", "violation of leader-completeness", "violations of leader-completeness", "A committed entry is in the log of every later leader."},
	{"log-matching", "violation of log-matching", "violations of log-matching", "If two logs contain the same entry, all earlier entries are also the same."},
	{"election-safety", "violation of election-safety", "violations of election-safety", "A term has at most one leader."},
	{"durability", "violation of durability", "violations of durability", "A node persists its state before relying on it, and recovers that state after a restart."},
	{"unsafe-lease", "violation of unsafe-lease", "violations of unsafe-lease", "No other leader can be elected while a leader has a lease."},
	{"unconfirmed-reply", "violation of unconfirmed-reply", "violations of unconfirmed-reply", "A node answers a linearizable command only after a majority has taken part in it."},
	{"wrong-result", "violation of wrong-result", "violations of wrong-result", "The result of each command is consistent with the earlier commands on the same key."},
	{"outage", "outage", "outages", "A majority of healthy nodes that can all reach each other takes writes again in time."},
	{"no-recovery", "failed recovery", "failed recoveries", "After all faults are reverted, every node starts and responds again."},
	{"duplicate-id", "duplicate id", "duplicate ids", "Every generated id is different."},
	{"duplicated", "duplicated element", "duplicated elements", "An element that was added once is returned once."},
	{"duplicate", "duplicate message", "duplicate messages", "A message that was sent once appears in its partition once."},
	{"resurrected", "resurrected element", "resurrected elements", "An element that was removed stays removed."},
	{"aborted-read", "aborted read", "aborted reads", "A write that failed has no effect."},
	{"phantom", "phantom element", "phantom elements", "Only elements that were added are returned."},
	{"phantom-read", "phantom read", "phantom reads", "A read returns only values that were written."},
	{"future-read", "future read", "future reads", "A value cannot be read before its write was invoked."},
	{"precommitted-read", "precommitted read", "precommitted reads", "A message is visible only after its transaction has committed."},
	{"poll-skip", "poll that skipped messages", "polls that skipped messages", "A consumer polls all messages of a partition in order, without gaps."},
	{"int-poll-skip", "gap within a poll", "gaps within a poll", "A consumer polls all messages of a partition in order, without gaps."},
	{"nonmonotonic-poll", "poll that went back to earlier messages", "polls that went back to earlier messages", "A consumer polls each message of a partition once, in order."},
	{"int-nonmonotonic-poll", "reordering within a poll", "reorderings within a poll", "A consumer polls each message of a partition once, in order."},
	{"nonmonotonic-send", "message with a smaller offset than before", "messages with a smaller offset than before", "A later message of the same producer gets a greater offset."},
	{"int-nonmonotonic-send", "reordered send within a transaction", "reordered sends within a transaction", "A later message of the same producer gets a greater offset."},
	{"lost-event", "lost event", "lost events", "A watch reports every change that it covers."},
	{"missed-invalidation", "missed invalidation", "missed invalidations", "A connection gets the invalidation of a changed key before its later replies."},
	{"embedded-invalidation", "invalidation inside a reply", "invalidations inside replies", "An invalidation stands between replies, never inside one."},
	{"late-event", "late event", "late events", "A session gets the event for a change before any reply that includes the change."},
	{"wrong-event", "wrong event", "wrong events", "An event describes its change correctly."},
	{"duplicate-event", "duplicate event", "duplicate events", "A watch reports a change once, and a one-time watch fires once."},
	{"unexpected-event", "unexpected event", "unexpected events", "Every event belongs to a watch, and to a change that the watch covers."},
	{"reordered-event", "reordered event", "reordered events", "Events have the order of their changes."},
	{"split-revision", "split revision", "split revisions", "A watcher gets all events of a revision in one response."},
	{"early-progress", "early progress notification", "early progress notifications", "A progress notification comes after all events up to its revision."},
	{"stale-progress", "stale progress notification", "stale progress notifications", "A progress notification never names a revision below one that the watcher has reached."},
	{"wrong-range", "wrong range", "wrong ranges", "A read of a range returns exactly the keys and values at its revision."},
	{"false-compaction", "false report of a compaction", "false reports of a compaction", "A compaction keeps its own revision and all later ones, and is never undone."},
	{"unnoticed-loss", "unnoticed loss of a lock", "unnoticed losses of a lock", "A holder that renews its lease learns within one lease that another client has the lock."},
	{"double-hold", "double hold", "double holds", "A lock has one holder at a time."},
	{"fence-regression", "fence regression", "fence regressions", "Each new fencing token is greater than all earlier tokens, and writes with an older token are refused."},
	{"stuck-lock", "stuck lock", "stuck locks", "After all faults and leases have ended, a lock that no client holds can be acquired."},
	{"false-loss", "lock that was given up without a fault", "locks that were given up without a fault", "Without a fault, a holder that renews its lease keeps its lock."},
	{"acquire-error", "error of an acquire without a fault", "errors of an acquire without a fault", "Without a fault, an acquire succeeds, is refused, or waits."},
	{"dead-leader", "leader without a session", "leaders without a session", "A candidate leads only while its lease or session is alive."},
	{"early-leader", "leader out of turn", "leaders out of turn", "A candidate leads only after all candidates with lower terms have left."},
	{"term-regression", "term regression", "term regressions", "Each candidate gets a higher term than all candidates before it."},
	{"early-expiry", "early expiry", "early expiries", "A session and its entries last until it is closed or its timeout has passed."},
	{"partial-expiry", "partial expiry", "partial expiries", "All entries of a session are deleted together."},
	{"outlived-session", "entry that outlived its session", "entries that outlived their sessions", "After a session has ended, its entries exist at no node that has caught up."},
	{"dead-session", "request accepted in an ended session", "requests accepted in ended sessions", "After a session has ended, each node that has caught up refuses it."},
	{"moved-session", "write over a former connection", "writes over former connections", "After a session has moved to another node, its former connection can write nothing."},
	{"late-expiry", "session or value that did not expire", "sessions or values that did not expire", "In a healthy cluster, a session or a value with a time to live expires if nobody renews it."},
	{"wrong-owner", "entry with the wrong owner", "entries with the wrong owner", "An entry belongs to the session that created it."},
	{"out-of-bounds", "read out of bounds", "reads out of bounds", "A counter returns the sum of all acknowledged additions, and nothing else."},
	{"reordered", "reordered element", "reordered elements", "Elements are returned in the order in which they were added."},
	{"wrong-total", "wrong total", "wrong totals", "Transfers never change the total: a transaction sees both sides of each transfer or none."},
	{"nil-balance", "missing balance (nil-balance)", "missing balances (nil-balance)", "Every account has a balance."},
	{"negative-value", "negative balance (negative-value)", "negative balances (negative-value)", "No transfer makes a balance negative."},
	{"unexpected-key", "unexpected account (unexpected-key)", "unexpected accounts (unexpected-key)", "A read returns only accounts that were created."},
	{"duplicate-elements", "duplicate element (duplicate-elements)", "duplicate elements (duplicate-elements)", "An element that was appended once is returned once."},
	{"cyclic-versions", "cyclic order of versions (cyclic-versions)", "cyclic orders of versions (cyclic-versions)", "All transactions see the versions of a key in the same order."},
	{"G0", "dirty write (G0)", "dirty writes (G0)", "If two transactions write the same keys, one of them overwrites the other on all of these keys."},
	{"G1a", "aborted read (G1a)", "aborted reads (G1a)", "A transaction never reads a write of an aborted transaction."},
	{"G1b", "intermediate read (G1b)", "intermediate reads (G1b)", "A transaction reads only the final writes of other transactions."},
	{"G1c", "circular information flow (G1c)", "circular information flows (G1c)", "Two transactions never depend on each other's writes."},
	{"dirty-update", "dirty update", "dirty updates", "A committed write is never based on an aborted write."},
	{"incompatible-order", "incompatible order", "incompatible orders", "All transactions see the elements of a list in the same order."},
	{"internal", "contradiction within a transaction (internal)", "contradictions within a transaction (internal)", "A transaction sees its own writes, and repeated reads of a key return the same value."},
	{"fractured-read", "fractured read", "fractured reads", "A transaction sees either all writes of another transaction or none."},
	{"lost-update", "lost update", "lost updates", "If two transactions read the same version of a key and both update it, only one commits."},
	{"G-single", "read skew (G-single)", "read skews (G-single)", "A transaction reads all keys as they were at one moment."},
	{"G-nonadjacent", "long fork (G-nonadjacent)", "long forks (G-nonadjacent)", "Two transactions see the writes of other transactions in the same order."},
	{"G2-item", "write skew (G2-item)", "write skews (G2-item)", "The result is the same as if the transactions had run one after the other."},
	{Name: "G0-process"},
	{Name: "G1c-process"},
	{Name: "G-single-process"},
	{Name: "G-nonadjacent-process"},
	{Name: "G2-item-process"},
	{Name: "G0-realtime"},
	{Name: "G1c-realtime"},
	{Name: "G-single-realtime"},
	{Name: "G-nonadjacent-realtime"},
	{Name: "G2-item-realtime"},
	{"non-monotonic-read", "non-monotonic read", "non-monotonic reads", "A transaction never reads a value older than one that it has already seen or written."},
	{"fractured-read-process", "fractured read in a session", "fractured reads in a session", "A transaction sees all writes of its client's earlier transactions, and either all writes of any other transaction or none."},
	{"causality-violation", "causality violation", "causality violations", "A transaction sees all writes that its client, or a transaction from which it read, had seen."},
	{"not-read-your-writes", "violation of read-your-writes", "violations of read-your-writes", "A read sees the earlier writes of its own client or connection."},
	{"not-monotonic-reads", "violation of monotonic reads", "violations of monotonic reads", "A client or connection never goes back to data older than what it has read."},
	{"not-monotonic-writes", "violation of monotonic writes", "violations of monotonic writes", "Everybody sees the writes of a client or connection in their order."},
	{"not-writes-follow-reads", "violation of writes-follow-reads", "violations of writes-follow-reads", "Whoever sees a write also sees what its writer had read."},
	{"not-pram", "violation of PRAM", "violations of PRAM", "Each client or connection sees all writes in an order that keeps the order of each writer."},
	{"not-causal", "violation of causality", "violations of causality", "Whoever sees a write also sees all that its writer had read or written."},
	{"not-sequential", "contradiction between sessions", "contradictions between sessions", "One order of all operations explains every read, and keeps the order of each client or connection."},
	{"not-bounded-staleness", "read beyond the bound on staleness", "reads beyond the bound on staleness", "A read returns data that was current at most the given time before it began."},
	{"nonlinearizable", "contradiction between operations", "contradictions between operations", "Each operation takes effect at one moment between its invocation and its return."},
	{"stale-read", "stale read", "stale reads", "After a value was acknowledged or read, no later read returns an older value."},
	{"session-regression", "session regression", "session regressions", "A session never sees an older state than it has seen or written, even after it moves to another node."},
	{"expired-read", "expired read", "expired reads", "A cache never returns an entry after its time to live."},
	{"wrong-ttl", "wrong time to live", "wrong times to live", "A value keeps the expiry that its write has given it, at every node."},
	{"early-eviction", "early eviction", "early evictions", "A cache keeps an entry until its time to live ends, unless it is replaced or deleted."},
	{
		"race-condition", "race condition", "race conditions",
		"Operations that overlap give a result that they also give one after the other.",
	},
	{
		"broken-invariant", "broken invariant", "broken invariants",
		"A program's own invariant holds after its operations.",
	},
	{
		"partial-operation", "operation that is half done", "operations that are half done",
		"An operation with an unknown outcome has happened wholly or not at all.",
	},
	{
		"wrong-outcome", "wrong outcome after a fault", "wrong outcomes after a fault",
		"An operation that reports success has happened wholly, and one that is refused has no effect.",
	},
	{
		"repeated-request", "request that takes effect twice", "requests that take effect twice",
		"A request that is sent again after a lost reply takes effect once.",
	},
	{
		"missing-expiry", "key that never expires", "keys that never expire",
		"A key that has an expiry after every serial run has one after every other run.",
	},
	{
		"unexpected-error", "unexpected error", "unexpected errors",
		"Without a fault, an operation raises only the errors that it also raises serially.",
	},
	{
		"hanging-operation", "operation that hangs", "operations that hang",
		"An operation returns, whatever earlier operations have left behind.",
	},
	{"pipelining-mismatch", "reply that depends on pipelining", "replies that depend on pipelining", "The requests of a session get the same replies, whether or not its client waits for each one."},
	{"wrong-reply-count", "wrong number of replies", "wrong numbers of replies", "Each request gets exactly one reply."},
	{"impossible-reply", "impossible reply", "impossible replies", "The results of one transaction agree with each other, and a transaction that must be refused is not executed."},
	{"wrong-promotion", "wrong promotion", "wrong promotions", "A fail-over promotes the healthy replica with the best priority, and among equals the one with most data."},
	{"digest-mismatch", "digest mismatch", "digest mismatches", "After the same changes, all nodes compute the same digest of their data."},
	{"failed-assertion", "failed assertion", "failed assertions", "A node's own assertions hold."},
	{"panic", "panic", "panics", "A node does not crash by itself."},
	{"fatal", "fatal error", "fatal errors", "A node does not crash by itself."},
	{"data-race", "data race", "data races", "A node's threads never access the same data without synchronization."},
	{"stopped", "node that stopped by itself", "nodes that stopped by themselves", "A node runs until the test stops it."},
	{"runaway", "flood of messages", "floods of messages", "Nodes send a limited number of messages for each request."},
	{"liveness", "violation of liveness", "violations of liveness", "After the last fault is reverted, every node responds again."},
}

func index(name string) int {
	return slices.IndexFunc(kinds, func(k Kind) bool { return k.Name == name })
}

// Names returns the names of all anomalies, the most serious first.
func Names() []string {
	names := make([]string, len(kinds))
	for i, k := range kinds {
		names[i] = k.Name
	}
	return names
}

// Known reports whether faultline itself reports anomalies of this name. Other names come from a
// user's own checkers.
func Known(name string) bool { return index(name) >= 0 }

// Severity returns a higher number for a more serious anomaly, and the highest for an unknown name.
func Severity(name string) int { return len(kinds) - index(name) }

// Compare orders names by severity, the most serious first, and unknown names alphabetically.
func Compare(a, b string) int { return cmp.Or(cmp.Compare(index(a), index(b)), cmp.Compare(a, b)) }

// Of returns the description of an anomaly. For an unknown name, it makes a noun from the name and
// leaves the promise empty.
func Of(name string) Kind {
	if i := index(name); i >= 0 && kinds[i].One != "" {
		return kinds[i]
	}
	base := strings.TrimSuffix(strings.TrimSuffix(name, "-realtime"), "-process")
	if i := index(base); i >= 0 {
		k := kinds[i]
		return Kind{name, strings.Replace(k.One, "("+base, "("+name, 1), strings.Replace(k.Many, "("+base, "("+name, 1), k.Promise}
	}
	for _, last := range []string{"read", "write", "hold", "regression", "conflict", "eviction", "race", "panic"} {
		if noun := strings.ReplaceAll(name, "-", " "); strings.HasSuffix(name, last) {
			return Kind{Name: name, One: noun, Many: noun + "s"}
		}
	}
	return Kind{Name: name, One: "violation of " + name, Many: "violations of " + name}
}
