package hunt

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"time"
)

// The journal has a Finding for each run that may show a cause of its own. This file groups them.
// The groups follow from the journal alone, so they change as replays show which faults each needs.

// variantsMax is the number of variants up to which a group keeps runs that differ only in their
// faults. Each costs some replays.
const variantsMax = 3

// A Variant is another run that the cause of a finding can explain. It has another anomaly with the
// same symptom, another form, or more faults.
type Variant struct {
	Anomaly string `json:"anomaly,omitempty"`
	Explain string `json:"explain"`
	// Folder is the run's folder, relative to that of the finding.
	Folder string        `json:"folder"`
	After  time.Duration `json:"after_ns"`
	// Untested lists the kinds of its faults that the finding lacks, and that it may need.
	Untested []string              `json:"untested,omitempty"`
	Against  map[string]Recurrence `json:"against,omitempty"`
}

// Of returns the folder of one of the finding's variants.
func (f Finding) Of(v Variant) string { return filepath.Join(f.Folder, v.Folder) }

// A group is one cause: the finding that shows it with the fewest faults, and its variants.
type group struct {
	lead     *Finding
	variants []*Finding
}

// groups returns the causes, those that need the fewest faults first.
func (k *knowledge) groups() (all []group) {
	sorted := slices.Clone(k.findings)
	slices.SortStableFunc(sorted, func(a, b *Finding) int {
		return cmp.Or(
			trueFirst(a.shrunkInRun(), b.shrunkInRun()),
			cmp.Compare(len(harsh(a.Present)), len(harsh(b.Present))),
			trueFirst(a.rate().hits() > 0, b.rate().hits() > 0),
			trueFirst(a.Examined, b.Examined),
		)
	})
	for _, f := range sorted {
		if i := k.explaining(all, *f); i >= 0 {
			all[i].variants = append(all[i].variants, f)
		} else {
			all = append(all, group{lead: f})
		}
	}
	return all
}

// explaining returns the group that explains f with the most of its faults, or -1. An accepted
// finding explains no other that is not accepted, unless it is a program's proven mistake.
func (k *knowledge) explaining(groups []group, f Finding) int {
	for i, g := range slices.Backward(groups) {
		if !g.lead.explains(f) {
			continue
		}
		if g.lead.Guarantee != "" || k.accepting(*g.lead) == nil || k.accepting(f) != nil {
			return i
		}
	}
	return -1
}

// has reports whether a group needs no run with this occurrence.
func (g group) has(o occurrence) bool {
	if g.lead.shrunkInRun() { // only fewer faults would tell more
		return o.Trigger != g.lead.Signature.Trigger || len(harsh(o.Faults)) >= len(harsh(g.lead.Present))
	}
	full := len(g.variants) >= variantsMax || g.lead.Guarantee != ""
	alike := func(f *Finding) bool {
		return f.is(o) && (full || slices.Equal(harsh(f.Present), harsh(o.Faults)))
	}
	return alike(g.lead) || slices.ContainsFunc(g.variants, alike)
}

// accompanies reports whether an anomaly has come with a finding's first run, and does so again.
// Mostly it is a consequence. If it shows alone, it becomes a finding.
func (k *knowledge) accompanies(name string, t trial) bool {
	return slices.ContainsFunc(k.findings, func(f *Finding) bool {
		return slices.Contains(f.With, name) && slices.ContainsFunc(t.Shown, f.is)
	})
}

// novel returns the occurrences for which a run is worth keeping: the most serious one that no
// group explains, each with a new trigger, and one new variant for each group.
func (k *knowledge) novel(t trial) (all []occurrence) {
	groups := k.groups()
	taken := map[int]bool{} // by group
	for _, o := range t.Shown {
		i := k.explaining(groups, o.observed())
		if i < 0 && o.Trigger != "" {
			all = append(all, o)
			continue
		}
		if taken[i] || i >= 0 && groups[i].has(o) || k.accompanies(o.Anomaly, t) {
			continue
		}
		taken[i] = true
		all = append(all, o)
	}
	return all
}

