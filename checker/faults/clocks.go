package faults

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// Clock is one measurement of a node's clock.
type Clock struct {
	Node  string
	At    time.Duration
	Ahead time.Duration // compared with the harness's clock; negative if the node's clock is behind
}

// clocks adds the clock offsets that an event recorded.
func (s *Span) clocks(at time.Duration, evidence any) {
	e, _ := evidence.(map[string]any)
	add := func(at time.Duration, offsets any) {
		ms, ok := offsets.(map[string]any)
		if !ok {
			return
		}
		for _, node := range slices.Sorted(maps.Keys(ms)) {
			switch v := ms[node].(type) {
			case float64:
				s.Clocks = append(s.Clocks, Clock{node, at, time.Duration(v * float64(time.Millisecond))})
			case int64:
				s.Clocks = append(s.Clocks, Clock{node, at, time.Duration(v) * time.Millisecond})
			}
		}
	}
	add(s.reverting, e["offset_ms_before_heal"])
	add(at, e["offset_ms"])
}

// Offsets returns the lowest and the highest offset of the clocks that the fault changed: behind is
// 0 or less, ahead is 0 or more. measured is false if the offsets are unknown.
func (s Span) Offsets() (behind, ahead time.Duration, measured bool) {
	drifts, missing := s.field("form") == "drift", false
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
func (s Span) Lasts() bool { return s.field("lasts") == "true" }

// Skipped reports whether the fault changed nothing, because it found no suitable target.
func (s Span) Skipped() bool {
	gone, _ := s.Gone.(map[string]any)
	return gone["skipped"] != nil
}

// field returns the named field of s.Evidence as a string.
func (s Span) field(name string) string {
	e, _ := s.Evidence.(map[string]any)
	return fmt.Sprint(e[name])
}
