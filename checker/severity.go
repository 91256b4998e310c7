package checker

import (
	"cmp"
	"slices"
)

// ranking lists all anomalies that faultline reports, the most serious first. The order is roughly:
// nodes with different data (often the cause of the other anomalies), lost data, values that were
// never written, locks with two holders, wrong order, outdated data, and servers that failed.
var ranking = []string{ //nolint:gochecknoglobals // a table
	"diverged", "version-conflict", "version-regression", "lost-write", "lost", "lost-update-under-lock", "corruption",
	"inconsistent-offsets", "partial-batch",
	"state-machine-safety", "leader-completeness", "log-matching", "election-safety", "durability", "unsafe-lease", "unconfirmed-reply", "wrong-result",
	"no-recovery",
	"duplicated", "duplicate", "resurrected", "aborted-read", "phantom", "phantom-read", "future-read",
	"precommitted-read", "poll-skip", "int-poll-skip",
	"nonmonotonic-poll", "int-nonmonotonic-poll", "nonmonotonic-send", "int-nonmonotonic-send",
	"double-hold", "fence-regression", "out-of-bounds", "reordered",
	"wrong-total", "nil-balance", "negative-value", "unexpected-key",
	"duplicate-elements", "cyclic-versions", "G0", "G1a", "G1b", "G1c", "dirty-update", "incompatible-order", "internal", "fractured-read",
	"lost-update", "G-single", "G-nonadjacent", "G2-item",
	"G0-process", "G1c-process", "G-single-process", "G-nonadjacent-process", "G2-item-process",
	"G0-realtime", "G1c-realtime", "G-single-realtime", "G-nonadjacent-realtime", "G2-item-realtime",
	"nonlinearizable",
	"stale-read", "expired-read", "early-eviction",
	"panic", "fatal", "data-race", "stopped", "runaway", "liveness",
}

// Severity returns a higher number for a more serious anomaly. Names that are not in ranking come
// from a user's own checkers and get the highest number.
func Severity(name string) int {
	if i := slices.Index(ranking, name); i >= 0 {
		return len(ranking) - i
	}
	return len(ranking) + 1
}

// Order sorts anomalies for reports: by severity, then by name, then by time.
func Order(a, b Anomaly) int {
	return cmp.Or(cmp.Compare(Severity(b.Name), Severity(a.Name)), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Time, b.Time))
}
