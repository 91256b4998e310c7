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
	// Files has the files that lose something.
	Files []Loss
	Stale map[ID][]Stale
}

// LoseUnsynced returns the cut that loses the most on a real file system, which is XFS.
func (r *Recording) LoseUnsynced() Cut {
	x := r.index()
	return x.cut(x.allLost(len(r.Ops), XFS))
}

// otherTears is the share of torn cuts that tear more than the last writes.
const otherTears = 1.0 / 3

// Torn returns a cut that keeps a part of what is unsynced. Usually it is TearLastWrites, and otherwise
// one of the states of ext4 and XFS at the last crash point.
func (r *Recording) Torn(rng *rand.Rand) Cut {
	if rng.Float64() < otherTears {
		if plans := r.partialPlans(); len(plans) > 0 {
			return r.index().cut(plans[rng.IntN(len(plans))])
		}
	}
	return r.TearLastWrites(rng)
}

// TearLastWrites returns a cut that ends each file's last unsynced write between two sectors, or loses it
// if it lies within one.
func (r *Recording) TearLastWrites(rng *rand.Rand) Cut {
	x, at := r.index(), len(r.Ops)
	c := x.cut(plan{rules: XFS, journal: at, data: at})
	for _, id := range slices.Sorted(maps.Keys(x.files)) {
		f := x.files[id]
		last := lastBefore(f.writes.at, at)
		if last < x.durable(f, at, XFS, at) {
			continue
		}
		l := Loss{File: id, Kept: last}
		if first, n := x.span([]int{last}, x.sizeAt(f, at)).boundaries(SectorSize); n > 0 {
			l = x.sectorTear(last, (first+rng.Int64N(n))*SectorSize).Loss
		}
		c.Files = append(c.Files, l)
	}
	return c
}

// partialPlans returns the plans of the last crash point that keep some unsynced changes and lose others.
func (r *Recording) partialPlans() (plans []plan) {
	s := r.sweep()
	for s.advance(); s.at < len(r.Ops); s.advance() {
		s.at++
	}
	s.list(true)
	for _, state := range s.states {
		if state.rules != Kill && state.Need != POSIX && state.drops == dropsNone && state.data > 0 {
			plans = append(plans, state.plan)
		}
	}
	return plans
}

func (x *index) cut(p plan) Cut {
	at := len(x.ops)
	c := Cut{Journal: p.journal, Stale: map[ID][]Stale{}}
	for _, id := range slices.Sorted(maps.Keys(x.files)) {
		f := x.files[id]
		if l := x.loss(f, at, p); lastBefore(f.changes, at) >= l.Kept {
			c.Files = append(c.Files, l)
		}
		if pages := x.stale(f, at); len(pages) > 0 {
			c.Stale[id] = pages
		}
	}
	return c
}
