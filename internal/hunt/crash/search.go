// Package crash is the search of the states that a crash can leave in the nodes' data folders. It records a short
// run, lists its states, and starts the nodes on one after the other, those of unfamiliar groups first.
//
// A state is checked inside the running container: start, read, write, kill, start, read. The history up to the crash
// comes before these operations. In a cluster, one node leaves any of its states, and the others lose what they had not
// synced. A finding has the mildest state that shows it, so one bug can be several findings.
package crash

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history/traits/survival"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/crash/crashrun"
	"github.com/faultline-dev/faultline/internal/hunt/random"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/hunt/search/policy"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Name is that of the search in the ledger.
const Name = "crash state"

const (
	// Single nodes have aloneFirst early recordings, and aloneShare times the time of clusters, whose states take
	// much longer. Once one has tried half of its groups, further ones repeat much of it, and the shares are equal.
	aloneFirst = 4
	aloneShare = 3
	// failuresMax is the number of recordings in a row that may fail before the search ends.
	failuresMax = 3
	// examplesKept is the number of runs that are kept of states that are undecided or documented.
	examplesKept = 4
	// A recording is left for one with other settings when its states have had their time: at least sliceTime, and
	// sliceFactor times as long as it took to start the nodes and to record.
	sliceTime   = 10 * time.Second
	sliceFactor = 3
	// progressEvery is the time between two lines of progress of one recording.
	progressEvery = 10 * time.Second
)

// The names of the rows.
const (
	ofNode    = "one node"
	ofCluster = "cluster"
)

// A Search tries crash states. It implements search.Source, and each turn is one recording.
type Search struct {
	Core  *search.Core
	Tests *random.Tests
	Known *Knowledge
	// Runs knows how long the nodes have taken to start. Alone is set if the hunt has no other search.
	Runs  *random.Knowledge
	Alone bool
	turns Turns

	// The core's lock protects these.
	recordings *random.Recordings
	examples   map[string]bool // the reasons of which a run is kept
	failures   int             // in a row
	begun      bool            // some recording has begun
	reserved   time.Duration   // for the recordings in progress
	ended      error           // why the search cannot go on
}

// New returns a search that continues after the known recordings.
func New(core *search.Core, tests *random.Tests, runs *random.Knowledge, known *Knowledge) *Search {
	s := &Search{Core: core, Tests: tests, Runs: runs, Known: known, examples: map[string]bool{}}
	s.turns.killsOnly = !survival.Covers(core.Subject.System.Promises.Survives, search.PowerCut)
	s.recordings = random.NewRecordings(tests, core.Record.Header)
	for _, r := range known.recordings {
		s.turns.Recall(r.Tally)
		s.recordings.Recall(r.Number, r.Workload, r.Nodes, r.Options)
	}
	return s
}

// Ended returns why the search has had to end early, or nil.
func (s *Search) Ended() error { return s.ended }

// Rows implements search.Source.
func (s *Search) Rows() []policy.Row {
	if s.ended != nil || !s.hasTime() {
		return nil
	}
	alone := policy.Row{Search: Name, Name: ofNode, First: aloneFirst, Share: aloneShare, Load: 1}
	if slices.ContainsFunc(s.Known.recordings, Recording.coversOneNode) {
		alone.Share = 1
	}
	modes := s.Tests.ClusterModes()
	if modes == 0 {
		return []policy.Row{alone}
	}
	return []policy.Row{alone, {Search: Name, Name: ofCluster, First: modes, Share: 1, Load: 1}}
}

func (r Recording) coversOneNode() bool {
	return r.Nodes == 1 && 2*GroupsTried(r.Tally) > len(r.Groups)
}

// A worker has one recording, with the cluster on which its states are tried. It implements search.Space.
type worker struct {
	*recordingSearch

	of             *Search
	turn           *search.Turn
	cluster        *crashrun.Cluster
	result         Recording
	began, reports time.Time // of the recording, and of the next line of progress
	sliceEnds      time.Time
	// The recording may take the time `allowed`. A state may then go on for `overtime` after the end of the hunt.
	allowed, overtime time.Duration
	failed            error
}

// Begin implements search.Source.
func (s *Search) Begin(t *search.Turn) (func(context.Context) error, error) {
	j, number, err := s.recordings.Next(t.Row == ofCluster)
	if err != nil {
		return nil, err
	}
	w := &worker{of: s, turn: t, result: Recording{Number: number, Tally: newTally(j)}, began: time.Now()}
	w.allowed, w.overtime = s.timeLeft(), usualOvertime+overtimeStates*s.stateTime()
	s.begun, s.reserved = true, s.reserved+w.allowed
	t.Planned = sliceTime
	return func(ctx context.Context) (err error) {
		if w.failed = s.start(ctx, w, j); w.failed == nil {
			spent := time.Since(w.began)
			slice := max(0, min(max(sliceTime, sliceFactor*spent), w.allowed-spent))
			w.sliceEnds = time.Now().Add(slice)
			t.RestAfter(slice)
			w.reports = time.Now().Add(progressEvery)
			err = search.Take(ctx, s.Core, w)
		}
		return errors.Join(err, s.finish(ctx, w))
	}, nil
}

// Next implements search.Space. The first state is tried however late it is, or the recording would be wasted.
func (w *worker) Next(ctx context.Context, _ int) (next state, found bool, _ error) {
	isFirst := w.lastTook == 0
	hasTime := w.of.Core.Left() > 0 && (len(w.surprises) > 0 || time.Now().Before(w.sliceEnds))
	if w.failed == nil && (isFirst || hasTime) {
		next, found, w.failed = w.next(ctx)
	}
	return next, found, nil
}

