package tests_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/explain/examine"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A bug is a model of a server's bug. It shows in the workload cache if a run has all that it needs.
type bug struct {
	// needs has words such as "snapshot", "crash" or "config=--a=1"; see has.
	needs []string
	// inRelease is set if the release has the bug too, and not only the user's image.
	inRelease bool
	// shows decides whether a run with all ingredients shows the bug. If it is nil, each does.
	shows func() bool
	// stallsAfter is the time of the anomaly, if the nodes then stall for an hour in a power cut.
	stallsAfter time.Duration
}

// has reports whether a job has an ingredient.
func has(j job.Job, ingredient string) bool {
	t := j.Test()
	plan, _ := j.Plan()
	anyRound := func(matches func(nemesis.Round) bool) bool { return slices.ContainsFunc(plan.Rounds, matches) }
	switch name, value, isSetting := strings.Cut(ingredient, "="); {
	case isSetting:
		return slices.Contains(strings.Split(t.Options[name], ";"), value)
	case ingredient == "snapshot":
		return anyRound(func(r nemesis.Round) bool { return len(r.Away) == 1 }) && t.Options["snapshot-count"] != "100000"
	case ingredient == "election":
		return anyRound(func(r nemesis.Round) bool { return slices.Contains(r.Away, "leader") })
	}
	return slices.Contains(slices.Concat(findings.KindsOf(plan.Possible()), spec.Names(t.Workload)), ingredient)
}

// perform pretends to run a job on a server with the bug.
func (b bug) perform(_ context.Context, runs string, j job.Job) (runner.Outcome, error) {
	folder, err := rundir.Create(runs, "etcd", "pretended", time.Now(), j.Test().Seed)
	if err != nil {
		return runner.Outcome{}, err
	}
	record := j.Record()
	r := judge.Unchecked(record, errors.New("pretended"))
	r.Verdict, r.Error, r.Reason = checker.Valid, "", ""
	for _, way := range []string{"snapshot", "election"} {
		record.Paths = append(record.Paths, rundir.Path{Name: way, Way: way})
		r.Paths = append(r.Paths, rundir.PathCount{Name: way, Count: map[bool]int{true: 1}[has(j, way)]})
	}
	plan, _ := j.Plan()
	for i, round := range plan.Rounds {
		r.Rounds = append(r.Rounds, rundir.Round{Start: time.Duration(i) * time.Second, Away: round.Away})
		r.Duration += time.Second
	}
	lacks := func(ingredient string) bool { return !has(j, ingredient) }
	isBuggy := b.inRelease || j.Test().Image != ""
	if isBuggy && has(j, "cache") && !slices.ContainsFunc(b.needs, lacks) && (b.shows == nil || b.shows()) {
		found := rundir.Anomaly{Anomaly: checker.Anomaly{Name: "early-eviction", Ops: []int{1}}, Class: "bug"}
		if found.Time = b.stallsAfter; b.stallsAfter > 0 && has(j, "power-cut") {
			r.Duration += time.Hour
		}
		if j.Several() {
			found.Workload = "cache"
		}
		r.Verdict, r.Anomalies = checker.Invalid, []rundir.Anomaly{found}
	}
	return runner.Outcome{Results: r, Folder: folder.Path}, errors.Join(folder.WriteTest(record), folder.WriteResults(r))
}

func parts() spec.Parts {
	lab := testlab.Lab()
	return spec.Parts{Systems: lab.Systems, Workloads: lab.Workloads, Faults: lab.Faults, Environments: lab.Environments}
}

func usualCase() spec.Test {
	return spec.Test{
		System: "etcd", On: "docker", Workload: "register,lock,cache", Rate: 600, Seed: 1,
		Options: map[string]string{"snapshot-count": "100", "cache:ttl": "4s"},
		Plan: `{rounds: [{for: 3s}, {away: [follower1], for: 2s}, {away: [leader], for: 2s}, {for: 1s, then: "admin:compact"},
			{away: [leader, follower1, follower2], fault: "disk:lose-unsynced"}, {for: 2s}]}`,
	}
}

func ownImage() spec.Test {
	t := usualCase()
	t.Image = "mine:1"
	return t
}

