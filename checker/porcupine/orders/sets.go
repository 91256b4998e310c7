package orders

import (
	"math/bits"
	"slices"
)

const wordBits, bitsPerByte = 64, 8

// A slotSet is a set of calls in progress, each of which has a slot of its own. Most histories need one word.
type slotSet interface{ narrow | wide | widest }

type (
	narrow [1]uint64
	wide   [8]uint64
	widest [256]uint64
)

func has[S slotSet](set *S, slot uint32) bool {
	return (*set)[slot/wordBits]&(1<<(slot%wordBits)) != 0
}

func add[S slotSet](set *S, slot uint32) { (*set)[slot/wordBits] |= 1 << (slot % wordBits) }

func remove[S slotSet](set *S, slot uint32) { (*set)[slot/wordBits] &^= 1 << (slot % wordBits) }

func isSubset[S slotSet](part, whole *S) bool {
	for i := range len(*part) {
		if (*part)[i]&^(*whole)[i] != 0 {
			return false
		}
	}
	return true
}

func union[S slotSet](a, b *S) (both S) {
	for i := range len(*a) {
		both[i] = (*a)[i] | (*b)[i]
	}
	return both
}

func hashOf[S slotSet](set *S) (hash uint64) {
	for i := range len(*set) {
		hash = mix(hash, (*set)[i])
	}
	return hash
}

// A usedSet has the optional calls that have taken effect, by their positions in timeline.optional. It never changes,
// so many visits share it. nil is the empty set.
type usedSet struct{ words []uint64 }

func (u *usedSet) has(i int) bool {
	return u != nil && i/wordBits < len(u.words) && u.words[i/wordBits]&(1<<(i%wordBits)) != 0
}

func (u *usedSet) count() (calls int) {
	for i := 0; u != nil && i < len(u.words); i++ {
		calls += bits.OnesCount64(u.words[i])
	}
	return calls
}

func (u *usedSet) with(i int) *usedSet {
	more := new(usedSet)
	more.assign(u, i)
	return more
}

// assign overwrites a set, which no stored visit may have yet, with another set and one more call.
func (u *usedSet) assign(other *usedSet, i int) {
	u.words = u.words[:0]
	if other != nil {
		u.words = append(u.words, other.words...)
	}
	for len(u.words) <= i/wordBits {
		u.words = append(u.words, 0)
	}
	u.words[i/wordBits] |= 1 << (i % wordBits)
}

func (u *usedSet) intersection(other *usedSet) *usedSet {
	if other.isSubsetOf(u) {
		return other
	}
	if u == nil {
		return nil
	}
	words := slices.Clone(u.words[:min(len(u.words), len(other.words))])
	for i := range words {
		words[i] &= other.words[i]
	}
	for len(words) > 0 && words[len(words)-1] == 0 {
		words = words[:len(words)-1]
	}
	if len(words) == 0 {
		return nil
	}
	return &usedSet{words}
}

func (u *usedSet) isSubsetOf(whole *usedSet) bool {
	if u == nil || u == whole {
		return true
	}
	if whole == nil || len(u.words) > len(whole.words) { // the last word is never 0
		return false
	}
	for i, word := range slices.Backward(u.words) { // two sets mostly differ in their latest calls
		if word&^whole.words[i] != 0 {
			return false
		}
	}
	return true
}
