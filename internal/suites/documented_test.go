package suites

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// linearizable returns a valid run of a system that promises sequential consistency, and has had the chance to break it.
func linearizable() rundir.Results {
	held := consistency.Outcome{Verdict: checker.Valid}
	r := rundir.Results{System: "store", Version: "1.2.3", Nodes: 3, Verdict: checker.Valid, Totals: map[string]checker.Total{}}
	r.Ops.Total, r.Ops.OK = 1000, 1000
	r.Faults = []rundir.Fault{{Fault: "partition", Bit: true}}
	r.Porcupine = &rundir.SecondOpinion{Keys: 10, Legal: 10}
	r.Consistency = &rundir.Consistency{
		Promised: &checker.Guarantee{Model: consistency.Sequential}, Held: held,
		ByConnection:  map[string]consistency.Outcome{consistency.Linearizable: held},
		Opportunities: &consistency.Opportunities{LaggingReads: 50, ByConnection: map[string]int{consistency.Sequential: 50}},
	}
	return r
}

func addAnomalies(r *rundir.Results, name string, class anomaly.Class, n int) {
	r.Verdict, r.Totals[name] = checker.Invalid, checker.Total{Count: r.Totals[name].Count + n}
	r.Classes = append(r.Classes, rundir.ClassCount{Anomaly: name, Class: class, Count: n})
	r.Consistency.ByConnection[consistency.Linearizable] = consistency.Outcome{Verdict: checker.Invalid}
	r.Porcupine = &rundir.SecondOpinion{Keys: 10, Legal: 7, Illegal: 3}
}

func staleAsDocumented(r *rundir.Results) { addAnomalies(r, "stale-read", anomaly.Documented, 30) }

func TestDocumentedPassesOnlyIfThePromiseWasTestedAndHeld(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*rundir.Results)
		want   State
	}{
		"nothing else": {func(*rundir.Results) {}, Documented},
		"one bug":      {func(r *rundir.Results) { addAnomalies(r, "stale-read", anomaly.Bug, 1) }, Unexpected},
		"a known bug":  {func(r *rundir.Results) { addAnomalies(r, "lost-write", anomaly.KnownBug, 1) }, Unexpected},
		"unexamined":   {func(r *rundir.Results) { addAnomalies(r, "stale-read", anomaly.Unexamined, 1) }, Unexpected},
		"no classes":   {func(r *rundir.Results) { r.Classes = nil }, Unexpected},
		"broken":       {func(r *rundir.Results) { r.Consistency.Held.Verdict = checker.Invalid }, Unexpected},
		"undecided":    {func(r *rundir.Results) { r.Consistency.Held.Verdict = checker.Unknown }, Undecided},
		"no chance":    {func(r *rundir.Results) { r.Consistency.Opportunities.ByConnection = nil }, Undecided},
		"thin":         {func(r *rundir.Results) { r.Power.Missing = []string{"too few writes"} }, Undecided},
		"valid":        {func(r *rundir.Results) { *r = linearizable() }, Expected},
		"no lag":       {func(r *rundir.Results) { *r = linearizable(); r.Consistency.Opportunities.LaggingReads = 0 }, Undecided},
		"lossy level":  {func(r *rundir.Results) { *r = linearizable(); r.Consistency.Lost.Count = 5 }, Documented},
	} {
		r := linearizable()
		staleAsDocumented(&r)
		c.change(&r)
		e := read(t, "{name: s, runs: [{name: a, expect: documented}]}").Cases[0].Expect
		if o := e.judged(Outcome{Results: r}); o.State != c.want {
			t.Errorf("%s: got %s, want %s: %s", name, o.State, c.want, o.Why(e))
		}
	}
}

func TestDocumentedCanAllowKnownBugs(t *testing.T) {
	t.Parallel()
	r := linearizable()
	staleAsDocumented(&r)
	addAnomalies(&r, "lost-write", anomaly.KnownBug, 1)
	e := read(t, "{name: s, runs: [{name: a, expect: {verdict: documented, known-bugs: unfixed}}]}").Cases[0].Expect
	if got := e.judged(Outcome{Results: r}).State; got != Known {
		t.Errorf("got %s", got)
	}
}

// storing returns a function for Options.Run that writes a folder for each run. change edits the results of a workload.
func storing(t *testing.T, change func(faultline.Test, *rundir.Results)) func(context.Context, faultline.Test) (faultline.Run, error) {
	t.Helper()
	return func(_ context.Context, test faultline.Test) (faultline.Run, error) {
		folder := &rundir.Folder{Path: t.TempDir()}
		var all []rundir.Results
		for _, name := range spec.Names(test.Workload) {
			r := linearizable()
			r.System, r.Workload = test.System, name
			change(test, &r)
			own, err := folder.CreateFor(name)
			if err != nil {
				return faultline.Run{}, err
			}
			err = errors.Join(own.WriteResults(r), os.WriteFile(filepath.Join(own.Path, rundir.HistoryFile), nil, 0o644))
			if err != nil {
				return faultline.Run{}, err
			}
			all = append(all, r)
		}
		whole := judge.Combine(rundir.Test{System: test.System, Version: "1.2.3", Workload: test.Workload}, all)
		return faultline.Run{Results: whole, Folder: folder.Path}, nil
	}
}

func sumOf(t *testing.T, text string, change func(faultline.Test, *rundir.Results)) Summary {
	t.Helper()
	s := read(t, text)
	return Sum(s, Execute(t.Context(), s, Options{Run: storing(t, change), Parallel: 1, Now: fixed()}))
}