// examined examines a failure of a test on a server with a bug.
func examined(t *testing.T, b bug, test spec.Test, limit time.Duration) examine.Result {
	t.Helper()
	subject, err := examine.Compared(parts(), test, usualCase(), "")
	if err != nil {
		t.Fatal(err)
	}
	runs := t.TempDir()
	always := b
	always.shows = nil
	if subject.From, err = always.perform(t.Context(), runs, subject.Job); err != nil || subject.From.Verdict != checker.Invalid {
		t.Fatalf("the test does not show the bug: %v", err)
	}
	lab := examine.Lab{Parts: parts(), Perform: b.perform, Runs: runs, Program: "faultline"}
	found, err := examine.Run(t.Context(), lab, subject, examine.Limits{Time: limit, Share: 0.5, Tries: examine.Tries})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func requireSentences(t *testing.T, found examine.Result, patterns ...string) {
	t.Helper()
	text := strings.Join(found.Summary.Sentences, "\n")
	for _, pattern := range patterns {
		begin, rest, _ := strings.Cut(pattern, "…")
		fits := func(s string) bool { return strings.HasPrefix(s, begin) && strings.Contains(s, rest) }
		if !slices.ContainsFunc(found.Summary.Sentences, fits) {
			t.Errorf("no sentence is like %q:\n%s", pattern, text)
		}
	}
}

func TestItNamesWhatTheServersMustGoThrough(t *testing.T) {
	t.Parallel()
	found := examined(t, bug{needs: []string{"snapshot"}}, ownImage(), time.Hour)
	requireSentences(t, found,
		"Your image shows this in 3 of 3 runs, and etcd 3.…in 0 of 3 runs.",
		"It needs the workload cache, a node that gets a snapshot…: without each, it shows in 0 of 3 runs.",
		"It does not need …the workloads register and lock",
		"It does not need …a change of the leader",
		"It does not need …a power cut",
	)
	for _, want := range []string{"faultline run ", "--workload cache ", "--image mine:1", "--plan '{rounds: [{away: ["} {
		if !strings.Contains(found.Summary.Command, want) {
			t.Errorf("%q is missing in %s", want, found.Summary.Command)
		}
	}
	page, err := os.ReadFile(filepath.Join(found.Small.Folder, rundir.IndexFile))
	if err != nil || !strings.Contains(string(page), found.Summary.Sentences[0]) {
		t.Errorf("the page of the smallest run lacks the experiments: %v", err)
	}
}

func TestItLeavesOutTheSlowRoundsAfterTheAnomaly(t *testing.T) {
	t.Parallel()
	found := examined(t, bug{needs: []string{"snapshot"}, stallsAfter: 2500 * time.Millisecond}, ownImage(), time.Hour)
	if got := found.Trials[slices.IndexFunc(found.Trials, func(a examine.Attempt) bool { return a.What == "again" })]; got.Left != "3 rounds" {
		t.Errorf("the repetition has %s", got.Left)
	}
	if !slices.Contains(found.Summary.Spared, "election") {
		t.Errorf("only %v are spared", found.Summary.Spared)
	}
}

func TestABugWithoutFaultsNeedsNone(t *testing.T) {
	t.Parallel()
	found := examined(t, bug{inRelease: true}, ownImage(), time.Hour)
	requireSentences(t, found, "Your image shows this in 3 of 3 runs, and etcd 3.…in 1 of 1 runs.", "It does not need …any fault")
	if found.Control.Answer != findings.Present {
		t.Errorf("the control is %+v", found.Control)
	}
}

func TestItFindsOneLineAmongTheUsersSettings(t *testing.T) {
	t.Parallel()
	test := usualCase()
	test.Options["config"] = "--a=1;--b=2;--c=3;--d=4;--e=5"
	test.Options["backend-batch"] = "10"
	found := examined(t, bug{needs: []string{"config=--d=4", "crash"}, inRelease: true}, test, time.Hour)
	requireSentences(t, found,
		"With your settings, etcd 3.…and the same server without them in 0 of 3 runs.",
		"It needs the workload cache, a crash …the line “--d=4”", "It does not need …a power cut",
	)
	if advice := found.Summary.Advice; !strings.HasPrefix(advice, "Remove or change the line “--d=4”, and") {
		t.Errorf("the advice is %q", advice)
	}
	for _, n := range found.Needs {
		if n.Answer == findings.Necessary && len(n.Settings) == 1 && n.Settings[0] != "config=--d=4" {
			t.Errorf("%s is blamed", n.Words())
		}
	}
}

func TestWithoutTimeNothingIsClaimed(t *testing.T) {
	t.Parallel()
	found := examined(t, bug{needs: []string{"snapshot"}}, ownImage(), time.Nanosecond)
	requireSentences(t, found, "No experiment has ended…nothing is decided")
	if len(found.Needs) > 0 || found.Summary.Command != "" || found.Small.Folder != "" {
		t.Errorf("%+v", found.Record)
	}
}

func TestAFailureThatNeverRecursStaysUndecided(t *testing.T) {
	t.Parallel()
	found := examined(t, bug{shows: func() bool { return false }}, ownImage(), time.Hour)
	requireSentences(t, found, "Your image shows this in 0 of 9 runs…not enough to clear", "No experiment has shown it again")
	if len(found.Needs) > 0 {
		t.Errorf("%+v", found.Needs)
	}
}

// The model knows what each bug needs. A claim that something is not necessary must always be right. With a bug that
// shows in only some runs, the rule of evidence allows a few wrong claims that something is necessary.
func TestClaimsAgreeWithTheModel(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	rng := rand.New(rand.NewPCG(1, 2))
	ingredients := []string{"snapshot", "election", "crash", "power-cut", "admin:compact", "register"}
	claims, wrong := 0, 0
	for range 30 {
		var b bug
		for _, i := range rng.Perm(len(ingredients))[:rng.IntN(3)] {
			b.needs = append(b.needs, ingredients[i])
		}
		if rng.IntN(3) == 0 {
			luck := rand.New(rand.NewPCG(rng.Uint64(), 2))
			b.shows = func() bool {
				mu.Lock()
				defer mu.Unlock()
				return luck.Float64() < 0.8
			}
		}
		needed := append(findings.WithImplied(b.needs...), "cache")
		for _, n := range examined(t, b, ownImage(), time.Hour).Needs {
			isNeeded := slices.ContainsFunc(n.Names(), func(name string) bool { return slices.Contains(needed, name) })
			causesWay := len(n.Faults) > 0 && (slices.Contains(needed, "snapshot") || slices.Contains(needed, "election"))
			switch {
			case n.Answer == findings.Unnecessary && isNeeded:
				t.Errorf("a bug that needs %v is said not to need %s", b.needs, n.Words())
			case n.Answer != findings.Necessary:
			case isNeeded || causesWay:
				claims++
			case b.shows == nil:
				t.Errorf("a bug that needs %v is said to need %s", b.needs, n.Words())
			default:
				wrong++
			}
		}
	}
	if claims < 30 || wrong > claims/10 {
		t.Errorf("%d claims are right, and %d wrong", claims, wrong)
	}
}

// An experiment that cannot run leaves its question undecided, which would waste the failures of the bundled suites.
func TestEachCaseOfTheSuitesCanRunWithoutEachOfItsFaults(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"etcd", "zookeeper", "redis", "raft"} {
		s, err := suites.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range s.Cases {
			c.Test.Seed = 1
			j, err := job.Resolve(parts(), c.Test)
			if err != nil {
				t.Fatal(err)
			}
			plan, _ := j.Plan()
			hit := func(context.Context, job.Job) (examine.Trial, error) { return examine.Trial{Match: examine.Hit}, nil }
			in := examine.Inquiry{Base: examine.RecipeOf(j, rundir.Results{}), Ways: []string{"snapshot", "election", "compaction"}}
			in.Rate = func() findings.Recurrence { return findings.Recurrence{Tries: 3, Shown: 3} }
			all := in
			all.Only = findings.KindsOf(plan.Possible())
			for _, inquiry := range []examine.Inquiry{in, all} {
				needs, err := examine.Bench{Parts: parts(), Try: hit}.Needs(t.Context(), inquiry)
				for _, n := range needs {
					if err != nil || n.Replays.Tries == 0 {
						t.Errorf("%s: %s cannot run without %s: %v", name, c.Name, n.Words(), err)
					}
				}
			}
		}
	}
}
