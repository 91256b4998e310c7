package orders

import (
	"hash/maphash"
	"math/bits"
	"reflect"
	"slices"
)

// A visit is a point of the search: the beginning of an order, and the state after it.
//
// Its level is a rank. All certain calls with lower ranks have taken effect, and the call of the level has not changed
// the state yet. The calls in progress at its return may come next.
type visit[S slotSet] struct {
	state state
	// done has the calls in progress that have taken effect.
	done S
	// idle has the calls in progress that were legal at some earlier point of the order, and changed nothing there, as
	// a read does. Each of them may count as done, or may still take effect. So the search need not try both.
	idle S
	used *usedSet
	// hidden has the late calls that fit into the order so far without any effect on it; see search.hideLateCall.
	hidden *usedSet

	// parent leads here with the call `via`. The first visit has the parent `nowhere`.
	parent place
	via    int32
	// usedCount counts the optional calls that have taken effect. After a merge, `used` has only some of them.
	usedCount int32
	// sameBucket is the next visit in the bucket of level.buckets, plus one.
	sameBucket int32
	// isObsolete is set once another visit covers this one.
	isObsolete bool
	// isDoubtful is set if an earlier visit has the same done calls and state, and has used no more optional calls.
	isDoubtful bool
}

// covers reports whether everything that can follow another visit with the same done calls and state can follow v too.
func (v *visit[S]) covers(other *visit[S]) bool {
	return v.usedCount <= other.usedCount && isSubset(&other.idle, &v.idle) && v.used.isSubsetOf(other.used)
}

// A place is where a visit is stored.
type place struct{ level, index int32 }

// nowhere is the level of no place.
const nowhere = -1

// A level has all visits of one rank.
type level[S slotSet] struct {
	rank   int32
	visits []visit[S]
	// buckets has the first visit for each hash, plus one. It is empty for a few visits.
	buckets []int32
	hashing hashing // of buckets
}

// hashing says whether the hash of a visit includes its state.
type hashing uint8

const (
	// notYet holds while the done calls alone tell most visits apart, since a hash can cost as much as a step.
	notYet hashing = iota
	byState
	// never holds once equal states have had different fingerprints.
	never
)

const (
	// listedVisits is how many visits of a level are found faster without buckets.
	listedVisits = 8
	// Hashing begins when more than trialMisses comparisons, and missesPerVisit for each visit, have found unequal states.
	trialMisses, missesPerVisit = 256, 2
	// visitsPerAudit makes the audits of fingerprints cost about one comparison for each visit.
	visitsPerAudit = 64
)

// visited remembers the visits of the latest levels, so that the search does not go the same way twice.
type visited[S slotSet] struct {
	stepper

	// ring has each level at its rank modulo the length, which is a power of two. So a level replaces an old one.
	ring []level[S]
	// stored counts the visits in the ring, and entered all that it has ever got.
	stored, entered int

	misses    int
	nextAudit int // a value of entered
}

// forget empties the ring, and makes room for at least some levels.
func (m *visited[S]) forget(levels int) {
	for i := range m.ring {
		m.empty(&m.ring[i], nowhere)
	}
	size := 1 << bits.Len(uint(levels))
	m.ring = slices.Grow(m.ring[:0], size)[:size]
	for i := range m.ring {
		m.ring[i].rank = nowhere
	}
}

func (m *visited[S]) empty(l *level[S], rank int32) {
	m.stored -= len(l.visits)
	clear(l.visits) // so that the states can be collected
	l.rank, l.visits, l.buckets = rank, l.visits[:0], l.buckets[:0]
}

func (m *visited[S]) levelAt(rank int32) *level[S] { return &m.ring[int(rank)&(len(m.ring)-1)] }

// at returns a stored visit. The pointer is valid until its level gets another visit.
func (m *visited[S]) at(p place) *visit[S] { return &m.levelAt(p.level).visits[p.index] }

// remembers reports whether the ring still has a place.
func (m *visited[S]) remembers(p place) bool {
	return p.level != nowhere && m.levelAt(p.level).rank == p.level
}

