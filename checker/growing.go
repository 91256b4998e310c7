package checker

import (
	"context"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/history"
)

const (
	// The history is checked again when it has grown by 1/growShare, and by at least minGrowth
	// events. So all checks together take about five times as long as the last one.
	minGrowth = 200
	growShare = 4
	// growTimeout limits the duration of one check, because the run has to wait for it.
	growTimeout = 2 * time.Second

	broken = -1 // sentinel: an event was invalid, so stop checking
)

// Growing returns a function that checks a history during the run. Call it with each event, in
// order. Each time the history has grown by about a quarter, the function checks it from the start.
// It returns an error at the first violation. It keeps the history in memory and is not safe for
// concurrent use.
func Growing(ctx context.Context, checkers []Checker) func(history.Event) error {
	var b history.Builder
	n, next := 0, minGrowth
	return func(op history.Event) error {
		op.Index = n
		if next == broken || b.Add(op) != nil {
			next = broken // the check after the run will report the error
			return nil    //nolint:nilerr // see above
		}
		if n++; n < next {
			return nil
		}
		next = n + max(minGrowth, n/growShare)
		return firstViolation(ctx, checkers, b.History(false))
	}
}

// firstViolation checks a history and returns the first violation as an error.
func firstViolation(ctx context.Context, checkers []Checker, h *history.History) error {
	ctx, cancel := context.WithTimeout(ctx, growTimeout)
	defer cancel()
	for _, c := range checkers {
		if r := c.Check(ctx, h); r.Verdict == Invalid && len(r.Anomalies) > 0 {
			return fmt.Errorf("%s on %s", r.Anomalies[0].Name, r.Anomalies[0].Key)
		}
	}
	return nil
}
