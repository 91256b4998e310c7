package coverage_test

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/history"
)

const ms = time.Millisecond

// fault is a fault with its start and end. It takes effect and is reverted, unless fault.not
// overrides that.
type fault struct {
	name, arg string
	targets   []any
	from, to  time.Duration
	not       string // the field that is false: bit, healed or relevant
	err       string // of the probe
	evidence  map[string]any
	skipped   string // why it did not start
}

func (f fault) events() []history.Event {
	event := func(at time.Duration, v map[string]any) history.Event {
		v["id"], v["arg"], v["targets"] = f.name+f.arg, f.arg, f.targets
		if _, ok := v[f.not]; ok {
			v[f.not] = false
		}
		if f.not == "relevant" && v["phase"] == "probe" {
			v["relevant"] = false
		}
		return history.Event{Time: at, Process: history.Nemesis, Type: history.Info, F: f.name, Value: v}
	}
	probe := event(f.from+ms, map[string]any{"phase": "probe", "bit": true, "evidence": f.evidence})
	probe.Error = f.err
	gone := map[string]any{"phase": "gone", "healed": true}
	if f.skipped != "" {
		gone["evidence"] = map[string]any{"skipped": f.skipped}
	}
	return []history.Event{
		event(f.from, map[string]any{"phase": "start", "effect": history.Silences}),
		probe,
		event(f.to, map[string]any{"phase": "heal"}),
		event(f.to, gone),
	}
}

// outcome returns how an operation ends.
type outcome func(at time.Duration, f, node string) history.Type

func always(time.Duration, string, string) history.Type { return history.OK }

// during makes operations of a kind ("" for all) fail in a period.
func during(from, to time.Duration, kind string) outcome {
	return func(at time.Duration, f, _ string) history.Type {
		if at >= from && at < to && (kind == "" || kind == f) {
			return history.Fail
		}
		return history.OK
	}
}

