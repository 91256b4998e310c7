package judge

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/failover/safeguards"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/raft"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/recorded"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads/cache"
	"github.com/faultline-dev/faultline/workloads/register"
)

func writeFile(t *testing.T, path string, data []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, data, 0o600)); err != nil {
		t.Fatal(err)
	}
}

// stored writes a run into a folder, with the format that its record names. n2 gets the log.
func stored(t *testing.T, e Evidence, log string) *rundir.Folder {
	t.Helper()
	dir := t.TempDir()
	e.Test.Coverage.Version = coverage.Current()
	record, err := json.Marshal(e.Test)
	var lines bytes.Buffer
	writer := history.NewWriter(&lines)
	for event := range e.History.Events() {
		err = errors.Join(err, writer.Write(event))
	}
	if err := errors.Join(err, writer.Close()); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, rundir.TestFile), record)
	writeFile(t, filepath.Join(dir, rundir.HistoryFile), lines.Bytes())
	writeFile(t, filepath.Join(dir, "nodes", "n2", "server.log"), []byte(log))
	f, err := rundir.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// inFormat5 removes what that format of test.json lacks.
func inFormat5(t rundir.Test) rundir.Test {
	t.Format, t.Replication, t.About.Safeguards = 5, nil, nil
	t.About.Risks = slices.Clone(t.About.Risks)
	for i := range t.About.Risks {
		t.About.Risks[i].Bound = cause.Bound{}
	}
	return t
}

func TestARunOfFormat5GetsItsBoundsAndSafeguards(t *testing.T) {
	for text, want := range map[string]string{
		"9 n1 write k 1; 90 n2 read k null": "",
		"1 n1 write k 1; 90 n2 read k null": "lost-write",
		"11 n1 write k 1; 90 n2 read k 1":   safeguards.Anomaly,
	} {
		e := ofRedis(t, "mode=sentinel wait=1", cutOff+text)
		e.Test = inFormat5(e.Test)
		f, limits := stored(t, e, ""), rundir.CheckBudget{}
		res, _, err := CheckFolder(t.Context(), register.Workload(), f, limits, "promised", recorded.Redis())
		got := strings.Join(slices.Collect(maps.Keys(res.Count())), " ")
		if err != nil || got != want || (classes(res) == "bug") != (want != "") {
			t.Errorf("%s: got %v, %v", text, res.Classes, err)
		}
	}
}

func TestRewordingARiskKeepsItsBoundInOldRuns(t *testing.T) {
	present := ofRedis(t, "mode=sentinel wait=1 reads=replica", "").Test
	old := inFormat5(present)
	for i := range old.About.Risks {
		old.About.Risks[i].Text = "An earlier wording."
	}
	for i, got := range withBounds(old, []clients.System{recorded.Redis()}).About.Risks {
		if want := present.About.Risks[i]; !reflect.DeepEqual(got.Bound, want.Bound) {
			t.Errorf("%s: got the bound %+v, want %+v", want.Text, got.Bound, want.Bound)
		}
	}
}

