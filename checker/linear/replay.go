package linear

// replay checks that an order is legal: it contains every operation of problem.must exactly once,
// it respects real time, and in this order the model gives the recorded results. It double-checks
// every order that the search finds.
func replay(p *problem, order []int32) bool {
	n := len(p.must)
	s := p.m.Init()
	placed := make([]bool, n)
	left := n
	latest := int64(-1 << 62) // the latest invocation of the operations so far
	for _, k := range order {
		var e entry
		if int(k) < n {
			if placed[k] {
				return false
			}
			placed[k] = true
			left--
			e = p.must[k]
		} else {
			e = p.may[int(k)-n]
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
