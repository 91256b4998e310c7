package evidence

import (
	"slices"
	"strings"
	"time"
)

// Facts are the measurements that checkers depend on. A fault may record any others beside them,
// which only reports show.
type Facts struct {
	Skipped *Skip  // why the fault did not start
	Masked  string // how other faults have hidden this one
	Unused  string // set if the system sent nothing over the fault's links, so it did not take effect
	// NotReset says why a partition has only dropped packets, although it was to reset connections.
	NotReset string
	// States maps each target to the state of its processes.
	States map[string]any
	// Delay is the median time that packets took under a fault of links, or 0. That fault writes it itself.
	Delay time.Duration
	Disk  string // the variant of a disk fault
	// Needs is the file system that the losses of a power cut need, such as NeedsXFS. It is "" if nothing was
	// lost, and in the simulator.
	Needs string
	Form  string // the variant of a clock fault
	Lasts bool   // the system's clock stays wrong after the fault
	// Killed lists the targets of a graceful stop that did not end by themselves. Clean is set if all
	// targets have ended with exit code 0.
	Killed []string
	Clean  bool
	// Readmitted is set if an erased node stayed out of the cluster until faultline did what an operator would.
	Readmitted bool
	// Offsets says how far each node's clock is ahead. LastOffsets is the same just before the
	// fault was reverted.
	Offsets, LastOffsets map[string]time.Duration
}

// Skip is the error of a fault that cannot start now.
type Skip struct{ Step, Why string } //nolint:errname // named as in the history

// skipped separates the fields of a Skip in the history.
const skipped = ": skipped: "

func (s *Skip) Error() string { return s.Step + skipped + s.Why }

// Into adds the facts to other measurements, which may be nil, and returns them.
func (f Facts) Into(m map[string]any) map[string]any {
	if m == nil {
		m = map[string]any{}
	}
	put(m, "masked", f.Masked)
	put(m, "unused", f.Unused)
	put(m, "not_reset", f.NotReset)
	put(m, "disk", f.Disk)
	put(m, "needs", f.Needs)
	put(m, "form", f.Form)
	put(m, "lasts", f.Lasts)
	put(m, "clean", f.Clean)
	put(m, "readmitted", f.Readmitted)
	if f.Killed != nil {
		m["killed"] = strings.Join(f.Killed, "+")
	}
	if f.Skipped != nil {
		m["skipped"] = f.Skipped.Error()
	}
	if f.States != nil {
		m["states"] = f.States
	}
	if f.Form != "" { // even if no node has answered
		m["offset_ms"] = millis(f.Offsets)
	}
	if f.LastOffsets != nil {
		m["offset_ms_before_heal"] = millis(f.LastOffsets)
	}
	return m
}

// FactsOf returns the facts in Event.Evidence.
func FactsOf(evidence any) Facts {
	m, _ := evidence.(map[string]any)
	f := Facts{
		Masked: text(m["masked"]), Unused: text(m["unused"]), Disk: text(m["disk"]), Form: text(m["form"]), Lasts: m["lasts"] == true,
		Offsets: durations(m["offset_ms"]), LastOffsets: durations(m["offset_ms_before_heal"]),
	}
	f.States, _ = m["states"].(map[string]any)
	f.Needs = text(m["needs"])
	f.Delay, _ = duration(m["delay_ms"])
	f.NotReset = text(m["not_reset"])
	f.Clean = m["clean"] == true
	f.Readmitted = m["readmitted"] == true
	if killed := text(m["killed"]); killed != "" {
		f.Killed = strings.Split(killed, "+")
	}
	if m["skipped"] != nil {
		step, why, _ := strings.Cut(text(m["skipped"]), skipped)
		f.Skipped = &Skip{step, why}
	}
	return f
}

func millis(offsets map[string]time.Duration) map[string]any {
	ms := map[string]any{}
	for node, d := range offsets {
		ms[node] = float64(d.Microseconds()) / 1000
	}
	return ms
}

func durations(millis any) map[string]time.Duration {
	ms, ok := millis.(map[string]any)
	if !ok {
		return nil
	}
	offsets := map[string]time.Duration{}
	for node, v := range ms {
		if d, isNumber := duration(v); isNumber {
			offsets[node] = d
		}
	}
	return offsets
}

func duration(millis any) (_ time.Duration, isNumber bool) {
	switch ms := millis.(type) {
	case float64:
		return time.Duration(ms * float64(time.Millisecond)), true
	case int64:
		return time.Duration(ms) * time.Millisecond, true
	}
	return 0, false
}

// These stand in the error of a start if a node has ended by itself, or if the nodes respond but stay apart.
const (
	Exited = "the processes of the node exited"
	Apart  = "the nodes do not form one cluster"
)

// BlamesNodes reports whether the error of a start shows that no slow machine has caused it.
func BlamesNodes(text string) bool {
	const endedAtOnce = "exited immediately after its start" // cluster.ErrEnded
	return slices.ContainsFunc([]string{Misconfigured, Exited, Apart, endedAtOnce}, func(sign string) bool { return strings.Contains(text, sign) })
}