func TestWhichOldRunsGetBounds(t *testing.T) {
	present := ofRedis(t, "mode=sentinel wait=1 reads=replica", "").Test
	for name, c := range map[string]struct {
		change         func(*rundir.Test)
		bounds, guards bool
	}{
		"own nodes":      {func(*rundir.Test) {}, true, true},
		"running nodes":  {func(x *rundir.Test) { x.Addresses = "n1" }, true, false},
		"pods":           {func(x *rundir.Test) { x.Target = "redis" }, true, false},
		"a newer format": {func(x *rundir.Test) { x.Format = boundsFormat }, false, false},
		"a system file":  {func(x *rundir.Test) { x.SystemFile = "redis.yaml" }, false, false},
		"another system": {func(x *rundir.Test) { x.System = "other" }, false, false},
		"a wrong option": {func(x *rundir.Test) { x.Options = map[string]string{"wait": "x"} }, false, false},
	} {
		old := inFormat5(present)
		c.change(&old)
		got := withBounds(old, []clients.System{recorded.Redis()}).About
		if reflect.DeepEqual(got.Risks, present.About.Risks) != c.bounds || (got.Safeguards != nil) != c.guards {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestLocalReadsOfTheBundledStoreMayExpireLate(t *testing.T) {
	system := raft.System(nil)
	for _, c := range []struct {
		options      map[string]string
		client       string
		stored, want bool
	}{
		{map[string]string{"reads": "local"}, "", true, false},
		{map[string]string{"reads": "local"}, "app", true, true},
		{nil, "", true, true},
		{nil, "", false, false},
	} {
		old := rundir.Test{Format: 5, System: system.Name, Options: c.options, Client: c.client}
		old.Promise.NotLate = c.stored
		if got := withBounds(old, []clients.System{system}).Promise.NotLate; got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestTheOldestRunsGetTheirRequirements(t *testing.T) {
	h := evidenceOf(t, "1 kill n1").History
	old := rundir.Test{Nemesis: []string{"kill", "pause"}}
	old.Options = map[string]string{"min-ok": "0", "min-share": "0", "plan": "random"}
	got, err := completed(old, register.Workload(), h, nil)
	want := coverage.Options{MinOK: -1, MinShare: -1, Faults: []string{"kill"}}
	if err != nil || !reflect.DeepEqual(got.Coverage, want) {
		t.Errorf("got %+v, %v", got.Coverage, err)
	}
}

func TestTheOldestRunsGetTheirPromise(t *testing.T) {
	systems := []clients.System{{Name: "bare"}, recorded.Redis()}
	for _, c := range []struct {
		system, option string
		known          bool
	}{
		{"redis", "other", true},
		{"redis", "wait", false},
		{"redis", "ttl", false},
		{"bare", "other", false},
		{"other", "other", false},
	} {
		old := rundir.Test{System: c.system, Model: "cache", Options: map[string]string{c.option: "wrong"}}
		got, err := completed(old, cache.Workload(), &history.History{}, systems)
		if (err == nil) != c.known || got.Promise.NotLate != c.known {
			t.Errorf("%+v: got %+v, %v", c, got.Promise, err)
		}
	}
}

func TestAtThePromisedLevel(t *testing.T) {
	causal := checker.Promise{Documented: level(t, "causal")}
	for _, c := range []struct {
		test rundir.Test
		want string
	}{
		{rundir.Test{System: "redis", Options: map[string]string{"mode": "cluster"}}, "eventual"},
		{rundir.Test{System: "redis", Promise: causal}, "causal"},
		{rundir.Test{System: "redis", SystemFile: "redis.yaml"}, ""},
		{rundir.Test{System: "other"}, ""},
	} {
		got, err := atLevel(withDocumented(c.test, []clients.System{recorded.Redis()}), "promised")
		if got.Promise.Checked.Model != c.want || (err != nil) != (c.want == "") {
			t.Errorf("got %v, %v; want %q", got.Promise.Checked, err, c.want)
		}
	}
}

func TestAnotherLevelDropsTheAnomaliesOfThePreflight(t *testing.T) {
	test := rundir.Test{Preflight: &rundir.Preflight{Anomalies: make([]rundir.PreflightAnomaly, 1)}}
	test.Promise.Checked = level(t, "causal")
	for name, kept := range map[string]int{"causal": 1, "eventual": 0} {
		if got, err := atLevel(test, name); err != nil || len(got.Preflight.Anomalies) != kept {
			t.Errorf("%s: got %v, %v", name, got.Preflight, err)
		}
	}
}

func TestOnlyCompleteLogsShowPaths(t *testing.T) {
	const log = "1970-01-01T00:00:12Z promoted\n"
	for name, c := range map[string]struct {
		change  func(*rundir.Test)
		paths   int
		missing string
	}{
		"complete":      {func(*rundir.Test) {}, 1, ""},
		"not stored":    {func(x *rundir.Test) { x.Logs = false }, 0, ""},
		"unknown sizes": {func(x *rundir.Test) { x.LogBytes = nil }, 0, ""},
		"cut short":     {func(x *rundir.Test) { x.LogBytes["n2/server.log"]++ }, 0, "of n2/server.log are"},
		"a missing node": {func(x *rundir.Test) {
			x.Nodes, x.LogBytes["n1/server.log"] = []string{"n1", "n2"}, 1
		}, 0, "of n1 are"},
	} {
		e := evidenceOf(t, "1 n2 write k 1")
		e.Test = rundir.Test{Format: boundsFormat, Nodes: []string{"n2"}, Logs: true, Started: time.Unix(0, 0)}
		e.Test.Paths = []rundir.Path{{Name: "failover", Log: "promoted"}}
		e.Test.LogBytes = map[string]int64{"n2/server.log": int64(len(log))}
		c.change(&e.Test)
		res, _, err := CheckFolder(t.Context(), register.Workload(), stored(t, e, log), rundir.CheckBudget{}, "")
		explained := strings.Contains(res.Reason, c.missing) && (res.Reason == "") == (c.missing == "")
		if err != nil || len(res.Paths) != c.paths || !explained {
			t.Errorf("%s: got %v, %q, %v", name, res.Paths, res.Reason, err)
		}
	}
}

func TestTheOldestRunOfACacheNeedsItsSystem(t *testing.T) {
	e := evidenceOf(t, "1 n1 get k null")
	e.Test = rundir.Test{Format: 1, System: "redis", Model: "cache"}
	f := stored(t, e, "")
	for _, systems := range [][]clients.System{nil, {recorded.Redis()}} {
		_, _, err := CheckFolder(t.Context(), cache.Workload(), f, rundir.CheckBudget{}, "", systems...)
		if (err != nil) != (systems == nil) {
			t.Errorf("with %d systems: got %v", len(systems), err)
		}
	}
}
