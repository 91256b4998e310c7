package orders

import "math/bits"

// With many clients, most guesses of a dive are wrong, and that shows only many returns later. The strategy `tracing` is
// a dive that follows the evidence instead. A call that most states refuse, such as a read, confirms an order in which it
// is legal. So such a call lowers the debt of an order, and each call that takes effect sooner than it must raises it.

// odds counts how often a call was tried, and how often it was legal.
type odds struct{ tried, legal uint32 }

const (
	// evidenceCredit is the credit for each halving of a call's odds, up to mostEvidence halvings.
	evidenceCredit, mostEvidence = 16, 4
	// earlyDebt is for a call that takes effect before the next one that returns. Strong evidence pays for eight of them.
	earlyDebt = 8
)

// weigh notes whether a call is legal in a state, and returns by how much that confirms the state.
func (s *search[S]) weigh(rank int32, legal bool) (credit int32) {
	if s.odds == nil {
		return 0
	}
	o := &s.odds[rank]
	if o.tried++; !legal {
		return 0
	}
	o.legal++
	return evidenceCredit * min(int32(bits.Len32(o.tried/o.legal))-1, mostEvidence)
}
