package suites

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/junittest"
	"github.com/faultline-dev/faultline/reports/rundir"
)

var update = flag.Bool("update", false, "write the golden files again")

func golden(t *testing.T, name string, got []byte) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		if err := errors.Join(os.MkdirAll("testdata", 0o755), os.WriteFile(path, got, 0o644)); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("%s differs; run go test ./internal/suites -update and look at the difference. Got:\n%s", path, got)
	}
}

func read(t *testing.T, text string) Suite {
	t.Helper()
	s, err := Read(strings.NewReader(text), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return s
}

const sample = `name: sample
defaults: {system: raft, time: 5s, opts: {reads: local}}
runs:
  - name: sound
    matrix:
      nemesis: [partition, [partition, kill]]
      nodes: [3, 5]
    exclude: [{nemesis: partition, nodes: 5}]
    include: [{nemesis: pause, nodes: 1}]
    opts.reads: linearizable
  - bug: stale-read
    repeat: at least 2 of 3
    expect: {anomalies: [stale-read|nonlinearizable, lost-write]}
  - system: postgres
    expect: {snapshot-isolation: valid, ladder: {serializable: invalid}}
`

func TestExpand(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	for _, c := range read(t, sample).Cases {
		b.WriteString(c.Name + ": " + strings.Join(c.Test.Args(), " ") + ": " + c.Expect.String() + "\n")
	}
	want := `sound nemesis=partition nodes=3: run --system raft --nemesis partition --time 5s --nodes 3 --opt reads=linearizable --seed 0: valid
sound nemesis=partition,kill nodes=3: run --system raft --nemesis partition,kill --time 5s --nodes 3 --opt reads=linearizable --seed 0: valid
sound nemesis=partition,kill nodes=5: run --system raft --nemesis partition,kill --time 5s --nodes 5 --opt reads=linearizable --seed 0: valid
sound nemesis=pause nodes=1: run --system raft --nemesis pause --time 5s --nodes 1 --opt reads=linearizable --seed 0: valid
raft stale-read: run --system raft --bug stale-read --time 5s --opt reads=local --seed 0: invalid with stale-read or nonlinearizable, lost-write
postgres: run --system postgres --time 5s --opt reads=local --seed 0: valid, serializable invalid, snapshot-isolation valid
`
	if b.String() != want {
		t.Errorf("got\n%s", &b)
	}
}

func TestErrorsNameLineAndColumn(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":                                        "s.yaml:1:1: the file is empty",
		"name: a\n":                               "s.yaml:1:1: the field \"runs\" is missing",
		"runs: [{}]\n":                            "s.yaml:1:1: the field \"name\" is missing",
		"name: a\nrums: []\n":                     `s.yaml:2:1: unknown field "rums"; did you mean runs? Expected one of name`,
		"name: a\nruns:\n  - sistem: x\n":         `s.yaml:3:5: unknown field "sistem"; did you mean system? Expected one of name`,
		"name: a\nruns: []\n":                     "s.yaml:2:7: the list of runs is empty",
		"name: a\nname: b\nruns: [{}]\n":          `s.yaml:2:1: the field "name" is repeated`,
		"name: a\nruns: [{repeat: 6 of 5}]\n":     "s.yaml:2:17: repeat \"6 of 5\"",
		"name: a\nruns: [{expect: perhaps}]\n":    `s.yaml:2:17: verdict "perhaps" is not one of`,
		"name: a\nruns: [{system: {}}]\n":         "s.yaml:2:17: expected a value, found a mapping",
		"name: a\nruns: [{}, {}]\n":               `s.yaml:2:12: the name "default" is already used at s.yaml:2:8`,
		"name: a\nruns: [{matrix: {nodes: 3}}]\n": "s.yaml:2:25: expected a list of values",
		"name: a\nruns: [{matrix: {nodes: [3]}, exclude: [{nodes: 4}]}]\n": "s.yaml:2:8: item 1 of \"exclude\" matches no cell",
		"name: a\nruns: [{expect: {verdict: valid, anomalies: x}}]\n":      "s.yaml:2:17: anomalies can be expected only with the verdict invalid, not valid",
		"name: a\nruns: [{expect: {serializable: any}}]\n":                 "s.yaml:2:32: expected valid, invalid or unknown for serializable, not \"any\"",
		"name: a\nruns: [{retries-unknown: 99}]\n":                         "s.yaml:2:26: retries-unknown 99: expected a number from 0 to 10",
		"name: a\nbudget: soon\nruns: [{}]\n":                              `s.yaml:2:9: "soon" is not a duration like 90s or 12m`,
		"name: a\nruns:\n\t- {}\n":                                         "s.yaml:3:1: found a character that cannot begin a value, such as a tab; indent with spaces",
		"name: [\n":                                                        "s.yaml:1:1: did not find expected node content",
		"name: a\nruns: [{}]\n---\nname: b\n":                              "s.yaml:3:1: found a second YAML document",
		"name: a\nruns: [{repeat: 9999}, {name: b, repeat: 9}]\n":          "more than 10000 runs",
	} {
		_, err := Read(strings.NewReader(text), "s.yaml")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

// TestShippedSuitesAreWellFormed reads the included suites and validates them and a sample against
// the schema.
func TestShippedSuitesAreWellFormed(t *testing.T) {
	t.Parallel()
	schemaText, err := os.ReadFile("schema/suite.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(schemaText))
	if err != nil {
		t.Fatal(err)
	}
	c := jsonschema.NewCompiler()
	if err = c.AddResource("suite.json", doc); err != nil {
		t.Fatal(err)
	}
	schema, err := c.Compile("suite.json")
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{"sample": sample, "levels": "{name: a, runs: [{level: causal}, {matrix: {level: [causal]}}]}"}
	for _, n := range Expand(Names()) {
		s, err := Open(n)
		if err != nil || s.Name != n || len(s.Cases) == 0 {
			t.Errorf("%s: %+v, %v", n, s, err)
		}
		b, err := embedded.ReadFile(n + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		texts[n] = string(b)
	}
	for _, m := range models() {
		texts[m] = "{name: a, runs: [{expect: {" + m + ": invalid}}]}"
	}
	for n, text := range texts {
		var v any
		if err := yaml.Unmarshal([]byte(text), &v); err != nil {
			t.Fatal(err)
		}
		b, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		inst, err := jsonschema.UnmarshalJSON(bytes.NewReader(b))
		if err != nil {
			t.Fatal(err)
		}
		if err := schema.Validate(inst); err != nil {
			t.Errorf("%s: %v", n, err)
		}
	}
	if strings.Join(Names(), " ") != "core zookeeper redis etcd raft models locks caches "+
		"ci controls current-releases known-results promises smoke soak track-record" {
		t.Errorf("names: %v", Names())
	}
}

func TestSmokeIsShort(t *testing.T) {
	t.Parallel()
	s, err := Open("smoke")
	if err != nil {
		t.Fatal(err)
	}
	total := time.Duration(0)
	for _, c := range s.Cases {
		total += c.Time()
	}
	if total > 2*time.Minute {
		t.Errorf("smoke takes about %s, at most 2m are allowed", total)
	}
}

func TestShardsShareTheWork(t *testing.T) {
	t.Parallel()
	s := read(t, sample)
	seen := map[string]int{}
	for i := 1; i <= 3; i++ {
		for _, c := range s.Shard(i, 3).Cases {
			seen[c.Name]++
		}
	}
	if len(seen) != len(s.Cases) {
		t.Errorf("shards have %v", seen)
	}
	for n, k := range seen {
		if k != 1 {
			t.Errorf("%s is in %d shards", n, k)
		}
	}
}

// played performs a test whose outcome depends on its bug.
func played(_ context.Context, t faultline.Test) (faultline.Run, error) {
	r := rundir.Results{System: "raft", Workload: "register", Verdict: checker.Valid, Ops: rundir.Ops{Count: rundir.Count{Total: 100, OK: 100}}}
	switch t.Bug {
	case "unknown":
		r.Verdict, r.Reason = checker.Unknown, "nothing succeeded"
	case "broken":
		return faultline.Run{}, errors.New("no engine")
	case "<script>", "stale":
		r.Verdict = checker.Invalid
		r.Anomalies = []rundir.Anomaly{{Anomaly: checker.Anomaly{Name: "stale-read", Explain: "<script>"}}}
	}
	return faultline.Run{Results: r, Folder: "runs/x"}, nil
}

const outcomes = `name: outcomes
runs:
  - {name: sound, repeat: 59}
  - {name: found, bug: stale, expect: {anomalies: stale-read}}
  - {name: missed, bug: none-found, expect: {anomalies: stale-read}}
  - {name: alarm, bug: <script>}
  - {name: undecided, bug: unknown}
  - {name: broken, bug: broken}
  - {name: busy, bug: busy, retries-unknown: 1}
`

// busy is like played, but the first run with the bug busy has an unknown verdict.
func busy() func(context.Context, faultline.Test) (faultline.Run, error) {
	var once sync.Once
	return func(ctx context.Context, t faultline.Test) (faultline.Run, error) {
		run, err := played(ctx, t)
		if t.Bug == "busy" {
			once.Do(func() {
				run.Verdict, run.Reason, run.Folder = checker.Unknown, "too few reads succeeded", "runs/w"
			})
		}
		return run, err
	}
}

func fixed() func() time.Time {
	var mu sync.Mutex
	at := time.Date(2026, 11, 23, 3, 36, 10, 0, time.UTC)
	return func() time.Time {
		mu.Lock()
		defer mu.Unlock()
		at = at.Add(time.Second)
		return at
	}
}

func TestSummaries(t *testing.T) {
	t.Parallel()
	s := read(t, outcomes)
	got := Execute(t.Context(), s, Options{Run: busy(), Seed: 1, Now: fixed()})
	m := Sum(s, got)
	m.Seed, m.Took = 1, time.Minute
	if m.State() != Unexpected {
		t.Errorf("state %s", m.State())
	}
	var text, markdown, figures, page, junit, notes bytes.Buffer
	if err := errors.Join(m.WriteText(&text), m.WriteMarkdown(&markdown), m.WriteFigures(&figures), m.WriteHTML(&page), WriteJUnit(&junit, m), WriteAnnotations(&notes, m)); err != nil {
		t.Fatal(err)
	}
	if err := junittest.Check(junit.Bytes()); err != nil {
		t.Errorf("JUnit XML: %v", err)
	}
	golden(t, "summary.txt", text.Bytes())
	golden(t, "summary.md", markdown.Bytes())
	golden(t, "figures.md", figures.Bytes())
	golden(t, "junit.xml", junit.Bytes())
	golden(t, "annotations.txt", notes.Bytes())
	_, body, _ := bytes.Cut(page.Bytes(), []byte("</head>")) // without the style sheet
	body, reports, _ := bytes.Cut(body, []byte(`<section id="reports"`))
	golden(t, "summary.html", body)
	beforeScript, _, _ := bytes.Cut(reports, []byte("<dialog"))
	if bytes.Contains(body, []byte("<script")) || bytes.Contains(beforeScript, []byte("<script")) {
		t.Error("a value became markup")
	}
}

func TestFailFastBudgetAndResume(t *testing.T) {
	t.Parallel()
	s := read(t, "name: a\nruns: [{name: x, bug: stale}, {name: y}, {name: z}]\n")
	states := func(o []Outcome) string {
		var b []string
		for _, x := range o {
			b = append(b, string(x.State))
		}
		return strings.Join(b, ",")
	}
	first := Execute(t.Context(), s, Options{Run: played, Seed: 1, Now: fixed(), FailFast: true})
	if states(first) != "unexpected,not run,not run" {
		t.Errorf("fail fast: %s", states(first))
	}
	calls := 0
	again := Execute(t.Context(), s, Options{Seed: 1, Now: fixed(), Done: first, Run: func(ctx context.Context, t faultline.Test) (faultline.Run, error) {
		calls++
		return played(ctx, t)
	}})
	if states(again) != "unexpected,expected,expected" || calls != 2 {
		t.Errorf("resumed: %s, %d runs", states(again), calls)
	}
	s.Budget = 2 * time.Second
	if got := states(Execute(t.Context(), s, Options{Run: played, Seed: 1, Now: fixed()})); got != "unexpected,not run,not run" {
		t.Errorf("budget: %s", got)
	}
}

// TestResumeOfAChangedSuite checks that resuming a changed suite reuses the outcomes of unchanged
// cases and compares them with the new expectations.
func TestResumeOfAChangedSuite(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := read(t, "name: a\nruns: [{name: x, bug: stale}, {name: y}, {name: z}]\n")
	j, err := NewJournal(dir, s, 7, time.Unix(0, 0))
	if err != nil {
		t.Fatal(err)
	}
	Execute(t.Context(), s, Options{Run: played, Seed: 7, Now: fixed(), Update: func(o Outcome) {
		if err := j.Add(o); err != nil {
			t.Error(err)
		}
	}})
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	s = read(t, "name: a\nruns: [{name: new}, {name: y, time: 3s}, {name: x, bug: stale, expect: invalid}]\n")
	j, err = Resume(dir, s)
	if err != nil || j == nil {
		t.Fatal(j, err)
	}
	if len(j.Done) != 1 || j.Done[0].Case != 2 || j.Done[0].State != Expected || j.Seed != 7 {
		t.Errorf("got %+v", j.Done)
	}
	if err := j.Close(); err != nil {
		t.Error(err)
	}
}

// TestOnlyUnknownsAreDoneOnceMore checks that only runs with an unknown verdict are repeated, and
// that the output mentions it.
func TestOnlyUnknownsAreDoneOnceMore(t *testing.T) {
	t.Parallel()
	s := read(t, `name: a
defaults: {retries-unknown: 2}
runs:
  - {name: found, bug: stale}
  - {name: broken, bug: broken}
  - {name: never, bug: unknown}
  - {name: not asked to, bug: unknown, retries-unknown: 0}
  - {name: expected, bug: unknown, expect: unknown}
  - {name: busy, bug: busy}
`)
	run := busy()
	calls := map[string]int{}
	seeds := map[uint64]bool{}
	var lines bytes.Buffer
	view := NewView(&lines, nil, s)
	got := Execute(t.Context(), s, Options{Seed: 1, Now: fixed(), Update: view.Update, Run: func(ctx context.Context, t faultline.Test) (faultline.Run, error) {
		calls[t.Bug]++
		seeds[t.Seed] = true
		return run(ctx, t)
	}})
	var states []string
	for _, o := range got {
		states = append(states, fmt.Sprintf("%s/%d", o.State, len(o.Tries)))
	}
	if want := "unexpected/0 not tested/0 unknown/2 unknown/0 expected/0 expected/1"; strings.Join(states, " ") != want {
		t.Errorf("got %s, want %s", strings.Join(states, " "), want)
	}
	if calls["stale"] != 1 || calls["broken"] != 1 || calls["unknown"] != 5 || calls["busy"] != 2 {
		t.Errorf("calls: %v", calls)
	}
	if len(seeds) != len(s.Cases) {
		t.Errorf("a retry had another seed: %d seeds", len(seeds))
	}
	if n := strings.Count(lines.String(), "repeated after unknown"); n != 3 {
		t.Errorf("the output mentions %d retries:\n%s", n, &lines)
	}
}

func TestParallelRunsAreAllDone(t *testing.T) {
	t.Parallel()
	s := read(t, "name: a\nruns: [{name: x, repeat: 40}]\n")
	var at, most int
	var mu sync.Mutex
	got := Execute(t.Context(), s, Options{Seed: 1, Now: fixed(), Parallel: 4, Run: func(context.Context, faultline.Test) (faultline.Run, error) {
		mu.Lock()
		at++
		most = max(most, at)
		mu.Unlock()
		time.Sleep(time.Millisecond)
		mu.Lock()
		at--
		mu.Unlock()
		return faultline.Run{Results: rundir.Results{Verdict: checker.Valid}}, nil
	}})
	seeds := map[uint64]bool{}
	for _, o := range got {
		seeds[o.Seed] = true
		if o.State != Expected {
			t.Errorf("%+v", o)
		}
	}
	if len(seeds) != 40 || most > 4 {
		t.Errorf("%d seeds, %d at once", len(seeds), most)
	}
}

// TestExampleWorkflowIsWellFormed checks that each job has steps and that their commands refer to
// existing suites.
func TestExampleWorkflowIsWellFormed(t *testing.T) {
	t.Parallel()
	b, err := os.ReadFile(filepath.Join("..", "..", "examples", "ci", "faultline.yml"))
	if err != nil {
		t.Fatal(err)
	}
	var w struct {
		Jobs map[string]struct {
			Strategy struct{ Matrix struct{ Suite []string } }
			Steps    []struct {
				Uses, Run string
				With      struct{ Args string }
			}
		}
	}
	if err := yaml.Unmarshal(b, &w); err != nil {
		t.Fatal(err)
	}
	found := 0
	for name, job := range w.Jobs {
		for _, s := range job.Steps {
			if (s.Uses == "") == (s.Run == "") {
				t.Errorf("%s: a step neither uses nor runs one thing: %+v", name, s)
			}
			if s.With.Args == "suite ${{ matrix.suite }}" {
				found++
			}
		}
		for _, suite := range job.Strategy.Matrix.Suite {
			if !slices.Contains(Names(), suite) {
				t.Errorf("%s runs the suite %s, which is not bundled", name, suite)
			}
		}
	}
	if found != 1 {
		t.Errorf("%d steps run suites", found)
	}
}

// TestDocumentedSuiteIsRead reads the example in the docs.
func TestDocumentedSuiteIsRead(t *testing.T) {
	t.Parallel()
	b, err := os.ReadFile("../../docs/reference/suite-files.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(b), "```yaml\nname:")
	text, _, _ = strings.Cut("name:"+text, "```")
	if s := read(t, text); len(s.Cases) != 5 || s.Runs() != 9 {
		t.Errorf("%d cases, %d runs", len(s.Cases), s.Runs())
	}
}

// TestSmallFilesStaySmall checks that small files that expand to huge suites are refused early,
// with a short error.
func TestSmallFilesStaySmall(t *testing.T) {
	t.Parallel()
	many := func(s string, n int) string { return strings.TrimSuffix(strings.Repeat(s+",", n), ",") }
	long := strings.Repeat("x", 400_000)
	for name, text := range map[string]string{
		"aliases of a long value":  "name: a\nruns: [{nemesis: [&a " + long + "," + many("*a", 9000) + "]}]",
		"a matrix of long values":  "name: a\nruns: [{version: " + long + ", matrix: {seed: [" + many("1", 9000) + "]}}]",
		"two long axes":            "name: a\nruns: [{matrix: {seed: [" + many("1", 9000) + "], keys: [" + many("1", 9000) + "]}}]",
		"many axes":                "name: a\nruns: [{matrix: {" + manyAxes(40_000) + "}}]",
		"a long list":              "name: a\nruns: [" + many("{}", 200_000) + "]",
		"a long value as a number": "name: a\nruns: [{repeat: " + long + "}]",
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Read(strings.NewReader(text), "small.yaml")
		runtime.ReadMemStats(&after)
		if err == nil || len(err.Error()) > 1100 {
			t.Errorf("%s: %.200v", name, err)
		}
		if mib := (after.TotalAlloc - before.TotalAlloc) >> 20; mib > 400 {
			t.Errorf("%s: %d MiB for a file of %d KiB", name, mib, len(text)>>10)
		}
	}
}

func manyAxes(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "opts.o%d: [1], ", i)
	}
	return b.String()
}

func TestARunWithoutAVerdictIsNeverAPass(t *testing.T) {
	t.Parallel()
	for expect, want := range map[string]string{
		"any": "UNKNOWN 2", "{verdict: any}": "UNKNOWN 2", "valid": "UNKNOWN 2", "invalid": "UNKNOWN 2", "documented": "UNKNOWN 2",
		"unknown": "XFAIL 0",
	} {
		s := read(t, "name: a\nruns: [{name: x, bug: unknown, expect: "+expect+"}]\n")
		m := Sum(s, Execute(t.Context(), s, Options{Seed: 1, Now: fixed(), Run: busy()}))
		result := m.Conclusion()
		if got := fmt.Sprint(m.Cases[0].Shown().Label(), " ", result.ExitCode); got != want || !strings.Contains(result.Headline, "0 of 1") {
			t.Errorf("expect: %s: got %s, want %s; %s", expect, got, want, result.Headline)
		}
	}
}

func TestAnEarlierAttemptIsMarkedByItsVerdict(t *testing.T) {
	t.Parallel()
	run := Outcome{State: Undecided, Tries: []Try{{Verdict: checker.Invalid, Overloaded: true}, {}}}
	var got string
	for _, link := range (Summary{}).runLinks(CaseSummary{Runs: []Outcome{run}}) {
		got += link.Label
	}
	if got != "✗??" {
		t.Errorf("got the marks %s", got)
	}
}
