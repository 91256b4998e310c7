package shards

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/internal/tests/junittest"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// run returns a simulated run. It is valid unless it has anomalies.
func run(seed uint64, after time.Duration, anomalies ...string) faultline.Run {
	r := faultline.Run{Test: faultline.Test{Workload: "register", Seed: seed}, Simulated: 10 * time.Second}
	r.Verdict = checker.Valid
	r.Power.Rules = []coverage.Rule{{Rule: "kill", Met: true}}
	for _, name := range anomalies {
		r.Verdict = checker.Invalid
		r.Anomalies = append(r.Anomalies, rundir.Anomaly{Anomaly: checker.Anomaly{Name: name, Time: after}})
	}
	return r
}

// sweep returns what shard i of 3 prints after these runs.
func sweep(i int, bug string, runs ...faultline.Run) string {
	s := NewSweep(faultline.Test{System: "raft", Workload: "register", On: "sim", Bug: bug}, faultline.SeedRange{First: 1, Last: 30}, Shard{i, 3})
	for _, r := range runs {
		s.Add(r, nil)
	}
	return line(s)
}

func line(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(b) + "\n"
}

// wide breaks no line of these tests.
var wide = render.Screen{}

func merge(t *testing.T, m Merger, input string) (Summary, string) {
	t.Helper()
	if err := m.Read(strings.NewReader(input), "pods.log"); err != nil {
		t.Fatal(err)
	}
	s, err := m.Merge()
	if err != nil {
		t.Fatal(err)
	}
	return s, s.Text(wide).Text(wide)
}

func TestMerge(t *testing.T) {
	t.Parallel()
	first, second, third := sweep(1, "", run(1, 0), run(4, 0)), sweep(2, "", run(2, 0)), sweep(3, "", run(3, 0))
	found, nothing := sweep(1, "stale-read", run(1, time.Second, "stale-read")), sweep(1, "stale-read", run(1, 0))
	uncovered := run(2, 0)
	uncovered.Verdict, uncovered.Power.Rules = checker.Unknown, []coverage.Rule{{Rule: "kill", Missing: "kill never started"}}
	stopped := NewSweep(faultline.Test{System: "raft", Workload: "register", On: "sim"}, faultline.SeedRange{First: 1, Last: 30}, Shard{2, 3})
	stopped.Interrupted = true
	for name, c := range map[string]struct {
		input string
		state suites.State
		text  string
	}{
		"all valid":              {first + second + third, suites.Expected, "4 runs from 3 shards: 0 failed; 1 of 1 cases passed"},
		"other lines":            {"seeds 3 of 10 {\n" + first + `{"level":"info","shard":7}` + "\n[pod/seeds-1/faultline] " + second + "\n\x1b[31m" + third, suites.Expected, "from 3 shards"},
		"a missing shard":        {first + third, suites.Skipped, "no result of shard 2/3"},
		"a torn line":            {first + third + second[:len(second)/2], suites.Skipped, "no result of shard 2/3 (no complete result in pods.log:3)"},
		"other seeds":            {first + second + strings.Replace(third, "1..30", "1..60", 1), suites.Skipped, "seeds 1..60: no result of 2 of 3 shards: 1, 2"},
		"an anomaly":             {first + second + sweep(3, "", run(3, time.Second, "stale-read")), suites.Unexpected, "1 × stale-read (register): seed 3 after 1s"},
		"covered by others":      {first + sweep(2, "", uncovered) + third, suites.Expected, "0 failed"},
		"not covered":            {strings.Repeat(sweep(2, "", uncovered), 1) + sweep(1, "", uncovered) + sweep(3, "", uncovered), suites.Undecided, "kill never started"},
		"interrupted":            {first + line(stopped) + third, suites.Undecided, "shard 2/3: "},
		"repeated after a stop":  {first + line(stopped) + third + second, suites.Expected, "from 4 shards"},
		"a canary":               {first + second + third + found, suites.Expected, "canary: raft (sim) --workload register --bug stale-read"},
		"a canary as a shard":    {strings.Replace(found, "1/3", "2/3", 1) + first + third, suites.Expected, "canary"},
		"a canary without a bug": {first + second + third + nothing, suites.Unexpected, "no run found the planted bug stale-read"},
		"only canaries":          {found + sweep(2, "stale-read", run(2, 0)) + sweep(3, "stale-read", run(3, 0)), suites.Unexpected, "1 × stale-read"},
		"only blind canaries":    {nothing + sweep(2, "stale-read", run(2, 0)) + sweep(3, "stale-read", run(3, 0)), suites.Unexpected, "no run found"},
	} {
		if s, text := merge(t, Merger{}, c.input); s.State() != c.state || !strings.Contains(text, c.text) {
			t.Errorf("%s: the state is %s, want %s and %q in\n%s", name, s.State(), c.state, c.text, text)
		}
	}
	if s, text := merge(t, Merger{Canary: true}, first+second+third); s.State() != suites.Skipped {
		t.Errorf("a canary is required, but missing:\n%s", text)
	}
	if s, text := merge(t, Merger{Canary: true}, first+second+third+found); s.State() != suites.Expected {
		t.Errorf("a canary is required and present:\n%s", text)
	}
}

