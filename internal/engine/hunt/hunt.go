// Package hunt searches a system for bugs. It performs random tests under which the system promises to be
// correct, learns from each where to strike next, and examines what it finds.
package hunt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/rundir"
)

// Options contains the limits of a hunt. Zero values mean the defaults.
type Options struct {
	// For is how long the search starts new runs; default 10 min. Examining the findings comes on top.
	// By default, the hunt of a client program ends soon after it has tried all single faults.
	For time.Duration
	// Findings ends the search once it has this many, apart from accepted ones; 0 means no limit.
	Findings int
	// Parallel is the number of runs at the same time. By default the clients of one run work, while the
	// nodes of the next start and the history of the last is checked.
	Parallel int
	// Shard numbers one of several machines that hunt with the same seed. Each performs other runs.
	Shard int
	// Resume continues the latest hunt of the same test and shard, whatever its seed.
	Resume bool
	// Replays is how often each finding is repeated; default 3. Shrink is the time limit for making one
	// smaller, again for raising its rate, and again for testing what it needs; default 3 min. A
	// negative value turns either off.
	Replays int
	Shrink  time.Duration
	// Against is another version of the system, on which each finding is repeated as well.
	Against string
	// Known is a file of accepted findings, which do not make the verdict invalid. Each hunt writes
	// its findings in this format, as known.yaml.
	Known string
	// Stage limits the hunt to "crashes", the search of crash states, or to "runs", which is all the rest.
	Stage string
}

// Lab is what a hunt needs to perform runs.
type Lab struct {
	Parts   spec.Parts
	Session runner.Session
	// Perform performs a job and stores it in the folder `runs`. It reports the stages of the run.
	// Shrink searches for a smaller run.
	Perform func(ctx context.Context, runs string, j job.Job, stage func(string)) (runner.Outcome, error)
	Shrink  func(ctx context.Context, runs string, from runner.Outcome, j job.Job, limit time.Duration) (folder string, err error)
}

const (
	// failuresMax is the number of runs in a row that cannot be performed before a hunt gives up.
	failuresMax = 5
	// refusalsMax is the number of tests in a row that may be refused.
	refusalsMax = 200
	// unknownsKept is the number of unknown runs whose folders stay.
	unknownsKept = 10
)

// hunt is the state of Run.
type hunt struct {
	Lab
	Options

	space   space
	journal *journal

	mu       sync.Mutex // protects the fields below and the journal
	known    *knowledge
	next     int // number of the next run
	failures int
	refusals int
}

// Run hunts with the settings that base leaves open. If ctx is canceled, it returns what it has found so far.
func Run(ctx context.Context, lab Lab, base spec.Test, o Options) (_ Summary, err error) {
	brief := o.For == 0
	o.For, o.Replays, o.Shrink = cmp.Or(o.For, 10*time.Minute), cmp.Or(o.Replays, 3), cmp.Or(o.Shrink, 3*time.Minute)
	h := &hunt{Lab: lab, Options: o}
	if base.Client != "" && base.Workload == "" {
		if base.Workload, err = workloadOf(ctx, lab.Parts, base); err != nil {
			return Summary{}, err
		}
	}
	if h.space, err = newSpace(lab.Parts, base); err != nil {
		return Summary{}, err
	}
	if err := h.checkStage(); err != nil {
		return Summary{}, err
	}
	if o.Against != "" {
		other := base
		other.Version, other.Image = o.Against, ""
		if _, err := newSpace(lab.Parts, other); err != nil {
			return Summary{}, fmt.Errorf("--against %s: %w", o.Against, err)
		}
	}
	var accepted []Accepted
	if o.Known != "" {
		if accepted, err = readAccepted(o.Known, lab.Parts.Faults); err != nil {
			return Summary{}, badinput.Mark(err)
		}
	}
	start := header{Format: format, System: h.space.system.Name, Version: h.space.version, Test: base, Shard: o.Shard}
	if h.journal, h.known, err = openJournal(lab.Session.Folder, start, o.Resume); err != nil {
		return Summary{}, badinput.Mark(err)
	}
	defer func() { err = errors.Join(err, h.journal.close()) }()
	if err := errors.Join(h.accept(accepted), h.offer()); err != nil {
		return Summary{}, err
	}
	h.next = h.known.next
	h.say("hunting in %s for up to %v; the results are in %s", h.known.subject(), max(0, o.For-h.known.searched).Round(time.Second), h.journal.dir)
	if err = h.stages(ctx, brief); err == nil {
		err = h.examine(ctx)
	}
	s := h.known.summary(h.journal.dir)
	s.Interrupted = ctx.Err() != nil
	return s, errors.Join(err, s.store())
}