// enter stores a visit, unless one of the level covers it.
func (m *visited[S]) enter(rank int32, v *visit[S]) (_ place, isNew bool) {
	l := m.levelAt(rank)
	if l.rank != rank {
		m.empty(l, rank)
	}
	index := int32(len(l.visits))
	if index < listedVisits {
		for i := range l.visits {
			if m.isCovered(v, &l.visits[i]) {
				return place{}, false
			}
		}
	} else if !m.enterBucket(l, v) {
		return place{}, false
	}
	l.visits = append(l.visits, *v)
	m.stored++
	m.entered++
	return place{rank, index}, true
}

// isCovered reports whether an old visit covers a new one. If the new one covers the old one, that becomes obsolete.
func (m *visited[S]) isCovered(v, old *visit[S]) bool {
	m.runner.credit -= lookupWork
	if old.done != v.done || old.isObsolete || !m.isSameState(&v.state, &old.state) {
		return false
	}
	v.state = old.state // the steps from the old state may still be known
	switch {
	case old.covers(v):
		return true
	case v.covers(old):
		old.isObsolete = true
	case m.runner.strategy == merging:
		m.merge(v, old)
		old.isObsolete = true
	case old.usedCount <= v.usedCount && isSubset(&v.idle, &old.idle):
		v.isDoubtful = true
	}
	return false
}

func (m *visited[S]) isSameState(a, b *state) bool {
	if a.id == b.id {
		return true
	}
	if m.hashing == byState && a.hash != 0 && b.hash != 0 && a.hash != b.hash {
		return false
	}
	if m.runner.credit -= equalWork; m.isEqual(a.value, b.value) {
		return true
	}
	m.misses++
	return false
}

// enterBucket links a visit into its bucket, unless one there covers it. The caller then appends it to the level.
func (m *visited[S]) enterBucket(l *level[S], v *visit[S]) (isNew bool) {
	if m.hashing == notYet && m.misses > trialMisses+missesPerVisit*m.entered {
		m.hashing = byState
		m.fingerprinter = fingerprinter{seed: maphash.MakeSeed(), followsPointers: m.Equal != nil}
		m.recent, m.known, m.shift = make([]step, 1<<knownBits), make([]state, 1<<knownBits), wordBits-knownBits
	}
	if len(l.visits) >= len(l.buckets) || l.hashing != m.hashing {
		m.fillBuckets(l)
	}
	first := m.bucketOf(l, v)
	for i := *first; i != 0; i = l.visits[i-1].sameBucket {
		if m.isCovered(v, &l.visits[i-1]) {
			return false
		}
	}
	if m.hashing == byState && m.Hash == nil && m.entered >= m.nextAudit {
		m.audit(l, v)
	}
	v.sameBucket, *first = *first, int32(len(l.visits)+1)
	return true
}

func (m *visited[S]) fillBuckets(l *level[S]) {
	size := 2 << bits.Len(uint(len(l.visits)))
	l.buckets, l.hashing = slices.Grow(l.buckets[:0], size)[:size], m.hashing
	clear(l.buckets)
	for i := range l.visits {
		first := m.bucketOf(l, &l.visits[i])
		l.visits[i].sameBucket, *first = *first, int32(i+1)
	}
}

func (m *visited[S]) bucketOf(l *level[S], v *visit[S]) *int32 {
	hash := hashOf(&v.done)
	if m.hashing == byState {
		if v.state.hash == 0 {
			v.state.hash = m.hashOfState(v.state.value)
		}
		hash = mix(hash, v.state.hash)
	}
	return &l.buckets[hash&uint64(len(l.buckets)-1)]
}

// hashOfState never returns 0.
func (s *stepper) hashOfState(value any) uint64 {
	if s.Hash != nil {
		return max(1, s.Hash(value))
	}
	return max(1, s.fingerprinter.of(reflect.ValueOf(value), 0))
}

// audit gives up the fingerprints if they have hidden an equal state from a visit. The search could otherwise try
// exponentially many forms of one state, such as each order of a list that stands for a set.
func (m *visited[S]) audit(l *level[S], v *visit[S]) {
	m.nextAudit = m.entered + max(visitsPerAudit, len(l.visits))
	for i := range l.visits {
		old := &l.visits[i]
		if old.done == v.done && old.state.hash != v.state.hash && m.isEqual(old.state.value, v.state.value) {
			m.hashing = never
			return
		}
	}
}
