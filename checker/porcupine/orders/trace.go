package orders

import "math/bits"

// With many clients, most guesses of a dive are wrong, and that shows only many returns later. The strategy `tracing` is
// a dive that follows the evidence instead. A call that most states refuse, such as a read, confirms an order in which it
// is legal. So such a call lowers the debt of an order by evidenceCredit for each halving of its odds, up to mostEvidence
// halvings. Each call that takes effect sooner than it must adds earlyDebt, so strong evidence pays for eight of them.
const evidenceCredit, mostEvidence, earlyDebt = 16, 4, 8

// odds counts how often a call was tried, and how often it was legal.
type odds struct{ tried, legal uint32 }

// weigh notes whether a call is legal in the state of a visit, and returns by how much that confirms the visit.
func (s *search[S]) weigh(v *visit[S], rank int32, legal bool) (credit int32) {
	if s.odds == nil || has(&v.idle, s.certain[rank].slot) { // an idle call has had its credit
		return 0
	}
	o := &s.odds[rank]
	if o.tried++; !legal {
		return 0
	}
	o.legal++
	return evidenceCredit * min(int32(bits.Len32(o.tried/o.legal))-1, mostEvidence)
}
