package search

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/internal/facts/guarantee"
)

// KnownFile has an entry for each finding of a hunt, in the format that ReadAccepted reads.
const KnownFile = "known.yaml"

// KnownFormat is the format of its entries. Each has its own number, since users copy them into other files.
const KnownFormat = 2

// KnownEntries returns the content of KnownFile. It accepts all findings, and nothing else.
func (r *Record) KnownEntries() []byte {
	lines := []string{"# The findings of this hunt. Copy those that you accept into the file for `faultline hunt --known`."}
	var written []Accepted
	for _, g := range r.groups() {
		for _, a := range r.entriesFor(g) {
			if !slices.ContainsFunc(written, func(other Accepted) bool { return reflect.DeepEqual(a, other) }) {
				written = append(written, a)
				lines = append(lines, a.lines()...)
			}
		}
	}
	if len(written) == 0 {
		lines = append(lines, "[]")
	}
	return []byte(strings.Join(lines, "\n") + "\n")
}

// entriesFor returns the entries that accept a group. One with several triggers needs an entry for each.
func (r *Record) entriesFor(g group) (all []Accepted) {
	lead := g.lead
	a := Accepted{Format: KnownFormat, Signature: lead.Signature, Guarantee: lead.Guarantee}
	a.Note = lead.Title() + " in " + r.Subject()
	if needs := guarantee.LimitationNamed(lead.Signature.Limitation).Needs; needs != "" {
		a.Note += ", after " + needs
	}
	if old := r.acceptingGroup(g); old != nil && old.Note != ignoredNote {
		a.Note = cmp.Or(old.Note, a.Note)
	}
	if lead.hasCertainCause() {
		return []Accepted{a}
	}
	needsNoFault := len(harsh(a.Faults)) == 0 && a.Trigger == "" && a.Message == ""
	for _, f := range g.members() {
		for _, name := range f.Companions {
			a.With = append(a.With, lacking(a.With, []string{anomaly.Symptom(name)})...)
		}
		if needsNoFault { // or else it would accept this symptom wherever it shows
			a.Anomalies = append(a.Anomalies, lacking(a.Anomalies, []string{f.Anomaly})...)
		}
	}
	for _, f := range g.members() {
		a.Trigger = f.Signature.Trigger
		if f == lead || f.shrunkInRun() {
			all = append(all, a)
		}
		if f.Signature.Symptom != a.Symptom {
			other := a
			other.Symptom = f.Signature.Symptom
			all = append(all, other)
		}
	}
	return all
}

// lines returns the entry as YAML. A known bug and a design limitation need only their names, but programs
// that read the file expect a symptom and faults in each entry.
func (a Accepted) lines() []string {
	lines := []string{"- symptom: " + strconv.Quote(a.Symptom)}
	text := func(name, value string) {
		if value != "" {
			lines = append(lines, fmt.Sprintf("  %s: %s", name, strconv.Quote(value)))
		}
	}
	list := func(name string, values []string) {
		var quoted []string
		for _, value := range values {
			quoted = append(quoted, strconv.Quote(value))
		}
		if len(values) > 0 || name == "faults" {
			lines = append(lines, fmt.Sprintf("  %s: [%s]", name, strings.Join(quoted, ", ")))
		}
	}
	list("faults", a.Faults)
	text("bug", a.Bug)
	text("limitation", a.Limitation)
	text("message", a.Message)
	text("trigger", a.Trigger)
	text("guarantee", a.Guarantee)
	text("operation", a.Operation)
	list("anomalies", a.Anomalies)
	list("with", a.With)
	text("note", a.Note)
	return append(lines, fmt.Sprint("  format: ", a.Format))
}
