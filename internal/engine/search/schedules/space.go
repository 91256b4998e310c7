package schedules

import (
	"context"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/internal/checkers/serial"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/operations"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/verdict"
	"github.com/faultline-dev/faultline/rundir"
)

const (
	// progressEvery is the time between two lines of progress.
	progressEvery = 5 * time.Second
	// hangsMax is how often an operation may hang within one bound. Each time costs the whole timeout.
	hangsMax = 2
)

// A trial is a case on its way through the search.
type trial struct {
	operations.Attempt

	// hopeless is set if its operation has hung too often to try it.
	hopeless bool
	// proved is the case of its stored run, if it has one.
	proved operations.Case
}

// A proof is a stored run that has shown a new anomaly.
type proof struct {
	operations.Case
	search.Result
}

// Next implements search.Space.
func (s *scheduleSearch) Next(context.Context, int) (*trial, bool, error) {
	s.core.Lock()
	defer s.core.Unlock()
	rng := s.rng
	if s.current.required() { // the shortest scenarios come first, and give the clearest findings
		rng = nil
	}
	for {
		c, ok := s.explorer.Take(int(s.current), rng)
		if !ok {
			return nil, false, nil
		}
		if s.repeatsBug(c) {
			s.besideBugs++
			continue
		}
		s.counts[s.current].Of++
		hopeless := s.hangs[operations.Operation(c)] >= hangsMax
		return &trial{Attempt: operations.Attempt{Case: c}, hopeless: hopeless}, true, nil
	}
}

// repeatsBug reports whether a case beyond the required ones would probably only show a bug that a simpler one has
// shown.
func (s *scheduleSearch) repeatsBug(c operations.Case) bool {
	bugs := slices.Concat(s.bugs[c.Scenario.A], s.bugs[c.Scenario.B])
	if s.current == twoSwitches {
		return slices.Contains(bugs, serial.RaceCondition) || slices.Contains(bugs, serial.BrokenInvariant)
	}
	return !s.current.required() && len(bugs) > 0
}

// Try implements search.Space.
func (s *scheduleSearch) Try(ctx context.Context, worker int, t *trial) (search.Result, error) {
	if t.hopeless {
		t.Undecided = "it was left out, since the operation keeps hanging"
		return s.resultOf(t.Attempt), nil
	}
	r, err := s.try(ctx, s.lanes[worker], t)
	if ctx.Err() != nil { // an interrupted case shows nothing
		return search.Result{}, os.RemoveAll(r.Run.Folder)
	}
	return r, err
}

// try plays a case. A new anomaly must show again on the same programs, and then on new ones in a stored run.
func (s *scheduleSearch) try(ctx context.Context, l lane, t *trial) (_ search.Result, err error) {
	if t.Attempt, err = l.tester.Try(ctx, t.Case); err != nil {
		return search.Result{}, err
	}
	if !s.isNew(t.Attempt) {
		return s.resultOf(t.Attempt), nil
	}
	simplest, err := l.tester.Simplify(ctx, t.Attempt)
	if err != nil {
		return search.Result{}, err
	}
	if !s.isNew(simplest) {
		return s.resultOf(simplest), nil
	}
	p, err := l.tester.Prove(ctx, simplest.Case)
	if err != nil {
		return search.Result{}, err
	}
	if masks, _ := l.tester.Notes(); p.Passed() && len(masks) > 0 {
		// A clock that shows whole seconds may have ticked between the run and its serial runs.
		again, err := l.tester.Try(ctx, t.Case)
		if err != nil || again.Passed() {
			return s.resultOf(again), err
		}
	}
	if !s.isNew(p.Attempt) {
		return s.resultOfSuspicion(p), nil
	}
	t.proved = p.Case
	return s.store(ctx, l, p.Case)
}

// isNew reports whether an attempt shows an anomaly that no finding explains.
func (s *scheduleSearch) isNew(a operations.Attempt) bool {
	if a.Anomaly == "" {
		return false
	}
	s.core.Lock()
	defer s.core.Unlock()
	return s.core.Record.Novelty(s.resultOf(a).Case) != search.Familiar
}

// resultOf returns the result of an attempt that was not stored.
func (s *scheduleSearch) resultOf(a operations.Attempt) search.Result {
	row, _ := situation(a.Schedule)
	c := search.Case{Case: verdict.Case{Search: Name, Outcome: verdict.Passed, Tests: []string{row}}}
	c.Required = s.current.required() && !a.Unreached
	switch {
	case a.Undecided != "":
		c.Outcome, c.Why = verdict.Undecided, search.OneLine(operations.Describe(a.Case)+": "+a.Undecided)
	case a.Anomaly != "":
		o := search.Occurrence{Anomaly: a.Anomaly, Guarantee: serial.Guarantee(a.Anomaly), Rows: c.Tests}
		c.Outcome, o.Operation = verdict.Violated, operations.Operation(a.Case)
		if a.Limitation != "" {
			c.Outcome, o.Operation, o.Limitation, o.Allowed = verdict.Documented, "", a.Limitation, true
		}
		c.Shown = []search.Occurrence{o}
	}
	return search.Result{Case: c}
}