// run returns a history of one second: n1 writes x while the others read it, every 10 ms;
// then every node reads it once more.
func run(t *testing.T, ends outcome, faults ...fault) *history.History {
	t.Helper()
	var ops []history.Event
	do := func(at time.Duration, p history.Process, f, node string, v any) {
		op := history.Event{Time: at, Process: p, F: f, Key: "x", Node: node, Value: v}
		ops = append(ops, op)
		op.Time, op.Type = at+2*ms, ends(at, f, node)
		ops = append(ops, op)
	}
	for i := range int64(100) {
		at := time.Duration(i) * 10 * ms
		do(at, 0, "write", "n1", i)
		do(at+ms, 1, "read", "n2", i)
		do(at+ms, 2, "read", "n3", i)
	}
	for p, n := range []string{"n1", "n2", "n3"} {
		do(time.Second, history.Process(p), "read", n, int64(99))
	}
	for _, f := range faults {
		ops = append(ops, f.events()...)
	}
	slices.SortStableFunc(ops, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := history.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestCoverage(t *testing.T) {
	t.Parallel()
	one, two := []any{"n1"}, []any{"n1", "n2"}
	partition := fault{name: "partition", arg: "leader", targets: one, from: 200 * ms, to: 400 * ms}
	not := func(what string) fault { f := partition; f.not = what; return f }
	masked := not("bit")
	masked.evidence = map[string]any{"masked": "another fault"}
	skipped := not("bit")
	skipped.skipped = "partition-1: skipped: cannot find the leader"
	unmeasured := not("bit")
	unmeasured.err = "timed out"
	kill := fault{name: "kill", targets: one, from: 600 * ms, to: 700 * ms}
	for name, c := range map[string]struct {
		faults string // requested faults, comma-separated
		acted  []fault
		ends   outcome
		want   string // what is missing; "" for nothing
	}{
		"no faults":                        {"none", nil, always, ""},
		"one fault":                        {"partition", []fault{partition}, always, ""},
		"the variant that was requested":   {"partition:leader", []fault{partition}, always, ""},
		"another variant":                  {"partition:leader,partition:clients", []fault{partition}, always, "partition:clients never started"},
		"another fault":                    {"partition,kill", []fault{partition}, always, "kill never started"},
		"no effect":                        {"partition", []fault{masked}, always, "partition never took effect: another fault"},
		"could not start":                  {"partition", []fault{skipped}, always, "partition never took effect: cannot find the leader"},
		"effect not measured":              {"partition", []fault{unmeasured}, always, "could not measure whether partition took effect: timed out"},
		"not reverted":                     {"partition", []fault{not("healed")}, always, "partition was verifiably reverted only 0 of 1 times"},
		"no result depends on it":          {"partition", []fault{not("relevant")}, always, "no result depends on it, and nothing else was tested"},
		"nor on it, but on another":        {"partition,kill", []fault{not("relevant"), kill}, always, ""},
		"refused although a majority left": {"partition", []fault{partition}, during(200*ms, 400*ms, ""), "no write operation succeeded while faults were active (of 20 invoked), although a majority"},
		"one kind refused":                 {"partition", []fault{partition}, during(200*ms, 400*ms, "write"), "no write operation succeeded while faults were active"},
		"refused without a majority": {
			"kill", []fault{{name: "kill", arg: "majority", targets: two, from: 200 * ms, to: 400 * ms}}, during(200*ms, 400*ms, ""), "",
		},
		"two faults that overlap leave no majority": {
			"partition,kill", []fault{partition, {name: "kill", targets: []any{"n2"}, from: 200 * ms, to: 400 * ms}}, during(200*ms, 400*ms, ""), "",
		},
		"never again after the fault": {"partition", []fault{partition}, during(400*ms, time.Second, "write"), "no write operation succeeded after the last fault was reverted (of 60 invoked)"},
		"early writes alone":          {"partition", []fault{partition}, during(200*ms, time.Second, "write"), "no write operation succeeded after the last fault was reverted"},
		"too few":                     {"none", nil, during(150*ms, time.Second, "write"), "15 write operations succeeded, 20 are required: see the errors returned to clients"},
		"a node without a final read": {
			"none", nil, func(at time.Duration, _, node string) history.Type {
				if at >= 990*ms && node == "n3" {
					return history.Fail
				}
				return history.OK
			}, "1 of 3 final reads are missing: n3 has no final read of x",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := coverage.Options{Faults: strings.Split(c.faults, ","), Nodes: []string{"n1", "n2", "n3"}}
			h := run(t, c.ends, c.acted...)
			r := coverage.New(o).Check(context.Background(), h)
			if (r.Verdict == checker.Valid) != (c.want == "") || !strings.Contains(r.Reason, c.want) {
				t.Errorf("%v %q, want %q", r.Verdict, r.Reason, c.want)
			}
			h, err := history.Of(checkertest.AsTxns(slices.Collect(h.Events()))...)
			if err != nil {
				t.Fatal(err)
			}
			o.Kinds = []string{"txn", "read"}
			r = coverage.New(o).Check(context.Background(), h)
			if want := strings.ReplaceAll(c.want, "write operation", "txn operation"); (r.Verdict == checker.Valid) != (want == "") || !strings.Contains(r.Reason, want) {
				t.Errorf("as transactions: %v %q, want %q", r.Verdict, r.Reason, want)
			}
		})
	}
}

// Exactly half of the nodes is not a majority.
func TestHalf(t *testing.T) {
	t.Parallel()
	h := run(t, during(200*ms, 400*ms, ""), fault{name: "kill", targets: []any{"n1"}, from: 200 * ms, to: 400 * ms})
	for nodes, want := range map[int]checker.Verdict{2: checker.Valid, 3: checker.Unknown} {
		o := coverage.Options{Faults: []string{"kill"}, Nodes: []string{"n1", "n2", "n3"}[:nodes]}
		if r := coverage.New(o).Check(context.Background(), h); r.Verdict != want {
			t.Errorf("%d nodes: %v %q, want %v", nodes, r.Verdict, r.Reason, want)
		}
	}
}

// Runs with insufficient coverage can be sufficient together.
func TestTogether(t *testing.T) {
	t.Parallel()
	detail := func(h *history.History) coverage.Detail {
		d, ok := coverage.New(coverage.Options{Faults: []string{"partition", "kill"}}).Check(context.Background(), h).Detail.(coverage.Detail)
		if !ok {
			t.Fatal("no detail")
		}
		return d
	}
	a := detail(run(t, always, fault{name: "partition", targets: []any{"n1"}, from: 200 * ms, to: 400 * ms}))
	b := detail(run(t, always, fault{name: "kill", targets: []any{"n1"}, from: 200 * ms, to: 400 * ms}))
	if a.Enough || b.Enough {
		t.Fatal("one fault of two is enough")
	}
	missing := func(runs ...coverage.Detail) []string {
		var all []coverage.Rule
		for _, d := range runs {
			all = coverage.Together(all, d.Rules)
		}
		return coverage.Missing(all)
	}
	if m := missing(a, b); len(m) > 0 {
		t.Errorf("together they lack %q", m)
	}
	if m := missing(a, a); len(m) != 1 || !strings.Contains(m[0], "kill never started") {
		t.Errorf("two runs without a kill lack %q", m)
	}
}

// Most attempts to get a lock fail when many clients compete for it; that does not reduce coverage.
// A single client, however, cannot test mutual exclusion.
func TestContention(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		f       string
		clients int
		want    checker.Verdict
	}{{"acquire", 2, checker.Valid}, {"acquire", 1, checker.Unknown}, {"enqueue", 2, checker.Unknown}} {
		var events []history.Event
		for i := range 1000 {
			e := history.Event{Time: time.Duration(i) * ms, Process: history.Process(i % c.clients), F: c.f, Key: "x", Node: "n1"}
			events = append(events, e)
			if e.Time, e.Type = e.Time+1, history.Fail; i%40 == 0 {
				e.Type = history.OK
			}
			events = append(events, e)
		}
		h, err := history.Of(events...)
		if err != nil {
			t.Fatal(err)
		}
		if r := coverage.New(coverage.Options{}).Check(t.Context(), h); r.Verdict != c.want {
			t.Errorf("2.5 %% of the %s operations of %d clients succeed: %v %q, want %v", c.f, c.clients, r.Verdict, r.Reason, c.want)
		}
	}
}

