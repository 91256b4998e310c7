package requests

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenariorun"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

const (
	// Scenarios mostly wait for leases, so many play at once. Their programs may take startupBudget to start,
	// and there are at most maxPrograms of them, which servers and laptops still bear.
	startupBudget = 20 * time.Second
	maxPrograms   = 48
	minWorkers    = 3
	// startPoll is far shorter than the start of a program.
	startPoll = 20 * time.Millisecond
	// lightStartup is the longest start of one scenario's programs with which other work may go on beside the search.
	// Three programs in Python need half of it. A longer start means heavy programs or a busy machine, where more load
	// would make holders miss their leases.
	lightStartup = 1200 * time.Millisecond
	// clientPercent is the part of the time that the faults of clients may use once a bug is found.
	clientPercent = 60
	// progressEvery is the time between two lines of progress.
	progressEvery = 5 * time.Second
	// undecidedKept is the number of runs without a verdict that a report names and keeps.
	undecidedKept = 3
)

// A stage is a kind of cases.
type stage string

const (
	noFaults      stage = "scenarios without faults"
	singleFaults  stage = "single faults"
	afterFaults   stage = "faults at requests that follow only a fault, such as retries"
	pairsOfFaults stage = "pairs of faults"
	serverFaults  stage = "faults of servers"
	replayed      stage = "replays"
)

// An attempt is a case, and what its run has shown.
type attempt struct {
	faultCase
	performance

	stage stage
	id    string // in the ledger
	// shortTimeouts is set if the run has not waited long enough to prove a stuck lock or a stale cache.
	shortTimeouts bool
	// needsProof is set once such a run has shown what may be a new bug. The case then gets the normal timeouts.
	needsProof bool
	result     search.Result
}

func (a *attempt) outcome() verdict.Outcome { return cmp.Or(a.result.Case.Outcome, verdict.Pending) }

// untried returns the attempts that no earlier part of the hunt has decided.
func untried(all []*attempt) []*attempt {
	return slices.DeleteFunc(slices.Clone(all), func(a *attempt) bool { return a.outcome() != verdict.Pending })
}

// basic reports whether the case has at most one fault. The search is complete only with all of these.
func (a *attempt) basic() bool {
	return a.stage == noFaults || a.stage == singleFaults || a.stage == serverFaults
}

// unreached reports whether a run lacks a verdict only because the program did not send the request in time.
func (a *attempt) unreached() bool {
	remains := func(f rundir.Fault) bool { return !f.Healed }
	return a.Missed || a.Reason == "" && !a.Power.Enough && !slices.ContainsFunc(a.Faults, remains)
}

// workers returns the number of scenarios at the same time, if one's programs take this long to start.
func (s *programSearch) workers(startup time.Duration) int {
	programs, _ := scenario.Workers(s.workload)
	affordable := int(startupBudget / max(startup, time.Millisecond))
	return cmp.Or(s.Parallel, max(minWorkers, min(affordable, maxPrograms/programs)))
}

// addWorkers adds the workers beyond the first. Their programs start in the background.
func (s *programSearch) addWorkers(ctx context.Context, workers int) {
	for len(s.pools) < workers {
		s.pools = append(s.pools, s.cluster.NewPool())
	}
	s.stopStarting = s.cluster.StartPools(ctx, s.pools[1:])
}

// replacePool gives a worker new programs.
func (s *programSearch) replacePool(worker int) error {
	old := s.pools[worker]
	s.pools[worker] = s.cluster.NewPool()
	return old.Close()
}

// replacePrograms ends all programs.
func (s *programSearch) replacePrograms() (err error) {
	for worker := range s.pools {
		err = errors.Join(err, s.replacePool(worker))
	}
	return err
}

// budget lets cases begin until a time of the hunt.
func (s *programSearch) budget(until time.Duration) search.Budget {
	return search.Budget{Workers: len(s.pools), Until: until}
}

// trySingles plays the single faults of clients. After a bug they get only a part of the time, so that the search
// still reaches the faults of the servers.
func (s *programSearch) trySingles(ctx context.Context, all []*attempt) error {
	b := s.budget(s.Until)
	share := s.began + (s.Until-s.began)*clientPercent/100
	b.Over = func() bool { return s.core.Elapsed() >= share && s.core.Record.Bugs() > 0 }
	all = s.quickFirst(untried(all))
	if err := search.Run(ctx, s.core, &batch{programSearch: s, all: all, limits: b}, b); err != nil {
		return err
	}
	// These programs have worked before, so the machine may have been busy. That can outlast two tries in a row.
	broken := slices.DeleteFunc(all, func(a *attempt) bool { return a.Broken == nil })
	return search.Run(ctx, s.core, &batch{programSearch: s, all: broken, limits: b}, b)
}