const twoSystems = `{name: s, defaults: {workload: "register,cache", expect: documented},
  runs: [{name: zookeeper, system: zookeeper}, {name: "a|<b>", system: redis}]}`

func lossesOfRedis(test faultline.Test, r *rundir.Results) {
	if test.System == "redis" && r.Workload == "cache" {
		addAnomalies(r, "early-eviction", anomaly.Documented, 900)
		r.Consistency.Lost.Count = 200
	}
}

func TestAllOutputsHaveTheGrid(t *testing.T) {
	t.Parallel()
	m := sumOf(t, twoSystems, lossesOfRedis)
	if got := m.Conclusion(); got.ExitCode != 0 || got.State != Documented {
		t.Errorf("got %+v", got)
	}
	outputs := outputsOf(t, m)
	golden(t, "grid.txt", []byte(outputs["text"]))
	golden(t, "grid.md", []byte(outputs["markdown"]))
	for _, want := range []string{
		`tests="4" failures="0" errors="0" skipped="1"`, `name="zookeeper: register"`,
		`<skipped message="DOCUMENTED: not linearizable, as documented: 200 lost writes"`, "Porcupine: 10 of 10 keys linearizable",
	} {
		if !strings.Contains(outputs["junit"], want) {
			t.Errorf("no %s in\n%s", want, outputs["junit"])
		}
	}
}

func TestEachWorkloadHasItsOwnState(t *testing.T) {
	t.Parallel()
	m := sumOf(t, twoSystems, func(test faultline.Test, r *rundir.Results) {
		lossesOfRedis(test, r)
		switch {
		case r.Workload != "register":
		case test.System == "redis":
			addAnomalies(r, "phantom-read", anomaly.Bug, 1)
		default:
			r.Consistency.Opportunities.LaggingReads = 0
		}
	})
	const want = "s: 1 of 4 cases failed; 1 passed, 1 failed as documented and 1 had no verdict"
	if got := m.Conclusion(); got.ExitCode != 1 || got.Headline != want || m.Cases[0].State != Undecided {
		t.Errorf("got %+v, and the first case is %s", got, m.Cases[0].State)
	}
	if got := m.Grid().Rows[0].Cells[0].Outcome; !strings.Contains(got, "no read reached a node that had missed writes") {
		t.Errorf("got %q", got)
	}
}

func TestAResumedSuiteJudgesEachWorkloadAgain(t *testing.T) {
	t.Parallel()
	s, runs := read(t, twoSystems), t.TempDir()
	j, err := NewJournal(runs, s, 1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	first, err := j.Execute(t.Context(), Options{Run: storing(t, lossesOfRedis), Parallel: 1})
	if err = errors.Join(err, j.Close(), os.RemoveAll(first.Cases[0].Runs[0].Folder)); err != nil {
		t.Fatal(err)
	}
	if j, err = Resume(runs, s); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = j.Close() }()
	if len(j.Done) != 2 || j.Done[0].State != Undecided || j.Done[1].State != Documented {
		t.Errorf("got %+v", j.Done)
	}
}

func TestAValidRunWithLostWritesDoesNotClaimNoAnomaly(t *testing.T) {
	t.Parallel()
	m := sumOf(t, "{name: s, runs: [{name: a, workload: register}]}", func(_ faultline.Test, r *rundir.Results) { r.Consistency.Lost.Count = 2462 })
	if got := m.Cases[0].Result(); got != "kept its level in 1,000 operations, but had 2,462 lost writes" {
		t.Errorf("got %q", got)
	}
}

func TestRepeatedRunsWithLostWritesGetNoBoundOnAnomalies(t *testing.T) {
	t.Parallel()
	for lost, isClean := range map[int]bool{0: true, 2462: false} {
		lose := func(_ faultline.Test, r *rundir.Results) { r.Consistency.Lost.Count = lost }
		m := sumOf(t, "{name: s, runs: [{name: a, workload: register, repeat: 3}]}", lose)
		if notes := strings.Join(m.Cases[0].notes(), " "); strings.Contains(notes, "no anomaly in 3 runs") != isClean {
			t.Errorf("with %d lost writes in each run, the notes are %q", lost, notes)
		}
	}
}

func TestWhichSuitesFormAGrid(t *testing.T) {
	t.Parallel()
	for runs, want := range map[string]string{
		"{matrix: {system: [etcd, redis], workload: [a, b]}}":                     "etcd 1.2.3; Redis 1.2.3",
		"{system: etcd, matrix: {opts.reads: [x, y], workload: [a, b, c, d, e]}}": "etcd 1.2.3, reads=x; etcd 1.2.3, reads=y",
		"{name: etcd, system: etcd, bug: x, workload: 'a,b'}":                     "etcd 1.2.3, bug=x",
		"{system: etcd, matrix: {workload: [a, b]}}":                              "",
		"{workload: a, matrix: {system: [etcd, redis]}}":                          "",
		"{system: etcd, workload: a}, {system: redis, workload: b}":               "",
		"{name: x, workload: 'a,b'}, {name: y, workload: 'a,b', seed: 2}":         "",
	} {
		m := sumOf(t, "{name: s, runs: ["+runs+"]}", func(faultline.Test, *rundir.Results) {})
		var titles []string
		if g := m.Grid(); g != nil {
			for _, row := range g.Rows {
				titles = append(titles, row.Title)
			}
		}
		if got := strings.Join(titles, "; "); got != want {
			t.Errorf("%s: got %q, want %q", runs, got, want)
		}
		for line := range strings.Lines(outputsOf(t, m)["text"]) {
			if utf8.RuneCountInString(line) > 100 {
				t.Errorf("%s: this line is too long: %s", runs, line)
			}
		}
	}
}
