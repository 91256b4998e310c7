package rollback

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/checkers/revised"
	"github.com/faultline-dev/faultline/internal/facts/cause"
)

// A Remainder checks the operations that rollbacks cannot have undone.
type Remainder struct {
	// Rollbacks is in the order of the causes.
	Rollbacks []Rollback
	// Check checks the whole promise.
	Check func(context.Context, *history.History) checker.Result
	// NeedsEnd is set if Check cannot judge the first part of a run by itself.
	NeedsEnd bool
	// Clients is the number of clients, as in checker.Promise.
	Clients int
}

// Anomalies returns the anomalies that no rollback explains, and why there may be more, or "".
//
// It checks the run with an unknown outcome for all that can have been undone. Until its cause, a rollback has undone
// nothing. So Anomalies also checks the part of the run before each cause.
func (m Remainder) Anomalies(ctx context.Context, h *history.History) (found []checker.Anomaly, doubt string) {
	whole := m.check(ctx, h, history.Forever, func(op int) bool { return anyUndoes(m.Rollbacks, h, op) })
	if whole.Verdict == checker.Unknown {
		doubt = whole.Reason
	}
	found = whole.Anomalies
	for i := range m.Rollbacks {
		if ctx.Err() != nil {
			return found, checker.TimeLimit
		}
		if !m.NeedsEnd {
			found = Union(found, m.before(ctx, h, i))
		}
	}
	return found, doubt
}

// before checks the run up to the cause of rollback i. If an old primary has gone on alone, its answers must agree
// with each other, so they are checked too.
func (m Remainder) before(ctx context.Context, h *history.History, i int) []checker.Anomaly {
	r := m.Rollbacks[i]
	alone, end := lonePrimary(h, r)
	if i+1 < len(m.Rollbacks) {
		end = min(end, m.Rollbacks[i+1].At)
	}
	return m.check(ctx, h, end, func(op int) bool {
		elsewhere := h.Done(op) >= r.At && Source(h, op) != alone
		return elsewhere || anyUndoes(m.Rollbacks[:i], h, op)
	}).Anomalies
}

// lonePrimary returns the only node that has acknowledged the writes which a fail-over can have undone, and the
// time until which it did so. If there is no such node, that time is the one of the cause.
func lonePrimary(h *history.History, r Rollback) (node string, until time.Duration) {
	nodes := writers(h, r.Windows...)
	if r.Cause != cause.Failover || len(nodes) != 1 || r.Windows[0].Node == "" {
		return "", r.At
	}
	return nodes[0], max(r.At, r.Last)
}

// check checks the events before the time `end`, without the answers of the undone operations.
func (m Remainder) check(ctx context.Context, h *history.History, end time.Duration, undone func(op int) bool) checker.Result {
	taken := undoneDequeues(h, undone)
	rest, err := revised.History(h, m.Clients, end, func(op int) revised.Outcome {
		switch {
		case h.Type(op) == history.Info:
			return revised.Same
		case h.F(op) == "enqueue" && h.Type(op) == history.OK && taken[element(h, op, h.In(op))]:
			return revised.Unknown
		case !undone(op):
			return revised.Same
		case acknowledged(h, op) && h.F(op) != "dequeue":
			return revised.Unknown
		}
		return revised.Failed
	})
	if err != nil {
		return checker.Result{Reason: err.Error()}
	}
	return m.Check(ctx, rest)
}

// undoneDequeues returns the elements that undone dequeues have taken. Such an element may be gone or come again,
// like one whose enqueue has an unknown outcome. A dequeue with an unknown outcome would explain the loss of any.
func undoneDequeues(h *history.History, undone func(op int) bool) map[datum]bool {
	taken := map[datum]bool{}
	for op := range h.Len() {
		if h.F(op) == "dequeue" && h.Type(op) == history.OK && undone(op) {
			taken[element(h, op, h.Out(op))] = true
		}
	}
	return taken
}

// A datum is a value of a key.
type datum struct {
	key  int
	hash uint64
}

func element(h *history.History, op int, v history.Value) datum {
	return datum{h.KeyID(op), model.HashValue(h, v)}
}

// An Answer identifies the wrong answer of an anomaly. Checks of different parts of a run can give it different
// names and witnesses.
type Answer struct {
	Key  string
	Time time.Duration
}

// AnswerOf returns the wrong answer of an anomaly.
func AnswerOf(a checker.Anomaly) Answer { return Answer{a.Key, a.Time} }

// Union adds to some anomalies those others that concern another answer.
func Union(some, others []checker.Anomaly) []checker.Anomaly {
	known := map[Answer]bool{}
	for _, a := range some {
		known[AnswerOf(a)] = true
	}
	fresh := slices.DeleteFunc(slices.Clone(others), func(a checker.Anomaly) bool { return known[AnswerOf(a)] })
	return slices.Concat(some, fresh)
}
