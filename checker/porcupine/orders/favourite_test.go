package orders

import "testing"

func TestTheFavouriteIsTheSearchWithTheBestProspects(t *testing.T) {
	t.Parallel()
	stuck := headway{furthest: 100, stall: 1000, longestStall: 10}
	behind, ahead := headway{furthest: 50}, headway{furthest: 200}
	hopeless := headway{furthest: 50, stall: hopelessWork}
	for name, c := range map[string]struct {
		main, trace, merged, exact headway
		want                       strategy
	}{
		"a dive in a usual stall":          {headway{furthest: 100, stall: 15, longestStall: 10}, behind, behind, behind, diving},
		"a trace that leads":               {stuck, ahead, behind, behind, tracing},
		"a dive that stays stuck":          {stuck, behind, behind, behind, merging},
		"merged orders that have passed":   {stuck, behind, ahead, behind, sweeping},
		"sweeps that will never get there": {stuck, behind, hopeless, hopeless, diving},
	} {
		r := &race{main: runner{headway: c.main}, hasMerged: true}
		r.rivals = []*runner{
			{race: r, strategy: tracing, headway: c.trace},
			{race: r, strategy: merging, headway: c.merged},
			{race: r, strategy: sweeping, headway: c.exact},
		}
		if got := r.favourite().strategy; got != c.want {
			t.Errorf("%s: got the strategy %d; want %d", name, got, c.want)
		}
	}
}
