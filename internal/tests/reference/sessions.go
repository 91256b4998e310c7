package reference

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/history"
	sessionload "github.com/faultline-dev/faultline/workloads/session"
)

// The modes of the workload session.
const (
	leased    = "leases"    // as in etcd: a renewal guarantees a duration
	ephemeral = "ephemeral" // as in ZooKeeper: it does not, and reads in a session are local
)

func sessionCase(mode string) Case {
	return Case{
		Workload: sessionload.Workload(), Mode: mode, Faults: common("pause:clients", "clock"), Seeds: 6,
		Options: map[string][]string{"ttl": {"500ms", "1s"}}, Extremes: map[string][]string{"ttl": {"200ms", "3s"}},
	}
}

func sessionBreaks() []Break {
	const tooEarly, outlived = "early-expiry", "outlived-session"
	return violate("session", "sessions",
		bug(early, "a session expires after a quarter of its timeout", tooEarly).in(leased, ephemeral),
		bug(forget, "an acknowledged renewal has no effect", tooEarly).in(leased).with("ttl=500ms"),
		bug(half, "the end of a session deletes only one of its entries", "partial-expiry", outlived).in(leased, ephemeral, racing),
		bug(late, "a closed session keeps its entries until it expires", outlived).in(leased, ephemeral, racing),
		bug(undelete, "one entry of an ended session comes back", outlived, "late-expiry", "partial-expiry").in(leased, ephemeral),
		bug(immortal, "a session never expires", "late-expiry").in(leased),
		bug(swap, "an entry is listed with another session", "wrong-owner").in(leased),
		bug(follower, "a node accepts a session that has seen newer data", "session-regression").in(ephemeral),
		bug(old, "a linearizable list returns an older state", "stale-read", outlived).in(leased),
		bug(refused, "a refused entry is created", "aborted-read").in(leased),
	)
}

// tenancy is the state of all sessions and their entries.
type tenancy struct {
	opened int
	alive  []*tenant
	states map[string][]listing // by key: all its states, the oldest first
}

type listing struct {
	version int64
	owners  map[string]string
}

// tenant is a session.
type tenant struct {
	id, key    string
	ttl, until time.Duration // until is a reading of the nodes' clocks
	promised   time.Duration // the value of until without a planted bug
	entries    []string
	ended      bool
	immortal   bool
	seen       int64  // the highest version that its client has seen
	lastAlive  int64  // the last version before its end
	node       string // where it was opened, or has moved to
}

// keeper is a client of the workload session.
type keeper struct{ *Client }

// amend gives a key a new state.
func (s *Store) amend(key string, change func(owners map[string]string)) {
	t, owners := &s.tenancy, map[string]string{}
	if t.states == nil {
		t.states = map[string][]listing{}
	}
	if all := t.states[key]; all != nil {
		owners = maps.Clone(all[len(all)-1].owners)
	}
	change(owners)
	s.revision++
	t.states[key] = append(t.states[key], listing{s.revision, owners})
}

// evict ends a session.
func (s *Store) evict(x *tenant) {
	x.ended, x.lastAlive = true, s.revision
	if x.entries == nil {
		return
	}
	gone := x.entries
	if len(gone) > 1 && s.breaks(half) {
		gone = gone[:1]
		s.wrong++
	}
	s.amend(x.key, func(owners map[string]string) {
		for _, name := range gone {
			delete(owners, name)
		}
	})
}

// expireTenants ends the sessions whose time is over, by the clock of the node that handles q.
func (s *Store) expireTenants(q *Call) {
	s.tenancy.alive = slices.DeleteFunc(s.tenancy.alive, func(x *tenant) bool {
		if x.ended && x.entries != nil && s.breaks(undelete) {
			s.amend(x.key, func(owners map[string]string) { owners[x.entries[0]] = x.id })
			s.wrong++
		}
		if x.ended || q.Clock <= x.until {
			return x.ended
		}
		if x.immortal {
			s.wrong++
			return true
		}
		if x.entries != nil && x.promised-q.Clock > x.ttl/4 {
			s.wrong++
		}
		s.evict(x)
		return false
	})
}