// TestGroups checks that the runs that fail soonest represent their group.
func TestGroups(t *testing.T) {
	t.Parallel()
	var runs []faultline.Run
	for seed := uint64(1); seed <= 20; seed++ {
		runs = append(runs, run(seed, time.Duration(21-seed)*time.Second, "stale-read"))
	}
	other := run(23, time.Second, "stale-read")
	other.Test.Workload = "cache"
	runs = append(runs, run(21, time.Second, "stale-read", "lost-write"), run(22, 0), other)
	s, text := merge(t, Merger{}, sweep(1, "", runs...)+sweep(2, "", runs...)+sweep(3, "", runs...))
	groups := s.Cases[0].Groups
	if len(groups) != 3 || groups[0].Count != 60 || groups[1].Count != 3 || len(groups[0].Soonest) != 5 || groups[0].Soonest[0].Seed != 20 {
		t.Errorf("got %+v", groups)
	}
	for _, want := range []string{"seed 20 after 1s", "and 55 more", "faultline run --system raft --workload register --on sim --seed 20", "3 × lost-write + stale-read (register)", "3 × stale-read (cache)"} {
		if !strings.Contains(text, want) {
			t.Errorf("there is no %q in\n%s", want, text)
		}
	}
}

func TestMergeSuites(t *testing.T) {
	t.Parallel()
	report := func(i string, c suites.CaseReport) suites.Report {
		c.Test = faultline.Test{System: "raft"}
		return suites.Report{Shard: i, Name: "smoke", State: c.State, Cases: []suites.CaseReport{c}}
	}
	good := report("1/2", suites.CaseReport{Name: "good", State: suites.Expected, Runs: []suites.RunReport{{State: suites.Expected}}})
	bad := report("2/2", suites.CaseReport{Name: "bad", State: suites.Unexpected, Runs: []suites.RunReport{
		{Seed: 7, State: suites.Unexpected, Verdict: checker.Invalid, Anomalies: map[string]int{"stale-read": 3}, Why: "raft violated linearizability"},
	}})
	s, text := merge(t, Merger{}, line([]suites.Report{good})+line([]suites.Report{bad}))
	if s.State() != suites.Unexpected || len(s.Cases) != 2 || !strings.Contains(text, "smoke: bad") || !strings.Contains(text, "linearizability") {
		t.Errorf("got\n%s", text)
	}
	if s, text := merge(t, Merger{}, line([]suites.Report{good})); s.State() != suites.Skipped || !strings.Contains(text, "suite smoke: no result of shard 2/2") {
		t.Errorf("got\n%s", text)
	}
	empty := suites.Report{Shard: "3/3", Name: "small", State: suites.Expected, Cases: []suites.CaseReport{}}
	if s, text := merge(t, Merger{}, line(empty)); s.State() != suites.Skipped {
		t.Errorf("got\n%s", text)
	}
	indented, err := json.MarshalIndent([]suites.Report{good, bad}, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	if s, text := merge(t, Merger{}, string(indented)); len(s.Cases) != 2 {
		t.Errorf("got\n%s", text)
	}
}

func TestBadResultsAreRefused(t *testing.T) {
	t.Parallel()
	good := sweep(1, "", run(1, 0))
	for name, c := range map[string]struct{ input, want string }{
		"nothing":            {"hello\n", "no results of shards; expected the output of"},
		"a repeated shard":   {"\n" + good + good, "shard 1/3 has two results, in pods.log:2 and pods.log:3"},
		"a wrong shard":      {strings.Replace(good, "1/3", "4/3", 1), `pods.log:1: shard "4/3": expected i/n`},
		"a wrong range":      {strings.Replace(good, "1..30", "x", 1), "pods.log:1: x: expected a range"},
		"a wrong test":       {strings.Replace(good, `"on"`, `"off"`, 1), `a test has no field "off"`},
		"a wrong type":       {strings.Replace(good, `"groups":[]`, `"groups":7`, 1), "pods.log:1: json: "},
		"a group without":    {strings.Replace(good, `"groups":[]`, `"groups":[{}]`, 1), "a group has no runs"},
		"too many values":    {strings.Replace(good, `"groups":[]`, `"groups":[`+strings.Repeat("{},", 20_000)+"{}]", 1), "more than 10000 entries"},
		"a line without end": {`{"shard":"` + strings.Repeat("x", maxLine), "pods.log:1: the line has more than 16 MiB"},
	} {
		var m Merger
		err := m.Read(strings.NewReader(c.input), "pods.log")
		if err == nil {
			_, err = m.Merge()
		}
		if err == nil || !strings.Contains(err.Error(), c.want) || len(err.Error()) > 500 {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

// TestShardsInFolders checks that only results are read from a folder, and no file outside of it.
func TestShardsInFolders(t *testing.T) {
	t.Parallel()
	top := t.TempDir()
	dir := filepath.Join(top, "results")
	write := func(name, text string) error {
		path := filepath.Join(top, name)
		return errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600))
	}
	err := errors.Join(
		write("results/1/a.json", sweep(1, "", run(1, 0))),
		write("results/2/b.log", sweep(2, "", run(2, 0))),
		write("results/runs/raft/test.json", "{}"),
		write("results/2/test.json", ""), // must not hide b.log
		write("results/runs/raft/history.jsonl", sweep(2, "", run(2, 0))),
		write("results/runs/raft/nodes/n1.log", sweep(2, "", run(2, 0))),
		write("private.json", sweep(3, "", run(3, 0))),
		os.Symlink("../private.json", filepath.Join(dir, "c.json")),
	)
	if err != nil {
		t.Fatal(err)
	}
	var m Merger
	if err := m.Open(dir); err != nil || len(m.parts) != 2 {
		t.Errorf("%d results, %v", len(m.parts), err)
	}
	if err := m.Open(filepath.Join(dir, "runs")); err != nil || len(m.parts) != 2 || len(m.empty) == 0 {
		t.Errorf("the folder of runs: %d results, %v, %v", len(m.parts), m.empty, err)
	}
	for name, want := range map[string]string{"c.json": "escapes", "none.json": "no such file"} {
		if err := m.Open(filepath.Join(dir, name)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}

// TestHostileResultsStayText checks that the content of results cannot inject markup or terminal
// escape sequences.
func TestHostileResultsStayText(t *testing.T) {
	t.Parallel()
	const evil = "<script>alert(1)</script>\x1b[31m\n::error::owned"
	r := run(3, time.Second, evil)
	r.Test.Seed = 3
	bad := NewSweep(faultline.Test{System: evil, Workload: evil, On: "sim"}, faultline.SeedRange{First: 1, Last: 30}, Shard{1, 1})
	bad.Add(r, nil)
	s, text := merge(t, Merger{}, line(bad))
	var page, xml bytes.Buffer
	if err := errors.Join(s.WriteHTML(&page), s.WriteJUnit(&xml), junittest.Check(xml.Bytes())); err != nil {
		t.Error(err)
	}
	if strings.Contains(page.String(), "<script") {
		t.Error("the page contains a script")
	}
	if strings.Contains(text+xml.String(), "\x1b") || strings.Contains(text, "\n::") {
		t.Errorf("got %q", text)
	}
}

// TestHostileResultsStaySmall checks that a long name is not repeated for each case, and that many
// groups are merged quickly.
func TestHostileResultsStaySmall(t *testing.T) {
	t.Parallel()
	report := suites.Report{Shard: "1/1", Name: strings.Repeat("x", 1<<20), State: suites.Expected}
	for range 100 {
		report.Cases = append(report.Cases, suites.CaseReport{Name: "a", State: suites.Expected})
	}
	s, text := merge(t, Merger{}, line(report))
	var xml bytes.Buffer
	if err := s.WriteJUnit(&xml); err != nil || xml.Len()+len(text) > 1<<20 {
		t.Errorf("the reports have %d bytes, %v", xml.Len()+len(text), err)
	}
	var m Merger
	for i := range 30 {
		bad := NewSweep(faultline.Test{System: "raft"}, faultline.SeedRange{First: 1, Last: 30}, Shard{i + 1, 30})
		for j := range 9000 {
			bad.Groups = append(bad.Groups, Group{Anomalies: []string{fmt.Sprint(i, j)}, Count: 1, Soonest: []Result{{}}})
		}
		m.parts = append(m.parts, part{Shard: Shard{i + 1, 30}, sweep: bad})
	}
	const quadratic = 2 * time.Minute // far more than linear work takes, even on a busy machine
	start := time.Now()
	s, err := m.Merge()
	if took := time.Since(start); err != nil || len(s.Cases[0].Groups) != 270_000 || took > quadratic {
		t.Errorf("%d groups after %v, %v", len(s.Cases[0].Groups), took, err)
	}
}

// TestShrinkStartsNothingForeign checks that untrusted results cannot make Shrink run commands or
// read files.
func TestShrinkStartsNothingForeign(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]faultline.Test{
		"real nodes":    {System: "raft", On: "local"},
		"a system file": {System: "./evil.yaml", On: "sim"},
		"faults":        {System: "raft", On: "sim", FaultFile: "evil.yaml"},
		"a plan":        {System: "raft", On: "sim", Plan: "evil.json"},
	} {
		s := Summary{Cases: []Case{{State: suites.Unexpected, Test: test, Groups: []Group{{Anomalies: []string{"a"}, Soonest: []Result{{Seed: 1}}}}}}}
		if err := s.Shrink(t.Context(), faultline.Lab{}); err == nil || !strings.Contains(err.Error(), "printed command") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestRealRunsShareTheirCoverage(t *testing.T) {
	t.Parallel()
	valid := run(1, 0)
	valid.Simulated = 0
	idle, slow := valid, valid
	idle.Verdict, idle.Checks = checker.Unknown, []rundir.Check{{Checker: "power", Reason: "kill never started"}}
	idle.Power.Rules = []coverage.Rule{{Rule: "kill", Missing: "kill never started"}}
	slow.Verdict, slow.Checks = checker.Unknown, []rundir.Check{{Checker: "recovery", Reason: "n1 responded only after it was restarted"}}
	for name, c := range map[string]struct {
		runs []faultline.Run
		want suites.State
	}{
		"one run lacks a fault":      {[]faultline.Run{idle, valid}, suites.Expected},
		"all runs lack it":           {[]faultline.Run{idle, idle}, suites.Undecided},
		"unknown for another reason": {[]faultline.Run{valid, slow}, suites.Undecided},
	} {
		s := NewSweep(faultline.Test{System: "etcd"}, faultline.SeedRange{First: 1, Last: 2}, Shard{1, 1})
		for _, r := range c.runs {
			s.Add(r, nil)
		}
		if s.State() != c.want {
			t.Errorf("%s: got %v %v, want %v", name, s.State(), s.Missing(), c.want)
		}
	}
}

// TestNoResultHidesAnother checks that the output of one machine cannot make a merge succeed
// although another machine has reported an anomaly.
func TestNoResultHidesAnother(t *testing.T) {
	t.Parallel()
	forged := sweep(1, "", run(1, 0)) + sweep(2, "", run(2, 0)) + sweep(3, "", run(3, 0))
	honest := sweep(2, "", run(2, time.Second, "stale-read"))
	stopped := NewSweep(faultline.Test{System: "raft", Workload: "register", On: "sim"}, faultline.SeedRange{First: 1, Last: 30}, Shard{2, 3})
	stopped.Add(run(2, time.Second, "stale-read"), nil)
	stopped.Interrupted = true
	for name, c := range map[string]struct{ input, text string }{
		"an open object": {forged + "{" + honest, "repair or remove them: pods.log:4"},
		"an open array":  {"[\n" + forged + "{\n" + honest, "repair or remove them: pods.log:1"},
		"a field":        {"[\n" + forged + `{"x":` + honest + "}]", "repair or remove them: pods.log:1"},
		"a field of a result": {
			"[\n" + strings.Replace(forged, `{"shard":"2/3"`, `{"x":`+honest+`,"Shard":"2/3"`, 1) + "]", "no complete result in pods.log:1",
		},
		"a repeated suite": {
			`{"shard":"1/1","name":"s","state":"not run","cases":[{"name":"a","state":"not run","runs":[{"state":"not run","verdict":"invalid","anomalies":{"stale-read":1}}]}]}` +
				"\n" + `{"shard":"1/1","name":"s","state":"expected","cases":[{"name":"a","state":"expected"}]}`, "1 × stale-read",
		},
		"an earlier attempt": {line(stopped) + forged, "1 × stale-read"},
		"a later attempt":    {forged + line(stopped), "1 × stale-read"},
	} {
		if s, text := merge(t, Merger{}, c.input); s.State() == suites.Expected || !strings.Contains(text, c.text) {
			t.Errorf("%s: the state is %s, want %q in\n%s", name, s.State(), c.text, text)
		}
	}
	var m Merger
	if err := m.Read(strings.NewReader(`{"shard":"1/1","cases":[{"state":"waiting"}]}`), "a"); err == nil || !strings.Contains(err.Error(), `state "waiting"`) {
		t.Errorf("a case that has neither passed nor failed: %v", err)
	}
	escaped := strings.ReplaceAll(forged, Field, `"\u0073hard"`) // faultline would print this in an error
	if s, text := merge(t, Merger{}, sweep(1, "", run(1, 0))+`{"x":"shard"}`+escaped); s.Results != 1 {
		t.Errorf("results without the field %s were read:\n%s", Field, text)
	}
}

func TestMergeCountsExpectedFailuresApart(t *testing.T) {
	t.Parallel()
	invalid := func(state suites.State) []suites.RunReport {
		return []suites.RunReport{{State: state, Verdict: checker.Invalid, Anomalies: map[string]int{"lost-write": 2}}}
	}
	report := suites.Report{Shard: "1/1", Name: "s", State: suites.Documented, Format: 5, Cases: []suites.CaseReport{
		{Name: "control", State: suites.Expected, Runs: invalid(suites.Expected)},
		{Name: "redis", State: suites.Documented, Runs: invalid(suites.Documented), Workloads: []suites.Cell{
			{Workload: "lock", State: suites.Expected, Outcome: "no anomaly"},
			{Workload: "cache", State: suites.Documented, Outcome: "as documented: 2 lost writes"},
		}},
	}}
	s, text := merge(t, Merger{}, line(report))
	for _, want := range []string{
		"XFAIL       s: control", "PASS        s: redis: lock", "DOCUMENTED  s: redis: cache\n    as documented: 2 lost writes",
		"0 failed; 1 of 3 cases passed, 1 failed as expected, 1 failed as documented.",
	} {
		if !strings.Contains(text, want) || s.State() != suites.Documented {
			t.Errorf("the state is %s; want %q in\n%s", s.State(), want, text)
		}
	}
}

func TestAllOutputsOfAMergeHaveTheLimits(t *testing.T) {
	t.Parallel()
	loss := render.Statement{Kind: render.AllowedLoss, Rank: render.Limit, Text: "The run had 2,462 lost writes."}
	suite := suites.Report{Shard: "1/1", Name: "s", State: suites.Expected, Format: 5, Cases: []suites.CaseReport{{
		Name: "redis", State: suites.Expected, Limits: render.Statements{loss},
		Workloads: []suites.Cell{{Workload: "lock", State: suites.Expected}, {Workload: "set", State: suites.Expected}},
	}}}
	runWith := func(seed uint64, elections int) faultline.Run {
		r := run(seed, 0)
		r.Simulated, r.Warnings = 0, []string{"No fault has hit n2."}
		r.Paths = []rundir.PathCount{{Name: "snapshots", Never: "no snapshot was sent"}, {Name: "elections", Count: elections, Never: "nobody was elected"}}
		return r
	}
	stored := run(4, 0)
	stored.Paths = []rundir.PathCount{{Name: "simulated elections", Never: "nobody was elected"}}
	s, text := merge(t, Merger{}, line(suite)+sweep(1, "", runWith(1, 0), stored)+sweep(2, "", runWith(2, 1))+sweep(3, "", runWith(3, 0)))
	var page, xml bytes.Buffer
	if err := errors.Join(s.WriteHTML(&page), s.WriteJUnit(&xml), junittest.Check(xml.Bytes())); err != nil {
		t.Fatal(err)
	}
	for _, output := range []string{text, page.String(), xml.String()} {
		for _, want := range []string{loss.Text + " [s: redis]", "No fault has hit n2.", "(3 runs)", "no snapshot was sent", "nobody was elected"} {
			if isAnswered := want == "nobody was elected"; strings.Contains(output, want) == isAnswered {
				t.Errorf("%q is wrong in\n%s", want, output[max(0, len(output)-2000):])
			}
		}
	}
}
