package hunt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/crashfs"
	"github.com/faultline-dev/faultline/internal/engine/crashrun"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/engine/states"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/rundir"
)

// The values of Options.Stage.
const (
	StageCrashes = "crashes"
	StageRuns    = "runs"
)

const (
	// crashShare is the part of a hunt's time for crash states. Live runs look for more kinds of bugs.
	crashShare = 4
	// recordingsMax limits the recordings that are searched at the same time, unless Options.Parallel is set.
	// Each keeps about one core busy, and needs memory for its file operations.
	recordingsMax = 4
	// recordingFailuresMax is the number of recordings in a row that may fail before the stage ends.
	recordingFailuresMax = 3
	// examplesKept is the number of runs that are kept of states that are unknown or documented.
	examplesKept = 4
)

// crashStage is the state of searchCrashes. The hunt's mutex protects its fields.
type crashStage struct {
	*hunt

	began, ends time.Time
	searched    time.Duration // by the whole hunt, at began
	spent       time.Duration // by this stage, at began
	turns       states.Turns
	choices     recordingTurns
	examples    map[string]bool // the reasons of which a run is kept
	failures    int
	ended       error // why the stage cannot go on
}

// skipsCrashes returns why the hunt tries no crash states, or "".
func (h *hunt) skipsCrashes() string {
	replayable := func(u use) bool { return u.workload.Replayable }
	switch alone := h.Stage == StageCrashes; {
	case h.Stage == StageRuns:
		return "--stage runs leaves them out"
	case !h.space.on.Images || h.space.on.Creates != "":
		return "they need nodes in Docker"
	case !slices.ContainsFunc(h.space.uses, replayable):
		return "they need one of the workloads " + phrase.List(h.space.replayable())
	case !alone && h.space.faults != nil:
		return "--nemesis names the faults"
	case !alone && h.space.base.Client != "":
		return "they test the server rather than the client program"
	}
	return ""
}

// checkStage returns an error if Options.Stage is unknown, or would try nothing.
func (h *hunt) checkStage() error {
	if stages := []string{StageCrashes, StageRuns}; h.Stage != "" && !slices.Contains(stages, h.Stage) {
		return badinput.Mark(options.Unknown("stage", h.Stage, stages))
	}
	if why := h.skipsCrashes(); why != "" && h.Stage == StageCrashes {
		return badinput.Errorf("--stage %s cannot try crash states here: %s", h.Stage, why)
	}
	return nil
}

// searchCrashes records short runs and tries their crash states, until the stage has had its share of the time.
func (h *hunt) searchCrashes(ctx context.Context) error {
	alone := h.Stage == StageCrashes
	if h.known.noCrashes = h.skipsCrashes(); h.known.noCrashes != "" {
		return nil
	}
	s := &crashStage{hunt: h, began: time.Now(), searched: h.known.searched, examples: map[string]bool{}}
	s.choices = newRecordingTurns()
	for _, r := range h.known.recordings {
		s.turns.Recall(r.Tally)
		s.choices.charge(r.Workload, r.Nodes, r.Options)
		s.choices.number = max(s.choices.number, r.Number)
		s.spent = max(s.spent, r.Spent)
	}
	left := h.For - s.searched
	if !alone {
		left = min(left, h.For/crashShare-s.spent)
	}
	s.ends = s.began.Add(left)
	if err := s.work(ctx); err != nil || s.ended == nil {
		return err
	}
	if alone && errors.Is(s.ended, crashrun.ErrNoFolders) {
		return badinput.Errorf("--stage %s: %w", h.Stage, s.ended)
	}
	if alone && h.known.crashStates().Tried == 0 {
		return fmt.Errorf("cannot try the crash states of %s: %w", h.known.subject(), s.ended)
	}
	h.known.noCrashes = oneLine(s.ended.Error())
	h.say("trying no more crash states: %s", h.known.noCrashes)
	return nil
}

// work searches several recordings side by side. The first has a lead, since it may have to build an image.
func (s *crashStage) work(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	recorded := make(chan struct{})
	open := sync.OnceFunc(func() { close(recorded) })
	lanes := cmp.Or(max(0, s.Parallel), min(runtime.NumCPU(), recordingsMax))
	return wait.All(lanes, func(lane int) error {
		if lane > 0 {
			<-recorded
		}
		defer open()
		for ctx.Err() == nil && !s.over() {
			if err := s.searchOne(ctx, open); err != nil {
				cancel()
				return err
			}
		}
		return nil
	})
}

