// Package faults reads the faults and other observations that faultline recorded in a history.
package faults

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
)

// Span is one fault, from its start to its end.
type Span struct { //nolint:recvcheck // only the methods that build a Span need a pointer
	ID    string `json:"id,omitempty"`
	Fault string `json:"fault"`
	// Arg is the variant that was executed, such as leader in partition:leader.
	Arg     string        `json:"arg,omitempty"`
	Targets []string      `json:"targets"`
	Start   time.Duration `json:"start_ns"`
	// End is the time when the fault was reverted, or the end of the history if Ended is false.
	End   time.Duration `json:"end_ns"`
	Ended bool          `json:"-"`
	// TookEffect is set if a measurement showed that the fault took effect. Reverted is set if a
	// measurement showed that the fault was reverted.
	TookEffect bool `json:"bit"`
	Reverted   bool `json:"healed"`
	// Unmeasured is the error if the last measurement failed.
	Unmeasured string `json:"-"`
	// Irrelevant is set if the fault took effect, but cannot have changed the result of any
	// operation.
	Irrelevant bool `json:"-"`
	// Effect is what the fault does to its targets: history.Silences, history.Restarts or "".
	Effect string `json:"-"`
	// Background is set if the fault accompanies the others and stops no node, as maintenance does.
	Background bool `json:"background,omitempty"`
	// Outage is set if the fault left no majority of nodes that could reach each other.
	Outage bool `json:"outage,omitempty"`
	// Evidence holds what was measured during the fault. Gone holds what was measured after it.
	Evidence any `json:"-"`
	Gone     any `json:"-"`
	// Clocks are the measured offsets of the nodes' clocks, in chronological order.
	Clocks []Clock `json:"-"`

	// These are the times when the harness had injected the fault, last measured it, and began to revert it.
	injected, probed, reverting time.Duration
}

// Kind returns the fault's name without its variant, such as partition for partition:one.
func (s Span) Kind() string {
	kind, _, _ := strings.Cut(s.Fault, ":")
	return kind
}

// Spec returns the fault and its executed variant in --nemesis syntax, such as partition:leader.
func (s Span) Spec() string {
	if s.Arg == "" {
		return s.Fault
	}
	return s.Kind() + ":" + s.Arg
}

// Is reports whether the span belongs to a requested fault. "partition" matches all variants,
// "partition:leader" only this variant.
func (s Span) Is(requested string) bool {
	return requested == s.Kind() || requested == s.Spec()
}

// retriedCut is the least time for which a power failure restarts nodes that were not writing,
// before it cuts their power again.
const retriedCut = time.Second

// Since returns from when the fault certainly held. Sentences and pictures give this time. Start is earlier by
// the time that it took to inject the fault.
func (s Span) Since() time.Duration {
	isPowerCut := s.Traits().Has(traits.PowerCut)
	staysDown := isPowerCut || s.Kind() == "kill" || s.Kind() == "stop"
	switch {
	case isPowerCut && s.probed-s.injected >= retriedCut:
		return s.probed
	case s.Effect == history.Restarts && !staysDown: // a restart is over when it has been injected
		return s.Start
	}
	return s.Injected()
}

// Injected returns when the harness had injected the fault. Processes that it kills have ended by then.
func (s Span) Injected() time.Duration { return max(s.Start, s.injected) }

// Reverting returns when the harness began to revert the fault, or End if the history does not say so.
// A node that starts again can serve clients long before End.
func (s Span) Reverting() time.Duration { return cmp.Or(s.reverting, s.End) }

// Traits returns what the fault does, by its name and by what its events record. A fault that ends processes
// counts as a crash, unless they were measured to shut down cleanly.
func (s Span) Traits() traits.Set { return evidence.Traits(s.Spec(), s.Effect, s.Evidence) }

// Effective returns those of the requested faults that have taken effect in a history.
func Effective(h *history.History, requested []string) []string {
	spans := Spans(h)
	return slices.DeleteFunc(slices.Clone(requested), func(name string) bool {
		return !slices.ContainsFunc(spans, func(s Span) bool { return s.TookEffect && s.Is(name) })
	})
}

