package story

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker/answers"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/checker/watches/revisions"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/course"
)

// This file finds what all anomalies of one kind have in common. Each result is a clause that holds for each of them.

// maxShared keeps the clauses within two lines of a page.
const maxShared = 4

// shared returns what the peers have in common, the most telling first. It returns nil for a single anomaly.
func (t *teller) shared() []string {
	if len(t.Peers) < 2 || slices.ContainsFunc(t.Peers, func(c course.Course) bool { return len(c.Steps) == 0 }) {
		return nil
	}
	change := func(c course.Course) int { return c.Change }
	wrong := func(c course.Course) int { return c.Wrong }
	var node []string
	if t.HasOneNode {
		node = t.unusual(wrong, "the wrong answer comes from %s", t.nodeWords)
	}
	all := slices.Concat(
		t.pastClause(),
		t.inEach(t.keyClauses),
		t.unusual(change, "the write is made %s", formWords),
		t.unusual(change, "the write %s", ttlWords),
		t.unusual(wrong, "the request that gets the wrong answer is made %s", formWords),
		t.sharedWays(),
		firstOf(t.inEach(t.faultClauses), 1),
		node,
		t.unusual(wrong, "the node that answers is %s", t.roleWords),
	)
	return firstOf(all, maxShared)
}

func firstOf(clauses []string, n int) []string { return clauses[:min(len(clauses), n)] }

func (t *teller) pastClause() []string {
	oldEnd := func(c course.Course) int { return c.OldEnd }
	return t.unusual(oldEnd, "an earlier value of the key was %s before it expired, and the key got a new value", endWords)
}

// pastMatters reports whether the story should tell an earlier value of its key. Most keys have had one, so at least half
// of the peers must have one whose time to live can matter, or all must have ended it in an unusual way.
func (t *teller) pastMatters() bool {
	fitting := 0
	for _, c := range t.Peers {
		if len(c.Past) > 0 {
			fitting++
		}
	}
	return len(t.Peers) < 2 || 2*fitting >= len(t.Peers) || t.pastClause() != nil
}

// inEach returns the clauses that hold for each peer.
func (t *teller) inEach(clausesOf func(course.Course) []string) []string {
	common := clausesOf(t.Peers[0])
	for _, c := range t.Peers[1:] {
		common = lists.Lacking(lists.Lacking(clausesOf(c), common), common)
	}
	return common
}

// keyClauses describe the damaged change, and the past of its key.
func (t *teller) keyClauses(c course.Course) (clauses []string) {
	if c.Form == "put" || c.Form == "delete" {
		clauses = append(clauses, "the change is a "+c.Form)
	}
	compacts := func(f Fact) bool { return f.compacts == c.Event.Revision && f.At < c.To }
	if c.Event.Revision > 0 && slices.ContainsFunc(t.context, compacts) {
		clauses = append(clauses, "a compaction at exactly its revision comes before the wrong answer")
	}
	if c.VanishesWithOldValue() {
		clauses = append(clauses, "the value vanishes when the time to live of an earlier value ends")
	}
	return clauses
}

// faultClauses name the faults during the damage: the last first, and a restart before other faults. Of several, only
// those count that are at the wrong node, or that begin at the node of the change.
func (t *teller) faultClauses(c course.Course) (clauses []string) {
	var faults []Fact
	for _, f := range slices.Backward(t.context) {
		if f.task == "" && f.holdsBetween(c.From, c.To) {
			faults = append(faults, f)
		}
	}
	if len(faults) > 1 {
		faults = slices.DeleteFunc(faults, func(f Fact) bool {
			return !t.isAt(c.Wrong, f) && (f.At < c.From || !t.isAt(c.Change, f))
		})
	}
	slices.SortStableFunc(faults, func(a, b Fact) int { return lists.TrueFirst(a.restarts(), b.restarts()) })
	for _, f := range faults {
		clauses = append(clauses, fmt.Sprintf("the anomaly occurs during or after the fault at %s (%s: %s)", Clock(f.At), names(f.Lanes), f.Label))
	}
	return clauses
}

// isAt reports whether a fact is about the node of an operation, which may be course.None.
func (t *teller) isAt(op int, f Fact) bool {
	return op != course.None && slices.Contains(f.Lanes, t.History.Server(op))
}

// sharedWays says in one clause how data have reached the wrong node of each peer. A bug often takes two ways, such
// as a snapshot and then a restart.
func (t *teller) sharedWays() []string {
	ways := t.inEach(t.waysAtWrongNode)
	if slices.Contains(ways, lostPower) {
		ways = lists.Lacking([]string{restarted}, ways)
	}
	if len(ways) == 0 {
		return nil
	}
	return []string{"the node that answers has " + phrase.List(firstOf(ways, 2)) + " in between"}
}

