package search

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/engine/findings"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/search/reduce"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/internal/facts/traits"
)

// needOf returns the result of the replays without some faults or settings, or nil.
func needOf(f *Finding, names []string) *findings.Need {
	for _, n := range f.Needs {
		if slices.Equal(n.Names(), names) {
			return &n
		}
	}
	return nil
}

// findNeeds replays a finding without each kind of its faults, and without its settings. All replays
// start from the same run, since only its rate is known.
func (c *Core) findNeeds(ctx context.Context, f *Finding) error {
	if f.BestRate().Hits() == 0 {
		return nil
	}
	s, err := c.open(f.Measured(), "")
	if err != nil {
		return err
	}
	late := after(c.Limits.Shrink)
	if err := c.findFaults(ctx, f, s.recipe(), late); err != nil {
		return err
	}
	return c.findSettings(ctx, f, s.recipe(), c.chosenSettings(s.job), late)
}

func (c *Core) findFaults(ctx context.Context, f *Finding, r recipe, late func() bool) error {
	kinds := KindsOf(r.plan.Steps)
	// A harsh kind comes before those that it implies, and mild kinds come last.
	weight := func(kind string) int { return len(findings.Harsh(findings.WithImplied(kind))) }
	slices.SortStableFunc(kinds, func(a, b string) int { return cmp.Compare(weight(b), weight(a)) })
	var spare, needed []string
	for _, kind := range kinds {
		if !slices.Contains(f.Present, kind) { // a run without it has shown the finding
			spare = append(spare, kind)
			continue
		}
		if slices.Contains(findings.WithImplied(needed...), kind) {
			continue
		}
		answer, err := c.tryWithout(ctx, f, r, findings.Need{Faults: []string{kind}}, late)
		if err != nil {
			return err
		}
		switch answer {
		case findings.Necessary:
			needed = append(needed, kind)
		case findings.Unnecessary:
			spare = append(spare, kind)
		}
	}
	if len(spare) < 2 || len(lists.Lacking(spare, f.Present)) == len(f.Present) {
		return nil
	}
	_, err := c.tryWithout(ctx, f, r, findings.Need{Faults: spare}, late) // one may have stood in for another
	return err
}

// chosenSettings returns the options of a job that the hunt has moved from their defaults.
func (c *Core) chosenSettings(j job.Job) (all []string) {
	t := j.Test()
	for _, o := range j.Options() {
		value, set := t.Options[o.Name]
		_, fixed := c.Subject.Test.Options[o.Name]
		if plan, _ := j.Plan(); len(plan.Rounds) > 0 && value == o.Rounds {
			continue
		}
		if set && !fixed && o.Name != "level" && value != cmp.Or(o.For[t.Workload], o.Default) {
			all = append(all, o.Name+"="+value)
		}
	}
	if idle := t.Options[spec.IdleOption]; idle != c.Subject.Test.Options[spec.IdleOption] && idle != "" {
		all = append(all, spec.IdleOption+"="+idle)
	}
	return all
}

// findSettings tries the defaults of several settings at once, since a finding needs few of them.
// If it then does not show, findSettings tries each half.
func (c *Core) findSettings(ctx context.Context, f *Finding, r recipe, settings []string, late func() bool) (err error) {
	reduce.Halves(settings, func(some []string) bool {
		answer := ""
		if err == nil {
			answer, err = c.tryWithout(ctx, f, r, findings.Need{Settings: some}, late)
		}
		return err != nil || answer == findings.Unnecessary || late()
	})
	return err
}

// tryWithout replays a recipe without the faults and settings of n, adds the result to the finding,
// and returns its answer.
func (c *Core) tryWithout(ctx context.Context, f *Finding, r recipe, n findings.Need, late func() bool) (string, error) {
	if earlier := needOf(f, n.Names()); earlier != nil {
		return earlier.Answer, nil
	}
	rate := f.BestRate()
	s := series{label: "without " + phrase.List(n.Names())}
	if len(n.Settings) > 2 {
		s.label = "without " + phrase.Plural(len(n.Settings), "setting")
	}
	s.done = func(r findings.Recurrence) bool { return late() || r.Tries > 0 && r.Settled(rate) }
	if refused := c.prepare(&s, r.without(n).control()); refused == nil { // the other settings may need these
		if err := c.replay(ctx, f, &s); err != nil {
			return "", err
		}
	}
	n.Answer, n.Replays = findings.Undecided, s.Recurrence
	present := f.Present
	if s.Absent(rate) {
		n.Answer = findings.Necessary
	} else if s.Hits() > 0 {
		n.Answer = findings.Unnecessary
		if len(lists.Lacking(present, s.faults)) == 0 {
			present = s.faults
		}
	}
	f.Needs = append(slices.Clone(f.Needs), n)
	f.Narrow(present)
	return n.Answer, nil
}

// without returns a recipe without the faults and settings of n. A torn write becomes a plain power
// cut, and a power cut or an erasure becomes a kill, unless these must go too.
func (r recipe) without(n findings.Need) recipe {
	r.test = r.test.Clone()
	for _, setting := range n.Settings {
		name, _, _ := strings.Cut(setting, "=")
		delete(r.test.Options, name)
		r.test.Options[spec.VaryOption] = "false"
	}
	r.plan.Steps = slices.Clone(r.plan.Steps)
	var gone []string
	for i := range r.plan.Steps {
		s := &r.plan.Steps[i]
		kinds := findings.WithImplied(KindOf(s.Spec().String()))
		goes := func(kind string) bool { return slices.Contains(kinds, kind) && slices.Contains(n.Faults, kind) }
		switch {
		case goes(findings.CrashKind):
			gone = append(gone, s.ID)
		case goes(findings.PowerCutKind):
			s.Fault, s.Arg, s.Opts = Kill, s.Opts["on"], nil
		case goes(findings.TornKind):
			s.Arg = string(cluster.LoseUnsynced)
		case goes(s.Fault) && traits.Of(s.Fault).Has(traits.Erases):
			s.Fault, s.Opts = Kill, nil
		case slices.ContainsFunc(kinds, goes):
			gone = append(gone, s.ID)
		}
	}
	r.plan = r.plan.Without(gone...)
	return r
}
