package endtoend_test

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/env/sim"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func simulatedRounds(seed uint64) faultline.Test {
	return faultline.Test{On: "sim", Seed: seed, Options: map[string]string{"plan": "rounds", "vary": "false"}}
}

func planFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rounds.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTenThousandRoundsOfACorrectStore(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	workloads := []string{"register", "set", "lock", "cache", "counter"}
	for seed, played := 1, 0; played < 10_000; seed++ {
		test := simulatedRounds(uint64(seed))
		test.Workload, test.Nodes = workloads[seed%len(workloads)], 3+seed%2*2
		test.Nemesis, test.Time = "partition,kill", 2*time.Minute
		_, run, _ := mustRun(t, test)
		if rundir.LeaderChanges(run.Rounds) < 10 {
			t.Fatalf("seed %d: the leader has hardly changed in %d rounds", seed, len(run.Rounds))
		}
		played += len(run.Rounds)
	}
}

func TestRoundsFindShrinkAndReplayPlantedBugs(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for _, bug := range []string{"ack-before-commit", "commit-unchecked", "stale-read"} {
		lab, test := testlab.Lab(), simulatedRounds(1)
		lab.Folder, test.Bug = t.TempDir(), bug
		run, err := lab.Run(t.Context(), test)
		if err != nil || run.Verdict != checker.Invalid {
			t.Fatalf("%s: %v, %v", bug, run, err)
		}
		small, err := lab.Shrink(t.Context(), run)
		if err != nil || len(small.Rounds) > 6 {
			t.Fatalf("%s: shrunk to %d rounds: %v", bug, len(small.Rounds), err)
		}
		for _, first := range []faultline.Run{run, small} {
			again, err := lab.Replay(t.Context(), first)
			same := maps.Equal(again.AnomalyCounts(), first.AnomalyCounts()) && again.Duration == first.Duration
			if err != nil || again.Verdict != checker.Invalid || !same {
				t.Errorf("%s: %v is replayed as %v: %v", bug, first, again, err)
			}
		}
	}
}

func TestWrittenRoundsArePlayedAndStored(t *testing.T) {
	t.Parallel()
	test := faultline.Test{On: "sim", Seed: 1, Nodes: 5, Options: map[string]string{"vary": "false"}}
	test.Plan = planFile(t, `rounds:
  - {away: [n4], writes: 2}
  - {away: [absent1, leader], fault: kill, writes: 3}
  - {away: [absent2]}`)
	lab, run, folder := mustRun(t, test)
	first := run.Rounds[0].Leader
	wantAway, wantWrites := [][]string{{"n4"}, {"n4", first}, {first}, nil}, []int{2, 3, 0, 0}
	if len(run.Rounds) != len(wantAway) {
		t.Fatalf("a last round must connect all nodes: %+v", run.Rounds)
	}
	for i, r := range run.Rounds {
		if !slices.Equal(r.Away, wantAway[i]) || r.Writes != wantWrites[i] || !slices.Contains(r.Connected, r.Leader) {
			t.Errorf("round %d: %+v", i+1, r)
		}
	}
	if !strings.Contains(strings.Join(run.Warnings, " "), "dropped packets instead of resetting") {
		t.Errorf("the simulator has no connections, but the warnings are %q", run.Warnings)
	}
	checked, _, err := lab.Check(t.Context(), folder, rundir.CheckBudget{}, "")
	if err != nil || checked.Verdict != checker.Valid || !reflect.DeepEqual(checked.Rounds[1], run.Rounds[1]) {
		t.Errorf("checked again: %v, %+v, %v", checked.Verdict, checked.Rounds, err)
	}
}