const (
	lostPower = "lost power"
	restarted = "restarted"
)

// waysAtWrongNode says how data have reached the node with the wrong answer, since the damaged state has existed.
func (t *teller) waysAtWrongNode(c course.Course) (ways []string) {
	for _, moved := range []struct{ way, words string }{
		{way.Snapshot, "replaced its data by the leader's (a snapshot)"},
		{way.Truncation, "truncated its log"},
		{way.PowerCut, lostPower},
		{way.PowerCut, restarted},
		{way.Restart, restarted},
		{way.Log, "caught up from the log"},
		{way.Election, "become the leader"},
	} {
		isAtNode := func(f Fact) bool { return f.way == moved.way && c.Since < f.At && f.At < c.To && t.isAt(c.Wrong, f) }
		if slices.ContainsFunc(t.context, isAtNode) && !slices.Contains(ways, moved.words) {
			ways = append(ways, moved.words)
		}
	}
	return ways
}

// commonWays returns the ways that some node has gone through during the course of each peer.
func (t *teller) commonWays() []string {
	return t.inEach(func(c course.Course) (ways []string) {
		if len(c.Steps) == 0 { // the history lacks its operations
			return nil
		}
		for _, f := range t.context {
			isRoutine := f.way == way.Compaction && !f.rare
			if f.way != "" && !isRoutine && t.History.Invoke(c.Steps[0]) < f.At && f.At < c.To {
				ways = append(ways, f.way)
			}
		}
		return ways
	})
}

const (
	// maxChance is the probability above which something in common counts as a coincidence.
	maxChance = 0.1
	// sampled is the number of operations that measure how usual a property is.
	sampled = 500
)

// unusual returns a clause if one operation of each peer has the same property, and if that is unlikely by chance.
func (t *teller) unusual(opOf func(course.Course) int, clause string, property func(history.Operation) string) []string {
	var ops []int
	for _, c := range t.Peers {
		ops = append(ops, opOf(c))
	}
	slices.Sort(ops)
	if ops = slices.Compact(ops); ops[0] == course.None {
		return nil
	}
	common := property(t.History.Operation(ops[0]))
	share, chance := t.shareOf(ops[0], property), 1.0
	for n, i := range ops {
		if common == "" || property(t.History.Operation(i)) != common {
			return nil
		}
		if n > 0 { // the first operation has some value in any case
			chance *= share
		}
	}
	if chance > maxChance {
		return nil
	}
	return []string{fmt.Sprintf(clause, common)}
}

// shareOf returns the part of the successful operations that have the same property as one of them. It compares an
// update with all updates, and another operation with those of its kind.
func (t *teller) shareOf(op int, property func(history.Operation) string) float64 {
	h, own := t.History, t.History.Operation(op)
	want, same, all := property(own), 1, 1
	for i := 0; i < h.Len(); i += max(1, h.Len()/sampled) {
		o := h.Operation(i)
		if o.Type != history.OK || o.F != own.F && (!answers.IsUpdate(o) || !answers.IsUpdate(own)) {
			continue
		}
		all++
		if property(o) == want {
			same++
		}
	}
	return float64(same) / float64(all)
}

// endWords says how an update ends the previous value.
func endWords(o history.Operation) string {
	if o.F == caches.Delete {
		return "deleted"
	}
	return "replaced"
}

// formWords says in which form a client has sent an operation, or returns "".
func formWords(o history.Operation) string {
	if call, ok := revisions.ParseCall(o.In); ok && call.Txn {
		return "in a transaction"
	}
	if o.Form == "" {
		return ""
	}
	return "with the method “" + name(o.Form) + "”"
}

func ttlWords(o history.Operation) string {
	entry, _ := o.In.(map[string]any)
	switch ttl, isKnown := entry["ttl_ns"].(int64); {
	case o.F != caches.Set || !isKnown:
		return ""
	case ttl > 0:
		return "has a time to live"
	}
	return "has no time to live"
}

func (t *teller) nodeWords(o history.Operation) string {
	if !t.hasNode(Op{Operation: o}) {
		return ""
	}
	return name(o.At())
}

// roleWords returns the state of the node of an operation, such as "a follower", or "".
func (t *teller) roleWords(o history.Operation) string {
	if t.nodeWords(o) == "" {
		return ""
	}
	l := t.lane(o.At())
	role, isKnown := l.role(o.Invoke)
	switch {
	case l.is(CutOff, o.Invoke):
		return cutOff
	case isKnown:
		return "a " + role.Name
	}
	return ""
}
