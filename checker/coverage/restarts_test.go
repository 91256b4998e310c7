package coverage_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/history"
)

// A restarted is a run in which A gets the lock x at 1 s. The servers are down from 2 s, and grant y again at 4 s.
type restarted struct {
	fault                string
	targets              []any
	lease, held, refused time.Duration // held is when A releases, and refused when B tries to acquire
}

func (r restarted) history(t *testing.T) *history.History {
	t.Helper()
	events := fault{name: r.fault, arg: "majority", targets: r.targets, from: 2 * time.Second, to: 9 * time.Second}.events()
	events[0].Value.(map[string]any)["effect"] = history.Restarts
	add := func(p history.Process, f, key string, at time.Duration, ends history.Type, out any) {
		e := history.Event{Time: at, Process: p, F: f, Key: key, Node: "n3"}
		done := e
		done.Time, done.Type, done.Value = at+ms, ends, out
		events = append(events, e, done)
	}
	add(0, "acquire", "x", time.Second, history.OK, map[string]any{"lease_ns": int64(r.lease)})
	add(0, "release", "x", r.held, history.OK, nil)
	add(1, "acquire", "x", r.refused, history.Fail, nil)
	add(2, "acquire", "y", 4*time.Second, history.OK, nil)
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestALockMustBeHeldAcrossALossyRestart(t *testing.T) {
	t.Parallel()
	const s = time.Second
	const missing = "no lock was held across restart:majority, which took 2s, so servers that lose their locks would pass: " +
		"use --opt ttl=12s and --opt hold=12s"
	one, two := []any{"n1"}, []any{"n1", "n2"}
	lossy := coverage.Options{LossyRestart: true}
	for name, c := range map[string]struct {
		run           restarted
		options       coverage.Options
		missing, note bool
	}{
		"B asks the restarted servers":  {run: restarted{"restart", two, 9 * s, 8 * s, 5 * s}, options: lossy},
		"the lease has ended before":    {run: restarted{"restart", two, 3 * s, 8 * s, 5 * s}, options: lossy, missing: true},
		"A has released before":         {run: restarted{"restart", two, 9 * s, 3 * s, 5 * s}, options: lossy, missing: true},
		"B asks only during the outage": {run: restarted{"restart", two, 9 * s, 8 * s, 3 * s}, options: lossy, missing: true},
		"a majority keeps running":      {run: restarted{"restart", one, 3 * s, 8 * s, 5 * s}, options: lossy},
		"the settings promise the data": {run: restarted{"restart", two, 3 * s, 8 * s, 5 * s}, missing: true},
		"an older run trusts them":      {run: restarted{"restart", two, 3 * s, 8 * s, 5 * s}, options: coverage.Options{Version: 5}},
		"so does a test of the servers": {run: restarted{"restart", two, 3 * s, 8 * s, 5 * s}, options: coverage.Options{BuiltInLock: true}},
		"the lock has fencing tokens":   {run: restarted{"restart", two, 3 * s, 8 * s, 5 * s}, options: coverage.Options{Fenced: true}},
		"a kill outlasted an old lease": {
			run: restarted{"kill", two, 3 * s, 8 * s, 5 * s}, options: coverage.Options{LossyRestart: true, Version: 5}, note: true,
		},
		"an older run keeps its rules": {
			run: restarted{"restart", two, 3 * s, 8 * s, 5 * s}, options: coverage.Options{LossyRestart: true, Version: 4},
		},
	} {
		c.options.Nodes = []string{"n1", "n2", "n3"}
		r := coverage.New(c.options).Check(t.Context(), c.run.history(t))
		if strings.Contains(r.Reason, missing) != c.missing || (len(r.Notes) > 0) != c.note {
			t.Errorf("%s: got %q with the notes %q", name, r.Reason, r.Notes)
		}
	}
}
