// Package shrink makes a job smaller, as long as it shows the same anomaly.
package shrink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/internal/explain/examine"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Shrinking contains the limits for the search for a smaller run. Zero values mean the defaults.
type Shrinking struct {
	// Limit is the time limit of the search; default 1 min in the simulator, and otherwise 10 min.
	Limit time.Duration
	// Tries is how often each candidate runs on real nodes; default 5. Share is the minimum share
	// of these runs that must show the anomaly; default 0.5.
	Tries int
	Share float64
	// Against is a version of the system on which the experiments repeat the run. The default is the release that the
	// user's own build replaces.
	Against string
}

// LimitFor returns the time limit for a job.
func LimitFor(s Shrinking, j job.Job) time.Duration {
	if j.Environment().Simulated {
		return cmp.Or(s.Limit, time.Minute)
	}
	return cmp.Or(s.Limit, 10*time.Minute)
}

// WithDefaults returns s with the defaults for Tries and Share. The default limit depends on the job.
func WithDefaults(s Shrinking) Shrinking {
	s.Tries, s.Share = cmp.Or(s.Tries, 5), cmp.Or(s.Share, 0.5)
	return s
}

// Result is the smallest job that shows the anomaly, and its stored run.
type Result struct {
	runner.Outcome

	Job job.Job
	// Note says how often the job showed the anomaly. It is "" in the simulator.
	Note string
}

// Search returns the smallest variant of j that it finds with the main anomaly of from, which is a run
// of j with at least one anomaly. j must have a schedule with times. faultline.Lab.Shrink describes the search.
// The result's folder gets the record `before`, with the search's own trials added.
func Search(
	ctx context.Context, session runner.Session, j job.Job, from runner.Outcome, limits Shrinking, before examine.Record,
) (Result, error) {
	t, on, limits := j.Test(), j.Environment(), WithDefaults(limits)
	s := &shrinker{
		session: session, job: j, test: t, from: from, target: targetOf(from.Results), start: time.Now(),
		runs: limits.Tries, share: limits.Share, limit: LimitFor(limits, j), record: before,
		best: candidate{nodes: t.Nodes, workers: j.Record().Concurrency, keys: t.Keys, time: t.Time, seed: t.Seed, ops: j.Script()},
	}
	s.best.others = spec.Others(t)
	s.best.plan, _ = j.Plan()
	s.original = s.best.String()
	s.try = s.tryOnce
	if on.Simulated {
		for _, o := range on.Params {
			if _, set := t.Options[o.Name]; set {
				s.params = append(s.params, o.Name)
			}
		}
		s.simulated, s.runs, s.share = true, seedsPerStep, 0
	} else if on.Images {
		s.session.Keep = &runner.Keeper{} // runs use the same nodes, until one fails
	}
	small, err := s.shrink(ctx)
	if s.session.Keep != nil {
		err = errors.Join(err, s.session.Keep.Close(context.WithoutCancel(ctx)))
	}
	return small, err
}

// candidate describes a smaller run to try.
type candidate struct {
	nodes, workers, keys int
	time                 time.Duration
	seed                 uint64
	plan                 nemesis.Plan
	ops                  []job.Op // operations of a simulated run; nil if the workload generates them
	others               []string // the workloads that run beside the tested one
	correct              bool     // run without the planted bug
	defaults             []string // simulator parameters that were reset to their defaults
}

func (c candidate) String() string {
	var faults []string
	for _, s := range c.plan.Steps {
		faults = append(faults, fmt.Sprintf("%s for %v", s.ID, s.For.Round(time.Millisecond)))
	}
	text := phrase.Plural(len(faults), "fault")
	if faults != nil {
		text += " (" + strings.Join(faults, ", ") + ")"
	}
	text += fmt.Sprintf(", %v, ", c.time.Round(time.Millisecond))
	if len(c.others) > 0 {
		text += "beside " + phrase.List(c.others) + ", "
	}
	if c.ops != nil {
		return text + phrase.Plural(c.nodes, "node") + ", " + phrase.Plural(len(c.ops), "operation")
	}
	return text + phrase.Plural(c.workers, "process") + ", " + phrase.Plural(c.keys, "key")
}

// trial is the result of trying one candidate.
type trial struct {
	examine.Attempt

	candidate candidate
}

