package deployment

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/scratch"
	"github.com/faultline-dev/faultline/internal/explain/examine"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A Case is the run of a situation that has shown a new risk, or in which the servers did not start.
type Case struct {
	// Judge and Rehearse are the methods of the Situation.
	Judge    func(r rundir.Results, folder string) Row
	Rehearse func(context.Context, spec.Parts, conffile.Edit) error
	Job      job.Job
	From     runner.Outcome
	Known    Known
}

// risksOf returns the new risks of a row. Those that an overloaded machine can explain fail no case, but experiments
// can still find the line behind them.
func (c Case) risksOf(row Row) []Risk { return c.Known.New(slices.Concat(row.Risks, row.Suspected)...) }

// Limits bound the experiments for one case.
type Limits struct {
	Time time.Duration
	// AtOnce is the number of runs at the same time.
	AtOnce int
}

const (
	// repeats is the fewest runs after which three runs without the damage are evidence. A damage that misses one of them
	// gets up to repeatsMax.
	repeats, repeatsMax = 2, 4
	// comparisons is the fewest runs with a change, since their figures are shown.
	comparisons = 3
)

// Advise finds out by experiments which edit prevents or limits the worst damage of a case. It first tries those that the
// causes in the report suggest. If these do not help, it leaves out the operator's optional lines by halves, and then each
// other line. It advises an edit only if its steps keep the data of running servers.
func Advise(ctx context.Context, lab examine.Lab, c Case, limits Limits) (_ examine.Record, err error) {
	folder, err := scratch.New()
	if err != nil {
		return examine.Record{}, err
	}
	defer func() { err = errors.Join(err, folder.Remove()) }()
	a := newAdviser(lab, c, limits, folder.Path)
	limited, cancel := context.WithDeadline(ctx, a.bench.Until)
	defer cancel()
	err = a.experiment(limited)
	record := examine.Record{From: filepath.Base(c.From.Folder), Trials: []examine.Attempt{}}
	if errors.Is(err, clients.ErrUnchanged) {
		record.Summary.Advice = "Faultline cannot change the settings of these services, so it has not tested " + quoted(a.tried[len(a.tried)-1].Lines) +
			". Put that into a copy of your Compose file or your image, and run the suite with the copy." + conffile.NoSteps(a.system.Config.Deployment.RestorePage)
		return record, nil
	}
	if err != nil && limited.Err() == nil {
		return examine.Record{}, err
	}
	record.Rate, record.Needs, record.Summary = a.rate.Recurrence, a.needs, a.conclude()
	return record, nil
}

type adviser struct {
	Case

	system clients.System
	bench  examine.Bench
	// risks are the new ones of the case, and damage is the worst of them.
	risks  []Risk
	damage conffile.Damage
	rate   *examine.Series
	tried  []*trial
	needs  []findings.Need

	mu sync.Mutex
	// measured has the row of each run by its folder, and rows those of each series by its label.
	measured map[string]Row
	rows     map[string][]Row
}

// A trial is the test of one edit.
type trial struct {
	conffile.Edit

	// label names the rows of its runs, and counts says how often these have shown the damage.
	label  string
	counts findings.Recurrence
	// rehearsed is the result of following its steps.
	rehearsed error
}

