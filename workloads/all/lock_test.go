package all_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/lock"
)

// latch is a client of one lock without a queue.
type latch struct {
	lock.Locker // nil: only these methods are called
	held        bool
}

func (*latch) LockPromise(options.Values) (promise string, clocks time.Duration) {
	return "exclusion", 0
}

func (l *latch) Acquire(context.Context, string, string, time.Duration) (history.Reply, error) {
	if l.held {
		return history.Reply{}, history.Definite(errors.New("held"))
	}
	l.held = true
	return history.Reply{Value: map[string]any{}}, nil
}

// naps is a clock that counts calls to Sleep and fails after ten.
type naps int

func (*naps) Now() time.Duration { return 0 }

func (n *naps) Sleep(context.Context, time.Duration) error {
	if *n++; *n > 10 {
		return context.DeadlineExceeded
	}
	return nil
}

// TestTryingAgain checks that a waiting acquire tries until the lock is free or its deadline is near.
func TestTryingAgain(t *testing.T) {
	slept, l := naps(0), &latch{}
	ctx := workloads.WithClock(t.Context(), &slept)
	opts, err := options.Resolve(lock.Workload().Options, map[string]string{"acquire": "wait"})
	if err != nil {
		t.Fatal(err)
	}
	i, err := lock.Workload().Make(workloads.Params{Options: opts, Keys: 1, Concurrency: 2, Opened: l})
	if err != nil {
		t.Fatal(err)
	}
	acquire := func(owner string) error {
		_, err := i.Perform(ctx, l, history.Event{F: "acquire", Key: "k", Value: map[string]any{"owner": owner, "ttl_ns": int64(time.Hour)}})
		return err
	}
	if err := acquire("a"); err != nil || slept > 0 {
		t.Errorf("a free lock: %v, after %d waits", err, slept)
	}
	if err := acquire("b"); history.TypeOf(err) != history.Fail || slept != 11 {
		t.Errorf("a lock that is held: %v, after %d waits", err, slept)
	}
	slept, l.held = 0, false
	if err := acquire("b"); err != nil || slept > 0 {
		t.Errorf("a lock that was given back: %v, after %d waits", err, slept)
	}
}

// tokenLatch is a latch whose grants have fencing tokens.
type tokenLatch struct{ latch }

func (l *tokenLatch) Fencing(options.Values) (any, error) { return l, nil }

func TestOutsideDataRefuseAnOldTokenOnlyIfFenced(t *testing.T) {
	for data, want := range map[string]history.Type{"outside": history.OK, "fenced": history.Fail} {
		slept, l := naps(0), &tokenLatch{}
		opts, err := options.Resolve(lock.Workload().Options, map[string]string{"data": data, "work": "1s"})
		if err != nil {
			t.Fatal(err)
		}
		i, err := lock.Workload().Make(workloads.Params{Options: opts, Keys: 1, Concurrency: 2, Opened: l})
		if err != nil {
			t.Fatal(err)
		}
		update := func(token, value int64) (read any, outcome history.Type) {
			op := history.Event{F: "update", Key: "k", Value: map[string]any{"token": token, "write": value}}
			reply, err := i.Perform(workloads.WithClock(t.Context(), &slept), l, op)
			return reply.Value.(map[string]any)["read"], history.TypeOf(err)
		}
		update(2, 20)
		if read, outcome := update(1, 10); read != int64(20) || outcome != want || slept != 2 {
			t.Errorf("data=%s: the older holder read %v, and got %v after %d waits", data, read, outcome, slept)
		}
		if i.Work("update") != time.Second || i.Work("acquire") != 0 {
			t.Error("only an update may get more time for its work")
		}
		if fenced := i.Promise.Lock == "fenced-data"; fenced != (data == "fenced") {
			t.Errorf("data=%s promises %s", data, i.Promise.Lock)
		}
	}
}

func TestFencedDataNeedTokens(t *testing.T) {
	opts, err := options.Resolve(lock.Workload().Options, map[string]string{"data": "fenced"})
	if err != nil {
		t.Fatal(err)
	}
	_, err = lock.Workload().Make(workloads.Params{Options: opts, Keys: 1, Concurrency: 2, Opened: &latch{}})
	if err == nil || !strings.Contains(err.Error(), "has no fencing token") {
		t.Errorf("got %v", err)
	}
}
