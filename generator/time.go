package generator

import (
	"time"

	"github.com/faultline-dev/faultline/history"
)

// TimeLimit ends g when the duration d has passed since the first call of Next.
func TimeLimit(d time.Duration, g Generator) Generator { return timeLimit{d: d, g: g} }

type timeLimit struct {
	d       time.Duration
	until   time.Duration
	started bool
	g       Generator
}

func (t timeLimit) Next(c Context) (Step, Generator) {
	if !t.started {
		t.started, t.until = true, c.Now+t.d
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
	t.g = g
	return s, t
}

func (t timeLimit) Update(c Context, e history.Event) Generator {
	t.g = updated(t.g, c, e)
	return t
}

// Extend moves the deadline of a TimeLimit generator to the given time, even if this generator has
// already ended. Extend returns all other generators unchanged.
func Extend(g Generator, until time.Duration) Generator {
	if t, ok := g.(timeLimit); ok {
		t.until = until
		return t
	}
	return g
}

// Stagger starts operations at random intervals with the given mean. The intervals apply across all
// workers, not per worker.
func Stagger(mean time.Duration, g Generator) Generator { return pace{mean: mean, random: true, g: g} }

// Delay starts one operation every d, across all workers.
func Delay(d time.Duration, g Generator) Generator { return pace{mean: d, g: g} }

// Rate starts perSecond operations per second on average, at random intervals. 0 means no limit.
func Rate(perSecond float64, g Generator) Generator {
	if perSecond <= 0 {
		return g
	}
	return Stagger(time.Duration(float64(time.Second)/perSecond), g)
}

type pace struct {
	mean    time.Duration
	random  bool
	started bool
	next    time.Duration   // time of the next free slot
	slots   []time.Duration // per worker: when its next operation may start; 0 if it has no slot
	g       Generator
}

// Next returns an operation only when the worker's time slot has begun. Until then, it does not
// advance the wrapped generator, because an operation chosen early could be outdated by the time it
// starts. Urgent operations do not wait.
func (p pace) Next(c Context) (Step, Generator) {
	s, g := p.g.Next(c)
	if s.Kind != Do {
		p.g = g
		return s, p
	}
	if !p.started {
		p.started, p.next = true, c.Now
	}
	slots := make([]time.Duration, max(len(p.slots), c.Worker+1))
	copy(slots, p.slots)
	p.slots = slots
	if p.slots[c.Worker] == 0 {
		p.slots[c.Worker] = p.next
		gap := p.mean
		if p.random && gap > 0 {
			gap = time.Duration(c.Rand.Int64N(int64(2*gap) + 1))
		}
		p.next = max(p.next+gap, c.Now-time.Second) // after a pause, catch up with at most one second's worth of operations
	}
	if at := p.slots[c.Worker]; at > c.Now && !s.Urgent {
		return Step{Kind: Wait, At: at, Early: s.Early}, p
	}
	p.slots[c.Worker] = 0
	p.g = g
	return s, p
}

func (p pace) Update(c Context, e history.Event) Generator {
	p.g = updated(p.g, c, e)
	return p
}
