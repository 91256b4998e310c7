package scenario_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads/lock"
)

// Bugs of a waitingLock.
const (
	grantsAfterWait   = "reports success after 10 s of waiting"
	raisesAfterWait   = "raises an error after 30 s of waiting"
	countsFromCall    = "counts its lease from the start of the wait"
	shortensByWait    = "subtracts the wait from its lease"
	retakes           = "takes a free lock again in a renewal"
	addsToLease       = "adds a lease to what is left in each renewal"
	fallsBehind       = "moves the end of its lease by the pause between two renewals"
	renewsLate        = "renews its lease just before the end"
	innerReleaseFrees = "is freed by a nested release"
	innerReleaseStops = "stops its renewals in a nested release"
	refusesHolder     = "refuses a nested acquire"
)

// A waitingLock is a reentrant lock on one server, whose acquire polls until it has the lock.
type waitingLock struct {
	renews bool
	bug    string
}

// A keyServer has keys with an owner and an expiry.
type keyServer struct {
	mu      sync.Mutex
	owners  map[string]string
	expires map[string]time.Time
	data    map[string]any
}

// swap gives a key to an owner for some time, if it has the expected owner. "" stands for none.
func (s *keyServer) swap(key, expected, owner string, ttl time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !time.Now().Before(s.expires[key]) {
		s.owners[key] = ""
	}
	if s.owners[key] != expected {
		return false
	}
	s.owners[key], s.expires[key] = owner, time.Now().Add(ttl)
	return true
}

func (w waitingLock) play(name string) play {
	server := &keyServer{owners: map[string]string{}, expires: map[string]time.Time{}, data: map[string]any{}}
	open := func(send sender) any { return &waitingClient{waitingLock: w, server: server, send: send} }
	return play{workload: lock.Workload(), open: open, scenario: name}
}

// A waitingClient implements lock.Locker, lock.Expirer, lock.Watcher, lock.Renewer and lock.Nester.
type waitingClient struct {
	waitingLock

	server *keyServer
	send   sender

	mu   sync.Mutex
	stop context.CancelFunc // ends the renewals; may be nil
	lost time.Time
}

func (c *waitingClient) LockPromise(options.Values) (string, time.Duration) {
	return string(locks.Exclusion), 0
}

func (*waitingClient) LocksExpire()                    {}
func (*waitingClient) Confirm(context.Context, string) {}
func (c *waitingClient) LockRenews() bool              { return c.renews }
func (c *waitingClient) LockNesting() any              { return nestedClient{c} }

func (c *waitingClient) Acquire(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	began := time.Now()
	for {
		c.send("SET")
		lease := ttl
		if c.bug == shortensByWait {
			lease = max(ttl/100, ttl-time.Since(began))
		}
		waited := time.Since(began)
		if c.server.swap(key, "", owner, lease) || c.bug == grantsAfterWait && waited > 10*time.Second {
			break
		}
		if c.bug == raisesAfterWait && waited > 30*time.Second {
			return history.Reply{Value: map[string]any{"owner": owner, locks.Raised: true}}, errors.New("too long")
		}
		if ctx.Err() != nil {
			return history.Reply{}, ctx.Err()
		}
		time.Sleep(ttl / 20)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lost = time.Time{}
	if !c.renews {
		return history.Reply{Value: map[string]any{"owner": owner, "lease_ns": int64(ttl)}}, nil
	}
	var renewing context.Context
	renewing, c.stop = context.WithCancel(context.Background())
	go c.renew(renewing, key, owner, ttl, c.bug == countsFromCall && time.Since(began) > ttl)
	return history.Reply{Value: map[string]any{"owner": owner}}, nil
}

func (c *waitingClient) renew(ctx context.Context, key, owner string, ttl time.Duration, givesUp bool) {
	lease, pause, end := ttl, ttl/4, time.Now().Add(ttl)
	if c.bug == renewsLate {
		pause = ttl * 99 / 100
	}
	for time.Sleep(pause); ctx.Err() == nil; time.Sleep(pause) {
		c.send("RENEW")
		switch c.bug {
		case addsToLease:
			lease += ttl - pause
		case fallsBehind:
			end = end.Add(pause)
			lease = time.Until(end)
		}
		kept := !givesUp && c.server.swap(key, owner, owner, lease)
		kept = kept || c.bug == retakes && c.server.swap(key, "", owner, ttl)
		if !kept && ctx.Err() == nil {
			c.mu.Lock()
			c.lost = time.Now()
			c.mu.Unlock()
			return
		}
	}
}

func (c *waitingClient) Lost(string, string, int64) (time.Duration, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.lost), !c.lost.IsZero()
}

func (c *waitingClient) kill() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stop != nil {
		c.stop()
	}
}

func (c *waitingClient) Release(_ context.Context, key, owner string, _ int64) (history.Reply, error) {
	c.kill()
	c.send("DEL")
	c.server.swap(key, owner, "", 0)
	return history.Reply{}, nil
}

func (c *waitingClient) Load(_ context.Context, key string) (history.Reply, error) {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	return history.Reply{Value: c.server.data[key]}, nil
}

func (c *waitingClient) Store(_ context.Context, key string, value any, _ string, _ int64) (history.Reply, error) {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	c.server.data[key] = value
	return history.Reply{}, nil
}

// A nestedClient is a waitingClient that holds its lock.
type nestedClient struct{ *waitingClient }

func (c nestedClient) Acquire(context.Context, string, string, time.Duration) (history.Reply, error) {
	if c.bug == refusesHolder {
		return history.Reply{}, history.Definite(errors.New("the lock is taken"))
	}
	return history.Reply{}, nil
}