// in runs f in a session, unless that has ended.
func (k keeper) in(ctx context.Context, session any, f func(*Call, *tenant) error) (alive bool, err error) {
	x, _ := session.(*tenant)
	found := false
	if err := k.Do(ctx, func(q *Call) error {
		if k.s.expireTenants(q); x.ended {
			return nil
		}
		found = true
		return f(q, x)
	}); err != nil {
		return false, err
	}
	return found, nil
}

// OpenSession implements session.Keeper.
func (k keeper) OpenSession(ctx context.Context, ttl time.Duration) (session any, id string, lasts time.Duration, err error) {
	const mortalFrom = 60 // the run's last session must expire, since the checker compares with it
	s, x := k.s, &tenant{ttl: ttl, node: k.node}
	if err := k.Do(ctx, func(q *Call) error {
		s.tenancy.opened++
		x.id, x.until = strconv.Itoa(s.tenancy.opened), q.Clock+ttl+clockBound
		if x.promised = x.until; s.breaks(early) {
			x.until = q.Clock + ttl/4
		}
		x.immortal = s.tenancy.opened < mortalFrom && s.breaks(immortal)
		s.tenancy.alive = append(s.tenancy.alive, x)
		return nil
	}); err != nil {
		return nil, "", 0, err
	}
	return x, x.id, ttl, nil
}

// RenewSession implements session.Keeper.
func (k keeper) RenewSession(ctx context.Context, session any) (lasts time.Duration, alive bool, err error) {
	const unheard = 0.2 // how often the leader does not learn of a renewal in the mode ephemeral
	alive, err = k.in(ctx, session, func(q *Call, x *tenant) error {
		if k.mode == ephemeral && k.s.chance(unheard) {
			return nil
		}
		if x.promised = max(x.until, q.Clock+x.ttl+clockBound); !k.s.breaks(forget) {
			x.until = x.promised
		}
		return nil
	})
	if x, _ := session.(*tenant); k.mode != ephemeral {
		lasts = x.ttl
	}
	return lasts, alive, err
}

// CloseSession implements session.Keeper.
func (k keeper) CloseSession(ctx context.Context, session any) (alive bool, err error) {
	return k.in(ctx, session, func(q *Call, x *tenant) error {
		if k.s.breaks(late) {
			q.OnReceived(func() { k.s.wrong++ })
		} else {
			k.s.evict(x)
		}
		return nil
	})
}

// CreateEntry implements session.Keeper.
func (k keeper) CreateEntry(ctx context.Context, session any, key, name string) (version int64, alive bool, err error) {
	s, created := k.s, int64(0)
	alive, err = k.in(ctx, session, func(q *Call, x *tenant) error {
		x.key, x.entries = key, append(x.entries, name)
		s.amend(key, func(owners map[string]string) { owners[name] = x.id })
		if created = s.revision; s.breaks(refused) {
			s.wrong++
			return errors.New("refused")
		}
		q.OnReceived(func() { x.seen = max(x.seen, created) })
		return nil
	})
	return created, alive, err
}

// ListEntries implements session.Keeper. A local read is up to a few changes behind.
func (k keeper) ListEntries(ctx context.Context, session any, key string, current bool) (owners map[string]string, version int64, err error) {
	const lag = 4
	s := k.s
	x, _ := session.(*tenant)
	var got listing
	local := !current && (x == nil || k.mode == ephemeral)
	err = k.send(ctx, &Call{node: k.node, local: local, apply: func(q *Call) error {
		if !local {
			s.expireTenants(q)
		}
		all := append([]listing{{}}, s.tenancy.states[key][max(0, len(s.tenancy.states[key])-lag):]...)
		got = all[len(all)-1]
		older := all[s.rng.IntN(len(all))]
		switch behind := x != nil && older.version < x.seen; {
		case local && !behind:
			got = older
		case local && s.breaks(follower), current && older.version < got.version && s.breaks(old):
			got = older
			q.OnReceived(func() { s.wrong++ })
		}
		if got.owners = maps.Clone(got.owners); len(got.owners) > 0 && s.breaks(swap) {
			got.owners[slices.Min(slices.Collect(maps.Keys(got.owners)))] = "0"
			q.OnReceived(func() { s.wrong++ })
		}
		return nil
	}})
	if err != nil {
		return nil, 0, history.Definite(err)
	}
	if x != nil {
		x.seen = max(x.seen, got.version)
	}
	return got.owners, got.version, nil
}