// shrinker searches for the smallest run that shows an anomaly.
type shrinker struct {
	session runner.Session
	job     job.Job
	test    spec.Test // of job
	from    runner.Outcome
	target  string // name of the anomaly
	limit   time.Duration
	start   time.Time
	runs    int // number of runs of each candidate
	share   float64
	best    candidate
	seen    []rundir.Anomaly // all anomalies of the latest run that reproduced the target
	trials  []trial          // recorded only for real nodes; simulations have too many
	last    trial
	kept    []trial
	broken  error // the latest error of a candidate that could not run
	// simulated is true in the simulator. If control is also true, each candidate must pass a
	// control run with the planted bug turned off.
	simulated, control bool
	params             []string       // parameters of the simulator that the run sets
	original           string         // describes the first candidate
	record             examine.Record // of the experiments before the search
	// try runs a candidate once.
	try func(context.Context, candidate) (runner.Outcome, error)
}

// seedsPerStep is the number of seeds with which a simulated candidate runs.
const seedsPerStep = 12

// targetOf returns the anomaly that smaller runs must show: the most frequent anomaly with a
// witness, among those with the class of the run's story.
func targetOf(res rundir.Results) string {
	counts := res.AnomalyCounts()
	best := verdict.LeadAnomaly(res)
	for _, a := range res.Anomalies {
		if a.Class == best.Class && len(a.Ops) > 0 && (len(best.Ops) == 0 || counts[a.Name] > counts[best.Name]) {
			best = a
		}
	}
	return best.Name
}

// need returns how many of a candidate's runs must show the anomaly.
func (s *shrinker) need() int { return max(1, int(math.Ceil(s.share*float64(s.runs)))) }

// shrink makes the run smaller until nothing can be removed or the time is up. Then it repeats the
// smallest candidate, and stores that run in a folder.
func (s *shrinker) shrink(ctx context.Context) (Result, error) {
	s.say("searching for a smaller run with %s: each candidate gets up to %s, and %d must show the anomaly; the search takes at most %v",
		s.target, phrase.Plural(s.runs, "run"), s.need(), s.limit)
	if s.simulated && s.test.Bug != "" {
		if s.control = s.needsBug(ctx, s.best); !s.control {
			s.say("this run also has an anomaly without the bug %s, so the smaller run may not need the bug", s.test.Bug)
		}
	}
	shown := s.tryAlone(ctx)
	shown = !s.simulated && s.trySingleFaults(ctx) || shown || s.begin(ctx)
	if shown {
		if !s.simulated {
			s.say("%s", s.estimate())
		}
		s.reduceAll(ctx)
	}
	switch {
	case !shown && ctx.Err() != nil:
		return Result{}, errInterrupted
	case !shown && s.broken != nil:
		return Result{}, s.broken
	case shown && ctx.Err() != nil:
		return s.stopped()
	case shown:
		return s.saveSmallest(ctx)
	case s.spent(ctx):
		return Result{}, fmt.Errorf("stopped after %v, because %s did not appear often enough: %s; use a longer --limit, a smaller --keep or more --tries",
			time.Since(s.start).Round(time.Second), s.target, s.rate())
	default:
		return Result{}, fmt.Errorf("repeated runs of %s do not show %s often enough: %s; use a smaller --keep or more --tries",
			filepath.Base(s.from.Folder), s.target, s.rate())
	}
}

var errInterrupted = errors.New("the search was interrupted; no folder was written")

// tryAlone tries the run without the other workloads, because few anomalies need them.
func (s *shrinker) tryAlone(ctx context.Context) bool {
	c := s.best
	c.others = nil
	return len(s.best.others) > 0 && s.keeps(ctx, "one workload", c)
}

// trySingleFaults tries short runs with a single fault, because most anomalies need only one.
func (s *shrinker) trySingleFaults(ctx context.Context) bool {
	for _, st := range s.nearest() {
		c := s.best
		c.plan = c.plan.Only(st).Unpinned()
		if s.keeps(ctx, "only "+st+", at once", c.startingEarly()) {
			return true
		}
	}
	return false
}

