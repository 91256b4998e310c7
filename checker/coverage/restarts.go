package coverage

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
)

const (
	// starting is how long a server may take to listen once its process runs again.
	starting = time.Second
	// restartsPerHold gives the advised hold. Holds last for a random part of it, and are half over when a fault begins.
	restartsPerHold = 6
	// restartsPerLease gives the advised lease of a scenario, whose hold begins just before the fault and lasts for the lease.
	restartsPerLease = 2
)

// RestartRules returns the rule that a lock is held across a restart, or its note, if it applies to the history of
// a scenario. A scenario needs none of the other rules.
func RestartRules(h *history.History, o Options) (rules []Rule, notes []string) {
	if !slices.Contains(h.Fs(), "acquire") {
		return nil, nil
	}
	o.Version = cmp.Or(o.Version, Current())
	m := measure{o: o, h: h, spans: faults.Spans(h)}
	m.heldAcrossRestart(!o.BuiltInLock || m.since(substantial), m.longerLease)
	return m.d.Rules, m.notes
}

// longerHolds returns the options with which random holds outlast a restart.
func longerHolds(restart time.Duration) string {
	return fmt.Sprintf("--opt ttl=%v and --opt hold=%[1]v", max(time.Second, restartsPerHold*restart).Round(time.Second))
}

// longerLease returns the options with which the hold of a scenario outlasts a restart.
func (m *measure) longerLease(restart time.Duration) string {
	lease := fmt.Sprint("--opt ttl=", max(time.Second, restartsPerLease*restart).Round(time.Second))
	if m.o.BuiltInLock { // its holder gives up if the restart interrupts an update of the data
		return lease + " and --opt data=outside"
	}
	return lease
}

// heldAcrossRestart requires that a lock outlasts a restart in which the servers may lose it. Otherwise even servers
// without a disk would pass. Faults such as kill are meant to outlast a lease, so they only get a note. So does every
// fault if the rule is not required, as for the random holds of a built-in lock, whose run is a test of the servers.
func (m *measure) heldAcrossRestart(required bool, remedy func(restart time.Duration) string) {
	harmless := func(s faults.Span) bool {
		loses := m.o.LossyRestart && s.Crashes() || m.o.LossyPowerCut && s.Traits().Has(traits.PowerCut)
		return !loses || !s.TookEffect || !m.stopsHalf(s)
	}
	lossy := slices.DeleteFunc(slices.Clone(m.spans), harmless)
	if !m.since(restarts) || m.o.ShortHolds || len(lossy) == 0 {
		return
	}
	tested := slices.ContainsFunc(lossy, m.contestedAfter)
	brief := slices.IndexFunc(lossy, func(s faults.Span) bool { return s.Kind() == "restart" || s.Traits().Has(traits.PowerCut) })
	s := lossy[max(brief, 0)]
	took := (m.servesAgain(s) - s.Start).Round(100 * time.Millisecond)
	if brief < 0 || !required {
		next := "the fault restart tests that"
		if brief >= 0 {
			next = "use " + remedy(took)
		}
		if !tested {
			m.notes = append(m.notes, "no lock was held across "+s.Spec()+", so the run does not show whether "+
				"the servers keep their locks; "+next)
		}
		return
	}
	m.rule(tested, "a client asks for a lock that was held across a restart", strconv.FormatBool(tested), fmt.Sprintf(
		"no lock was held across %s, which took %v, so servers that lose their locks would pass: use %s",
		s.Spec(), took, remedy(took)))
}

// servesAgain returns from when the servers answered after a restart.
func (m *measure) servesAgain(s faults.Span) time.Duration {
	h, again := m.h, s.End+starting
	for i := 0; i < h.Len() && h.Invoke(i) < again; i++ {
		served := h.Type(i) == history.OK || h.Observed(i) != history.None
		if served && h.F(i) == "acquire" && h.Invoke(i) >= s.Injected() {
			again = min(again, h.Done(i))
		}
	}
	return again
}

// contestedAfter reports whether a client tried, after the restart, to acquire a lock that another one had held since before it.
func (m *measure) contestedAfter(s faults.Span) bool {
	h, again := m.h, m.servesAgain(s)
	holders := map[int]int{} // per lock: the acquire of its current holder
	for i := range h.Len() { // in invocation order
		key := h.KeyID(i)
		switch h.F(i) {
		case "release":
			delete(holders, key)
		case "update":
			if m.o.BuiltInLock && h.Type(i) != history.OK { // the holder gives up, and may never release the lock
				delete(holders, key)
			}
		case "acquire":
			tried := h.Invoke(i)
			if h.Type(i) == history.OK && tried < again && !releasedDuring(h, i) { // it has waited for the servers
				tried = h.Done(i)
			}
			holder, held := holders[key]
			if held && h.Done(holder) <= s.Start && again <= tried && tried < leaseEnd(h, holder) {
				return true
			}
			if h.Type(i) == history.OK {
				holders[key] = i
			}
		}
	}
	return false
}

// releasedDuring reports whether a client began to release the lock while an acquire was waiting for it.
func releasedDuring(h *history.History, acquire int) bool {
	for i := acquire + 1; i < h.Len() && h.Invoke(i) <= h.Done(acquire); i++ {
		if h.F(i) == "release" && h.KeyID(i) == h.KeyID(acquire) {
			return true
		}
	}
	return false
}

// leaseEnd returns until when the holder may rely on the lock of an acquire.
func leaseEnd(h *history.History, acquire int) time.Duration {
	granted, _ := h.Go(h.Out(acquire)).(map[string]any)
	if lease, limited := granted["lease_ns"].(int64); limited {
		return h.Invoke(acquire) + time.Duration(lease)
	}
	return history.Forever
}
