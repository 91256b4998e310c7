package findings

import (
	"path/filepath"
	"slices"

	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/internal/verdict"
)

// This file has the one rule by which an anomaly counts.
//
// Most anomalies are proved by the history of their run. But a clock, a short timeout or a busy machine
// can fake others, so their search repeats the case and reports the counts.

const (
	// hitsNeeded is how often such an anomaly must show. An accident rarely hits the same case twice.
	hitsNeeded = 2
	// triesMax confirms 97 % of the bugs that show in every second try.
	triesMax = 6
)

// Sightings counts the tries of one case, and those of them that have shown an anomaly.
type Sightings struct { //nolint:recvcheck // only Add changes it
	Hits  int `json:"hits"`
	Tries int `json:"tries"`
}

// Once returns the sightings of an anomaly whose case was not repeated yet.
func Once() Sightings { return Sightings{Hits: 1, Tries: 1} }

// Add counts a repetition.
func (s *Sightings) Add(hit bool) {
	s.Tries++
	if hit {
		s.Hits++
	}
}

// Confirmed reports whether the anomaly is certain. The zero value stands for a proof.
func (s Sightings) Confirmed() bool { return s.Tries == 0 || s.Hits >= hitsNeeded }

// Settled reports whether the case needs no further repetition.
func (s Sightings) Settled() bool { return s.Confirmed() || s.Tries >= triesMax }

// excused reports whether the occurrence has an excuse, and all repetitions support that.
func (o Occurrence) excused() bool {
	return o.Excuse != "" && o.Sightings.Settled() && !o.Sightings.Confirmed()
}

// WithUnrepeated adds to a case an anomaly that only an earlier try of it has shown.
func WithUnrepeated(c Case, o Occurrence) Case {
	if !c.Outcome.Decided() { // this try could have missed it, so it supports no excuse
		o.Excuse = ""
	}
	if c.Outcome == verdict.Passed && !o.excused() {
		c.Outcome, c.Why = verdict.Undecided, o.Anomaly+" has shown once, but not again"
	}
	c.Shown = append(slices.Clone(c.Shown), o)
	return c
}

// Beyond returns the occurrences of one try of a case whose causes another try has not shown.
func Beyond(shown, other []Occurrence) []Occurrence {
	return slices.DeleteFunc(slices.Clone(shown), func(o Occurrence) bool {
		return slices.ContainsFunc(other, func(x Occurrence) bool { return Compare(x.Observed(), o) != Different })
	})
}

// sighting returns what the ledger says about an occurrence that belongs to no finding.
func (b *Book) sighting(o Occurrence) *verdict.Sighting {
	f := o.attributed()
	s := &verdict.Sighting{What: f.Signature.String(), Where: o.Where, Confirmed: o.Sightings.Confirmed()}
	s.Hits, s.Tries = o.Sightings.Hits, o.Sightings.Tries
	switch {
	case o.excused():
		s.Excuse, s.Faked = o.Excuse, true
	case f.Allowed:
		s.Excuse = "it is a design limitation"
	case b.accepting(f) != nil:
		s.Excuse = "its cause is accepted"
	}
	return s
}

// Surprises returns a case for each other bug that a replay of a finding has shown, and that no finding
// explains. Nothing repeats these.
func (b *Book) Surprises(f Finding, shown []Occurrence) (all []Case) {
	for _, o := range shown {
		expected := anomaly.Symptom(o.Anomaly) == f.Signature.Symptom || slices.Contains(f.With, o.Anomaly)
		if expected || o.Limitation != "" || b.FindingOf(o) != nil {
			continue
		}
		o.Sightings, o.Where = Once(), "a replay of "+filepath.Base(f.Folder)
		all = append(all, Case{Case: verdict.Case{Search: "replay", Outcome: verdict.Pending}, Shown: []Occurrence{o}})
	}
	return all
}
