package search

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/internal/verdict"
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

func (g group) members() []*Finding { return append([]*Finding{g.lead}, g.variants...) }

// groups returns the causes, those that need the fewest faults first.
func (r *Record) groups() (all []group) {
	sorted := slices.Clone(r.findings)
	slices.SortStableFunc(sorted, func(a, b *Finding) int {
		return cmp.Or(
			trueFirst(!a.Allowed, !b.Allowed),
			trueFirst(a.OnRealDisks(), b.OnRealDisks()),
			trueFirst(a.Guarantee != "", b.Guarantee != ""),
			trueFirst(a.Signature.Operation == "", b.Signature.Operation == ""),
			trueFirst(a.shrunkInRun(), b.shrunkInRun()),
			cmp.Compare(len(harsh(a.Present)), len(harsh(b.Present))),
			trueFirst(a.rate().hits() > 0, b.rate().hits() > 0),
			trueFirst(a.Examined, b.Examined),
		)
	})
	for _, f := range sorted {
		if i := r.explaining(all, *f); i >= 0 {
			all[i].variants = append(all[i].variants, f)
		} else {
			all = append(all, group{lead: f})
		}
	}
	return all
}

// explaining returns the group that explains f with the most of its faults, or -1. Unless its cause is certain,
// an accepted finding explains no other that is not accepted.
func (r *Record) explaining(groups []group, f Finding) int {
	for i, g := range slices.Backward(groups) {
		if !g.lead.explains(f) {
			continue
		}
		if g.lead.hasCertainCause() || r.accepting(*g.lead) == nil || r.accepting(f) != nil {
			return i
		}
	}
	return -1
}

// hasCertainCause reports whether the cause is a known bug, a design limitation, or a bug that a scenario has proved.
func (f Finding) hasCertainCause() bool {
	return f.Signature.Bug != "" || f.Signature.Limitation != "" || f.Guarantee != ""
}

// has reports whether a group needs no run with this occurrence.
func (g group) has(o Occurrence) bool {
	switch lead := g.lead; {
	case lead.Signature.Limitation != "":
		return o.Allowed || !lead.Allowed
	case lead.Guarantee != "":
		return true
	case lead.Signature.Bug != "" && len(g.variants) >= variantsMax: // Finding.Forms lists the others
		return true
	case o.Trigger != "" && !strings.Contains(o.Trigger, ": ") && lead.shrunkInRun(): // its commands were not shrunk
		return true
	}
	full := len(g.variants) >= variantsMax || g.lead.Signature.Bug != ""
	return slices.ContainsFunc(g.members(), func(f *Finding) bool {
		own, other := harsh(f.Present), harsh(o.Faults)
		if f.shrunkInRun() { // only fewer faults would tell more
			return f.Is(o) && len(other) >= len(own)
		}
		return f.Is(o) && (full || slices.Equal(own, other))
	})
}

// accompaniedBy reports whether an anomaly has come with a run of the group, and does so again in a case.
func (g group) accompaniedBy(o Occurrence, c Case) bool {
	return o.class() == anomaly.Bug && slices.ContainsFunc(g.members(), func(f *Finding) bool {
		return slices.Contains(f.Companions, o.Anomaly) && slices.ContainsFunc(c.Shown, f.Is)
	})
}

// novel returns the occurrences for which the run of a case is worth keeping, each with its companions. These are
// one new variant for each group, and each occurrence that no group explains.
//
// Of the unexplained bugs that only their symptom identifies, the most serious one is kept, and the others
// become its companions. But an accepted finding has only those companions that its entry lists.
func (r *Record) novel(c Case) (all []Occurrence, companions map[int][]string) {
	groups := r.groups()
	varied := map[int]bool{} // the groups that get a variant
	host := -1               // the position in all of the occurrence that gets the companions
	companions = map[int][]string{}
	for _, o := range c.Shown {
		f := o.Observed()
		i := r.explaining(groups, f)
		onlySymptom := !f.hasCertainCause() && o.Trigger == ""
		switch {
		case i >= 0 && (varied[i] && o.Trigger == "" || groups[i].has(o)):
			continue
		case i >= 0:
			varied[i] = true
		case !onlySymptom:
			groups = append(groups, group{lead: &f})
		case slices.ContainsFunc(groups, func(g group) bool { return g.accompaniedBy(o, c) }):
			continue
		case host >= 0 && r.tolerates(all[host], o):
			companions[host] = append(companions[host], o.Anomaly)
			continue
		case host < 0:
			host = len(all)
		}
		all = append(all, o)
	}
	return all, companions
}