// A required share of less than 1 % is not shown as 0 %.
func TestSmallShare(t *testing.T) {
	t.Parallel()
	var events []history.Event
	for i := range 1000 {
		e := history.Event{Time: time.Duration(i) * ms, F: "write", Key: "x", Node: "n1"}
		events = append(events, e)
		if e.Time, e.Type = e.Time+1, history.Fail; i == 0 {
			e.Type = history.OK
		}
		events = append(events, e)
	}
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	if r := coverage.New(coverage.Options{MinShare: 0.005}).Check(t.Context(), h); !strings.Contains(r.Reason, " 0.5 % are required") {
		t.Errorf("%q", r.Reason)
	}
}

// Clients whose operations never overlap test no concurrency. A client without a reply continues as a
// new process; it does not overlap with itself.
func TestOverlap(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		process func(i int) history.Process
		f       func(i int) string
		took    time.Duration // one operation begins every 10 ms
		min     int
		want    string // what is missing; "" for nothing
	}{
		"two clients at once":    {alternate, alternately("write", "read"), 12 * ms, 0, ""},
		"two clients that wait":  {alternate, alternately("write", "read"), 8 * ms, 0, "0 operations overlapped with an operation of another client, 10 are required"},
		"reads alone":            {alternate, alternately("read", "read"), 12 * ms, 0, "use more clients (--concurrency)"},
		"one client":             {one, alternately("write", "read"), 8 * ms, 0, "0 operations overlapped"},
		"more than there are":    {alternate, alternately("cas", "txn"), 12 * ms, 1000, "192 operations overlapped"},
		"one client, on purpose": {one, alternately("enqueue", "dequeue"), 8 * ms, -1, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var events []history.Event
			for i := range 200 {
				e := history.Event{Time: time.Duration(i) * 10 * ms, Process: c.process(i), F: c.f(i), Key: "x", Node: "n1", Value: int64(i)}
				events = append(events, e)
				if e.Time, e.Type = e.Time+c.took, history.OK; i%50 == 49 {
					e.Type = history.Info
				}
				events = append(events, e)
			}
			slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
			h, err := history.Of(events...)
			if err != nil {
				t.Fatal(err)
			}
			r := coverage.New(coverage.Options{MinOverlap: c.min}).Check(t.Context(), h)
			if strings.Contains(r.Reason, "overlapped") != (c.want != "") || !strings.Contains(r.Reason, c.want) {
				t.Errorf("%v %q, want %q", r.Verdict, r.Reason, c.want)
			}
		})
	}
}

func one(i int) history.Process { return history.Process(i / 50) }

func alternate(i int) history.Process { return history.Process(i%2 + 2*(i/50)) }

func alternately(a, b string) func(int) string {
	return func(i int) string { return []string{a, b}[i%2] }
}

// TestLongKeysAreShort checks that a missing rule quotes only a part of a long key.
func TestLongKeysAreShort(t *testing.T) {
	t.Parallel()
	write := history.Event{F: "write", Key: strings.Repeat("k", 1<<16), Value: int64(1), Node: "n1"}
	read := write
	read.F, read.Value, read.Index, read.Time = "read", nil, 2, 2*ms
	var events []history.Event
	for _, e := range []history.Event{write, read} {
		events = append(events, e)
		e.Type, e.Value, e.Time = history.OK, int64(1), e.Time+ms
		events = append(events, e)
	}
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	missing := coverage.New(coverage.Options{}).Check(t.Context(), h).Detail.(coverage.Detail).Missing
	if text := strings.Join(missing, "\n"); !strings.Contains(text, "kkk") || len(text) > 5000 {
		t.Errorf("%d bytes: %.300s", len(text), text)
	}
}

// TestTimeLimit checks that the time limit ends a measurement of many faults and kinds of operations.
func TestTimeLimit(t *testing.T) {
	t.Parallel()
	var faults []fault
	for i := range 300 {
		faults = append(faults, fault{name: "kill", arg: strconv.Itoa(i), from: 0, to: time.Second})
	}
	h := run(t, always, faults...)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := coverage.New(coverage.Options{Faults: []string{"kill"}, Kinds: slices.Repeat([]string{"write"}, 1000)}).Check(ctx, h)
	if r.Verdict != checker.Unknown || r.Reason != "the time limit was reached" {
		t.Errorf("%v %.300s", r.Verdict, r.Reason)
	}
}

