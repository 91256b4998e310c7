package search

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/spec"
)

// A Need is the result of replays without some kinds of faults, or with some settings at their
// defaults. If several are Necessary, the finding needs at least one of them.
type Need struct {
	Faults   []string `json:"faults,omitempty"`
	Settings []string `json:"settings,omitempty"` // as name=value
	// Answer is Necessary, Unnecessary or Undecided.
	Answer  string     `json:"answer"`
	Replays Recurrence `json:"replays"`
}

func (n Need) names() []string { return slices.Concat(n.Faults, n.Settings) }

// need returns the result of the replays without some faults or settings, or nil.
func (f Finding) need(names []string) *Need {
	for _, n := range f.Needs {
		if slices.Equal(n.names(), names) {
			return &n
		}
	}
	return nil
}

// findNeeds replays a finding without each kind of its faults, and without its settings. All replays
// start from the same run, since only its rate is known.
func (c *Core) findNeeds(ctx context.Context, f *Finding) error {
	if f.rate().hits() == 0 {
		return nil
	}
	s, err := c.open(f.measured(), "")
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
	weight := func(kind string) int { return len(harsh(WithImplied(kind))) }
	slices.SortStableFunc(kinds, func(a, b string) int { return cmp.Compare(weight(b), weight(a)) })
	var spare, needed []string
	for _, kind := range kinds {
		if !slices.Contains(f.Present, kind) { // a run without it has shown the finding
			spare = append(spare, kind)
			continue
		}
		if slices.Contains(WithImplied(needed...), kind) {
			continue
		}
		answer, err := c.tryWithout(ctx, f, r, Need{Faults: []string{kind}}, late)
		if err != nil {
			return err
		}
		switch answer {
		case Necessary:
			needed = append(needed, kind)
		case Unnecessary:
			spare = append(spare, kind)
		}
	}
	if len(spare) < 2 || len(lacking(spare, f.Present)) == len(f.Present) {
		return nil
	}
	_, err := c.tryWithout(ctx, f, r, Need{Faults: spare}, late) // one may have stood in for another
	return err
}

// chosenSettings returns the options of a job that the hunt has moved from their defaults.
func (c *Core) chosenSettings(j job.Job) (all []string) {
	t := j.Test()
	for _, o := range j.Options() {
		value, set := t.Options[o.Name]
		_, fixed := c.Subject.Test.Options[o.Name]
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
func (c *Core) findSettings(ctx context.Context, f *Finding, r recipe, settings []string, late func() bool) error {
	if len(settings) == 0 {
		return nil
	}
	answer, err := c.tryWithout(ctx, f, r, Need{Settings: settings}, late)
	if err != nil || answer == Unnecessary || len(settings) == 1 || late() {
		return err
	}
	half := len(settings) / 2
	if err := c.findSettings(ctx, f, r, settings[:half], late); err != nil {
		return err
	}
	return c.findSettings(ctx, f, r, settings[half:], late)
}

// tryWithout replays a recipe without the faults and settings of n, adds the result to the finding,
// and returns its answer.
func (c *Core) tryWithout(ctx context.Context, f *Finding, r recipe, n Need, late func() bool) (string, error) {
	if earlier := f.need(n.names()); earlier != nil {
		return earlier.Answer, nil
	}
	rate := f.rate()
	s := series{label: "without " + phrase.List(n.names())}
	if len(n.Settings) > 2 {
		s.label = "without " + phrase.Plural(len(n.Settings), "setting")
	}
	s.done = func(r Recurrence) bool { return late() || r.Tries > 0 && r.settled(rate) }
	if refused := c.prepare(&s, r.without(n).control()); refused == nil { // the other settings may need these
		if err := c.replay(ctx, f, &s); err != nil {
			return "", err
		}
	}
	n.Answer, n.Replays = Undecided, s.Recurrence
	present := f.Present
	if s.absent(rate) {
		n.Answer = Necessary
	} else if s.hits() > 0 {
		n.Answer = Unnecessary
		if len(lacking(present, s.faults)) == 0 {
			present = s.faults
		}
	}
	f.Needs = append(slices.Clone(f.Needs), n)
	f.narrow(present)
	return n.Answer, nil
}

// without returns a recipe without the faults and settings of n. A torn write becomes a plain power
// cut, and a power cut becomes a kill, unless these must go too.
func (r recipe) without(n Need) recipe {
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
		kinds := WithImplied(KindOf(s.Spec().String()))
		goes := func(kind string) bool { return slices.Contains(kinds, kind) && slices.Contains(n.Faults, kind) }
		switch {
		case goes(CrashKind):
			gone = append(gone, s.ID)
		case goes(powerCutKind):
			s.Fault, s.Arg, s.Opts = Kill, s.Opts["on"], nil
		case goes(tornKind):
			s.Arg = string(cluster.LoseUnsynced)
		case slices.ContainsFunc(kinds, goes):
			gone = append(gone, s.ID)
		}
	}
	r.plan = r.plan.Without(gone...)
	return r
}

// Necessities returns sentences on the faults and settings that the finding needs.
func (f Finding) Necessities() (lines []string) {
	var necessary, answered, unnecessary, undecided []string
	if len(f.Present) == 0 && f.Guarantee == "" {
		lines = append(lines, "It has shown before any fault, or without one.")
	}
	for _, n := range f.Needs {
		if n.Answer == Unnecessary {
			unnecessary = append(unnecessary, lacking(unnecessary, n.names())...)
		}
		if n.Answer != Necessary {
			continue
		}
		answered = append(answered, n.names()...)
		if !slices.ContainsFunc(f.Needs, n.refinedBy) {
			what := strings.Join(n.names(), " or ")
			necessary = append(necessary, fmt.Sprintf("%s (%v without)", what, n.Replays))
		}
	}
	for _, n := range f.Needs {
		if n.Answer == Undecided {
			undecided = append(undecided, lacking(slices.Concat(answered, unnecessary, undecided), n.names())...)
		}
	}
	for _, part := range []struct {
		label string
		names []string
	}{{"Necessary", necessary}, {"Not necessary", unnecessary}, {"Undecided", undecided}} {
		if len(part.names) > 0 {
			lines = append(lines, part.label+": "+strings.Join(part.names, ", ")+".")
		}
	}
	return lines
}

// refinedBy reports whether a part of n has proved necessary by itself.
func (n Need) refinedBy(part Need) bool {
	within := len(lacking(n.names(), part.names())) == 0
	return part.Answer == Necessary && within && len(part.names()) < len(n.names())
}