func (c nestedClient) Release(ctx context.Context, key, owner string, token int64) (history.Reply, error) {
	switch c.bug {
	case innerReleaseFrees:
		return c.waitingClient.Release(ctx, key, owner, token)
	case innerReleaseStops:
		c.kill()
	}
	return history.Reply{}, nil
}

func TestCorrectWaitingLocksPassEveryScenario(t *testing.T) {
	for _, w := range []waitingLock{{}, {renews: true}} {
		for _, s := range scenario.All(w.play("").instance(t)) {
			got := w.play(s.Name).run(t)
			if got.err != nil || got.anomalies != "" || len(got.Delays) > 0 {
				t.Errorf("%+v, %s: %q, delays %v, error %v", w, s.Name, got.anomalies, got.Delays, got.err)
			}
			outwaited := got.took > 35*time.Second && got.shows("B release ok, A acquire ok, A update ok")
			if (s.Name == "long-wait") != outwaited {
				t.Errorf("%+v, %s took %v: %q", w, s.Name, got.took, got.outcomes())
			}
		}
	}
}

func TestALockMustBecomeFreeIfItsHolderDiesLate(t *testing.T) {
	for bug, want := range map[string]string{"": "", addsToLease: locks.StuckLock} {
		got := waitingLock{true, bug}.play("late-death").run(t)
		if got.err != nil || got.anomalies != want || got.took < 35*time.Second {
			t.Errorf("a lock that %s: %q after %v, error %v; want %q", bug, got.anomalies, got.took, got.err, want)
		}
	}
}

func TestOnlyLatencyShowsRenewalsThatComeTooLate(t *testing.T) {
	for _, bug := range []string{fallsBehind, renewsLate} {
		for name, isFound := range map[string]bool{"long": false, "long-wait": false, "latency": true} {
			p := waitingLock{true, bug}.play(name)
			p.options = map[string]string{"ttl": "2s"}
			got := p.run(t)
			if got.err != nil || (got.has(locks.FalseLoss) || got.has(locks.DoubleHold)) != isFound {
				t.Errorf("a lock that %s, %s: %q, error %v", bug, name, got.anomalies, got.err)
			}
		}
	}
}

func TestALongWaitBeginsAgainIfAGetsTheLockEarly(t *testing.T) {
	for leaks, wantFound := range map[int]bool{1: true, 100: false} {
		p := waitingLock{bug: grantsAfterWait}.play("long-wait")
		p.leaks = leaks
		got := p.run(t)
		if got.err != nil || got.has(locks.DoubleHold) != wantFound || got.WaitCutShort == wantFound {
			t.Errorf("%d leaks: %q, cut short %t, error %v", leaks, got.anomalies, got.WaitCutShort, got.err)
		}
	}
}

func TestALockThatNeitherWaitsNorRenewsNeedsNoLongWait(t *testing.T) {
	got := new(lockService).play("long-wait").run(t)
	if got.err != nil || got.took > 5*time.Second || !got.shows("B acquire ok, A acquire fail") {
		t.Errorf("took %v: %q, error %v", got.took, got.outcomes(), got.err)
	}
}

func TestBugsOfWaitsAndNestedHoldsAreFound(t *testing.T) {
	for _, c := range []struct {
		lock           waitingLock
		scenario, want string
	}{
		{waitingLock{true, grantsAfterWait}, "long-wait", locks.DoubleHold},
		{waitingLock{false, grantsAfterWait}, "long-wait", locks.DoubleHold},
		{waitingLock{true, raisesAfterWait}, "long-wait", locks.AcquireError},
		{waitingLock{false, raisesAfterWait}, "long-wait", locks.AcquireError},
		{waitingLock{true, countsFromCall}, "long-wait", locks.FalseLoss},
		{waitingLock{false, shortensByWait}, "long-wait", locks.DoubleHold},
		{waitingLock{false, innerReleaseFrees}, "nested", locks.DoubleHold},
		{waitingLock{true, innerReleaseFrees}, "nested", locks.DoubleHold},
		{waitingLock{true, innerReleaseStops}, "nested", locks.DoubleHold},
		{waitingLock{true, refusesHolder}, "nested", locks.AcquireError},
	} {
		got := c.lock.play(c.scenario).run(t)
		if got.err != nil || !got.has(c.want) || c.want == locks.DoubleHold && got.has(locks.FalseLoss) {
			t.Errorf("%+v: %q, error %v; want %s", c.lock, got.anomalies, got.err, c.want)
		}
		if got := c.lock.play("free").run(t); got.anomalies != "" {
			t.Errorf("%+v already shows %s with a free lock", c.lock, got.anomalies)
		}
	}
}

func TestARenewalMeetsAFreeKeyAfterAnotherClientHasLeft(t *testing.T) {
	renewal := nemesis.Trigger{Request: "RENEW"}
	for _, c := range []struct {
		bug, until string
		unnoticed  bool
	}{
		{retakes, nemesis.RivalLeft, true},
		{retakes, nemesis.RivalHolds, false},
		{"", nemesis.RivalLeft, false},
	} {
		p := waitingLock{true, c.bug}.play("long")
		p.fault = stopA(renewal, c.until)
		got := p.run(t)
		if got.err != nil || !got.Ousted || got.has(locks.UnnoticedLoss) != c.unnoticed {
			t.Errorf("%+v: %q, Ousted %t, error %v", c, got.anomalies, got.Ousted, got.err)
		}
	}
}