// unaccepted counts the causes that are not accepted.
func (k *knowledge) unaccepted() (n int) {
	for _, g := range k.groups() {
		if k.accepting(*g.lead) == nil {
			n++
		}
	}
	return n
}

// leadOf returns the finding whose variant f is, or nil.
func (k *knowledge) leadOf(f Finding) *Finding {
	same := func(v *Finding) bool { return v.Folder == f.Folder }
	for _, g := range k.groups() {
		if slices.ContainsFunc(g.variants, same) {
			return g.lead
		}
	}
	return nil
}

// variantsOf returns the variants of the group that f leads.
func (k *knowledge) variantsOf(f Finding) []*Finding {
	for _, g := range k.groups() {
		if g.lead.Folder == f.Folder {
			return g.variants
		}
	}
	return nil
}

// grouped returns one finding for each cause: first the new ones, then those that fit a known bug,
// then the accepted ones. dir is the hunt's folder.
func (k *knowledge) grouped(dir string) []Finding {
	groups := k.groups()
	all := make([]Finding, len(groups))
	for i, g := range groups {
		all[i] = k.present(g, dir)
	}
	for _, t := range k.runs {
		counted := map[int]bool{}
		for _, o := range t.Shown {
			if i := k.explaining(groups, o.observed()); i >= 0 && !counted[i] {
				counted[i] = true
				all[i].Runs++
			}
		}
	}
	for i := range all {
		all[i].Runs = max(all[i].Runs, 1)
	}
	position := func(f Finding) int {
		return slices.IndexFunc(k.findings, func(o *Finding) bool { return filepath.Join(dir, o.Folder) == f.Folder })
	}
	slices.SortFunc(all, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(position(a), position(b)))
	})
	return all
}

// The values of Finding.Status, in the order in which findings are listed.
const (
	statusNew      = "new"
	statusKnown    = "known"
	statusAccepted = "accepted"
)

func (f Finding) rank() int {
	return slices.Index([]string{statusNew, statusKnown, statusAccepted}, f.Status)
}

// present returns a group as the summary shows it.
func (k *knowledge) present(g group, dir string) Finding {
	f := *g.lead
	f.Status = statusNew
	if len(f.Known) > 0 && !f.KnownWith {
		f.Status = statusKnown
	}
	if a := k.accepting(f); a != nil {
		f.Status, f.Note = statusAccepted, a.Note
	}
	f.Against = decide(f.Against, f.rate())
	f.Variants = slices.Clone(f.Variants) // older releases have stored these, without replays
	for i, v := range f.Variants {
		f.Variants[i].Against = decide(v.Against, Recurrence{})
	}
	shown := []*Finding{g.lead}
	for _, v := range g.variants {
		f.After = min(f.After, v.After)
		repeats := func(o *Finding) bool { // as in the hunts of several shards
			return o.Anomaly == v.Anomaly && o.Form == v.Form && slices.Equal(harsh(o.Present), harsh(v.Present))
		}
		if len(v.Against) == 0 && slices.ContainsFunc(shown, repeats) {
			continue
		}
		shown = append(shown, v)
		f.Variants = append(f.Variants, Variant{
			Anomaly: v.Anomaly, Explain: v.Explain, Folder: relative(f.Folder, v.Best()), After: v.After,
			Untested: withoutImplied(harsh(lacking(f.Present, v.Present))), Against: decide(v.Against, v.rate()),
		})
	}
	f.LogLines, f.ValidRuns = k.baseline.unseen(f.LogLines), k.baseline.runs
	f.Folder = filepath.Join(dir, f.Folder)
	return f
}

// relative returns the path from one folder to another.
func relative(from, to string) string {
	from, _ = filepath.Abs(from)
	to, _ = filepath.Abs(to)
	path, _ := filepath.Rel(from, to) // both are absolute
	return path
}

// announce returns the line for a finding that a run has just added.
func (k *knowledge) announce(f Finding) string {
	what := "finding"
	if lead := k.leadOf(f); lead != nil {
		what = "variant of " + filepath.Base(lead.Folder)
	} else if k.accepting(f) != nil {
		what = "accepted finding"
	}
	return fmt.Sprintf("%s, %s: %s", what, filepath.Base(f.Folder), f.Explain)
}
