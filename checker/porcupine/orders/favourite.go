package orders

// In each round of a race, the search with the best prospects gets a long time slice, and each other search a short one.
// The prospects are only a guess, so no search is ever left out.

const (
	// favouriteTurns is how many short time slices make a long one. With five searches, the favourite gets 60 % of the work, and
	// each other search gets 10 %.
	favouriteTurns = 6
	// A dive that has overcome a stall will probably overcome another one that is up to stallGrowth times as long.
	stallGrowth = 2
	// hopelessWork takes about a minute with a simple model, which is the default limit on time.
	hopelessWork = 1 << 32
)

// A headway records how far a search has come, and how hard that was.
type headway struct {
	// furthest is the highest level so far.
	furthest int32
	// stall is the work that the search was granted since it reached that level. longestStall is the most that it has
	// ever needed for one level.
	stall, longestStall int64
}

func (h *headway) reach(level int32) {
	if level > h.furthest {
		h.furthest = level
		h.longestStall = max(h.longestStall, h.stall)
		h.stall = 0
	}
}

// favourite returns the search with the best prospects. That is the leading dive as long as it gets on. A dive that stays
// stuck mostly has a wrong history, which only a sweep can refute.
func (r *race) favourite() *runner {
	leader := &r.main
	if trace := r.rival(tracing); trace != nil && trace.furthest > leader.furthest {
		leader = trace
	}
	if leader.stall <= stallGrowth*leader.longestStall {
		return leader
	}
	for _, s := range []strategy{merging, sweeping} {
		if sweep := r.rival(s); sweep != nil && sweep.canRefute(leader.furthest) {
			return sweep
		}
	}
	return leader
}

// rival returns the secondary search with this strategy, or nil if that search has not begun or has ended.
func (r *race) rival(s strategy) *runner {
	for _, rival := range r.rivals {
		if rival.strategy == s {
			return rival
		}
	}
	return nil
}

// canRefute reports whether a sweep may show in time that no order passes a level.
func (r *runner) canRefute(level int32) bool {
	if r.strategy == merging && r.race.hasMerged && r.furthest > level { // merged orders have passed it
		return false
	}
	levelsLeft := int64(level - r.furthest)
	return levelsLeft*r.stall < hopelessWork
}

// grant gives a search the work for its next time slice.
func (r *runner) grant(favourite *runner) {
	work := r.race.turn / 2
	if r == favourite {
		work *= favouriteTurns
	}
	r.credit += work
	r.stall += int64(work)
}
