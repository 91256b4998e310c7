package txn

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/history"
)

var errLog = errors.New("some transactions send or poll messages of a log, for which isolation levels are not defined")

// step says how well the history establishes that a state of a key directly follows the previous
// state.
type step uint8

const (
	sure    step = iota // proven by reads or version numbers
	updates             // certain only if no update was lost: the writer had read the key, but got no reply
	guessed             // unknown; assumed to be the order in which the writers returned
	tree                // a branch or a blind write: the state follows whichever state its writer read, if any
)

// none stands for a missing or unknown index.
const none = -1

// table holds the version order of every key. Each version of a key is called a state. After i
// writes, key k is in state base[k]+i.
type table struct {
	h *history.History
	x *history.Txns

	start []history.Value // see initials

	live []bool  // per transaction: whether it committed
	op   []int32 // per micro-operation: its transaction
	prev []int32 // per micro-operation: its transaction's previous access to the same key, or none
	at   []int32 // per micro-operation: the state that it read or created, or none

	base  []int32 // per key: its first state; the last element is the total number of states
	last  []int32 // per key: its last state
	end   []int32 // per key: the last state that the graph covers; see limit
	shown []int32 // per key: the last state whose position is known
	known []int32 // per key: like shown, but skipping states written by uncommitted transactions
	top   []int32 // per key: the read that returned the longest list, or none
	fork  []bool  // per key: whether the order of some states is unknown or guessed
	regs  []bool  // per key: whether it is a register, not a list
	kinds []uint8 // per key: a bit for each kind of micro-operation on it
	order []int32 // per state: the transaction that created it; none for first states
	step  []step  // per state: the evidence that it follows the previous state

	group, from []int32    // micro-operations of key k: group[from[k]:from[k+1]]
	cells       []cell     // like group; only while the registers are loaded
	buffers     [2][]int32 // for table.register
	writers     writers

	unread   int  // number of dependencies on writes whose order is unknown
	appends  bool // there are initial values, and some transaction appends to a list
	guesses  bool // the order of some states is guessed
	open     bool // the graph lacks dependencies, so only a search can prove a level that needs the order
	branched bool // two writes replaced the same value of a register
	partial  bool // the reads of some key fit no order of its writes, so some of them are left out
	found    findings
}

// load finds the order of the writes to each key. It also reports anomalies that make such an order
// impossible.
func load(h *history.History, x *history.Txns, start []history.Value, terse bool, described int) (*table, error) {
	if slices.ContainsFunc(x.Kind, func(k history.MopKind) bool { return k > history.KindRead }) {
		return nil, errLog
	}
	n, mops, keys := h.Len(), len(x.Kind), len(x.Keys)
	t := &table{
		h: h, x: x, start: start, last: make([]int32, keys), kinds: make([]uint8, keys), live: make([]bool, n), op: make([]int32, mops), prev: make([]int32, mops), at: make([]int32, mops),
		base: make([]int32, keys+1), end: make([]int32, keys), shown: make([]int32, keys), known: make([]int32, keys), top: make([]int32, keys), fork: make([]bool, keys), regs: make([]bool, keys),
		group: make([]int32, mops), from: make([]int32, keys+1),
	}
	t.found.t, t.found.terse, t.found.limit = t, terse, described
	for i := range n {
		t.live[i] = h.Type(i) == history.OK
	}
	t.appends = start != nil && slices.Contains(x.Kind, history.KindAppend)
	t.byKey()
	for k := range int32(keys) {
		if err := t.read(k); err != nil {
			return nil, err
		}
	}
	for k := range int32(keys) {
		if t.regs[k] {
			t.register(k)
		} else {
			t.placeRest(k)
		}
		t.aborted(k)
		t.last[k] = t.end[k]
		t.limit(k)
		t.skipAborted(k)
	}
	t.cells = nil
	return t, nil
}

// skipAborted sets table.known for key k.
func (t *table) skipAborted(k int32) {
	t.known[k] = t.shown[k]
	for t.known[k] > t.base[k] && !t.live[t.order[t.known[k]]] {
		t.known[k]--
	}
}

// acknowledged returns a copy of the table in which all transactions with an unknown outcome count as
// aborted. It returns nil if they already do.
func (t *table) acknowledged() *table {
	c := *t
	c.live, c.known = make([]bool, len(t.live)), make([]int32, len(t.known))
	for i := range c.live {
		c.live[i] = t.h.Type(i) == history.OK
	}
	if slices.Equal(c.live, t.live) {
		return nil
	}
	for k := range c.known {
		c.skipAborted(int32(k))
	}
	return &c
}

