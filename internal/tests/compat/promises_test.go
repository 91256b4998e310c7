package compat_test

import (
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// withoutPreflight are the builds that had no preflight, no own workloads, and no rounds that cut single links.
var withoutPreflight = slices.Concat(withoutRounds, []string{"ee8c35b9"})

// recheck checks and reports the run in the folder `runs`. It requires the stored values for all fields of T.
func recheck[T any](u user, runs string, code int) T {
	u.Helper()
	run := u.glob(runs + "/*")[0]
	stored := parse[T](u, u.read(run+"/results.json"))
	if got := parse[T](u, u.run(code, "check --json "+run)); !reflect.DeepEqual(got, stored) {
		u.Errorf("check gives %+v, but the run has %+v", got, stored)
	}
	if _, stderr, _ := u.try("report --quiet " + run); stderr != "" || u.read(run+"/index.html") == "" {
		u.Errorf("%s has no report: %s", run, stderr)
	}
	return stored
}

func TestStoredRoundWithCut(t *testing.T) {
	forEachBuild(t, func(u user, _ string) {
		stored := recheck[runWithRounds](u, "cut", 0)
		if !strings.Contains(stored.Rounds[0].Events[0], "cannot reach") {
			u.Fatalf("the run lacks what it was recorded for: %+v", stored)
		}
		got := parse[runWithRounds](u, u.run(0, "replay --json "+u.glob("cut/*")[0]))
		if !reflect.DeepEqual(got, stored) {
			u.Errorf("replay gives %+v, but the run has %+v", got, stored)
		}
	}, withoutPreflight...)
}

type preflight struct {
	Experiments []struct{ Name, Result string }
	OwnCopies   []string `json:"own_copies"`
}

func TestStoredRunWithPreflight(t *testing.T) {
	type fault struct {
		Fault string
		Bit   bool
	}
	type run struct {
		Preflight preflight
		Faults    []fault
	}
	forEachBuild(t, func(u user, _ string) {
		stored := recheck[run](u, "promising", 1)
		if len(stored.Preflight.Experiments) == 0 || !slices.Contains(stored.Faults, fault{"erase", true}) {
			u.Errorf("the run lacks what it was recorded for: %+v", stored)
		}
	}, withoutPreflight...)
}

func TestStoredHuntWithPreflight(t *testing.T) {
	type summary struct {
		Preflight  preflight
		Unsurvived []string
		Findings   []finding
	}
	forEachBuild(t, func(u user, _ string) {
		folder := readHunt(u, "hunt-promising").Folder
		stored := parse[summary](u, u.read(folder+"/hunt.json"))
		if len(stored.Preflight.Experiments) == 0 || len(stored.Unsurvived) == 0 {
			u.Fatalf("the hunt lacks what it was recorded for: %+v", stored)
		}
		if merged := parse[summary](u, u.run(1, "merge --json "+folder)); !reflect.DeepEqual(merged, stored) {
			u.Errorf("merge turns %+v into %+v", stored, merged)
		}
	}, withoutPreflight...)
}

// Redis has lost only the writes that its promise allows it to lose, so the run must stay valid.
func TestStoredFailover(t *testing.T) {
	type pathCount struct {
		Name  string
		Count int
	}
	type run struct {
		Paths       []pathCount
		Consistency struct {
			Lost struct{ Count int } `json:"lost_writes"`
		}
	}
	forEachBuild(t, func(u user, _ string) {
		stored := recheck[run](u, "failover", 0)
		failedOver := func(p pathCount) bool { return p.Name == "failover" && p.Count > 0 }
		if stored.Consistency.Lost.Count == 0 || !slices.ContainsFunc(stored.Paths, failedOver) {
			u.Errorf("the run lacks what it was recorded for: %+v", stored)
		}
	}, withoutPreflight...)
}

// The program and its helper are those of the release.
func TestStoredOwnWorkload(t *testing.T) {
	forEachBuild(t, func(u user, _ string) {
		run := u.glob("custom/*")[0]
		stored := parse[results](u, u.read(run+"/results.json"))
		u.run(2, "check "+run) // only the program can judge it
		if _, err := exec.LookPath("python3"); err != nil {
			u.Skip(err)
		}
		out, _ := u.command("check", "--json", "--client", "python3 -BS tickets.py", run).Output()
		if got := parse[results](u, string(out)); !reflect.DeepEqual(got, stored) {
			u.Errorf("check gives %+v, but the run has %+v", got, stored)
		}
	}, withoutPreflight...)
}
