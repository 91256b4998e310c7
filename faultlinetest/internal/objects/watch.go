package objects

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// This file adds a few keys that are used like a program's settings: one worker polls each, and others seldom write it.
// An ordinary key is replaced within a second of a fault, and its workers wait for their writes. So it could not show
// that a client which is cut off serves a cached value for too long.

const (
	// watchFrom leaves the beginning of the run to one client alone.
	watchFrom = time.Second
	// pollPause is far below the time by which a client may overstay a lease.
	pollPause = 20 * time.Millisecond
	// writePause lets a client cache the value between two writes.
	writePause = 300 * time.Millisecond
	// errorPause is the least time from the start of a failed write to the next one.
	errorPause = time.Second
	// After someUnknown unknown outcomes, a key is replaced as soon as it works again. mostUnknown outlast the longest fault.
	someUnknown, mostUnknown = 4, 20
	// kindDraws is enough to draw a kind of operation that has a share of a tenth.
	kindDraws = 50

	watchedPrefix = "kw"
)

func isWatched(key string) bool { return strings.HasPrefix(ownKey(key), watchedPrefix) }

// A watch is the state of one such key.
type watch struct {
	key    string
	poller int
	// unknown counts the writes with an unknown outcome, and successes those that have succeeded since the last error.
	unknown, successes int
	// nextWrite is history.Forever while a write is in progress, which has begun at lastWrite.
	nextPoll, nextWrite, lastWrite time.Duration
}

// watching is a generator that adds the operations of these keys to those of the others. It never changes in place.
type watching struct {
	object  *Object
	rest    generator.Generator
	nodes   layout
	watches []watch
}

// withWatches returns a generator in which some of the workers poll.
func (o *Object) withWatches(rest generator.Generator, nodes layout, workers int) generator.Generator {
	w := watching{object: o, rest: rest, nodes: nodes}
	for worker := range workers {
		if nodes.polls(worker) {
			w.watches = append(w.watches, watch{key: watchedPrefix + strconv.Itoa(worker), poller: worker})
		}
	}
	return w
}

// Next implements generator.Generator. A worker that cannot draw the needed kind of operation performs an ordinary one.
func (w watching) Next(c generator.Context) (generator.Step, generator.Generator) {
	polled := slices.IndexFunc(w.watches, func(x watch) bool { return x.poller == c.Worker })
	// A write at the poller's own node would be cut off with the poller, and could not show that it serves an old value.
	isElsewhere := func(x watch) bool { return w.nodes == 1 || x.poller%int(w.nodes) != c.Worker%int(w.nodes) }
	due := slices.IndexFunc(w.watches, func(x watch) bool { return x.nextWrite <= c.Now && isElsewhere(x) })
	var op history.Event
	var found bool
	switch {
	case c.Now < watchFrom:
	case polled >= 0 && c.Now < w.watches[polled].nextPoll:
		return generator.Step{Kind: generator.Wait, At: w.watches[polled].nextPoll}, w
	case polled >= 0:
		op, found = w.draw(c, w.watches[polled].key, true)
	case due >= 0:
		op, found = w.draw(c, w.watches[due].key, false)
	}
	if found {
		return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, w
	}
	step, rest := w.rest.Next(c)
	w.rest = rest
	return step, w
}

func (w watching) draw(c generator.Context, key string, isRead bool) (_ history.Event, found bool) {
	for range kindDraws {
		if input := w.object.inputs.draw(c.Rand, c.Worker, key); w.object.Reads(input) == isRead {
			return w.object.invocation(input, key), true
		}
	}
	return history.Event{}, false
}

// Update implements generator.Generator.
func (w watching) Update(c generator.Context, e history.Event) generator.Generator {
	if !isWatched(e.Key) {
		w.rest = w.rest.Update(c, e)
		return w
	}
	i := slices.IndexFunc(w.watches, func(x watch) bool { return x.key == e.Key })
	if i < 0 { // the key has been replaced
		return w
	}
	w.watches = slices.Clone(w.watches)
	switch x := &w.watches[i]; {
	case e.F == queryName:
		x.nextPoll = c.Now + pollPause
	case e.Type == history.Invoke:
		x.nextWrite, x.lastWrite = history.Forever, c.Now
	default:
		x.finishWrite(e)
	}
	return w
}

// finishWrite plans the next write. It replaces the key if its search would get too long, but never right after an
// outage, when the poller may still serve an old value.
func (x *watch) finishWrite(done history.Event) {
	x.nextWrite, x.successes = done.Time+writePause, x.successes+1
	if done.Type != history.OK {
		x.nextWrite, x.successes = x.lastWrite+errorPause, 0
	}
	if done.Type == history.Info {
		x.unknown++
	}
	const settled = 3 // successes in a row, which take about a second
	if x.unknown >= mostUnknown || x.unknown >= someUnknown && x.successes >= settled {
		x.key, x.unknown = x.key+"x", 0
	}
}
