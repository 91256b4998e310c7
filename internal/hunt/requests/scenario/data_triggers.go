package scenario

import (
	"context"
	"errors"

	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/nemesis"
)

// This file implements the triggers "rival" and "returned" for a cache, a counter or a register. Schedules use
// triggers for the faults that take real time, and for those of servers and of traffic in the background.

// reconnectTries lets a driver first notice that its connection is broken, and only then open a new one.
const reconnectTries = 3

// followTriggers lets B act while a fault has stopped A, or else after A.
func (d *dataPlay) followTriggers(ctx context.Context) error {
	d.a.start(func() {
		for try := 1; !d.do(ctx, d.a, d.ofA) && d.awaitsHandshake() && try < reconnectTries; try++ {
			_ = wait.Sleep(ctx, retryEvery)
		}
	})
	if !d.oppose(ctx, d.ofB) {
		if err := d.awaitNodes(ctx); err != nil {
			return err
		}
		d.b.start(func() {
			d.persist(ctx, d.ofB)
			_ = wait.Sleep(ctx, retryEvery) // for an invalidation to reach A, so that a fault can be injected into it
		})
		d.oppose(ctx, "")
	}
	return errors.Join(d.awaitNodes(ctx), d.finished(ctx, 0))
}

// persist lets B perform operations, and once more if a restart has broken its connection.
func (d *dataPlay) persist(ctx context.Context, words string) {
	if !d.do(ctx, d.b, words) {
		d.do(ctx, d.b, words)
	}
}

// oppose lets B act during each fault that stops A for a while. It returns when all is quiet or a client
// hangs, and reports whether B has acted.
func (d *dataPlay) oppose(ctx context.Context, words string) (acted bool) {
	answered := map[string]bool{}
	for began := d.now(); wait.Sleep(ctx, tick) == nil; {
		done := d.a.idle() && d.b.idle()
		faultEnd, active := d.lastFaultEnd()
		if !active && (done || d.now() > max(began, faultEnd)+operationMost) {
			break
		}
		for _, f := range d.requests.Faults() {
			if f.Started && !f.Over && f.Step.Until != nil && !answered[f.Step.ID] {
				answered[f.Step.ID] = true
				acted = d.b.start(func() { d.do(ctx, d.b, words) }) || acted
				d.await(ctx, blockedAfter, d.b.idle)
				if rival(f) == nemesis.RivalDone {
					d.requests.Finish(f.Step.ID)
				}
			}
			if f.Started && !f.Over && f.Step.When != nil && f.Step.When.Op == nemesis.InBackground {
				d.a.start(func() { // its copy may be stale for as long as the fault lasts
					d.do(ctx, d.a, "read")
					_ = wait.Sleep(ctx, retryEvery)
				})
			}
		}
	}
	return acted
}
