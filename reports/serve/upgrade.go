package serve

import (
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// This file gives the summaries of older releases today's shape, as soon as they are decoded.

// huntOfFormat1 has the fields from which a hunt.json of format 1 gets its headline.
type huntOfFormat1 struct {
	Subject  string
	Findings []struct{}
}

// upgrade adds the headline that format 1 lacks.
func (h *storedHunt) upgrade() {
	if h.Conclusion.Headline == "" {
		h.Conclusion.Headline = h.Subject + ": " + phrase.Plural(len(h.Findings), "finding")
	}
}

// knownFormat is the first format of suite.json that has the state known.
const knownFormat = 4

// caseOfFormat3 has the fields from which a case of an earlier format gets that state.
type caseOfFormat3 struct {
	Expect string
}

// upgrade adds the state known. Only a known bug could make a run invalid and still as expected, if it was to be valid.
func (s *storedSuite) upgrade() {
	if s.Format >= knownFormat {
		return
	}
	for i := range s.Cases {
		c := &s.Cases[i]
		if c.State == expected && strings.HasPrefix(c.Expect, "valid") && slices.Contains(c.Runs, storedRun{expected, "invalid"}) {
			c.State = known
		}
		if c.State == known && s.State == expected {
			s.State = known
		}
	}
}