func TestRoundsTellAStalledMajorityFromASlowOne(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// After n3 has died, no node serves for this time. If needsAll, its return ends that.
		outage   time.Duration
		needsAll bool
		want     checker.Verdict
	}{
		"slow":            {5 * time.Second, false, checker.Valid},
		"too slow to say": {time.Hour, false, checker.Unknown},
		"stalled":         {time.Hour, true, checker.Invalid},
	} {
		var world *sim.World
		var until time.Duration
		lab := traced(t, &world)
		raft := slices.IndexFunc(lab.Systems, func(s clients.System) bool { return s.Name == "raft" })
		lab.Systems[raft].State.Serves = func(ctx context.Context, _ clients.Target) error {
			state, err := world.State(ctx, "n3")
			if state == cluster.Dead && until == 0 {
				until = world.Now() + c.outage
			}
			if world.Now() < until && (state == cluster.Dead || !c.needsAll) {
				return errors.New("no quorum")
			}
			return err
		}
		test := faultline.Test{On: "sim", Seed: 1, Nodes: 3, Options: map[string]string{"vary": "false"}}
		test.Plan = planFile(t, "rounds: [{away: n3, fault: kill, writes: 2}]")
		run, err := lab.Run(t.Context(), test)
		if err != nil || run.Verdict != c.want || (run.AnomalyCounts()["no-recovery"] > 0) != c.needsAll {
			t.Errorf("%s: got %v, want %v: %v", name, run, c.want, err)
		}
	}
}

// With these settings, ZooKeeper notices dropped packets only after 200 s, which is longer than a round waits.
// So the leader changes only if the connections are reset.
func TestIntegrationRoundsResetAndInterrupt(t *testing.T) {
	dockertest.Need(t)
	test := faultline.Test{System: "zookeeper", Workload: "set"}.WithSeed(0)
	test.Options = map[string]string{"sync-limit": "1000", "level": "promised"}
	test.Plan = planFile(t, `rounds:
  - {away: [leader], writes: 3}
  - interrupt: {when: {node: absent1, message: 2, half: true, port: 2888}}
  - {writes: 3}`)
	_, run, _ := mustRun(t, test)
	old := run.Rounds[0].Before[0]
	if run.Rounds[0].Leader == old || run.Rounds[1].Interrupted != old {
		t.Errorf("got %+v", run.Rounds)
	}
	ofOld := func(c rundir.CatchUp) bool { return c.Node == old }
	if slices.ContainsFunc(run.Rounds[1].CatchUps, ofOld) || !slices.ContainsFunc(run.Rounds[2].CatchUps, ofOld) {
		t.Errorf("%s must catch up only in the last round: %+v", old, run.Rounds)
	}
}

func TestIntegrationLocalNodesFeelAnInterruption(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts processes")
	}
	test := faultline.Test{On: "local"}.WithSeed(0)
	test.Plan = planFile(t, `rounds:
  - {away: [follower1], writes: 3}
  - interrupt: {when: {node: leader, message: 2}}
  - {writes: 3}`)
	_, run, _ := mustRun(t, test) // an interruption that nobody has felt makes it unknown
	if run.Rounds[1].Interrupted == "" {
		t.Errorf("got %+v", run.Rounds)
	}
}

func writtenRounds(t *testing.T, nodes int, plan string) faultline.Test {
	t.Helper()
	test := faultline.Test{On: "sim", Seed: 1, Nodes: nodes, Rate: 200, Workload: "set", Plan: planFile(t, plan)}
	test.Options = map[string]string{"vary": "false"}
	return test
}

func TestRoundsThatCannotMeanWhatTheySayAreRefused(t *testing.T) {
	t.Parallel()
	for _, round := range []string{
		"{away: [n1, n2], writes: 4}",
		`{away: [leader], fault: "disk:enospc", writes: 2}`,
		"{away: [absent1], fault: kill, writes: 2}",
	} {
		lab := testlab.Lab()
		lab.Folder = t.TempDir()
		_, err := lab.Run(t.Context(), writtenRounds(t, 3, "rounds:\n- {away: follower1}\n- "+round))
		if !errors.Is(err, faultline.ErrInput) || !strings.Contains(err.Error(), "rounds.yaml:3:") {
			t.Errorf("%s: %v", round, err)
		}
	}
}

