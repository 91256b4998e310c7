// Package random is the search with live runs. It draws tests under which the system promises to be correct, and
// learns from each run which faults and settings to try next.
//
// The runs go through these fault patterns (shapes.go), and policy.go has the weights of all choices:
//
//	fresh       no faults; keys are replaced after a few writes, for races on objects that do not exist yet
//	hot         no faults; clients at full speed on two keys
//	maintained  only maintenance, such as compactions
//	scattered   overlapping faults of processes, links and disks
//	idle        nodes stop and start while the clients pause
//	members     a node leaves the cluster and joins it again
//	churn       most members are replaced again and again, during partitions
//	erased      a node loses its data, and later another node is away
//	crashes     one node crashes many times, in containers at file operations that earlier runs have shown
//	blackout    all syncs hang, and then the power fails
package random

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/hunt/search/policy"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Name is that of the search in the ledger.
const Name = "run"

const (
	// failuresMax is the number of runs in a row without a successful operation before a hunt gives up.
	failuresMax = 5
	// refusalsMax is the number of tests in a row that may be refused.
	refusalsMax = 200
	// unknownsKept is the number of unknown runs whose folders stay.
	unknownsKept = 10
)

// A Search performs random runs. It implements search.Source.
type Search struct {
	Core  *search.Core
	Tests *Tests
	Known *Knowledge
	// Violates, if not nil, returns the rows of a program's tables that an anomaly violates.
	Violates func(findings.Occurrence, rundir.Results) []string

	// opens is set by RequireMainFaults. Without it, the required faults belong to the search of requests.
	opens bool

	// The core's lock protects these.
	opening            bool // a run with the main faults is in progress
	openings           int
	singly             bool // the environment has refused some of the main faults, so each is tried alone
	failures, refusals int  // in a row
	idle               []*keptCluster
}

// An attempt is a run in progress.
type attempt struct {
	drawn
	stages

	turn    *search.Turn
	cluster *keptCluster // nil if the run has nodes of its own

	// These are set once it has ended.
	runs    []runner.Outcome // one for each workload
	took    time.Duration
	novel   bool // its logs have a new pattern
	answers answers
}

// Begin implements search.Source.
func (s *Search) Begin(t *search.Turn) (func(context.Context) error, error) {
	a, err := s.nextAttempt(t.Turn)
	if a == nil {
		return nil, err
	}
	return s.work(t, a, s), nil
}

// A player performs a run, and learns from it.
type player interface {
	Try(ctx context.Context, a *attempt) (search.Result, error)
	search.Learner[*attempt]
}

// work returns the work of a turn that is one run.
func (s *Search) work(t *search.Turn, a *attempt, p player) func(context.Context) error {
	a.turn, t.Planned = t, a.job.Test().Time
	s.lendCluster(a)
	return func(ctx context.Context) (err error) {
		if a.cluster != nil {
			ctx = runner.WithKeeper(ctx, a.cluster.keeper)
			defer func() { err = errors.Join(err, s.returnCluster(ctx, a.cluster)) }()
		}
		r, err := p.Try(ctx, a)
		return errors.Join(err, search.RecordResult(s.Core, p, a, r))
	}
}

// nextAttempt draws a run of a row. That depends on the seed and on what earlier runs have shown. It returns nil if
// no opening run is possible.
func (s *Search) nextAttempt(t policy.Turn) (_ *attempt, err error) {
	rng, number := s.nextSeed()
	var d drawn
	if t.Search == opening {
		d, err = s.drawOpening(rng)
	} else {
		rows := s.Tests.rows(s.Known)
		i := slices.IndexFunc(rows, func(r row) bool { return r.Name == t.Row })
		tests := s.fitting(rows[i].shape.nodes[0])
		d, err = tests.draw(rng, s.Known, rows[i], t.First)
		if err != nil && tests != s.Tests {
			d, err = s.Tests.draw(rng, s.Known, rows[i], t.First)
		}
	}
	if d.shape == "" {
		return nil, err
	}
	d.number = number
	s.Known.aim(d.job.Given(), d.shape, 1)
	return &attempt{drawn: d}, nil
}

// nextSeed returns the random numbers and the number of the next run.
func (s *Search) nextSeed() (*rand.Rand, int) {
	s.Known.next++
	header, number := s.Core.Record.Header, s.Known.next
	name := fnv.New64a()
	_, _ = fmt.Fprint(name, header.Shard, " ", number)
	return rand.New(rand.NewPCG(header.Test.Seed, name.Sum64())), number
}

