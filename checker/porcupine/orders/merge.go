package orders

// With n unknown outcomes, up to 2ⁿ orders can have the same done calls and the same state, and differ only in which
// optional calls they have used. The strategy `merging` sweeps with one visit for all of these orders. That visit has
// used only the optional calls that each of the orders has used, and counts as few optional calls as any of them.
//
// Whatever can follow one of the orders can follow the merged visit too. So if no merged visit passes a return, no order
// does, and the history is wrong. If a merged visit reaches the end, that proves nothing.

// merge widens a visit, so that it also covers another one with the same done calls and state.
func (v *visit[S]) merge(other *visit[S]) {
	v.idle = union(&v.idle, &other.idle)
	v.used = v.used.intersection(other.used)
	v.usedCount = min(v.usedCount, other.usedCount)
}
