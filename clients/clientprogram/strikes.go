package clientprogram

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/faultline-dev/faultline/cluster"
)

// strikes are the faults of a pool's programs.
type strikes struct {
	waiting atomic.Int32 // how many have no victim yet; most operations read only this

	mu  sync.Mutex
	all []*strike
}

type strike struct {
	id     string
	kind   cluster.Strike
	seat   *seat    // nil until it has a victim
	killed *program // for cluster.KillClient
	err    error
	spared bool

	// follows is the same fault in another pool, whose victim's number this one must have; or nil.
	follows *strike
	victim  atomic.Pointer[seat] // seat, for the faults that follow this one
}

// wants reports whether the fault still needs a victim, and accepts this one.
func (x *strike) wants(t *seat) bool {
	if x.seat != nil || x.spared {
		return false
	}
	if x.follows == nil {
		return true
	}
	chosen := x.follows.victim.Load()
	return chosen != nil && chosen.number == t.number
}

func (s *strikes) find(id string) *strike {
	if i := slices.IndexFunc(s.all, func(x *strike) bool { return x.id == id }); i >= 0 {
		return s.all[i]
	}
	return nil
}

// Strike implements cluster.Programs.
func (p *Pool) Strike(id string, kind cluster.Strike) { p.strikes.add(id, kind, nil) }

// add returns the fault with this id, which it adds if it is new.
func (s *strikes) add(id string, kind cluster.Strike, follows *strike) *strike {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.find(id) == nil {
		s.all = append(s.all, &strike{id: id, kind: kind, follows: follows})
		s.waiting.Add(1)
	}
	return s.find(id)
}

func (s *strikes) isSpared(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	x := s.find(id)
	return x != nil && x.spared
}

// expose lets the oldest fault that has no victim strike this seat's program.
func (s *seat) expose(ctx context.Context) { s.pool.strikes.hit(ctx, s) }

func (s *strikes) hit(ctx context.Context, t *seat) {
	if s.waiting.Load() == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.all, func(x *strike) bool { return x.wants(t) })
	program := t.running.Load()
	if i < 0 || t.cuts.Load() > 0 || program.gone() != nil {
		return
	}
	x := s.all[i]
	x.seat = t
	x.victim.Store(t)
	s.waiting.Add(-1)
	if x.kind == cluster.KillClient {
		x.killed, x.err = program, program.Close()
		return
	}
	t.cuts.Add(1)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), startTimeout)
	defer cancel()
	x.err = program.Cut(ctx, true)
}

// admit makes a new program that of the seat. If the seat is cut off, so is the program.
func (s *strikes) admit(ctx context.Context, t *seat, p *program) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t.running.Store(p); t.cuts.Load() == 0 {
		return nil
	}
	return p.Cut(ctx, true)
}

// Struck implements cluster.Programs.
func (p *Pool) Struck(ctx context.Context, id string) (client int, inEffect bool, err error) {
	s := &p.strikes
	s.mu.Lock()
	defer s.mu.Unlock()
	switch x := s.find(id); {
	case x == nil || x.seat == nil:
		return -1, false, nil
	case x.err != nil && !x.spared:
		return x.seat.number, false, x.err
	case x.kind == cluster.KillClient:
		return x.seat.number, !x.spared && x.killed.Exit() != "", nil
	case x.spared && x.seat.cuts.Load() > 0: // by a later fault
		return x.seat.number, false, nil
	default:
		inEffect, err = x.seat.running.Load().Blocked(ctx)
		return x.seat.number, inEffect, err
	}
}

// Spare implements cluster.Programs.
func (p *Pool) Spare(ctx context.Context, id string) error {
	s := &p.strikes
	s.mu.Lock()
	defer s.mu.Unlock()
	x := s.find(id)
	switch {
	case x == nil || x.spared:
		return nil
	case x.seat == nil:
		s.waiting.Add(-1)
	case x.kind == cluster.CutClient:
		if err := x.seat.running.Load().Cut(ctx, false); err != nil {
			return err
		}
		x.seat.cuts.Add(-1)
	}
	x.spared = true
	return nil
}
