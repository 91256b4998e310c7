package search

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/rundir"
)

// Examine replays the findings for which that has not been done, and writes their drafts. No worker may run.
func (c *Core) Examine(ctx context.Context) (err error) {
	visited := map[visit]bool{}
	for left := c.pending(visited); len(left) > 0 && err == nil; left = c.pending(visited) {
		f, total := *left[0].finding, len(visited)+len(left)
		visited[left[0]] = true
		c.Say("examining %s (%d of %d): %s", filepath.Base(f.Folder), len(visited), total, f.Title())
		err = errors.Join(c.examineOne(ctx, &f), c.update(&f))
	}
	for _, known := range c.Record.findings {
		f := *known
		if err == nil {
			err = c.tryAgainst(ctx, &f)
		}
		if err := c.update(&f); err != nil {
			return err
		}
	}
	for _, known := range c.Record.findings { // a draft has the replays of all variants
		f := *known
		if f.Run == OwnFolder {
			continue
		}
		if !f.shrunkInRun() && f.Scenario == nil { // their commands and requests say more
			f.LogLines = c.unusualLines(context.WithoutCancel(ctx), f)
		}
		if err := errors.Join(c.describe(&f), c.update(&f)); err != nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return nil //nolint:nilerr // the summary says that the hunt was interrupted
	}
	return err
}

// A visit is the examination of a finding as a lead or as a variant. It may get both.
type visit struct {
	finding *Finding
	leads   bool
}

// pending returns the findings that remain to be examined. The leads come first, since what they need
// decides which findings are only variants.
func (c *Core) pending(visited map[visit]bool) []visit {
	var leads, variants []visit
	for _, g := range c.Record.groups() {
		if g.lead.Class == anomaly.Documented {
			continue
		}
		if g.lead.Scenario == nil { // its own search has replayed it
			leads = append(leads, visit{g.lead, true})
		}
		for _, f := range g.variants {
			if !g.lead.hasCertainCause() && !f.shrunkInRun() {
				variants = append(variants, visit{f, false})
			}
		}
	}
	return slices.DeleteFunc(slices.Concat(leads, variants), func(v visit) bool {
		return visited[v] || v.finding.Examined || c.Replays <= 0
	})
}

// examineOne finds the best way to repeat a finding, and what it needs. A variant or an accepted
// finding gets this only if it proves to have a cause of its own.
func (c *Core) examineOne(ctx context.Context, f *Finding) error {
	if own, err := c.hasOwnCause(ctx, f); err != nil || !own {
		return err
	}
	if err := c.measureFirst(ctx, f); err != nil {
		return err
	}
	if c.Limits.Shrink > 0 && !f.shrunkInRun() && f.Crash == nil { // a crash state has no schedule
		for _, stage := range []func(context.Context, *Finding) error{c.shrink, c.raise, c.findNeeds} {
			if err := stage(ctx, f); err != nil {
				return err
			}
		}
	}
	f.Examined = true
	return nil
}

// hasOwnCause reports whether neither another finding nor an accepted one explains f. If one does,
// it tests whether f needs the faults that the other one lacks.
func (c *Core) hasOwnCause(ctx context.Context, f *Finding) (bool, error) {
	var extra []string
	if f.Signature.Bug != "" && c.Record.accepting(*f) != nil {
		return false, nil
	}
	if lead := c.Record.leadOf(*f); lead != nil && c.Record.accepting(*lead) == nil && lead.rate().hits() == 0 {
		err := c.measureFirst(ctx, f) // if it recurs, it shows the cause better
		return f.Replays.hits() > 0, err
	} else if lead != nil {
		extra = lacking(lead.Present, f.Present)
	} else if a := c.Record.accepting(*f); a != nil {
		extra = lacking(a.suffice(*f), f.Present)
	} else {
		return true, nil
	}
	if len(extra) == 0 || f.need(extra) != nil || f.Crash != nil {
		return false, nil
	}
	if err := c.measureFirst(ctx, f); err != nil || f.rate().hits() == 0 {
		return false, err
	}
	s, err := c.open(f.Best(), "")
	if err != nil {
		return false, err
	}
	answer, err := c.tryWithout(ctx, f, s.recipe(), Need{Faults: extra}, never)
	return answer == Necessary, err
}

// measure replays a run of a finding as often as the user has asked for.
func (c *Core) measure(ctx context.Context, f *Finding, run string) (Recurrence, error) {
	from, err := c.open(filepath.Join(f.Folder, run), "")
	if err != nil {
		return Recurrence{}, err
	}
	s := series{label: "in " + filepath.Join(filepath.Base(f.Folder), run)}
	s.done = func(r Recurrence) bool { return r.Tries >= c.Replays }
	if err := c.prepare(&s, from.recipe()); err != nil {
		return Recurrence{}, err
	}
	if err := c.replay(ctx, f, &s); err != nil {
		return Recurrence{}, err
	}
	return s.Recurrence, nil
}

