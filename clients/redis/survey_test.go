package redis

import (
	"reflect"
	"testing"
)

func TestRoleIn(t *testing.T) {
	const nodes = "b 10.0.0.2:6379@16379,n2 slave a 0 1 1 connected\n" +
		"a 10.0.0.1:6379@16379,n1 myself,master - 0 0 1 connected 0-9 12 [3->-c] [20-<-d]\n"
	want := role{id: "a", ranges: [][2]int{{0, 9}, {12, 12}}, open: []openSlot{{3, "c", false}, {20, "d", true}}}
	if got, err := roleIn(nodes); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	for _, bad := range []string{"", "a addr myself,master - 0 0 1 connected 5-x"} {
		if _, err := roleIn(bad); err == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}