// try plays cases without faults of the servers, in the given order.
func (s *programSearch) try(ctx context.Context, all []*attempt, until time.Duration) error {
	b := s.budget(until)
	return search.Run(ctx, s.core, &batch{programSearch: s, all: all, limits: b}, b)
}

// quickFirst orders cases by their duration, so that a short search has reached every request. A kill costs the
// start of a new program.
func (s *programSearch) quickFirst(all []*attempt) []*attempt {
	cost := func(a *attempt) time.Duration {
		waiting := time.Duration(a.waits()) * s.timeout
		if a.situation(s.program) == clientDies {
			return waiting + s.startup
		}
		return waiting
	}
	order := slices.Clone(all)
	slices.SortStableFunc(order, func(a, b *attempt) int { return cmp.Compare(cost(a), cost(b)) })
	return order
}

// tryTogether plays cases with the same fault of the servers, as many at a time as there are workers. Replays
// are not limited by the budget.
func (s *programSearch) tryTogether(ctx context.Context, all []*attempt) error {
	for together := range slices.Chunk(untried(all), len(s.pools)) {
		if ctx.Err() != nil || together[0].stage != replayed && s.core.Over(s.budget(s.Until)) {
			break
		}
		j, err := s.job.WithPlan(together[0].plan())
		if err != nil {
			return err
		}
		plan, _ := j.Plan()
		b := &batch{programSearch: s, all: together}
		b.shared = scenariorun.NewSharedFault(s.cluster.FaultEnv(), len(together), plan)
		err = search.Run(ctx, s.core, b, search.Budget{Workers: len(together), Unlimited: true})
		if err := errors.Join(err, b.shared.Close(ctx)); err != nil {
			return err
		}
	}
	return nil
}

// A batch is some cases that play side by side. It implements search.Space.
type batch struct {
	*programSearch

	all    []*attempt
	taken  atomic.Int64
	limits search.Budget            // ends the wait of a worker whose programs are starting
	shared *scenariorun.SharedFault // nil without a fault of the servers

	// ended counts the cases with a result, from the time firstEnded on. The core's lock protects both.
	ended      int
	firstEnded time.Duration
}

// Next implements search.Space. A worker whose programs have not started leaves the cases to the others.
func (b *batch) Next(ctx context.Context, worker int) (*attempt, bool, error) {
	for b.pools[worker].Starting() {
		interrupted := wait.Sleep(ctx, startPoll) != nil
		allTaken := int(b.taken.Load()) >= len(b.all)
		if allTaken || interrupted || b.core.Over(b.limits) {
			return nil, false, nil //nolint:nilerr // an interrupted search ends without an error
		}
	}
	for _, side := range b.lengthy {
		if side.take() {
			return side.attempt, true, nil
		}
	}
	i := int(b.taken.Add(1)) - 1
	if i >= len(b.all) {
		return nil, false, nil
	}
	return b.all[i], true, nil
}

// Try implements search.Space. A program's requests can vary, so a single fault without a verdict gets a second try.
// So does a case whose short timeouts have left a new bug unproven. If a program did not even work before the fault,
// trySingles repeats the case later.
func (b *batch) Try(ctx context.Context, worker int, a *attempt) (search.Result, error) {
	r, err := b.play(ctx, worker, a)
	undecided := r.Case.Outcome == verdict.Undecided && len(r.Case.Shown) == 0
	if err == nil && undecided && a.stage == singleFaults && a.Broken == nil {
		r, err = b.play(ctx, worker, a)
	}
	if err == nil && a.needsProof {
		r, err = b.play(ctx, worker, a)
	}
	if a.stage == replayed { // it only counts for the finding that it repeats
		a.result = r
		return search.Result{}, err
	}
	return r, err
}

// play plays one case, and replaces its earlier run. Programs that may be confused afterwards are replaced too.
func (b *batch) play(ctx context.Context, worker int, a *attempt) (search.Result, error) {
	if err := os.RemoveAll(a.Folder); err != nil {
		return search.Result{}, err
	}
	b.core.Lock()
	a.result = search.Result{}
	a.shortTimeouts = b.endless && a.stage != replayed && !a.scenario.Lengthy && !a.needsProof
	b.core.Unlock()
	b.pools[worker].Trace(a.stage == replayed)
	options := scenariorun.RunOptions{Clients: b.pools[worker], SharedFault: b.shared, ShortTimeouts: a.shortTimeouts}
	var err error
	a.performance, err = b.perform(ctx, a, options)
	if ctx.Err() != nil || errors.Is(err, context.Canceled) {
		return b.interrupted(a), os.RemoveAll(a.Folder)
	}
	if err != nil {
		return search.Result{}, err
	}
	r, err := b.resultOf(a)
	a.Executed = nil // it is large, and has served its purpose
	if r.Case.Outcome == verdict.Violated || a.Reason != "" && !a.Missed {
		err = errors.Join(err, b.replacePool(worker))
	}
	return r, err
}

