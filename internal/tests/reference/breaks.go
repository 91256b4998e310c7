package reference

import (
	"slices"
	"strings"
)

// The kinds of bugs that can be planted. Break.Doc explains what they do in each workload.
const (
	lose        = "lose"
	delay       = "delay"
	repeat      = "repeat"
	old         = "old"
	refused     = "refused"
	blind       = "blind"
	swap        = "swap"
	grantHeld   = "grant-held"
	forget      = "forget"
	early       = "early"
	late        = "late"
	phantom     = "phantom"
	twice       = "twice"
	stuck       = "stuck"
	unfenced    = "unfenced"
	share       = "share"
	partial     = "partial"
	overwrite   = "overwrite"
	half        = "half"
	unread      = "unread"
	torn        = "torn"
	fork        = "fork"
	cut         = "cut"
	overwritten = "overwritten"
	undelete    = "undelete"
	rewind      = "rewind"
	leap        = "leap"
	inherit     = "inherit"
	evict       = "evict"
	immortal    = "immortal"
	renew       = "renew"
	front       = "front"
	lifo        = "lifo"
	follower    = "follower"
)

// Break is a bug that can be planted in the store.
type Break struct {
	Workload string
	Promise  string   // what the bug violates
	Modes    []string // nil for all modes
	Way, Doc string
	// Anomaly is the anomaly that a run with this bug must report. The Also field lists other
	// anomalies that the bug can cause, which the run may report too.
	Anomaly string
	Also    []string
	// Options are the workload options needed to detect the anomaly reliably.
	Options map[string]string
}

// Of reports whether the bug can be planted in runs of this case.
func (b Break) Of(c Case) bool {
	return b.Workload == c.Workload.Name && (b.Modes == nil || slices.Contains(b.Modes, c.Mode))
}

// Reported reports whether names includes b.Anomaly, and otherwise only anomalies from b.Also.
func (b Break) Reported(names []string) bool {
	unexplained := func(name string) bool { return name != b.Anomaly && !slices.Contains(b.Also, name) }
	return slices.Contains(names, b.Anomaly) && !slices.ContainsFunc(names, unexplained)
}

// String describes the bug, with the options that it needs.
func (b Break) String() string {
	if b.Options == nil {
		return b.Doc
	}
	return b.Doc + " (" + strings.Join(pairs(b.Options), ", ") + ")"
}

func bug(way, doc, anomaly string, also ...string) Break {
	return Break{Way: way, Doc: doc, Anomaly: anomaly, Also: also}
}

// in restricts the bug to the given modes.
func (b Break) in(modes ...string) Break {
	b.Modes = modes
	return b
}

// with sets options, each in the form name=value.
func (b Break) with(options ...string) Break {
	b.Options = map[string]string{}
	for _, o := range options {
		name, value, _ := strings.Cut(o, "=")
		b.Options[name] = value
	}
	return b
}

// violate labels each bug with its workload and the guarantee that it violates.
func violate(workload, promise string, bugs ...Break) []Break {
	for i := range bugs {
		bugs[i].Workload, bugs[i].Promise = workload, promise
	}
	return bugs
}

// Breaks returns all bugs that can be planted. Some of them cause more than one anomaly.
func Breaks() []Break {
	return slices.Concat(
		registerBreaks(), lockBreaks(), cacheBreaks(), setBreaks(), counterBreaks(), batchBreaks(), queueBreaks(), logBreaks(), transactionBreaks(),
		sessionBreaks(), refusalBreaks(), raceBreaks(), electionBreaks(),
		znodeBreaks(), trackingBreaks(),
		idBreaks(), customBreaks(),
		versionBreaks("register", ""), versionBreaks("cache", exact), versionBreaks("counter", ""),
		durabilityBreaks(),
		revisionBreaks(),
		apiBreaks(),
	)
}

func registerBreaks() []Break {
	return violate("register", "linearizability",
		bug(lose, "an acknowledged write is lost", "lost-write", "stale-read", "nonlinearizable").with("cas=3"),
		bug(overwritten, "an acknowledged write is lost, but later writes hide the loss", "stale-read", "lost-write", "nonlinearizable").with("cas=0").in(""),
		bug(delay, "an acknowledged write takes effect late and overwrites newer values", "stale-read", "lost-write", "nonlinearizable"),
		bug(repeat, "a write takes effect again and overwrites newer values", "stale-read", "lost-write", "nonlinearizable"),
		bug(follower, "a read at any node but the first returns an older value", "stale-read", "nonlinearizable"),
		bug(stuck, "a node no longer learns of changes", "diverged", "stale-read", "nonlinearizable"),
		bug(refused, "a rejected write takes effect", "aborted-read"),
		bug(blind, "a compare-and-set does not compare", "lost-write", "stale-read", "nonlinearizable").with("cas=3"),
	)
}

func versionBreaks(workload, mode string) []Break {
	return violate(workload, "versions",
		bug(share, "two changes have the same revision", "version-conflict", "version-regression").in(mode),
		bug(rewind, "the revision counter jumps back", "version-regression", "version-conflict").in(mode),
		bug(leap, "a change has a higher revision than the following ones", "version-regression").in(mode),
	)
}

