package orders

import (
	"cmp"
	"reflect"
	"sync"

	"github.com/faultline-dev/faultline/checker"
)

// A search builds orders from the front, and visits each pair of a set of calls and a state once (Wing & Gong 1993,
// Lowe 2017). It takes turns between two ways to choose the next visit:
//
//   - A dive always continues the longest order. It needs about two steps for each call of a correct history. It
//     forgets the levels far behind it, so its memory does not grow with the history.
//   - If a dive gets stuck and would have to go back further, a sweep tries all orders level by level, from where the
//     dive began. That proves the history wrong, or yields the visits from which the next dive begins.
type search[S slotSet] struct {
	visited[S]
	*timeline

	err error

	// deepest is the highest level of any visit in this dive or sweep.
	deepest int32
	// furthest is the same for all dives and sweeps together.
	furthest int32
	// final is the visit after which no certain call is left, once isComplete is set.
	final      visit[S]
	isComplete bool

	tasks tasks
	// current is the visit that the search continues.
	current place
	// trying has the optional calls that it tries there, if any.
	trying                 []int32
	isGuessing, isSweeping bool
	// changes is memory for widen.
	changes []change
	// kinds is the result of latestOfKinds for a number of invoked calls.
	kinds        []int32
	kindsInvoked int
	// odds has an element for each rank if the strategy is tracing.
	odds []odds
}

// A change is a legal call with the state after it.
type change struct {
	rank int32
	next state
	each []state
	// debt is what the call adds to the debt of a trace.
	debt int32
}

// A start is a visit that is not stored yet.
type start[S slotSet] struct {
	level int32
	visit visit[S]
}

// spareSearches pools their memory. It mostly has those for narrow sets.
var spareSearches sync.Pool //nolint:gochecknoglobals // holds no state

// run performs one search; see Problem.findOn.
func run[S slotSet](runner *runner, p Problem, t *timeline) (r Result, unfit []int) {
	s, isReused := spareSearches.Get().(*search[S])
	if !isReused {
		s = new(search[S])
		s.upcoming = s.upcomingSteps
	}
	p.KeepsOrder = p.KeepsOrder && runner.strategy != merging
	s.reset(p, runner)
	s.timeline = t
	if runner.strategy == tracing {
		s.odds = make([]odds, len(t.certain))
	}
	s.takeTurns()
	if !s.isComplete {
		r.Stuck, r.Passed = int(t.certain[s.furthest].call), int(s.furthest)
		r.Timeouts = t.invokedOptional(s.furthest)
	}
	switch {
	case s.isComplete && runner.strategy == merging:
		r.Err = errNoProof
	case s.isComplete:
		r.Verdict = checker.Valid
		r.Order, unfit = s.completeOrder()
	case s.goesOn(): // after the end of ctx, the model may have refused legal steps
		r.Verdict, r.deadEnd = checker.Invalid, s.deadEnd()
	default:
		r.Err = s.err
		if runner.race.winner.Verdict == checker.Invalid && s.deepest == s.furthest {
			r.deadEnd = s.deadEnd()
		}
	}
	s.release()
	return r, unfit
}

func (s *search[S]) release() {
	s.forget(0)
	if len(s.recent) > mostRecent { // few searches need so many
		s.recent = nil
	}
	clear(s.recent)
	clear(s.changes[:cap(s.changes)])
	*s = search[S]{
		visited: visited[S]{stepper: stepper{recent: s.recent, upcoming: s.upcoming}, ring: s.ring},
		tasks:   tasks{stack: s.tasks.stack, batch: s.tasks.batch}, changes: s.changes,
	}
	spareSearches.Put(s)
}

// takeTurns dives and sweeps until it has a complete order, has tried all orders, or has reached a limit.
func (s *search[S]) takeTurns() {
	first := visit[S]{state: s.newState(s.Init), parent: place{level: nowhere}}
	if s.end() == 0 {
		s.final, s.isComplete = first, true
		return
	}
	starts := []start[S]{{visit: first}}
	if s.runner.isSweep() {
		s.sweep(starts, s.end())
		return
	}
	for ; len(starts) > 0; starts = s.sweep(starts, s.deepest) {
		if isExhaustive := s.dive(starts); isExhaustive || !s.goesOn() {
			return
		}
	}
}

// stateBytes is a guess at the memory of a state, which the search cannot measure.
const stateBytes = 100

// goesOn reports whether the search has neither found an order nor reached a limit.
func (s *search[S]) goesOn() bool {
	if s.err == nil {
		s.err = s.runner.proceed()
	}
	return s.err == nil && !s.isComplete
}

// checkMemory ends the search if its visits need too much.
func (s *search[S]) checkMemory() {
	each := int64(reflect.TypeFor[visit[S]]().Size()) + stateBytes + int64(len(s.optional)/bitsPerByte)
	s.err = cmp.Or(s.err, s.runner.uses(int64(s.stored+2*len(s.known))*each))
}

// guess continues a visit with one call only: the legal one that returns first.
func (s *search[S]) guess(at place) {
	v := s.at(at)
	for rank := at.level; rank < s.end(); rank = s.nextOpen(rank, at.level) {
		c := &s.certain[rank]
		if has(&v.done, c.slot) || has(&v.idle, c.slot) && rank != at.level {
			continue
		}
		if has(&v.idle, c.slot) {
			s.follow(at, rank, &v.state, nil)
			return
		}
		switch step := s.step(&v.state, c.call); {
		case step.legal && step.next.id == v.state.id && rank != at.level:
			add(&v.idle, c.slot)
		case step.legal:
			s.follow(at, rank, &step.next, step.each)
			return
		case rank == at.level && s.wasIdle(at):
			s.follow(at, rank, &v.state, nil)
			return
		}
	}
}