// byKey groups the micro-operations by key and counts the states of each key.
func (t *table) byKey() {
	last := make([]int32, len(t.x.Keys))
	for k := range last {
		last[k] = none
	}
	for i := range t.live {
		from := t.x.From[i]
		for m := from; m < t.x.From[i+1]; m++ {
			k := t.x.Key[m]
			t.op[m], t.prev[m] = int32(i), none
			if last[k] >= from {
				t.prev[m] = last[k]
			}
			last[k] = m
			t.from[k+1]++
			t.kinds[k] |= 1 << t.x.Kind[m]
			t.base[k+1] += oneIf(t.x.Kind[m] != history.KindRead)
		}
	}
	for k := range last {
		last[k] = t.from[k]
		t.from[k+1] += t.from[k]
		t.base[k+1] += t.base[k] + 1
		t.top[k] = none
	}
	for m, k := range t.x.Key {
		t.group[last[k]] = int32(m)
		last[k]++
	}
	states := t.base[len(last)]
	t.order, t.step = make([]int32, states), make([]step, states)
	for k := range last {
		t.order[t.base[k]] = none
	}
}

// oneIf replaces a branch in the loops over all micro-operations, where the processor cannot predict the next one's kind.
func oneIf(condition bool) int32 {
	if condition {
		return 1
	}
	return 0
}

func (t *table) of(k int32) []int32 { return t.group[t.from[k]:t.from[k+1]] }

func (t *table) reads(m int32) bool {
	return t.x.Kind[m] == history.KindRead && t.h.Type(int(t.op[m])) == history.OK
}

// writeKinds has the bits of table.kinds for both kinds of writes.
const writeKinds = 1<<history.KindAppend | 1<<history.KindWrite

// isRegister reports whether key k is a register. A key that was only read, and always empty,
// counts as a list, unless it should have had an initial value.
func (t *table) isRegister(k int32) bool {
	if t.kinds[k]&writeKinds != 0 {
		return t.kinds[k]&(1<<history.KindWrite) != 0
	}
	for _, m := range t.of(k) {
		if _, ok := t.x.Value[m].IsInt(); ok {
			return true
		}
	}
	return t.initial(k) != history.Nil && !t.appends
}

// seen is a placeholder in table.at for a write that was observed but has no state assigned yet.
const seen = -2

// read matches the reads of key k to the writes they observed.
func (t *table) read(k int32) error {
	t.writers.reset(int(t.base[k+1] - t.base[k]))
	if t.kinds[k]&writeKinds == writeKinds {
		return fmt.Errorf("key %s is used as a list and as a register", t.x.Keys[k])
	}
	if t.regs[k] = t.isRegister(k); t.regs[k] {
		return t.readRegister(k)
	}
	for _, m := range t.of(k) {
		if t.x.Kind[m] == history.KindRead {
			continue
		}
		if old := t.writers.put(t.x.Value[m], m); old != none {
			return t.twice(old, m)
		}
	}
	return t.list(k)
}

// twice returns the error for two writes of the same value.
func (t *table) twice(a, b int32) error {
	return fmt.Errorf("%s was written to key %s twice, by %s and %s; every value written to a key must be different",
		t.text(t.x.Value[b]), t.x.Keys[t.x.Key[b]], t.event(a), t.event(b))
}

// see records that a read returned the element of append w.
func (t *table) see(w int32) {
	if t.at[w] == 0 {
		t.at[w] = seen
	}
	t.observe(t.op[w])
}

// observe records that a write of transaction i was read. So it has committed, even if its outcome is
// unknown.
func (t *table) observe(i int32) {
	if !t.live[i] && t.h.Type(int(i)) == history.Info {
		t.live[i] = true
	}
}

