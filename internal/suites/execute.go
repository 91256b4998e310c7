package suites

import (
	"context"
	"errors"
	"hash/fnv"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/suites/deployment"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// State is the state of a run or of a case.
type State string

// The states of a run.
const (
	Waiting    State = "waiting"
	Running    State = "running"
	Expected   State = "expected"   // the verdict and anomalies are as expected
	Known      State = "known"      // like Expected, but a known bug or an accepted risk has shown
	Documented State = "documented" // like Expected, but a weakness has shown that the system documents
	Unexpected State = "unexpected" // the verdict differs, or an expected anomaly was not found
	Undecided  State = "unknown"    // the verdict is unknown, or a model of the case was not tested
	Untested   State = "not tested" // the system could not be tested
	Skipped    State = "not run"    // not run because of the time budget, an interruption or --fail-fast
)

// ExpectedFailure is how summaries show a case that is Expected although it is invalid, or unknown as its
// expectation asks. No file stores this state.
const ExpectedFailure State = "expected failure"

// Allowed reports whether a run or a case has a result that its suite allows, so that the exit code stays 0.
func (s State) Allowed() bool {
	return slices.Contains([]State{Expected, ExpectedFailure, Documented, Known}, s)
}

// Outcome is the outcome of one run of a case.
type Outcome struct {
	Case   int           `json:"case"` // index in the suite
	Repeat int           `json:"repeat"`
	Seed   uint64        `json:"seed"`
	State  State         `json:"state"`
	Folder string        `json:"folder,omitempty"`
	Took   time.Duration `json:"took_ns"`
	Error  string        `json:"error,omitempty"`
	// Results do not contain the checkers' details.
	Results rundir.Results `json:"results"`
	// Tries contains earlier attempts at this run whose verdict was unknown.
	Tries []Try `json:"tries,omitempty"`

	// row is empty unless the case is a situation of a deployment.
	row deployment.Row
	// workloads has an outcome for each workload, if the run has several.
	workloads []Outcome
}

// Try is an attempt at a run whose verdict was unknown, whose machine was overloaded, or in which a deployment did
// not fail over. The run was then repeated with the same seed.
type Try struct {
	Why     string          `json:"why"`
	Folder  string          `json:"folder,omitempty"`
	Took    time.Duration   `json:"took_ns"`
	Verdict checker.Verdict `json:"verdict,omitzero"` // unknown in the journals of older releases
	// Overloaded is set if the run was repeated because of the machine's load.
	Overloaded bool `json:"overloaded,omitempty"`
	// NoWinner is set if it was repeated because its election may have had no winner by chance.
	NoWinner bool `json:"no_winner,omitempty"`
}

func (t Try) overloaded() bool { return t.Overloaded }

func (t Try) lackedFailover() bool { return t.NoWinner }

// retriesOfUnknown counts the earlier attempts that use up Case.Retries.
func (o Outcome) retriesOfUnknown() int {
	return len(slices.DeleteFunc(slices.Clone(o.Tries), Try.overloaded))
}

// failure returns the reason why the run could not be tested, or nil.
func (o Outcome) failure() error {
	if o.Error == "" {
		return nil
	}
	return errors.New(o.Error)
}

// Options are the options of Execute.
type Options struct {
	// Run performs a test, as faultline.Lab.Run does.
	Run  func(context.Context, faultline.Test) (faultline.Run, error)
	Seed uint64
	// Parallel is the number of runs at the same time, or AsManyAsFit.
	Parallel int
	FailFast bool
	// Done contains the outcomes of an earlier, interrupted execution.
	Done []Outcome
	// Update is called when a run starts or ends. Execute never calls it concurrently.
	Update func(Outcome)
	// Now returns the current time.
	Now func() time.Time
}

// Execute performs all runs of the suite except those in o.Done, and returns the outcomes of all
// runs in order. It starts no further run when the suite's time budget is used up or ctx is done.
// With FailFast, it also stops as soon as a case has failed, or could not be tested.
func Execute(ctx context.Context, s Suite, o Options) []Outcome {
	return executeIn(ctx, newRoom(o.Parallel), s, o)
}

func executeIn(ctx context.Context, room *room, s Suite, o Options) []Outcome {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	x := &execution{s: s, o: o, begun: o.Now()}
	x.plan()
	var waiting []int
	var needs []float64
	for i, run := range x.outcomes {
		if run.State == Waiting {
			waiting, needs = append(waiting, i), append(needs, needOf(s.Cases[run.Case]))
		}
	}
	var wg sync.WaitGroup
	for len(waiting) > 0 {
		next, seat := room.enter(ctx, needs)
		if seat == nil {
			break
		}
		i := waiting[next]
		waiting, needs = slices.Delete(waiting, next, next+1), slices.Delete(needs, next, next+1)
		wg.Go(func() {
			defer seat.leave()
			x.one(ctx, i, seat)
			if s.neverServes(x.outcomes[i]) || o.FailFast && x.lost(x.outcomes[i].Case) {
				stop()
			}
		})
	}
	room.close()
	wg.Wait()
	for i := range x.outcomes {
		if x.outcomes[i].State == Waiting {
			x.outcomes[i].State = Skipped
		}
	}
	return x.outcomes
}

type execution struct {
	s        Suite
	o        Options
	begun    time.Time
	mu       sync.Mutex
	outcomes []Outcome

	futileRepeats int // repeats in a row in which the machine was overloaded again
}

// A place identifies a run by the numbers of its case and its repetition.
type place struct{ c, r int }

// plan creates the list of all runs, with the outcomes of those that are already done.
func (x *execution) plan() {
	done := map[place]Outcome{}
	for _, d := range x.o.Done {
		if d.State != Skipped && d.State != Running && d.State != Waiting {
			done[place{d.Case, d.Repeat}] = d
		}
	}
	for c, k := range x.s.Cases {
		for r := range k.Of {
			out, ok := done[place{c, r}]
			if !ok {
				out = Outcome{Case: c, Repeat: r, Seed: SeedOf(x.o.Seed, k, r), State: Waiting}
			}
			x.outcomes = append(x.outcomes, out)
		}
	}
}

// SeedOf returns the seed for one repetition of a case. If the case has its own seed, that is the
// seed plus repeat. Otherwise it is a hash of the suite's seed, repeat and the case's name.
func SeedOf(suite uint64, c Case, repeat int) uint64 {
	const mask = 1<<53 - 1
	if own := c.Test.Seed; own > 0 {
		return (own + uint64(repeat)) & mask //nolint:gosec // not negative
	}
	h := fnv.New64a()
	for _, n := range []uint64{suite, uint64(repeat)} { //nolint:gosec // not negative
		for b := range 8 {
			_, _ = h.Write([]byte{byte(n >> (8 * b))}) // writing to a hash never fails
		}
	}
	_, _ = h.Write([]byte(c.Name))
	return h.Sum64() & mask
}

func (x *execution) set(i int, change func(*Outcome)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	change(&x.outcomes[i])
	if x.o.Update != nil {
		x.o.Update(x.outcomes[i])
	}
}

func (x *execution) one(ctx context.Context, i int, seat *seat) {
	if x.finished(ctx) {
		x.set(i, func(o *Outcome) { o.State = Skipped })
		return
	}
	c := x.s.Cases[x.outcomes[i].Case]
	x.set(i, func(o *Outcome) { o.State = Running })
	for {
		last := x.try(seat.metered(ctx), c, x.outcomes[i])
		t := Try{Why: last.Why(c.Expect), Folder: last.Folder, Took: last.Took, Verdict: last.Results.Verdict}
		if why := c.Expect.acceptance.secondChance(last); why != "" {
			t.Why, t.NoWinner = why, true
		} else if x.repeatsOverloaded(last) || seat.hasOverloaded(last) {
			t.Why, t.Overloaded = verdict.Overloaded, true
		}
		unknown := last.State == Undecided && last.retriesOfUnknown() < c.Retries
		if !unknown && !t.overloaded() && !t.lackedFailover() || x.finished(ctx) {
			x.set(i, func(o *Outcome) { *o = last })
			return
		}
		x.set(i, func(o *Outcome) { o.Tries = append(o.Tries, t) })
		if seat.mayBeDisturbed() {
			seat.beAlone()
		}
		if x.finished(ctx) { // the suite has ended while the run waited
			x.set(i, func(o *Outcome) { *o = last })
			return
		}
	}
}

// finished reports whether ctx is done or the suite's time budget is used up.
func (x *execution) finished(ctx context.Context) bool {
	return ctx.Err() != nil || x.s.Budget > 0 && x.o.Now().Sub(x.begun) > x.s.Budget
}

// try performs a run once and returns its outcome.
func (x *execution) try(ctx context.Context, c Case, o Outcome) Outcome {
	begun := x.o.Now()
	c.Test = c.Test.WithSeed(o.Seed)
	run, err := x.o.Run(ctx, c.Test)
	res := run.Results
	dropDetails(&res)
	o.Results, o.Folder, o.Took = res, run.Folder, x.o.Now().Sub(begun)
	if err == nil && res.Error != "" {
		err = errors.New(res.Error)
	}
	if err != nil {
		o.Error = err.Error()
	}
	o = c.Expect.judged(o)
	if x.s.Compare && errors.Is(err, cluster.ErrArchitecture) { // the other cells of the table still hold
		o.State = Undecided
	}
	// An interrupted run may lack an expected result, but its anomalies are real.
	refuted := o.State == Unexpected && c.Expect.Verdict == checker.Valid && res.Verdict == checker.Invalid
	if ctx.Err() != nil && !o.State.Allowed() && !refuted {
		o.State = Skipped
	}
	return o
}

// dropDetails removes the checkers' details, which are too large to keep for all runs of a suite.
func dropDetails(r *rundir.Results) {
	for k := range r.Checks {
		r.Checks[k].Detail = nil
	}
}

// stateOf compares a run with the expectation. If the run found an anomaly and then failed with an
// error, the anomaly counts, unless the case tolerates it.
func stateOf(e Expect, r rundir.Results, err error) State {
	switch {
	case err != nil && (r.Verdict != checker.Invalid || e.tolerates(r)):
		return Untested
	case e.Met(r) && e.hasKnownBug(r):
		return Known
	case e.Met(r) && e.Documented && showsWeakness(r):
		return Documented
	case e.Met(r):
		return Expected
	case r.Verdict == checker.Unknown && !e.breaksPromise(r), e.fits(r):
		return Undecided
	}
	return Unexpected
}

// lost reports whether so many runs of case c have failed that the case can no longer pass. A case
// that only lacks verdicts has not failed, and a later case may still find a violation.
func (x *execution) lost(c int) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	bad, failed := 0, false
	for _, o := range x.outcomes {
		if o.Case == c && o.State != Waiting && o.State != Running && !o.State.Allowed() {
			bad++
			failed = failed || o.State != Undecided
		}
	}
	return failed && bad > x.s.Cases[c].Of-x.s.Cases[c].Need
}
