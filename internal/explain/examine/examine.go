// Package examine finds out by experiments what an anomaly needs. Suites, hunts and `faultline shrink` all use it.
//
// An examination has three stages, and tries the most telling experiments first, so that it can stop at any time:
//
//  1. It repeats the run once, and tries it on the control, without faults, and with a single workload.
//  2. It removes rounds or faults as long as the anomaly still shows.
//  3. It measures how often the smallest run shows the anomaly. Then it tries that run on the control, and without
//     each of its ingredients: a snapshot, a kind of fault, an election, a setting.
//
// A Recipe is a test with one thing taken out, a Series counts its runs, and the Bench keeps the machine busy with the
// first series that wants a run. The result goes into shrink.json, which reports read through rundir/experiments.
//
// An experiment never changes a verdict. What the time did not allow stays undecided.
//
// The run without a snapshot has settings under which the servers need none (Guide.Avoids), and counts only if their
// logs confirm that. The run without an election cuts off a follower instead of the leader. A kind of fault is replaced
// by the next milder one, and the user's settings are removed all at once, then by halves.
package examine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/cluster/usage"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/scratch"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// A Lab performs the runs of an examination.
type Lab struct {
	Parts spec.Parts
	// Perform performs a job, and stores its run in a folder for runs.
	Perform func(ctx context.Context, runs string, j job.Job) (runner.Outcome, error)
	// Runs is the folder for the smallest run, and Program the name of the command that repeats it.
	Runs, Program string
	// Say receives the progress. It may be nil.
	Say func(text string)
}

// Limits bound an examination.
type Limits struct {
	Time time.Duration
	// Share is the part of its runs in which the smallest recipe must show the anomaly. Otherwise a larger one is used.
	Share float64
	// Tries is the number of runs that measure that part.
	Tries int
	// OnlyReduce leaves out the control and the ingredients. A hunt asks for these later, once it knows which of its
	// findings have a cause of their own.
	OnlyReduce bool
}

// Tries is the default of Limits.Tries. After three hits in three runs, three misses show an absence.
const Tries = 3

type examination struct {
	Subject
	Lab
	Limits

	bench  Bench
	target target
	began  time.Time
	// cost is that of a cluster; it is zero until one has started.
	cost atomic.Pointer[usage.Usage]
	// performed has each series with a run, in the order of their first results.
	performed []*Series
	// interrupted is set if the user has ended the examination before its time.
	interrupted bool
}

// reducingShare is the part of the time after which no smaller schedule is tried. The claims need about twice as many
// runs as a reduction, but those runs are shorter.
const reducingShare = 0.4

// Run examines a run, and stores the smallest run that has shown its anomaly. If ctx is canceled, the result has what
// is known by then.
func Run(ctx context.Context, lab Lab, s Subject, limits Limits) (_ Result, err error) {
	folder, err := scratch.New()
	if err != nil {
		return Result{}, err
	}
	defer func() { err = errors.Join(err, folder.Remove()) }()
	e := newExamination(lab, s, limits, folder.Path)
	limited, cancel := context.WithDeadline(ctx, e.bench.Until)
	defer cancel()
	limited = runner.WithMeter(limited, func(u usage.Usage) { e.cost.Store(&u) })

	found, err := e.run(limited)
	if limited.Err() == nil && err != nil {
		return Result{}, err
	}
	e.interrupted = ctx.Err() != nil
	return e.conclude(found)
}

func newExamination(lab Lab, s Subject, limits Limits, runs string) *examination {
	e := &examination{Subject: s, Lab: lab, Limits: limits, target: targetOf(s.From.Results), began: time.Now()}
	e.cost.Store(&usage.Usage{})
	e.bench = Bench{Parts: lab.Parts, AtOnce: e.atOnce, Counted: e.counted, Until: e.began.Add(limits.Time)}
	e.bench.Try = func(ctx context.Context, j job.Job) (Trial, error) {
		o, failed := lab.Perform(ctx, runs, j)
		t := Trial{Outcome: o, Match: e.target.matches(o.Results), Failed: failed, Ways: WaysIn(o)}
		if t.Match == Hit || o.Folder == "" {
			return t, nil
		}
		return t, os.RemoveAll(o.Folder)
	}
	return e
}

