package orders

import (
	"errors"
	"slices"

	"github.com/faultline-dev/faultline/checker"
)

// No way to search is the best for all histories. So when the main search stalls, secondary searches alternate with it, and
// the first verdict counts. Only one search runs at a time, so the model is never called concurrently. A time slice is
// measured in work instead of seconds, so that the verdict does not depend on how the machine schedules the searches.

// A strategy is a way to search.
type strategy uint8

const (
	diving          strategy = iota // the main search, which finds most legal orders at once
	tracing                         // finds a legal order if many calls overlap; see trace.go
	merging                         // refutes a history with many unknown outcomes; see merge.go
	sweeping                        // tries all orders level by level, and refutes what merged orders let pass
	askingPorcupine                 // makes sure that we accept whatever Porcupine accepts
)

// These amounts of work are roughly in proportion to their times with a simple model. A usual time slice takes under a millisecond.
const lookupWork, equalWork, stepWork, turnWork = 1, 8, 16, 1 << 15

var errNoVerdict = errors.New("this search has ended without a verdict")

// A race is all searches for one problem.
type race struct {
	Problem

	stop func() error
	// bytes limits the memory of all runners together.
	bytes int64
	main  runner
	// rivals has the secondary searches, and is nil until the main search has stalled. Each sends to `paused` when its time slice ends.
	rivals []*runner
	paused chan struct{}
	// winner is the first result with a verdict. Of the other results, longest has the longest real order.
	winner, longest   Result
	isOver, hasMerged bool
}

// A runner is one search of a race.
type runner struct {
	headway

	race     *race
	strategy strategy
	// credit is the work that the search may do before its time slice ends, and bytes is its memory.
	credit   int
	bytes    int64
	level    int32
	resume   chan struct{}
	hasEnded bool
}

// run returns when all searches have ended. The secondary searches go on if the main search has reached a limit.
func (r *race) run() {
	defer func() {
		for r.isOver = true; len(r.rivals) > 0; {
			r.round()
		}
	}()
	r.main.compete()
	for r.main.bytes = 0; !r.isOver && r.stop() == nil && (r.rivals == nil || len(r.rivals) > 0); {
		r.round()
	}
}

// round gives each secondary search a time slice, and grants the main search its next slice.
func (r *race) round() {
	if r.rivals == nil {
		r.rivals, r.paused = []*runner{}, make(chan struct{})
		r.admit(tracing, merging, askingPorcupine)
	}
	favourite := r.favourite()
	r.main.grant(favourite)
	for _, rival := range r.rivals {
		rival.grant(favourite)
		if rival.credit > 0 || r.isOver {
			rival.resume <- struct{}{}
			<-r.paused
		}
	}
	r.rivals = slices.DeleteFunc(r.rivals, func(rival *runner) bool { return rival.hasEnded })
}

// admit starts secondary searches. Such a search gives up if the model panics, since merged orders can reach unexpected states.
func (r *race) admit(strategies ...strategy) {
	for i := 0; i < len(strategies) && !r.isAlone && r.rivals != nil; i++ {
		rival := &runner{race: r, strategy: strategies[i], resume: make(chan struct{})}
		r.rivals = append(r.rivals, rival)
		go func() {
			defer func() {
				_, rival.hasEnded = recover(), true
				r.paused <- struct{}{}
			}()
			if <-rival.resume; !r.isOver {
				rival.compete()
			}
		}()
	}
}

func (r *runner) isSweep() bool { return r.strategy == sweeping || r.strategy == merging }

// compete searches, and hands in the result.
func (r *runner) compete() {
	race := r.race
	result := race.search(r)
	switch {
	case result.Verdict != checker.Unknown && !race.isOver:
		race.winner, race.isOver = result, true
	case r == &race.main && race.longest.Err == nil, r.strategy != merging && result.Passed > race.longest.Passed:
		race.longest = result
	}
}

// proceed lets the other searches run if the time slice is used up. It returns an error if the search must end.
func (r *runner) proceed() error {
	race := r.race
	for r.credit < 0 && !race.isOver && race.stop() == nil {
		if r == &race.main {
			race.round()
		} else {
			race.paused <- struct{}{}
			<-r.resume
		}
	}
	if race.isOver {
		return errNoVerdict
	}
	return race.stop()
}

// advanced notes that the search has reached a new level. It earns work with that, so it goes on running while it makes
// good progress. It can save only about as much as another search would need to catch up.
func (r *runner) advanced(level int32, slots int) {
	const stepsPerSlot, savedStepsPerLevel = 16, 4
	r.level = level
	r.reach(level)
	if r.strategy == merging || level >= r.race.main.level { // the others only repeat the main search so far
		most := r.race.turn + savedStepsPerLevel*stepWork*int(level)
		r.credit = max(r.credit, min(r.credit+stepsPerSlot*stepWork*slots, most))
	}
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
