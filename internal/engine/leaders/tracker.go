package leaders

import "slices"

// A Tracker counts fail-overs in a series of views. A fail-over is a node that leads a known group, and did not at
// its previous answer. So neither a node that returns from a fault nor the first leader of a new group counts.
type Tracker struct {
	latest    View // the latest answer of each node
	groups    map[string]bool
	possible  bool // some view had a leader and a follower
	failovers int
}

// NewTracker returns a tracker that has seen no view.
func NewTracker() *Tracker { return &Tracker{latest: View{}, groups: map[string]bool{}} }

// See adds the next view.
func (t *Tracker) See(v View) {
	for node, now := range v {
		before, answered := t.latest[node]
		isNew := func(group string) bool { return t.groups[group] && !slices.Contains(before.Groups, group) }
		if answered && slices.ContainsFunc(now.Groups, isNew) {
			t.failovers++
		}
	}
	for node, now := range v {
		t.latest[node] = now
		t.possible = t.possible || v.Replaceable(node)
		for _, group := range now.Groups {
			t.groups[group] = true
		}
	}
}

// Failovers returns the number of fail-overs so far. known is false if no view has shown a leader and a follower,
// as in a system whose nodes all accept writes.
func (t *Tracker) Failovers() (n int, known bool) { return t.failovers, t.possible }
