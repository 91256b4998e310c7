package session

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/sessions"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
	"github.com/faultline-dev/faultline/workloads/lock"
	"github.com/faultline-dev/faultline/workloads/session/sessionuse"
)

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "session",
		Doc:  "leases or sessions that own entries and move between nodes; finds entries that vanish early or outlive their session",
		Options: []options.Option{
			{Name: "ttl", Kind: options.Duration, Default: "1s", Min: "100ms", Max: "1m", Vary: []string{"500ms", "2s"}, Doc: "timeout of a lease or session, adjusted to what the system supports"},
			{
				Name: "refusals", Kind: options.Bool, Advanced: true, Default: "false", Fixed: "only the clients of etcd and ZooKeeper support it",
				Doc: "etcd and ZooKeeper: clients go on using sessions that have ended, and connections that a session has left; each node must refuse them",
			},
			{
				Name: "races", Kind: options.Bool, Advanced: true, Default: "false", Fixed: "only the clients of etcd and ZooKeeper support it",
				Doc: "etcd and ZooKeeper: most sessions are closed at once, while they create further entries; none of these may remain",
			},
		},
		New:            build,
		Check:          func(checker.Promise, checker.Budget) []checker.Checker { return []checker.Checker{sessions.New()} },
		Ignores:        []string{"reads"},
		ClockAnomalies: []string{sessions.EarlyExpiry, sessions.LateExpiry},
		PauseClients:   true,
	}
}

// workersPerKey limits the number of keys, so that each is listed often.
const workersPerKey = 4

func build(p workloads.Params) (*workloads.Instance, error) {
	if _, ok := p.Opened.(Keeper); !ok {
		return nil, fmt.Errorf("the workload session needs a client with OpenSession, RenewSession, CloseSession, CreateEntry and ListEntries; %T lacks at least one of them", p.Opened)
	}
	ttl := p.Options.Duration("ttl")
	if x, ok := p.Opened.(lock.Leaser); ok {
		ttl = x.LockTTL(p.System, ttl)
	}
	t, patience := &table{workers: max(1, p.Concurrency), open: map[string]any{}}, 4*ttl+10*time.Second
	main := operations{keys: max(1, min(p.Keys, p.Concurrency/workersPerKey)), ttl: ttl}
	main.races = p.Options.Bool("races")
	if _, canRace := p.Opened.(sessionuse.Racer); main.races && !canRace {
		return nil, errors.New("--opt races=true works only with the clients of etcd and ZooKeeper; omit it")
	}
	var r *register // nil without the option refusals
	i := &workloads.Instance{
		Main:      main,
		Final:     func(keys []string) generator.Generator { return final(keys, ttl, patience, r) },
		FinalFor:  patience + 30*time.Second,
		Perform:   t.perform,
		Pure:      func(op history.Event) bool { return op.F == sessions.List },
		Model:     "session",
		Lease:     ttl,
		Sometimes: []string{sessions.Open, sessions.Renew, sessions.Create, sessions.List},
	}
	if main.races { // most sessions end before their first renewal
		i.Sometimes = []string{sessions.Open, sessions.Create, sessions.Close, sessions.List}
	}
	if !p.Options.Bool("refusals") {
		return i, nil
	}
	user, ok := p.Opened.(sessionuse.User)
	if !ok {
		return nil, errors.New("--opt refusals=true works only with the clients of etcd and ZooKeeper; omit it")
	}
	r = &register{requests: user.SessionRequests()}
	_, r.moves = p.Opened.(sessionuse.Mover)
	main.moves, main.empties, t.keepsEnded = r.moves, true, true
	i.Main, i.Observe = using{others: main, register: r}, r.observe
	i.Sometimes = append(i.Sometimes, sessions.Use)
	return i, nil
}

// table holds the clients' values for the sessions of a run, by the names that the history uses.
type table struct {
	workers    int
	keepsEnded bool // sessions are still used after their end

	mu   sync.Mutex
	open map[string]any
}

func (t *table) get(name string) any {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.open[name]
}

// set stores a session, or forgets it if the value is nil.
func (t *table) set(name string, session any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open[name] = session; session == nil {
		delete(t.open, name)
	}
}

var (
	errEnded   = errors.New("the session has ended")
	errNotOpen = errors.New("the session is not open")
)

func (t *table) perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	k, ok := client.(Keeper)
	asked, valid := op.Value.(map[string]any)
	if !ok || !valid {
		return history.Reply{}, history.Definite(fmt.Errorf("session: the client %T cannot perform %s %v", client, op.F, op.Value))
	}
	name, _ := asked["session"].(string)
	s := t.get(name)
	if name != "" && s == nil && op.F != sessions.Open {
		return history.Reply{}, history.Definite(errNotOpen)
	}
	if name != "" && int(op.Process)%t.workers%2 == 0 { // the other workers must see what happens to paused sessions
		ctx = workloads.Stall(ctx)
	}
	v := maps.Clone(asked)
	alive, err := t.call(ctx, k, op, s, v)
	if err != nil {
		return history.Reply{}, err
	}
	if (!alive || op.F == sessions.Close) && !t.keepsEnded {
		t.set(name, nil)
	}
	if !alive {
		return history.Reply{Observed: &history.Seen{Value: "ended"}}, history.Definite(errEnded)
	}
	return history.Reply{Value: v}, nil
}

// call calls the client's method for an operation in the session s, and adds its results to v.
func (t *table) call(ctx context.Context, k Keeper, op history.Event, s any, v map[string]any) (alive bool, err error) {
	var lasts time.Duration
	switch op.F {
	case sessions.Open:
		name, _ := v["session"].(string)
		ttl, _ := v["ttl_ns"].(int64)
		if s, v["id"], lasts, err = k.OpenSession(ctx, time.Duration(ttl)); err == nil {
			t.set(name, s)
		}
		v["lease_ns"] = int64(lasts)
		return true, err
	case sessions.Renew:
		if lasts, alive, err = k.RenewSession(ctx, s); lasts > 0 {
			v["lease_ns"] = int64(lasts)
		}
		return alive, err
	case sessions.Close:
		return closeSession(ctx, k, op.Key, s, v)
	case sessions.Create:
		entry, _ := v["entry"].(string)
		v["version"], alive, err = k.CreateEntry(ctx, s, op.Key, entry)
		return alive, err
	case sessions.Use:
		return true, use(ctx, k, op.Key, s, v)
	case sessions.Move:
		return move(ctx, k, op.Key, s, v)
	case sessions.List:
		owners, version, err := k.ListEntries(ctx, s, op.Key, v["current"] == true)
		entries := make(map[string]any, len(owners))
		for name, id := range owners {
			entries[name] = id
		}
		v["entries"], v["version"] = entries, version
		return true, err
	}
	return false, history.Definite(fmt.Errorf("session: unknown operation %q", op.F))
}
