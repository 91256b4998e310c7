package suites

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// TestRunsWithManyFaultsCanBeContinued checks that a journal can be read again whatever its runs contained.
func TestRunsWithManyFaultsCanBeContinued(t *testing.T) {
	t.Parallel()
	s, err := Read(strings.NewReader("name: s\nruns: [{name: a}]"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	j, err := NewJournal(t.TempDir(), s, 1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	o := Outcome{State: Expected, Results: rundir.Results{Verdict: checker.Valid, Faults: make([]rundir.Fault, 20_000)}}
	if err := j.Add(o); err != nil {
		t.Fatal(err)
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	again, err := readJournal(filepath.Join(j.Dir, JournalFile), s)
	if err != nil || len(again.Done) != 1 || again.Done[0].Results.LeftOut != 10_000 {
		t.Errorf("got %d runs, %v", len(again.Done), err)
	}
}

func TestAResumedSuiteCountsItsEarlierTime(t *testing.T) {
	t.Parallel()
	s, err := Read(strings.NewReader("name: s\nruns: [{name: a}]"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	j, err := NewJournal(dir, s, 1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	j.begun = j.begun.Add(-time.Hour)
	if err := errors.Join(j.Add(Outcome{State: Expected, Results: rundir.Results{Verdict: checker.Valid}}), j.Close()); err != nil {
		t.Fatal(err)
	}
	if j, err = Resume(dir, s); err != nil {
		t.Fatal(err)
	}
	m, err := j.Execute(t.Context(), Options{})
	if err = errors.Join(err, j.Close()); err != nil || m.Took < time.Hour || m.Took >= 2*time.Hour {
		t.Errorf("the suite took %v: %v", m.Took, err)
	}
}

func TestLostWriteIsExpectedInEveryWorkload(t *testing.T) {
	t.Parallel()
	lost := &rundir.Consistency{Lost: consistency.Losses{Count: 1}}
	for workload, name := range map[string]string{"register": "lost-write", "set": "lost", "cache": "early-eviction"} {
		r := rundir.Results{Workload: workload, Verdict: checker.Invalid, Consistency: lost, Totals: map[string]checker.Total{name: {Count: 1}}}
		for expected, want := range map[string]bool{"lost-write": true, name: true, "stale-read": false} {
			if got := (Expect{Verdict: checker.Invalid, Anomalies: [][]string{{expected}}}).Met(r); got != want {
				t.Errorf("%s with %s meets %s: %v", workload, name, expected, got)
			}
		}
	}
}

// TestLinesOfJournalsAreCheap checks that the work for a line does not grow with the number of cases.
func TestLinesOfJournalsAreCheap(t *testing.T) {
	const lines = 1000
	s := Suite{Name: "s", Cases: make([]Case, 100)}
	j, err := NewJournal(t.TempDir(), s, 1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = j.Close() }()
	for range lines {
		if err := j.f.Add(struct{}{}); err != nil {
			t.Fatal(err)
		}
	}
	allocations := testing.AllocsPerRun(1, func() { _, err = readJournal(filepath.Join(j.Dir, JournalFile), s) })
	if err != nil || allocations > 100*lines {
		t.Errorf("%.0f allocations for %d lines; %v", allocations, lines, err)
	}
}

// TestInterruptedRunsKeepTheirAnomalies checks that a repetition cannot replace a run that has found
// an anomaly.
func TestInterruptedRunsKeepTheirAnomalies(t *testing.T) {
	t.Parallel()
	for bug, want := range map[string]State{"stale": Unexpected, "unknown": Skipped} {
		ctx, interrupt := context.WithCancel(t.Context())
		run := func(ctx context.Context, t faultline.Test) (faultline.Run, error) {
			defer interrupt()
			return played(ctx, t)
		}
		if got := Execute(ctx, read(t, "name: a\nruns: [{name: x, bug: "+bug+"}]\n"), Options{Run: run, Now: fixed()}); got[0].State != want {
			t.Errorf("%s: the state is %s, want %s", bug, got[0].State, want)
		}
	}
}

func TestTheOldestJournalIsResumedInTheNewestFormat(t *testing.T) {
	for seed, flags := range []string{"{system raft}", "{system raft} {seed 1}"} {
		s := Suite{Name: "s", Cases: []Case{{Name: "a", Test: faultline.Test{System: "raft", Seed: uint64(seed)}}}}
		asked := fnv.New64a()
		fmt.Fprintf(asked, "%q [%s]\n", "a", flags)
		const layout = `{"format":%d,"suite":"s","seed":1}` + "\n" + `{"asked":"%016x"}` + "\n"
		runs := t.TempDir()
		path := filepath.Join(runs, "suite-s", JournalFile)
		old := fmt.Appendf(nil, layout, oldestJournalFormat, asked.Sum64())
		err := errors.Join(os.Mkdir(filepath.Dir(path), 0o700), os.WriteFile(path, old, 0o600))
		j, unread := Resume(runs, s)
		if err != nil || j == nil {
			t.Fatal(err, unread)
		}
		_ = j.Close()
		now, _ := os.ReadFile(path)
		if len(j.Done) != 1 || string(now) != fmt.Sprintf(layout, journalFormat, asked.Sum64()) {
			t.Errorf("%d runs are done, and the journal is %s", len(j.Done), now)
		}
	}
}

func TestTheResultsInAnOldJournalAreUpgradedAtEachResume(t *testing.T) {
	s := Suite{Name: "s", Cases: []Case{{Name: "a"}}}
	const layout = `{"format":%d,"suite":"s","seed":1}` + "\n" +
		`{"asked":%q,"results":{"format":0,"verdict":"invalid","system":"raft","anomalies":[{"name":"stale-read"}]}}` + "\n"
	runs := t.TempDir()
	path := filepath.Join(runs, "suite-s", JournalFile)
	old := fmt.Appendf(nil, layout, oldestJournalFormat, s.Cases[0].fingerprint())
	if err := errors.Join(os.Mkdir(filepath.Dir(path), 0o700), os.WriteFile(path, old, 0o600)); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the first time raises the journal's format
		j, err := Resume(runs, s)
		if err != nil || j == nil || len(j.Done) != 1 {
			t.Fatal(j, err)
		}
		_ = j.Close()
		got := j.Done[0].Results
		if got.Anomalies[0].Class != "bug" || len(got.Classes) != 1 || got.Totals["stale-read"].Count != 1 {
			t.Errorf("got the classes %+v, and the totals %+v", got.Classes, got.Totals)
		}
	}
}

func TestResumeTakesTheNewestJournalOfItsSuite(t *testing.T) {
	runs, now, s := t.TempDir(), time.Unix(0, 0), Suite{Name: "az AZ/09~"}
	for _, age := range []time.Duration{2 * time.Hour, time.Hour, 3 * time.Hour} {
		j, err := NewJournal(runs, s, 1, now)
		if err != nil {
			t.Fatal(err)
		}
		modified := time.Now().Add(-age)
		if err := errors.Join(j.Close(), os.Chtimes(filepath.Join(j.Dir, JournalFile), modified, modified)); err != nil {
			t.Fatal(err)
		}
	}
	if j, err := Resume(runs, Suite{Name: "other"}); j != nil || err != nil {
		t.Errorf("another suite gets %v, %v", j, err)
	}
	j, err := Resume(runs, s)
	if err != nil || filepath.Base(j.Dir) != "suite-az_AZ_09_-19700101T000000Z-1-2" {
		t.Fatalf("got %v, %v", j, err)
	}
	_ = j.Close()
}
