package linear

// This file memoizes the search's dead ends: states from which the remaining operations cannot be
// linearized.

// key returns a hash of the operations placed so far and of the object's state.
func (s *search) key() key {
	k := key{0x510e527fade682d1, 0x6a09e667f3bcc909} // any two different numbers
	k.add(int64(s.state))
	k.add(int64(s.invoked))
	var recent int64 // one bit for each of the latest operations, which saves most of the mixing
	for _, open := range s.open {
		if age := s.invoked - 1 - open; age < 64 {
			recent |= 1 << age
		} else {
			k.add(int64(open))
		}
	}
	k.add(recent)
	return k
}

func (k *key) add(n int64) {
	x := uint64(n) //nolint:gosec // only the bit pattern matters
	k.a, k.b = mix(k.a^x), mix(k.b+x)
}

func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// pruned reports whether the current state is known to be a dead end.
func (s *search) pruned() bool {
	if s.invoked > s.dead.horizon {
		return false
	}
	k := s.key()
	e := s.dead.find(k)
	if e < 0 {
		return false
	}
	if s.subset(s.dead.entries[e].used) {
		return true
	}
	for i := s.dead.entries[e].next; i >= 0; i = s.dead.more[i].next {
		if s.subset(s.dead.more[i].used) {
			return true
		}
	}
	return false
}

// subset reports whether list a is a subset of s.used. Both are lists of linearized operations with
// an unknown outcome. If they differ too much, subset gives up and returns false, which costs time
// but not correctness.
func (s *search) subset(a int32) bool {
	b := s.used
	if a == b || a == 0 {
		return true
	}
	if s.arena[a].depth > s.arena[b].depth {
		return false
	}
	var left, right [64]int32
	nl, nr := 0, 0
	for a != b {
		if nl == len(left) || nr == len(right) {
			return false
		}
		if s.arena[a].depth >= s.arena[b].depth {
			left[nl] = s.arena[a].id
			nl++
			a = s.arena[a].parent
		} else {
			right[nr] = s.arena[b].id
			nr++
			b = s.arena[b].parent
		}
	}
next:
	for _, x := range left[:nl] {
		for _, y := range right[:nr] {
			if x == y {
				continue next
			}
		}
		return false
	}
	return true
}

// key is a 128-bit hash.
type key struct{ a, b uint64 }

// table is a hash table of dead ends. For each key, it stores which operations with an unknown
// outcome had been used.
type table struct {
	slots   []int32 // index in entries + 1; 0 if the slot is free
	entries []deadEntry
	more    []deadMore
	// horizon is the largest window.invoked of a dead end. Beyond it, the search needs no lookup.
	horizon int32
}

type deadEntry struct {
	k          key
	used, next int32 // next is an index in more, or -1
}

type deadMore struct{ used, next int32 }

// bytes returns the memory that the table needs, including the temporary copy that is made when one
// of its slices grows.
func (t *table) bytes() int64 {
	slots, entries, more := int64(cap(t.slots))*4, int64(cap(t.entries))*24, int64(cap(t.more))*8
	return slots + entries + more + max(slots, entries, more)
}

// maxReusedEntries keeps the table of a hard search from counting against the budget of the next one.
const maxReusedEntries = 1 << 13

// emptied returns an empty table, which uses the memory of t unless that is large.
func (t *table) emptied() table {
	if cap(t.entries)+cap(t.more) > maxReusedEntries {
		return table{}
	}
	return table{slots: t.slots[:0], entries: t.entries[:0], more: t.more[:0]}
}

func (t *table) find(k key) int32 {
	if len(t.slots) == 0 {
		return -1
	}
	mask := uint64(len(t.slots) - 1) //nolint:gosec // a length
	for i := k.a & mask; t.slots[i] != 0; i = (i + 1) & mask {
		if e := t.slots[i] - 1; t.entries[e].k == k {
			return e
		}
	}
	return -1
}

func (t *table) add(k key, used, invoked int32) {
	t.horizon = max(t.horizon, invoked)
	if e := t.find(k); e >= 0 {
		t.more = append(t.more, deadMore{used, t.entries[e].next})
		t.entries[e].next = int32(len(t.more) - 1) //nolint:gosec // bounded by the budget
		return
	}
	t.entries = append(t.entries, deadEntry{k, used, -1})
	if 2*len(t.entries) > len(t.slots) {
		size := max(256, 2*len(t.slots))
		if size <= cap(t.slots) {
			t.slots = t.slots[:size]
			clear(t.slots)
		} else {
			t.slots = make([]int32, size)
		}
		for e := range t.entries {
			t.put(e)
		}
		return
	}
	t.put(len(t.entries) - 1)
}

func (t *table) put(e int) {
	mask := uint64(len(t.slots) - 1) //nolint:gosec // a length
	i := t.entries[e].k.a & mask
	for t.slots[i] != 0 {
		i = (i + 1) & mask
	}
	t.slots[i] = int32(e + 1) //nolint:gosec // bounded by the budget
}
