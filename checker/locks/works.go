package locks

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
)

// WorkOptions describe a history without faults.
type WorkOptions struct {
	// Renews is set if the lock declares that it renews its lease.
	Renews bool
	// Permits is how many clients may hold the lock at the same time; 0 means one.
	Permits int
	// Delayed reports whether a slow machine or server may have caused an event at this time. It may be nil.
	Delayed func(at time.Duration) bool
}

// Works returns a checker for histories without any fault. In these, no acquire may end with an error
// (acquire-error), and no holder of a renewed lease may give up its lock (false-loss). If a delay explains such an
// event, the verdict is unknown.
func Works(o WorkOptions) checker.Checker {
	return checker.Func("lock-works", func(ctx context.Context, h *history.History) checker.Result {
		found, ok := checker.Find(ctx, h, "holds", 0)
		if !ok {
			return found.Done()
		}
		w := workCheck{job: &job{Findings: found, stop: ctx.Err, h: h}, WorkOptions: o}
		w.read()
		for key, ops := range w.byKey() {
			holds := w.holds(ops)
			w.acquireErrors(h.Keys()[key], ops, holds)
			if o.Renews {
				w.falseLosses(h.Keys()[key], ops, holds)
			}
		}
		return found.Done()
	})
}

// workCheck is the state of one check by Works.
type workCheck struct {
	*job
	WorkOptions
}

// acquireErrors reports the acquires of one key that have ended with an error, and the nested ones that did not
// succeed during their hold.
func (w workCheck) acquireErrors(key string, ops []grant, holds []hold) {
	for _, g := range ops {
		w.Step()
		done := w.h.Done(g.op)
		var how string
		switch {
		case done == history.Forever:
		case g.raised:
			message := strings.TrimPrefix(w.h.Error(g.op), Acquire+": ")
			how = fmt.Sprintf("ended with an error after %s: %s", checker.At(done-g.inv), message)
		case g.f == NestedAcquire:
			how = w.nestedFailure(g, holds)
		}
		if how != "" {
			explain := fmt.Sprintf("No fault was injected, but the %s of %s %s.", g.f, w.describe(g), how)
			w.report(checker.Anomaly{Name: AcquireError, Key: key, Time: done, Explain: explain}, g.op)
		}
	}
}

// nestedFailure says how a nested acquire has failed, or returns "".
func (w workCheck) nestedFailure(g grant, holds []hold) string {
	i := slices.IndexFunc(holds, func(x hold) bool { return x.owner == g.owner })
	if i < 0 || holds[i].end.at < g.inv {
		return ""
	}
	took := w.h.Done(g.op) - g.inv
	switch {
	case took >= holds[i].ttl/2: // it has waited for its own lease to end, or for ever
		return fmt.Sprintf("waited for %s, although that owner held the lock", checker.At(took))
	case g.typ == history.Fail:
		return "was refused, although that owner held the lock"
	}
	return ""
}

// falseLosses reports the holders of one key that have given up their lock, although no other client had it.
func (w workCheck) falseLosses(key string, ops []grant, holds []hold) {
	for _, x := range holds {
		w.Step()
		release := slices.IndexFunc(ops, func(g grant) bool {
			lostBefore := 0 < g.lost && g.lost < g.inv // a library may report the end of its session in the release
			return g.f == Release && g.owner == x.owner && lostBefore
		})
		if release < 0 {
			continue
		}
		conflicts := func(y hold) bool {
			overlaps := y.op != x.op && y.ret <= x.end.at && x.ret <= y.end.at
			readers := x.shared && y.shared
			return overlaps && w.Permits <= 1 && !readers
		}
		if slices.ContainsFunc(holds, conflicts) { // the loss is real, and the double hold is the anomaly
			continue
		}
		const format = "No fault was injected, but %s reported at %s that it had lost the lock that it got at %s."
		explain := fmt.Sprintf(format, w.describe(x.grant), checker.At(x.end.at), checker.At(x.ret))
		w.report(checker.Anomaly{Name: FalseLoss, Key: key, Time: x.end.at, Explain: explain}, x.op, ops[release].op)
	}
}

// report adds an anomaly, unless a delay explains it.
func (w workCheck) report(a checker.Anomaly, witness ...int) {
	if w.Delayed == nil || !w.Delayed(a.Time) {
		w.Add(a, witness...)
	} else if w.Verdict == checker.Valid {
		w.Unknown(a.Explain + " The machine or a server was slow at that time, so the lock is not blamed")
	}
}
