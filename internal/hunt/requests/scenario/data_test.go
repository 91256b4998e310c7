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
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/internal/run/interleave"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/cache"
	"github.com/faultline-dev/faultline/workloads/cacheaside"
	"github.com/faultline-dev/faultline/workloads/counter"
	"github.com/faultline-dev/faultline/workloads/register"
)

// Bugs of a dataService.
const (
	keepsCopies  = "never invalidates the copies of clients"
	fillsLate    = "caches a value even if it was replaced since it was read"
	ignoresTTL   = "never expires a value"
	readThenAdd  = "reads and writes a counter in two requests"
	refusesWrite = "refuses all writes"
	missIsError  = "returns an error for a missing key"
)

// A dataService is a store whose clients keep copies of the values that they have read.
type dataService struct {
	bug string

	mu      sync.Mutex
	entries map[string]entry
	copies  []map[string]entry // of each client
}

type entry struct {
	value   any
	expires time.Time // zero for never
}

func playData(w workloads.Workload, bug, name string) play {
	s := &dataService{bug: bug, entries: map[string]entry{}}
	open := func(send sender) any {
		s.mu.Lock()
		defer s.mu.Unlock()
		c := &dataClient{dataService: s, send: send, own: map[string]entry{}}
		s.copies = append(s.copies, c.own)
		return c
	}
	return play{workload: w, open: open, scenario: name}
}

// A dataClient supports the workloads register, counter, cache and cache-aside.
type dataClient struct {
	*dataService

	send sender
	own  map[string]entry
}

func (c *dataClient) load(key string) entry {
	c.send("GET")
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entries[key]
}

