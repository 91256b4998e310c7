package compat_test

import (
	"cmp"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/suites/deployment"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// withoutDeployments are the builds that had no --config, no quiet rounds, and no experiments in hunts.
var withoutDeployments = slices.Concat(withoutOutages, []string{"dff94707"})

// storedDeployments has the folders of the stored suites of a deployment, each with its failed situation.
var storedDeployments = map[string]string{"deployment": "a power cut", "deployment-without-writes": "nothing fails"}

// failedRun returns the folder of the run of that situation.
func failedRun(u user, runs string) string {
	u.Helper()
	type suite struct {
		Cases []struct{ Runs []struct{ Run string } }
	}
	return parse[suite](u, u.read(u.glob(runs + "/suite-*/suite.json")[0])).Cases[0].Runs[0].Run
}

// classifiedRun has the verdict of a workload, and the class and the cause of each kind of anomaly.
type classifiedRun struct {
	Workload, Verdict string
	Ops               struct{ Total int }
	Classes           []struct {
		Anomaly, Class string
		Count          int
	}
	Explanations []explanation
}

type explanation struct{ Anomaly, Cause, Settings string }

// withoutWrongCause corrects a result of 0.9.0, which also blamed a lease for the updates that a power cut had lost.
func (r classifiedRun) withoutWrongCause() classifiedRun {
	const lost = "lost-update-under-lock"
	if slices.Equal(r.Explanations, []explanation{{lost, "crash", "fsync=no"}, {lost, "lease-end", ""}}) {
		r.Explanations = r.Explanations[:1]
	}
	return r
}

// recheckWorkloads checks and reports a run with several workloads. It and each of them must keep their results.
func recheckWorkloads(u user, run string) (stored []classifiedRun) {
	u.Helper()
	whole := parse[results](u, u.read(run+"/results.json"))
	for line := range strings.Lines(u.run(whole.code(), "check --json "+run)) {
		got := parse[classifiedRun](u, line)
		want := parse[classifiedRun](u, u.read(path.Join(run, "workloads", got.Workload, "results.json"))).withoutWrongCause()
		if !reflect.DeepEqual(got, want) {
			u.Errorf("%s: check gives %+v, but the run has %+v", run, got, want)
		}
		stored = append(stored, want)
	}
	if workloads := u.glob(run + "/workloads/*"); len(stored) != len(workloads) {
		u.Errorf("check prints %d results for %q", len(stored), workloads)
	}
	_, stderr, _ := u.try("report --quiet " + run)
	if word := verdict.FindString(title.FindString(u.read(run + "/index.html"))); !strings.EqualFold(word, whole.Verdict) || stderr != "" {
		u.Errorf("the report of %s says %q; %s", run, word, stderr)
	}
	return stored
}

func TestStoredRunWithConfig(t *testing.T) {
	forEachBuild(t, func(u user, _ string) {
		run := u.glob("configured/*")[0]
		for _, stored := range recheckWorkloads(u, run) {
			if len(stored.Classes) == 0 || stored.Classes[0].Class != "documented" || stored.Explanations[0].Settings != "fsync=no" {
				u.Errorf("the run lacks what it was recorded for: %+v", stored)
			}
		}
		if !strings.Contains(u.read(run+"/index.html"), "--config redis.conf") {
			u.Error("the report's command lacks the file of settings")
		}
	}, withoutDeployments...)
}

func TestStoredRunsOfDeployments(t *testing.T) {
	forEachBuild(t, func(u user, _ string) {
		for runs := range storedDeployments {
			recheckWorkloads(u, failedRun(u, runs))
		}
		run := failedRun(u, "deployment")
		advice := parse[struct{ Summary struct{ Advice string } }](u, u.read(run+"/shrink.json")).Summary.Advice
		if !strings.Contains(advice, "appendfsync always") || !strings.Contains(u.read(run+"/index.html"), advice) {
			u.Errorf("the report of %s lacks the advice %q", run, advice)
		}
	}, withoutDeployments...)
}

func TestStoredSuitesOfDeploymentsMerge(t *testing.T) {
	forEachBuild(t, func(u user, _ string) {
		for runs, situation := range storedDeployments {
			file := u.glob(runs + "/suite-*/suite.json")[0]
			stored := parse[mergedSuite](u, u.read(file))
			if first := stored.Cases[0]; first.Name != situation || first.State != "unexpected" || first.Test["config"] == "" {
				u.Fatalf("the suite lacks what it was recorded for: %+v", stored)
			}
			if got := parse[mergedSuite](u, u.run(1, "merge --json "+file)); !reflect.DeepEqual(got, stored) {
				u.Errorf("merge turns %+v into %+v", stored, got)
			}
		}
	}, withoutDeployments...)
}

func TestStoredSuiteWithAnAcceptedRiskMerges(t *testing.T) {
	forEachBuild(t, func(u user, _ string) {
		file := u.glob("deployment-accepted/suite-*/suite.json")[0]
		stored := parse[mergedSuite](u, u.read(file))
		if stored.Cases[0].State != "known" {
			u.Fatalf("the suite lacks what it was recorded for: %+v", stored)
		}
		merged, _, _ := u.try("merge --json " + file) // another case may have failed
		if got := parse[mergedSuite](u, merged); !reflect.DeepEqual(got, stored) {
			u.Errorf("merge turns %+v into %+v", stored, got)
		}
	}, slices.Concat(withoutDeployments, []string{"667a973c"})...)
}

// One stored known-risks.yaml names a cause, and the other a situation. Each accepts only the run of its own suite.
func TestStoredKnownRisks(t *testing.T) {
	forEachBuild(t, func(u user, _ string) {
		for accepting := range storedDeployments {
			known, err := deployment.ReadKnown(path.Join(u.dir, u.glob(accepting + "/suite-*/known-risks.yaml")[0]))
			if err != nil {
				u.Fatal(err)
			}
			for runs, situation := range storedDeployments {
				stored := parse[rundir.Results](u, u.read(failedRun(u, runs)+"/results.json"))
				row := deployment.Situation{Name: situation}.Judge(stored, path.Join(u.dir, failedRun(u, runs)))
				if fresh := known.New(row.Risks...); len(row.Risks) == 0 || (len(fresh) == 0) != (runs == accepting) {
					u.Errorf("with the risks of %s, the new risks of %s are %+v", accepting, runs, fresh)
				}
			}
		}
	}, withoutDeployments...)
}

// The stored suite has failed in its first situation. With its own known-risks.yaml, it must go on and pass.
func TestIntegrationStoredDeploymentResumes(t *testing.T) {
	dockertest.Need(t)
	forEachBuild(t, func(u user, build string) {
		u.program = cmp.Or(*binary, os.Getenv("FAULTLINE_BIN"))
		if u.program == "" {
			u.Skip("containers need the real command; `make integration` names it in FAULTLINE_BIN")
		}
		folder, run := u.glob("deployment/suite-*")[0], failedRun(u, "deployment")
		u.write("accepted.yaml", u.read(folder+"/known-risks.yaml"))
		cases := "--case power"
		if build != "667a973c" { // later entries accept a risk only in their own situation
			cases += " --shard 1/2"
		}
		out := u.run(0, "suite redis --config redis.conf --version 7.0.15 "+cases+" --shrink 0 "+
			"--resume --runs deployment --known accepted.yaml")
		if !strings.Contains(out, "KNOWN") || !strings.Contains(out, folder) {
			u.Errorf("the suite in %s does not show its risk as accepted:\n%s", folder, out)
		}
		if !strings.Contains(u.read(folder+"/suite.jsonl"), run) {
			u.Errorf("the journal has lost the run %s", run)
		}
	}, withoutDeployments...)
}
