package suites

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const withPromises = `name: s
promises:
  - {name: locks, text: One <b>holder</b>., workloads: [lock], source: "javascript:alert(1)"}
  - {name: durability, text: Writes stay., workloads: [set], anomalies: [lost]}
  - {name: caches, text: Keys expire., workloads: [cache]}
runs:
  - name: a
    workload: lock,set
    tests: {locks: [snapshot, power-cut], durability: []}
    expect: {known-bugs: unfixed}
`

// acrossWays returns a valid run of the case in withPromises.
func acrossWays(ofLock ...way.Tested) rundir.Results {
	return rundir.Results{System: "store", Workload: "lock,set", Verdict: checker.Valid, Workloads: []rundir.WorkloadResult{
		{Workload: "lock", Verdict: checker.Valid, Ways: ofLock},
		{Workload: "set", Verdict: checker.Valid, Ways: []way.Tested{{Way: "power-cut"}}},
	}}
}

func bothWays() rundir.Results {
	return acrossWays(way.Tested{Way: "snapshot", Led: true}, way.Tested{Way: "power-cut"})
}

// showing returns a run in which one workload has an anomaly.
func showing(workload int, name, class string) rundir.Results {
	r := bothWays()
	r.Verdict, r.Classes = checker.Invalid, []rundir.ClassCount{{Anomaly: name, Class: class, Count: 1}}
	r.Workloads[workload].Classes = r.Classes
	return r
}

func summaryWithPromises(t *testing.T, r rundir.Results) Summary {
	t.Helper()
	s := read(t, withPromises)
	return Sum(s, []Outcome{{State: stateOf(s.Cases[0].Expect, r, nil), Results: r}})
}

func rowsOf(m Summary) (rows []string) {
	for _, row := range m.promiseTable().Rows {
		var tested []string
		for _, cell := range row.Cells {
			if cell.Text != notTested {
				tested = append(tested, cell.Text)
			}
		}
		rows = append(rows, strings.TrimSpace(row.State.Label()+" "+strings.Join(tested, " ")))
	}
	return rows
}

func TestTheTableAgreesWithTheCases(t *testing.T) {
	for name, c := range map[string]struct {
		run       rundir.Results
		exitCode  int
		rows, why string
	}{
		"all ways": {bothWays(), 0, "PASS yes+ yes, PASS yes, NOT RUN", ""},
		"only another workload had a way": {
			acrossWays(way.Tested{Way: "snapshot"}), 2, "UNKNOWN, UNKNOWN, NOT RUN", `"locks" across a power cut`,
		},
		"a bug of the lock": {
			showing(0, "double-hold", anomaly.Bug), 1, "FAIL FAIL FAIL, UNKNOWN, NOT RUN",
			`It breaks the promise "locks", which says: “One <b>holder</b>.”`,
		},
		"an anomaly that a promise names": {
			showing(0, "lost", anomaly.Bug), 1, "UNKNOWN, FAIL, NOT RUN", "which says: “Writes stay.”",
		},
		"another anomaly of its workload": {
			showing(1, "stale-read", anomaly.Bug), 1, "UNKNOWN, FAIL, NOT RUN", "which says: “Writes stay.”",
		},
		"a known bug": {showing(1, "lost", anomaly.KnownBug), 0, "PASS, KNOWN, NOT RUN", ""},
	} {
		m := summaryWithPromises(t, c.run)
		if got := strings.Join(rowsOf(m), ", "); got != c.rows || m.Conclusion().ExitCode != c.exitCode {
			t.Errorf("%s: got the rows %q and %+v", name, got, m.Conclusion())
		}
		if why := m.Cases[0].Runs[0].Why(m.Cases[0].Expect); !strings.Contains(why, c.why) {
			t.Errorf("%s: got %q", name, why)
		}
	}
}

func TestAPromiseAboutCrashesNeedsACrash(t *testing.T) {
	s := read(t, strings.Replace(withPromises, "anomalies: [lost]", "anomalies: [lost], after: [restart]", 1))
	for fault, want := range map[string]string{"partition": "locks", "kill": "durability"} {
		r := showing(0, "lost", anomaly.Bug)
		r.Faults = []rundir.Fault{{Fault: fault}}
		if got := s.Cases[0].Expect.broken(r); len(got) != 1 || got[0].Name != want {
			t.Errorf("after a %s, got %v", fault, got)
		}
	}
}

