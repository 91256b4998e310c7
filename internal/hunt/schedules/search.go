// Package schedules is the search that tests a program's own operations. It lets package interleave enumerate the
// schedules of each scenario, one bound after the other, and package operations play them. Package gate holds each
// request until the schedule decides on it, and checker/serial learns the model from serial runs.
//
// The search begins from the state after each single operation, and from a few more in which the operations behave
// differently. To find these, it runs short sequences, repeats each operation to reach limits such as a quota, and lets
// time pass. If several requests of A in a row touch nothing that B touches, only the first and the last switch among
// them are played. If the requests vary by chance, each switch is played several times.
package schedules

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/schedules/operations"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/interleave"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Name is that of the search in the ledger.
const Name = "schedule"

// Options are the limits of the search.
type Options struct {
	// Until is the time of the hunt from which no schedule begins.
	Until time.Duration
	// Deeper, if not 0, limits the time for the bounds that a valid verdict does not need.
	Deeper time.Duration
	// Parallel is the number of clusters; with 0, the search adds some while processors are idle.
	Parallel int
	// Only limits the tested operations. RequiredOnly leaves out the bounds that a valid verdict does not need.
	Only         operations.Selection
	RequiredOnly bool
	// RegressionTest returns the text of a test with these two settings.
	RegressionTest func(only []string, deeper bool) string
}

// scheduleSearch is the state of Search. It implements search.Space for its current bound.
type scheduleSearch struct {
	Options

	core   *search.Core
	job    job.Job
	survey operations.Survey
	// budget is that of the current bound.
	budget search.Budget
	// opened passes on the lanes that were opened in the background.
	opened chan *lane
	// runs counts the runs of all lanes.
	runs atomic.Int64
	// last is the last bound to try, and similar has the scenarios of the bound similarState.
	last    bound
	similar map[string]bool

	// The core's lock protects all further fields.
	lanes    []*lane
	explorer *interleave.Explorer[operations.Scenario]
	current  bound
	rng      *rand.Rand
	counts   [boundCount]Bound
	// ended counts the cases with a result, decided or not.
	ended [boundCount]int
	// bugs has the anomalies that were proved in each operation, and are not accepted. hangs counts the
	// hangs of each pair of operations within the current bound.
	bugs   map[string][]string
	hangs  map[pair]int
	proofs []proof
	// harmful has the decisions that have shown a bug by themselves, even an accepted one.
	harmful map[trigger]bool
	// equal has the texts of the cases that equal one that has passed.
	equal map[string]bool
	// postponed has the cases that wait again after a proof, by their texts.
	postponed map[string]*postponement
	// These count the cases that are left out: equal ones, and those in loops.
	skipped, inLoops int
	// undecided counts the cases without a verdict that are not required. whyUndecided explains the first.
	undecided    int
	whyUndecided string
	progress     time.Time
	// boundBegan is the time of the hunt at which the current bound began.
	boundBegan time.Duration
	// requiredEnded is the time of the hunt at which the last required bound was complete.
	requiredEnded time.Duration
}

// Search tries the operations of a job's program, whose driver must have learned them. If ctx is canceled, it returns
// what it has found so far. The report is nil if the program could not be tried at all.
func Search(ctx context.Context, core *search.Core, j job.Job, o Options) (_ *Report, err error) {
	if err := operations.Check(j); err != nil {
		return nil, err
	}
	s := newSearch(core, o, j.Test().Seed)
	s.job = j
	began := core.Elapsed()
	if err := errors.Join(core.Add(search.Entry{Repeat: Name}), s.notePending(noSwitch)); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.closeLanes(ctx)) }()
	defer core.KeepReporting(ctx, s.status)()
	if err := s.openLanes(ctx); err != nil {
		return nil, err
	}
	stopGrowing := s.growLanes(ctx)
	defer stopGrowing()
	if err := s.learn(ctx); err != nil {
		return nil, err
	}
	err = s.explore(ctx)
	stopGrowing()
	if err == nil {
		err = s.confirm(ctx)
	}
	return s.report(began), errors.Join(err, s.removeRuns())
}

func newSearch(core *search.Core, o Options, seed uint64) *scheduleSearch {
	s := &scheduleSearch{Options: o, core: core, last: boundCount - 1}
	s.bugs, s.similar = map[string][]string{}, map[string]bool{}
	s.harmful, s.equal = map[trigger]bool{}, map[string]bool{}
	s.postponed = map[string]*postponement{}
	s.opened = make(chan *lane, max(lanesMax, o.Parallel))
	if o.RequiredOnly {
		s.last = oneKill
	}
	s.explorer, s.rng = interleave.New(s.stageOf), rand.New(rand.NewPCG(seed, 0))
	return s
}

func (s *scheduleSearch) status() string {
	if s.runs.Load() == 0 {
		return "starting the stores and the programs"
	}
	return "performed " + phrase.Plural(int(s.runs.Load()), "run") + " so far"
}

func (s *scheduleSearch) stageOf(c operations.Case) (stage int, wanted bool) {
	b, wanted := boundOf(c)
	switch {
	case !wanted || b > s.last || !s.Only.Includes(c.Scenario):
		return 0, false
	case s.similar[c.Scenario.String()]:
		return int(similarState), b.required() && s.last >= similarState
	case !b.required() && (c.Scenario.TwoKeys || c.Schedule[0].AtCommit):
		return 0, false
	case !b.required() && inLoop(c):
		s.inLoops++
		return 0, false
	}
	return int(b), true
}

