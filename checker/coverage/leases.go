package coverage

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
)

// expired requires that a requested pause:clients has ended a lease, since only then can a paused holder
// do harm. That is so if another client acquired the lock while its holder was paused. If none did, a
// pause must have been safely longer than the lease: then the lock does not expire. In any case a rival must
// have tried to take it after the lease.
func (m *measure) expired() {
	const name = "pause:clients"
	pauses := slices.DeleteFunc(slices.Clone(m.spans), func(s faults.Span) bool { return !s.Is(name) || !s.TookEffect })
	if !m.since(leases) || !slices.Contains(m.o.Faults, name) || len(pauses) == 0 {
		return
	}
	h := m.h
	var lease, longest time.Duration
	until := map[int]time.Duration{} // per lock: when the latest pause of a holder ended
	from := map[int]time.Duration{}  // and when it began
	taken, tried := 0, 0
	for i := range h.Len() { // in invocation order
		if key := h.KeyID(i); h.F(i) == "acquire" && h.Invoke(i) < until[key]-resuming && h.Done(i) >= from[key]+lease {
			tried++
		}
		switch {
		case byHolder(h.F(i)):
			for len(pauses) > 0 && pauses[0].End <= h.Invoke(i) {
				pauses = pauses[1:]
			}
			if len(pauses) > 0 && h.Done(i) >= pauses[0].End-resuming {
				if until[h.KeyID(i)] != pauses[0].End {
					from[h.KeyID(i)] = max(h.Invoke(i), pauses[0].Start)
				}
				until[h.KeyID(i)], longest = pauses[0].End, max(longest, pauses[0].End-max(h.Invoke(i), pauses[0].Start))
			}
		case h.F(i) == "acquire" && h.Type(i) == history.OK:
			if lease == 0 {
				asked, _ := h.Go(h.In(i)).(map[string]any)
				ttl, _ := asked["ttl_ns"].(int64)
				lease = time.Duration(ttl)
			}
			if h.Done(i) < until[h.KeyID(i)]-resuming {
				taken++
			}
		}
	}
	if longest == 0 {
		return // no holder was paused, which duringFaults reports
	}
	longest = longest.Round(time.Millisecond)
	m.rule(taken > 0 || longest >= lease*3/2, name+" ends a lease", fmt.Sprintf("%d locks taken from paused holders; the longest pause lasted %v", taken, longest), fmt.Sprintf(
		"no lease ever expired during %s, because holders were paused for at most %v and a lease lasts %v: use --opt pause.for=%v, or omit --time and --interval",
		name, longest, lease, 2*lease))
	if m.since(rivals) && taken == 0 && longest >= lease*3/2 {
		m.rule(tried > 0, "another client asks for a paused holder's lock after its lease", strconv.Itoa(tried),
			"no client asked for a paused holder's lock after its lease: use more clients (--concurrency) than --keys")
	}
}

// resuming is how much earlier than the recorded end of a pause a holder may continue. A lock that is
// acquired within this time may have been released instead of expired.
const resuming = 100 * time.Millisecond
