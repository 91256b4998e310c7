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
	// earlyPart is the part of a lease within which no usual lock renews it. A holder that stops so early has reacted to
	// its broken connection, and would do the same with a longer lease.
	earlyPart = 4
)

// RestartScenario is the name of the scenario whose only purpose is to hold a lock across a restart.
const RestartScenario = "restart"

// RestartRules returns the rule that a lock is held across a restart, or its note, if it applies to the history of
// a scenario. A scenario needs none of the other rules.
func RestartRules(h *history.History, o Options, scenario string) (rules []Rule, notes []string) {
	if !slices.Contains(h.Fs(), "acquire") {
		return nil, nil
	}
	o.Version = cmp.Or(o.Version, Current())
	m := measure{o: o, h: h, spans: faults.Spans(h)}
	m.heldAcrossRestart(scenario, m.longerLease)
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

// mayLoseLocks reports whether the servers may have lost their locks in a fault. Their settings prove nothing, since
// the script that starts them may remove their data. Faultline trusts them only in the random runs of its own lock on
// its own nodes, which are tests of the servers.
func (m *measure) mayLoseLocks(s faults.Span, scenario string) bool {
	distrusted := m.since(substantial) && !m.o.Fenced && (scenario != "" || !m.o.BuiltInLock)
	inRestart := (distrusted || m.o.LossyRestart) && s.Crashes()
	inPowerCut := (distrusted || m.o.LossyPowerCut) && s.Traits().Has(traits.PowerCut)
	return (inRestart || inPowerCut) && s.TookEffect && m.stopsHalf(s)
}

// heldAcrossRestart requires that a lock outlasts a restart of the servers. Otherwise even servers without a disk would
// pass. Faults such as kill are meant to outlast a lease, so they only get a note, unless the run has tested nothing else.
// The random holds of a built-in lock always get a note. scenario is "" for a random run.
func (m *measure) heldAcrossRestart(scenario string, remedy func(restart time.Duration) string) {
	lossy := slices.DeleteFunc(slices.Clone(m.spans), func(s faults.Span) bool { return !m.mayLoseLocks(s, scenario) })
	if !m.since(restarts) || m.o.ShortHolds || len(lossy) == 0 {
		return
	}
	tested := slices.ContainsFunc(lossy, m.contestedAfter)
	brief := slices.IndexFunc(lossy, func(s faults.Span) bool { return s.Kind() == "restart" || s.Traits().Has(traits.PowerCut) })
	s := lossy[max(brief, 0)]
	latest := s.End + starting
	if scenario == RestartScenario { // its clients try until the servers answer
		brief, latest = max(brief, 0), max(latest, m.h.Invoke(m.h.Len()-1))
	}
	took := (m.servesAgain(s, latest) - s.Start).Round(100 * time.Millisecond)
	next := "use " + remedy(took)
	if brief < 0 {
		next = "use the fault restart with " + remedy(took)
	}
	onlyRestarts := m.since(substantial) && scenario == "" && len(lossy) == len(m.spans)
	exempt := m.o.BuiltInLock && (scenario == "" || !m.since(substantial))
	switch {
	case !exempt && (brief >= 0 || onlyRestarts):
		m.rule(tested, "a client asks for a lock that was held across a restart", strconv.FormatBool(tested), fmt.Sprintf(
			"no lock was held across %s, which took %v, so servers that lose their locks would pass: %s", s.Spec(), took, next))
	case !tested:
		m.notes = append(m.notes, "no lock was held across "+s.Spec()+", so the run does not show whether "+
			"the servers keep their locks; "+next)
	}
}

// servesAgain returns from when the servers answered after a restart. It returns `latest` if no client has seen that before.
func (m *measure) servesAgain(s faults.Span, latest time.Duration) time.Duration {
	h, again := m.h, latest
	for i := 0; i < h.Len() && h.Invoke(i) < again; i++ {
		served := h.Type(i) == history.OK || h.Observed(i) != history.None
		if served && h.F(i) == "acquire" && h.Invoke(i) >= s.Injected() {
			again = min(again, h.Done(i))
		}
	}
	return again
}

// contestedAfter reports whether a client tried, after the restart, to acquire a lock that another one had held since before it.
// It is also enough that the restart has stopped a holder at once, since such a lock does not rely on the servers' data.
func (m *measure) contestedAfter(s faults.Span) bool {
	h, again := m.h, m.servesAgain(s, s.End+starting)
	holders := map[int]int{} // per lock: the acquire of its current holder
	for i := range h.Len() { // in invocation order
		key := h.KeyID(i)
		holder, held := holders[key]
		held = held && h.Done(holder) <= s.Start
		switch h.F(i) {
		case "release":
			if held && m.since(substantial) && h.Invoke(i) >= s.Start && stoppedEarly(h, holder, i) {
				return true
			}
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
			reply, _ := h.Go(h.Out(i)).(map[string]any)
			unanswered := m.since(substantial) && reply["raised"] == true // the servers may still be down
			if held && !unanswered && again <= tried && tried < leaseEnd(h, holder) {
				return true
			}
			if h.Type(i) == history.OK {
				holders[key] = i
			}
		}
	}
	return false
}

// stoppedEarly reports whether a release says that its holder has lost the lock long before the end of the lease.
func stoppedEarly(h *history.History, acquire, release int) bool {
	asked, _ := h.Go(h.In(acquire)).(map[string]any)
	released, _ := h.Go(h.Out(release)).(map[string]any)
	ttl, _ := asked["ttl_ns"].(int64)
	lost, isLost := released["lost_ns"].(int64)
	return isLost && time.Duration(lost) < h.Invoke(acquire)+time.Duration(ttl)/earlyPart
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