func TestOfTwoPromisesTheOneThatTheCaseTestsIsBroken(t *testing.T) {
	other := "promises:\n  - {name: other, text: Other., workloads: [set], anomalies: [lost]}\n"
	s := read(t, strings.Replace(withPromises, "promises:\n", other, 1))
	if got := s.Cases[0].Expect.broken(showing(1, "lost", anomaly.Bug)); got[0].Name != "durability" {
		t.Errorf("got %v", got)
	}
}

func TestRunsThatDidNotTakePlaceHaveNotFailed(t *testing.T) {
	s := read(t, withPromises+"  - {name: b, workload: lock, repeat: 3, tests: {locks: []}}\n  - {name: c, workload: set, tests: {durability: []}}\n")
	m := Sum(s, []Outcome{
		{Case: 0, State: Expected, Results: bothWays()},
		{Case: 1, State: Unexpected, Results: showing(0, "double-hold", anomaly.Bug)},
		{Case: 1, State: Skipped},
		{Case: 1, State: Skipped},
		{Case: 2, State: Skipped},
	})
	if got := m.Cases[1].Result(); !strings.Contains(got, "0 of 1 runs passed, 2 not run") {
		t.Errorf("got %q", got)
	}
	if rows := rowsOf(m); rows[1] != "NOT RUN yes" || rows[2] != "NOT RUN" {
		t.Errorf("got the rows %q", rows)
	}
}

func TestEachOutputShowsThePromisesAsText(t *testing.T) {
	outputs := outputsOf(t, summaryWithPromises(t, bothWays()))
	for _, name := range []string{"text", "markdown", "page"} {
		if text := outputs[name]; !strings.Contains(text, "truncation") || strings.Contains(text, "migration") {
			t.Errorf("%s has the wrong ways:\n%s", name, text)
		}
	}
	if page := outputs["page"]; strings.Contains(page, "<b>holder") || strings.Contains(page, "javascript:alert") {
		t.Error("the page takes a promise for markup")
	}
}

func TestWrongPromisesAreRefusedWithTheirLine(t *testing.T) {
	for _, c := range []struct{ right, wrong, want string }{
		{"snapshot,", "snapshots,", `s.yaml:9:20: unknown event "snapshots"`},
		{"tests: {locks", "tests: {lock", "s.yaml:9:"},
		{"workload: lock,set", "workload: set", `s.yaml:7:5: this run cannot test the promise "locks"`},
		{"name: caches", "name: locks", `s.yaml:5:5: the name "locks" is already used`},
		{"text: Keys expire., ", "", "s.yaml:5:5: a promise needs"},
		{"[lost]}", "[lost], after: [crash]}", `after: unknown event "crash"`},
		{"promises:", "x-promises:", `s.yaml:9:12: the field "tests" names promises`},
	} {
		_, err := Read(strings.NewReader(strings.Replace(withPromises, c.right, c.wrong, 1)), "s.yaml")
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s", c.wrong, err, c.want)
		}
	}
}

func TestTheSuitesOfSystemsTestEachPromiseAcrossEachWay(t *testing.T) {
	t.Parallel()
	all := strings.Fields("election log truncation snapshot restart power-cut compaction reconnect")
	// ZooKeeper truncates a log only if the new leader has had no write, which open sessions prevent.
	// A lock of Redis promises nothing after a fail-over, and the keys that a server tracks end with its connections.
	impossible := map[string]string{
		"zookeeper locks": "truncation", "zookeeper caches": "truncation",
		"zookeeper sessions": "truncation", "zookeeper watches": "truncation",
		"redis locks": "election log truncation snapshot", "redis tracking": "election truncation",
	}
	for _, name := range []string{"zookeeper", "redis", "etcd", "raft"} {
		s, err := Open(name)
		if err != nil {
			t.Fatal(err)
		}
		hasNoState := func(p promise) bool {
			return slices.Contains([]string{"safeguards", "progress", "promotion", "cache-aside"}, p.Name)
		}
		for _, p := range slices.DeleteFunc(s.promises, hasNoState) {
			required := strings.Fields(impossible[name+" "+p.Name])
			for _, c := range s.Cases {
				for _, d := range c.Expect.duties {
					if p.is(d.promise) {
						required = append(required, d.ways...)
					}
				}
			}
			for _, w := range all {
				if !slices.Contains(required, w) {
					t.Errorf("%s: no case requires %s across %s", name, p.Name, w)
				}
			}
		}
	}
}

