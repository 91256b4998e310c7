package tradeoff

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// op is an operation on one register that lasts 10 ms. Its time is in tenths of a second.
// The form of its reply can follow the node, after a comma.
type op struct {
	at      int
	node, f string
	value   int64
	outcome history.Type
}

func wrote(at int, node string, value int64) op { return op{at, node, "write", value, history.OK} }
func saw(at int, node string, value int64) op   { return op{at, node, "read", value, history.OK} }
func refused(at int, f string) op               { return op{at, "n1", f, 99, history.Fail} }

// cut isolates n1 from second 2 to second 8.
func cut() rundir.Fault {
	return rundir.Fault{Fault: "partition", Start: 2 * time.Second, End: 8 * time.Second, Bit: true, Evidence: map[string]any{"sides": "n1|n2+n3"}}
}

// measured returns a run with the given operations, as the register workload would have checked it.
func measured(t *testing.T, faults []rundir.Fault, ops ...op) Run {
	t.Helper()
	ops = append([]op{wrote(1, "n1", 1)}, ops...)
	slices.SortFunc(ops, func(a, b op) int { return a.at - b.at })
	var events []history.Event
	for p, o := range ops {
		node, form, _ := strings.Cut(o.node, ", ")
		e := history.Event{Index: len(events), Time: time.Duration(o.at) * 100 * time.Millisecond, Process: history.Process(p), F: o.f, Key: "k", Node: node}
		if o.f == "write" {
			e.Value = o.value
		}
		done := e
		done.Index, done.Time, done.Type = e.Index+1, e.Time+10*time.Millisecond, o.outcome
		if o.outcome == history.OK {
			done.Value, done.Form = o.value, form
		}
		events = append(events, e, done)
	}
	for n, f := range faults {
		for i, phase := range []string{evidence.Start, evidence.Probe, evidence.Heal} {
			e := evidence.Event{ID: strconv.Itoa(n), Phase: phase, TookEffect: f.Bit, Evidence: f.Evidence}
			at := []time.Duration{f.Start, f.Start, f.End}[i]
			events = append(events, history.Event{Time: at, Process: history.Nemesis, Type: history.Info, F: f.Fault, Value: e.Value()})
		}
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	for i := range events {
		events[i].Index = i
	}
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	r := rundir.Results{System: "store", Nodes: 3, Ops: rundir.CountOps(h), Faults: faults}
	r.Ops.OK = 100 // enough to count as a test
	if err := r.Add(consistency.New(consistency.Options{}).Check(t.Context(), h)); err != nil {
		t.Fatal(err)
	}
	run := Run{Results: r, Page: "run/index.html", Timeline: Measure(h, r)}
	durable := consistency.Subject{Data: consistency.Register, Imported: true}
	durable.Promise.Checked = checker.Guarantee{Model: consistency.Eventual, Durable: true}
	if n := durable.Checker().Check(t.Context(), h).Totals["lost-write"].Count; n != run.lostWrites() {
		t.Errorf("the level eventual:durable finds %d lost writes, but the picture has %d", n, run.lostWrites())
	}
	return run
}

func TestLostWritesNeedProof(t *testing.T) {
	t.Parallel()
	split := []op{wrote(30, "n1", 2), wrote(40, "n2", 3), wrote(50, "n1", 4), wrote(60, "n1", 5)}
	overwritten := []op{wrote(95, "n2", 6), saw(97, "n2", 6), saw(98, "n1", 6)}
	for name, c := range map[string]struct {
		after []op
		want  int
	}{
		"the cut-off node goes back":            {slices.Concat([]op{saw(90, "n1", 3)}, overwritten), 2},
		"the cut-off node answers no more":      {[]op{saw(90, "n2", 3), wrote(95, "n2", 6), saw(97, "n2", 6)}, 2},
		"it answers no more, in the partition":  {[]op{saw(70, "n2", 3), wrote(75, "n2", 6), saw(97, "n2", 6)}, 2},
		"it answers only as a replica":          {[]op{saw(90, "n2", 3), wrote(95, "n2", 6), saw(98, "n1, copy of n2", 6)}, 2},
		"a replica still follows it":            {[]op{saw(90, "n2", 3), wrote(95, "n2", 6), saw(98, "n3, copy of n1", 6)}, 0},
		"another node may only lag":             {slices.Concat([]op{saw(90, "n2", 3)}, overwritten), 0},
		"a newer write of that node survives":   {[]op{wrote(82, "n1", 7), saw(85, "n2", 3), saw(97, "n2", 7)}, 0},
		"overwritten before any read":           {overwritten, 0},
		"the last write comes back":             {slices.Concat([]op{saw(90, "n1", 3), saw(92, "n1", 5)}, overwritten), 0},
		"the majority has seen the first write": {slices.Concat([]op{saw(85, "n2", 4), saw(90, "n1", 3)}, overwritten), 1},
	} {
		r := measured(t, []rundir.Fault{cut()}, slices.Concat(split, c.after)...)
		if u := r.losses().Undone; u.Count != c.want || c.want > 0 && u.Read <= u.Write {
			t.Errorf("%s: undone: %+v", name, u)
		}
		if few, many := r.Timeline.total(minority).lost, r.Timeline.total(majority).lost; few != c.want || many != 0 {
			t.Errorf("%s: %d lost on the minority side and %d on the other, want %d and none", name, few, many, c.want)
		}
	}
}

// overloaded returns r as if the machine had been overloaded.
func overloaded(r Run) Run {
	r.Load = &rundir.Load{Overloaded: true, WaitingPercent: 99}
	return r
}

// cutOffRun returns a run in which the majority side works during the partition, and in which ops occur too.
func cutOffRun(t *testing.T, ops ...op) Run {
	t.Helper()
	works := []op{wrote(45, "n2", 2), wrote(65, "n2", 3), saw(66, "n3", 3), saw(90, "n1", 3)}
	return measured(t, []rundir.Fault{cut()}, slices.Concat(works, ops)...)
}

func TestAnswer(t *testing.T) {
	t.Parallel()
	strict, stale := cutOffRun(t, refused(67, "read"), refused(68, "write")), cutOffRun(t, saw(70, "n1", 1))
	split := cutOffRun(t, wrote(68, "n1", 4))
	for want, runs := range map[string][]Run{
		"Lost writes: A. It accepted writes on both sides.":                              {split},
		"Stale reads: A. Data was up to 2.5 s old. It answered reads on both sides.":     {stale, overloaded(strict)},
		"No stale reads, no lost writes: A. It worked only on the majority side.":        {strict},
		"Stale reads: A. Data was up to 2.5 s old.":                                      {overloaded(stale)},
		"Stale reads: A. Data was up to 2.5 s old. It worked only on the majority side.": {strict, overloaded(stale)},
		"Not tested: A.": {overloaded(strict)},
		"":               {measured(t, nil, wrote(45, "n2", 2))},
	} {
		got := strings.Join(New([]Config{{"A", runs}}).Answer(), "\n")
		if got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}

func TestTheAnswerWarnsOfWhatTheseRunsDoNotShow(t *testing.T) {
	t.Parallel()
	strict := cutOffRun(t, refused(67, "read"), refused(68, "write"))
	refuted, unpromised := strict, strict
	refuted.Elsewhere = true
	unpromised.Consistency = promising(t, "sequential:connection", "linearizable").Consistency
	unpromised.Consistency.Lost.Verdict = checker.Valid
	got := strings.Join(New([]Config{{"A", []Run{refuted}}, {"B", []Run{unpromised}}}).Answer(), " ")
	if !strings.Contains(got, "But A had some in another workload. Current reads are not promised by B.") {
		t.Error(got)
	}
}

func TestAvailableSide(t *testing.T) {
	t.Parallel()
	strict, stale := cutOffRun(t, refused(67, "read"), refused(68, "write")), cutOffRun(t, saw(70, "n1", 1))
	slowFailover := stale
	slowFailover.Failover = 5 * time.Second
	brief := cut()
	brief.Start, brief.End = 0, time.Second
	kill := rundir.Fault{Fault: "kill", Start: 3 * time.Second, End: 4 * time.Second, Bit: true}
	late := []op{wrote(65, "n2", 3), refused(67, "read"), saw(90, "n1", 3)}
	overlapped := measured(t, []rundir.Fault{cut(), kill}, late...)
	for name, c := range map[string]struct {
		runs         []Run
		side, remark string
	}{
		"the cut-off node refuses":  {[]Run{strict}, "majority", ""},
		"it answers":                {[]Run{stale}, "both, for reads", ""},
		"a brief partition too":     {[]Run{measured(t, []rundir.Fault{brief, cut()}, late...)}, "majority", ""},
		"the runs differ":           {[]Run{strict, stale}, "varied", "reads in 2 and 1"},
		"nobody tries the minority": {[]Run{cutOffRun(t)}, "at least majority", "No client tried the minority"},
		"nobody tries the majority": {
			[]Run{measured(t, []rundir.Fault{cut()}, wrote(68, "n1", 2), saw(90, "n1", 2))},
			"at least minority", "no client tried the majority",
		},
		"it ends before a fail-over": {[]Run{slowFailover}, notTested, "no partition lasted 7.5 s"},
		"another fault overlaps it":  {[]Run{overlapped}, notTested, "another fault"},
		"an overloaded machine":      {[]Run{overloaded(stale)}, notTested, ""},
	} {
		a := availabilityOf(c.runs)
		side, remark := a.class().String(), a.remark()
		if side != c.side || !strings.Contains(remark, c.remark) || c.remark == "" && remark != "" {
			t.Errorf("%s: got %q and %q, want %q and %q", name, side, remark, c.side, c.remark)
		}
	}
}

func TestOverloadedRunsAreNotDrawn(t *testing.T) {
	t.Parallel()
	stale := cutOffRun(t, saw(70, "n1", 1))
	slow := overloaded(cutOffRun(t, saw(70, "n1", 1), saw(71, "n1", 1)))
	slow.Timeline.readLatency = time.Second
	p := New([]Config{{"A", []Run{stale, slow}}, {"B", []Run{slow}}})
	points, rows := p.scatter().Points, p.lanes().Rows
	if len(points) != 1 || len(points[0].Runs) != 1 || points[0].Latency != "10 ms" || len(rows) != 1 {
		t.Errorf("drawn are %+v and %d timelines", points, len(rows))
	}
	if p.configs[0].stale != 2 || !slices.Contains(p.notes(), OverloadNote) {
		t.Errorf("%d stale reads count; the notes are %q", p.configs[0].stale, p.notes())
	}
}

func TestOnlyTwoUnequalSidesCount(t *testing.T) {
	t.Parallel()
	for sides, want := range map[string]int{
		"n1|n2+n3": 1, "n1+n2+n3|n4+n5": 2, "n1+n2|n3+n4": 0, "clients|n1+n2": 0, "n1 to n2+n3": 0, "n1|n2|n3": 0, "n1+n2|n3, each isolated": 0, "": 0,
	} {
		f := cut()
		if f.Evidence = map[string]any{"sides": sides}; len(cutOff(f)) != want {
			t.Errorf("%q: cut off %v", sides, cutOff(f))
		}
	}
}

// holding returns a run in which the given model and all that it implies hold. The other models get `rest`.
func holding(model string, rest checker.Verdict) Run {
	r := rundir.Results{System: "store", Ladder: map[string]checker.Verdict{}}
	r.Ops.OK = 100
	for _, m := range consistency.Names() {
		if r.Ladder[m] = rest; m == model || verdict.Implies(model, m) {
			r.Ladder[m] = checker.Valid
		}
	}
	return Run{Results: r}
}

func TestNoModelIsClaimedWithoutProof(t *testing.T) {
	t.Parallel()
	linear, thin, unchecked, reconnecting := holding("linearizable", checker.Invalid), holding("linearizable", checker.Invalid), holding("", checker.Invalid), holding("causal", checker.Invalid)
	thin.Power.Missing, unchecked.Ladder = []string{"too few reads"}, nil
	reconnecting.Consistency = &rundir.Consistency{ByClient: map[string]consistency.Outcome{"causal": {Verdict: checker.Invalid}}}
	for name, c := range map[string]struct {
		runs []Run
		want string
	}{
		"all runs agree":       {[]Run{linear, linear}, "linearizable"},
		"the weakest run":      {[]Run{linear, holding("pram", checker.Invalid)}, "pram"},
		"incomparable runs":    {[]Run{holding("pram", checker.Invalid), holding("writes-follow-reads", checker.Invalid)}, "monotonic-reads"},
		"stronger are unknown": {[]Run{linear, holding("causal", checker.Unknown)}, "eventual?,causal?"},
		"too little coverage":  {[]Run{thin}, notTested},
		"one run not checked":  {[]Run{linear, unchecked}, "eventual?"},
		"all violated":         {[]Run{holding("", checker.Invalid)}, "none of these"},
		"only for connections": {[]Run{reconnecting}, "none of these"},
	} {
		l := New([]Config{{name, c.runs}}).lattice()
		var got []string
		for _, b := range slices.Concat(l.Boxes, l.Rest) {
			for _, x := range b.Chips {
				got = append(got, b.Name+map[bool]string{true: "?"}[x.Open])
			}
		}
		if strings.Join(got, ",") != c.want {
			t.Errorf("%s: stands at %q, want %q", name, got, c.want)
		}
	}
}

// TestLatticeHasAllModels checks that each model has a box, and that each edge has room between its boxes.
func TestLatticeHasAllModels(t *testing.T) {
	t.Parallel()
	boxes := modelBoxes()
	for _, model := range consistency.Names() {
		if !slices.ContainsFunc(boxes, func(b box) bool { return b.Name == model }) {
			t.Errorf("%s has no box", model)
		}
	}
	for _, e := range edges(boxes) {
		crossed := slices.ContainsFunc(boxes, func(b box) bool {
			return b.row >= e.row && b.row <= e.lastRow && b.column <= e.lastColumn && b.lastColumn >= e.column
		})
		if e.row > e.lastRow || e.column > e.lastColumn || crossed {
			t.Errorf("no room for the edge from %s to %s", e.From, e.To)
		}
	}
}

func TestScatterKeepsTheOrder(t *testing.T) {
	t.Parallel()
	var configs []Config
	for i, ms := range []float64{0, 0.001, 3, 4000, 1e300} {
		r := holding("", checker.Invalid)
		r.Totals = map[string]checker.Total{"stale-read": {Count: i}}
		r.Availability.Latency.P50, r.Checks = time.Nanosecond<<(15*i), []rundir.Check{{Figures: map[string]float64{"stale_ms_max": ms}}}
		configs = append(configs, Config{strconv.Itoa(i), []Run{r}})
	}
	points := New(configs).scatter().Points
	slices.SortFunc(points, func(a, b point) int { return strings.Compare(a.Name, b.Name) })
	for i, p := range points {
		if !(p.X >= 0 && p.X <= 100 && p.Y >= 0 && p.Y <= 100) || i > 0 && (p.X <= points[i-1].X || p.Y >= points[i-1].Y) {
			t.Errorf("point %d is at %v, %v", i, p.X, p.Y)
		}
	}
}

// promising returns a run like holding, of a system that promises a level.
func promising(t *testing.T, level, model string) Run {
	t.Helper()
	g, err := consistency.ParseLevel(level)
	if err != nil {
		t.Fatal(err)
	}
	r := holding(model, checker.Invalid)
	r.Ladder[consistency.Eventual] = checker.Valid
	r.Consistency = &rundir.Consistency{Promised: &g, ByClient: map[string]consistency.Outcome{}}
	for name, v := range r.Ladder {
		r.Consistency.ByClient[name] = consistency.Outcome{Verdict: v}
	}
	r.Consistency.Held.Verdict = r.Ladder[g.Model]
	return r
}

// TestTableAndLatticeAgree checks the cells of a row, and the places and marks of the same configuration.
func TestTableAndLatticeAgree(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		run          Run
		cells, chips string
	}{
		{promising(t, "linearizable", "linearizable"), "linearizable; linearizable", "linearizable"},
		{promising(t, "sequential:connection", "linearizable"), "sequential†; sequential", "sequential"},
		{promising(t, "eventual:lossy", "pram"), "eventual, lossy; pram*, eventual", "eventual, pram unpromised"},
		{promising(t, "linearizable", "pram"), "linearizable: broken; pram, eventual", "eventual broken, pram broken"},
		{overloaded(promising(t, "linearizable", "linearizable")), "linearizable; not tested", notTested},
		{overloaded(promising(t, "linearizable", "pram")), "linearizable: broken; not tested", notTested + " broken"},
	} {
		p := New([]Config{{"A", []Run{c.run}}})
		row, l := p.Summary().Rows[0], p.lattice()
		var chips []string
		for _, b := range slices.Concat(l.Boxes, l.Rest) {
			for _, x := range b.Chips {
				mark := map[bool]string{true: " broken"}[x.Broken] + map[bool]string{true: " unpromised"}[x.Unpromised]
				chips = append(chips, b.Name+mark)
			}
		}
		cells := row.Cells[0].Text + "; " + row.Cells[1].Text
		if cells != c.cells || strings.Join(chips, ", ") != c.chips {
			t.Errorf("got %q and %q, want %q and %q", cells, chips, c.cells, c.chips)
		}
	}
}

func TestTheSummaryNamesTheReleases(t *testing.T) {
	var configs []Config
	for i, release := range []string{"redis 8.8.0", "etcd 3.6.16", "redis 8.8.0", "raft "} {
		r := measured(t, nil)
		r.System, r.Version, _ = strings.Cut(release, " ")
		configs = append(configs, Config{Name: strconv.Itoa(i), Runs: []Run{r}})
	}
	if notes := New(configs).Summary().Notes; !slices.Contains(notes, "Tested with etcd 3.6.16 and redis 8.8.0.") {
		t.Errorf("the notes are %q", notes)
	}
}

func TestReleasesNameEachPartOfASystemOnce(t *testing.T) {
	t.Parallel()
	runs := []Run{
		{Results: rundir.Results{System: "redis", Version: "8.8.0"}},
		{Results: rundir.Results{System: "redis+etcd", Version: "redis=8.8.0"}},
	}
	if got := Releases(runs); !slices.Equal(got, []string{"Tested with redis 8.8.0."}) {
		t.Errorf("got %q", got)
	}
}
