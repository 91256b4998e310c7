package reports

import (
	"slices"

	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// A qualification says what the verdict of a run does not cover.
type qualification struct {
	text string
	// listed is set for a warning or a note, which the terminal shows as an item of a list.
	listed bool
}

// qualifications returns the untested situations, the losses that the run has allowed, and its warnings and notes.
func (x report) qualifications() []qualification {
	r := x.whole.r
	all := []qualification{{text: labelled("Not exercised: ", notExercised(r))}, {text: x.ofAny(allowedLosses)}, {text: beyondPromise(r)}}
	for _, w := range r.Warnings {
		all = append(all, qualification{"warning: " + w, true})
	}
	for _, n := range r.Notes {
		all = append(all, qualification{"note: " + n, true})
	}
	return slices.DeleteFunc(all, func(q qualification) bool { return q.text == "" })
}

// Reservations returns what the text of a valid run says against trusting its verdict too far, for the log of a
// Go test. Each is one line without control characters.
func Reservations(s Source) []string {
	x := newReport(s)
	r, lead := x.whole.r, x.lead()
	_, doubt := keptWords(r)
	all := []string{doubt, verdict.Caveat(r), labelled("outage: ", outageWords(r))}
	if r.Overloaded() {
		all = append(all, overloadWords(r))
	}
	if r.Porcupine != nil && len(r.Porcupine.Disagreed) > 0 {
		all = append(all, r.Porcupine.String())
	}
	for _, q := range x.qualifications() {
		all = append(all, q.text)
	}
	for _, f := range reading(lead.r, lead.History) {
		all = append(all, f.Name+": "+f.Value)
	}
	all = slices.DeleteFunc(all, func(text string) bool { return text == "" })
	for i := range all {
		all[i] = plain.Clean(all[i])
	}
	return all
}