// begin repeats the recorded test. If the anomaly does not appear again on real nodes, begin
// retries with the faults no longer pinned to their recorded nodes.
func (s *shrinker) begin(ctx context.Context) bool {
	if s.keeps(ctx, "as recorded", s.best) {
		return true
	}
	c := s.best
	c.plan = c.plan.Unpinned()
	return !s.simulated && s.keeps(ctx, "with other nodes", c)
}

// estimate returns a sentence about how long the rest of the search may take.
func (s *shrinker) estimate() string {
	var runs int
	var over time.Duration // time that runs took in addition to their configured duration
	for _, t := range s.trials {
		runs += t.Runs
		over += t.Took - time.Duration(t.Runs)*t.candidate.time
	}
	n := 6 // candidates with less time, fewer processes and fewer keys
	if k := len(s.best.plan.Steps); k > 1 {
		n += 2 * k
	}
	n += 2 * min(2, len(s.best.plan.Steps)) // candidates with shorter faults
	each := s.best.time + over/time.Duration(max(1, runs))
	took := time.Duration(n*s.need()) * each
	return fmt.Sprintf("about %s, with at least %s of %v each; this takes about %v",
		phrase.Plural(n, "more candidate"), phrase.Plural(s.need(), "run"), each.Round(100*time.Millisecond), took.Round(time.Second))
}

// reduceAll repeats all reductions until none succeeds or the time is up.
func (s *shrinker) reduceAll(ctx context.Context) {
	for before := -1; before != len(s.kept) && !s.spent(ctx); {
		before = len(s.kept)
		s.removeWorkloads(ctx)
		if s.simulated {
			s.reduceSimulated(ctx)
			s.say("%5s  %s still occurs with %s", time.Since(s.start).Round(time.Second), s.target, s.best)
		} else {
			s.reduceGenerated(ctx)
		}
	}
	if s.best.ops != nil {
		s.compact(ctx)
	}
}

func (s *shrinker) spent(ctx context.Context) bool {
	return ctx.Err() != nil || s.broken != nil || time.Since(s.start) > s.limit
}

// keeps runs a candidate until it is clear whether enough runs show the anomaly. If they do, the
// candidate becomes the best one. In the simulator, one run with the anomaly is enough.
func (s *shrinker) keeps(ctx context.Context, what string, c candidate) bool {
	if s.spent(ctx) || s.pointless(c) {
		return false
	}
	t := trial{Attempt: examine.Attempt{What: what, Left: c.String()}}
	need, start := s.need(), time.Now()
	for t.Hits < need && t.Runs-t.Hits <= s.runs-need && !s.spent(ctx) {
		if s.simulated && t.Runs > 0 {
			c.seed = (s.test.Seed + uint64(t.Runs)) % seeds.Limit //nolint:gosec // not negative
		}
		run, err := s.try(ctx, c)
		if ctx.Err() != nil {
			break
		}
		t.Runs++
		if run.AnomalyCounts()[s.target] > 0 && (!s.control || s.needsBug(ctx, c)) {
			t.Hits++
			s.seen = run.Anomalies
		}
		if err != nil {
			t.Failed++
			s.say("a run with %s failed: %v", c, err)
			if t.Failed == t.Runs && t.Failed >= need && !s.simulated {
				s.broken = err
			}
		}
	}
	t.candidate, t.Took, t.Kept = c, time.Since(start), t.Hits >= need
	word := "rejected"
	if t.Kept {
		s.best, s.kept, word = c, append(s.kept, t), "accepted"
	} else if s.spent(ctx) {
		word = "stopped"
	}
	s.last = t
	if !s.simulated {
		s.say("%5s  %-24s %s occurred in %d of %d runs: %s: %s", time.Since(s.start).Round(time.Second), what, s.target, t.Hits, t.Runs, word, t.Left)
		s.trials = append(s.trials, t)
	}
	return t.Kept
}

// needsBug reports whether c is free of anomalies when the planted bug is turned off.
func (s *shrinker) needsBug(ctx context.Context, c candidate) bool {
	c.correct = true
	run, err := s.try(ctx, c)
	return err == nil && len(run.Anomalies) == 0
}

// pointless reports whether an equal candidate was already rejected. All candidates without faults
// count as equal if they have the same workloads.
func (s *shrinker) pointless(c candidate) bool {
	return slices.ContainsFunc(s.trials, func(t trial) bool {
		faultless := len(t.candidate.plan.Steps)+len(c.plan.Steps) == 0 && slices.Equal(t.candidate.others, c.others)
		return !t.Kept && (t.Left == c.String() || faultless)
	})
}

