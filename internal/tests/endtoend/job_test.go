package endtoend_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/all"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/env/kubernetes"
	"github.com/faultline-dev/faultline/internal/env/sim"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func parts(l faultline.Lab) spec.Parts {
	return spec.Parts{Systems: l.Systems, Workloads: l.Workloads, Faults: l.Faults, Environments: l.Environments}
}

func newLab(t *testing.T) faultline.Lab {
	t.Helper()
	lab := all.Lab()
	lab.Folder = filepath.Join(t.TempDir(), "runs")
	return lab
}

func TestJobIsImmutable(t *testing.T) {
	t.Parallel()
	given := spec.Test{On: "sim", Nemesis: "kill", Options: map[string]string{"reads": "local"}}
	j, err := job.Resolve(parts(all.Lab()), given)
	if err != nil {
		t.Fatal(err)
	}
	view := func() string {
		plan, _ := j.Plan()
		_, opts := j.System()
		b, err := json.Marshal([]any{j.Test(), j.Given(), j.Record(), plan, opts})
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	before := view()
	if len(given.Options) != 1 {
		t.Errorf("Resolve changed the caller's options to %v", given.Options)
	}
	plan, _ := j.Plan()
	_, opts := j.System()
	for _, m := range []map[string]string{given.Options, j.Test().Options, j.Given().Options, j.Record().Options, opts} {
		clear(m)
	}
	clear(plan.Steps)
	clear(j.Record().Nodes)
	if _, err := j.Variant(j.Test(), plan, nil); err != nil {
		t.Fatal(err)
	}
	if after := view(); after != before {
		t.Errorf("the job changed from\n%s\nto\n%s", before, after)
	}
}

// TestBadInputOrBrokenRun also checks that bad input leaves nothing on the disk.
func TestBadInputOrBrokenRun(t *testing.T) {
	t.Parallel()
	lab := newLab(t)
	for _, test := range []faultline.Test{
		{System: "rafd"},
		{Nodes: 12},
		{On: "sim", Options: map[string]string{"reeds": "local"}},
		{System: "./missing.yaml"},
		{Plan: "{steps: 1}"},
		{On: "local", Nemesis: "pod"}, // only the cluster knows that it lacks this fault
	} {
		if _, err := lab.Run(t.Context(), test); !errors.Is(err, faultline.ErrInput) {
			t.Errorf("%v: got %v, want ErrInput", test.Args(), err)
		}
	}
	if _, err := faultline.Open(lab.Folder); !errors.Is(err, faultline.ErrInput) {
		t.Errorf("a missing folder gives %v, want ErrInput", err)
	}
	broken := sim.Environment()
	broken.New = func(context.Context, clients.Setup) (cluster.Cluster, error) { return nil, os.ErrPermission }
	lab.Environments = []clients.Environment{broken}
	if _, err := lab.Run(t.Context(), faultline.Test{}); !errors.Is(err, os.ErrPermission) || errors.Is(err, faultline.ErrInput) {
		t.Errorf("a broken environment gives %v, which must not be ErrInput", err)
	}
	if _, err := os.Stat(lab.Folder); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("refused tests left the folder for runs: %v", err)
	}
}

func TestClusterIsCreatedOnce(t *testing.T) {
	t.Parallel()
	lab, env := newLab(t), sim.Environment()
	var dirs []string
	env.Data, env.New = true, func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) {
		dirs = append(dirs, filepath.Dir(s.Dir))
		return sim.Environment().New(ctx, s)
	}
	lab.Environments = []clients.Environment{env}
	run, err := lab.Run(t.Context(), faultline.Test{Time: time.Second, Nemesis: "none", Rate: 50}.WithSeed(0))
	if err != nil || !slices.Equal(dirs, []string{run.Folder}) {
		t.Errorf("the run in %s created clusters in %q; %v", run.Folder, dirs, err)
	}
}

