package findings

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Recurrence counts the replays of a finding: all, those that show it, and those that could not have.
type Recurrence struct {
	Tries   int `json:"tries"`
	Shown   int `json:"shown"`
	Unknown int `json:"unknown,omitempty"`
	// Unlike counts those that show its symptom only in other forms, which may have other causes.
	Unlike int `json:"unlike,omitempty"`
	// With counts, on another version, those that show each other anomaly of the run. It may have a cause of its own.
	With map[string]int `json:"with,omitempty"`
	// Answer is Present, Absent or Undecided for another version, and otherwise "". Needed is the
	// number of replays without the anomaly that Absent needs; 0 if no number would do.
	Answer string `json:"answer,omitempty"`
	Needed int    `json:"needed,omitempty"`
}

// The answers to whether another version has a finding, and to whether a finding needs something.
const (
	Present     = "present"
	Absent      = "absent"
	Necessary   = "necessary"
	Unnecessary = "unnecessary"
	Undecided   = "undecided"
)

func (r Recurrence) String() string {
	text := fmt.Sprintf("%d of %d replays", r.Shown, r.Tries)
	if r.Unknown > 0 {
		text += fmt.Sprintf(" (%d unknown)", r.Unknown)
	}
	if r.Unlike > 0 {
		text += fmt.Sprintf(", %d of them only in another form", r.Unlike)
	}
	var others []string
	for _, name := range slices.Sorted(maps.Keys(r.With)) {
		if n := r.With[name]; n != r.Shown {
			others = append(others, fmt.Sprintf("%s in %d", name, n))
		}
	}
	if others != nil {
		text += ", but " + strings.Join(others, ", ")
	}
	return text
}

// Counts is like String, for a sentence about experiments: "0 of 3 runs".
func (r Recurrence) Counts() string {
	text := fmt.Sprintf("%d of %d runs", r.Hits(), r.Tries)
	if r.Unlike > 0 {
		text += fmt.Sprintf(", %d with another anomaly", r.Unlike)
	}
	if r.Unknown > 0 {
		text += fmt.Sprintf(", %d without a verdict", r.Unknown)
	}
	return text
}

// Hits counts the replays that show the anomaly in the same form.
func (r Recurrence) Hits() int { return r.Shown - r.Unlike }

// Misses counts the replays that could have shown the anomaly, and do not in any form.
func (r Recurrence) Misses() int { return r.Tries - r.Shown - r.Unknown }

// Share returns the part of the replays that are hits.
func (r Recurrence) Share() float64 { return float64(r.Hits()) / float64(max(1, r.Tries)) }

const (
	// missChance is the greatest chance that replays miss a bug which is then called absent.
	missChance = 0.05
	// controlsMax limits the replays that are spent on showing an absence.
	controlsMax = 20
)

// missesNeeded returns how many replays must miss an anomaly with the measured rate r before it counts
// as absent: 3 after 3 of 3 hits, 5 after 2 of 3, and 12 after 1 of 3. A few replays measure a rate
// only roughly, so the chance of each further miss comes from Laplace's rule of succession. The
// result is 0 if r has no hit, or if the rate is too low for controlsMax.
func (r Recurrence) missesNeeded() int {
	if r.Hits() <= 0 {
		return 0
	}
	chance := 1.0
	for n := 1; n <= controlsMax; n++ {
		chance *= float64(r.Tries-r.Hits()+n) / float64(r.Tries+n+1)
		if chance < missChance+1e-9 { // it may be equal, apart from rounding
			return n
		}
	}
	return 0
}

// Absent reports whether the replays r exclude an anomaly that otherwise shows at a rate.
func (r Recurrence) Absent(rate Recurrence) bool {
	needed := rate.missesNeeded()
	return r.Shown == 0 && needed > 0 && r.Misses() >= needed
}

// Settled reports whether more replays cannot, or are unlikely to, decide whether an anomaly with a
// rate is absent. As many replays as are needed may end unknown.
func (r Recurrence) Settled(rate Recurrence) bool {
	needed := rate.missesNeeded()
	return r.Hits() > 0 || r.Tries-r.Unknown >= needed || r.Unknown >= needed
}

// Lacks returns how many further replays could show that an anomaly with a rate is absent, or 0 if that is settled.
func (r Recurrence) Lacks(rate Recurrence) int {
	if r.Settled(rate) {
		return 0
	}
	return rate.missesNeeded() - (r.Tries - r.Unknown)
}

// Decided returns the replays on another version with their Answer, for an anomaly with a rate.
func (r Recurrence) Decided(rate Recurrence) Recurrence {
	r.Answer, r.Needed = Undecided, rate.missesNeeded()
	if r.Hits() > 0 {
		r.Answer = Present
	} else if r.Absent(rate) {
		r.Answer = Absent
	}
	return r
}

// decide returns the replays on other versions with their answers.
func decide(against map[string]Recurrence, rate Recurrence) map[string]Recurrence {
	against = maps.Clone(against)
	for version, r := range against {
		against[version] = r.Decided(rate)
	}
	return against
}

// OnOthers describes the decided replays on each of some versions.
func OnOthers(against map[string]Recurrence) (parts []string) {
	for _, version := range slices.Sorted(maps.Keys(against)) {
		r := against[version]
		answer, why := "undecided on", ""
		switch {
		case r.Answer == Present:
			answer = "also on"
		case r.Answer == Absent:
			answer = "not on"
		case r.Shown > 0:
		case r.Needed > 0:
			why = fmt.Sprintf(", and its rate needs %d without it", r.Needed)
		default:
			why = ", and it recurs too rarely to tell"
		}
		parts = append(parts, fmt.Sprintf("%s %s: %v%s", answer, version, r, why))
	}
	return parts
}