// Obstacle returns why the fault had no effect, such as "cannot find the leader", or "" if the
// reason is unknown.
func (s Span) Obstacle() string {
	facts := evidence.FactsOf(s.Evidence)
	why := cmp.Or(facts.Unused, facts.Masked)
	if skip := evidence.FactsOf(s.Gone).Skipped; why == "" && skip != nil {
		why = strings.ReplaceAll(skip.Why, "\n", "; ")
	}
	return why
}

// DamagesSynced reports whether the fault changed data that the store had already synced to disk. A
// store can recover from such damage only if another node has the data.
func (s Span) DamagesSynced() bool { return s.Traits().Has(traits.Corrupts) }

// Crashes reports whether the fault ends processes, unless they were measured to shut down cleanly.
func (s Span) Crashes() bool {
	return s.Effect == history.Restarts && !evidence.FactsOf(s.Evidence).Clean
}

// StatesAfter returns the state of each target's processes after the fault, if it was measured.
func (s Span) StatesAfter() (states map[string]any, measured bool) {
	states = evidence.FactsOf(s.Gone).States
	return states, states != nil
}

// Phase returns the ID of the fault to which an event belongs, and whether the event starts or
// reverts this fault.
func Phase(op history.Event) (id string, starts, reverts bool) {
	e, _ := evidence.Read(op)
	return e.ID, e.Phase == evidence.Start, e.Phase == evidence.Heal
}

// Kinds of events that are not faults.
const (
	// ProblemEvent records why the run tested less than intended.
	ProblemEvent = "problem"
	// ViolationEvent records an anomaly that the environment observed.
	ViolationEvent = "violation"
	// RecoveryEvent records a node that did not recover in time.
	RecoveryEvent = "recovery"
)

// isFault reports whether an event belongs to a fault.
func isFault(op history.Event) bool {
	return op.F != ProblemEvent && op.F != ViolationEvent && op.F != RecoveryEvent
}

// Problem returns the event that records why a run tested less than intended.
func Problem(reason string) history.Event {
	return history.Event{Process: history.Nemesis, Type: history.Info, F: ProblemEvent, Value: map[string]any{"reason": reason}}
}

// Problems returns the reasons that Problem has recorded in a history.
func Problems(h *history.History) []string {
	var all []string
	for _, op := range h.Faults {
		if v, ok := op.Value.(map[string]any); ok && op.F == ProblemEvent {
			all = append(all, fmt.Sprint(v["reason"]))
		}
	}
	return all
}

// Interrupted is the reason passed to Problem when a run is interrupted.
const Interrupted = "the run was interrupted before its end"

// Finished reports whether the run completed and was fully recorded. If not, checkers must not
// treat the last reads in the history as the final state.
func Finished(h *history.History) bool { return h.Ended && !slices.Contains(Problems(h), Interrupted) }

// Violation returns an event for an anomaly observed directly on the nodes, such as two leaders in
// one term.
func Violation(anomaly string, nodes []string, explain string) history.Event {
	return history.Event{Process: history.Nemesis, Type: history.Info, F: ViolationEvent, Value: map[string]any{"anomaly": anomaly, "nodes": list(nodes), "explain": explain}}
}

// ViolationAt is like Violation, for an anomaly that is recorded later than the time of the history at which it occurred.
func ViolationAt(at time.Duration, anomaly string, nodes []string, explain string) history.Event {
	e := Violation(anomaly, nodes, explain)
	if fields, ok := e.Value.(map[string]any); ok {
		fields["at_ns"] = int64(at)
	}
	return e
}

// ObservedName is the name of the checker Observed.
const ObservedName = "observed"

