package zookeeper

import "testing"

func TestSeat(t *testing.T) {
	if name, term, ok := seat("/a-b~election/c-7-0000000017"); name != "c-7" || term != 18 || !ok {
		t.Errorf("got %q, %d, %v", name, term, ok)
	}
	for _, node := range []string{"", "17", "c-", "c-x", "c-99999999999"} {
		if _, _, ok := seat(node); ok {
			t.Errorf("%q has a term", node)
		}
	}
}
