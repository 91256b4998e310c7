package tests_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func workloadsOf(j job.Job) []string { return spec.Names(j.Test().Workload) }

// memberOf returns the job of one workload in a run, and whether the run has it.
func memberOf(j job.Job, workload string) (job.Job, bool) {
	i := slices.IndexFunc(j.Members(), func(m job.Job) bool { return m.Test().Workload == workload })
	if i < 0 {
		return j, false
	}
	return j.Members()[i], true
}

func TestTheFirstRunHasAllWorkloadsThatShareACluster(t *testing.T) {
	t.Parallel()
	for _, system := range []string{"etcd", "zookeeper", "redis"} {
		s := examined(t, spec.Test{System: system, Seed: 1}, hunt.Options{}, 1, func(job.Job) string { return "" })
		for _, c := range s.Coverage {
			alone := c.Workload == "api" || c.Workload == "durability"
			for _, fault := range []string{"partition", "kill", "pause"} {
				if (c.Faults[fault] == 0) != alone {
					t.Errorf("%s: %s has %d runs under %s", system, c.Workload, c.Faults[fault], fault)
				}
			}
		}
		var text strings.Builder
		if err := s.WriteText(&text); err != nil || !strings.Contains(text.String(), "register, lock, ") {
			t.Errorf("%v\n%s", err, &text)
		}
	}
}

func TestAWorkloadWithoutAVerdictGetsASecondOpening(t *testing.T) {
	t.Parallel()
	var runs [][]string
	_, err := pretend(t, t.TempDir(), spec.Test{System: "etcd", Seed: 1}, hunt.Options{Parallel: 1}, 2, func(j job.Job) string {
		if runs = append(runs, workloadsOf(j)); len(runs) == 1 {
			return "lock=" + noVerdict
		}
		return ""
	})
	if err != nil || !slices.Equal(runs[1], []string{"lock"}) {
		t.Errorf("%v, %v", runs, err)
	}
}

func TestMostRunsHaveAllWorkloadsAndSomeALowRate(t *testing.T) {
	t.Parallel()
	jobs, _ := planned(t, spec.Test{System: "etcd", Seed: 1}, 20)
	broad, slow := 0, 0
	for _, j := range jobs {
		if len(workloadsOf(j)) > 10 {
			broad++
		}
		if rate := j.Test().Rate; rate > 0 && rate <= 200 {
			slow++
		}
	}
	if broad < len(jobs)/3 || slow == 0 {
		t.Errorf("of %d runs, %d have nearly all workloads, and %d a low rate", len(jobs), broad, slow)
	}
}

func TestAFindingBelongsToTheWorkloadThatShowsIt(t *testing.T) {
	t.Parallel()
	test := spec.Test{System: "etcd", Workload: "register,set,lock", Nemesis: "kill", Seed: 1}
	s := examined(t, test, hunt.Options{}, 2, func(job.Job) string { return "set=lost" })
	if len(s.Findings) != 1 || s.Findings[0].Workload != "set" || s.Findings[0].Replays.Shown != 3 {
		t.Errorf("%+v", s.Findings)
	}
}

func TestAWorkloadInWhichNothingSucceedsIsDropped(t *testing.T) {
	t.Parallel()
	withLock := 0
	test := spec.Test{System: "etcd", Workload: "register,set,lock", Nemesis: "kill", Seed: 1}
	s, err := pretend(t, t.TempDir(), test, hunt.Options{Parallel: 1}, 5, func(j job.Job) string {
		if slices.Contains(workloadsOf(j), "lock") {
			withLock++
		}
		return "lock=" + nothingSucceeds
	})
	var text strings.Builder
	if err != nil || s.WriteText(&text) != nil || withLock != 1 || !strings.Contains(text.String(), "Dropped the workload lock") {
		t.Errorf("%d runs had the lock, %v\n%s", withLock, err, &text)
	}
}

func TestAKnownBugGetsItsWorkaround(t *testing.T) {
	t.Parallel()
	var without []string
	test := spec.Test{System: "etcd", Version: "3.6.16", Workload: "set,watch", Nemesis: "kill", Seed: 1}
	_, err := pretend(t, t.TempDir(), test, hunt.Options{Parallel: 1}, 6, func(j job.Job) string {
		if watch, runs := memberOf(j, "watch"); runs {
			without = append(without, watch.Test().Options["without"])
		}
		return "watch=revision-conflict"
	})
	if err != nil || len(without) < 3 || strings.Contains(without[0], "mixed-transactions") {
		t.Fatalf("%q, %v", without, err)
	}
	for _, left := range without[1:] {
		if !strings.Contains(left, "mixed-transactions") {
			t.Errorf("a later run leaves out %q", left)
		}
	}
}

func TestAKnownBugOfAProgramStaysKnown(t *testing.T) {
	t.Parallel()
	test := spec.Test{System: "etcd", Client: "true", Workload: "election", Nemesis: "kill", Seed: 1}
	s := examined(t, test, hunt.Options{Parallel: 1, Replays: -1}, 4, always("dead-leader"))
	if len(s.Findings) != 1 || s.Findings[0].Signature.Bug != "etcd-io/etcd#22387" {
		t.Errorf("got %+v", s.Findings)
	}
}

func TestAFindingKeepsTheRunsOfItsConsequences(t *testing.T) {
	t.Parallel()
	s := examined(t, spec.Test{System: "etcd", Seed: 1}, hunt.Options{Replays: -1}, 1, func(job.Job) string {
		return "register=lost-write;lock=double-hold"
	})
	if len(s.Findings) != 1 || len(s.Findings[0].Beside) != 1 {
		t.Fatalf("got %+v", s.Findings)
	}
	f := s.Findings[0]
	folder, err := rundir.Open(f.RunBeside(f.Beside[0]))
	if err != nil {
		t.Fatal(err)
	}
	if results, err := folder.Results(); err != nil || results.Anomalies[0].Name != f.Companions[0] {
		t.Errorf("the run of %v has %+v, %v", f.Companions, results.Anomalies, err)
	}
}