// stages searches until the time is over. brief is set if the user has not said how long.
func (h *hunt) stages(ctx context.Context, brief bool) error {
	if err := h.searchCrashes(ctx); err != nil || h.Stage == StageCrashes {
		return err
	}
	if err := h.searchProgram(ctx, brief); err != nil {
		return err
	}
	return h.search(ctx)
}

// accept replaces the accepted findings. The journal has them for Merge.
func (h *hunt) accept(all []Accepted) error {
	if len(all)+len(h.known.accepted) == 0 {
		return nil
	}
	e := entry{Accepted: append([]Accepted{}, all...)}
	h.known.learn(e)
	return h.journal.append(e)
}

func (h *hunt) say(format string, args ...any) {
	if h.Session.Log != nil {
		h.Session.Log(fmt.Sprintf(format, args...))
	}
}

func (h *hunt) satisfied() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.Findings > 0 && h.known.unaccepted() >= h.Findings
}

// draw returns the next job. It depends on the seed and on what earlier runs have shown.
func (h *hunt) draw() (drawn, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.next++
	name := fnv.New64a()
	_, _ = fmt.Fprint(name, h.known.start.Shard, " ", h.next)
	d, err := h.space.draw(rand.New(rand.NewPCG(h.known.start.Test.Seed, name.Sum64())), h.known)
	if d.number = h.next; err == nil {
		h.known.aim(d.job.Given(), d.shape, 1)
	}
	return d, err
}

// try performs one run, and learns from it.
func (h *hunt) try(ctx context.Context, d drawn, s *stages, began time.Time) error {
	j := d.job
	o, err := h.Perform(ctx, h.runs(), j, s.enter)
	if ctx.Err() != nil && o.Verdict != checker.Invalid {
		return os.RemoveAll(o.Folder) // an interrupted run shows nothing
	}
	if o.Verdict == checker.Valid && err == nil {
		if err := h.learnLogs(context.WithoutCancel(ctx), o.Folder); err != nil {
			return err
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.known.aim(j.Given(), d.shape, -1)
	if lack, ok := errors.AsType[*clients.LackError](err); ok {
		if !h.leaveOut(lack) {
			return err
		}
		return os.RemoveAll(o.Folder)
	}
	if errors.Is(err, badinput.Err) && o.Folder == "" { // the environment lacks a fault
		h.known.aim(j.Given(), d.shape, 1) // or else such a test would stay next for ever
		if h.refusals++; h.refusals < refusalsMax {
			return nil
		}
		return err
	}
	t := observe(j, o, err)
	t.Number, t.Shape, t.Took, t.Ended = d.number, d.shape, time.Since(s.launched), time.Since(began)
	t.Startup, t.Boot = s.before(runner.StageUp), s.before(runner.StageReady)
	if t.Working > 0 {
		t.Began = max(0, o.Started.Sub(began))
	}
	if h.refusals, h.failures = 0, h.failures+1; o.Ops.OK > 0 {
		h.failures = 0
	}
	if h.failures >= failuresMax || err != nil && o.Folder == "" {
		return fmt.Errorf("cannot test %s: %s", h.known.subject(), t.Why)
	}
	return h.keep(t, o)
}

func (h *hunt) runs() string { return filepath.Join(h.journal.dir, "runs") }

// keep records a run. It keeps the folder only if somebody may want to read it.
func (h *hunt) keep(t trial, o runner.Outcome) error {
	found, err := h.keepFindings(t, o.Folder)
	switch {
	case err != nil:
		return err
	case len(found) > 0:
		t.Folder = found[0].Folder
	case h.known.newExcuse(t), t.Verdict == checker.Unknown && o.Folder != "" && h.known.count(unknown) < unknownsKept:
		t.Folder = filepath.Join("runs", filepath.Base(o.Folder))
	default:
		err = os.RemoveAll(o.Folder)
	}
	e := entry{Run: &t}
	h.known.learn(e)
	h.say("%s", h.known.progress(t, found, h.For))
	return errors.Join(err, h.journal.append(e), h.known.summary(h.journal.dir).store())
}

// recordedCalls returns the file operations that a run has stored.
func recordedCalls(folder string) []rundir.Calls {
	f, err := rundir.Open(folder)
	if folder == "" || err != nil {
		return nil
	}
	t, _ := f.Test() // a run that has just been checked has one
	return t.Calls
}