func TestARowPassesOnlyIfSomeRunHasKeptItsPromise(t *testing.T) {
	s := read(t, withPromises)
	s.Cases[0].Expect.Any = true
	undecided := bothWays()
	undecided.Verdict = checker.Unknown
	for want, r := range map[string]rundir.Results{
		"FAIL FAIL FAIL, UNKNOWN, NOT RUN": showing(0, "double-hold", anomaly.Bug),
		"UNKNOWN, UNKNOWN, NOT RUN":        undecided,
	} {
		m := Sum(s, []Outcome{{State: stateOf(s.Cases[0].Expect, r, nil), Results: r}})
		if got := strings.Join(rowsOf(m), ", "); got != want || (m.Conclusion().ExitCode == 0) != (r.Verdict != checker.Unknown) {
			t.Errorf("got the rows %q and %+v; want %q", got, m.Conclusion(), want)
		}
	}
}

func TestAPromiseNeedsACheckThatCouldHaveBrokenIt(t *testing.T) {
	guarded, limited := bothWays(), bothWays()
	guarded.Guarded, limited.Outages = true, &outages.Report{Limit: time.Second}
	for name, checked := range map[string]rundir.Results{"unsafe-acknowledgement": guarded, "outage": limited} {
		expect := read(t, strings.Replace(withPromises, "anomalies: [lost]", "anomalies: ["+name+"]", 1)).Cases[0].Expect
		if stateOf(expect, bothWays(), nil) != Undecided || stateOf(expect, checked, nil) != Expected {
			t.Errorf("%s: without its check, %q; with it, %q", name, expect.untested(bothWays()), expect.untested(checked))
		}
		f := CaseSummary{Case: Case{Expect: expect}, State: Undecided, Runs: []Outcome{{State: Undecided, Results: bothWays()}}}.failure()
		if !strings.Contains(f.Advice, "the setting that its promise is about") {
			t.Errorf("%s: the advice is %q", name, f.Advice)
		}
	}
}

func TestACaseWithoutItsSituationNamesTheStepThatFailed(t *testing.T) {
	s := read(t, withPromises)
	unread, idle := acrossWays(), acrossWays()
	unread.Occurred, idle.Faults = []string{"snapshot"}, []rundir.Fault{{Fault: "partition"}}
	for want, r := range map[string]rundir.Results{
		"because no node logged that it had replaced its data": acrossWays(),
		"no client then read older state":                      unread,
		"the fault partition did not take effect":              idle,
	} {
		o := Outcome{State: Undecided, Results: r}
		once := Sum(s, []Outcome{o}).Cases[0].Failure
		o.Tries = []Try{{Why: once.Sentence}}
		twice := Sum(s, []Outcome{o}).Cases[0].Failure
		if !strings.Contains(once.Sentence, want) || strings.Contains(once.Advice, "broken") || !strings.Contains(twice.Advice, "broken") {
			t.Errorf("want %q; got %q with %q, and then %q", want, once.Sentence, once.Advice, twice.Advice)
		}
	}
}

func TestThePageSaysHowOftenEachEventWasTested(t *testing.T) {
	t.Parallel()
	s := read(t, `name: s
promises: [{name: durability, text: Writes stay., workloads: [set, counter]}]
runs: [{name: a, workload: "set,counter", repeat: 2, tests: {durability: [interrupt]}}]`)
	r := rundir.Results{Workload: "set,counter", Verdict: checker.Valid, Workloads: []rundir.WorkloadResult{
		{Workload: "set", Ways: []way.Tested{{Way: way.Interrupt, Times: 5}, {Way: way.Restart}}},
		{Workload: "counter", Ways: []way.Tested{{Way: way.Interrupt, Times: 7, Led: true}}},
	}}
	table := Sum(s, []Outcome{{State: Expected, Results: r}, {Repeat: 1, State: Expected, Results: r}}).promiseTable()
	// The two workloads of a run have met the same interrupts. An older result has no count.
	for name, want := range map[string]promiseCell{way.Interrupt: {Text: testedLed, Times: 14}, way.Restart: {Text: tested}} {
		if got := table.Rows[0].Cells[slices.Index(table.Ways, name)]; got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}
