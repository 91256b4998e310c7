package orders

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/faultline-dev/faultline/checker"
)

// No way to search is the best for all histories. So when the main search stalls, other searches take turns with it, and
// the first verdict counts. Only one search runs at a time, so the model is never called concurrently. Turns are measured
// in work instead of time, so that a history always gets the same witness.

// A strategy is a way to search.
type strategy uint8

const (
	// diving is the main search. It is the fastest way to find a legal order.
	diving strategy = iota
	// tracing is the dive of trace.go. It finds a legal order if many calls overlap.
	tracing
	// sweeping tries all orders level by level. It refutes a history with a few unknown outcomes.
	sweeping
	// merging is the cheaper proof of merge.go. It refutes a history with many unknown outcomes.
	merging
	// askingPorcupine makes sure that we decide whatever Porcupine decides.
	askingPorcupine
)

// These amounts of work are roughly in proportion to the time that they take with a simple model.
const (
	lookupWork, equalWork, stepWork = 1, 8, 16
	// turnWork is a turn of the main search, which is under a millisecond.
	turnWork = 2048 * stepWork
	// leaderTurns gives the leading sweep about half of all work, since a search that stays stuck mostly has a wrong history.
	leaderTurns = 3
)

// A race is all searches for one problem.
type race struct {
	problem Problem
	stop    func() error
	// bytes limits the memory of all runners together.
	bytes int64
	turn  int
	main  runner
	// rivals is nil until the main search has stalled, and then has the other searches that have not ended.
	rivals []*runner
	// paused gets a signal when the turn of a rival ends.
	paused chan struct{}
	// winner is the first result with a verdict. Of the others, longest is the one with the longest order.
	winner, longest Result
	isOver          bool
	// hasOptional is set if the main search has any optional call.
	hasOptional bool
}

// A runner is one search of a race.
type runner struct {
	race     *race
	strategy strategy
	// credit is the work that the search may do before its turn ends.
	credit int
	// bytes is the search's memory, and level is how far it has come.
	bytes    int64
	level    int32
	resume   chan struct{}
	hasEnded bool
}

var (
	errOver    = errors.New("another search has ended the race")
	errNoProof = errors.New("this way to search has proved nothing")
)

// decide returns the first verdict of any search, or else the result of the one that has come furthest.
func decide(ctx context.Context, p Problem, bytes int64) Result {
	r := &race{problem: p, stop: ctx.Err, bytes: bytes, turn: cmp.Or(p.turn, turnWork)}
	r.main = runner{race: r, strategy: p.strategy, credit: r.turn}
	r.run()
	if r.winner.Verdict == checker.Unknown {
		r.longest.Err = cmp.Or(context.Cause(ctx), r.longest.Err)
		return r.longest
	}
	merged, actual := r.winner.deadEnd, r.longest.deadEnd
	if merged != nil && merged.IsMerged && actual != nil && actual.Culprit == merged.Culprit {
		actual.HasOtherStarts, r.winner.deadEnd = true, actual // a real order makes the better witness
	}
	return r.winner
}

// run returns when all searches have ended. The rivals go on if the main search has reached a limit.
func (r *race) run() {
	defer func() {
		r.isOver = true
		for _, rival := range r.rivals {
			rival.takeTurn()
		}
	}()
	r.main.compete()
	for r.main.bytes = 0; !r.isOver && r.stop() == nil && (r.rivals == nil || len(r.rivals) > 0); {
		r.round()
	}
}

// round gives each rival a turn.
func (r *race) round() {
	if r.rivals == nil {
		r.start()
	}
	var leader *runner // the rival that will probably end first: a trace that is beyond the dive, or the furthest sweep
	for _, rival := range r.rivals {
		if (rival.isSweep() || rival.level > r.main.level) && (leader == nil || rival.level > leader.level) {
			leader = rival
		}
	}
	for _, rival := range r.rivals {
		rival.credit += r.turn / 2
		if rival == leader {
			rival.credit += leaderTurns * r.turn
		}
		if rival.credit > 0 && !r.isOver {
			rival.takeTurn()
		}
	}
	r.rivals = slices.DeleteFunc(r.rivals, func(rival *runner) bool { return rival.hasEnded })
}

func (r *race) start() {
	r.rivals, r.paused = []*runner{}, make(chan struct{})
	strategies := []strategy{tracing, askingPorcupine}
	switch {
	case r.problem.isAlone:
		return
	case r.hasOptional: // otherwise the main search soon sweeps by itself
		strategies = append(strategies, merging, sweeping)
	}
	for _, s := range strategies {
		rival := &runner{race: r, strategy: s, resume: make(chan struct{})}
		r.rivals = append(r.rivals, rival)
		go rival.runRival()
	}
}

func (r *runner) isSweep() bool { return r.strategy == sweeping || r.strategy == merging }

func (r *runner) takeTurn() {
	r.resume <- struct{}{}
	<-r.race.paused
}

// runRival is the goroutine of a rival. The rival gives up if the model panics, because merged orders can reach a state
// that the model need not expect.
func (r *runner) runRival() {
	defer func() {
		_ = recover()
		r.hasEnded = true
		r.race.paused <- struct{}{}
	}()
	if <-r.resume; !r.race.isOver {
		r.compete()
	}
}

// compete searches, and hands in the result.
func (r *runner) compete() {
	switch race, result := r.race, r.search(); {
	case result.Verdict != checker.Unknown && !race.isOver:
		race.winner, race.isOver = result, true
	case race.longest.Err == nil && r == &race.main, r.strategy != merging && result.Passed > race.longest.Passed:
		race.longest = result
	}
}

// proceed lets the other searches run if the turn is used up. It returns an error if the search must end.
func (r *runner) proceed() error {
	switch race := r.race; {
	case r.credit >= 0 || race.isOver:
	case r == &race.main:
		for ; r.credit < 0 && !race.isOver && race.stop() == nil; r.credit += race.turn {
			race.round()
		}
	default:
		race.paused <- struct{}{}
		<-r.resume
	}
	if r.race.isOver {
		return errOver
	}
	return r.race.stop()
}

// advanced notes that the search has reached a new level. It earns work with that, so it keeps its turn while it makes
// good progress. It can save only about as much as another search would need to catch up.
func (r *runner) advanced(level int32, slots int) {
	const stepsPerSlot, savedStepsPerLevel = 16, 4
	r.level = level
	most := r.race.turn + savedStepsPerLevel*stepWork*int(level)
	r.credit = max(r.credit, min(r.credit+stepsPerSlot*stepWork*slots, most))
}

// uses notes the memory of the search. If all searches together need too much, the largest gets ErrMemory.
func (r *runner) uses(bytes int64) error {
	r.bytes = bytes
	sum, largest := r.race.main.bytes, r.race.main.bytes
	for _, rival := range r.race.rivals {
		sum, largest = sum+rival.bytes, max(largest, rival.bytes)
	}
	if sum > r.race.bytes && bytes == largest {
		return ErrMemory
	}
	return nil
}