// measureFirst sets f.Replays, unless that has been done.
func (c *Core) measureFirst(ctx context.Context, f *Finding) (err error) {
	if f.Replays.Tries == 0 && c.Replays > 0 {
		f.Replays, err = c.measure(ctx, f, firstRun)
	}
	return err
}

// shrink searches for a smaller run, and measures its rate. The finding stays as it is if there is none.
func (c *Core) shrink(ctx context.Context, f *Finding) error {
	if f.Replays.hits() == 0 || f.Rate.Tries > 0 {
		return nil
	}
	s, err := c.open(filepath.Join(f.Folder, firstRun), "")
	if err != nil {
		return err
	}
	s.Anomalies = slices.DeleteFunc(s.Anomalies, func(a rundir.Anomaly) bool { return a.Name != f.Anomaly })
	if len(s.Anomalies) == 0 {
		return nil
	}
	folder, err := c.Lab.Shrink(ctx, c.Runs(), s.Outcome, s.job, c.Limits.Shrink)
	if folder == "" {
		c.Say("found no smaller run with %s: %v", f.Anomaly, err)
		return ctx.Err()
	}
	o, found := f.occurrenceIn(folder)
	if !found {
		c.Say("the smaller run with %s has a documented cause or another form, so the first run stays", f.Anomaly)
		return os.RemoveAll(folder)
	}
	if err := c.move(folder, filepath.Join(f.Folder, smallerRun)); err != nil {
		return err
	}
	f.Shrunk = true
	f.narrow(o.Faults)
	rate, err := c.measure(ctx, f, smallerRun)
	if err == nil {
		f.prefer(smallerRun, rate)
	}
	return err
}

// occurrenceIn returns how a stored run shows the finding.
func (f Finding) occurrenceIn(folder string) (_ Occurrence, found bool) {
	run, err := rundir.Open(folder)
	if err != nil {
		return Occurrence{}, false
	}
	results, err := run.Results()
	if err != nil {
		return Occurrence{}, false
	}
	for _, o := range occurrences(results, folder) {
		unrecorded := o.Anomaly == f.Anomaly && o.Form == "" && o.Message == "" // by an older release
		if f.Is(o) || unrecorded {
			return o, true
		}
	}
	return Occurrence{}, false
}

// prefer makes a run with a measured rate the one that repeats the finding.
func (f *Finding) prefer(run string, rate Recurrence) {
	f.Run, f.Rate = run, rate
	f.Against = nil // those were replays of another run
}

// tryAgainst replays a finding on the version Options.Against, until its rate allows an answer.
func (c *Core) tryAgainst(ctx context.Context, f *Finding) (err error) {
	if c.Against == "" || f.Class == anomaly.Documented {
		return nil
	}
	if f.Crash != nil { // a fix may keep the server from ever leaving this folder
		c.Say("not replaying %s on %s, since its data are those of this version; hunt that one with --stage crashes",
			filepath.Base(f.Folder), c.Against)
		return nil
	}
	if err := c.measureFirst(ctx, f); err != nil {
		return err
	}
	if f.Against, err = c.against(ctx, f, f.measured(), f.rate(), f.Against); err != nil {
		return err
	}
	f.Variants = slices.Clone(f.Variants)
	for i, v := range f.Variants { // older releases have stored these
		if f.Variants[i].Against, err = c.against(ctx, f, f.Of(v), Recurrence{}, v.Against); err != nil {
			return err
		}
	}
	return nil
}

// against adds replays of a run on the version Options.Against to the earlier ones.
func (c *Core) against(
	ctx context.Context, f *Finding, run string, rate Recurrence, earlier map[string]Recurrence,
) (map[string]Recurrence, error) {
	from, err := c.open(run, c.Against)
	if err != nil {
		return earlier, err
	}
	s := series{Recurrence: earlier[c.Against], label: "on " + c.Against}
	s.done = func(r Recurrence) bool { return r.Tries >= max(1, c.Replays) && r.settled(rate) }
	s.With = maps.Clone(s.With)
	if s.Tries == 0 {
		s.With = map[string]int{}
		for _, name := range lacking([]string{f.Anomaly}, Undocumented(from.Results)) {
			s.With[name] = 0
		}
	}
	if err := c.prepare(&s, from.recipe().control()); err != nil {
		return earlier, err
	}
	err = c.replay(ctx, f, &s)
	all := map[string]Recurrence{}
	maps.Copy(all, earlier)
	if s.Tries > 0 {
		all[c.Against] = s.Recurrence
	}
	return all, err
}