// Try performs a run. The result has no outcome if the run does not count.
func (s *Search) Try(ctx context.Context, a *attempt) (search.Result, error) {
	launched := time.Now()
	run, failed := s.Core.Perform(ctx, s.Core.Runs(), a.job, s.follow(a))
	a.took = time.Since(launched)
	counts, err := s.counts(ctx, a, run, failed)
	if !counts {
		return search.Result{}, errors.Join(err, os.RemoveAll(run.Folder))
	}
	a.runs = search.RunsOf(run)
	r := search.Result{Case: search.CaseOfAll(Name, a.runs, failed), Run: run}
	for i, o := range r.Case.Shown {
		if s.Violates != nil {
			r.Case.Shown[i].Rows = s.Violates(o, run.Results)
		}
	}
	s.Core.Lock()
	watchesSpeed := s.Tests.watchesSpeed(r.Case.Outcome.Decided())
	s.Core.Unlock()
	if watchesSpeed {
		a.answers = answersIn(a.runs)
	}
	if r.Case.Outcome == verdict.Passed { // all workloads have the same logs
		a.novel, err = s.Core.LearnLogs(context.WithoutCancel(ctx), a.runs[0].Folder)
	}
	return r, err
}

// counts reports whether a run says something about the system. One that does not may change what is drawn next.
func (s *Search) counts(ctx context.Context, a *attempt, run runner.Outcome, failed error) (counts bool, _ error) {
	s.Core.Lock()
	defer s.Core.Unlock()
	s.Known.aim(a.job.Given(), a.shape, -1)
	defer func() { s.opening = s.opening && (counts || a.shape != opening) }()
	lack, lacks := errors.AsType[*clients.LackError](failed)
	switch {
	case ctx.Err() != nil && run.Verdict != checker.Invalid: // an interrupted run shows nothing
		return false, nil
	case lacks && s.Tests.LeaveOut(lack, s.Core.Say):
		s.openings = 0
		return false, nil
	case lacks:
		return false, failed
	case errors.Is(failed, badinput.Err) && run.Folder == "": // the environment lacks a fault
		return false, s.refuse(a, failed)
	case failed != nil && run.Folder == "" && !a.turn.Crowded: // beside other turns, it counts as undecided
		return false, s.cannotTest(failed.Error())
	}
	return true, nil
}

func (s *Search) refuse(a *attempt, refusal error) error {
	s.Known.aim(a.job.Given(), a.shape, 1) // or else such a test would stay next for ever
	s.refusals++
	switch {
	case s.refusals >= refusalsMax:
		return refusal
	case a.shape == opening:
		return s.refuseOpening(a.faults, refusal)
	}
	return nil
}

func (s *Search) cannotTest(why string) error {
	return fmt.Errorf("cannot test %s: %s", s.Core.Record.Subject(), search.OneLine(why))
}

// Learn implements search.Learner. It keeps the run's folder only if somebody may want to read it.
func (s *Search) Learn(a *attempt, r search.Result, found []findings.Finding) (err error) {
	s.opening = s.opening && a.shape != opening
	t := observe(a.job, r, a.runs)
	t.Group = a.group
	t.Number, t.Shape, t.Took, t.Ended = a.number, a.shape, a.took, s.Core.Elapsed()
	t.Startup, t.Boot = a.before(runner.StageUp), a.before(runner.StageReady)
	if t.Working > 0 {
		t.Began = max(0, t.Ended-time.Since(r.Run.Started))
	}
	unknownToKeep := t.outcome() == unknown && s.Known.count(unknown) < unknownsKept
	switch {
	case len(found) > 0:
		t.Folder = found[0].Folder
		err = os.RemoveAll(r.Run.Folder) // unless a finding has moved it, the findings have copies
	case r.Run.Folder == "":
	case unknownToKeep, s.Known.newExcuse(t), t.outcome() == valid && s.Known.lacksEvidence():
		t.Folder = filepath.Join("runs", filepath.Base(r.Run.Folder))
	default:
		err = os.RemoveAll(r.Run.Folder)
	}
	e := Entry{Run: &t}
	s.Known.Learn(e)
	s.Core.Progress("%s", s.progress(t, found))
	s.learnSpeed(a.job.Test(), a.answers, r.Case.Outcome.Decided())
	err = errors.Join(err, s.Core.Journal.Append(e))

	a.turn.Findings, a.turn.Novel = len(found), a.novel
	a.turn.Starved = len(t.Shown) == 0 && t.lacksVerdicts() && (r.Run.Overloaded() || r.Run.Ops.OK == 0)
	s.refusals = 0
	if r.Run.Ops.OK > 0 {
		s.failures = 0
	} else if !a.turn.Crowded {
		s.failures++
	}
	if s.failures >= failuresMax {
		return errors.Join(err, s.cannotTest(t.Why))
	}
	return err
}

// progress returns the lines for a run that has just ended. found are the findings that it has added.
func (s *Search) progress(t Trial, found []findings.Finding) string {
	r := t.tried("")
	lines := []string{fmt.Sprintf("%-10s  %s, %s: %s", r.Outcome, r.Workloads(), phrase.Plural(r.Nodes, "node"), r.Faults)}
	for _, f := range found {
		lines = append(lines, s.Core.Record.Announce(f))
	}
	if len(found) == 0 && r.Why != "" {
		lines = append(lines, r.Why)
	}
	for _, w := range t.Workloads {
		if why := s.Known.dropped(w.Workload); why != "" {
			lines = append(lines, fmt.Sprintf("dropping the workload %s, in which nothing succeeds: %s", w.Workload, why))
		}
	}
	return strings.Join(lines, "\n    ")
}
