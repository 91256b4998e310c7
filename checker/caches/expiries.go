package caches

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
)

// Expiry is the window in which the value of a set must expire. Times that never come are history.Forever.
type Expiry struct {
	Value history.Value
	TTL   time.Duration
	// Stored is when the value is known to have been in the cache.
	Stored           time.Duration
	Earliest, Latest time.Duration
	// Wide is set if clock faults have made the window too long to test the expiry.
	Wide bool
}

// Expiries returns the window of each set that has not failed, by the index of the operation. It does
// not check the gets, so another checker can do that.
func Expiries(ctx context.Context, h *history.History, o Options) (map[int]Expiry, error) {
	all := map[int]Expiry{}
	var err error
	finished := false
	// This is the first step of the cache checker. It needs checker.Func, which stops it when ctx ends.
	checker.Func("cache", func(ctx context.Context, h *history.History) checker.Result {
		found, _ := checker.Find(ctx, h, "windows", 0)
		var keys []*object
		keys, err = (&job{found, h, o, clocksOf(h), nil}).read()
		for _, k := range keys {
			for _, s := range k.sets {
				if !s.failed {
					all[s.op] = Expiry{s.value, s.ttl, s.end, s.earliest, s.latest, s.wide}
				}
			}
		}
		finished = true
		return checker.Result{}
	}).Check(ctx, h)
	if !finished {
		return nil, ctx.Err()
	}
	return all, err
}
