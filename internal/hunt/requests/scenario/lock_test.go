package scenario_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads/lock"
)

// Bugs of a lockService.
const (
	grantsTakenLock   = "grants a lock that is taken"
	grantsToWriter    = "grants the lock to a writer while readers hold it"
	grantsExtraPermit = "grants one permit too many"
	neverExpires      = "keeps the lock of a dead holder"
	neverRenews       = "promises to renew leases, but does not"
	checkThenDelete   = "checks the owner and deletes the lock in two requests"
)

// A lockService has locks with leases.
type lockService struct {
	permits         int
	readers, renews bool
	bug             string

	mu     sync.Mutex
	grants map[string][]*grant
	data   map[string]any
}

type grant struct {
	owner   string
	shared  bool
	ttl     time.Duration
	expires time.Time
	renewed bool // it does not expire while its client lives
}

// play returns the test of a scenario on a new service with these settings.
func (s *lockService) play(name string) play {
	fresh := &lockService{permits: s.permits, readers: s.readers, renews: s.renews, bug: s.bug}
	fresh.grants, fresh.data = map[string][]*grant{}, map[string]any{}
	open := func(send sender) any { return &lockClient{lockService: fresh, send: send, own: new([]*grant)} }
	return play{workload: lock.Workload(), open: open, scenario: name}
}

// holders returns the grants of a lock that have not expired. The caller must hold s.mu.
func (s *lockService) holders(key string) []*grant {
	s.grants[key] = slices.DeleteFunc(s.grants[key], func(g *grant) bool {
		return !g.renewed && s.bug != neverExpires && time.Now().After(g.expires)
	})
	return s.grants[key]
}

func (s *lockService) admits(holders []*grant, shared bool) bool {
	onlyReaders := !slices.ContainsFunc(holders, func(g *grant) bool { return !g.shared })
	switch {
	case s.bug == grantsTakenLock:
		return true
	case s.bug == grantsExtraPermit:
		return len(holders) <= s.permits
	case onlyReaders && (shared || s.bug == grantsToWriter):
		return true
	}
	return len(holders) < max(1, s.permits)
}

// A lockClient implements lock.Locker, lock.Expirer and lock.Sharer.
type lockClient struct {
	*lockService

	send   sender
	shared bool
	own    *[]*grant
}

func (c *lockClient) LockPromise(options.Values) (string, time.Duration) {
	if c.renews {
		return string(locks.Exclusion), 0
	}
	return string(locks.WithinLease), 0
}

func (*lockClient) LocksExpire() {}

func (c *lockClient) LockSharing() (int, any) {
	if !c.readers {
		return c.permits, nil
	}
	reader := *c
	reader.shared = true
	return c.permits, &reader
}

func (c *lockClient) Acquire(_ context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	c.send("SET")
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.admits(c.holders(key), c.shared) {
		return history.Reply{}, history.Definite(errors.New("the lock is taken"))
	}
	g := &grant{owner: owner, shared: c.shared, ttl: ttl, expires: time.Now().Add(ttl)}
	g.renewed = c.renews && c.bug != neverRenews
	c.grants[key], *c.own = append(c.grants[key], g), append(*c.own, g)
	value := map[string]any{"owner": owner}
	if !c.renews {
		value["lease_ns"] = int64(ttl)
	}
	return history.Reply{Value: value}, nil
}

func (c *lockClient) Release(_ context.Context, key, owner string, _ int64) (history.Reply, error) {
	remove := func(g *grant) bool { return g.owner == owner }
	if c.bug == checkThenDelete {
		c.send("GET")
		c.mu.Lock()
		owns := slices.ContainsFunc(c.holders(key), remove)
		c.mu.Unlock()
		remove = func(*grant) bool { return owns }
	}
	c.send("DEL")
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.ContainsFunc(c.holders(key), remove) {
		return history.Reply{}, history.Definite(errors.New("the lock has another owner"))
	}
	c.grants[key] = slices.DeleteFunc(c.grants[key], remove)
	return history.Reply{}, nil
}

func (c *lockClient) Load(_ context.Context, key string) (history.Reply, error) {
	c.send("LOAD")
	c.mu.Lock()
	defer c.mu.Unlock()
	return history.Reply{Value: c.data[key]}, nil
}

func (c *lockClient) Store(_ context.Context, key string, value any, _ string, _ int64) (history.Reply, error) {
	c.send("STORE")
	c.mu.Lock()
	defer c.mu.Unlock()
	c.data[key] = value
	return history.Reply{}, nil
}

// kill ends the client's renewals.
func (c *lockClient) kill() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, g := range *c.own {
		g.renewed, g.expires = false, time.Now().Add(g.ttl)
	}
}

func TestCorrectLocksPassEveryScenario(t *testing.T) {
	for name, c := range map[string]struct {
		service   *lockService
		scenarios int
	}{
		"lease":      {&lockService{}, 8},
		"renewing":   {&lockService{renews: true}, 8},
		"semaphore":  {&lockService{permits: 2}, 8},
		"read-write": {&lockService{readers: true}, 26},
	} {
		all := scenario.All(c.service.play("").instance(t))
		if len(all) != c.scenarios {
			t.Errorf("%s: %d scenarios, want %d", name, len(all), c.scenarios)
		}
		for _, s := range all {
			got := c.service.play(s.Name).run(t)
			if got.err != nil || got.verdict != checker.Valid || got.Renews != c.service.renews {
				t.Errorf("%s, %s: %v %s, renews %t, error %v", name, s.Name, got.verdict, got.anomalies, got.Renews, got.err)
			}
		}
	}
}

