package suites

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/cluster/usage"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A machine performs runs that last for their time, and notes with which others each of them has begun.
type machine struct {
	idle float64
	// results returns those of a run, which is known by its number of keys.
	results func(id int, isAlone bool) rundir.Results

	mu      sync.Mutex
	running []int
	starts  []string
}

func (m *machine) run(ctx context.Context, test faultline.Test) (faultline.Run, error) {
	m.mu.Lock()
	m.starts = append(m.starts, strings.TrimSuffix(fmt.Sprint(test.Keys, m.running), " []"))
	m.running = append(m.running, test.Keys)
	m.mu.Unlock()
	select {
	case <-time.After(test.Time):
	case <-ctx.Done():
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	results := rundir.Results{Verdict: checker.Valid}
	if m.results != nil {
		results = m.results(test.Keys, len(m.running) == 1)
	}
	m.running = slices.DeleteFunc(m.running, func(id int) bool { return id == test.Keys })
	return faultline.Run{Results: results}, nil
}

func (m *machine) look(context.Context) load {
	time.Sleep(lookEvery)
	return load{idle: m.idle}
}

// execute performs cases such as "rate: 600, time: 20s", and numbers them from 1.
func (m *machine) execute(t *testing.T, failFast bool, cases ...string) (outcomes []Outcome) {
	t.Helper()
	text := "name: s\nparallel: auto\nruns:\n"
	for i, c := range cases {
		text += fmt.Sprintf("  - {name: c%d, keys: %d, %s}\n", i+1, i+1, c)
	}
	s := read(t, text)
	synctest.Test(t, func(t *testing.T) {
		r := newRoom(s.Parallel())
		r.most = usage.ClustersMax
		r.look = m.look
		outcomes = executeIn(t.Context(), r, s, Options{Run: m.run, Now: time.Now, FailFast: failFast})
	})
	return outcomes
}

func TestRunsStartAsFarAsTheProcessorsAllow(t *testing.T) {
	t.Parallel()
	const heavy, light, fullSpeed = "rate: 750, time: 20s", "rate: 100, time: 50s", "rate: 0, time: 10s"
	for name, c := range map[string]struct {
		idle  float64
		cases []string
		want  string
	}{
		"a busy machine":                  {0, []string{light, light, light}, "1, 2, 3"},
		"a light case overtakes":          {2, []string{heavy, heavy, light}, "1, 3 [1], 2 [3]"},
		"a large machine":                 {8, []string{heavy, heavy, heavy}, "1, 2 [1], 3 [1 2]"},
		"nothing joins a full-speed case": {2, []string{fullSpeed, light}, "1, 2"},
		"nothing overtakes one":           {2, []string{heavy, fullSpeed, light}, "1, 2, 3"},
	} {
		m := &machine{idle: c.idle}
		m.execute(t, false, c.cases...)
		if got := strings.Join(m.starts, ", "); got != c.want {
			t.Errorf("%s: the runs began as %q, want %q", name, got, c.want)
		}
	}
}

func TestARunThatOthersHaveOverloadedIsRepeatedAlone(t *testing.T) {
	t.Parallel()
	m := &machine{idle: 8, results: func(id int, isAlone bool) rundir.Results {
		return rundir.Results{Verdict: checker.Valid, Load: &rundir.Load{Overloaded: id < 3 && !isAlone}}
	}}
	got := m.execute(t, false, "rate: 100, time: 10s", "rate: 100, time: 20s", "rate: 100, time: 40s")
	repeats := slices.Sorted(slices.Values(m.starts[3:]))
	if !slices.Equal(repeats, []string{"1", "2"}) {
		t.Errorf("the runs began as %q", m.starts)
	}
	for _, o := range got {
		if o.State != Expected || o.Results.Overloaded() {
			t.Errorf("%+v", o)
		}
	}
}

func TestTheLoadOfOtherProgramsRepeatsNoRun(t *testing.T) {
	t.Parallel()
	m := &machine{results: func(int, bool) rundir.Results {
		return rundir.Results{Verdict: checker.Valid, Load: &rundir.Load{Overloaded: true}}
	}}
	m.execute(t, false, "rate: 100, time: 10s", "rate: 100, time: 10s")
	if len(m.starts) != 2 {
		t.Errorf("the runs began as %q", m.starts)
	}
}

func TestFailFastEndsTheWaitForBeingAlone(t *testing.T) {
	t.Parallel()
	m := &machine{idle: 8, results: func(id int, _ bool) rundir.Results {
		if id == 2 {
			return rundir.Results{Verdict: checker.Invalid, Load: &rundir.Load{Overloaded: true}}
		}
		return rundir.Results{Verdict: checker.Valid, Load: &rundir.Load{Overloaded: true}}
	}}
	got := m.execute(t, true, "rate: 100, time: 10s", "rate: 100, time: 20s")
	if len(m.starts) != 2 || got[0].State != Expected || got[1].State != Unexpected {
		t.Errorf("the runs began as %q, and ended as %s and %s", m.starts, got[0].State, got[1].State)
	}
}

func TestMeasurementsReplaceTheEstimates(t *testing.T) {
	t.Parallel()
	r := newRoom(AsManyAsFit)
	_, first := r.admit([]float64{1})
	if _, second := r.admit([]float64{baseNeed}); second != nil {
		t.Fatal("a run has started while the first one may be building its image")
	}
	first.noteStart(usage.Usage{})
	for range looksAveraged {
		r.note(load{idle: 1.4})
	}
	if free := r.free(); math.Abs(free-(1.4-spare)) > 1e-9 {
		t.Errorf("%v processors are free", free)
	}
}

// seated returns a room on a machine with many idle processors, in which runs with these needs are starting.
func seated(needs ...float64) (r *room, seats []*seat) {
	r = newRoom(len(needs))
	for _, need := range needs {
		_, s := r.admit([]float64{need})
		seats = append(seats, s)
	}
	r.parallel, r.most = AsManyAsFit, usage.ClustersMax
	return r, seats
}

func lookForAMinute(r *room, waiting float64) {
	for range crowdingLooks {
		r.note(load{idle: 8, waiting: waiting})
	}
}

func TestNoRunStartsThatWouldMakeTasksWait(t *testing.T) {
	t.Parallel()
	const heavy, light = 0.9, 0.3
	for name, c := range map[string]struct {
		running []float64
		waiting float64
		want    int // of a heavy and a light run
	}{
		"a fast machine":           {[]float64{heavy}, 0.4, 0},
		"room for a light run":     {[]float64{heavy}, 0.55, 1},
		"a slow machine":           {[]float64{heavy}, 0.65, -1},
		"two runs that fill it":    {[]float64{heavy, light}, 0.65, -1},
		"a light run is expensive": {[]float64{light}, 0.4, 1},
	} {
		r, seats := seated(c.running...)
		seats[0].isUp = true
		lookForAMinute(r, 1) // this load is forgotten
		lookForAMinute(r, c.waiting)
		if got := r.next([]float64{heavy, light}); got != c.want {
			t.Errorf("%s: the next run is %d, want %d", name, got, c.want)
		}
	}
}

func TestARunWaitsForThoseThatOvertookItOnlyOnASlowMachine(t *testing.T) {
	t.Parallel()
	for waiting, want := range map[float64]int{0.1: 0, 0.4: -1} {
		r, seats := seated(0.3)
		seats[0].isUp, seats[0].isInTurn = true, false
		lookForAMinute(r, waiting)
		if got := r.next([]float64{0.9, 0.3}); got != want {
			t.Errorf("with %v of waiting, the next run is %d, want %d", waiting, got, want)
		}
	}
}

func TestStartsAndRunsAtFullSpeedPredictNoWaiting(t *testing.T) {
	t.Parallel()
	starting, _ := seated(baseNeed)
	racing, seats := seated(fullSpeedNeed)
	seats[0].isUp = true
	for _, r := range []*room{starting, racing} {
		lookForAMinute(r, 1)
		if got := r.crowding.waitingAt(1); got != 0 {
			t.Errorf("with the need %v, the prediction is %v", r.seatedNeed(), got)
		}
	}
}
