package endtoend_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/explain/examine"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// This file holds the story and the experiments of a simulated failure against the truth. A simulation is
// deterministic, so its twin without the planted bug does exactly the same until that bug fires.

// twinOf performs a run again without its planted bug.
func twinOf(t *testing.T, lab faultline.Lab, run faultline.Run) faultline.Run {
	t.Helper()
	run.Test.Bug = ""
	twin, err := lab.Replay(t.Context(), run)
	if err != nil || len(twin.Anomalies) > 0 {
		t.Fatalf("the twin without the bug is %v: %v", twin, err)
	}
	return twin
}

// historyOf returns the history of one workload of a run.
func historyOf(t *testing.T, run faultline.Run, workload string) *history.History {
	t.Helper()
	dir := run.Folder
	if len(run.Workloads) > 0 {
		dir = filepath.Join(dir, rundir.WorkloadDir(workload))
	}
	folder, err := rundir.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	h, err := folder.History()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// firedBy returns when clients first saw something else than in the twin, or history.Forever.
func firedBy(t *testing.T, run, twin faultline.Run) time.Duration {
	t.Helper()
	first := history.Forever
	for _, workload := range spec.Names(run.Workload) {
		buggy, correct := historyOf(t, run, workload), historyOf(t, twin, workload)
		for i := range buggy.Len() {
			if i >= correct.Len() || !reflect.DeepEqual(buggy.Operation(i), correct.Operation(i)) {
				first = min(first, buggy.Invoke(i))
				break
			}
		}
	}
	return first
}

// checkStory checks that the first story of a failure is about what the bug has done.
func checkStory(t *testing.T, lab faultline.Lab, run faultline.Run, workloadOfBug string) {
	t.Helper()
	report := checkReport(t, run.Folder)
	if len(report.Story) == 0 {
		t.Fatalf("the failure has no story: %s", report)
	}
	twin := twinOf(t, lab, run)
	lead, fired := verdict.LeadAnomaly(run.Results), firedBy(t, run, twin)
	if len(lead.Ops) > 0 && lead.Time < fired { // an invariant inside the nodes can break before any client notices
		t.Errorf("the story ends at %v, but the bug has changed nothing before %v: %s", lead.Time, fired, report)
	}
	correct := historyOf(t, twin, lead.Workload)
	for _, e := range report.Story {
		if !e.Red || e.Op == nil {
			continue
		}
		if i := correct.At(e.Op.Index); i >= 0 && e.Op.Done < fired && reflect.DeepEqual(correct.Operation(i), *e.Op) {
			t.Errorf("the correct store gives the red answer too: %s", report)
		}
	}
	hasOwnWorkload := workloadOfBug != "register" && slices.Contains(spec.Names(run.Workload), workloadOfBug)
	if hasOwnWorkload && lead.Workload != "" && len(lead.Ops) > 0 && lead.Workload != workloadOfBug {
		t.Errorf("the bug concerns the workload %s, but the story is about %s: %s", workloadOfBug, lead.Workload, report)
	}
}

// rareBug is a rate after which an absence takes 16 runs, where the examination has mostly had 3.
var rareBug = findings.Recurrence{Tries: 4, Shown: 1}

// checkClaims examines a failure, and repeats each experiment with more seeds. Any anomaly counts then, since only
// the bug can cause one.
func checkClaims(t *testing.T, lab faultline.Lab, folder string, test faultline.Test) {
	t.Helper()
	usual := test
	usual.Bug = ""
	lab.Shrinking.Limit = time.Hour
	small, err := lab.Examine(t.Context(), folder, test, usual)
	text, errRead := os.ReadFile(filepath.Join(folder, experiments.File))
	var record examine.Record
	if err != nil || errRead != nil || json.Unmarshal(text, &record) != nil || small.Folder == "" {
		t.Fatalf("the examination has failed: %v, %v: %s", err, errRead, text)
	}
	t.Log(strings.Join(record.Summary.Sentences, "\n"))
	if record.Control == nil || record.Control.Tries == 0 || record.Control.Shown > 0 {
		t.Errorf("the correct store was not tried, or is said to show the anomaly: %+v", record.Control)
	}
	twinOf(t, lab, small)
	truth := truthAbout(t, lab, small)
	for _, claim := range record.Needs {
		i := slices.IndexFunc(truth, func(n findings.Need) bool { return slices.Equal(n.Names(), claim.Names()) })
		switch {
		case i >= 0 && claim.Answer == findings.Necessary && truth[i].Answer == findings.Unnecessary:
			t.Errorf("it is said to need %s, but shows without in %s", claim.Words(), truth[i].Replays.Counts())
		case i >= 0 && claim.Answer == findings.Unnecessary && truth[i].Answer != findings.Unnecessary:
			t.Errorf("it is said not to need %s, but shows without in %s", claim.Words(), truth[i].Replays.Counts())
		case i < 0 && claim.Answer == findings.Unnecessary && stillHas(small, claim):
			t.Errorf("it is said not to need %s, but the smallest run has that", claim.Words())
		}
	}
}

// stillHas reports whether a run has had the way, a workload or a fault of a claim.
func stillHas(run faultline.Run, claim findings.Need) bool {
	if claim.Way != "" {
		return slices.Contains(examine.WaysIn(runner.Outcome{Results: run.Results, Folder: run.Folder}), claim.Way)
	}
	had := spec.Names(run.Workload)
	for _, f := range run.Faults {
		if kind := experiments.KindOf(f.Fault); f.Fault != "disk" && f.Fault != "admin" && !slices.Contains(f.Targets, "clients") {
			had = append(had, kind) // the results do not have the variants of these faults
		}
	}
	return slices.ContainsFunc(claim.Names(), func(name string) bool { return slices.Contains(had, name) })
}

// truthAbout performs the experiments on the smallest run with many seeds, beginning with those of the examination.
func truthAbout(t *testing.T, lab faultline.Lab, small faultline.Run) []findings.Need {
	t.Helper()
	parts := spec.Parts{Systems: lab.Systems, Workloads: lab.Workloads, Faults: lab.Faults, Environments: lab.Environments}
	small.Test.Seed -= min(small.Test.Seed, examine.Tries)
	j, err := job.Resolve(parts, small.Test)
	if err != nil {
		t.Fatal(err)
	}
	try := func(ctx context.Context, j job.Job) (examine.Trial, error) {
		run, err := lab.Run(ctx, j.Given())
		trial := examine.Trial{Outcome: runner.Outcome{Results: run.Results, Folder: run.Folder}, Failed: err}
		trial.Ways = examine.WaysIn(trial.Outcome)
		if run.Verdict == checker.Invalid {
			trial.Match = examine.Hit
		}
		return trial, os.RemoveAll(run.Folder)
	}
	in := examine.Inquiry{Base: examine.RecipeOf(j, small.Results), Rate: func() findings.Recurrence { return rareBug }}
	in.Ways = examine.WaysIn(runner.Outcome{Results: small.Results, Folder: small.Folder})
	truth, err := examine.Bench{Parts: parts, Try: try}.Needs(t.Context(), in)
	if err != nil {
		t.Fatal(err)
	}
	return truth
}
