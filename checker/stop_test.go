package checker_test

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/banks"
	"github.com/faultline-dev/faultline/checker/batches"
	"github.com/faultline-dev/faultline/checker/cachedstores"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/counters"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/diverged"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/logs"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/partitions"
	"github.com/faultline-dev/faultline/checker/queues"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/checker/stats"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/checker/versions"
	"github.com/faultline-dev/faultline/history"
)

// object is a kind of object: operation i of a long and correct history, with its input and output.
type object func(i int64) (f string, in, out any)

func register(i int64) (f string, in, out any) {
	if i%2 == 0 {
		return "write", i, i
	}
	return "read", nil, i - 1
}

func of(t *testing.T, o object) *history.History {
	t.Helper()
	var b history.Builder
	for i := range int64(5000) {
		f, in, out := o(i)
		e := history.Event{Index: int(2 * i), Time: time.Duration(2 * i), Process: history.Process(i % 5), F: f, Key: "k", Node: "n1", Value: in}
		done := e
		done.Index, done.Time, done.Type, done.Value, done.Version = e.Index+1, e.Time+1, history.OK, out, i/2+1
		if err := b.Add(e); err != nil {
			t.Fatal(err)
		}
		if err := b.Add(done); err != nil {
			t.Fatal(err)
		}
	}
	return b.History(true)
}

// ending is a context that expires after it has been polled a given number of times.
type ending struct {
	context.Context //nolint:containedctx // it is one

	looks, last atomic.Int64
	done        chan struct{}
}

func (e *ending) Done() <-chan struct{} { return e.done }

func (e *ending) Err() error {
	n := e.looks.Add(1)
	if n == e.last.Load() {
		close(e.done)
	}
	if n >= e.last.Load() {
		return context.Canceled
	}
	return nil
}

// endless is a log without an end.
type endless struct{}

func (endless) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = '\n'
	}
	return len(b), nil
}

// TestCheckersEndWithTheirContext checks that every checker returns soon after its context ends, without a
// verdict on what it has not checked, and leaves no goroutines. A checker that is not listed here fails.
func TestCheckersEndWithTheirContext(t *testing.T) {
	t.Parallel()
	txns := func(i int64) (f string, in, out any) {
		return "txn", history.MopsValue([]history.Mop{{F: history.MopAppend, Key: "k", Value: i}}), history.MopsValue([]history.Mop{{F: history.MopAppend, Key: "k", Value: i}})
	}
	all := []struct {
		checker.Checker

		object object
	}{
		{banks.New(txn.Serializable), func(i int64) (f string, in, out any) {
			balances := map[string]any{"a": int64(1)}
			if i == 0 {
				return banks.Open, balances, balances
			}
			return banks.Read, nil, balances
		}},
		{batches.New(), func(i int64) (f string, in, out any) { return batches.Add, i, i }},
		{cachedstores.New(cachedstores.Options{}), register},
		{caches.New(caches.Options{}), func(i int64) (f string, in, out any) {
			if i%2 == 0 {
				return caches.Set, map[string]any{"v": i}, nil
			}
			return caches.Get, nil, i - 1
		}},
		{consistency.New(consistency.Options{}), register},
		{counters.New(counters.Options{}), func(i int64) (f string, in, out any) {
			if i%2 == 0 {
				return counters.Add, int64(1), nil
			}
			return counters.Read, nil, (i + 1) / 2
		}},
		{coverage.New(coverage.Options{}), register},
		{diverged.New(), register},
		{linear.New(linear.Options{Model: model.Register()}), register},
		{locks.New(locks.Options{}), func(i int64) (f string, in, out any) {
			return []string{"acquire", "release"}[i%2], map[string]any{"owner": "a"}, map[string]any{"owner": "a"}
		}},
		{logs.New([]logs.Log{{Node: "n1", Name: "node.log", Reader: endless{}}}), nil},
		{partitions.New(0), func(i int64) (f string, in, out any) {
			return partitions.Send, history.MopsValue([]history.Mop{{F: history.MopSend, Key: "k", Value: i}}), history.MopsValue([]history.Mop{{F: history.MopSend, Key: "k", Value: []any{i, i}}})
		}},
		{queues.New(queues.Options{}), func(i int64) (f string, in, out any) {
			if i%2 == 0 {
				return queues.Enqueue, i, nil
			}
			return queues.Dequeue, nil, i - 1
		}},
		{sets.New(sets.Options{}), func(i int64) (f string, in, out any) {
			if i%2 == 0 {
				return sets.Add, i, nil
			}
			return sets.Contains, i - 1, true
		}},
		{stats.New(), register},
		{txn.New(txn.Options{}), txns},
		{versions.New(history.PerKey), register},
	}
	listed := map[string]bool{"observed": true, "recovery": true} // they read only the faults
	for _, c := range all {
		listed[c.Name()] = true
		t.Run(c.Name(), func(t *testing.T) {
			t.Parallel()
			run := func(h *history.History, last int64) (r checker.Result, looks int64) {
				synctest.Test(t, func(t *testing.T) { // returns only after all goroutines have exited
					ctx := &ending{Context: t.Context(), done: make(chan struct{})}
					ctx.last.Store(last)
					r, looks = c.Check(ctx, h), ctx.looks.Load()
				})
				return r, looks
			}
			var h *history.History
			ends := []int64{1}
			if c.object == nil {
				h = of(t, register)
			} else {
				h = of(t, c.object)
				r, looks := run(h, 1<<62)
				if r.Verdict == checker.Invalid || strings.Contains(r.Reason, checker.TimeLimit) {
					t.Fatalf("the complete check says %v", r)
				}
				if looks > 1 {
					ends = append(ends, looks/2, looks)
				}
			}
			for _, last := range ends {
				r, looks := run(h, last)
				if (r.Verdict != checker.Unknown || r.Reason == "") && c.Name() != "ladder" { // the checker "ladder" only measures
					t.Errorf("after a look at the context: %v", r)
				}
				if more := looks - last; more > 10 {
					t.Errorf("the checker looked at the context %d times after its end", more)
				}
			}
		})
	}
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range regexp.MustCompile(`checker\.Func\((?:cmp\.Or\(o\.Name, )?"([^"]+)"`).FindAllSubmatch(text, -1) {
			if !listed[string(m[1])] {
				t.Errorf("%s has the checker %s, which this test does not list", path, m[1])
			}
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// TestFoundStaysFound checks that a proven violation remains one if the check cannot be completed.
func TestFoundStaysFound(t *testing.T) {
	t.Parallel()
	h := of(t, register)
	r := checker.Func("x", func(ctx context.Context, h *history.History) checker.Result {
		ctx, cancel := context.WithCancel(ctx)
		found, _ := checker.Find(ctx, h, "", 0)
		found.Add(checker.Anomaly{Name: "lost"}, 0)
		cancel()
		for {
			found.Step()
		}
	}).Check(t.Context(), h)
	if r.Verdict != checker.Invalid || len(r.Anomalies) != 1 || r.Reason != checker.TimeLimit {
		t.Errorf("got %v, because %q", r, r.Reason)
	}
}