// atOnce returns how many clusters run at the same time. Their clients work, unlike those of a hunt's rounds, so one
// cluster fewer than fit is enough to keep the processors busy.
func (e *examination) atOnce() int {
	on, cost := e.Job.Environment(), e.cost.Load()
	switch {
	case on.Addressed || on.Shared || on.Adopted: // there is only one
		return 1
	case on.Simulated:
		return 1 // the same seed then gives the same examination, if the time is enough
	}
	return max(min(2, cost.Clusters()), cost.Clusters()-1)
}

// after returns the moment at which a share of the time has passed.
func (e *examination) after(share float64) time.Time {
	return e.began.Add(time.Duration(share * float64(e.Time)))
}

func (e *examination) counted(s *Series, t Trial) {
	if s.Tries == 1 {
		e.performed = append(e.performed, s)
	}
	if t.Failed != nil && t.Match != Hit {
		e.say("a run %s failed: %v", s.Label, t.Failed)
	}
	e.say("%5s  %s: %s", time.Since(e.began).Round(time.Second), s.Label, s.Counts())
}

func (e *examination) say(format string, args ...any) {
	if e.Say != nil {
		e.Say(fmt.Sprintf(format, args...))
	}
}

// progress is what the stages have found so far.
type progress struct {
	// first has the experiments of the first stage.
	first probes
	// small is the smallest sample whose rate is good enough, or nil. rate and control are series of its recipe.
	small         *sample
	rate, control *Series
	inquiry       *Inquiry
	// without is the experiment without the workloads of the small sample. It may be nil.
	without *Series
}

// run performs the three stages.
func (e *examination) run(ctx context.Context) (p progress, err error) {
	lead := verdict.LeadAnomaly(e.From.Results)
	e.say("examining %s for at most %v", lead.Name, e.Time)
	p.first = e.newProbes()
	err = e.bench.work(ctx, p.first.open)
	first, shown := p.first.smallest()
	if !shown && e.OnlyReduce { // one election with another winner changes all later rounds, so a part may repeat better
		first, shown = sample{p.first.repeat.Recipe, Trial{Outcome: e.From}}, true
	}
	if !shown {
		return p, err
	}
	p.small = &first
	if err != nil {
		return p, err
	}
	share := reducingShare
	if e.OnlyReduce {
		share = 1
	}
	samples, err := e.reduce(ctx, first, e.after(share))
	p.small = &samples[len(samples)-1]
	if err != nil {
		return p, err
	}
	return e.inquire(ctx, p, samples)
}

// fallbacksMax is how many of the smallest samples are measured on real nodes, before the examination returns to the
// first. Each has shown the anomaly only once so far, perhaps by chance. A simulation has the time for all.
const fallbacksMax = 2

// inquire performs the third stage on the smallest sample that repeats often enough, or else on the most reliable.
func (e *examination) inquire(ctx context.Context, p progress, samples []sample) (best progress, err error) {
	candidates := slices.Clone(samples)
	if !e.Job.Environment().Simulated {
		candidates = slices.Delete(candidates, 1, max(1, len(samples)-fallbacksMax))
	}
	slices.Reverse(candidates)
	for i := range candidates {
		p = e.withQuestions(p, &candidates[i])
		err = e.ask(ctx, p, func() bool { return e.isUnreliable(p.rate) })
		isLarger := i > 0 && p.rate.Tries > 0
		if i == 0 || isLarger && p.rate.Share() >= best.rate.Share() {
			best = p
		}
		if err != nil || !e.isUnreliable(p.rate) {
			return best, err
		}
	}
	if !e.OnlyReduce {
		best.rate.Wants = untilMeasured(e.Tries)
	}
	return best, e.ask(ctx, best, func() bool { return false })
}

// isUnreliable reports whether a recipe can no longer reach the share of runs with the anomaly.
func (e *examination) isUnreliable(rate *Series) bool {
	possible := rate.Hits() + e.Tries - rate.Tries
	return float64(possible) < e.Share*float64(e.Tries)
}

// untilMeasured returns a Series.Wants for the rate of a rare anomaly. Without a hit, no absence can be shown.
func untilMeasured(tries int) func(findings.Recurrence) int {
	return func(r findings.Recurrence) int {
		if r.Hits() > 0 {
			return tries - r.Tries
		}
		return min(repeatsAtOnce, repeatsMax*tries-r.Tries)
	}
}

