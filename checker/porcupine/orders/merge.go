package orders

// With n unknown outcomes, up to 2ⁿ orders can have the same done calls and the same state, and differ only in which
// optional calls they have used. The strategy `merging` sweeps with one visit for all of these orders. That visit has
// used only the optional calls that each of the orders has used, and counts as few optional calls as any of them.
//
// Whatever can follow one of the orders can follow the merged visit too. So if no merged visit passes a return, no order
// does, and the history is wrong. If a merged visit reaches the end, that proves nothing.

// merge widens a visit, so that it also covers another one with the same done calls and state.
func (m *visited[S]) merge(v, other *visit[S]) {
	for i := range len(v.idle) {
		v.idle[i] |= other.idle[i]
	}
	v.used, v.usedCount = v.used.intersection(other.used), min(v.usedCount, other.usedCount)
	if race := m.runner.race; !race.hasMerged { // until now, this sweep has been exact
		race.hasMerged = true
		race.admit(sweeping)
	}
}
