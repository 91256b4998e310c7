package txn

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/history"
)

// cell is a copy of a micro-operation at its position in table.group. The micro-operations of one key
// are far apart in the history, and reading them there would take most of the time.
type cell struct {
	value history.Value // None for a read without a result
	op    int32
	// at is like table.at. Until the writes have their states, it is 0 or seen for a write, and
	// seen-1-p for a read of the write at position p.
	at    int32
	child int32 // of a write: the position of the write that replaced its value, or none if unknown
	write bool
}

// fill sets table.cells.
func (t *table) fill() {
	t.cells = make([]cell, len(t.group))
	next := slices.Clone(t.from)
	for m, k := range t.x.Key {
		c := cell{value: t.x.Value[m], op: t.op[m], child: none, write: t.x.Kind[m] != history.KindRead}
		if t.h.Type(int(c.op)) != history.OK && !c.write {
			c.value = history.None
		}
		t.cells[next[k]] = c
		next[k]++
	}
}

// readRegister matches the reads of register k to the writes they observed.
func (t *table) readRegister(k int32) error {
	if t.cells == nil {
		t.fill()
	}
	for p := t.from[k]; p < t.from[k+1]; p++ {
		if c := &t.cells[p]; c.write {
			if old := t.writers.put(c.value, p); old != none {
				return t.twice(t.group[old], t.group[p])
			}
		}
	}
	for p := t.from[k]; p < t.from[k+1]; p++ {
		c, m := &t.cells[p], t.group[p]
		if c.write {
			continue
		}
		c.at = none
		if c.value == history.None {
			if t.reads(m) && t.x.List[m] >= 0 {
				return fmt.Errorf("%s reads a list from key %s, which is a register", t.event(m), t.x.Keys[k])
			}
			continue
		}
		switch w, initial := t.writers.get(c.value), c.value == t.initial(k); {
		case initial && w != none:
			return fmt.Errorf("%s writes %s to key %s, which is also its initial value; every value of a key must be different",
				t.event(t.group[w]), t.text(c.value), t.x.Keys[k])
		case initial:
			c.at = t.base[k]
		case w == none:
			t.phantom(m, c.value)
		default:
			if t.cells[w].op == c.op && w > p {
				t.future(m, t.group[w])
			}
			c.at, t.cells[w].at = seen-1-w, seen
			t.observe(t.cells[w].op)
		}
	}
	return nil
}

// first is the sentinel that table.before returns for a write that replaced the initial value.
const first = -2

// before returns the position of the write that the one at position p of register k overwrote. There
// are two sentinel results: first if it overwrote the initial value, and none if it is a blind write.
func (t *table) before(k, p int32) int32 {
	i := t.cells[p].op
	for p--; p >= t.from[k] && t.cells[p].op == i && t.live[i]; p-- {
		switch c := &t.cells[p]; {
		case c.write:
			return p
		case c.at >= 0:
			return first
		case c.at != none:
			return seen - 1 - c.at
		}
	}
	return none
}

// replacements sets cell.child for register k. It returns the positions of the writes that may have
// taken effect, of those among them that follow no known value, and of the one that replaced the initial
// value. branches is set if a value was replaced twice, and blind if a write did not follow a read.
func (t *table) replacements(k int32) (writes, heads []int32, start int32, branches, blind bool) {
	cells := t.cells
	writes, heads, start = t.buffers[0][:0], t.buffers[1][:0], none
	for p := t.from[k]; p < t.from[k+1]; p++ {
		c := &cells[p]
		if !c.write || c.at != seen && !t.live[c.op] {
			continue
		}
		writes = append(writes, p)
		to := &start
		switch w := t.before(k, p); w {
		case none:
			heads = append(heads, p)
			blind = blind || t.prev[t.group[p]] == none || t.h.Type(int(c.op)) == history.OK
			continue
		case first:
		default:
			to = &cells[w].child
		}
		branches = branches || *to != none
		*to = p
	}
	t.buffers = [2][]int32{writes, heads}
	return writes, heads, start, branches, blind
}

// register finds the order of the writes of register k. Example: transaction A wrote 1, and
// transaction B read 1 and then wrote 2. So 2 comes directly after 1.
func (t *table) register(k int32) {
	cells := t.cells
	writes, heads, start, branches, blind := t.replacements(k)
	s := t.base[k]
	place := func(p int32, how step) {
		s++
		cells[p].at, t.order[s], t.step[s] = s, cells[p].op, how
	}
	chain := func(p int32, how step) {
		for ; p != none && cells[p].at <= 0; p = cells[p].child {
			place(p, how)
			how = sure
		}
	}
	unclear := blind && len(writes) > 1 && (len(heads) > 1 || start != none)
	switch {
	case unclear && t.versions(writes):
		for _, p := range writes {
			place(p, sure)
		}
	case branches:
		t.branched = true
	case unclear:
		t.fork[k], t.open = true, true
		chain(start, sure)
		for _, p := range heads {
			chain(p, tree)
		}
	default:
		chain(start, sure)
		t.shown[k] = s
		slices.SortStableFunc(heads, func(a, b int32) int { return cmp.Compare(t.h.Return(int(cells[a].op)), t.h.Return(int(cells[b].op))) })
		for _, p := range heads {
			how := updates
			switch {
			case len(heads) > 1:
				how, t.guesses = guessed, true
			case s == t.base[k]:
				how = sure
			case !t.live[cells[p].op]:
				how = tree // an aborted transaction may have missed an update
			}
			t.fork[k] = t.fork[k] || how != sure
			chain(p, how)
		}
	}
	if int(s-t.base[k]) < len(writes) {
		t.fork[k] = true
		t.loops(k, writes)
		for _, p := range writes {
			if cells[p].at <= 0 {
				place(p, tree)
			}
		}
	}
	t.end[k] = s
	if unclear || len(heads) <= 1 || t.step[s] == tree || !t.fork[k] {
		t.shown[k] = s
	}
	for p := t.from[k]; p < t.from[k+1]; p++ {
		at := cells[p].at
		if at < seen {
			at = cells[seen-1-at].at
		}
		t.at[t.group[p]] = at
	}
}

// loops reports the first cycle among the writes of register k in which each replaced the one before.
// It overwrites cell.child.
func (t *table) loops(k int32, writes []int32) {
	for _, p := range writes {
		t.cells[p].child = none
	}
	for _, start := range writes {
		p := start
		for ; p >= 0 && t.cells[p].child == none; p = t.before(k, p) {
			t.cells[p].child = start
		}
		if p >= 0 && t.cells[p].child == start {
			cycle := []int32{t.group[p]}
			for q := t.before(k, p); q != p; q = t.before(k, q) {
				cycle = append(cycle, t.group[q])
			}
			t.partial = true
			t.cyclic(k, cycle)
			return
		}
	}
}

// versions sorts the writes by the version numbers that the system returned. It returns false if
// some version numbers are missing or equal.
func (t *table) versions(writes []int32) bool {
	if !t.h.HasVersions() {
		return false
	}
	version := func(p int32) int64 { return t.h.Version(int(t.cells[p].op)) }
	sorted := slices.Clone(writes)
	slices.SortFunc(sorted, func(a, b int32) int { return cmp.Or(cmp.Compare(version(a), version(b)), cmp.Compare(a, b)) })
	for i, p := range sorted {
		if version(p) == 0 || i > 0 && version(p) == version(sorted[i-1]) && t.cells[p].op != t.cells[sorted[i-1]].op {
			return false
		}
	}
	copy(writes, sorted)
	return true
}
