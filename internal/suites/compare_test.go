package suites

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// TestModelsSuiteIsFair checks that the cases differ only in their system, and have runs for a spread.
func TestModelsSuiteIsFair(t *testing.T) {
	t.Parallel()
	s, err := Open("models")
	if err != nil || !s.Compare {
		t.Fatalf("compare: %v, %v", s.Compare, err)
	}
	for _, c := range s.Cases {
		if a, b := c.Test, s.Cases[0].Test; c.Of < 2 || a.Plan != b.Plan || a.Rate != b.Rate || a.Keys != b.Keys || a.On != b.On {
			t.Errorf("%s has other conditions than the first case, or only one run", c.Name)
		}
	}
}

func TestComparingSuiteLinksToItsRuns(t *testing.T) {
	t.Parallel()
	s, err := Read(strings.NewReader("name: a\ncompare: true\nruns: [{name: first}, {name: never run}]\n"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	r := rundir.Results{Verdict: checker.Valid, Ops: rundir.Ops{Count: rundir.Count{Total: 1, OK: 1}}}
	page := pageText(t, Sum(s, []Outcome{{State: Expected, Folder: "runs/a#1", Results: r}}))
	for _, want := range []string{`<th><a href="#report-1" rel="noreferrer">first`, `data-page="runs/a%231/index.html"`, "never run"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if _, err := Read(strings.NewReader("name: a\ncompare: often\nruns: [{}]\n"), "s.yaml"); err == nil || !strings.Contains(err.Error(), "s.yaml:2:10") {
		t.Errorf("compare: often gives %v", err)
	}
}

func TestAComparisonGetsTheDetailsOfTheCheckers(t *testing.T) {
	t.Parallel()
	folder := rundir.Folder{Path: t.TempDir()}
	if err := folder.WriteResults(rundir.Results{Checks: []rundir.Check{{Checker: "lock", Detail: []byte(`{"holds":1}`)}}}); err != nil {
		t.Fatal(err)
	}
	o := Outcome{Folder: folder.Path, Results: rundir.Results{Checks: []rundir.Check{{Checker: "lock"}}}}
	if checks := o.wholeResults().Checks; len(checks) != 1 || checks[0].Detail == nil {
		t.Errorf("got %+v", checks)
	}
}

func TestOverloadedRunsAreRepeated(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		head       string
		overloaded []bool // of the attempts, in order
	}{
		"one busy moment":    {"compare: true\n", []bool{true, false, false, false, false}},
		"the load stays":     {"compare: true\n", []bool{true, true, true, true, true, true}},
		"it comes back":      {"compare: true\n", []bool{true, true, false, true, true, true, true}},
		"nothing to compare": {"", []bool{true, true, true, true}},
	} {
		s, err := Read(strings.NewReader("name: a\n"+c.head+"runs: [{name: x, repeat: 4, expect: any}]\n"), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		attempts := 0
		run := func(context.Context, faultline.Test) (faultline.Run, error) {
			r := rundir.Results{Verdict: checker.Valid, Ops: rundir.Ops{Count: rundir.Count{Total: 100, OK: 100}}}
			r.Load = &rundir.Load{Overloaded: attempts >= len(c.overloaded) || c.overloaded[attempts]}
			if attempts == 0 {
				r.Verdict, r.Totals = checker.Invalid, map[string]checker.Total{"stale-read": {Count: 77}}
			}
			attempts++
			folder := rundir.Folder{Path: t.TempDir()}
			return faultline.Run{Results: r, Folder: folder.Path}, folder.WriteResults(r)
		}
		m := Sum(s, Execute(t.Context(), s, Options{Run: run, Now: time.Now}))
		if attempts != len(c.overloaded) || m.State() != Expected {
			t.Errorf("%s: %d attempts, want %d; %s", name, attempts, len(c.overloaded), m.Sentence())
		}
		if text := m.comparisonDocument().Text(render.Log()); s.Compare && !strings.Contains(text, " 77 ") {
			t.Errorf("%s: the stale reads of the first attempt are missing:\n%s", name, text)
		}
	}
}

func TestAComparisonLeavesOutClocksThatItCannotChange(t *testing.T) {
	t.Parallel()
	for head, want := range map[string]State{"compare: true\n": Undecided, "": Untested} {
		s, err := Read(strings.NewReader("name: a\n"+head+"runs: [{name: x, expect: any}]\n"), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		run := func(context.Context, faultline.Test) (faultline.Run, error) {
			return faultline.Run{}, cluster.ErrArchitecture
		}
		o := Execute(t.Context(), s, Options{Run: run, Now: time.Now})[0]
		if why := o.Why(s.Cases[0].Expect); o.State != want || !strings.Contains(why, "amd64") {
			t.Errorf("%q: the run is %s because of %q, want %s", head, o.State, why, want)
		}
	}
}

// TestLocksAndCachesAreFair checks that the rows of one workload meet the same situations.
func TestLocksAndCachesAreFair(t *testing.T) {
	t.Parallel()
	// These cases must name their server, or add a step that brings about the lock's worst moment. The suite says why.
	aimed := []string{
		"Redis, one server: one server lost", "Redis, one server: clock jumps",
		"Redis, Sentinel: one server lost", "Redis, Sentinel, fenced: one server lost", "Redis, Sentinel, fenced: leader cut off",
		"Redis, Redlock: one server lost", "Redis, Redlock: one server restarts", "Redis, Redlock: clock jumps",
		// These wait for the default fail-over of their own system.
		"ZooKeeper: one server lost; with default timers",
		"Redis, Sentinel: leader cut off; with default timers", "Redis, Sentinel: one server lost; with default timers",
		"Redis, Sentinel, fenced: one server lost; with default timers",
	}
	for name, want := range map[string]map[string]int{
		"locks": {
			"leader cut off": 10, "holder cut off": 12, "holder paused": 12, // two locks have no leader
			"one server lost": 12, "one server restarts": 11, "crash": 12, "clock jumps": 12, // one has only one server
			"leader cut off; with default timers": 2, "one server lost; with default timers": 3, "clock jumps; in the simulator": 2,
		},
		"caches": {
			"leader cut off": 5, "follower cut off": 5, "wrong clocks": 5, "set in a fail-over": 5, "delete in a fail-over": 5,
			"one server lost": 5, "one server restarts": 5, "crash": 5,
			"late fill": 5, "two writers": 5, "no faults": 5, "client dies": 5,
			"leader cut off; with default timers": 2, "follower cut off; with default timers": 1, "wrong clocks; with default timers": 1,
			"one server lost; with default timers": 3, "one server restarts; with default timers": 1, "crash; with default timers": 1,
			"wrong clocks; in the simulator": 1,
		},
	} {
		s, err := Open(name)
		if err != nil || !s.Compare {
			t.Fatalf("%s: compare: %v, %v", name, s.Compare, err)
		}
		rows, plans := map[string]int{}, map[string]string{}
		for _, c := range s.Cases {
			_, situation, _ := strings.Cut(c.Name, ": ")
			rows[situation]++
			if slices.Contains(aimed, c.Name) {
				continue
			}
			if plan, seen := plans[situation]; seen && plan != c.Test.Plan {
				t.Errorf("%s has another schedule than the other rows", c.Name)
			}
			plans[situation] = c.Test.Plan
		}
		if !maps.Equal(rows, want) {
			t.Errorf("%s has %v", name, rows)
		}
	}
}

// The defaults are those of etcd's flags, of ZooKeeper's guide for administrators, and of sentinel.conf.
func TestCasesWithDefaultTimersHaveThem(t *testing.T) {
	t.Parallel()
	defaults := map[string]map[string]string{
		"etcd":            {"heartbeat": "100ms", "election": "1s"},
		"ZooKeeper":       {"tick": "2s"},
		"Redis, Sentinel": {"down-after": "30s", "sentinel-timers": "default"},
	}
	for _, name := range []string{"locks", "caches"} {
		s, err := Open(name)
		if err != nil {
			t.Fatal(err)
		}
		for row, timers := range defaults {
			checked := 0
			for _, c := range s.Cases {
				if !strings.HasPrefix(c.Name, row) || row != "etcd" && !strings.Contains(c.Name, "; with default timers") {
					continue
				}
				for option, value := range timers {
					if c.Test.Options[option] != value {
						t.Errorf("%s has %s=%s", c.Name, option, c.Test.Options[option])
					}
				}
				checked++
			}
			if checked == 0 {
				t.Errorf("%s never tries the default timers of %s", name, row)
			}
		}
	}
}

func TestASuiteCanAskForParallelRunsAndNotes(t *testing.T) {
	t.Parallel()
	const runs = "name: s\nruns: [{name: a, on: sim}]\n"
	s, err := Read(strings.NewReader(runs+"parallel: 3\nnotes: [Leases last 4 s.]\n"), "s.yaml")
	if err != nil || s.Parallel() != 3 || !slices.Equal(s.notes, []string{"Leases last 4 s."}) {
		t.Errorf("got %d runs at a time, the notes %q and the error %v", s.Parallel(), s.notes, err)
	}
	_, err = Read(strings.NewReader(runs+"parallel: 0\n"), "s.yaml")
	if err == nil || !strings.Contains(err.Error(), "s.yaml:3:11: parallel is") {
		t.Errorf("got %v", err)
	}
}

// Two sentinels that have each voted for themselves try again after twice their failover-timeout of 3 s. If the primary
// were back by then, the tables would say that Sentinel is safe, and does not work without that server.
func TestALostPrimaryStaysDownForASecondElection(t *testing.T) {
	t.Parallel()
	const secondElection = 9 * time.Second // after the death, with the time to notice it and to promote a replica
	checked := 0
	for _, name := range []string{"locks", "caches"} {
		s, err := Open(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range s.Cases {
			if !strings.Contains(c.Name, "Sentinel") || !strings.HasSuffix(c.Name, "one server lost") {
				continue
			}
			var plan struct {
				Steps []struct {
					For   time.Duration
					Until any
				}
			}
			if err := yaml.Unmarshal([]byte(c.Test.Plan), &plan); err != nil {
				t.Fatal(err)
			}
			cut, death := plan.Steps[0], plan.Steps[1]
			if death.For < secondElection {
				t.Errorf("%s: in %q, the primary returns after %v", name, c.Name, death.For)
			}
			if cut.Until != nil {
				t.Errorf("%s: in %q, the cut ends early, so the dead primary's last writes can still arrive", name, c.Name)
			}
			checked++
		}
	}
	if checked != 3 {
		t.Errorf("%d cases lose Sentinel's primary; want 3", checked)
	}
}
