package txn

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// TestComponents compares the components of random graphs with those of a table of all paths.
func TestComponents(t *testing.T) {
	t.Parallel()
	const n, everyKind = 12, 1<<(1<<kindBits) - 1
	r := rand.New(rand.NewPCG(1, 6))
	random := func() []extra {
		edges := make([]extra, r.IntN(4*n))
		for i := range edges {
			edges[i] = extra{r.Int32N(n), r.Int32N(n), kind(r.IntN(1 << kindBits))}
		}
		return edges
	}
	for round := range 2000 {
		old, added := random(), random()
		kept, shown := uint8(r.IntN(everyKind+1)), uint8(r.IntN(everyKind+1))
		g := &graph{n: n, from: make([]int32, n+1), next: make([]int32, n), after: make([]int32, n), scratch: new(scratch)}
		g = g.extended(everyKind, len(old), func(i int) extra { return old[i] })
		g = g.extended(kept, len(added), func(i int) extra { return added[i] })
		var got [n]int32
		err := (&view{graph: g, kinds: shown}).components(nil, func(members []int32) {
			for _, i := range members {
				got[i] = members[0]
			}
		})
		if err != nil {
			t.Fatal(err)
		}

		var reaches [n][n]bool
		old = slices.DeleteFunc(old, func(e extra) bool { return kept>>e.kind&1 == 0 })
		for _, e := range slices.Concat(old, added) {
			reaches[e.from][e.to] = reaches[e.from][e.to] || shown>>e.kind&1 == 1
		}
		for via := range n {
			for pair := range n * n {
				a, b := pair/n, pair%n
				reaches[a][b] = reaches[a][b] || reaches[a][via] && reaches[via][b]
			}
		}
		for pair := range n * n {
			a, b := pair/n, pair%n
			if want := a == b || reaches[a][b] && reaches[b][a]; (got[a] == got[b]) != want {
				t.Fatalf("round %d: the components are %v, but %d and %d share one: %v", round, got, a, b, want)
			}
		}
	}
}