func (s *crashStage) over() bool {
	if s.satisfied() || time.Now().After(s.ends) {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ended != nil
}

func (s *crashStage) elapsed() time.Duration { return s.searched + time.Since(s.began) }

// searchOne records a run, and searches its states. It calls trying when the nodes work.
func (s *crashStage) searchOne(ctx context.Context, trying func()) error {
	s.mu.Lock()
	j, err := s.choices.next(&s.space, s.known.start)
	r := Recording{Number: s.choices.number}
	s.mu.Unlock()
	if err != nil {
		return err
	}
	session := s.Session
	session.Keep, session.Progress, session.NoSecondOpinion = nil, nil, true
	var failed error
	began := time.Now()
	r.Tally, failed = states.Search(ctx, session, j, states.Options{
		Folder: s.runs(), Turns: &s.turns, Ends: s.ends,
		Over:     func() bool { trying(); return s.over() },
		Wanted:   s.wanted,
		Keep:     func(c *job.Crash, o runner.Outcome) error { return s.keepState(&r, j, c, o) },
		Progress: func(t states.Tally) { s.say("%s", s.progress(Recording{Tally: t}, "so far")) },
	})
	if ctx.Err() != nil && r.Tried == 0 {
		return nil // the summary says that the hunt was interrupted
	}
	return s.keepRecording(r, time.Since(began), failed)
}

func (s *crashStage) keepRecording(r Recording, took time.Duration, failed error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.choices.ended(r.Tally, took)
	if lack, ok := errors.AsType[*clients.LackError](failed); ok {
		if !s.leaveOut(lack) || s.skipsCrashes() != "" {
			s.ended = failed
		}
		return nil
	}
	if s.failures++; failed == nil || r.Tried > 0 {
		s.failures = 0
	}
	if s.failures >= recordingFailuresMax || errors.Is(failed, crashrun.ErrNoFolders) {
		s.ended = failed
		return nil
	}
	if failed != nil {
		r.Why = oneLine(failed.Error())
	}
	r.Ended, r.Spent = s.elapsed(), s.spent+time.Since(s.began)
	e := entry{Recording: &r}
	s.known.learn(e)
	s.say("%s", s.progress(r, "states"))
	return errors.Join(s.journal.append(e), s.known.summary(s.journal.dir).store())
}

// progress returns a line like that of a run.
func (s *crashStage) progress(r Recording, label string) string {
	line := fmt.Sprintf("%6v of %v  %-10s  %s", s.elapsed().Round(time.Second), s.For, label, r.Headline())
	if r.Why != "" {
		line += "\n    " + r.Why
	}
	return line
}

// stateTrial describes a crash state like a run, so that its anomalies can be grouped with those of runs.
// The milder states at its point are good, so its loss is necessary. That keeps it apart from other causes of
// the same symptom, unless a server's message does.
func stateTrial(c *job.Crash, r rundir.Results) trial {
	t := trial{Verdict: r.Verdict, Anomalies: undocumented(r), Shown: occurrences(r, "")}
	kind := map[crashfs.Need]string{crashfs.XFS: xfsKind, crashfs.POSIX: posixKind}[c.Need]
	kinds := withImplied(kindOf(c.Fault), kind)
	for i, o := range t.Shown {
		t.Shown[i].Faults = kinds
		for _, needed := range withoutImplied(kinds) {
			if o.Message == "" && needed != crashKind {
				t.Shown[i].needs = append(t.Shown[i].needs, Need{Faults: []string{needed}, Answer: Necessary})
			}
		}
	}
	return t
}

// wanted says whether a state shows something new. Each bug has many states, and most of them lose more than
// it needs. So unlike a run, a state does not become a variant for its faults alone.
func (s *crashStage) wanted(c *job.Crash, r rundir.Results) states.Want {
	s.mu.Lock()
	defer s.mu.Unlock()
	want := states.Unwanted
	if states.Outcome(r) != states.Invalid {
		if len(s.examples) < examplesKept && !s.examples[message(reasonOf(r))] {
			want = states.AsExample
		}
		return want
	}
	groups := s.known.groups()
	for _, o := range s.known.novel(stateTrial(c, r)) {
		i := s.known.explaining(groups, o.observed())
		if i < 0 {
			return states.AsFinding
		}
		if alike := func(f *Finding) bool { return f.is(o) }; !alike(groups[i].lead) && !slices.ContainsFunc(groups[i].variants, alike) {
			want = states.AsExample
		}
	}
	return want
}

// reasonOf says why a state is unknown or documented.
func reasonOf(r rundir.Results) string {
	if all := excuses(r); len(all) > 0 {
		return all[0].Anomaly + ": " + all[0].Text
	}
	return oneLine(r.Why())
}

// keepState stores the run of a state as a finding or as an example, or removes it.
func (s *crashStage) keepState(r *Recording, j job.Job, c *job.Crash, o runner.Outcome) error {
	if s.wanted(c, o.Results) == states.Unwanted { // another recording was faster
		return os.RemoveAll(o.Folder)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if outcome := states.Outcome(o.Results); outcome != states.Invalid {
		s.examples[message(reasonOf(o.Results))] = true
		folder := filepath.Join("runs", filepath.Base(o.Folder))
		r.Examples = append(r.Examples, Example{outcome, reasonOf(o.Results), folder})
		return nil
	}
	t := stateTrial(c, o.Results)
	t.Test, t.Ended = j.Given(), s.elapsed()
	found, err := s.keepFindings(t, o.Folder)
	for _, f := range found {
		s.say("%6v of %v  %s", t.Ended.Round(time.Second), s.For, s.known.announce(f))
		err = errors.Join(err, s.noteCommand(f))
	}
	return errors.Join(err, os.RemoveAll(o.Folder))
}

// noteCommand writes the command of a finding into the reports of its run. The first one named the folder in
// which the run was stored.
func (s *crashStage) noteCommand(f Finding) error {
	folder, err := rundir.Open(filepath.Join(s.journal.dir, f.Best()))
	if err != nil {
		return err
	}
	results, err := folder.Results()
	if err != nil {
		return err
	}
	results.Reproduce = f.Command
	if err := folder.WriteResults(results); err != nil {
		return err
	}
	return reports.Render(folder)
}