func lockBreaks() []Break {
	const double, update, fence = "double-hold", "lost-update-under-lock", "fence-regression"
	exclusive, guarding := []string{sessions, queued, setnx, redlock, lease}, []string{guarded, fenced, row}
	careless := []string{"watch=false", "ttl=100ms", "hold=300ms", "updates=20"} // clients often write after they have lost the lock
	return slices.Concat(
		violate("lock", "exclusion",
			bug(grantHeld, "a lock is granted although another client holds it", double, update).in(exclusive...),
			bug(forget, "a granted lock is forgotten", double, update).in(exclusive...),
			bug(early, "a lock expires after a quarter of its lease", double, update).in(exclusive...),
		),
		violate("lock", "locks become free",
			bug(immortal, "a lock outlasts its release and its lease", "stuck-lock").in(freed),
			bug(renew, "a release removes the lease instead of the lock", "stuck-lock").in(freed),
			bug(half, "a failed acquire leaves the lock taken, without a lease", "stuck-lock").in(freed),
		),
		violate("lock", "tokens",
			bug(share, "a lock is granted with the same token as before", fence).in(lease, guarded),
			bug(rewind, "the token counter jumps back", fence).in(lease, guarded),
			bug(leap, "a token is higher than the following ones", fence).in(lease, guarded),
			bug(share, "a lock is granted with the same token as before", fence, update).in(fenced),
		),
		violate("lock", "guarded data",
			bug(lose, "an acknowledged write under the lock is lost", update).in(guarding...),
			bug(old, "a read under the lock returns an older value", update).in(guarding...),
			bug(refused, "a rejected write under the lock takes effect", "aborted-read").in(fenced),
			bug(unfenced, "a write with an old token is accepted", fence, update).in(guarded, fenced).with(careless...),
			bug(unfenced, "a write from a previous lock holder is accepted", update).in(row).with(careless...),
		),
	)
}

func cacheBreaks() []Break {
	return slices.Concat(
		violate("cache", "newest value",
			bug(lose, "an acknowledged set or delete is lost", "stale-read", "early-eviction", "resurrected"),
			bug(delay, "an acknowledged set or delete takes effect late and overwrites newer values", "stale-read", "early-eviction", "resurrected"),
			bug(old, "a get returns an older value", "stale-read", "early-eviction", "expired-read", "resurrected"),
		),
		violate("cache", "no early expiry",
			bug(early, "a value expires after a quarter of its time to live", "early-eviction").in(exact, atLeast),
			bug(evict, "a value is evicted at random", "early-eviction").in(exact, atLeast),
			bug(inherit, "a value inherits the expiry time of the value that it replaces", "early-eviction").in(exact, atLeast),
		),
		violate("cache", "no late expiry",
			bug(late, "a value expires after three times its time to live", "expired-read").in(exact, atMost),
			bug(immortal, "a value never expires", "expired-read").in(exact, atMost),
			bug(renew, "a get renews the time to live", "expired-read").in(exact, atMost),
			bug(immortal, "a value never expires", "late-expiry").in(atLeast).with("await-expiry=true"),
		),
		violate("cache-aside", "newest value",
			bug(lose, "an acknowledged write or delete is lost", "stale-read", "diverged"),
			bug(delay, "an acknowledged write or delete takes effect late and overwrites newer values", "stale-read", "diverged"),
			bug(old, "a read returns an older value", "stale-read", "diverged"),
		),
	)
}

func setBreaks() []Break {
	return slices.Concat(
		violate("set", "changes last",
			bug(lose, "an acknowledged add is lost", "lost").with("remove=0"),
			bug(undelete, "an acknowledged remove is lost", "resurrected").with("remove=3"),
			bug(repeat, "an add takes effect again after a remove", "resurrected", "stale-read").with("remove=3"),
		),
		violate("set", "newest state",
			bug(delay, "an acknowledged add takes effect late", "stale-read", "lost").with("remove=0"),
			bug(old, "a read returns an older state", "stale-read", "lost", "resurrected").with("remove=3"),
			bug(stuck, "a node no longer learns of changes", "diverged", "stale-read", "lost", "resurrected"),
		),
		violate("set", "no extra elements",
			bug(twice, "a read returns an element twice", "duplicated").in(whole, merged),
			bug(phantom, "a read returns an element that was never added", "phantom").in(whole, merged),
			bug(refused, "a rejected add takes effect", "phantom").with("remove=0"),
		),
	)
}

func counterBreaks() []Break {
	return violate("counter", "sum",
		bug(lose, "an acknowledged add is not counted", "out-of-bounds"),
		bug(repeat, "an add counts twice", "out-of-bounds"),
		bug(old, "a read returns an older sum", "out-of-bounds"),
		bug(stuck, "a node no longer learns of changes", "diverged", "out-of-bounds"),
	)
}

func batchBreaks() []Break {
	return violate("batch", "all or nothing",
		bug(lose, "an acknowledged batch is lost", "lost"),
		bug(half, "an acknowledged batch changes only one table", "partial-batch"),
		bug(forget, "an interrupted batch is never completed", "partial-batch"),
		bug(old, "a read misses an acknowledged batch", "stale-read", "lost"),
		bug(refused, "a refused batch takes effect", "phantom"),
	)
}

