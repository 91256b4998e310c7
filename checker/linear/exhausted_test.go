package linear

import "testing"

// Slow operations stay open while hundreds of others pass.
func TestKeyTellsWindowsApart(t *testing.T) {
	const invoked = 150
	seen := map[key][]int32{}
	for a := range int32(invoked) {
		for b := range a {
			s := search{window: window{invoked: invoked, open: []int32{b, a}}}
			if other, ok := seen[s.key()]; ok {
				t.Fatalf("the open operations %v and %v have the same key", s.open, other)
			}
			seen[s.key()] = s.open
		}
	}
}
