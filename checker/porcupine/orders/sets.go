package orders

import "slices"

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

func (u *usedSet) with(i int) *usedSet {
	var old []uint64
	if u != nil {
		old = u.words
	}
	words := make([]uint64, max(len(old), i/wordBits+1))
	copy(words, old)
	words[i/wordBits] |= 1 << (i % wordBits)
	return &usedSet{words}
}

func (u *usedSet) intersection(other *usedSet) *usedSet {
	var words []uint64
	for i := 0; u != nil && other != nil && i < min(len(u.words), len(other.words)); i++ {
		words = append(words, u.words[i]&other.words[i])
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
