package coverage_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/history"
)

// thinRun returns 20 s of a lock for which two clients compete. A hold begins every `usual`, but every `rare` during the fault.
func thinRun(t *testing.T, f fault, usual, rare time.Duration) *history.History {
	t.Helper()
	ops := f.events()
	do := func(at time.Duration, p history.Process, name string, outcome history.Type) {
		op := history.Event{Time: at, Process: p, F: name, Key: "k", Node: []string{"n1", "n2", "n3"}[p]}
		ops = append(ops, op)
		op.Time, op.Type = at+ms, outcome
		ops = append(ops, op)
	}
	for at := time.Duration(0); at < 20*time.Second; {
		do(at, 1, "acquire", history.OK)
		do(at+2*ms, 0, "acquire", history.Fail)
		do(at+2*ms, 2, "acquire", history.Fail)
		do(at+4*ms, 1, "release", history.OK)
		if at >= f.from && at < f.to {
			at = min(at+rare, f.to)
		} else {
			at += usual
		}
	}
	slices.SortStableFunc(ops, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := history.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestARunWithHardlyAnySuccessDuringItsFaultsIsNotValid(t *testing.T) {
	t.Parallel()
	const rarely = 3 * time.Second
	one := fault{name: "partition", arg: "one", targets: []any{"n1"}, from: 5 * time.Second, to: 13 * time.Second}
	two := fault{name: "partition", arg: "majority", targets: []any{"n1", "n2"}, from: one.from, to: one.to}
	holders := fault{name: "pause", arg: "clients", targets: []any{"clients"}, from: one.from, to: one.to}
	for name, c := range map[string]struct {
		acted       fault
		usual, rare time.Duration
		options     coverage.Options
		want        string
	}{
		"three holds":                     {one, 100 * ms, rarely, coverage.Options{}, "only 3 holds succeeded while faults were active, against 120"},
		"three holds after the fail-over": {one, 100 * ms, rarely, coverage.Options{Failover: 4 * time.Second}, "only 3 holds"},
		"half as many as usual":           {one, 100 * ms, 200 * ms, coverage.Options{}, ""},
		"no majority":                     {two, 100 * ms, rarely, coverage.Options{}, ""},
		"paused holders block the lock":   {holders, 100 * ms, rarely, coverage.Options{}, ""},
		"a fail-over takes that long":     {one, 100 * ms, rarely, coverage.Options{Failover: 8 * time.Second}, ""},
		"slow without faults too":         {one, 500 * ms, rarely, coverage.Options{}, ""},
		"a stored run keeps its rules":    {one, 100 * ms, rarely, coverage.Options{Version: 5}, ""},
	} {
		c.options.Faults = []string{c.acted.name}
		r := coverage.New(c.options).Check(t.Context(), thinRun(t, c.acted, c.usual, c.rare))
		if !strings.Contains(r.Reason, c.want) || (r.Verdict == checker.Valid) != (c.want == "") {
			t.Errorf("%s: got %v, %q; want %q", name, r.Verdict, r.Reason, c.want)
		}
	}
}
