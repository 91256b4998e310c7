// Package states searches the states that a crash can leave in the nodes' data folders. It records one short
// run, lists its states, and lets the runner check one after the other, those of unfamiliar groups first.
package states

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/crashfs"
	"github.com/faultline-dev/faultline/internal/engine/crashrun"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/rundir"
)

// A recording is left for one with other settings when its states have had their time: at least sliceTime, and
// sliceFactor times as long as it took to start the nodes and to record.
const (
	sliceTime   = 10 * time.Second
	sliceFactor = 3
	// overtime is how long a state may take after the end of the search. Explaining a finding needs that long.
	overtime = 20 * time.Second
	// confirmations is how often a bad state is tried again in order to store a run that shows its anomaly.
	confirmations = 3
	// skippedMax is the most recoveries in a row that are not recorded.
	skippedMax = 7
	// progressEvery is the time between two calls of Options.Progress.
	progressEvery = 10 * time.Second
)

// Options says how to search one recording.
type Options struct {
	// Folder gets the runs of states that are kept.
	Folder string
	// Turns is shared by all recordings of a hunt.
	Turns *Turns
	// Over reports whether the search must end. It does so from the time Ends on.
	Over func() bool
	Ends time.Time
	// Wanted says whether the caller wants a run with such results, if no milder state at the same point shows
	// them. Keep then gets the run, and owns its folder.
	Wanted func(*job.Crash, rundir.Results) Want
	Keep   func(*job.Crash, runner.Outcome) error
	// Progress gets the counts so far. It may be nil.
	Progress func(Tally)
}

// A Want says whether the run of a state is to be kept.
type Want int

// Only for a finding does the search also try the points around the state.
const (
	Unwanted Want = iota
	AsExample
	AsFinding
)

// A host checks crash states; see crashrun.Cluster.
type host interface {
	Try(ctx context.Context, crash *job.Crash, recoveries bool) (crashrun.Attempt, error)
	Store(ctx context.Context, crash *job.Crash, runs string) (runner.Outcome, error)
	Exits(ctx context.Context, d crashfs.Disk, tree *crashfs.Tree, within time.Duration) (bool, error)
}

// search is the state of Search.
type search struct {
	Options

	host    host
	queue   *queue
	glances *glances // may be nil
	tally   *Tally
	// explained has the groups with a bad state that a milder one has explained.
	explained map[string]bool
	// familiar counts the latest recoveries without a new group, and skipped those left out since the last.
	familiar, skipped int
}

// Search starts the nodes of a job, records them, and tries the crash states. If ctx is canceled, it returns
// the counts so far. The error is crashrun.ErrNoFolders if the nodes have no such states.
func Search(ctx context.Context, session runner.Session, j job.Job, o Options) (t Tally, err error) {
	began := time.Now()
	t = newTally(j)
	defer func() {
		if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
			err = nil
		}
	}()
	h, err := crashrun.StartCluster(ctx, session, j)
	if err != nil {
		return t, err
	}
	defer func() { err = errors.Join(err, h.Close(ctx)) }()
	recording, err := h.Record(ctx)
	if err != nil {
		return t, err
	}
	rng := rand.New(rand.NewPCG(j.Test().Seed, 0))
	s := &search{Options: o, host: h, tally: &t, queue: newQueue(o.Turns, &t, rng), explained: map[string]bool{}}
	s.glances = newGlances(o.Turns, t.Nodes, rng)
	s.add(newScene(recording))
	slice := max(sliceTime, sliceFactor*time.Since(began))
	limited, cancel := context.WithTimeout(ctx, max(0, time.Until(o.Ends))+overtime)
	defer cancel()
	if err := s.run(limited, slice); limited.Err() == nil {
		return t, err
	}
	return t, nil
}

func (s *search) add(scene *scene) {
	if scene.crash == nil {
		s.tally.Operations, s.tally.Full = scene.size()
	}
	all := scene.candidates()
	if s.queue.add(all); s.glances != nil {
		s.glances.queue.add(all)
	}
}