// TestRemoteEnvironment checks which commands a Lab sends to an environment that it cannot reach, and
// that it returns the run that comes back.
func TestRemoteEnvironment(t *testing.T) {
	t.Parallel()
	if on := kubernetes.Environment(); on.Remote == nil || on.Targets.Remote == nil {
		t.Error("outside a pod, Kubernetes is not a remote environment")
	}
	lab := newLab(t)
	test := faultline.Test{On: "sim", Bug: "stale-read", Seed: 1, Time: 5 * time.Second}
	there, err := lab.Run(t.Context(), test)
	if err != nil || there.Verdict != checker.Invalid {
		t.Fatal(there, err)
	}
	var got []string
	env := sim.Environment()
	env.New, env.Creates = nil, "pods"
	env.Remote = func(_ context.Context, c clients.RemoteCommand) (string, error) {
		var sent faultline.Test
		if err := json.Unmarshal(c.Test, &sent); err != nil || sent.Bug != test.Bug || c.Runs != lab.Folder {
			t.Errorf("got %s for %s; %v", c.Test, c.Runs, err)
		}
		got = append(got, strings.ReplaceAll(strings.Join(c.Args, " ")+"|"+c.Recorded, there.Folder, "RUN"))
		return there.Folder, nil
	}
	lab.Environments = []clients.Environment{env}
	for _, perform := range []func() (faultline.Run, error){
		func() (faultline.Run, error) { return lab.Run(t.Context(), test) },
		func() (faultline.Run, error) { return lab.Replay(t.Context(), there) },
		func() (faultline.Run, error) { return lab.Shrink(t.Context(), there) },
	} {
		if run, err := perform(); err != nil || run.Folder != there.Folder || run.Verdict != checker.Invalid {
			t.Errorf("got %v in %s, %v", run, run.Folder, err)
		}
	}
	want := []string{"run --on sim --bug stale-read --time 5s --seed 1|", "replay RUN --on sim|RUN", "shrink RUN --limit 0s --tries 5 --keep 0.5 --on sim|RUN"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

// TestReplayKeepsTheSettings checks that a planted bug adds no options to a run whose seed chose them.
func TestReplayKeepsTheSettings(t *testing.T) {
	t.Parallel()
	lab := newLab(t)
	for _, s := range lab.Systems {
		i := slices.IndexFunc(s.SelfTest.Bugs, func(b clients.Bug) bool { return len(b.Options) > 0 })
		if i < 0 {
			continue
		}
		run, err := lab.Run(t.Context(), faultline.Test{On: "sim", System: s.Name, Bug: s.SelfTest.Bugs[i].Name, Seed: 3, Time: time.Second, Options: map[string]string{"vary": "true"}})
		if err != nil {
			t.Fatal(err)
		}
		if j, err := job.Replay(parts(lab), run.Test, run.Folder, nil); err != nil || !reflect.DeepEqual(j.Test(), run.Test) {
			t.Errorf("the replay has %v, %v\nthe run had %v", j.Test().Args(), err, run.Test.Args())
		}
	}
}

// TestReplayOfAnotherBuild checks that an anomaly does not count as fixed if it may be missing only
// because the seed gives another history.
func TestReplayOfAnotherBuild(t *testing.T) {
	t.Parallel()
	lab := newLab(t)
	run, err := lab.Run(t.Context(), faultline.Test{On: "sim", Bug: "stale-read", Seed: 1})
	if err != nil || run.Verdict != checker.Invalid {
		t.Fatal(run, err)
	}
	replay := func(run faultline.Run, bug string, want checker.Verdict) faultline.Run {
		t.Helper()
		run.Test.Bug = bug
		again, err := lab.Replay(t.Context(), run)
		if err != nil || again.Verdict != want {
			t.Errorf("with the bug %q: got %v, %v; want %v", bug, again, err, want)
		}
		return again
	}
	replay(run, "", checker.Valid)
	folder, err := rundir.Open(run.Folder)
	if err != nil {
		t.Fatal(err)
	}
	record, err := folder.Test()
	record.Faultline.Commit = "0123456789ab"
	if err := errors.Join(err, folder.WriteTest(record)); err != nil {
		t.Fatal(err)
	}
	replay(run, "stale-read", checker.Invalid)
	unknown := replay(run, "", checker.Unknown)
	if !strings.Contains(unknown.Why(), "0123456789ab") {
		t.Errorf("the reason does not name the other build: %s", unknown.Why())
	}
	replay(unknown, "", checker.Unknown)
}
