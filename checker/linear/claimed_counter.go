package linear

import (
	"slices"

	"github.com/faultline-dev/faultline/checker/model"
)

// maxSumSteps limits the work of claimedSums for one counter.
const maxSumSteps = 1 << 20

// claimedSums takes the operations of p.must on a counter, sorted by version. It inserts adds with
// an unknown outcome where a read needs them: the fewest that give the value, each at most once. It
// returns nil if it finds none. Other choices might succeed, so this proves nothing.
func (p *problem) claimedSums(order []int32) []int32 {
	soonest := slices.Repeat([]int64{forever}, len(order)+1) // the earliest return among order[n:]
	for n, i := range slices.Backward(order) {
		soonest[n] = min(soonest[n+1], p.must[i].ret)
	}
	// way is a sequence of adds from p.may, and the state after them.
	type way struct {
		state model.State
		adds  []int
	}
	var claimed []int32
	s, used, steps := p.m.Init(), make([]bool, len(p.may)), 0
	for n, i := range order {
		ways, seen := []way{{state: s}}, map[model.State]bool(nil)
		for ; ; ways = ways[1:] { // breadth first
			if len(ways) == 0 || steps > maxSumSteps {
				return nil
			}
			w := ways[0]
			if to, ok := p.m.Step(w.state, p.must[i].op); ok {
				s = to
				break
			}
			if seen == nil {
				seen = map[model.State]bool{s: true}
			}
			for a, e := range p.may {
				if steps++; used[a] || e.inv > soonest[n] || slices.Contains(w.adds, a) {
					continue
				}
				if to, ok := p.m.Step(w.state, e.op); ok && !seen[to] {
					seen[to], steps = true, steps+len(w.adds)
					ways = append(ways, way{to, append(slices.Clip(w.adds), a)})
				}
			}
		}
		for _, a := range ways[0].adds {
			used[a], claimed = true, append(claimed, int32(len(p.must)+a)) //nolint:gosec // fewer than 2^31 events
		}
		claimed = append(claimed, i)
	}
	return claimed
}
