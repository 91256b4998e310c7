package search

import (
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/internal/base/flagadvice"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// A Space offers cases of the type C, and learns from their results. Each worker has a number from 0 on, and
// calls Next, Try and Learn for one case after the other.
type Space[C any] interface {
	// Next returns the next case, or false if the worker is to end. It may wait.
	Next(ctx context.Context, worker int) (_ C, ok bool, _ error)
	// Try performs a case. An error ends the whole search.
	Try(ctx context.Context, worker int, c C) (Result, error)
	Learner[C]
}

// A Learner learns from the results of its cases.
type Learner[C any] interface {
	// Learn gets each result after the core has recorded it, with the findings that it has added. It is called
	// with the core's lock held. If no finding has taken the run's folder, the space must remove or keep it.
	Learn(c C, r Result, found []findings.Finding) error
}

// Familiar is the novelty of a case whose run a space need not store.
const Familiar = findings.Familiar

// NewCause is the novelty of a case that no finding explains.
const NewCause = findings.NewCause

// A Result is what one case has shown.
type Result struct {
	// Case has no outcome if the attempt does not count, for example because it was interrupted. One that
	// has shown an anomaly always counts.
	Case findings.Case
	// Run has no folder if it was not stored. Then it cannot become a finding.
	Run runner.Outcome
	// KeepFolder lets findings copy the run's folder instead of moving it.
	KeepFolder bool
}

// A Budget limits one search.
type Budget struct {
	Workers int
	// Until is the time of the hunt from which no case begins; see Core.Elapsed. Then the cases in progress end.
	Until time.Duration
	// Over may end the search earlier. It is called with the core's lock held, and may be nil.
	Over func() bool
	// Unlimited tries all cases, whatever the time and the findings are. Cases that wait for each other need that.
	Unlimited bool
}

// Over reports whether a search with this budget must begin no further case. The caller must not hold the lock.
func (c *Core) Over(b Budget) bool {
	if b.Unlimited {
		return false
	}
	c.Lock()
	defer c.Unlock()
	satisfied := c.Findings > 0 && c.Record.Bugs() >= c.Findings
	return satisfied || c.Elapsed() >= b.Until || b.Over != nil && b.Over()
}

// Run tries the cases of a space until it has no more, the budget is spent, or ctx is canceled. It returns the
// first error, which also cancels the other workers.
func Run[C any](ctx context.Context, c *Core, s Space[C], b Budget) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var workers sync.WaitGroup
	var first sync.Once
	var failed error
	for worker := range b.Workers {
		workers.Go(func() {
			err := work(ctx, c, s, b, worker)
			if err != nil {
				first.Do(func() { failed = err })
				cancel()
			}
		})
	}
	workers.Wait()
	return failed
}

func work[C any](ctx context.Context, c *Core, s Space[C], b Budget, worker int) error {
	for ctx.Err() == nil && !c.Over(b) {
		next, ok, err := s.Next(ctx, worker)
		if err != nil || !ok {
			return err
		}
		result, err := s.Try(ctx, worker, next)
		err = errors.Join(err, RecordResult(c, s, next, result)) // even a case that ends the search has its evidence recorded
		if err != nil {
			return err
		}
	}
	return nil
}

// Take tries the cases of a space one after the other, as the work of a turn. The space must watch the time itself.
func Take[C any](ctx context.Context, c *Core, s Space[C]) error {
	return work(ctx, c, s, Budget{Until: math.MaxInt64}, 0)
}

// RecordResult puts a result into the ledger, keeps its run if that shows a new cause, and lets the space learn.
// It ignores an attempt that does not count.
func RecordResult[C any](c *Core, s Learner[C], tried C, r Result) error {
	if r.Case.Outcome == "" && len(r.Case.Shown) == 0 {
		return nil
	}
	e := Entry{Cases: []findings.Case{r.Case}}
	if r.Run.Folder != "" {
		limits := reports.Limits(r.Run.Results, r.Run.Folder)
		for i, limit := range limits {
			limits[i].Text = flagadvice.Without(limit.Text, huntLacks)
		}
		e.Limits = render.TallyOf(limits)
	}
	c.Lock()
	defer c.Unlock()
	found, err := c.keepFindings(r)
	e.At = c.Elapsed()
	if err := errors.Join(err, c.Add(e)); err != nil {
		return err
	}
	return s.Learn(tried, r, found)
}

// Note records cases that no worker reports, such as pending ones. While workers run, the caller must hold the lock.
func (c *Core) Note(cases ...findings.Case) error {
	if len(cases) == 0 {
		return nil
	}
	return c.Add(Entry{Cases: cases, At: c.Elapsed()})
}

// Pending returns a case for n that a search has not tried, and need not try.
func Pending(search string, n int) []findings.Case {
	if n <= 0 {
		return nil
	}
	return []findings.Case{{Case: verdict.Case{Search: search, Outcome: verdict.Pending, More: n - 1}}}
}
