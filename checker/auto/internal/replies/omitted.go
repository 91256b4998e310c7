package replies

import "github.com/faultline-dev/faultline/history"

// This file handles a flag for success that some operations lack. Many recorders leave out a false
// value, as Go's omitempty does.

// lackingFlag returns the operations that seem to have succeeded, but lack a flag that is true for
// others of their kind. neverFalse says that the flag is true wherever it occurs.
func (s *Subject) lackingFlag(x *history.Extra) (ops []int, neverFalse bool) {
	if len(x.Ops) == s.Source.Len() {
		return nil, false
	}
	flags, anyFlag := s.columnOf(x), s.extra(history.ExtraFlag)
	expected := make([]bool, len(s.H.Fs()))
	neverFalse, inUpdates := true, false
	for i := range s.H.Len() {
		v := s.value(flags, i)
		neverFalse = neverFalse && v != history.False
		if v == history.True {
			expected[s.H.FID(i)], inUpdates = true, inUpdates || s.updates(i)
		}
	}
	for i := range s.H.Len() {
		succeeded := s.H.Type(i) == history.OK || s.Source.Marked(s.From(i), history.MarkAnswered)
		if !succeeded || s.value(flags, i) != history.Nil {
			continue
		}
		// All compare-and-sets of a history may have been refused, so other updates count for them.
		silentSwap := s.H.F(i) == "cas" && s.value(anyFlag, i) == history.Nil
		if expected[s.H.FID(i)] || inUpdates && silentSwap {
			ops = append(ops, i)
		}
	}
	return ops, neverFalse
}

// omittedFlags decides the outcome of the updates that lack a flag which the user has declared as
// "applied". The lack of any other flag only makes an operation a suspect.
func (s *Subject) omittedFlags() (edits []Edit) {
	for _, x := range s.Source.Extras() {
		if x.Kind != history.ExtraFlag || !x.Declared {
			continue
		}
		ops, neverFalse := s.lackingFlag(x)
		if len(ops) == 0 {
			continue
		}
		outcome, effect := history.Info, "have an unknown outcome"
		if neverFalse {
			outcome, effect = history.Fail, "had no effect"
		}
		s.Note("operations without the field %q (%d, such as %s) %s", x.Name, len(ops), s.at(ops[0]), effect)
		edits = append(edits, s.ending(ops, outcome))
	}
	return edits
}