// perform returns the run of a case.
func (s *programSearch) perform(ctx context.Context, a *attempt, o scenariorun.RunOptions) (performance, error) {
	for _, side := range s.lengthy {
		if side.attempt == a {
			return side.played, side.err
		}
	}
	j, err := s.job.WithPlan(a.plan())
	if err != nil {
		return performance{}, err
	}
	if a.stage == noFaults && s.isLock() {
		return s.playUntilClear(ctx, j, o)
	}
	played, err := s.cluster.Play(ctx, j, s.core.Runs(), o)
	return performance{Played: played}, err
}

// Learn implements search.Space.
func (b *batch) Learn(a *attempt, r search.Result, found []findings.Finding) error {
	a.result = r
	for _, o := range r.Case.Shown { // an accepted bug must not hide another one with its symptom
		b.endless = b.endless || needsLongWait(o) && !b.core.Record.Accepts(o)
	}
	for _, f := range found {
		b.core.Progress("%s", b.core.Record.Announce(f))
	}
	if b.ended++; b.ended == 1 {
		b.firstEnded = b.core.Elapsed()
	}
	if a.stage != noFaults && time.Since(b.progress) >= progressEvery {
		b.progress = time.Now()
		c := b.count(a.stage)
		b.core.Progress("tried %d of %d %s%s", c.Tried, c.Of, a.stage, b.timeLeft(a.stage))
	}
	if r.Case.Outcome == verdict.Passed {
		return os.RemoveAll(a.Folder)
	}
	return nil
}

// timeLeft estimates how long the single faults still take. The time of the other stages is limited, or short.
func (b *batch) timeLeft(of stage) string {
	if of != singleFaults {
		return ""
	}
	return search.TimeLeft(b.core.Elapsed()-b.firstEnded, b.ended-1, len(b.all)-b.ended)
}

// confirm lets the core choose and replay the clearest run of each new finding. The replays have new programs,
// since an earlier scenario may have confused the old ones.
func (s *programSearch) confirm(ctx context.Context) error {
	var showing []*attempt
	var results []search.Result
	for _, a := range s.attempts {
		provesSomething := len(a.unrepeated) == 0 || slices.ContainsFunc(a.Anomalies, isCertainBug)
		if len(a.result.Case.Shown) > 0 && provesSomething && a.result.Run.Folder != "" {
			showing, results = append(showing, a), append(results, a.result)
		}
	}
	var replays []search.Result
	err := s.core.Confirm(ctx, results, 1, func(i, times int) ([]search.Result, error) {
		again, err := s.replay(ctx, showing[i].faultCase, times)
		replays = append(replays, again...)
		return again, err
	})
	for _, r := range replays {
		err = errors.Join(err, os.RemoveAll(r.Run.Folder))
	}
	return err
}

func (s *programSearch) replay(ctx context.Context, c faultCase, times int) (results []search.Result, err error) {
	s.core.Progress("replaying: %v", c)
	if err := s.replacePrograms(); err != nil {
		return nil, err
	}
	again := make([]*attempt, times)
	for i := range again {
		again[i] = &attempt{faultCase: c, stage: replayed}
	}
	if c.servers != "" {
		err = s.tryTogether(ctx, again)
	} else {
		err = search.Run(ctx, s.core, &batch{programSearch: s, all: again}, search.Budget{Workers: len(s.pools), Unlimited: true})
	}
	for _, a := range again {
		results = append(results, a.result)
	}
	s.replays += times
	return results, err
}

// undecided returns the cases that were played without a verdict, the most telling first.
func (s *programSearch) undecided() (all []*attempt) {
	for _, unreached := range []bool{false, true} {
		for _, a := range s.attempts {
			if a.outcome() == verdict.Undecided && a.unreached() == unreached && (a.basic() || !unreached) {
				all = append(all, a)
			}
		}
	}
	return all
}

// removeRuns removes all runs but the first undecided ones. The findings have copies of theirs.
func (s *programSearch) removeRuns() (err error) {
	undecided := s.undecided()
	kept := undecided[:min(len(undecided), undecidedKept)]
	for _, a := range s.attempts {
		if !slices.Contains(kept, a) {
			err = errors.Join(err, os.RemoveAll(a.Folder))
		}
	}
	return err
}