// wasIdle reports whether the call of a visit's level could have been idle at an earlier visit, and notes that. A guess
// passes over the reads in progress, so many of them find that their state is gone when they return.
//
// The visits between the two stay as they are, since some may have been widened without this knowledge.
func (s *search[S]) wasIdle(at place) bool {
	c, v := &s.certain[at.level], s.at(at)
	for later := v; s.remembers(later.parent) && s.certain[later.parent.level].To >= c.From; later = s.at(later.parent) {
		earlier := s.at(later.parent)
		if earlier.state.id == later.state.id {
			continue
		}
		if step := s.carefulStep(&earlier.state, c.call); step.legal && step.next.id == earlier.state.id {
			add(&earlier.idle, c.slot)
			add(&v.idle, c.slot)
			return true
		}
	}
	return false
}

// widen continues a visit with each legal certain call. The most promising one comes last.
func (s *search[S]) widen(at place) {
	v := s.at(at)
	s.changes = s.changes[:0]
	for rank := at.level; rank < s.end(); rank = s.nextOpen(rank, at.level) {
		c := &s.certain[rank]
		if has(&v.done, c.slot) {
			continue
		}
		step := s.carefulStep(&v.state, c.call)
		credit := s.weigh(rank, step.legal)
		if has(&v.idle, c.slot) { // it has had its credit
			credit = 0
		}
		switch {
		case !step.legal:
		case step.next.id == v.state.id:
			add(&v.idle, c.slot)
			s.tasks.debt -= credit
		case !s.hasUrgentTwin(v, c):
			s.changes = append(s.changes, change{rank, step.next, step.each, earlyDebt*min(1, rank-at.level) - credit})
		}
	}
	canPass, unchanged := has(&v.idle, s.certain[at.level].slot), v.state
	for i := len(s.changes) - 1; i >= 0; i-- {
		s.tasks.extraDebt = s.changes[i].debt
		s.follow(at, s.changes[i].rank, &s.changes[i].next, s.changes[i].each)
	}
	if s.tasks.extraDebt = 0; canPass {
		s.follow(at, at.level, &unchanged, nil)
	}
}

// hasUrgentTwin reports whether one of s.changes does the same as a call that returns later. Then only that twin needs
// to be tried, since the two can swap their places in any order. An idle twin is no help, as it may need no place.
func (s *search[S]) hasUrgentTwin(v *visit[S], later *certainCall) bool {
	if s.AreTwins == nil {
		return false
	}
	for i := range s.changes {
		urgent := &s.certain[s.changes[i].rank]
		if !has(&v.idle, urgent.slot) && s.AreTwins(int(urgent.call), int(later.call)) {
			return true
		}
	}
	return false
}

// follow enters the visit after a certain call, or one visit for each of its possible states.
func (s *search[S]) follow(from place, rank int32, next *state, each []state) {
	if each != nil {
		for i := range each {
			s.follow(from, rank, &each[i], nil)
		}
		return
	}
	parent, c := s.at(from), &s.certain[rank]
	v := visit[S]{state: *next, done: parent.done, idle: parent.idle, used: parent.used, hidden: parent.hidden, parent: from, via: c.call}
	v.usedCount = parent.usedCount
	if next.id == parent.state.id && has(&parent.idle, c.slot) {
		v.via = passes
	}
	if s.isGuessing && s.hasLate && !s.KeepsOrder && !s.HasSets && v.via != passes {
		s.hideLateCall(from, &v)
	}
	add(&v.done, c.slot)
	remove(&v.idle, c.slot)
	level := from.level
	for ; level < s.end() && has(&v.done, s.certain[level].slot); level++ {
		remove(&v.done, s.certain[level].slot) // a later call gets this slot
	}
	s.arrive(level, &v)
}

// passes is visit.via if the level's call has returned, and was idle before.
const passes = -1

func (s *search[S]) arrive(level int32, v *visit[S]) {
	if level == s.end() {
		s.final, s.isComplete = *v, true
		return
	}
	at, isNew := s.enter(level, v)
	if !isNew {
		return
	}
	if level > s.deepest {
		s.deepest, s.furthest = level, max(s.furthest, level)
		if s.odds == nil {
			s.tasks.advanced()
		}
		s.runner.advanced(level, s.slots)
	}
	switch {
	case s.isSweeping:
	case s.odds != nil && v.isDoubtful:
		s.tasks.delay(at, widening, doubtfulDebt)
	case s.odds != nil:
		s.tasks.delay(at, widening, s.tasks.extraDebt)
	case v.isDoubtful:
		s.tasks.delay(at, guessing, doubtfulDebt)
	default:
		s.tasks.push(at, guessing)
	}
	const visitsPerCheck = 1024
	if s.entered%visitsPerCheck == 1 {
		if s.hashing == byState && len(s.known) < min(s.entered/visitsPerKnown, mostKnown) {
			s.remember(2 * len(s.known))
		}
		s.checkMemory()
	}
}
