package search

import (
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/facts/anomaly"
)

// Accepted is an entry in a file of accepted findings. It accepts one cause.
type Accepted struct {
	Signature

	// Format is below KnownFormat for an older entry, which accepts every companion.
	Format int `json:"format,omitempty"`
	// Anomalies, if any, are the only ones of the symptom that are accepted.
	Anomalies []string `json:"anomalies,omitempty"`
	// With lists the symptoms that may accompany the finding in its runs.
	With []string `json:"with,omitempty"`
	// Guarantee names the guarantee that a bug of a client program may break.
	Guarantee string `json:"guarantee,omitempty"`
	Note      string `json:"note,omitempty"`
}

// suffice returns the kinds of faults that f may need, and still be accepted.
func (a Accepted) suffice(f Finding) []string {
	mildOnes := lacking(harsh(f.Present), f.Present)
	return slices.Concat(WithImplied(a.Faults...), mildOnes)
}

func (a Accepted) accepts(f Finding) bool {
	own := f.Signature
	switch {
	case a.Bug != "":
		return a.Bug == own.Bug
	case a.Limitation != "" || own.Limitation != "": // no limitation stands for a bug with its symptom
		return a.Limitation == own.Limitation
	case a.Guarantee != "" && f.Guarantee != "" && a.Format >= KnownFormat:
		return a.Operation == own.Operation && f.sameDamage(a.Symptom, a.Guarantee)
	case a.Symptom != own.Symptom, a.Guarantee != f.Guarantee:
		return false
	case slices.ContainsFunc(f.Companions, func(name string) bool { return !a.lists(name) }):
		return false
	case a.Trigger != "" || own.Trigger != "": // it has one cause, whatever the faults were
		return a.Trigger == own.Trigger || refines(a.Trigger, own.Trigger)
	case len(a.Anomalies) > 0 && !slices.Contains(a.Anomalies, f.Anomaly):
		return false
	case a.Message == "" && own.Message != "": // or else one entry would accept every crash
		return false
	case a.Format >= KnownFormat && f.mayNeedCrash(WithImplied(a.Faults...)):
		return false
	}
	return strings.Contains(own.Message, a.Message) && f.couldFollow(a.Faults, a.suffice(f))
}

// lists reports whether the entry accepts an anomaly as a companion of its finding.
func (a Accepted) lists(name string) bool {
	symptom := anomaly.Symptom(name)
	return a.Format < KnownFormat || symptom == a.Symptom || slices.Contains(a.With, symptom)
}

// ignoredNote is the note of a known bug that no entry accepts, but the flag does.
const ignoredNote = "--ignore-known-bugs accepts it."

// accepting returns the entry that accepts f with the most of its faults, or nil.
func (r *Record) accepting(f Finding) (best *Accepted) {
	for i, a := range r.accepted {
		if a.accepts(f) && (best == nil || len(a.suffice(f)) > len(best.suffice(f))) {
			best = &r.accepted[i]
		}
	}
	if best == nil && r.ignoreKnownBugs && f.Signature.Bug != "" {
		return &Accepted{Signature: f.Signature, Note: ignoredNote}
	}
	return best
}

// Accepts reports whether the user has accepted the cause of an occurrence.
func (r *Record) Accepts(o Occurrence) bool { return r.accepting(o.Observed()) != nil }

// acceptingGroup returns the entry that accepts a cause, or nil. An entry that was written before a bug became
// known may describe any of its forms.
func (r *Record) acceptingGroup(g group) *Accepted {
	for _, f := range g.members() {
		if a := r.accepting(*f); a != nil || g.lead.Signature.Bug == "" {
			return a
		}
	}
	return nil
}

// Unseen returns the entries that accept no finding.
func (r *Record) Unseen() (all []Accepted) {
	for _, a := range r.accepted {
		if !slices.ContainsFunc(r.findings, func(f *Finding) bool { return a.accepts(*f) }) {
			all = append(all, a)
		}
	}
	return all
}
