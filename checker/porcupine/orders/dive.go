package orders

import (
	"slices"
	"time"
)

// horizonOf returns how many levels a dive may go back. A wrong history wastes the time for these levels, since the sweep
// repeats them. A correct one needs a sweep if the effect of a wrong choice shows only after more levels.
func horizonOf(calls int) int {
	const share, least, most = 16, 512, 4096
	return min(max(calls/share, least), most)
}

// dive looks for an order that begins with one of some visits, depth first. It reports whether it has tried them all.
func (s *search[S]) dive(starts []start[S]) (isExhaustive bool) {
	horizon := s.horizonWithin(horizonOf(len(s.certain)))
	s.tasks = tasks{stack: s.tasks.stack[:0], batch: s.tasks.batch[:0]}
	s.isSweeping = false
	s.begin(starts, horizon)
	for s.goesOn() {
		if len(s.tasks.batch) == 0 && !s.tasks.takeBatch(s.PrefersBatches) {
			return true
		}
		t := s.tasks.next()
		if int(s.deepest-t.level) > horizon {
			return false
		}
		if !s.at(t.place).isObsolete {
			s.perform(t)
		}
	}
	return false
}

// horizonWithin returns the number of levels to remember.
func (s *search[S]) horizonWithin(usual int) int {
	switch {
	case s.KeepsOrder:
		return len(s.certain)
	case s.horizon > 0:
		return s.horizon
	}
	return min(usual, len(s.certain))
}

// begin forgets all visits but the given ones.
func (s *search[S]) begin(starts []start[S], horizon int) {
	s.forget(min(horizon+s.slots, len(s.certain))) // one call can lead past all others that are in progress
	s.deepest = 0
	for _, first := range starts {
		s.arrive(first.level, &first.visit)
	}
}

// passingDebt puts off the widening of a visit if the call of its level is idle. The guess has then passed that level
// without any change, so the next level offers nearly the same choices. With 30 clients on a register, this debt made a
// dive about twice as fast, while 8 had little effect.
const passingDebt = 32

func (s *search[S]) perform(t task) {
	s.current, s.isGuessing = t.place, t.stage == guessing
	switch t.stage {
	case guessing:
		s.pushWidening(t.place)
		s.guess(t.place)
		return
	case widening:
		canPass := has(&s.at(t.place).idle, s.certain[t.level].slot)
		if canPass && s.runner.strategy != tracing && t.debt < passingDebt {
			s.tasks.delay(t.place, widening, passingDebt)
			return
		}
		s.widen(t.place)
	default:
		s.tryOptional(t.place, s.optionalOf(t.level, t.stage))
	}
	s.postponeOptional(t)
}

// postponeOptional adds the next stage of a task that has optional calls to try.
func (s *search[S]) postponeOptional(t task) {
	stage, invoked := t.stage+1, s.invokedOptional(t.level)
	if invoked == 0 || stage > freshOptional && len(s.optionalOf(t.level, stage)) == 0 {
		return
	}
	if stage == freshOptional && s.optional[invoked-1].from < s.freshSince(t.level) {
		stage++
	}
	s.tasks.delay(t.place, stage, max(freshDebt, optionalDebt*(stage-freshOptional)))
}

// freshSince returns the time from which an optional call counts as just invoked.
func (t *timeline) freshSince(level int32) time.Duration {
	return t.certain[max(0, level-freshLevels)].From
}

// optionalOf returns the kinds of optional calls that a stage tries. A call that times out mostly takes effect about as
// soon as any other, or never. So the first stage has those that were just invoked, and each further stage has more and
// older ones.
func (s *search[S]) optionalOf(level, stage int32) []int32 {
	const growth = 4
	kinds := s.latestOfKinds(level)
	since := s.freshSince(level)
	from, to := 0, 0
	for to < len(kinds) && s.optional[kinds[to]].from >= since {
		to++
	}
	for count := growth; stage > freshOptional; stage, count = stage-1, count*growth {
		from, to = to, min(to+count, len(kinds))
	}
	return kinds[from:to]
}

// The stages in which a dive continues a visit.
const (
	guessing int32 = iota
	widening
	freshOptional
)

// A task is a stage of a visit.
type task struct {
	place

	stage int32
	// debt counts for the task as if it were so many levels further back.
	debt int32
}

// optionalDebt is the debt for trying optional calls. Most dead ends come from a wrong order of the last few certain
// calls. A dive that tried the optional calls first would try all their combinations at each such dead end.
// Each further stage adds more debt, since an old call seldom is the explanation.
const optionalDebt = 16

// freshDebt replaces optionalDebt for the calls that were invoked since the call freshLevels earlier. A fault makes many
// calls time out at once, and the next result may need most of them. doubtfulDebt is for a visit that differs from an
// earlier one only in its optional calls, and so seldom leads further.
const freshDebt, freshLevels, doubtfulDebt = 2, 4, 64