// If clients start too late for a fault, the reason says so.
func TestLateClients(t *testing.T) {
	t.Parallel()
	var late []history.Event
	for e := range run(t, always, fault{name: "pause", targets: []any{"n1"}, from: 200 * ms, to: 400 * ms}).Events() {
		if e.Process == history.Nemesis || e.Time >= 500*ms {
			late = append(late, e)
		}
	}
	h, err := history.Of(late...)
	if err != nil {
		t.Fatal(err)
	}
	r := coverage.New(coverage.Options{Faults: []string{"pause"}}).Check(t.Context(), h)
	if want := "no operation was invoked during pause, because the clients were not ready until 500.000 ms: run longer"; !strings.Contains(r.Reason, want) {
		t.Errorf("%s, want %s", r.Reason, want)
	}
}

func TestQueuesAreEmptied(t *testing.T) {
	const begin = "p0 dequeue nil |-|\np0 enqueue 1      |-|\n"
	for end, want := range map[string]checker.Verdict{
		"p1 dequeue nil       |-|":  checker.Valid,
		"p1 dequeue nil       |-!":  checker.Unknown,
		"p1 y: dequeue nil     |-|": checker.Unknown,
	} {
		h, err := checkertest.Parse(begin + end)
		if err != nil {
			t.Fatal(err)
		}
		if r := coverage.New(coverage.Options{MinOK: -1, MinOverlap: -1}).Check(t.Context(), h); r.Verdict != want {
			t.Errorf("%s: got %v, want %v", end, r, want)
		}
	}
}

func TestEveryNodeReachesTheEndOfTheLog(t *testing.T) {
	for lag, want := range []checker.Verdict{checker.Valid, checker.Unknown} {
		h, err := history.Of(
			history.Event{Time: 1, F: "poll", Node: "n1", Value: []any{[]any{"poll"}}},
			history.Event{Time: 2, F: "poll", Node: "n1", Type: history.OK, Value: []any{[]any{"poll", map[string]any{}}}},
			history.Event{Time: 3, F: "lag", Node: "n1"},
			history.Event{Time: 4, F: "lag", Node: "n1", Type: history.OK, Value: map[string]any{"x": int64(0)}},
			history.Event{Time: 5, F: "lag", Node: "n2", Process: 1},
			history.Event{Time: 6, F: "lag", Node: "n2", Process: 1, Type: history.OK, Value: map[string]any{"x": int64(lag)}},
		)
		if err != nil {
			t.Fatal(err)
		}
		if r := coverage.New(coverage.Options{MinOK: -1, MinOverlap: -1}).Check(t.Context(), h); r.Verdict != want {
			t.Errorf("n2 has %d messages left: got %v, want %v", lag, r, want)
		}
	}
}

func TestPollsAreNoWrites(t *testing.T) {
	poll, polled := []any{[]any{"poll"}}, []any{[]any{"poll", map[string]any{}}}
	h, err := history.Of(
		history.Event{Time: 1, F: "txn", Value: poll},
		history.Event{Time: 2, F: "poll", Process: 1, Value: poll},
		history.Event{Time: 3, F: "txn", Type: history.OK, Value: polled},
		history.Event{Time: 4, F: "poll", Process: 1, Type: history.OK, Value: polled},
	)
	if err != nil {
		t.Fatal(err)
	}
	r := coverage.New(coverage.Options{Kinds: []string{"txn", "poll"}, MinOK: 1, MinOverlap: 1}).Check(t.Context(), h)
	if !strings.Contains(r.Reason, "txn") || !strings.Contains(r.Reason, "0 operations overlapped") {
		t.Error(r)
	}
}

func TestElementsAreLookedUp(t *testing.T) {
	for element, missing := range map[int64]bool{1: false, 2: true} {
		h, err := history.Of(
			history.Event{Time: 1, F: "add", Value: int64(1)},
			history.Event{Time: 2, F: "add", Type: history.OK, Value: int64(1)},
			history.Event{Time: 3, F: "contains", Process: 1, Value: element},
			history.Event{Time: 4, F: "contains", Process: 1, Type: history.OK, Value: !missing},
		)
		if err != nil {
			t.Fatal(err)
		}
		if r := coverage.New(coverage.Options{MinOK: -1, MinOverlap: -1}).Check(t.Context(), h); strings.Contains(r.Reason, "not looked up") != missing {
			t.Errorf("after a lookup of %d: %v", element, r)
		}
	}
}

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, coverage.New(coverage.Options{}), checkertest.Register)
}