func newAdviser(lab examine.Lab, c Case, limits Limits, runs string) *adviser {
	a := &adviser{Case: c, measured: map[string]Row{}, rows: map[string][]Row{}, damage: conffile.NoStart}
	a.system, _ = c.Job.System()
	if a.risks = c.risksOf(c.Judge(c.From.Results, c.From.Folder)); len(a.risks) > 0 {
		a.damage = a.risks[0].Damage
	}
	a.bench = examine.Bench{Parts: lab.Parts, AtOnce: func() int { return limits.AtOnce }, Until: time.Now().Add(limits.Time)}
	a.bench.Try = func(ctx context.Context, j job.Job) (examine.Trial, error) {
		o, failed := lab.Perform(ctx, runs, j)
		if refusesLines(c, j, failed) {
			return examine.Trial{}, clients.ErrUnchanged
		}
		row := c.Judge(o.Results, o.Folder)
		a.mu.Lock()
		defer a.mu.Unlock()
		a.measured[o.Folder] = row
		if a.damage != conffile.LostData && o.Verdict == checker.Unknown && row.IsMeasured {
			o.Verdict = checker.Valid // the run has answered the question, whatever else it has left untested
		}
		t := examine.Trial{Outcome: o, Failed: failed, Match: examine.Miss}
		if slices.ContainsFunc(a.risksOf(row), a.isAboutDamage) {
			t.Match = examine.Hit
		}
		return t, nil
	}
	a.bench.Counted = func(s *examine.Series, t examine.Trial) {
		a.mu.Lock()
		defer a.mu.Unlock()
		if t.Failed == nil && t.Match != examine.Hidden {
			a.rows[s.Label] = append(a.rows[s.Label], a.measured[t.Folder])
		}
		if lab.Say != nil {
			lab.Say(fmt.Sprintf("  %s: %s", s.Label, s.Counts()))
		}
	}
	a.rate = &examine.Series{Label: "again", Recipe: examine.RecipeOf(c.Job, c.From.Results), Wants: untilRepeated}
	return a
}

func (a *adviser) isAboutDamage(risk Risk) bool { return risk.Damage == a.damage }

func untilRepeated(r findings.Recurrence) int {
	if r.Tries < repeats {
		return repeats - r.Tries
	}
	return min(repeats-r.Hits(), repeatsMax-r.Tries)
}

func (a *adviser) untilCompared(r findings.Recurrence) int {
	return max(comparisons-r.Tries, r.Lacks(a.rate.Recurrence))
}

// worst returns the risks with the damage that the experiments are about.
func (a *adviser) worst() []Risk {
	return slices.DeleteFunc(slices.Clone(a.risks), func(risk Risk) bool { return !a.isAboutDamage(risk) })
}

func (a *adviser) experiment(ctx context.Context) error {
	for _, e := range editsFor(a.worst(), *a.system.Config.Deployment, a.system.Guide.Risks) {
		if err := a.try(ctx, e); err != nil || a.rate.Hits() == 0 || a.advised() != nil {
			return err
		}
	}
	if remediesOf(a.worst(), *a.system.Config.Deployment) != "" { // the cause is known, and no line is to blame
		return nil
	}
	if err := a.bench.Run(ctx, a.rate); err != nil || a.rate.Hits() == 0 {
		return err
	}
	err := a.omit(ctx, examine.Inquiry{Settings: examine.SpareLines(a.Job)})
	if err != nil || slices.ContainsFunc(a.needs, isBlamed) {
		return err
	}
	return a.omit(ctx, examine.Inquiry{Settings: a.essentialLines(), OneByOne: true})
}

// try compares the runs with an edit to those without it, and meanwhile follows its steps.
func (a *adviser) try(ctx context.Context, e conffile.Edit) error {
	t := &trial{Edit: e, label: labelOf(e)}
	a.tried = append(a.tried, t)
	recipe := a.rate.Recipe
	recipe.Test = edited(recipe.Test, e)
	series := &examine.Series{Label: t.label, Recipe: recipe, Wants: a.untilCompared}
	var rehearsing sync.WaitGroup
	defer rehearsing.Wait()
	rehearsing.Go(func() { a.follow(ctx, t) })
	err := a.bench.Run(ctx, a.rate, series)
	t.counts = series.Recurrence
	return err
}

func (a *adviser) follow(ctx context.Context, t *trial) {
	if t.rehearsed = a.Rehearse(ctx, a.bench.Parts, t.Edit); t.rehearsed != nil && ctx.Err() != nil {
		t.rehearsed = errUnrehearsed
	}
}