// Observed returns the "observed" checker. It reports the anomalies recorded by Violation, one per
// anomaly name.
func Observed() checker.Checker {
	return checker.Func(ObservedName, func(_ context.Context, h *history.History) checker.Result {
		r := checker.Result{Verdict: checker.Valid, Ops: h.Len()}
		seen := map[any]bool{}
		for _, op := range h.Faults {
			v, ok := op.Value.(map[string]any)
			if !ok || op.F != ViolationEvent || seen[v["anomaly"]] {
				continue
			}
			seen[v["anomaly"]] = true
			r.Verdict = checker.Invalid
			at, _ := v["at_ns"].(int64)
			r.Anomalies = append(r.Anomalies, checker.Anomaly{
				Name: fmt.Sprint(v["anomaly"]), Ops: []int{}, Explain: fmt.Sprint(v["explain"]),
				Time:  cmp.Or(time.Duration(at), op.Time),
				Nodes: evidence.Texts(v["nodes"]),
			})
		}
		return r
	})
}

// Spans returns the faults in h, in order of start time. Events are grouped into faults by id or,
// if they have none, by name and targets. A "probe" event with "bit": true proves that the fault
// took effect. A "gone" event with "healed": true proves that it was reverted.
func Spans(h *history.History) []Span {
	spans := slices.Grow([]Span(nil), len(h.Faults)/5) // a fault usually has six events
	open := make(map[[2]string]int, cap(spans))
	for _, op := range h.Faults {
		e, ok := evidence.Read(op)
		if !ok || !isFault(op) || e.Phase == evidence.Attempt {
			continue
		}
		key := [2]string{op.F, e.ID}
		if e.ID == "" {
			key[1] = fmt.Sprint(e.Targets)
		}
		i, known := open[key]
		if !known || e.Phase == evidence.Start && op.Type == history.Invoke {
			spans = append(spans, Span{ID: e.ID, Fault: op.F, Start: op.Time, End: -1})
			i = len(spans) - 1
			open[key] = i
		}
		spans[i].take(op, e)
	}
	end := Last(h)
	for i := range spans {
		if spans[i].Ended = spans[i].End >= 0; !spans[i].Ended {
			spans[i].End = end
		}
		slices.SortStableFunc(spans[i].Clocks, func(a, b Clock) int { return cmp.Compare(a.At, b.At) })
	}
	sort.SliceStable(spans, func(i, j int) bool { return spans[i].Start < spans[j].Start })
	return spans
}

func (s *Span) take(op history.Event, e evidence.Event) {
	s.Arg, s.Effect, s.Outage = cmp.Or(e.Arg, s.Arg), cmp.Or(e.Effect, s.Effect), s.Outage || e.Outage
	s.Background = s.Background || e.Background
	if s.Targets == nil {
		s.Targets = e.Targets
	}
	switch {
	case e.Evidence == nil:
	case e.Phase == evidence.Heal || e.Phase == evidence.Gone:
		s.Gone = e.Evidence
	default:
		s.Evidence = e.Evidence
	}
	if e.Phase == evidence.Heal && op.Type == history.Invoke {
		s.reverting = op.Time
	}
	facts := evidence.FactsOf(e.Evidence)
	s.addClocks(s.reverting, facts.LastOffsets)
	s.addClocks(op.Time, facts.Offsets)
	switch e.Phase {
	case evidence.Start:
		s.injected = op.Time
	case evidence.Probe:
		s.probed = op.Time
		s.TookEffect, s.Unmeasured, s.Irrelevant = (s.TookEffect || e.TookEffect) && facts.Unused == "", op.Error, e.Irrelevant
	case evidence.Heal:
		s.End = op.Time
	case evidence.Gone:
		s.Reverted = s.Reverted || e.Reverted
		if s.End < 0 {
			s.End = op.Time
		}
	}
}

// list returns texts as a JSON list, which is never null.
func list(texts []string) any { return evidence.JSON(append([]string{}, texts...)) }

// Last returns the time of the last event of h.
func Last(h *history.History) time.Duration {
	var t time.Duration
	for i := range h.Len() {
		t = max(t, h.Invoke(i))
		if d := h.Done(i); d != history.Forever {
			t = max(t, d)
		}
	}
	for _, f := range h.Faults {
		t = max(t, f.Time)
	}
	return t
}
