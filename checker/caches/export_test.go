package caches

import (
	"context"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
)

// Exact runs only the search, without the rules about the periods in which values expire.
func Exact(ctx context.Context, h *history.History, o Options) checker.Result {
	found, _ := checker.Find(ctx, h, "search", o.MaxAnomalies)
	j := &job{found, h, o, clocksOf(h), nil}
	keys, err := j.read()
	if err != nil {
		return checker.Result{Reason: err.Error()}
	}
	j.exact(ctx, keys)
	return j.Done()
}