// omit repeats the case without some of the operator's lines, and follows the steps for a line that is to blame.
func (a *adviser) omit(ctx context.Context, inquiry examine.Inquiry) error {
	if len(inquiry.Settings) == 0 {
		return nil
	}
	inquiry.Base, inquiry.OnlySettings = a.rate.Recipe, true
	inquiry.Rate = func() findings.Recurrence { return a.rate.Recurrence }
	needs, err := a.bench.Needs(ctx, inquiry)
	a.needs = append(a.needs, needs...)
	for _, n := range needs {
		if !isBlamed(n) {
			continue
		}
		isNamed := func(l conffile.Line) bool { return strings.HasPrefix(n.Settings[0], conffile.OmitOption+"="+l.ID+" ") }
		t := &trial{Edit: conffile.Edit{Omit: a.system.Config.Deployment.Used.Where(isNamed)}, label: "without " + n.Words(), counts: n.Replays}
		a.tried = append(a.tried, t)
		a.follow(ctx, t)
	}
	return err
}

// essentialLines returns the lines that protect the data, but can also stop the servers, as a wrong user name does.
// For lost data it returns none, since a deployment that cannot fail over loses no write either.
func (a *adviser) essentialLines() []string {
	if a.damage == conffile.LostData {
		return nil
	}
	return examine.Omissions(a.system.Config.Deployment.Essential)
}

// isBlamed reports whether the damage needs one single line.
func isBlamed(n findings.Need) bool { return n.Answer == findings.Necessary && len(n.Settings) == 1 }

// advised returns the first edit that helps and does no harm, or nil.
func (a *adviser) advised() *trial {
	for _, t := range a.tried {
		if a.helps(t) && a.harmOf(t) == "" {
			return t
		}
	}
	return nil
}

func (a *adviser) helps(t *trial) bool { return a.prevents(t) || a.limits(t) }

// prevents reports whether an edit has removed the damage. An accepted risk may still lose writes.
func (a *adviser) prevents(t *trial) bool {
	_, most := rangeOf(a.rows[t.label], lostTime)
	return t.counts.Absent(a.rate.Recurrence) && (a.damage != conffile.LostData || most == 0)
}

// limits reports whether each run with an edit has lost clearly less than each run without it.
func (a *adviser) limits(t *trial) bool {
	with, without := a.rows[t.label], a.rows[a.rate.Label]
	least, _ := rangeOf(without, lostTime)
	_, most := rangeOf(with, lostTime)
	const clearly = 0.75 // the losses of equal runs differ by about a tenth
	isCompared := len(with) >= comparisons && len(without) >= repeats
	return a.damage == conffile.LostData && isCompared && most != Unlimited && float64(most) < clearly*float64(least)
}

// harmOf says why an edit that helps must not be advised, or returns "". It must neither cost the data of running servers,
// nor keep the servers from taking writes where they took some before.
func (a *adviser) harmOf(t *trial) string {
	if t.rehearsed != nil && !errors.Is(t.rehearsed, errUnrehearsed) {
		return t.rehearsed.Error()
	}
	stopsWrites := func(row Row) bool { return row.Has(conffile.NoFailover) || row.Has(conffile.LongOutage) }
	with := a.rows[t.label]
	mostly := 2*len(slices.DeleteFunc(slices.Clone(with), stopsWrites)) < len(with)
	if a.damage == conffile.LostData && mostly && !slices.ContainsFunc(a.rows[a.rate.Label], stopsWrites) {
		return "it stops the writes instead"
	}
	return ""
}

// lostTime returns the seconds of writes that a run has lost. A single write counts as a millisecond.
func lostTime(r Row) time.Duration {
	return max(r.Loss.Size(), time.Duration(min(r.Loss.Writes, 1))*time.Millisecond)
}

// rangeOf returns the lowest and the highest value of a figure in some runs.
func rangeOf(rows []Row, figure func(Row) time.Duration) (least, most time.Duration) {
	for i, r := range rows {
		if i == 0 {
			least = figure(r)
		}
		least, most = min(least, figure(r)), max(most, figure(r))
	}
	return least, most
}
