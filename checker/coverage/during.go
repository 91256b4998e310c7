package coverage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage/advice"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history/traits"
)

// This file has the rules on faults, and on what succeeded during them.

// reverted returns the time when the last fault ended. It is 0 if there were no faults.
func (m *measure) reverted() time.Duration {
	var last time.Duration
	for _, s := range m.spans {
		last = max(last, s.End)
	}
	return last
}

// faults checks that each requested fault could influence results, and was reverted. Each kind of
// operation must also have succeeded during faults.
func (m *measure) faults() {
	effective, irrelevant := 0, []string{}
	for _, name := range m.o.Faults {
		if name == "none" || name == "" {
			continue
		}
		switch ok, skip := m.fault(name); {
		case ok:
			effective++
		case skip:
			irrelevant = append(irrelevant, name)
		}
	}
	for _, name := range irrelevant {
		m.rule(effective > 0, name+" affects the results of operations", "no",
			name+" took effect, but no result depends on it, and nothing else was tested: request another fault as well")
	}
	if effective > 0 && m.since(perKind) {
		kinds := m.kinds()
		if held := slices.DeleteFunc(slices.Clone(kinds), func(f string) bool { return !byHolder(f) }); len(held) > 0 {
			m.duringFaults(held...)
		}
		for _, kind := range kinds {
			if !byHolder(kind) {
				m.duringFaults(kind)
			}
		}
	}
	if effective > 0 && m.since(substantial) {
		m.substance()
	}
}

// fault requires that a requested fault started, took effect while clients worked, and was
// reverted. ok is true if the fault took effect while clients worked. irrelevant is true if the
// fault cannot have changed any result.
func (m *measure) fault(name string) (ok, irrelevant bool) {
	var started, reverted, effective, met int
	var over time.Duration                 // when the last of these faults ended
	missing := name + " never took effect" // replaced below if a more specific reason is known
	for _, s := range m.spans {
		if m.stop() != nil {
			return false, false
		}
		if !s.Is(name) && (m.since(perKind) || !strings.HasPrefix(name, s.Kind()+":")) {
			continue
		}
		started++
		if s.Reverted {
			reverted++
		}
		over = max(over, s.End)
		served, tried := m.count("", s.Start, s.End)
		switch {
		case !s.TookEffect && s.Unmeasured != "":
			missing = "could not measure whether " + name + " took effect: " + s.Unmeasured
		case !s.TookEffect:
			missing = name + " never took effect"
			if why := s.Obstacle(); why != "" {
				missing += ": " + why
			}
		case s.Irrelevant:
			irrelevant = true
		default:
			effective++
			worked := tried > 0 || m.waited(s.Start, s.End)
			if !m.since(perKind) { // later, duringFaults requires the successes
				worked = served > 0 || tried > 0 && (s.Outage || 2*m.hit(s, m.o.Nodes) > len(m.o.Nodes))
			}
			if worked {
				met++
			}
		}
	}
	got := fmt.Sprintf("%d of %d", met, started)
	rule := name + " takes effect while clients work"
	switch {
	case started == 0:
		m.rule(false, rule, got, name+" never started: run longer")
	case effective == 0 && irrelevant:
		return false, true
	case effective == 0:
		m.rule(false, rule, got, missing)
	default:
		missing = "no operation was invoked during " + name
		if !m.since(perKind) {
			missing = "no operation succeeded during " + name
		}
		if m.h.Len() > 0 && m.h.Invoke(0) >= over {
			missing += ", because the clients were not ready until " + checker.At(m.h.Invoke(0)) + ": run longer"
		}
		m.rule(met > 0, rule, got, missing)
	}
	if started > 0 {
		m.rule(reverted == started, name+" is reverted", fmt.Sprintf("%d of %d", reverted, started),
			fmt.Sprintf("%s was verifiably reverted only %d of %d times", name, reverted, started))
	}
	return met > 0, false
}

// duringFaults requires that some operation of these kinds succeeded while faults were active. If
// every fault stopped a majority of the nodes, no operation has to succeed. Then it is enough that
// clients tried.
func (m *measure) duringFaults(kinds ...string) {
	ok, tried, outages, spans, worked := 0, 0, true, 0, false
	// Successes during maintenance say nothing about the other faults.
	others := slices.ContainsFunc(m.spans, func(s faults.Span) bool { return s.TookEffect && !s.Irrelevant && !s.Background })
	for _, s := range m.spans {
		if m.stop() != nil {
			return
		}
		if !s.TookEffect || s.Irrelevant || s.Background && others {
			continue
		}
		spans++
		for _, kind := range kinds {
			succeeded, all := m.count(kind, s.Start, s.End)
			ok, tried = ok+succeeded, tried+all
		}
		_, all := m.count("", s.Start, s.End)
		worked = worked || all > 0 || m.waited(s.Start, s.End)
		outages = outages && m.mayStopService(s)
	}
	kind := strings.Join(kinds, " or ")
	remedy := "give the system more time between faults (--interval), or " + advice.SeeErrors
	if m.o.RateLimited && tried < fewAttempts {
		remedy = advice.HigherRate
	} else if tried == 0 {
		remedy = m.longer("with more faults (--interval)")
	}
	missing := fmt.Sprintf("no %s operation succeeded while faults were active (of %d invoked), "+
		"although a majority of the nodes was unaffected: %s", kind, tried, remedy)
	if tried == 0 {
		missing = fmt.Sprintf("no %s operation was invoked while faults were active: %s", kind, remedy)
	}
	m.ruleOfKind(DuringFaults, ok > 0 || outages && worked, kind+" operations succeed during faults, unless no majority is left",
		fmt.Sprintf("%d of %d during %d faults", ok, tried, spans), missing)
}

// fewAttempts is the number of operations during faults below which all may have gone to a faulty node by chance.
const fewAttempts = 10

// mayStopService reports whether even a correct system may refuse all operations during a fault.
func (m *measure) mayStopService(s faults.Span) bool {
	return s.Outage || m.stopsHalf(s) || s.Traits().Has(traits.Fills)
}

// stopsHalf reports whether a fault left no majority of the nodes, or of a service behind them.
// Exactly half is not a majority.
func (m *measure) stopsHalf(s faults.Span) bool {
	stops := func(nodes []string) bool { return 2*m.hit(s, nodes) >= len(nodes) }
	return stops(m.o.Nodes) || slices.ContainsFunc(m.o.Backends, stops)
}

// hadEffect stands in for Span.Effect in the runs of the first rules, whose events lack it. Those rules ignore disks.
func hadEffect(does traits.Set) bool {
	return does.Any(traits.Down|traits.Silences) && !does.Has(traits.Disk)
}

// hit counts those of the nodes that were affected while fault s was active: its own targets, plus
// nodes that an overlapping fault restarted or made unresponsive.
func (m *measure) hit(s faults.Span, nodes []string) int {
	hit := map[string]bool{}
	add := func(nodes []string) {
		for _, n := range nodes {
			hit[n] = true
		}
	}
	add(s.Targets)
	for _, o := range m.spans {
		stops := o.Effect != "" || !m.since(perKind) && hadEffect(o.Traits())
		if o.TookEffect && stops && o.Start < s.End && s.Start < o.End {
			add(o.Targets)
		}
	}
	n := 0
	for _, node := range nodes {
		if hit[node] {
			n++
		}
	}
	return n
}
