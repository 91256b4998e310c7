package linear

// replay checks that an order is legal: it contains every operation of problem.must exactly once
// and those of problem.may at most once, it respects real time, and in this order the model gives
// the recorded results. It double-checks every order that a search finds.
func replay(p *problem, order []int32) bool {
	n := len(p.must)
	s := p.m.Init()
	placed := make([]bool, n+len(p.may))
	left := n
	latest := int64(-1 << 62) // the latest invocation of the operations so far
	for _, k := range order {
		if placed[k] {
			return false
		}
		placed[k] = true
		var e *entry
		if int(k) < n {
			left--
			e = &p.must[k]
		} else {
			e = &p.may[int(k)-n]
		}
		if e.ret < latest {
			return false
		}
		latest = max(latest, e.inv)
		to, ok := p.m.Step(s, e.op)
		if !ok {
			return false
		}
		s = to
	}
	return left == 0
}
