package tests_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

func TestPrefersSettingsThatWithstandTheFaults(t *testing.T) {
	t.Parallel()
	test := spec.Test{System: "redis", Workload: "set", Nemesis: "disk:lose-unsynced", Options: map[string]string{"mode": "single"}, Seed: 1}
	s, err := pretend(t, t.TempDir(), test, hunt.Options{}, 40, func(j job.Job) string {
		_, values := j.System()
		return map[string]string{"everysec": "lost"}[values["fsync"]]
	})
	if n := s.Outcomes["documented"]; err != nil || n == 0 || n > 12 || s.Excused[0].Runs != n {
		t.Fatalf("%v, %+v, %v", s.Outcomes, s.Excused, err)
	}
	kept, _ := filepath.Glob(filepath.Join(s.Folder, "runs", "x-*"))
	const withAValidOne = 2
	if e := s.Excused[0]; len(kept) != withAValidOne || !slices.Contains(kept, e.Folder) || !strings.Contains(e.Evidence, "disk:lose-unsynced") {
		t.Errorf("kept %q for %+v", kept, e)
	}
}

func TestABrokenPromiseOfAProgramIsNeverValid(t *testing.T) {
	t.Parallel()
	options := map[string]string{"mode": "single", "fsync": "everysec"}
	test := spec.Test{System: "redis", Client: "true", Workload: "set", Nemesis: "kill", Options: options, Seed: 1}
	shows := []string{"", "lost"}
	s, err := pretend(t, t.TempDir(), test, hunt.Options{}, len(shows), func(job.Job) string {
		slices.Reverse(shows)
		return shows[0]
	})
	if err != nil || s.Verdict != checker.Invalid || len(s.Findings) != 0 || s.Outcomes["valid"] != 1 {
		t.Errorf("%+v, %v", s, err)
	}
}

func TestAKnownBugIsNamedOnlyWithItsMessage(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{"java.io.EOFException": "ZOOKEEPER-2332", "No snapshot found": "does not sync", "out of memory": ""} {
		test := spec.Test{System: "zookeeper", Version: "3.9.2", Workload: "set", Nemesis: "disk:torn", Seed: 1}
		s, err := pretend(t, t.TempDir(), test, hunt.Options{}, 1, func(job.Job) string { return "no-recovery:" + line })
		if err != nil || len(s.Findings) != 1 {
			t.Fatalf("%+v, %v", s.Findings, err)
		}
		if known := s.Findings[0].Known; len(known) != min(1, len(want)) || !strings.Contains(strings.Join(known, ""), want) {
			t.Errorf("%s: got %q", line, known)
		}
	}
}

func TestAnotherVersionMayFixOneOfTwoAnomalies(t *testing.T) {
	t.Parallel()
	test := spec.Test{System: "etcd", Version: "3.7.2", Workload: "watch", Seed: 1}
	s, err := pretend(t, t.TempDir(), test, hunt.Options{Findings: 1, Against: "3.7.3"}, 99, func(j job.Job) string {
		return "aborted-read " + map[string]string{"3.7.2": "lost-event/delete"}[j.Test().Version]
	})
	if err != nil || len(s.Findings) != 1 || !says(s.Findings[0], "3 of 3 replays, but lost-event in 0") {
		t.Errorf("%+v, %v", s.Findings, err)
	}
}

func TestAPrimaryWithoutSuccessorIsNeverAwayForLong(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	away := map[string]int{}
	test := spec.Test{System: "redis", Workload: "set", Nodes: 3, Options: map[string]string{"mode": "replicated"}, Seed: 1}
	_, err := pretend(t, t.TempDir(), test, hunt.Options{Stage: hunt.StageRounds, Parallel: 1}, 10, func(j job.Job) string {
		plan, _ := j.Plan()
		for _, r := range plan.Rounds {
			if len(r.Away) == 1 {
				away[r.Away[0]]++
			}
		}
		return ""
	})
	if err != nil || away["leader"] > 0 || len(away) == 0 {
		t.Errorf("%v, %v", away, err)
	}
}

func TestABugOfSeveralSettingsIsNamedOnce(t *testing.T) {
	t.Parallel()
	for threads, want := range map[string]int{"1": 0, "3": 1} {
		options := map[string]string{"mode": "single", "fsync": "always", "io-threads": threads}
		test := spec.Test{System: "redis", Version: "8.8.0", Workload: "set", Nemesis: "kill", Options: options, Seed: 1}
		s, err := pretend(t, t.TempDir(), test, hunt.Options{}, 1, func(job.Job) string { return "lost" })
		if err != nil || len(s.Findings) != 1 || len(s.Findings[0].Known) != want {
			t.Errorf("%s threads: %+v, %v", threads, s.Findings, err)
		}
	}
}
