package tests_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/hunt/random"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/nemesis"
)

// planned returns the jobs of a hunt that finds nothing, after its opening run.
func planned(t *testing.T, test spec.Test, runs int) (jobs []job.Job, s hunt.Summary) {
	t.Helper()
	s, err := pretend(t, t.TempDir(), test, hunt.Options{}, 1+runs, func(j job.Job) string {
		jobs = append(jobs, j)
		return ""
	})
	if err != nil || len(jobs) != 1+runs {
		t.Fatalf("%d of %d runs: %v", len(jobs), runs, err)
	}
	return jobs[1:], s
}

func faultless(j job.Job) bool { return !has(j, func(nemesis.Step) bool { return true }) }

func TestAHuntBeginsWithTheStrongestPromise(t *testing.T) {
	t.Parallel()
	for system, strongest := range map[string]map[string]string{
		"postgres":  {"synchronous-commit": "on", "reads": "primary"},
		"mariadb":   {"isolation": "serializable"},
		"cassandra": {"sync": "batch"},
		"nats":      {"sync": "always"},
	} {
		_, err := pretend(t, t.TempDir(), spec.Test{System: system, Seed: 1}, hunt.Options{}, 1, func(j job.Job) string {
			_, values := j.System()
			for name, want := range strongest {
				if values[name] != want {
					t.Errorf("%s: expected %s=%s in %v", system, name, want, j.Test().Args())
				}
			}
			return ""
		})
		if err != nil {
			t.Error(err)
		}
	}
}

func TestRunsWithoutFaultsComeLaterAndUseFreshKeys(t *testing.T) {
	t.Parallel()
	jobs, _ := planned(t, spec.Test{System: "postgres", Workload: "register", Seed: 1}, 24)
	first := slices.IndexFunc(jobs, faultless)
	fresh := slices.ContainsFunc(jobs, func(j job.Job) bool { return j.Test().Options["ops-per-key"] == "30" })
	if first < 4 || !fresh {
		t.Errorf("the first run without faults is number %d; one has fresh keys: %t", first+1, fresh)
	}
}

func TestEveryPromiseGetsItsTurn(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	jobs, s := planned(t, spec.Test{System: "postgres", Workload: "append", Seed: 1}, 90)
	for _, p := range s.Promises {
		if p.Runs == 0 {
			t.Errorf("not tested: %+v", p)
		}
	}
	if !slices.ContainsFunc(jobs, func(j job.Job) bool {
		o := j.Test().Options
		return o["isolation"] == "serializable" && o["writes-per-key"] == "4"
	}) {
		t.Error("no run is serializable on fresh keys")
	}
	for what, fits := range map[string]func(job.Job) bool{
		"hot keys":        func(j job.Job) bool { return faultless(j) && j.Test().Keys == 2 && j.Test().Rate == spec.NoLimit },
		"an idle phase":   func(j job.Job) bool { return j.Test().Options[spec.IdleOption] != "" },
		"lists in rows":   func(j job.Job) bool { return j.Test().Options["lists"] == "rows" },
		"a graceful stop": func(j job.Job) bool { return has(j, func(s nemesis.Step) bool { return s.Fault == "stop" }) },
	} {
		if !slices.ContainsFunc(jobs, fits) {
			t.Errorf("no run has %s", what)
		}
	}
	for _, j := range jobs {
		if j.Test().Rate > 0 && j.Test().Options[spec.TogetherOption] == "" {
			t.Errorf("the operations of %v may not overlap", j.Given().Args())
		}
	}
}

func TestTheSummaryListsWhatWasNotTested(t *testing.T) {
	t.Parallel()
	test := spec.Test{System: "postgres", Workload: "append", Seed: 1, Options: map[string]string{"mode": "single"}}
	_, s := planned(t, test, 1)
	merged, err := hunt.Merge(s.Folder)
	if err != nil || !slices.Equal(merged.Promises, s.Promises) {
		t.Errorf("merged: %v, %v; want %v", merged.Promises, err, s.Promises)
	}
	for file, wanted := range map[string][]string{
		"hunt.json": {`"setting": "mode=patroni"`},
		"index.html": {
			"Promises tested with crashes: serializable (append); mode=single, ",
			"Promises not tested: snapshot-isolation (append); read-committed (append); mode=standby, mode=patroni, ",
		},
	} {
		text, err := os.ReadFile(filepath.Join(s.Folder, file))
		for _, want := range wanted {
			if err != nil || !strings.Contains(string(text), want) {
				t.Errorf("%s lacks %q: %v\n%q", file, want, err, s.Reach())
			}
		}
	}
}

func TestPlansNoRunWithoutAChanceOfAVerdict(t *testing.T) {
	t.Parallel()
	jobs, s := planned(t, spec.Test{System: "postgres", Version: "12.3", Workload: "append", Seed: 1}, 6)
	for _, j := range jobs {
		if j.Test().Options["mode"] == "patroni" {
			t.Errorf("this version comes without Patroni: %v", j.Given().Args())
		}
	}
	if !slices.Contains(s.Promises, random.Promise{Setting: "mode=patroni"}) {
		t.Errorf("Patroni should be listed as not tested: %v", s.Promises)
	}
	jobs, _ = planned(t, spec.Test{System: "redis", Workload: "cache", Seed: 1}, 15)
	for _, j := range jobs {
		const usedFor, deletes = 6, 1.0 / 8 // as in the workload
		test := j.Test()
		o := spec.Subset(j.Options(), test.Options)
		rounds := test.Time.Seconds() / (usedFor * o.Duration("ttl").Seconds())
		if n := deletes * rounds * float64(test.Keys*o.Int("ops-per-key")); n < 20 {
			t.Errorf("only %.0f deletes in %v", n, test.Args())
		}
	}
}

func TestSlotsMoveInRedisCluster(t *testing.T) {
	t.Parallel()
	jobs, _ := planned(t, spec.Test{System: "redis", Workload: "set", Seed: 1}, 30)
	moves := func(j job.Job) bool { return has(j, func(s nemesis.Step) bool { return s.Arg == "reshard" }) }
	if !slices.ContainsFunc(jobs, moves) {
		t.Error("no run moves slots")
	}
}

func TestTheWorkloadAPIBeginsWithReplicasAndWithoutFaults(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		jobs, _ := planned(t, spec.Test{System: "redis", Seed: seed}, 6)
		first := slices.IndexFunc(jobs, func(j job.Job) bool { return j.Test().Workload == "api" })
		if first < 0 || jobs[first].Test().Nodes < 3 || !faultless(jobs[first]) {
			t.Errorf("the first run of api is number %d: %v", first+1, jobs[max(0, first)].Test().Args())
		}
	}
}