func (s *Search) start(ctx context.Context, w *worker, j job.Job) (err error) {
	session := s.Core.Session
	session.Keep, session.Progress, session.NoSecondOpinion = nil, nil, true
	if w.cluster, err = crashrun.StartCluster(ctx, session, j); err != nil {
		return err
	}
	w.turn.Ready()
	recording, err := w.cluster.Record(ctx)
	if err != nil {
		return err
	}
	rng := rand.New(rand.NewPCG(j.Test().Seed, 0))
	w.recordingSearch = newRecordingSearch(w.cluster, &s.turns, &w.result.Tally, rng)
	w.folder, w.wanted = s.Core.Runs(), s.wanted
	w.add(newScene(recording))
	return nil
}

// Try implements search.Space. An error ends only the worker's recording.
func (w *worker) Try(ctx context.Context, _ int, next state) (search.Result, error) {
	s := w.of
	limited, cancel := context.WithTimeout(ctx, s.Core.Left()+w.overtime)
	defer cancel()
	result, err := w.try(limited, next)
	if limited.Err() == nil {
		w.failed = err
	}
	if time.Now().After(w.reports) {
		w.reports = time.Now().Add(progressEvery)
		s.Core.Progress("%-10s  %s", "so far", w.result.Headline())
	}
	return result, nil
}

// wanted says what the stored run of a state would add. Of the states that are no findings, a few with different
// reasons are kept as examples.
func (s *Search) wanted(c findings.Case) findings.Novelty {
	s.Core.Lock()
	defer s.Core.Unlock()
	if c.Outcome == verdict.Violated {
		return s.Core.Record.Novelty(c)
	}
	if len(s.examples) < examplesKept && !s.examples[search.Message(c.Why)] {
		return findings.NewForm
	}
	return search.Familiar
}

// Learn implements search.Space.
func (w *worker) Learn(tried state, r search.Result, found []findings.Finding) error {
	s := w.of
	w.turn.Findings += len(found)
	for _, f := range found {
		s.Core.Progress("%s", s.Core.Record.Announce(f))
	}
	if r.Run.Folder == "" || len(found) > 0 {
		return nil
	}
	if r.Case.Outcome == verdict.Violated || s.examples[search.Message(r.Case.Why)] { // another state was first
		return os.RemoveAll(r.Run.Folder)
	}
	s.examples[search.Message(r.Case.Why)] = true
	example := Example{outcomeName(r.Case.Outcome), r.Case.Why, filepath.Join("runs", filepath.Base(r.Run.Folder))}
	tried.of.examples = append(tried.of.examples, example)
	return nil
}

// finish removes the cluster of a worker, and records what its recording has shown.
func (s *Search) finish(ctx context.Context, w *worker) error {
	if ctx.Err() != nil {
		w.failed = nil // the summary says that the hunt was interrupted
	}
	if w.cluster != nil {
		w.failed = errors.Join(w.failed, w.cluster.Close(ctx))
	}
	s.Core.Lock()
	defer s.Core.Unlock()
	s.reserved -= w.allowed
	if ctx.Err() != nil && w.result.Tried == 0 {
		return nil
	}
	if err := s.Core.Note(w.unchecked()...); err != nil {
		return err
	}
	counts := s.counts(w)
	if s.ended != nil {
		s.Core.Say("trying no more crash states: %s", search.OneLine(s.ended.Error()))
	}
	if !counts {
		return nil
	}
	return s.keep(w)
}

// counts reports whether a recording says something about the system, and ends the search if no later one can.
func (s *Search) counts(w *worker) bool {
	if lack, ok := errors.AsType[*clients.LackError](w.failed); ok {
		if !s.Tests.LeaveOut(lack, s.Core.Say) || s.Tests.WhyNoRecordings() != "" {
			s.ended = w.failed
		}
		return false
	}
	if errors.Is(w.failed, crashrun.ErrNoFolders) {
		s.ended = w.failed
		return false
	}
	s.failures++
	if w.failed == nil || w.result.Tried > 0 {
		s.failures = 0
	}
	if s.failures >= failuresMax {
		s.ended = w.failed
	}
	return true
}

// keep puts a recording into the journal. One that has failed counts as an undecided state.
func (s *Search) keep(w *worker) error {
	r := w.result
	r.Ended = s.Core.Elapsed()
	r.Spent = s.Known.spentWith(r.Ended, time.Since(w.began))
	if w.recordingSearch != nil {
		r.Examples = w.examples
	}
	rest := search.Pending(Name, r.States-r.Tried)
	line := fmt.Sprintf("%-10s  %s", "states", r.Headline())
	if w.failed != nil {
		r.Why = search.OneLine(w.failed.Error())
		rest = append(rest, findings.Case{Case: verdict.Case{Search: Name, Outcome: verdict.Undecided, Why: r.Why}})
		line += "\n    " + r.Why
	}
	e := Entry{Recording: &r}
	groups := GroupsTried(s.Known.Sum())
	s.Known.Learn(e)
	w.turn.Novel = GroupsTried(s.Known.Sum()) > groups
	s.Core.Progress("%s", line)
	return errors.Join(s.Core.Note(rest...), s.Core.Journal.Append(e))
}
