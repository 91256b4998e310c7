package findings

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/lists"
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

// Names returns the faults and settings that the replays have lacked.
func (n Need) Names() []string { return slices.Concat(n.Faults, n.Settings) }

// Necessities returns sentences on the faults and settings that the finding needs.
func (f Finding) Necessities() (lines []string) {
	var necessary, answered, unnecessary, undecided []string
	if len(f.Present) == 0 && f.Guarantee == "" {
		lines = append(lines, "It has shown before any fault, or without one.")
	}
	for _, n := range f.Needs {
		if n.Answer == Unnecessary {
			unnecessary = append(unnecessary, lists.Lacking(unnecessary, n.Names())...)
		}
		if n.Answer != Necessary {
			continue
		}
		answered = append(answered, n.Names()...)
		if !slices.ContainsFunc(f.Needs, n.refinedBy) {
			what := strings.Join(n.Names(), " or ")
			necessary = append(necessary, fmt.Sprintf("%s (%v without)", what, n.Replays))
		}
	}
	for _, n := range f.Needs {
		if n.Answer == Undecided {
			undecided = append(undecided, lists.Lacking(slices.Concat(answered, unnecessary, undecided), n.Names())...)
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
	within := len(lists.Lacking(n.Names(), part.Names())) == 0
	return part.Answer == Necessary && within && len(part.Names()) < len(n.Names())
}
