package fronts_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/fronts/habits"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// This file has the habits that take time: slow starts and operations, writes that show late, and an evicted node.

// slowStream draws them, so that the other habits of a seed do not depend on them.
const slowStream = 4

// evicting keeps habits.Evicted away for long enough, after a short partition of another node.
const evicting = `{time: 8s, steps: [{fault: partition, targets: [n1], at: 500ms, for: 900ms},
  {fault: partition, targets: [n3], at: 2500ms, for: 2500ms}]}`

// slowStart is longer than all waits that suit a quick store, except those for a recovery.
const slowStart = 11 * time.Second

func (d dice) drawSlowStart(s *store) {
	// A node that joins asks n1 only once, and a plan's faults would all hit nodes that are still starting.
	if !d.percent(12) || s.Unjoined != "" || s.plan != "" {
		return
	}
	s.ClosedFor, s.FailsFor = 0, 0
	*oneOf(d, &s.StartsIn, &s.ClosedFor, &s.FailsFor) = d.between(slowStart, 2*slowStart)
}

func (d dice) drawSlowness(s *store) {
	d.drawSlowStart(s)
	// Without faults, a run never lasts longer than its --time. An operation of a helped program has many requests.
	if d.percent(15) && s.faults != "none" && !s.Helped {
		s.Takes, s.OneAtATime = d.between(100*time.Millisecond, 300*time.Millisecond), d.percent(50)
	}
	if d.percent(25) && s.workload == "register" && !s.NoEval { // WATCH would compare the old value
		s.ShowsAfter = d.between(300*time.Millisecond, 1500*time.Millisecond)
	}
	d.drawEviction(s)
	if s.workload == "custom" && s.nodes > 1 && !s.hasAdmin() && !s.startsSlowly() && d.percent(50) {
		s.Unjoined = oneOf(d, habits.Exits, habits.ReadsEmpty, habits.ServesNoOne)
	}
}

func (d dice) drawEviction(s *store) {
	if !d.percent(25) || s.nodes == 1 || s.Advertises || !s.plain() {
		return
	}
	s.plan, s.EvictedFor = evicting, d.between(time.Second, 10*time.Second)
	// Only followers that forward can do without an evicted leader. These runs use up a part of the 5 % that may be unknown.
	if s.Followers == habits.Forward && d.percent(40) {
		s.EvictedFor = habits.UntilRestart
	}
}

func (s store) startsSlowly() bool { return max(s.StartsIn, s.ClosedFor, s.FailsFor) >= slowStart }

func (s store) slowTraits() map[string]bool {
	return map[string]bool{
		"slow operations":              s.Takes > 0,
		"writes that show late":        s.ShowsAfter > 0,
		"an evicted node that returns": s.EvictedFor > 0 && s.EvictedFor < habits.UntilRestart,
	}
}

// longTraits are those whose runs take too long for the sample.
func (s store) longTraits() map[string]bool {
	return map[string]bool{
		"a slow start and kills":              s.startsSlowly() && s.hasKills(),
		"a slow start and rounds":             s.startsSlowly() && s.rounds,
		"one operation at a time":             s.OneAtATime,
		"a node that stays evicted":           s.EvictedFor == habits.UntilRestart,
		"an own workload, and unjoined nodes": s.workload == "custom" && s.Unjoined != "",
	}
}

// needsNightly skips a test that takes minutes, unless the drawn stores are tested too.
func needsNightly(t *testing.T) {
	t.Helper()
	if os.Getenv(correctVariable) == "" || os.Getenv(seedVariable) != "" {
		t.Skipf("set %s without %s, as `make generated-stores` does", correctVariable, seedVariable)
	}
}

func slowStore(change func(*store)) store {
	s := store{seed: 1, nodes: 3, workload: "register"}
	s.Habits = habits.Habits{Client: habits.HTTP, Workloads: []string{"register"}, CAS: true, Followers: habits.Redirect}
	change(&s)
	return s
}

func TestHuntsOfSlowStores(t *testing.T) { //nolint:tparallel // other hunts would take the processors
	needsNightly(t)
	front := buildFront(t)
	for name, s := range map[string]store{
		"a slow start": slowStore(func(s *store) { s.StartsIn = slowStart }),
		"a slow program": slowStore(func(s *store) {
			s.Client, s.Keep, s.Takes, s.OneAtATime = habits.Program, true, 120*time.Millisecond, true
			s.Followers = habits.Forward
		}),
		"strict keys": slowStore(func(s *store) { s.FailsFor, s.StrictKeys = slowStart, true }),
		"a bug":       slowStore(func(s *store) { s.ClosedFor, s.Bug, s.Followers = slowStart, "follower-read", habits.Forward }),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			folder := t.ArtifactDir()
			test := faultline.Test{System: front.install(t, s, folder), On: "local", Seed: 1}
			limits := faultline.Hunting{For: 3 * time.Minute, Parallel: 1, Findings: 1, Replays: -1, Shrink: -1}
			hunt, err := front.lab(t, filepath.Join(folder, "runs")).Hunt(t.Context(), test, limits)
			want := checker.Valid
			if s.Bug != "" {
				want = checker.Invalid
			}
			if err != nil || hunt.Verdict != want {
				t.Fatalf("got %v, %v; want %v", hunt.Headline(), err, want)
			}
			if s.Bug == "" && hunt.Working < 0.5 {
				t.Errorf("clients worked for only %.0f %% of the time", 100*hunt.Working)
			}
			keeps := slices.ContainsFunc(hunt.Preflight.Experiments, func(e rundir.Experiment) bool {
				return strings.Contains(e.Result, "a hunt keeps its nodes")
			})
			if s.startsSlowly() && keeps == s.StrictKeys {
				t.Errorf("the preflight is %v", hunt.Preflight.Experiments)
			}
		})
	}
}

func TestAnErasedMemberGetsTimeForItsStart(t *testing.T) {
	needsNightly(t)
	front, folder := buildFront(t), t.ArtifactDir()
	s := slowStore(func(s *store) { s.Members, s.RejoinsErased, s.StartsIn = habits.ByRequest, true, 40*time.Second })
	test := faultline.Test{System: front.install(t, s, folder), On: "local"}.WithSeed(0)
	found, err := front.lab(t, filepath.Join(folder, "runs")).Preflight(t.Context(), test)
	rejoined := func(e rundir.Experiment) bool { return e.Name == rundir.ExperimentMembers && !e.Gap }
	if err != nil || !slices.ContainsFunc(found.Experiments, rejoined) {
		t.Errorf("got %v, %v", found.Experiments, err)
	}
}