func TestLockScenariosDoWhatTheyDescribe(t *testing.T) {
	const challenge = "B acquire ok, C acquire fail, A acquire fail, B release ok, C acquire ok"
	for name, want := range map[string]string{
		"free":         "A acquire ok, A update ok, A release ok, " + challenge,
		"contended":    "B acquire ok, A acquire fail, C acquire fail, B release ok",
		"refused":      "B acquire ok, A acquire fail, C acquire fail, B release ok",
		"long":         "A acquire ok, B acquire fail, B acquire ok, A release fail",
		"abandoned":    "D acquire ok, A acquire ok, A release ok, " + challenge,
		"again":        "A acquire ok, A release ok, A acquire ok, A update ok, A release ok, " + challenge,
		"contended-rr": "B acquire ok, A acquire ok, A release ok, C acquire fail, B release ok",
	} {
		got := (&lockService{readers: true}).play(name).run(t)
		if !got.shows(want) {
			t.Errorf("%s: got %q, want %s", name, got.outcomes(), want)
		}
		if got.Ousted != (name == "long") {
			t.Errorf("%s: Ousted is %t", name, got.Ousted)
		}
	}
}

func TestBrokenLocksAreFound(t *testing.T) {
	heldDelete := stopA(nemesis.Trigger{Request: "DEL", Op: locks.Release}, nemesis.RivalHolds)
	for _, c := range []struct {
		service  *lockService
		scenario string
		fault    *nemesis.Step
		want     string // an anomaly, or "" for a valid history
	}{
		{&lockService{bug: grantsTakenLock}, "free", nil, locks.DoubleHold},
		{&lockService{bug: grantsTakenLock}, "contended", nil, locks.DoubleHold},
		{&lockService{bug: grantsTakenLock}, "refused", nil, locks.DoubleHold},
		{&lockService{bug: grantsExtraPermit, permits: 2}, "contended", nil, locks.DoubleHold},
		{&lockService{bug: grantsToWriter, readers: true}, "contended", nil, ""},
		{&lockService{bug: grantsToWriter, readers: true}, "contended-wr", nil, locks.DoubleHold},
		{&lockService{bug: neverExpires}, "free", nil, ""},
		{&lockService{bug: neverExpires}, "abandoned", nil, locks.StuckLock},
		{&lockService{bug: neverRenews, renews: true}, "free", nil, ""},
		{&lockService{bug: neverRenews, renews: true}, "long", nil, locks.DoubleHold},
		{&lockService{bug: checkThenDelete}, "free", nil, ""},
		{&lockService{bug: checkThenDelete}, "free", heldDelete, locks.DoubleHold},
		{&lockService{}, "free", heldDelete, ""},
	} {
		p := c.service.play(c.scenario)
		p.fault = c.fault
		got := p.run(t)
		if got.err != nil || !strings.Contains(got.anomalies, c.want) || (got.verdict == checker.Valid) != (c.want == "") {
			t.Errorf("a lock that %s, %s, fault %t: %v %q, error %v; want %q",
				c.service.bug, c.scenario, c.fault != nil, got.verdict, got.anomalies, got.err, c.want)
		}
	}
}

func TestARivalWritesWhileTheHolderIsPaused(t *testing.T) {
	p := new(lockService).play("free")
	p.fault = stopA(nemesis.Trigger{Holder: true}, nemesis.RivalHolds)
	got := p.run(t)
	const want = "A acquire ok, B acquire fail, B acquire ok, B update ok, A update ok, A release fail"
	if got.err != nil || !got.Ousted || !got.shows(want) {
		t.Errorf("got %q, Ousted %t, error %v; want %s", got.outcomes(), got.Ousted, got.err, want)
	}
}

func TestShortTimeoutsGiveUpEarlierOnAStuckLock(t *testing.T) {
	service := &lockService{bug: neverExpires}
	short := service.play("abandoned")
	short.shortTimeouts = true
	patience := locks.Patience(short.instance(t).Lease)
	normal, shortened := service.play("abandoned").run(t).took, short.run(t).took
	if normal <= patience || shortened >= patience {
		t.Errorf("took %v, and %v with short timeouts; the checker's patience is %v", normal, shortened, patience)
	}
}

func TestServersThatForgetTheirLocksInARestartAreFound(t *testing.T) {
	for _, service := range []*lockService{{}, {renews: true}, {permits: 2}} {
		for forgets, want := range map[bool]string{true: locks.DoubleHold, false: ""} {
			p := service.play("restart")
			server := p.open(nil).(*lockClient).lockService
			p.options = map[string]string{"ttl": scenario.RestartLease.String()}
			p.restart = func() {
				time.Sleep(10 * time.Second)
				if forgets {
					clear(server.grants)
				}
			}
			got := p.run(t)
			if got.err != nil || got.anomalies != want || got.verdict == checker.Unknown || got.took > 15*time.Second {
				t.Errorf("forgets %t: %v %q after %v, error %v: %q", forgets, got.verdict, got.anomalies, got.took, got.err, got.outcomes())
			}
		}
	}
}
