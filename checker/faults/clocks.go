package faults

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/history/evidence"
)

// Clock is one measurement of a node's clock.
type Clock struct {
	Node  string
	At    time.Duration
	Ahead time.Duration // compared with the harness's clock; negative if the node's clock is behind
}

func (s *Span) addClocks(at time.Duration, offsets map[string]time.Duration) {
	if len(offsets) == 0 {
		return // as for most events; sorting would allocate
	}
	for _, node := range slices.Sorted(maps.Keys(offsets)) {
		s.Clocks = append(s.Clocks, Clock{node, at, offsets[node]})
	}
}

// Offsets returns the lowest and the highest offset of the clocks that the fault changed: behind is
// 0 or less, ahead is 0 or more. measured is false if the offsets are unknown.
func (s Span) Offsets() (behind, ahead time.Duration, measured bool) {
	drifts, missing := evidence.FactsOf(s.Evidence).Form == "drift", false
	for _, node := range s.Targets {
		of := slices.DeleteFunc(slices.Clone(s.Clocks), func(c Clock) bool { return c.Node != node || s.Ended && c.At > s.reverting })
		if len(of) == 0 || drifts && len(of) < 2 {
			missing = true
			continue
		}
		for _, c := range of {
			behind, ahead = min(behind, c.Ahead), max(ahead, c.Ahead)
		}
		if first, last := of[0], of[len(of)-1]; drifts && last.At > first.At {
			rate := float64(last.Ahead-first.Ahead) / float64(last.At-first.At)
			end := last.Ahead + time.Duration(rate*float64(s.End-last.At)) // the clock continued to drift until the fault was reverted
			behind, ahead = min(behind, end), max(ahead, end)
		}
	}
	if missing { // a node did not respond: assume that its clock was as wrong as the others, in either direction
		behind, ahead = min(behind, -ahead), max(ahead, -behind)
	}
	return behind, ahead, ahead > behind && (!drifts || !missing)
}

// Lasts reports whether the system's clock stays wrong even after the fault was reverted.
func (s Span) Lasts() bool { return evidence.FactsOf(s.Evidence).Lasts }

// Skipped reports whether the fault changed nothing, because it found no suitable target.
func (s Span) Skipped() bool { return evidence.FactsOf(s.Gone).Skipped != nil }

// Skews reports whether the fault made a clock jump, or was measured to make it more than 10 % too fast or too slow.
// Leases allow for less than that.
func (s Span) Skews() bool {
	if !s.Is("clock:drift") {
		return s.Kind() == "clock"
	}
	first := map[string]Clock{}
	return slices.ContainsFunc(s.Clocks, func(c Clock) bool {
		was := cmp.Or(first[c.Node], c)
		first[c.Node] = was
		return (c.Ahead - was.Ahead).Abs() > (c.At-was.At)/10
	})
}
