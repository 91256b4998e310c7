package crashfs

import (
	"maps"
	"math/rand/v2"
	"slices"
)

// Cut says what survives a power cut after the last operation. A running file system uses it to undo
// its recent changes. So it needs neither the Base nor the Data of the recording.
type Cut struct {
	// Journal is the position before which the operations other than writes survive.
	Journal int
	// Dropped has the positions of earlier changes of folders that are lost too.
	Dropped map[int]bool
	// Files has the files that lose something.
	Files []Loss
	Stale map[ID][]Stale
	// Need is the mildest file system that can leave this cut.
	Need Need
}

// LoseUnsynced returns the cut that loses the most on a real file system, which is XFS.
func (r *Recording) LoseUnsynced() Cut {
	x := r.index()
	return x.cut(x.allLost(len(r.Ops), XFS))
}

// LoseUnsyncedNames is like LoseUnsynced, but also loses each change of a folder that no sync of that folder has covered.
func (r *Recording) LoseUnsyncedNames() Cut {
	x, at := r.index(), len(r.Ops)
	p := x.allLost(at, XFS)
	p.drops = dropsAll
	c := x.cut(p)
	c.Dropped = x.dropped(at, p)
	if len(c.Dropped) > 0 {
		c.Need = POSIX
	}
	return c
}

// otherTears is the share of torn cuts that tear more than the last writes.
const otherTears = 1.0 / 3

// Torn returns a cut that keeps a part of what is unsynced. Usually it is TearLastWrites, and otherwise
// one of the states of ext4 and XFS at the last crash point.
func (r *Recording) Torn(rng *rand.Rand, worst Need) Cut {
	if rng.Float64() < otherTears {
		if plans := r.partialPlans(); len(plans) > 0 {
			return r.index().cut(plans[rng.IntN(len(plans))])
		}
	}
	return r.TearLastWrites(rng, worst)
}

// TearLastWrites returns a cut that tears each file's last unsynced write, or loses it if it cannot tear.
// An overwrite tears between two sectors. Other writes tear between two pages, unless worst is POSIX.
func (r *Recording) TearLastWrites(rng *rand.Rand, worst Need) Cut {
	x, at := r.index(), len(r.Ops)
	c := x.cut(plan{rules: XFS, journal: at, data: at})
	for _, id := range slices.Sorted(maps.Keys(x.files)) {
		f := x.files[id]
		last := lastBefore(f.writes.at, at)
		if last < x.durable(f, at, XFS, at) {
			continue
		}
		chosen := tear{Loss: Loss{File: id, Kept: last}}
		if tears := x.sectorTears(f, last, worst); len(tears) > 0 {
			chosen = tears[rng.IntN(len(tears))]
		}
		c.Files = append(c.Files, chosen.Loss)
		if chosen.onlyPOSIX && f.removed == never {
			c.Need = POSIX
		}
	}
	if !x.ext4Leaves(c) {
		c.Need = max(c.Need, XFS)
	}
	return c
}

// sectorTears returns all tears of the write at position i that need at most `worst`.
func (x *index) sectorTears(f *file, i int, worst Need) (tears []tear) {
	first, n := x.span([]int{i}, x.sizeAt(f, len(x.ops))).boundaries(SectorSize)
	for sector := first; sector < first+n; sector++ {
		t := x.sectorTear(i, sector*SectorSize)
		if !t.onlyPOSIX || worst == POSIX {
			tears = append(tears, t)
		}
	}
	return tears
}

// partialPlans returns the plans of the last crash point that keep some unsynced changes and lose others.
func (r *Recording) partialPlans() (plans []plan) {
	s := r.sweep()
	for s.advance(); s.at < len(r.Ops); s.advance() {
		s.at++
	}
	s.list(true)
	for _, state := range s.states {
		// A running file system can only undo changes, so it cannot keep the zeros of a lost truncation.
		undoable := state.drops == dropsNone && state.except.To <= state.except.Size
		if state.rules != Kill && state.Need != POSIX && undoable && state.data > 0 {
			plans = append(plans, state.plan)
		}
	}
	return plans
}

func (x *index) cut(p plan) Cut {
	at := len(x.ops)
	c := Cut{Journal: p.journal, Stale: map[ID][]Stale{}, Need: Ext4}
	for _, id := range slices.Sorted(maps.Keys(x.files)) {
		f := x.files[id]
		if l := x.loss(f, at, p); lastBefore(f.changes, at) >= l.Kept {
			c.Files = append(c.Files, l)
		}
		if pages := x.stale(f, at); len(pages) > 0 {
			c.Stale[id] = pages
		}
	}
	if !x.ext4Leaves(c) {
		c.Need = XFS
	}
	return c
}
