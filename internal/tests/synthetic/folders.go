package synthetic

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Markup is a log line and a file's name that must stay text.
const Markup = `<img src=x onerror=window.ran=1><b>`

// ReplaceLogs replaces the logs of a run, and tells it their roles and paths.
func ReplaceLogs(tb testing.TB, f *rundir.Folder, logs map[string]map[int]string) {
	tb.Helper()
	test, err := f.Test()
	if err != nil {
		tb.Fatal(err)
	}
	test.Roles = []rundir.Role{
		{Name: "leader", Log: ` became leader at term `, Leads: true},
		{Name: "follower", Log: ` became follower at term `},
		{Name: "candidate", Log: ` became (pre-)?candidate at term `},
	}
	test.Paths = []rundir.Path{
		{Name: "trunc", Log: `Truncating`, Did: "truncates its log", Discards: true},
		{Name: "snapshot-taken", Log: `"msg":"saved snapshot( to disk)?"`},
		{Name: "compaction", Log: `"msg":"finished scheduled compaction"`},
		{Name: "defragmentation", Log: `"msg":"(finished defragmenting directory|defragmented)"`},
	}
	for node, lines := range logs {
		var b strings.Builder
		for _, ms := range slices.Sorted(maps.Keys(lines)) {
			at := test.Started.Add(time.Duration(ms) * time.Millisecond)
			fmt.Fprintln(&b, at.Format(time.RFC3339Nano), lines[ms])
		}
		if err := os.WriteFile(filepath.Join(f.Path, rundir.NodesDir, node, "raft.log"), []byte(b.String()), 0o600); err != nil {
			tb.Fatal(err)
		}
	}
	if err := f.WriteTest(test); err != nil {
		tb.Fatal(err)
	}
}

// TruncationRun returns a run in which a node truncates its log, with its logs and its schedule.
// file is the file that n2 renames.
func TruncationRun(t *testing.T, file string) *rundir.Folder {
	t.Helper()
	f := Folder(t, 10, truncation)
	step := map[string]any{"id": "2", "when": map[string]any{"after": "rename"}, "done": map[string]any{"event": file}}
	if err := f.WritePlan(map[string]any{"steps": []any{step}}); err != nil {
		t.Fatal(err)
	}
	ReplaceLogs(t, f, map[string]map[int]string{
		"n1": {-500: "1 became leader at term 1", 5400: "1 became follower at term 2", 6000: "Truncating " + Markup},
		"n2": {-500: "2 became follower at term 1", 5500: "2 became leader at term 2"},
		"n3": {},
	})
	return f
}

// Partitioned returns a run whose partitions each cut off one node.
func Partitioned(t *testing.T, shape func(*Run, *rundir.Results)) (*rundir.Folder, rundir.Results) {
	t.Helper()
	f := Folder(t, 1000, shape)
	r, err := f.Results()
	if err != nil {
		t.Fatal(err)
	}
	for i, fault := range r.Faults {
		others := slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(n string) bool { return n == fault.Targets[0] })
		r.Faults[i].Evidence = map[string]any{"sides": fault.Targets[0] + "|" + strings.Join(others, "+")}
	}
	stale := float64(len(r.Anomalies))
	figures := map[string]float64{"stale_ms_max": 13 * stale, "stale_reads": stale}
	r.Checks = append(r.Checks, rundir.Check{Figures: figures})
	if err := f.WriteResults(r); err != nil {
		t.Fatal(err)
	}
	return f, r
}

// ThreeWorkloads writes a run in which the workload "calm" is valid, and "lossy" and "stale" are not linearizable.
func ThreeWorkloads(t *testing.T) *rundir.Folder {
	t.Helper()
	run := &rundir.Folder{Path: t.TempDir()}
	whole := rundir.Results{System: "raft", Workload: "calm,lossy,stale", Verdict: checker.Invalid, Concurrency: 10}
	var sum rundir.SecondOpinion
	shapes := map[string]func(*Run, *rundir.Results){"lossy": LostWrite, "stale": StaleRead}
	for name := range strings.SplitSeq(whole.Workload, ",") {
		f := Folder(t, 200, shapes[name])
		r, noResults := f.Results()
		test, noTest := f.Test()
		h, noHistory := f.History()
		if err := errors.Join(noResults, noTest, noHistory); err != nil {
			t.Fatal(err)
		}
		found := crosscheck.Findings{Verdict: func(string) checker.Verdict { return checker.Unknown }}
		for _, a := range r.Anomalies {
			found.Anomalies = append(found.Anomalies, a.Anomaly)
		}
		test.Model, r.Workload = "cas-register", name
		r.Porcupine = &rundir.SecondOpinion{Answer: rundir.SubjectOf(test, r, h.WithNames(r.Names().Name)).Ask(t.Context(), found)}
		err := errors.Join(f.WriteTest(test), f.WriteResults(r))
		if err := errors.Join(err, os.CopyFS(filepath.Join(run.Path, rundir.WorkloadDir(name)), os.DirFS(f.Path))); err != nil {
			t.Fatal(err)
		}
		whole.Workloads = append(whole.Workloads, rundir.WorkloadResult{Workload: name, Verdict: r.Verdict, Ops: r.Ops.Count, Totals: r.Totals})
		whole.Anomalies, whole.Faults = append(whole.Anomalies, verdict.Examples(r)...), r.Faults
		sum = sum.Plus(*r.Porcupine)
	}
	whole.Porcupine, whole.Options = &sum, map[string]string{"calm:ttl": "1s"}
	if err := errors.Join(run.WriteTest(rundir.Test{System: "raft", Workload: whole.Workload}), run.WriteResults(whole)); err != nil {
		t.Fatal(err)
	}
	return run
}
