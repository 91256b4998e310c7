package tests_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/nemesis/lineup"
)

func TestTenRunsWithRoundsHaveEveryChoice(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for system, wanted := range map[string]string{
		"zookeeper": "3 5 partition kill stop disk call admin message lock watch",
		"etcd":      "3 5 partition kill stop disk call admin member message lock watch",
		"redis":     "partition kill disk message sentinel cluster",
		"nats":      "3 5 partition kill message",
		"raft":      "3 5 partition kill message lock cache",
	} {
		seen, counted := map[string]bool{}, 0
		note := func(j job.Job) string {
			plan, _ := j.Plan()
			if len(plan.Rounds[0].Cut) > 0 || counted == 10 { // runs with partial partitions have no choices
				return ""
			}
			counted++
			for _, s := range plan.Possible() {
				seen[s.Fault] = true
				seen["message"] = seen["message"] || s.When != nil && s.When.Message > 0
			}
			for _, word := range append(workloadsOf(j), fmt.Sprint(j.Test().Nodes), j.Test().Options["mode"]) {
				seen[word] = true
			}
			return ""
		}
		o := hunt.Options{Stage: hunt.StageRounds, Parallel: 1}
		if _, err := pretend(t, t.TempDir(), spec.Test{System: system, Seed: 1}, o, 14, note); err != nil {
			t.Fatal(err)
		}
		for word := range strings.FieldsSeq(wanted) {
			if !seen[word] {
				t.Errorf("%s: no run has %s, only %v", system, word, seen)
			}
		}
	}
}

func TestOtherRunsDoNotMakeUpForNodesThatDiffered(t *testing.T) {
	t.Parallel()
	for shown, mentioned := range map[string]bool{nodesDiffer: true, noVerdict: false} {
		test, o := spec.Test{System: "etcd", Workload: "set", Seed: 1}, hunt.Options{Stage: hunt.StageRounds, Parallel: 1}
		s, err := pretend(t, t.TempDir(), test, o, 4, func(job.Job) (own string) {
			own, shown = shown, ""
			return own
		})
		missing := strings.Join(s.Conclusion.Missing, ". ")
		if err != nil || strings.Contains(missing, "different data") != mentioned || mentioned && s.Verdict != checker.Unknown {
			t.Errorf("%v, %q, %v", s.Verdict, missing, err)
		}
	}
}

func TestRunsWithRoundsTakeTurnsAmongAllWorkloads(t *testing.T) {
	t.Parallel()
	for system, wanted := range map[string]string{"nats": "register log", "etcd": "register set counter lock watch append"} {
		var jobs []job.Job
		var seen []string
		o := hunt.Options{Stage: hunt.StageRounds, Parallel: 1}
		_, err := pretend(t, t.TempDir(), spec.Test{System: system, Seed: 1}, o, 8, func(j job.Job) string {
			jobs, seen = append(jobs, j), append(seen, workloadsOf(j)...)
			return ""
		})
		if err != nil {
			t.Fatal(err)
		}
		if missing := lineup.Except(strings.Fields(wanted), seen); len(missing) > 0 {
			t.Errorf("%s: no run has %v, only %v", system, missing, seen)
		}
		if plan, _ := jobs[0].Plan(); !slices.Contains(plan.Faults(), "kill") || jobs[0].Test().Options["level"] == "promised" {
			t.Errorf("%s: the first run has %v and %v", system, plan.Faults(), jobs[0].Test().Options)
		}
	}
}

func TestOnlySystemsThatPromiseProgressGetPartialPartitions(t *testing.T) {
	t.Parallel()
	for system, want := range map[string]string{"etcd": "--x--x", "redis": "------"} {
		got := ""
		note := func(j job.Job) string {
			plan, _ := j.Plan()
			got += map[bool]string{true: "x", false: "-"}[len(plan.Rounds[0].Cut) > 0]
			return ""
		}
		o := hunt.Options{Stage: hunt.StageRounds, Parallel: 1}
		if _, err := pretend(t, t.TempDir(), spec.Test{System: system, Seed: 1}, o, len(want), note); err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: the runs with cut links are %q, want %q", system, got, want)
		}
	}
}
