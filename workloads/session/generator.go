package session

import (
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/sessions"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// operations generates the main phase. Each session is with one worker at a time, and moves to
// another node by changing its worker.
type operations struct {
	keys     int
	ttl      time.Duration
	opened   int           // number of sessions so far
	nextList time.Duration // when the next list outside a session is due
	plans    []plan
	moves    bool // some sessions also write over the connection that they have left
	empties  bool // some sessions are closed without ever having an entry
	races    bool // most sessions race with their own close
}

// plan is the state of a session that workers still use.
type plan struct {
	name, key string
	worker    int
	busy      bool
	moved     bool          // it has not listed since it changed its worker
	listed    bool          // it has tried to list; until then it does not end, however slow the system is
	due       time.Duration // when its next operation is due
	renewed   time.Duration // when its last successful renewal was invoked
	invoked   time.Duration // when its last operation was invoked
	end       time.Duration
	closes    bool // at the end it is closed; otherwise it is left to expire
	races     bool // it makes no pauses, and creates further entries while it is being closed
	entries   int  // number of entries that it has tried to create
	wants     int  // number of entries that it will try to create
}

// Shares of the ttl.
const (
	renewEvery = 3  // a session is renewed after this share
	actEvery   = 4  // the longest pause between two operations of a session
	stealAfter = 8  // any worker takes a session that has waited this long for its own
	listEvery  = 40 // the pause between two lists outside sessions
)

// These shares, as their inverses, leave most sessions and moves to the other checks.
const (
	emptyOneIn = 8 // sessions without entries
	moveOneIn  = 4 // moves that are followed by a write over the former connection
)

// part returns a random duration between 0 and d.
func part(c generator.Context, d time.Duration) time.Duration {
	return time.Duration(c.Rand.Int64N(int64(d) + 1))
}

// Next implements generator.Generator.
func (o operations) Next(c generator.Context) (generator.Step, generator.Generator) {
	ready, wake := -1, o.nextList
	for i, p := range o.plans {
		at := p.due
		if p.worker != c.Worker {
			at += o.ttl / stealAfter
		}
		switch {
		case p.busy:
		case at > c.Now:
			wake = min(wake, at)
		case c.Now < p.end && c.Now >= p.renewed+o.ttl/renewEvery:
			return o.act(c, i, sessions.Renew)
		case ready < 0 || p.due < o.plans[ready].due:
			ready = i
		}
	}
	// At a low rate, all three are always possible, and none may starve the others.
	var choices []string
	if ready >= 0 {
		choices = append(choices, "act", "act")
	}
	if 2*len(o.plans) < 3*c.Workers {
		choices = append(choices, sessions.Open)
	}
	if c.Now >= o.nextList {
		choices = append(choices, sessions.List)
	}
	if choices == nil {
		return generator.Step{Kind: generator.Wait, At: wake}, o
	}
	switch choices[c.Rand.IntN(len(choices))] {
	case sessions.Open:
		return o.open(c)
	case sessions.List:
		o.nextList = c.Now + o.ttl/listEvery
		return do(c, sessions.List, generator.KeyName(c.Rand.IntN(o.keys)), map[string]any{"current": c.Rand.IntN(2) == 0}), o
	}
	p := o.plans[ready]
	if o.moves && p.moved && p.entries > 0 && c.Rand.IntN(moveOneIn) == 0 {
		return o.act(c, ready, sessions.Move)
	}
	return o.act(c, ready, p.next(c))
}

// next returns the kind of the session's next operation, if no renewal is due.
func (p plan) next(c generator.Context) string {
	switch {
	case p.entries == 0 && p.wants > 0:
		return sessions.Create
	case c.Now >= p.end && p.closes && p.listed:
		return sessions.Close
	case p.entries < p.wants && !p.moved:
		return sessions.Create
	}
	return sessions.List
}

func do(c generator.Context, f, key string, value map[string]any) generator.Step {
	return generator.Step{Kind: generator.Do, Op: history.Event{F: f, Key: key, Value: value}, At: c.Now, Urgent: f == sessions.Renew}
}

// open begins a session. Most are short; the others need several renewals.
func (o operations) open(c generator.Context) (generator.Step, generator.Generator) {
	o.opened++
	p := plan{
		name: fmt.Sprint("s", o.opened), key: generator.KeyName(c.Rand.IntN(o.keys)), worker: c.Worker, busy: true, invoked: c.Now,
		end: c.Now + part(c, o.ttl/2), closes: c.Rand.IntN(2) == 0, wants: 1 + c.Rand.IntN(3),
	}
	if c.Rand.IntN(3) == 0 {
		p.end += part(c, 3*o.ttl)
	}
	if o.empties && c.Rand.IntN(emptyOneIn) == 0 {
		p.wants, p.end, p.closes, p.listed = 0, c.Now, true, true
	}
	if o.races && c.Rand.IntN(calmOneIn) > 0 {
		p.wants, p.end, p.closes, p.races = 1, c.Now, true, true
	}
	o.plans = append(slices.Clip(o.plans), p)
	return do(c, sessions.Open, p.key, map[string]any{"session": p.name, "ttl_ns": int64(o.ttl)}), o
}

// act returns an operation in session i.
func (o operations) act(c generator.Context, i int, f string) (generator.Step, generator.Generator) {
	o.plans = slices.Clone(o.plans)
	p := &o.plans[i]
	p.moved = (p.moved || p.worker != c.Worker) && f != sessions.List && f != sessions.Move
	p.worker, p.busy, p.invoked, p.listed = c.Worker, true, c.Now, p.listed || f == sessions.List
	value := map[string]any{"session": p.name}
	if f == sessions.Create {
		p.entries++
		value["entry"] = fmt.Sprint(p.name, ".", p.entries)
	}
	if f == sessions.Close && p.races {
		value[sessions.Racing] = p.racingNames()
	}
	return do(c, f, p.key, value), o
}

// Update implements generator.Generator.
func (o operations) Update(c generator.Context, e history.Event) generator.Generator {
	i := slices.IndexFunc(o.plans, func(p plan) bool { return p.busy && p.worker == c.Worker })
	if e.Type == history.Invoke || i < 0 {
		return o
	}
	o.plans = slices.Clone(o.plans)
	p, ok := &o.plans[i], e.Type == history.OK
	if e.Observed != nil || e.F == sessions.Close || e.F == sessions.Open && !ok || c.Now >= p.end && !p.closes && p.listed {
		o.plans = slices.Delete(o.plans, i, i+1)
		return o
	}
	if ok && (e.F == sessions.Open || e.F == sessions.Renew) {
		p.renewed = p.invoked
	}
	p.busy, p.due = false, min(c.Now+part(c, o.ttl/actEvery), max(c.Now, p.renewed+o.ttl/renewEvery))
	if p.races {
		p.due = c.Now
	}
	// Right after a write, other nodes are most likely to lag behind.
	if !ok || c.Rand.IntN(8) == 0 || e.F == sessions.Create && c.Rand.IntN(2) == 0 {
		p.worker, p.moved, p.due = c.Rand.IntN(c.Workers), true, c.Now
	}
	if !ok {
		p.due += o.ttl / listEvery
	}
	return o
}

// final abandons all sessions, and waits until every node lists no entries. First it opens one more
// session, whose expiry shows that the system expires sessions at all.
// With a register, the workers also use sessions while they wait, and again when all have ended.
func final(keys []string, ttl, patience time.Duration, r *register) generator.Generator {
	if len(keys) == 0 {
		return generator.None()
	}
	opening, waiting := youngest{key: keys[0], ttl: ttl, moves: r != nil && r.moves}, draining{keys: keys, pause: ttl / 10, patience: patience}
	if r == nil {
		return generator.Phases(opening, waiting)
	}
	return generator.Phases(opening, using{others: waiting, register: r}, r.lastRound())
}

// youngest makes worker 0 open a session and create an entry. If sessions can be moved, worker 1 then
// moves it, since faults may have kept all earlier moves from testing anything.
type youngest struct {
	key   string
	ttl   time.Duration
	moves bool
	tries int
	stage int // 0 before the session is open, 1 before it has an entry, 2 before it has moved, then 3
}

const maxTries = 10

// Next implements generator.Generator.
func (y youngest) Next(c generator.Context) (generator.Step, generator.Generator) {
	name := fmt.Sprint("last", y.tries)
	lastWorker, lastStage := 0, 1
	if y.moves && c.Workers > 1 {
		lastWorker, lastStage = 1, 2
	}
	switch mover := c.Worker == 1; {
	case c.Worker > lastWorker || y.stage > lastStage || y.tries == maxTries:
		return generator.Step{}, y
	case mover != (y.stage == 2):
		return generator.Step{Kind: generator.Wait}, y
	case mover:
		return do(c, sessions.Move, y.key, map[string]any{"session": name}), y
	case y.stage == 0:
		return do(c, sessions.Open, y.key, map[string]any{"session": name, "ttl_ns": int64(y.ttl)}), y
	}
	return do(c, sessions.Create, y.key, map[string]any{"session": name, "entry": name + ".1"}), y
}

// Update implements generator.Generator.
func (y youngest) Update(_ generator.Context, e history.Event) generator.Generator {
	if e.Type == history.OK {
		y.stage++
	} else if e.Type != history.Invoke {
		y.stage, y.tries = 0, y.tries+1
	}
	return y
}

// draining makes one worker at each node list the keys in turn, until they are empty.
type draining struct {
	keys            []string
	pause, patience time.Duration
	giveUp          time.Duration
	workers         []drain
}

type drain struct {
	left []string // the keys that were not empty yet
	due  time.Duration
}

// Next implements generator.Generator.
func (d draining) Next(c generator.Context) (generator.Step, generator.Generator) {
	if d.workers == nil {
		d.giveUp, d.workers = c.Now+d.patience, slices.Repeat([]drain{{left: d.keys}}, max(1, c.Nodes))
	}
	if c.Worker >= len(d.workers) || len(d.workers[c.Worker].left) == 0 || c.Now >= d.giveUp {
		return generator.Step{}, d
	}
	w := d.workers[c.Worker]
	if c.Now < w.due {
		return generator.Step{Kind: generator.Wait, At: w.due}, d
	}
	return do(c, sessions.List, w.left[0], map[string]any{"current": true}), d
}

// Update implements generator.Generator.
func (d draining) Update(c generator.Context, e history.Event) generator.Generator {
	if e.Type == history.Invoke || c.Worker >= len(d.workers) {
		return d
	}
	d.workers = slices.Clone(d.workers)
	w := &d.workers[c.Worker]
	w.left = w.left[1:]
	v, _ := e.Value.(map[string]any)
	if entries, _ := v["entries"].(map[string]any); e.Type != history.OK || len(entries) > 0 {
		w.left, w.due = append(slices.Clip(w.left), e.Key), c.Now+d.pause
	}
	return d
}
