package coverage_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/history"
)

// TestHolders checks which operations on a lock are enough to cover a fault. Often only a few are
// possible: only the holder can release or update, and clients that wait for the lock invoke
// nothing.
func TestHolders(t *testing.T) {
	t.Parallel()
	type op struct {
		f        string
		from, to int
		ends     history.Type
	}
	one, two := []any{"n1"}, []any{"n1", "n2"}
	for name, c := range map[string]struct {
		targets []any
		during  []op // operations other than those before and after the fault
		want    string
	}{
		"updates without a release": {one, []op{{"acquire", 210, 220, history.OK}, {"update", 230, 240, history.OK}}, ""},
		"no holder succeeds": {
			one,
			[]op{{"acquire", 210, 220, history.OK}, {"update", 230, 240, history.Fail}, {"release", 250, 260, history.Fail}},
			"no update or release operation succeeded while faults were active (of 2 invoked)",
		},
		"no lock granted":            {one, []op{{"acquire", 210, 220, history.Fail}, {"update", 230, 240, history.OK}}, "no acquire operation succeeded while faults were active"},
		"no holder without majority": {two, []op{{"acquire", 210, 220, history.Fail}}, ""},
		"nothing without majority":   {two, nil, "no operation was invoked during kill"},
		"all wait through the fault": {two, []op{{"acquire", 190, 310, history.Fail}}, ""},
		"no wait until its end":      {two, []op{{"acquire", 190, 290, history.Fail}}, "no operation was invoked during kill"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ops := c.during
			for i := range 10 { // before the fault, and after it
				for _, from := range []int{10 * i, 400 + 10*i} {
					ops = append(ops, op{"acquire", from, from + 1, history.OK}, op{"update", from + 2, from + 3, history.OK}, op{"release", from + 4, from + 5, history.OK})
				}
			}
			events := fault{name: "kill", targets: c.targets, from: 200 * ms, to: 300 * ms}.events()
			for i, o := range ops {
				e := history.Event{Time: time.Duration(o.from) * ms, Process: history.Process(i), F: o.f, Key: "x", Node: "n3"}
				done := e
				done.Time, done.Type = time.Duration(o.to)*ms, o.ends
				events = append(events, e, done)
			}
			slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
			h, err := history.Of(events...)
			if err != nil {
				t.Fatal(err)
			}
			r := coverage.New(coverage.Options{Faults: []string{"kill"}, Nodes: []string{"n1", "n2", "n3"}}).Check(t.Context(), h)
			if (r.Reason == "") != (c.want == "") || !strings.Contains(r.Reason, c.want) {
				t.Errorf("%v %q, want %q", r.Verdict, r.Reason, c.want)
			}
		})
	}
}