func (t task) priority() int32 { return t.level - t.debt }

// tasks has what a dive has yet to do. The task with the highest priority comes first.
type tasks struct {
	// stack is sorted without effort, since a new task has at least the priority of the current one.
	stack     []task
	postponed postponed
	// batch has the tasks that were taken from both, and that come next. The most promising one is the first.
	batch []task
	// debt is that of the current task, and passes on to the new ones.
	debt      int32
	extraDebt int32 // what a trace adds for the next visit
	// stuck counts the tasks since the dive has last come further.
	stuck int
}

func (q *tasks) push(at place, stage int32) { q.stack = append(q.stack, task{at, stage, q.debt}) }

// A wrong choice can be followed by so many orders of other calls that a dive would never come back to it. So after
// patientTasks without progress, each further departure from a guess adds wideningDebt. Orders with few departures then
// come first, even if they branch off earlier (Harvey & Ginsberg 1995).
const patientTasks, wideningDebt = 512, 8

func (s *search[S]) pushWidening(at place) {
	q := &s.tasks
	if q.stuck < patientTasks {
		q.push(at, widening)
	} else {
		q.delay(at, widening, wideningDebt)
	}
}

// delay adds a task with more debt than the current one.
func (q *tasks) delay(at place, stage, debt int32) {
	q.postponed.push(task{at, stage, q.debt + debt})
}

// advanced notes that the dive has come further than ever, which shows that its optional calls were of use.
func (q *tasks) advanced() { q.debt, q.stuck = 0, 0 }

// A dive that has been stuck for n tasks takes n/stuckPerTask more at once if its model prefers that, up to mostTasks.
// Most of them are needed in a dead end, but few while it advances.
const stuckPerTask, mostTasks = 4, 1024

// takeBatch fills the empty batch, and reports whether there was any task.
func (q *tasks) takeBatch(prefersMany bool) bool {
	count := 1
	if prefersMany {
		count = min(1+q.stuck/stuckPerTask, mostTasks)
	}
	for range count {
		last := len(q.stack) - 1
		switch {
		case last >= 0 && (len(q.postponed) == 0 || q.stack[last].priority() >= q.postponed[0].priority()):
			q.batch, q.stack = append(q.batch, q.stack[last]), q.stack[:last]
		case len(q.postponed) > 0:
			q.batch = append(q.batch, q.postponed.pop())
		}
	}
	return len(q.batch) > 0
}

// next removes the last task of the batch, so that the successors of the first one end up on top of the stack.
func (q *tasks) next() task {
	last := len(q.batch) - 1
	t := q.batch[last]
	q.batch, q.debt = q.batch[:last], t.debt
	q.stuck++
	return t
}

// postponed is a binary heap whose first task has the highest priority. container/heap would allocate for each task.
type postponed []task

func (p *postponed) push(t task) {
	*p = append(*p, t)
	heap := *p
	for i := len(heap) - 1; i > 0; {
		parent := (i - 1) / 2
		if heap[i].priority() <= heap[parent].priority() {
			return
		}
		heap[i], heap[parent] = heap[parent], heap[i]
		i = parent
	}
}

func (p *postponed) pop() task {
	first, last := (*p)[0], len(*p)-1
	(*p)[0] = (*p)[last]
	*p = (*p)[:last]
	heap := *p
	for i, child := 0, 1; child < last; i, child = child, 2*child+1 {
		if child+1 < last && heap[child+1].priority() > heap[child].priority() {
			child++
		}
		if heap[child].priority() <= heap[i].priority() {
			break
		}
		heap[i], heap[child] = heap[child], heap[i]
	}
	return first
}

// upcomingSteps is the search's Upcoming: the steps of the current visit, and of the other ones in a dive's batch.
func (s *search[S]) upcomingSteps(yield func(state any, call int) bool) {
	if !s.yieldSteps(s.current, yield) {
		return
	}
	for _, t := range slices.Backward(s.tasks.batch) {
		if s.remembers(t.place) && !s.at(t.place).isObsolete && !s.yieldSteps(t.place, yield) {
			return
		}
	}
}

func (s *search[S]) yieldSteps(at place, yield func(state any, call int) bool) (goesOn bool) {
	v := s.at(at)
	for _, position := range s.trying {
		if !yield(v.state.value, int(s.optional[position].call)) {
			return false
		}
	}
	for rank := at.level; rank < s.end(); rank = s.nextOpen(rank, at.level) {
		if c := &s.certain[rank]; !has(&v.done, c.slot) && !yield(v.state.value, int(c.call)) {
			return false
		}
	}
	return true
}