// learn lets the first lane perform the survey.
func (s *scheduleSearch) learn(ctx context.Context) (err error) {
	s.survey, err = s.lanes[0].tester.Survey(ctx)
	s.lanes[0].informed = true
	return err
}

// explore tries one bound after the other.
func (s *scheduleSearch) explore(ctx context.Context) error {
	if err := s.addScenarios(); err != nil {
		return err
	}
	until := s.Until
	for s.current = range s.last + 1 {
		if s.current == similarState && s.Deeper > 0 {
			until = min(until, s.core.Elapsed()+s.Deeper)
		}
		budget := search.Budget{Until: until}
		if !s.current.required() { // each of these gets its share
			budget.Until = s.core.Elapsed() + (until-s.core.Elapsed())/time.Duration(boundCount-s.current)
		}
		if err := s.tryBound(ctx, budget); err != nil {
			return err
		}
		if s.current == oneKill && s.remaining(oneKill) == 0 {
			s.requiredEnded = s.core.Elapsed()
		}
	}
	for s.current = similarState; s.current <= s.last; s.current++ { // with the time that the others have left
		if err := s.tryBound(ctx, search.Budget{Until: until}); err != nil {
			return err
		}
	}
	return s.noteUntested(ctx)
}

// noteUntested records what the schedules have left open, even if they have all passed.
func (s *scheduleSearch) noteUntested(ctx context.Context) error {
	tester := s.lanes[0].tester
	if err := tester.AwaitTimers(ctx); err != nil {
		return err
	}
	command := ""
	for _, l := range s.lanes {
		command = cmp.Or(command, l.tester.BackgroundWrite())
	}
	if damage, _ := s.unseenDamage(); damage != "" {
		row := verdict.Row{Table: Table, Name: overlapRow, Untestable: damage}
		if err := s.core.Add(search.Entry{Rows: []verdict.Row{row}}); err != nil {
			return err
		}
	}
	if command != "" {
		row := verdict.Row{Table: Table, Name: backgroundRow}
		row.Untestable = "the program sends " + command + " in the background; call that code as an operation"
		if err := s.core.Add(search.Entry{Rows: []verdict.Row{row}}); err != nil {
			return err
		}
	}
	gap, err := tester.CheckReset(ctx)
	if err != nil || gap == "" {
		return err
	}
	return s.noteGaps(gap)
}

func (s *scheduleSearch) unseenDamage() (short, sentence string) {
	var testers []*operations.Tester
	for _, l := range s.lanes {
		testers = append(testers, l.tester)
	}
	return operations.UnseenDamage(testers)
}

func (s *scheduleSearch) addScenarios() error {
	s.core.Lock()
	defer s.core.Unlock()
	survey := s.survey
	for _, scenario := range survey.Similar {
		s.similar[scenario.String()] = true
	}
	for _, scenario := range slices.Concat(survey.Scenarios, survey.Similar) {
		s.explorer.Add(operations.Case{Scenario: scenario})
	}
	s.core.Progress("found %s in serial runs", phrase.Plural(survey.States, "different state"))
	return s.noteGaps(survey.Gaps...)
}

// noteGaps records reasons why no situation counts as tested.
func (s *scheduleSearch) noteGaps(reasons ...string) error {
	var gaps []findings.Case
	for _, why := range reasons {
		gap := verdict.Case{Search: Name, Outcome: verdict.Undecided, Required: true, Why: why}
		for b := noSwitch; b.required(); b++ {
			gap.Tests = append(gap.Tests, b.row())
		}
		gaps = append(gaps, findings.Case{Case: gap})
	}
	return s.core.Note(gaps...)
}

func (s *scheduleSearch) waiting(b bound) int { return len(s.explorer.Waiting(int(b))) }

func (s *scheduleSearch) tryBound(ctx context.Context, budget search.Budget) error {
	budget.Workers = cmp.Or(s.Parallel, lanesMax)
	s.hangs, s.boundBegan, s.budget = map[pair]int{}, s.core.Elapsed(), budget
	err := search.Run(ctx, s.core, s, budget)
	s.endTasks()
	return errors.Join(cmp.Or(err, ctx.Err()), s.notePending(s.current+1))
}

// notePending records which required cases remain, if the bounds before next have begun. So a search that
// ends early, for whatever reason, is never valid, and says how much it has left.
func (s *scheduleSearch) notePending(next bound) error {
	if !s.current.required() {
		return nil
	}
	e := search.Entry{At: s.core.Elapsed()}
	// The schedules of a scenario are known only after it has run without a switch.
	unknown := next == noSwitch || s.remaining(noSwitch) > 0
	for b := noSwitch; b.required(); b++ {
		pending := verdict.Case{Search: Name, Outcome: verdict.Pending, Tests: []string{b.row()}}
		pending.More, pending.Uncounted = max(0, s.remaining(b)-1), s.remaining(b) == 0
		pending.Required, pending.Why = unknown || s.remaining(b) > 0, "the search ended before them"
		e.Cases = append(e.Cases, findings.Case{Case: pending, ID: Name + " with " + b.String()})
		if next > noSwitch && (pending.Required || s.counts[b].Of > 0) {
			e.Rows = append(e.Rows, verdict.Row{Table: Table, Name: b.row()})
		}
	}
	return s.core.Add(e)
}

// remaining counts the known cases of a bound that have no result: they wait, play, or were cut short.
func (s *scheduleSearch) remaining(b bound) int { return s.waiting(b) + s.counts[b].Of - s.ended[b] }