func queueBreaks() []Break {
	return slices.Concat(
		violate("queue", "no loss",
			bug(lose, "an acknowledged element is lost", "lost"),
			bug(cut, "all elements in the queue are lost", "lost").in(""),
			bug(unread, "a dequeue removes two elements", "lost").in(""),
		),
		violate("queue", "no extra elements",
			bug(repeat, "a dequeue does not remove its element", "duplicated"),
			bug(twice, "an element is stored twice", "duplicated").in(""),
			bug(refused, "a rejected enqueue takes effect", "phantom").in(""),
		),
		violate("queue", "order",
			bug(swap, "the second element is dequeued before the first", "reordered", "lost"),
			bug(lifo, "the newest element is dequeued first", "reordered", "lost").in(""),
			bug(front, "an element is enqueued at the front", "reordered", "lost").in(""),
		),
	)
}

func logBreaks() []Break {
	return slices.Concat(
		violate("log", "no loss",
			bug(lose, "an acknowledged message is lost", "lost-write", "poll-skip", "int-poll-skip"),
			bug(cut, "the last messages of a partition are lost", "lost-write", "poll-skip", "int-poll-skip"),
			bug(stuck, "a node no longer learns of changes", "diverged"),
			bug(unread, "a poll begins one message too late", "poll-skip").in(""),
		),
		violate("log", "no extra messages",
			bug(repeat, "a message is stored twice", "duplicate"),
			bug(refused, "a refused send takes effect", "G1a"),
			bug(phantom, "a poll returns a message that was never sent", "phantom", "poll-skip", "int-poll-skip", "nonmonotonic-poll"),
			bug(early, "a transaction polls messages that it has sent itself", "precommitted-read"),
		),
		violate("log", "order",
			bug(share, "two messages have the same offset", "inconsistent-offsets", "nonmonotonic-poll", "int-nonmonotonic-poll", "nonmonotonic-send", "int-nonmonotonic-send"),
			bug(old, "a poll returns its last message again", "nonmonotonic-poll").in(""),
			bug(swap, "a poll returns two messages in the wrong order", "int-nonmonotonic-poll", "poll-skip", "int-poll-skip"),
		),
	)
}

// cycles appends to names every cycle anomaly that can arise when a transaction misses a write.
// Which one appears depends on the other transactions in the history.
func cycles(names ...string) []string {
	for _, name := range []string{"G-single", "G-nonadjacent", "G2-item"} {
		names = append(names, name, name+"-process", name+"-realtime")
	}
	return names
}

func transactionBreaks() []Break {
	const (
		lost    = "an acknowledged transaction is lost"
		changed = "a transaction commits although another transaction has changed the data that it read"
		both    = "two concurrent transactions change the same key"
	)
	aborted := bug(refused, "a refused transaction takes effect", "G1a", "dirty-update")
	intermediate := bug(partial, "a read returns an intermediate value of another transaction", "G1b", cycles("internal")...)
	stale := bug(old, "a transaction reads an old state", "G-single-realtime", cycles("lost-write")...).in("")
	fractured := bug(torn, "a transaction sees only some of another transaction's writes", "fractured-read", cycles("lost-write")...).in("", snapshots)
	return slices.Concat(
		violate("append", "isolation", aborted, intermediate, stale, fractured,
			bug(lose, lost, "lost-write", cycles("G0-process", "G0-realtime", "G1c-process", "G1c-realtime")...).with("max-length=1"),
			bug(repeat, "an element is appended twice", "duplicate-elements"),
			bug(unread, changed, "G2-item", cycles("lost-update")...).in(""),
			bug(overwrite, both, "incompatible-order", cycles("lost-update")...).in(snapshots).with("max-length=8"),
		),
		violate("rmw", "isolation", aborted, intermediate, stale, fractured,
			bug(lose, lost, "lost-update", cycles("lost-write")...),
			bug(unread, changed, "lost-update", cycles("fractured-read")...).in(""),
			bug(overwrite, both, "lost-update", cycles()...).in(snapshots),
		),
		violate("bank", "total",
			bug(half, "a transfer changes only one account", "wrong-total"),
			bug(torn, "a read sees only a part of a transaction", "wrong-total", "nil-balance"),
			bug(forget, "an account is missing in a read", "nil-balance"),
			bug(overwrite, "two concurrent transfers change the same account", "wrong-total").in(snapshots),
		),
		violate("long-fork", "isolation",
			bug(fork, "a read misses one of two writes at random", "G-nonadjacent", cycles()...),
			bug(lose, "an acknowledged write is lost", "lost-write", cycles()...),
			bug(refused, "a refused write takes effect", "G1a"),
		),
		violate("write-skew", "isolation",
			bug(unread, changed, "G2-item", cycles()...),
			bug(lose, "an acknowledged insertion is lost", "lost-write", cycles()...),
			bug(refused, "a refused insertion takes effect", "G1a"),
		),
	)
}
