package orders

import (
	"cmp"
	"reflect"
	"sort"
	"sync"

	"github.com/faultline-dev/faultline/checker"
)

// A search builds orders from the front, and visits each pair of a set of calls and a state once (Wing & Gong 1993,
// Lowe 2017). It alternates between two ways to choose the next visit:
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
	// kinds is the result of latestOfKinds while kindsInvoked optional calls are invoked.
	kinds        []int32
	kindsInvoked int
	odds         []odds // of each rank, if the strategy is tracing
}

// A change is a legal call with the state after it.
type change struct {
	rank int32
	next state
	debt int32 // in a trace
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
	s.reset(p, runner)
	if s.timeline = t; runner.strategy == tracing {
		s.odds = make([]odds, len(t.certain))
	}
	s.takeTurns()
	if !s.isComplete {
		r.Stuck, r.Passed, r.Timeouts = int(t.certain[s.furthest].call), int(s.furthest), t.invokedOptional(s.furthest)
	}
	switch {
	case s.isComplete && s.isMerged():
		r.Err = errNoVerdict
	case s.isComplete:
		r.Verdict = checker.Valid
		r.Order, unfit = s.completeOrder()
	case s.goesOn(): // after the end of ctx, the model may have refused legal steps
		r.Verdict, r.deadEnd = checker.Invalid, s.deadEnd()
	case runner.race.winner.Verdict == checker.Invalid && s.deepest == s.furthest:
		r.Err, r.deadEnd = s.err, s.deadEnd()
	default:
		r.Err = s.err
	}
	s.release()
	return r, unfit
}

func (s *search[S]) isMerged() bool { return s.runner.strategy == merging && s.runner.race.hasMerged }

func (s *search[S]) release() {
	s.forget(0)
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
	if s.runner.isSweep() {
		s.sweep([]start[S]{{visit: first}}, s.end())
		return
	}
	for starts := []start[S]{{visit: first}}; len(starts) > 0; starts = s.sweep(starts, s.deepest) {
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
	tasks := int64(len(s.tasks.postponed)) * int64(reflect.TypeFor[task]().Size())
	s.err = cmp.Or(s.err, s.runner.uses(int64(s.stored)*each+tasks))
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
			s.follow(at, rank, &v.state)
			return
		}
		switch step := s.step(&v.state, c.call); {
		case step.legal && step.next.id == v.state.id && rank != at.level:
			add(&v.idle, c.slot)
		case step.legal:
			s.follow(at, rank, &step.next)
			return
		case rank == at.level && s.wasIdle(at):
			s.follow(at, rank, &v.state)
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
		switch credit := s.weigh(v, rank, step.legal); {
		case !step.legal:
		case step.next.id == v.state.id:
			add(&v.idle, c.slot)
			s.tasks.debt -= credit
		case !s.hasUrgentTwin(v, c):
			s.changes = append(s.changes, change{rank, step.next, earlyDebt*min(1, rank-at.level) - credit})
		}
	}
	canPass, unchanged := has(&v.idle, s.certain[at.level].slot), v.state
	for i := len(s.changes) - 1; i >= 0; i-- {
		s.tasks.extraDebt = s.changes[i].debt
		s.follow(at, s.changes[i].rank, &s.changes[i].next)
	}
	if s.tasks.extraDebt = 0; canPass {
		s.follow(at, at.level, &unchanged)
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

// follow enters the visit after a certain call.
func (s *search[S]) follow(from place, rank int32, next *state) {
	parent, c := s.at(from), &s.certain[rank]
	v := visit[S]{state: *next, done: parent.done, idle: parent.idle, used: parent.used, hidden: parent.hidden, parent: from, via: c.call}
	v.usedCount = parent.usedCount
	if next.id == parent.state.id && has(&parent.idle, c.slot) {
		v.via = passes
	}
	if (s.isGuessing || s.odds != nil) && s.hasLate && !s.KeepsOrder && !s.HasSets && v.via != passes {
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

// tryOptional continues a visit with one call of each of some kinds, if it changes the state. An optional call that
// changes nothing may as well never take effect. Of equal calls, the earliest is used first.
func (s *search[S]) tryOptional(at place, latestOfKinds []int32) {
	s.trying = latestOfKinds
	defer func() { s.trying = nil }()
	for _, latest := range latestOfKinds {
		parent, o := s.at(at), &s.optional[latest]
		if parent.used.has(int(latest)) || int(parent.usedCount) == s.kindsInvoked || !s.goesOn() {
			continue
		}
		twins := s.twins[o.kind]
		i := int(twins[sort.Search(int(o.earlierTwins), func(twin int) bool { return !parent.used.has(int(twins[twin])) })])
		step := s.carefulStep(&parent.state, s.optional[twins[0]].call) // all twins share their recent steps
		if step.legal && step.next.id != parent.state.id {
			s.arrive(at.level, &visit[S]{
				state: step.next, done: parent.done, idle: parent.idle, used: parent.used.with(i), hidden: parent.hidden,
				usedCount: parent.usedCount + 1, parent: at, via: s.optional[i].call,
			})
		}
	}
}

// latestOfKinds returns the latest optional call of each kind that is invoked at a level, beginning with the newest. Twins
// are of one kind. The calls are positions in timeline.optional.
func (s *search[S]) latestOfKinds(level int32) []int32 {
	if invoked := s.invokedOptional(level); invoked != s.kindsInvoked {
		s.kinds, s.kindsInvoked = s.kinds[:0], invoked
		for i := invoked - 1; i >= 0; i-- {
			if int(s.optional[i].nextTwin) >= invoked {
				s.kinds = append(s.kinds, int32(i))
			}
		}
	}
	return s.kinds
}

// isNeedless reports whether the optional call that leads to a visit has changed nothing in one of its possible states.
func (s *search[S]) isNeedless(v *visit[S], possible *state) bool {
	if !s.remembers(v.parent) {
		return false
	}
	parent := s.at(v.parent)
	return v.usedCount > parent.usedCount && possible.id == parent.state.id
}

func (s *search[S]) arrive(level int32, v *visit[S]) {
	if v.state.each != nil {
		for _, possible := range *v.state.each {
			if s.isNeedless(v, &possible) {
				continue
			}
			single := *v
			single.state = possible
			s.arrive(level, &single)
		}
		return
	}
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
		s.runner.advanced(level, s.slots)
		if s.odds == nil {
			s.tasks.advanced()
		}
	}
	switch {
	case s.isSweeping:
	case v.isDoubtful:
		s.tasks.delay(at, widening, doubtfulDebt)
	case s.odds != nil:
		s.tasks.delay(at, widening, s.tasks.extraDebt)
	default:
		s.tasks.push(at, guessing)
	}
	const visitsPerCheck = 1024
	if s.entered%visitsPerCheck == 1 {
		s.checkMemory()
	}
}