// list finds the order of the elements of list k. The longest list that was read shows this order.
// All other lists that were read should be prefixes of the longest one.
func (t *table) list(k int32) error {
	x, base := t.x, t.base[k]
	top := int32(none)
	for _, m := range t.of(k) {
		if !t.reads(m) {
			continue
		}
		if x.List[m] < 0 && x.Value[m] != history.Nil && x.Value[m] != history.None {
			return fmt.Errorf("%s reads %s from key %s, which is a list", t.event(m), t.text(x.Value[m]), x.Keys[k])
		}
		if x.List[m] >= 0 && (top == none || x.Length[m] > x.Length[top]) {
			top = m
		}
	}
	t.top[k] = top
	longest := t.elements(top)
	good := int32(len(longest)) // length of the prefix whose order is certain
	conflict := false
	for _, m := range t.of(k) {
		if t.reads(m) && x.List[m] >= 0 && x.List[m] != x.List[top] {
			l := t.elements(m)
			if c := common(l, longest); c < int32(len(l)) {
				good = min(good, c)
				t.badElements(m)
				if !conflict {
					t.incompatible(k, m, top)
				}
				conflict = true
			}
		}
	}
	if conflict {
		t.badElements(top)
	}
	for i, e := range longest {
		w := t.writers.get(e)
		if w == none {
			if !conflict {
				t.phantom(top, e)
			}
			good = min(good, int32(i))
			continue
		}
		if t.at[w] > 0 || t.at[w] == seen && !conflict {
			if !conflict {
				t.duplicate(top, e)
			}
			good = min(good, int32(i))
		}
		t.see(w)
		if int32(i) < good {
			t.at[w] = base + int32(i) + 1
			t.order[t.at[w]] = t.op[w]
		}
	}
	t.shown[k] = base + good
	t.partial = t.partial || conflict || int(good) < len(longest)
	for _, m := range t.of(k) {
		if x.Kind[m] != history.KindRead {
			continue
		}
		t.at[m] = none
		if t.reads(m) && (x.Value[m] == history.Nil || x.List[m] >= 0) {
			if n := max(0, x.Length[m]); n <= good && (n == 0 || x.List[m] == x.List[top] || common(t.elements(m), longest) == n) {
				t.at[m] = base + n
			}
		}
	}
	return nil
}

// badElements reports invalid entries in the list returned by read m: duplicates, and values that
// were never written.
func (t *table) badElements(m int32) {
	found := map[history.Value]bool{}
	for _, e := range t.elements(m) {
		switch w := t.writers.get(e); {
		case w == none:
			t.phantom(m, e)
		case found[e]:
			t.duplicate(m, e)
		default:
			t.see(w)
		}
		found[e] = true
	}
}

// elements returns the list that read m returned.
func (t *table) elements(m int32) []history.Value {
	if m == none || t.x.List[m] < 0 {
		return nil
	}
	return t.x.Lists[t.x.List[m]][:t.x.Length[m]]
}

func common(a, b []history.Value) int32 {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return int32(n)
}

// maxUnread limits the number of dependencies on writes whose order is unknown. Example: 1,000 such
// writes and 1,000 reads of one key make a million dependencies.
const maxUnread = 1 << 22

// limit bounds the size of the graph. If key k's unordered writes would create too many
// dependencies, it drops all but one of them. Only a search can prove a level after that.
func (t *table) limit(k int32) {
	later := t.end[k] - t.shown[k]
	if later < 2 || !t.fork[k] {
		return
	}
	if t.unread += int(later) * t.readers(k, t.shown[k]); t.unread > maxUnread {
		t.open = true
		t.end[k] = t.shown[k] + 1
	}
}

// readers returns the number of reads that returned state s of key k.
func (t *table) readers(k, s int32) int {
	n := 0
	for _, m := range t.of(k) {
		if t.x.Kind[m] == history.KindRead && t.at[m] == s {
			n++
		}
	}
	return n
}

// placeRest orders the committed appends that were never observed. They go at the end of the list,
// sorted by return time. If several transactions made these appends, their order is only a guess.
func (t *table) placeRest(k int32) {
	var rest []int32
	for _, m := range t.of(k) {
		if t.x.Kind[m] != history.KindRead && t.live[t.op[m]] && t.at[m] <= 0 {
			rest = append(rest, m)
		}
	}
	s := t.shown[k]
	if len(rest) > 1 {
		t.sort(rest, t.order[s])
	}
	several := len(rest) > 0 && t.op[rest[0]] != t.op[rest[len(rest)-1]]
	for i, m := range rest {
		s++
		t.at[m], t.order[s] = s, t.op[m]
		if several && (i == 0 || t.op[m] != t.op[rest[i-1]]) {
			t.step[s], t.guesses, t.fork[k] = guessed, true, true
		}
	}
	t.end[k] = s
}

// sort sorts writes by the time when they returned. The writes of the given transaction come before
// all others.
func (t *table) sort(ms []int32, first int32) {
	slices.SortFunc(ms, func(a, b int32) int {
		p, q := t.op[a], t.op[b]
		if (p == first) != (q == first) {
			return map[bool]int{true: -1, false: 1}[p == first]
		}
		return cmp.Or(cmp.Compare(t.h.Return(int(p)), t.h.Return(int(q))), cmp.Compare(a, b))
	})
}
