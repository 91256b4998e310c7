package operations

import (
	"slices"

	"github.com/faultline-dev/faultline/checker/serial"
	"github.com/faultline-dev/faultline/clients/appdata"
)

// calls are all calls of a run but the setup. Each has its own value.
type calls struct {
	prepare, tested, observe []serial.Call
	// readsData is set if the stored data are read before the observers.
	readsData bool
}

// A callMaker numbers the calls of a run.
type callMaker struct {
	appdata.Declaration

	value int64
}

func (m *callMaker) next(role serial.Role, client int, f string) serial.Call {
	m.value++
	return serial.Call{Role: role, Client: client, F: f, Value: m.value, Ordered: slices.Contains(m.Ordered, f)}
}

// byC returns C's call of each operation.
func (m *callMaker) byC(role serial.Role, names ...string) (all []serial.Call) {
	for _, f := range names {
		all = append(all, m.next(role, serial.C, f))
	}
	return all
}

func (t *Tester) callsOf(s Scenario) (all calls) {
	m := &callMaker{Declaration: t.Program}
	if s.TwoKeys && t.setupPerKey {
		all.prepare = []serial.Call{{Role: serial.Prepare, Client: serial.B, F: appdata.Setup, OtherKey: true}}
	}
	for _, f := range s.Prepare {
		client := serial.B
		if waitOf(f) > 0 {
			client = serial.Stores
		}
		all.prepare = append(all.prepare, m.next(serial.Prepare, client, f))
	}
	for client, f := range s.Tested() {
		call := m.next(serial.Test, client, f)
		if t.Program.Observes(f) {
			call.Role = serial.TestObserver
		}
		call.OtherKey = s.TwoKeys && client == serial.B
		call.Waits = s.B != "" && t.waitsIn(s.Prepare, f)
		all.tested = append(all.tested, call)
	}
	all.observe = t.finalCalls(s, m)
	return all
}

func (t *Tester) finalCalls(s Scenario, m *callMaker) []serial.Call {
	// The keys come first, since an observer may give them an expiry.
	all := []serial.Call{{Role: serial.ListKeys, Client: serial.Stores, F: "keys"}}
	if s.Recovers {
		all = append(all, m.next(serial.Recover, serial.Stores, "recovery"))
	}
	all = append(all, m.byC(serial.Observe, t.Program.Observers...)...)
	if s.TwoKeys {
		for _, call := range m.byC(serial.Observe, t.Program.Observers...) {
			call.OtherKey = true
			all = append(all, call)
		}
	}
	switch {
	case !t.Program.HasInvariant:
	case s.TwoKeys: // it may be written for one key, so it must only agree with the serial runs
		all = append(all, m.byC(serial.Later, appdata.Invariant)...)
	default:
		all = append(all, m.byC(serial.Invariant, appdata.Invariant)...)
	}
	if s.Again {
		for _, f := range t.repeatedAfter(s) { // the next operation could cover up what this one has shown
			all = append(all, m.next(serial.Later, serial.C, f))
			all = append(all, m.byC(serial.Later, t.Program.Observers...)...)
		}
	}
	if s.Again && s.B == "" {
		for _, f := range slices.Concat(t.Program.Observers, t.repeatedAfter(s)) {
			all = append(all, m.next(serial.Later, serial.A, f))
		}
	}
	return all
}

// repeatedAfter returns the operations that follow a pair: all that never wait, and leave nothing to chance. Those
// of the pair come last, since they would often write over their own damage, unless the scenario has one come first.
func (t *Tester) repeatedAfter(s Scenario) []string {
	var first, others, own []string
	for _, f := range t.Program.Operations {
		switch {
		case t.Program.Observes(f), t.hangers[f], t.choices[f] > 0:
		case f == s.First:
			first = []string{f}
		case f == s.A, f == s.B:
			own = append(own, f)
		default:
			others = append(others, f)
		}
	}
	return slices.Concat(first, others, own)
}
