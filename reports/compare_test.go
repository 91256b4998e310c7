package reports

import (
	"bytes"
	"errors"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func run(version string, v checker.Verdict, ok int, names ...string) rundir.Results {
	r := rundir.Results{
		System: "etcd", Version: version, Workload: "register", Nemesis: []string{"partition"}, On: "docker", Verdict: v,
		Ops:    rundir.Ops{Count: rundir.Count{Total: 1000, OK: ok, Fail: 1000 - ok}},
		Ladder: map[string]checker.Verdict{"linearizable": v, "eventual": checker.Valid},
		Availability: rundir.Availability{Faults: []rundir.FaultAvailability{
			{Fault: "partition:one", During: rundir.Count{Total: 100, OK: ok / 10}, Latency: rundir.Latency{P50: 3 * time.Millisecond, P99: 40 * time.Millisecond}, Outage: time.Second, Recovery: 300 * time.Millisecond},
		}},
		Checks: []rundir.Check{{Checker: "staleness", Figures: map[string]float64{"stale_ms_p99": 12.5}}},
	}
	for _, n := range names {
		r.Anomalies = append(r.Anomalies, rundir.Anomaly{Anomaly: checker.Anomaly{Name: n}})
	}
	r.Totals = r.Count()
	return r
}

func baseline(t *testing.T, before, now []rundir.Results, gates ...string) Baseline {
	t.Helper()
	b, err := CompareBaseline([]Group{{Runs: before}}, []Group{{Runs: now}}, gates)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// verbose returns all that a comparison prints.
func verbose(c Comparison, base Baseline) string {
	return render.Document{c.Document(), c.Figures(), base.Document()}.Text(render.Log())
}

func TestCompare(t *testing.T) {
	t.Parallel()
	a, b := run("3.5", checker.Valid, 950), run("3.6 <script>", checker.Invalid, 700, "stale-read", "stale-read")
	b.Availability.Faults[0].Recovery = 4 * time.Second
	b.Availability.Faults[0].Latency.P99 = 200 * time.Millisecond
	c := Compare([]Group{{Name: a.Version, Runs: []rundir.Results{a}}, {Name: b.Version, Runs: []rundir.Results{b}}})
	base := baseline(t, []rundir.Results{a}, []rundir.Results{b}, "stale ms p99")
	if len(base.Worse) != 2 || len(base.Undecided) != 1 {
		t.Errorf("%+v", base)
	}
	if better := baseline(t, []rundir.Results{b}, []rundir.Results{a}); len(better.Worse)+len(better.Undecided) != 0 {
		t.Errorf("better counts as worse: %+v", better)
	}
	golden(t, "compare.txt", []byte(verbose(c, base)))
	var page bytes.Buffer
	if err := WriteCompareHTML(&page, c, base); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(page.String(), "<script") {
		t.Error("a version became markup")
	}
}

func TestModesAndVersionsHaveSeparateColumns(t *testing.T) {
	t.Parallel()
	a, b, c := run("3.5", checker.Valid, 950), run("3.6", checker.Valid, 950), run("3.6", checker.Invalid, 950, "stale-read")
	c.Options = map[string]string{"reads": "serializable"}
	all := []rundir.Results{a, b, c}
	var names []string
	for _, g := range GroupByCluster(Group{Runs: all}) {
		names = append(names, g.Name)
	}
	want := []string{
		"etcd 3.5 register partition on docker", "etcd 3.6 register partition on docker", "etcd 3.6 register partition on docker reads=serializable",
	}
	if !slices.Equal(names, want) {
		t.Errorf("got %q", names)
	}
}

func TestCountsAreThoseOfOneRun(t *testing.T) {
	t.Parallel()
	sound, lossy := run("3.6", checker.Valid, 950), run("3.6", checker.Invalid, 950, "stale-read", "stale-read", "lost-write")
	c := Compare([]Group{{Name: "a", Runs: []rundir.Results{sound}}, {Name: "b", Runs: []rundir.Results{lossy, lossy, lossy}}})
	cells := c.Summary[slices.IndexFunc(c.Summary, func(r SummaryRow) bool { return r.Name == "b" })].Cells
	if cells["stale reads"] != "2" || cells["lost writes"] != "1" || cells["runs"] != "3" {
		t.Errorf("three copies of a run have %q", cells)
	}
	if !strings.Contains(c.Conclusion, "1 lost write in the worst run") || !strings.Contains(c.Conclusion, "2 stale reads in the worst run") {
		t.Errorf("the conclusion is %q", c.Conclusion)
	}
}

func TestARunThatWasRepeatedCountsOnce(t *testing.T) {
	t.Parallel()
	busy, again, other := run("3.6", checker.Invalid, 950, "stale-read"), run("3.6", checker.Valid, 950), run("3.6", checker.Valid, 950)
	busy.Load = &rundir.Load{Overloaded: true}
	busy.Reproduce, again.Reproduce, other.Reproduce = "--seed 1", "--seed 1", "--seed 2"
	c := Compare([]Group{{Name: "a", Runs: []rundir.Results{busy, other, again}}})
	if got := c.Sections[0].Rows[0].Cells[0].Text; got != "invalid in 1 of 2" || c.Columns[0].Runs != 2 {
		t.Errorf("%d runs are %s", c.Columns[0].Runs, got)
	}
	if text := c.Document().Text(render.Log()); c.Summary[0].Cells["runs"] != "2" || strings.Contains(text, "overloaded") {
		t.Errorf("the summary is\n%s", text)
	}
}

// TestConclusion checks that a conclusion contains the differences that matter, and nothing else.
func TestConclusion(t *testing.T) {
	t.Parallel()
	of := func(median time.Duration, stale, lost int) rundir.Results {
		r := run("3.6", checker.Valid, 950)
		r.Availability.Latency.P50 = median
		r.Ops.ByF = map[string]rundir.Count{"read": {Total: 500, OK: 500}}
		r.Checks = []rundir.Check{{Figures: map[string]float64{"stale_reads": float64(stale), "stale_ms_max": 2500}}}
		r.Totals = map[string]checker.Total{}
		if stale > 0 {
			r.Verdict, r.Totals["stale-read"] = checker.Invalid, checker.Total{Count: stale}
		}
		if lost > 0 {
			r.Verdict, r.Totals["lost-write"] = checker.Invalid, checker.Total{Count: lost}
		}
		return r
	}
	const ms = time.Millisecond
	for _, c := range []struct {
		want string
		runs []rundir.Results
	}{
		{"", []rundir.Results{of(6*ms, 0, 0), of(7*ms, 0, 0)}},
		{"", []rundir.Results{of(6*ms, 10, 2), of(7*ms, 16, 3)}}, // by chance
		{
			"B: invalid instead of valid; 100 stale reads instead of none, by up to 2.5 s; median latency 700 µs instead of 6.5 ms.",
			[]rundir.Results{of(6500*time.Microsecond, 0, 0), of(700*time.Microsecond, 100, 0)},
		},
		{
			"B: valid instead of invalid; no lost writes instead of 3; no stale reads instead of 5.",
			[]rundir.Results{of(6*ms, 5, 3), of(6*ms, 0, 0)},
		},
		{
			"B is invalid; A and C are valid. The median latency ranges from 2 ms (B) to 9 ms (C).",
			[]rundir.Results{of(6*ms, 0, 0), of(2*ms, 1, 0), of(9*ms, 0, 0)},
		},
	} {
		var groups []Group
		for i, r := range c.runs {
			groups = append(groups, Group{Name: string(rune('A' + i)), Runs: []rundir.Results{r}})
		}
		if got := Compare(groups).Conclusion; got != c.want {
			t.Errorf("got  %q\nwant %q", got, c.want)
		}
	}
}

func TestSummaryFitsATerminal(t *testing.T) {
	t.Parallel()
	var groups []Group
	stale := run("3.6", checker.Invalid, 950, "stale-read")
	for _, name := range []string{"short", strings.Repeat("some words ", 30), strings.Repeat("x", 300)} {
		groups = append(groups, Group{Name: name, Runs: []rundir.Results{stale}})
	}
	c := Compare(groups)
	lines := c.Document().Lines(render.Log())
	if slices.ContainsFunc(lines, func(line string) bool { return len([]rune(line)) > 100 || strings.Contains(line, "latency") }) {
		t.Error(strings.Join(lines, "\n"))
	}
	cells := c.Summary[0].Cells
	if len(c.Summary) != 3 || cells["strongest model"] != "eventual" || cells["stale reads"] != "1" {
		t.Errorf("the JSON has %+v", c.Summary)
	}
}

func TestOverloadedRunsHaveNoLatencies(t *testing.T) {
	t.Parallel()
	idle, busy := run("3.6", checker.Valid, 950), run("3.6", checker.Valid, 100)
	busy.Load = &rundir.Load{Overloaded: true}
	busy.Availability.Faults[0].Latency.P50 = time.Second
	alone := Compare([]Group{{Name: "a", Runs: []rundir.Results{idle}}})
	mixed := Compare([]Group{{Name: "a", Runs: []rundir.Results{idle, busy}}})
	for i, s := range mixed.Sections {
		if strings.HasSuffix(s.Title, "during") && !reflect.DeepEqual(s, alone.Sections[i]) {
			t.Errorf("%s: got %+v, want %+v", s.Title, s.Rows, alone.Sections[i].Rows)
		}
	}
	const gate = "slowest median latency during partition"
	base := baseline(t, slices.Repeat([]rundir.Results{idle}, 9), slices.Repeat([]rundir.Results{busy}, 9), gate)
	if len(base.Worse) != 0 || len(base.Undecided) != 1 || !strings.Contains(base.Undecided[0].What, "overloaded") {
		t.Errorf("the gate gives %+v", base)
	}
}

func TestAComparisonNamesTheLongerOutage(t *testing.T) {
	t.Parallel()
	a, b := run("a", checker.Valid, 950), run("b", checker.Valid, 950)
	groups := func() []Group {
		return []Group{{Name: "a", Runs: []rundir.Results{a}}, {Name: "b", Runs: []rundir.Results{b}}}
	}
	b.Outages = &outages.Report{Longest: []outages.Outage{{From: time.Second, To: 9 * time.Second}}}
	if got := Compare(groups()).Conclusion; got != "" {
		t.Errorf("the outages of a were not measured, but the conclusion is %q", got)
	}
	a.Outages = &outages.Report{}
	if got := Compare(groups()).Conclusion; !strings.Contains(got, "longest outage 8") || !strings.Contains(got, "instead of under 500") {
		t.Errorf("got %q", got)
	}
}

func TestEachFigureIsThatOfTheWorstRun(t *testing.T) {
	t.Parallel()
	worst, mild := run("3.6", checker.Invalid, 950, "stale-read", "stale-read", "stale-read"), run("3.6", checker.Invalid, 950, "stale-read")
	worst.Checks = []rundir.Check{{Figures: map[string]float64{"stale_reads": 3}}, {Figures: map[string]float64{"stale_reads": 4}}}
	mild.Checks = []rundir.Check{{Figures: map[string]float64{"stale_reads": 1}}}
	text := verbose(Compare([]Group{{Name: "a", Runs: []rundir.Results{mild, worst}}}), Baseline{})
	for _, want := range []string{`eventual +4 `, `stale-read +4 \(4 in the worst run\)`, `\n  stale reads +4\n`, `that of the worst run`} {
		if !regexp.MustCompile(want).MatchString(text) {
			t.Errorf("%s is missing in:\n%s", want, text)
		}
	}
}

func TestAComparisonHasTheLimitsOfAllRuns(t *testing.T) {
	t.Parallel()
	plain, warned := run("3.6", checker.Valid, 950), run("3.6", checker.Valid, 950)
	warned.Warnings = []string{"n2 has logged a traceback."}
	c := Compare([]Group{{Name: "a", Runs: []rundir.Results{plain, warned}}, {Name: "b", Runs: []rundir.Results{warned}}})
	var markdown, page strings.Builder
	if err := errors.Join(c.Document().WriteMarkdown(&markdown), WriteCompareHTML(&page, c, Baseline{})); err != nil {
		t.Fatal(err)
	}
	for _, output := range []string{verbose(c, Baseline{}), strings.ReplaceAll(markdown.String(), `\`, ""), page.String()} {
		if strings.Count(output, "n2 has logged a traceback. [a; b]") != 1 {
			t.Errorf("the warning is not there once:\n%.3000s", output)
		}
	}
}

func TestEachWorkloadOfAVariantStaysInItsOwnTable(t *testing.T) {
	t.Parallel()
	both := run("3.6", checker.Valid, 950)
	both.Workload = "lock,cache"
	simulated := both
	simulated.On = "sim"
	c := Compare([]Group{
		{Name: "a", Row: "a", Runs: []rundir.Results{both}},
		{Name: "b", Row: "a", Variant: "with default timers", Runs: []rundir.Results{simulated}},
	})
	var tables [][]string
	for _, part := range c.eachSubject() {
		var subjects []string
		for _, column := range part.Columns {
			subjects = append(subjects, column.Subject)
		}
		tables = append(tables, subjects)
	}
	if want := [][]string{{"lock", "lock, simulated"}, {"cache", "cache, simulated"}}; !reflect.DeepEqual(tables, want) {
		t.Errorf("the tables have %q", tables)
	}
}

// Shortening a text can join two of its words into one that is too long again.
func TestANameIsShortenedOnlyOnce(t *testing.T) {
	t.Parallel()
	for letters := 10; letters < 1000; letters += 10 {
		name := strings.Repeat(strings.Repeat("x", letters)+" ", 100)
		c := Compare([]Group{{Name: name, Runs: []rundir.Results{run("3.6", checker.Valid, 950)}}})
		if c.Summary[0].Name != c.Columns[0].Name {
			t.Fatalf("words of %d letters give two names", letters)
		}
	}
}
