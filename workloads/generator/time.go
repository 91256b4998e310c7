package generator

import (
	"time"

	"github.com/faultline-dev/faultline/history"
)

// TimeLimit ends g when the duration d has passed since the first call of Next.
func TimeLimit(d time.Duration, g Generator) Generator { return &timeLimit{d: d, g: g} }

type timeLimit struct {
	d       time.Duration
	until   time.Duration
	started bool
	g       Generator
}

// with returns t with another inner generator.
func (t *timeLimit) with(g Generator) Generator {
	if same(g, t.g) {
		return t
	}
	return &timeLimit{t.d, t.until, t.started, g}
}

func (t *timeLimit) Next(c Context) (Step, Generator) {
	if !t.started {
		t = &timeLimit{t.d, c.Now + t.d, true, t.g}
	}
	if c.Now >= t.until {
		return Step{}, t
	}
	s, g := t.g.Next(c)
	switch {
	case s.Kind == Do && s.At >= t.until:
		return Step{Kind: Wait, At: t.until}, t // the next call returns Done
	case s.Kind == Wait && (s.At == 0 || s.At > t.until):
		s.At, s.Early = t.until, s.Early || s.At == 0
	}
	return s, t.with(g)
}

func (t *timeLimit) Update(c Context, e history.Event) Generator { return t.with(updated(t.g, c, e)) }

// Extend moves the deadline of a TimeLimit generator to the given time, even if this generator has
// already ended. Extend returns all other generators unchanged.
func Extend(g Generator, until time.Duration) Generator {
	if t, ok := g.(*timeLimit); ok {
		return &timeLimit{t.d, until, true, t.g}
	}
	return g
}

// Stagger starts operations at random intervals with the given mean. The intervals apply across all
// workers, not per worker.
func Stagger(mean time.Duration, g Generator) Generator { return &pace{mean: mean, random: true, g: g} }

// Delay starts one operation every d, across all workers.
func Delay(d time.Duration, g Generator) Generator { return &pace{mean: d, g: g} }

// Rate starts perSecond operations per second on average, at random intervals. 0 means no limit.
func Rate(perSecond float64, g Generator) Generator {
	if perSecond <= 0 {
		return g
	}
	return Stagger(time.Duration(float64(time.Second)/perSecond), g)
}

// Main is like TimeLimit(d, Rate(perSecond, g)), but faster, because it changes in place. So it must
// be the outermost generator, and the caller must never return to an earlier state.
// It starts `together` operations at a time, at the same average rate.
// So operations overlap even if each is much shorter than the intervals.
func Main(d time.Duration, perSecond float64, together int, g Generator) Generator {
	if perSecond > 0 {
		mean := time.Duration(float64(max(1, together)) * float64(time.Second) / perSecond)
		g = &pace{mean: mean, random: true, inPlace: true, together: together, g: g}
	}
	return TimeLimit(d, g)
}

type pace struct {
	mean    time.Duration
	random  bool
	inPlace bool // see Main
	started bool
	next    time.Duration   // time of the next free slot
	slots   []time.Duration // per worker: when its next operation may start; 0 if it has no slot
	g       Generator

	together int // the operations that share a slot; 0 means 1
	shared   int // those that have taken the next free slot so far
}

// Next returns an operation only when the worker's time slot has begun. Until then, it does not
// advance the wrapped generator, because an operation chosen early could be outdated by the time it
// starts. Urgent operations do not wait.
func (p *pace) Next(c Context) (Step, Generator) {
	at, reserved := p.slot(c)
	c.Probing = c.Probing || at > c.Now
	s, g := p.g.Next(c)
	if s.Kind != Do {
		return s, p.with(g)
	}
	early := at > c.Now && !s.Urgent
	if early && reserved {
		return Step{Kind: Wait, At: at, Early: s.Early}, p
	}
	q := p
	if !p.inPlace || s.At > c.Now { // TimeLimit may discard an operation that starts later
		q = new(*p)
		q.slots = append(make([]time.Duration, 0, max(len(p.slots), c.Worker+1)), p.slots...)
	}
	if !reserved {
		gap := q.gap(c)
		q.started, q.next = true, max(at+gap, c.Now-time.Second) // after a pause, catch up with at most one second's worth of operations
	}
	if early {
		q.reserve(c.Worker, at)
		return Step{Kind: Wait, At: at, Early: s.Early}, q
	}
	if q.g = g; reserved {
		q.reserve(c.Worker, 0)
	}
	return s, q
}

// gap counts an operation that takes the next free slot, and returns the time until the one after it.
func (p *pace) gap(c Context) time.Duration {
	if p.shared++; p.shared < p.together {
		return 0
	}
	p.shared = 0
	if p.random && p.mean > 0 {
		return time.Duration(c.Rand.Int64N(int64(2*p.mean) + 1))
	}
	return p.mean
}

// slot returns the time slot that the worker has reserved, or else the next free one.
func (p *pace) slot(c Context) (at time.Duration, reserved bool) {
	switch {
	case !p.started:
		return c.Now, false
	case c.Worker < len(p.slots) && p.slots[c.Worker] != 0:
		return p.slots[c.Worker], true
	}
	return p.next, false
}

// reserve sets the time slot of a worker.
func (p *pace) reserve(worker int, at time.Duration) {
	for len(p.slots) <= worker {
		p.slots = append(p.slots, 0)
	}
	p.slots[worker] = at
}

// with returns p with another inner generator.
func (p *pace) with(g Generator) Generator {
	if same(g, p.g) {
		return p
	}
	if !p.inPlace {
		p = new(*p)
	}
	p.g = g
	return p
}

func (p *pace) Update(c Context, e history.Event) Generator { return p.with(updated(p.g, c, e)) }