// withQuestions returns the progress with the experiments of the third stage for a sample.
func (e *examination) withQuestions(p progress, small *sample) progress {
	base := small.recipe
	rate := &Series{Label: "again with " + partsOf(base.Plan), Recipe: base, Wants: Times(e.Tries)}
	if e.Job.Environment().Simulated { // the seed that has shown the anomaly would only show it again
		rate.Recipe.Test.Seed++
	}
	expected := func() findings.Recurrence { // runs that have not ended yet count as hits
		open := max(0, e.Tries-rate.Tries)
		return findings.Recurrence{Tries: rate.Tries + open, Shown: rate.Shown + open, Unlike: rate.Unlike}
	}
	p.small, p.rate, p.control, p.without = small, rate, nil, nil
	p.inquiry = &Inquiry{Base: base, Rate: expected, Ways: small.run.Ways}
	if !e.OnlyReduce {
		p.inquiry.Settings, p.inquiry.Usual = e.Settings, e.Usual
		p.inquiry.begin(e.bench)
		p.control, p.without = e.controlOf(base, p.inquiry), e.withoutWorkloadsOf(base, expected)
	}
	return p
}

// ask measures the rate of the small sample, and performs the other experiments beside that, until it gives up.
func (e *examination) ask(ctx context.Context, p progress, givesUp func() bool) error {
	return e.bench.work(ctx, func() []*Series {
		if givesUp() {
			return nil
		}
		all := slices.Concat([]*Series{p.rate, p.control}, p.inquiry.open(), []*Series{p.without})
		return slices.DeleteFunc(all, func(s *Series) bool { return s == nil })
	})
}

// controlOf returns the experiment that shows whether the user's build or settings are to blame, or nil.
func (e *examination) controlOf(base Recipe, in *Inquiry) *Series {
	control, has := e.controlRecipe(base)
	if !has {
		return nil
	}
	if e.Control == nil { // the inquiry has the same experiment
		i := slices.IndexFunc(in.questions, func(q *question) bool { return len(q.need.Settings) > 0 })
		settings := in.questions[i]
		settings.Wants = untilSettled(in.Rate)
		return &settings.Series
	}
	return &Series{Label: e.controlLabel(), Recipe: control.LongEnough(), Wants: untilSettled(in.Rate)}
}

func (e *examination) controlRecipe(r Recipe) (_ Recipe, has bool) {
	if e.Control != nil {
		return r.onRelease(e.Parts, *e.Control), true
	}
	return r.withoutSettings(e.Settings, e.Usual), len(e.Settings) > 0
}

func (e *examination) controlLabel() string {
	if e.Control == nil {
		return "without your settings"
	}
	return "on the control"
}

// withoutWorkloadsOf returns the experiment with only those workloads that the small recipe lacks, or nil.
func (e *examination) withoutWorkloadsOf(small Recipe, rate func() findings.Recurrence) *Series {
	whole := e.whole()
	others := lists.Lacking(small.workloads(), whole.workloads())
	if len(others) == 0 || !spec.ListsWorkloads(whole.Test) {
		return nil
	}
	whole.Plan, whole.Test.Time, whole.takes = small.Plan, small.Test.Time, small.takes
	return &Series{Label: "without " + workloadWords(small.workloads()), Recipe: whole.only(others...), Wants: untilSettled(rate)}
}

// untilSettled returns a Series.Wants for an experiment that is to show an absence.
func untilSettled(rate func() findings.Recurrence) func(findings.Recurrence) int {
	return func(r findings.Recurrence) int {
		if r.Tries == 0 {
			return 1
		}
		return r.Lacks(rate())
	}
}

// WaysIn returns the ways that the logs of a stored run show, or nil if they cannot tell.
func WaysIn(o runner.Outcome) []string {
	if o.Folder == "" || len(o.Paths) == 0 {
		return nil
	}
	folder := &rundir.Folder{Path: o.Folder}
	if len(o.Workloads) > 0 {
		folder, _ = folder.OpenFor(o.Workloads[0].Workload)
	}
	t, err := cmp.Or(folder, &rundir.Folder{Path: o.Folder}).Test()
	if err != nil {
		return nil
	}
	ways, counts := []string{}, o.PathCounts()
	for _, p := range t.Paths {
		if p.Way != "" && counts[p.Name] > 0 && !slices.Contains(ways, p.Way) {
			ways = append(ways, p.Way)
		}
	}
	return ways
}
