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

func TestNoRunJoinsOneThatMakesTasksWait(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		inStart, atWork, later float64
		joins                  bool
	}{
		"a fast machine":             {0.4, 0.4, 0.4, true},
		"a slow machine":             {0.6, 0.6, 0.6, false},
		"a quiet start":              {0, 0.6, 0.6, false},
		"a load that has since gone": {1, 1, 0.4, true},
	} {
		r := newRoom(AsManyAsFit)
		lookForAMinute := func(waiting float64) {
			for range looksAloneAveraged {
				r.note(load{idle: 1.5, waiting: waiting})
			}
		}
		_, first := r.admit([]float64{baseNeed})
		lookForAMinute(c.inStart)
		first.noteStart(usage.Usage{})
		r.most = usage.ClustersMax
		r.note(load{idle: 1.5, waiting: c.atWork})
		if c.later != c.atWork {
			lookForAMinute(c.later)
		}
		if _, second := r.admit([]float64{baseNeed}); (second != nil) != c.joins {
			t.Errorf("%s: a second run has started: %v", name, second != nil)
		}
	}
}

func TestARunAtFullSpeedDoesNotShowThatTheMachineIsSlow(t *testing.T) {
	t.Parallel()
	r := newRoom(AsManyAsFit)
	_, first := r.admit([]float64{fullSpeedNeed})
	first.noteStart(usage.Usage{})
	r.note(load{waiting: 1})
	if r.isFilledByOneRun() {
		t.Error("later runs would have to work alone")
	}
}
