// Package causes decides whether a documented cause of an anomaly has occurred in a run, at a time at
// which it can explain that anomaly.
package causes

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
)

// Run is what is known about a run.
type Run struct {
	History *history.History
	Faults  []faults.Span
	Nodes   int
	// Failovers has the times of the fail-overs. It is nil, rather than empty, if the logs cannot tell.
	Failovers []time.Duration
	// Program is set if a user's program was the client. The history then has each client's own node, which need not
	// be the server that has answered.
	Program bool
	// Elsewhere has the FirstEvents of the other workloads on the cluster.
	Elsewhere map[string]time.Duration

	index *index
}

// Indexed returns a run whose cases share one index of the history, so that each takes almost no time.
// Otherwise each case may read the whole history. The run's History must not change afterwards.
func (r Run) Indexed() Run {
	if r.index == nil {
		r.index = newIndex(r.History)
	}
	return r
}

// A Condition is what must have happened. clients.Risk explains its fields.
type Condition struct {
	Fault           string
	Variants, Needs []string
	After           time.Duration
	Error           string
	// Lasting is set if the cause can do damage that shows at any later time, as a bug can.
	Lasting bool
}

// A Case is an anomaly in its run.
type Case struct {
	Run

	key      string
	witness  []int         // operations
	from, to time.Duration // the cause must lie in this period
}

// Case finds the period of an anomaly: from the first invocation of its witness to the last reply.
func (r Run) Case(a checker.Anomaly) Case {
	h := r.History
	c := Case{Run: r.Indexed(), key: a.Key, from: history.Forever, to: a.Time}
	for _, index := range a.Ops {
		op := h.At(index)
		if op < 0 {
			continue
		}
		c.witness = append(c.witness, op)
		c.from = min(c.from, h.Invoke(op))
		c.to = max(c.to, h.Invoke(op))
		if done := h.Done(op); done != history.Forever {
			c.to = max(c.to, done)
		}
	}
	if c.witness == nil {
		c.from, c.to = 0, history.Forever
	} else if c.omitsWrites(a.Name) {
		c.from = c.firstUse()
	}
	return c
}

// omitsWrites reports whether the write that went wrong can be any earlier one on the key.
func (c Case) omitsWrites(anomaly string) bool {
	writes := func(op int) bool { return !c.reads(op) }
	return anomaly == "out-of-bounds" || anomaly == "nonlinearizable" || !slices.ContainsFunc(c.witness, writes)
}

func (c Case) reads(op int) bool {
	return slices.Contains([]string{"read", "get", "contains", "load", "poll"}, c.History.F(op))
}

// firstUse returns the start of the case, or of an earlier operation that may concern its key.
func (c Case) firstUse() time.Duration {
	first := c.from
	for _, u := range c.index.keys().concerning(c.key) {
		first = min(first, c.History.Invoke(u.first))
	}
	return first
}

// Meets reports whether all parts of a condition have occurred. It returns a phrase for each.
func (c Case) Meets(want Condition) (evidence []string, ok bool) {
	if want.Lasting {
		c.from = 0
	}
	if want.Fault != "" {
		evidence = append(evidence, c.fault(0, func(s faults.Span) bool {
			variant := len(want.Variants) == 0 || slices.Contains(want.Variants, s.Arg)
			return strings.HasPrefix(s.Fault, want.Fault) && variant
		}))
	}
	for _, need := range want.Needs {
		evidence = append(evidence, c.event(need))
	}
	if want.Error != "" {
		evidence = append(evidence, c.failure(want.Error))
	}
	if want.After > 0 && min(c.to, c.index.end())-c.from < want.After {
		return nil, false
	}
	return evidence, !slices.Contains(evidence, "")
}

// failure describes an operation of the witness whose error contains a text. It returns "" if there is none.
func (c Case) failure(text string) string {
	for _, op := range c.witness {
		if strings.Contains(c.History.Error(op), text) {
			return fmt.Sprintf("a request of %s got the error %q", checker.At(c.History.Invoke(op)), text)
		}
	}
	return ""
}

// fault describes the last fitting fault that was in effect during the case, or until `lag` before it.
// It returns "" if there is none.
func (c Case) fault(lag time.Duration, fits func(faults.Span) bool) string {
	for _, s := range slices.Backward(c.Faults) {
		if CanExplain(s, c.from-lag, c.to) && fits(s) {
			return fmt.Sprintf("%s took effect at %s", s.Spec(), checker.At(s.Start))
		}
	}
	return ""
}

// CanExplain reports whether a fault can be the cause of an anomaly that arose between two times.
// The system must have felt the fault, and must have done so in that period.
func CanExplain(s faults.Span, from, to time.Duration) bool {
	return s.TookEffect && !s.Irrelevant && s.Start <= to && s.End >= from
}