func TestRoundsThatWereNotPlayedAsWrittenAreUnknown(t *testing.T) {
	t.Parallel()
	for rounds, want := range map[string]string{
		"{away: n1, writes: 1}, {away: [n1, n2], writes: 2}":             "round 2 was not played as written",
		"{away: n1}, {away: absent1}, {away: n1, fault: kill}":           "kill would hit no node",
		"{away: n1}, {away: [n1, absent1]}":                              "are not different nodes",
		"{away: n1, fault: kill, then: 'kill:n1'}":                       "hit only nodes that were away",
		"{away: n1, end: at-once}, {away: leader, fault: 'kill:leader'}": "no connected node is known to lead",
	} {
		lab := testlab.Lab()
		lab.Folder = t.TempDir()
		run, err := lab.Run(t.Context(), writtenRounds(t, 4, "rounds: ["+rounds+"]"))
		if err != nil || run.Verdict != checker.Unknown || !strings.Contains(run.Why(), want) {
			t.Errorf("%s: %v, %v", rounds, run, err)
		}
	}
}

func TestAFaultAfterTheWritesHitsTheNodesThatItNames(t *testing.T) {
	t.Parallel()
	_, run, _ := mustRun(t, writtenRounds(t, 3, `rounds: [{writes: 3, then: "kill:leader"}, {then: "pause:all"}]`))
	if !slices.Equal(run.Faults[0].Targets, []string{run.Rounds[0].Leader}) || len(run.Faults[1].Targets) != 3 {
		t.Errorf("%+v in %+v", run.Faults, run.Rounds)
	}
}

func TestTheHeadlineOmitsFaultsOfRoundsThatWereNotReached(t *testing.T) {
	t.Parallel()
	_, run, _ := mustRun(t, writtenRounds(t, 3, "time: 1ms\nrounds: [{away: leader, writes: 3}, {away: leader, fault: kill}]"))
	first, details := reports.Headline(run.Results)
	if text := first + details; !strings.Contains(text, "across 1 partition and 1 change of the leader.") {
		t.Error(text)
	}
}

// A user's own fault declares that it silences its nodes, whatever its commands do.
func TestALeaderThatAFaultLeavesInPlaceIsNoAnomaly(t *testing.T) {
	t.Parallel()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	mild := slices.IndexFunc(lab.Faults, func(f nemesis.Fault) bool { return f.Name == "duplicate" })
	lab.Faults[mild].Effect = history.Silences
	run, err := lab.Run(t.Context(), writtenRounds(t, 3, "rounds: [{away: leader, fault: duplicate, writes: 2}]"))
	if err != nil || run.Verdict != checker.Unknown || !strings.Contains(run.Why(), "still leads") {
		t.Errorf("%v, %v", run, err)
	}
}

// TestRoundsShowPlantedBugs logs how many short runs with drawn rounds show each planted bug of elections and replication.
func TestRoundsShowPlantedBugs(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	const seeds = 20
	lab, sum := testlab.Lab(), 0
	lab.Folder = t.TempDir()
	for bug := range strings.FieldsSeq("vote-any-log no-step-down ack-before-commit commit-no-quorum commit-unchecked " +
		"apply-before-commit restart-applies-log stale-read read-before-noop no-log-check") {
		shown := 0
		for seed := uint64(1); seed <= seeds; seed++ {
			test := simulatedRounds(seed)
			test.Bug, test.Nodes, test.Nemesis = bug, 3+int(seed%2)*2, "partition,kill"
			test.Workload, test.Time, test.Rate = "register", 5*time.Second, 200
			run, err := lab.Run(t.Context(), test)
			if err != nil {
				t.Fatal(err)
			}
			if run.Verdict == checker.Invalid {
				shown++
			}
		}
		t.Logf("%s: %d of %d", bug, shown, seeds)
		sum += shown
	}
	t.Logf("all: %d", sum)
	if sum < 2*seeds {
		t.Errorf("only %d runs have shown their bug", sum)
	}
}
