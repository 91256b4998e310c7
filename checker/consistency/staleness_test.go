package consistency

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/synth"
	"github.com/faultline-dev/faultline/history"
)

// TestStaleReads checks that the staleness of a read is positive if the register engine
// reports it as stale.
func TestStaleReads(t *testing.T) {
	for seed := range uint64(30) {
		h, err := synth.History(synth.Options{Model: "register", Ops: 600, Processes: 5, Keys: 2, Info: 0.05, Anomaly: "stale-read", At: 0.5, Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		l := Check(context.Background(), h, Options{})
		a := l.Models[Linearizable].Anomaly
		if a == nil {
			continue
		}
		if a.Name != "stale-read" {
			continue
		}
		tab, err := read(h)
		if err != nil {
			t.Fatal(err)
		}
		read := a.Ops[len(a.Ops)-1] // it was invoked last
		for _, lag := range tab.lags() {
			if h.Index(int(lag.Op)) == read && (lag.Versions < 1 || lag.Behind <= 0) {
				t.Errorf("seed %d: %s, but it was not behind: %+v", seed, a.Explain, lag)
			}
		}
	}
	right, _ := synth.History(synth.Options{Model: "cas-register", Ops: 5000, Processes: 8, Keys: 3, Info: 0.05, Seed: 1})
	if l := Check(context.Background(), right, Options{}); l.Staleness.All.Behind != 0 {
		t.Errorf("a right history has stale reads: %+v", l.Staleness.All)
	}
}

// Staleness counts the writes that had certainly taken effect, regardless of what other
// reads saw.
func TestLags(t *testing.T) {
	for text, want := range map[string][]int{
		// A stale read does not make other reads stale.
		`
p1 write 1 |-|
p1 write 2     |-|
p2 read 1          |-|
p3 read 2              |-|
p3 read 2                  |-|`: {1, 0, 0},
		// Concurrent writes have no order.
		`
p1 write 1 |-------|
p2 write 2   |-|
p3 read 1            |-|
p3 read nil            |-|`: {0, 2},
		// A write with an unknown outcome counts from the time it was seen.
		`
p1 write 1 |-|
p2 write 2     |-?
p3 read 1          |-|
p3 read 2              |-|
p3 read 1                  |-|`: {0, 0, 1},
	} {
		h, err := checkertest.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		tab, err := read(h)
		if err != nil {
			t.Fatal(err)
		}
		var got []int
		for _, l := range tab.lags() {
			got = append(got, int(l.Versions))
		}
		if !slices.Equal(got, want) {
			t.Errorf("reads are behind by %v, not %v, in%s", got, want, text)
		}
	}
}

func TestLateWrites(t *testing.T) {
	write := checkertest.Step{F: "write", In: 1, Type: history.Info, Inv: 1, Ret: 10}
	read := func(value any, at time.Duration) checkertest.Step {
		return checkertest.Step{F: "read", Out: value, Type: history.OK, Inv: at, Ret: at + 2}
	}
	for name, c := range map[string]struct {
		steps []checkertest.Step
		want  int
	}{
		"missed after the error, then seen":  {[]checkertest.Step{write, read(nil, 11), read(1, 20)}, 1},
		"missed before the error, then seen": {[]checkertest.Step{write, read(nil, 9), read(1, 20)}, 0},
		"seen by an overlapping read":        {[]checkertest.Step{write, read(nil, 11), read(1, 12)}, 0},
		"never seen":                         {[]checkertest.Step{write, read(nil, 11), read(nil, 20)}, 0},
	} {
		r := New(Options{}).Check(t.Context(), checkertest.HistoryOf(t, c.steps))
		if got := int(r.Figures["late_writes"]); got != c.want {
			t.Errorf("%s: %d late writes, want %d", name, got, c.want)
		}
	}
}
