package guarantees

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/engine/intercept"
	"github.com/faultline-dev/faultline/rundir"
)

// A's acquire begins at 0, and all servers restart from 1 s until 2 s. A's lease of 2 s is renewed.
func TestARestartExcusesOnlyLocksThatItCouldEnd(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		asked, granted, taken time.Duration
		lossy                 bool
		want                  Answer
	}{
		"granted afterwards":       {asked: 3 * s, granted: 4 * s, taken: 6 * s, want: Mistake},
		"granted before":           {asked: s / 4, granted: s / 2, taken: 6 * s, want: Limit},
		"only the reply came late": {asked: s / 2, granted: 4 * s, taken: 6 * s, want: Limit},
		"before a renewal was due": {asked: 3 * s, granted: 4 * s, taken: 4*s + s/2, want: Limit},
		"a fail-over may lose it":  {asked: 3 * s, granted: 4 * s, taken: 6 * s, lossy: true, want: Limit},
	} {
		h, err := history.Of(
			history.Event{Index: 0, Process: intercept.Victim, Type: history.Invoke, F: locks.Acquire},
			history.Event{Index: 1, Time: 1, Process: 1, Type: history.Invoke, F: locks.Acquire},
			history.Event{Index: 2, Time: c.granted, Process: intercept.Victim, Type: history.OK, F: locks.Acquire},
			history.Event{Index: 3, Time: c.taken, Process: 1, Type: history.OK, F: locks.Acquire},
		)
		if err != nil {
			t.Fatal(err)
		}
		run := lockRun{h: h, lease: 2 * s, lossy: c.lossy, faults: []faults.Span{{Start: s, End: 2 * s, TookEffect: true}}}
		run.nodes, run.strikes, run.Renews, run.Concurrency = restart, make([]strike, 1), true, 3
		run.Messages = []intercept.Entry{{Op: locks.Acquire, Answered: true, At: c.asked}}
		if _, got := run.doubleHold(rundir.Anomaly{Anomaly: checker.Anomaly{Ops: []int{0, 1}}}); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