// update changes a value in one request.
func (c *dataClient) update(key string, change func(old entry) entry) error {
	c.send("SET")
	if c.bug == refusesWrite {
		return history.Definite(errors.New("read-only"))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries[key] = change(c.entries[key])
	for _, copies := range c.copies {
		if c.bug != keepsCopies {
			delete(copies, key)
		}
	}
	return nil
}

func (c *dataClient) Read(_ context.Context, key string) (history.Reply, error) {
	c.mu.Lock()
	e, cached := c.own[key]
	c.mu.Unlock()
	if !cached {
		e = c.load(key)
		c.send("FILL")
		c.mu.Lock()
		if c.entries[key] == e || c.bug == fillsLate {
			c.own[key] = e
		}
		c.mu.Unlock()
	}
	if !e.expires.IsZero() && time.Now().After(e.expires) {
		return history.Reply{}, nil
	}
	if e.value == nil && c.bug == missIsError {
		return history.Reply{}, errors.New("no such key")
	}
	return history.Reply{Value: e.value}, nil
}

func (c *dataClient) ReadStore(_ context.Context, key string) (history.Reply, error) {
	return history.Reply{Value: c.load(key).value}, nil
}

func (c *dataClient) Set(_ context.Context, key string, value any, ttl time.Duration) (history.Reply, error) {
	e := entry{value: value}
	if ttl > 0 && c.bug != ignoresTTL {
		e.expires = time.Now().Add(ttl)
	}
	return history.Reply{Value: value}, c.update(key, func(entry) entry { return e })
}

func (c *dataClient) Increment(_ context.Context, key string, n int64) (history.Reply, error) {
	add := func(old entry) entry {
		sum, _ := old.value.(int64)
		return entry{value: sum + n}
	}
	if c.bug == readThenAdd {
		next := add(c.load(key))
		add = func(entry) entry { return next }
	}
	return history.Reply{}, c.update(key, add)
}

func (c *dataClient) Write(ctx context.Context, key string, value any) (history.Reply, error) {
	return c.Set(ctx, key, value, 0)
}

func (c *dataClient) Delete(ctx context.Context, key string) (history.Reply, error) {
	return c.Set(ctx, key, nil, 0)
}

func (c *dataClient) Get(ctx context.Context, key string) (history.Reply, error) {
	return c.Read(ctx, key)
}

func (c *dataClient) Count(ctx context.Context, key string) (history.Reply, error) {
	return c.Read(ctx, key)
}

func (*dataClient) CachePromise(options.Values) (earliest, latest bool, tolerance, clocks time.Duration) {
	return true, true, 10 * time.Millisecond, 0
}

func TestCorrectStoresPassEveryScenario(t *testing.T) {
	for _, c := range []struct {
		workload  workloads.Workload
		scenarios int
	}{{register.Workload(), 3}, {counter.Workload(), 3}, {cache.Workload(), 12}, {cacheaside.Workload(), 9}} {
		all := scenario.All(playData(c.workload, "", "").instance(t))
		if len(all) != c.scenarios {
			t.Errorf("%s: %d scenarios, want %d", c.workload.Name, len(all), c.scenarios)
		}
		for _, s := range all {
			got := playData(c.workload, "", s.Name).run(t)
			if got.err != nil || got.verdict != checker.Valid || got.StillStale {
				t.Errorf("%s, %s: %v %s, %+v, error %v", c.workload.Name, s.Name, got.verdict, got.anomalies, got.Outcome, got.err)
			}
		}
	}
}

func TestARivalActsDuringAFaultOrElseAfterA(t *testing.T) {
	const finalReads = "C load ok, C read ok, B read ok, A read ok"
	for want, fault := range map[string]*nemesis.Step{
		"B write ok, A read ok, B write ok, " + finalReads: nil,
		"B write ok, B write ok, A read ok, " + finalReads: stopA(nemesis.Trigger{Request: "FILL"}, nemesis.RivalDone),
	} {
		p := playData(cacheaside.Workload(), "", "miss")
		p.fault = fault
		got := strings.Join(p.run(t).outcomes(), ", ")
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestBrokenStoresAreFound(t *testing.T) {
	heldFill := stopA(nemesis.Trigger{Request: "FILL"}, nemesis.RivalDone)
	heldSet := stopA(nemesis.Trigger{Request: "SET"}, nemesis.RivalDone)
	for _, c := range []struct {
		workload      workloads.Workload
		bug, scenario string
		fault         *nemesis.Step
		want          checker.Verdict
		stillStale    bool
	}{
		{register.Workload(), keepsCopies, "read", nil, checker.Invalid, true},
		{cacheaside.Workload(), keepsCopies, "write-read", nil, checker.Invalid, true},
		{cacheaside.Workload(), keepsCopies, "own", nil, checker.Invalid, true},
		{cacheaside.Workload(), fillsLate, "miss", nil, checker.Valid, false},
		{cacheaside.Workload(), fillsLate, "miss", heldFill, checker.Invalid, true},
		{cacheaside.Workload(), "", "miss", heldFill, checker.Valid, false},
		{cache.Workload(), keepsCopies, "delete", nil, checker.Invalid, true},
		{cache.Workload(), ignoresTTL, "expiring", nil, checker.Invalid, false},
		{counter.Workload(), readThenAdd, "write-write", nil, checker.Valid, false},
		{counter.Workload(), readThenAdd, "write-write", heldSet, checker.Invalid, false},
		{counter.Workload(), "", "write-write", heldSet, checker.Valid, false},
	} {
		p := playData(c.workload, c.bug, c.scenario)
		p.fault = c.fault
		got := p.run(t)
		if got.err != nil || got.verdict != c.want || got.StillStale != c.stillStale {
			t.Errorf("a %s that %s, %s, fault %t: %v %q, %+v, error %v; want %v",
				c.workload.Name, c.bug, c.scenario, c.fault != nil, got.verdict, got.anomalies, got.Outcome, got.err, c.want)
		}
	}
}

// explored plays a scenario with every schedule of up to two switches, and returns those that go wrong.
func explored(t *testing.T, w workloads.Workload, bug, name string) (wrong []string, played int) {
	t.Helper()
	e := interleave.New(func(c interleave.Case[string]) (int, bool) {
		return 0, c.Schedule.Faults() == 0 && len(c.Schedule) <= 2
	})
	e.Add(interleave.Case[string]{Scenario: name})
	for c, ok := e.Take(0, nil); ok; c, ok = e.Take(0, nil) {
		got := playData(w, bug, scenario.Text(name, c.Schedule)).run(t)
		if got.err != nil || got.faulted != (len(c.Schedule) > 0) {
			t.Fatalf("%v: error %v, faults recorded: %t", c, got.err, got.faulted)
		}
		played++
		if got.verdict == checker.Valid {
			e.Extend(c, got.Explored.Trace)
		} else {
			wrong = append(wrong, c.Schedule.String()+" "+got.Explored.LateWrite(c.Schedule))
		}
	}
	return wrong, played
}

func TestTheExplorerFindsRacesAndTheirRequests(t *testing.T) {
	for _, c := range []struct {
		workload            workloads.Workload
		bug, scenario, want string
	}{
		{cacheaside.Workload(), fillsLate, "miss", "switch at A FILL 1 FILL"},
		{counter.Workload(), readThenAdd, "write-write", "switch at A SET 1 SET"},
	} {
		wrong, _ := explored(t, c.workload, c.bug, c.scenario)
		if !slices.Contains(wrong, c.want) {
			t.Errorf("a store that %s: %q, want %q", c.bug, wrong, c.want)
		}
		wrong, played := explored(t, c.workload, "", c.scenario)
		if wrong != nil || played < 3 {
			t.Errorf("a correct %s: %q in %d schedules", c.workload.Name, wrong, played)
		}
	}
}

func TestADecisionThatIsNeverReachedProvesNothing(t *testing.T) {
	got := playData(counter.Workload(), "", "write-write; switch at A DEL 1").run(t)
	if got.err == nil || !got.Missed {
		t.Errorf("error %v, %+v", got.err, got.Outcome)
	}
}

func TestDecisionsThatDoNotFitAreRefused(t *testing.T) {
	w := playData(counter.Workload(), "", "").instance(t)
	for want, plan := range map[string]nemesis.Plan{
		"is no decision": {Scenario: "read; switch A"},
		"not both":       {Scenario: "read; kill at A GET 1", Steps: []nemesis.Step{{}}},
		"own operations": {Scenario: "read; expire k at A GET 1"},
	} {
		if _, err := scenario.Find(w, plan); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", plan.Scenario, err, want)
		}
	}
}

func TestShortTimeoutsGiveUpEarlierOnAStaleCache(t *testing.T) {
	for short, want := range map[bool]time.Duration{false: 5 * time.Second, true: time.Second} {
		p := playData(cacheaside.Workload(), keepsCopies, "write-read")
		p.shortTimeouts = short
		got := p.run(t)
		if !got.StillStale || got.Stale.Truncate(time.Second) != want {
			t.Errorf("short timeouts %t: %+v, want about %v", short, got.Outcome, want)
		}
	}
}

func TestAClientThatNeverWorksIsReported(t *testing.T) {
	got := playData(register.Workload(), refusesWrite, "read").run(t)
	if !errors.Is(got.err, scenario.ErrBroken) || !strings.Contains(got.err.Error(), "read-only") || got.events != nil {
		t.Errorf("error %v, operations %q", got.err, got.outcomes())
	}
}

func TestFinalReadsThatFailNameTheirError(t *testing.T) {
	got := playData(cache.Workload(), missIsError, "delete").run(t)
	if got.err == nil || !strings.Contains(got.err.Error(), "the final reads did not succeed: no such key") {
		t.Errorf("error %v", got.err)
	}
}

func TestAnUnknownScenarioIsRefused(t *testing.T) {
	for workload, want := range map[string]string{
		"register": "expected one of write-write, first-write, read",
		"queue":    "the workload queue has none",
	} {
		_, err := scenario.Find(&workloads.Instance{Workload: workloads.Workload{Name: workload}}, nemesis.Plan{Scenario: "free"})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", workload, err, want)
		}
	}
}