func (s *search) run(ctx context.Context, slice time.Duration) error {
	began, shown := time.Now(), time.Now()
	for !s.Over() && time.Since(began) < slice {
		c, first := s.queue.next()
		if c == nil {
			return nil
		}
		tried := time.Now()
		if err := s.try(ctx, *c, first); err != nil {
			return err
		}
		if err := s.glance(ctx, time.Now().Add(time.Since(tried)/glanceShare)); err != nil {
			return err
		}
		if s.Progress != nil && time.Since(shown) >= progressEvery {
			shown = time.Now()
			s.Progress(*s.tally)
		}
	}
	return nil
}

// recordsRecovery reports whether to record the start on the first state of a group. That slows the start down.
// So after each recovery that has brought no new group, one more is left out, up to skippedMax.
func (s *search) recordsRecovery() bool {
	if s.skipped < min(s.familiar, skippedMax) {
		s.skipped++
		return false
	}
	s.skipped = 0
	return true
}

// try checks a state. If its recovery is recorded, the states of that join the search.
func (s *search) try(ctx context.Context, c candidate, first bool) error {
	crash := c.crash()
	a, err := s.host.Try(ctx, crash, first && c.scene.crash == nil && s.recordsRecovery())
	if err != nil {
		return err
	}
	if a.Verdict == checker.Valid && s.tally.Nodes == 1 {
		s.queue.turns.noteStart(a.Start)
	}
	if a.Verdict == checker.Valid && a.Recoveries != nil {
		groups := len(s.tally.Groups)
		s.add(c.recovery(a.Recoveries))
		if s.familiar++; len(s.tally.Groups) > groups {
			s.familiar = 0
		}
	}
	if a.Verdict != checker.Valid && s.keeps(c, s.Wanted(crash, a.Results)) {
		if a.Results, err = s.keep(ctx, c, a.Results); err != nil {
			s.tally.count(c, rundir.Results{Verdict: checker.Unknown}) // it looked bad, but was not confirmed
			return err
		}
	}
	s.tally.count(c, a.Results)
	return nil
}

// keeps reports whether a run of a state is worth its time. A state that needs POSIX is kept only as a finding.
func (s *search) keeps(c candidate, want Want) bool {
	return !s.explained[c.group(1)] && (want == AsFinding || want == AsExample && c.need() != crashfs.POSIX)
}

// keep stores a run of a state that is not valid, or of a milder one, and returns its results. Those of a bad
// state are unknown if its anomaly does not show again.
func (s *search) keep(ctx context.Context, c candidate, first rundir.Results) (_ rundir.Results, err error) {
	var window window
	if Outcome(first) == Invalid {
		group := c.group(1)
		if c, first, err = s.mildest(ctx, c, first); err != nil {
			return first, err
		}
		switch s.Wanted(c.crash(), first) {
		case Unwanted:
			s.explained[group] = true
			return first, nil
		case AsFinding:
			if window, err = s.locate(ctx, c, first); err != nil {
				return first, err
			}
		case AsExample:
		}
	}
	crash := c.crash()
	crash.Story, crash.Operations = c.story(window), c.operations(window)
	for range confirmations {
		o, err := s.host.Store(ctx, crash, s.Folder)
		if err == nil && Outcome(o.Results) == Outcome(first) {
			return o.Results, s.Keep(crash, o)
		}
		if err := errors.Join(err, os.RemoveAll(o.Folder)); err != nil {
			return first, err
		}
		if Outcome(first) == Unknown && Outcome(o.Results) == Valid { // it has only needed more time
			return o.Results, nil
		}
	}
	if Outcome(first) == Invalid {
		reason := "the state showed " + first.Anomalies[0].Name + " once, but not in further starts"
		return rundir.Results{Verdict: checker.Unknown, Reason: reason}, nil
	}
	return first, nil
}

// Needs says in words which crash a state needs.
func Needs(n crashfs.Need) string {
	return [...]string{
		crashfs.Kill:  "only a kill",
		crashfs.Ext4:  "a power cut on default ext4",
		crashfs.XFS:   "a power cut on XFS; default ext4 prevents it",
		crashfs.POSIX: "a power cut on a file system that keeps only what POSIX promises; ext4 and XFS prevent it",
	}[n]
}