// resultOfSuspicion returns the result of a case that has gone wrong once. If it has also passed, it has no verdict,
// but does not keep the search from having one: that is how a clock or work in the background looks.
func (s *scheduleSearch) resultOfSuspicion(p operations.Proof) search.Result {
	if !p.HasPassed {
		return s.resultOf(p.Attempt)
	}
	p.Judgement = serial.Judgement{Undecided: "it went wrong, but not in all repetitions"}
	r := s.resultOf(p.Attempt)
	r.Case.Required = false
	return r
}

func (s *scheduleSearch) jobOf(c operations.Case) (job.Job, error) {
	return s.job.WithPlan("{scenario: " + strconv.QuoteToASCII(operations.Text(c)) + "}")
}

// store proves a case in a stored run, which `faultline replay` repeats.
func (s *scheduleSearch) store(ctx context.Context, l lane, c operations.Case) (search.Result, error) {
	j, err := s.jobOf(c)
	if err != nil {
		return search.Result{}, err
	}
	folder, err := rundir.CreateNamed(s.core.Runs(), Name)
	if err != nil {
		return search.Result{}, err
	}
	run := runner.Outcome{Folder: folder.Path}
	procedure := l.tester.Procedure(c)
	test, err := l.cluster.NewTest(j, procedure, folder)
	if err == nil {
		run.Results, _, err = l.cluster.Run(ctx, test)
	}
	if err != nil {
		return search.Result{Run: run}, err
	}
	p := procedure.Proof
	shown := slices.Concat(run.Anomalies, run.Limitations)
	i := slices.IndexFunc(shown, func(a rundir.Anomaly) bool { return a.Name == p.Anomaly })
	if i < 0 {
		if p.Anomaly != "" { // only the stored history decides
			p.Judgement = serial.Judgement{Undecided: "its stored run has no anomaly: " + run.Why()}
		}
		return s.resultOfSuspicion(p), os.RemoveAll(folder.Path)
	}
	r := s.resultOf(p.Attempt)
	r.Run, r.KeepFolder = run, true
	o := &r.Case.Shown[0]
	o.Example = shown[i]
	o.Scenario = &search.Scenario{
		Text: operations.Describe(c), Exchanges: run.Exchanges,
		Damage: search.DamageBy(p.Damage()), Fix: p.Fix(),
	}
	_, o.Scenario.Needs = situation(c.Schedule)
	return r, nil
}

// Learn implements search.Space.
func (s *scheduleSearch) Learn(t *trial, r search.Result, found []search.Finding) error {
	switch {
	case r.Case.Outcome.Decided():
		s.counts[s.current].Tried++
	case !r.Case.Required:
		s.undecided++
	}
	if t.Hangs {
		s.hangs[operations.Operation(t.Case)]++
	}
	s.explorer.Extend(t.Case, t.Trace)
	if r.Run.Folder != "" {
		s.proofs = append(s.proofs, proof{t.proved, r})
	}
	for _, f := range found {
		s.core.Progress("%s", s.core.Record.Announce(f))
		if f.Signature.Limitation == "" {
			s.bugs[f.Signature.Operation] = append(s.bugs[f.Signature.Operation], f.Anomaly)
		}
	}
	if time.Since(s.progress) >= progressEvery {
		s.progress = time.Now()
		count := s.counts[s.current]
		s.core.Progress("tried %d of %d schedules with %v", count.Tried, count.Of+s.waiting(s.current), s.current)
	}
	return nil
}

// confirm lets the core replay each new finding.
func (s *scheduleSearch) confirm(ctx context.Context) error {
	var results []search.Result
	for _, p := range s.proofs {
		results = append(results, p.Result)
	}
	return s.core.Confirm(ctx, results, func(i, times int) (again []search.Result, _ error) {
		s.core.Progress("replaying: %s", operations.Describe(s.proofs[i].Case))
		for range times {
			p, err := s.lanes[0].tester.ProveAfresh(ctx, s.proofs[i].Case)
			if err != nil {
				return nil, err
			}
			again = append(again, s.resultOf(p.Attempt))
		}
		return again, nil
	})
}

// removeRuns removes the stored runs. The findings have copies of theirs.
func (s *scheduleSearch) removeRuns() error {
	for _, p := range s.proofs {
		if err := os.RemoveAll(p.Run.Folder); err != nil {
			return err
		}
	}
	return nil
}