func (s *shrinker) say(format string, args ...any) {
	if s.session.Log != nil {
		s.session.Log(fmt.Sprintf(format, args...))
	}
}

// rate returns how often the last candidate showed the anomaly, as text.
func (s *shrinker) rate() string {
	if s.last.Runs == 0 {
		return "nothing was run"
	}
	return fmt.Sprintf("in %d of %d runs; %d of %d are required", s.last.Hits, s.last.Runs, s.need(), s.runs)
}

// jobOf returns the job that runs a candidate.
func (s *shrinker) jobOf(c candidate) (job.Job, error) {
	t := spec.WithOthers(s.test, c.others)
	t.Nodes, t.Concurrency, t.Keys, t.Time, t.Seed = c.nodes, strconv.Itoa(c.workers), c.keys, c.time, c.seed
	if s.simulated {
		t.Options[spec.VaryOption] = "false" // the settings stay the same with other seeds, and without the bug
	}
	for _, name := range c.defaults {
		delete(t.Options, name)
	}
	if c.correct {
		t.Bug = ""
	}
	return s.job.Variant(t, c.plan, c.ops)
}

// tryOnce runs a candidate once. It stores nothing, but keeps the nodes for the next run if
// possible.
func (s *shrinker) tryOnce(ctx context.Context, c candidate) (runner.Outcome, error) {
	j, err := s.jobOf(c)
	if err != nil {
		return runner.Outcome{}, err
	}
	return s.session.Try(ctx, j)
}

// saveSmallest repeats the smallest candidate on new nodes until it shows the anomaly again, and
// stores that run. If the anomaly does not appear, saveSmallest tries the next larger candidate.
func (s *shrinker) saveSmallest(ctx context.Context) (Result, error) {
	session := s.session
	session.Keep = nil
	latest := rundir.LatestIn(session.Folder)
	for _, t := range slices.Backward(s.kept) {
		for range 4 * s.runs {
			j, err := s.jobOf(t.candidate)
			if err != nil {
				return Result{}, err
			}
			run, err := session.Run(ctx, j)
			if run.Folder == "" {
				return Result{}, err
			}
			if run.AnomalyCounts()[s.target] > 0 {
				return Result{run, j, s.note(t)}, errors.Join(err, s.write(run.Folder))
			}
			folder, err := rundir.Open(run.Folder)
			if err == nil {
				err = folder.Discard(latest)
			}
			if err != nil {
				return Result{}, err
			}
			if ctx.Err() != nil {
				return s.stopped()
			}
		}
		s.say("%s did not show %s again in %d runs on new nodes", t.What, s.target, 4*s.runs)
	}
	return Result{}, fmt.Errorf("no candidate showed %s again in %d runs", s.target, 4*s.runs)
}

// note returns a sentence about a candidate and how often it showed the anomaly.
func (s *shrinker) note(t trial) string {
	if s.simulated {
		return ""
	}
	result := "was reduced to"
	switch {
	case t.Left != s.original:
	case time.Since(s.start) > s.limit:
		result = fmt.Sprintf("could not be reduced within %v (--limit), so the run still has", s.limit)
	default:
		result = "was not reduced, so the run still has"
	}
	return fmt.Sprintf("%s %s %s; the anomaly appeared in %d of %d runs (at least %d of %d are required)",
		s.target, result, t.Left, t.Hits, t.Runs, s.need(), s.runs)
}

// stopped returns a description of the smallest run so far. It is called after an interruption.
func (s *shrinker) stopped() (Result, error) {
	return Result{Note: s.note(s.kept[len(s.kept)-1])}, errInterrupted
}

// write stores the experiments and the trials on real nodes in the result's folder.
func (s *shrinker) write(folder string) error {
	r := s.record
	r.From, r.Anomaly = cmp.Or(r.From, filepath.Base(s.from.Folder)), s.target
	r.Runs, r.Bound = s.runs, s.share
	for _, t := range s.trials {
		r.Trials = append(r.Trials, t.Attempt)
	}
	if len(r.Trials) == 0 {
		return nil
	}
	return r.Write(folder)
}
