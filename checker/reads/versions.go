package reads

import (
	"cmp"
	"slices"

	"github.com/faultline-dev/faultline/history"
)

// countVersions sets Seen.Versions for each stale read. It sorts only the range of writes that these reads have missed.
func (t *table) countVersions(h *history.History) {
	from, until := len(t.writes), 0
	for n, s := range t.seen {
		if s.verdict == stale {
			from = min(from, int(t.newer[n]))
			until = max(until, int(s.Newest)+1)
		}
	}
	if from >= until {
		return
	}
	writes := t.writes[from:until]
	pending := make([]int, len(writes)) // sorted by the time when they had certainly taken effect
	for n := range pending {
		pending[n] = n
	}
	slices.SortFunc(pending, func(a, b int) int { return cmp.Compare(writes[a].sure, writes[b].sure) })
	done := make(fenwick, len(writes)+1)
	for n := range t.seen {
		s := &t.seen[n]
		if s.verdict != stale {
			continue
		}
		for len(pending) > 0 && writes[pending[0]].sure < h.Invoke(int(s.Op)) {
			done.add(pending[0])
			pending = pending[1:]
		}
		s.Versions = done.countFrom(int(t.newer[n]) - from)
	}
}

// fenwick is a Fenwick tree over writes. For any suffix of the writes, it counts those that have taken effect.
type fenwick []int32

// add records that the write with the given index has taken effect.
func (f fenwick) add(place int) {
	for i := len(f) - 1 - place; i < len(f); i += i & -i {
		f[i]++
	}
}

// countFrom returns how many writes were added at or after the given index.
func (f fenwick) countFrom(place int) (n int32) {
	for i := len(f) - 1 - place; i > 0; i -= i & -i {
		n += f[i]
	}
	return n
}