// tolerates reports whether a new finding can have a companion, and still be accepted if it is without it.
func (r *Record) tolerates(host, companion Occurrence) bool {
	entry := r.accepting(host.Observed())
	return entry == nil || entry.lists(companion.Anomaly)
}

// A Novelty says what the run of a case would add to the findings.
type Novelty int

const (
	// Familiar means that a finding has each of its anomalies already, perhaps after other faults.
	Familiar Novelty = iota
	// NewForm means that it would become a variant with another anomaly or form.
	NewForm
	// NewCause means that it would become a finding.
	NewCause
)

// Novelty says what the run of a case would add to the findings.
func (r *Record) Novelty(c Case) Novelty {
	most, groups := Familiar, r.groups()
	novel, _ := r.novel(c)
	for _, o := range novel {
		i := r.explaining(groups, o.Observed())
		if i < 0 {
			return NewCause
		}
		if !slices.ContainsFunc(groups[i].members(), func(f *Finding) bool { return f.Is(o) }) {
			most = NewForm
		}
	}
	return most
}

// Bugs counts the causes that are bugs, known or not, and that are not accepted.
func (r *Record) Bugs() (n int) {
	for _, g := range r.groups() {
		if g.lead.Class != anomaly.Documented && r.acceptingGroup(g) == nil {
			n++
		}
	}
	return n
}

// leadOf returns the finding whose variant f is, or nil.
func (r *Record) leadOf(f Finding) *Finding {
	same := func(v *Finding) bool { return v.Folder == f.Folder }
	for _, g := range r.groups() {
		if slices.ContainsFunc(g.variants, same) {
			return g.lead
		}
	}
	return nil
}

// variantsOf returns the variants of the group that f leads.
func (r *Record) variantsOf(f Finding) []*Finding {
	for _, g := range r.groups() {
		if g.lead.Folder == f.Folder {
			return g.variants
		}
	}
	return nil
}

// present returns a group as the summary shows it.
func (r *Record) present(g group, dir string) Finding {
	f := *g.lead
	f.Status = StatusNew
	if f.Class == anomaly.KnownBug {
		f.Status = StatusKnown
	}
	if a := r.acceptingGroup(g); a != nil {
		f.Status, f.Note = StatusAccepted, a.Note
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
			Anomaly: v.Anomaly, Explain: v.Explain, Folder: Relative(f.Folder, v.Best()), After: v.After,
			Untested: WithoutImplied(harsh(lacking(f.Present, v.Present))), Against: decide(v.Against, v.rate()),
		})
	}
	f.LogLines, f.ValidRuns = r.baseline.unseen(f.LogLines), r.baseline.runs
	f.Folder = filepath.Join(dir, f.Folder)
	return f
}

// Relative returns the path from one folder to another.
func Relative(from, to string) string {
	from, _ = filepath.Abs(from)
	to, _ = filepath.Abs(to)
	path, _ := filepath.Rel(from, to) // both are absolute
	return path
}

// Announce returns the line of progress for a finding that a case has just added.
func (r *Record) Announce(f Finding) string {
	what := verdict.ClassNoun(f.Class, r.Test.Client != "")
	if lead := r.leadOf(f); lead != nil {
		what = "variant of " + filepath.Base(lead.Folder)
	} else if variants := r.variantsOf(f); len(variants) > 0 {
		what = "simpler run of " + filepath.Base(variants[0].Folder)
	} else if r.accepting(f) != nil {
		what = "accepted " + what
	}
	text := f.Explain
	if f.Scenario != nil {
		text = f.Scenario.Text
	}
	return fmt.Sprintf("%s, %s: %s", what, filepath.Base(f.Folder), text)
}
