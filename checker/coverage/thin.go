package coverage

import (
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/coverage/advice"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

const (
	// leastFailover is how long any system may be unavailable at the start of a fault, since it may hold an election.
	leastFailover = 500 * time.Millisecond
	// slowdown is how much slower clients may be during a fault. Those of a faulty node wait for their timeouts, and
	// their locks stay blocked.
	slowdown = 5
)

// substance requires that more than a handful of writes, or holds of a lock, succeeded during the faults. It asks for
// fewer if the system was rightly unavailable for most of that time, or if the clients were as slow without faults.
func (m *measure) substance() {
	spans := slices.DeleteFunc(slices.Clone(m.spans), func(s faults.Span) bool { return !s.TookEffect || s.Irrelevant || s.Background })
	if len(spans) == 0 || m.h.Len() == 0 || m.o.MinOK <= 0 || m.d.Lacks(DuringFaults) {
		return
	}
	noun, counts := "write", func(i int) bool { return !m.o.reads(m.uses.Kind(i)) }
	if slices.Contains(m.h.Fs(), "acquire") {
		noun, counts = "hold", func(i int) bool { return m.h.F(i) == "acquire" }
	}
	during, outside, calm := m.successesBy(spans, counts)
	expected := float64(outside) * m.available(spans).Seconds() / max(calm, leastFailover).Seconds()
	least := min(m.o.MinOK/2, int(expected/slowdown))
	missing := fmt.Sprintf("only %s succeeded while faults were active, against %d without faults, although a majority of the nodes "+
		"was unaffected: use a longer --time, or %s", phrase.Plural(during, noun), outside, advice.SeeErrors)
	m.ruleOfKind(DuringFaults, during >= least, "enough "+noun+"s succeed while the system should serve during faults",
		fmt.Sprintf("%d, and %d are required", during, least), missing)
}

// successesBy counts the successful operations that were invoked during some spans, and outside them. calm is the
// time outside them. The spans are in the order of their starts.
func (m *measure) successesBy(spans []faults.Span, counts func(op int) bool) (during, outside int, calm time.Duration) {
	var faultyUntil time.Duration
	for i := range m.h.Len() { // in invocation order
		for len(spans) > 0 && spans[0].Start <= m.h.Invoke(i) {
			calm += max(0, spans[0].Start-faultyUntil)
			faultyUntil, spans = max(faultyUntil, spans[0].End), spans[1:]
		}
		switch {
		case m.h.Type(i) != history.OK || !counts(i):
		case m.h.Invoke(i) < faultyUntil:
			during++
		default:
			outside++
		}
	}
	return during, outside, calm + max(0, m.h.Invoke(m.h.Len()-1)-faultyUntil)
}

// available returns for how long the system should have served during the spans. Paused clients do nothing, and block
// their locks.
func (m *measure) available(spans []faults.Span) (sum time.Duration) {
	for _, s := range spans {
		if m.stop() == nil && !m.mayStopService(s) && !s.Traits().Has(traits.PausesClient) {
			sum += max(0, s.End-s.Start-max(m.o.Failover, leastFailover))
		}
	}
	return sum
}
