package linear

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

var (
	errTime   = errors.New("time")
	errMemory = errors.New("memory")
	errBeaten = errors.New("another engine was faster")
)

// budget holds the limits of one Check, which all keys share. It is safe for concurrent use.
type budget struct {
	*ledger

	beaten *atomic.Bool // set when Porcupine has answered first; nil if it does not run in parallel
	steps  int          // maximum number of steps of one search; 0 means no limit
}

type ledger struct {
	ctx    context.Context //nolint:containedctx // a budget exists only during one Check
	limit  int64           // bytes; 0 for no limit
	used   atomic.Int64
	lent   atomic.Int64 // bytes reserved for a Porcupine process
	peak   atomic.Int64
	failed atomic.Pointer[error]
}

func newBudget(ctx context.Context, memory int64) *budget {
	return &budget{ledger: &ledger{ctx: ctx, limit: memory}}
}

// beatenBy returns a copy of the budget for a search that runs in parallel with Porcupine. Setting
// the beaten flag stops that search.
func (b *budget) beatenBy(beaten *atomic.Bool) *budget { return &budget{b.ledger, beaten, b.steps} }

// spent returns an error if the caller must stop, because a limit was reached or Porcupine answered
// first.
func (b *budget) spent() error {
	if b.beaten != nil && b.beaten.Load() {
		return errBeaten
	}
	if e := b.failed.Load(); e != nil {
		return *e
	}
	if b.ctx.Err() != nil {
		return b.fail(errTime)
	}
	return nil
}

func (b *budget) fail(err error) error {
	b.failed.CompareAndSwap(nil, &err)
	return *b.failed.Load()
}

// grow adds n bytes to the memory in use; a negative n subtracts them. It returns an error if the
// memory then exceeds the limit.
func (b *budget) grow(n int64) error {
	u := b.used.Add(n)
	b.reached(u)
	if n > 0 && b.limit > 0 && u+b.lent.Load() > b.limit {
		return b.fail(errMemory)
	}
	return nil
}

func (b *budget) reached(u int64) {
	for p := b.peak.Load(); u > p && !b.peak.CompareAndSwap(p, u); {
		p = b.peak.Load()
	}
}

// lend reserves memory for a Porcupine process: half of the free memory, but at most the given
// number of bytes. The caller releases it by calling b.returned after the process has ended. Only
// one Porcupine process may run at a time.
func (b *budget) lend(most int64) int64 {
	if b.limit > 0 {
		most = max(0, min(most, (b.limit-b.used.Load())/2))
	}
	b.lent.Store(most)
	return most
}

func (b *budget) returned(peak int64) {
	b.lent.Store(0)
	b.reached(b.used.Load() + peak)
}

func (b *budget) describe(err error, o Options) string {
	switch {
	case errors.Is(err, errMemory):
		return fmt.Sprintf("the memory limit of %s was reached", size(o.Memory))
	case errors.Is(err, errTime) && o.Timeout > 0 && !errors.Is(b.ctx.Err(), context.Canceled):
		return fmt.Sprintf("the time limit of %v was reached", o.Timeout)
	case errors.Is(err, errTime):
		return "checking was stopped"
	}
	return err.Error()
}

func size(n int64) string {
	for _, u := range []struct {
		n    int64
		name string
	}{{1 << 30, "GiB"}, {1 << 20, "MiB"}, {1 << 10, "KiB"}} {
		if n >= u.n && n%u.n == 0 {
			return fmt.Sprintf("%d %s", n/u.n, u.name)
		}
	}
	return fmt.Sprintf("%d bytes", n)
}

// ms formats d, as in 2.103 s.
func ms(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }
