package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"
)

// This file plays a schedule with Patience: a slow machine delays its faults. If a Tour loses one, that is an error.

const (
	// stepPatience is how much longer than planned a fault may take to start and to take effect.
	stepPatience = 10 * time.Second
	// nodePatience is how long a node may take to respond again. Docker has needed 18 s for a restart on a busy machine.
	nodePatience = time.Minute
	// The next fault waits for workingOps successful operations, but at most for clientPatience.
	workingOps     = 20
	clientPatience = 20 * time.Second
	// After a slow recovery, clients work without a fault for a further quarter of that time. Otherwise too few of a
	// run's operations would succeed.
	calmShare = 4
)

// runPatient is Run for a schedule with Patience. The executed schedule has the times at which the faults really began.
func (x *executor) runPatient(ctx context.Context, plan Plan) (Plan, error) {
	done := plan
	done.Steps, done.Patience = slices.Clone(plan.Steps), 0
	x.env.Reactions.EndAt(plan.Time + plan.Patience)
	x.awaitClients(ctx)
	if x.served() == 0 && ctx.Err() == nil {
		x.env.Reactions.EndAt(x.now())
		return done, nil // faults would only hide why nothing works
	}
	late := x.now() - done.Steps[0].At
	for rest := done.Steps; ; {
		late = max(0, late).Round(time.Millisecond)
		done.Time = min(done.Time+late, plan.Time+plan.Patience)
		for i := range rest {
			rest[i].At += late
		}
		if len(rest) == 0 || ctx.Err() != nil || rest[0].At >= done.Time {
			break
		}
		group, end := overlapping(rest)
		rest = rest[len(group):]
		x.latest = x.base + end + stepPatience
		x.play(ctx, group)
		if !x.awaitNodes(ctx, group) {
			done.Time = max(done.Time, round(x.now()))
			break // the run's last check reports that node
		}
		x.awaitClients(ctx)
		late = x.now() - end
		late += late / calmShare
	}
	x.env.Reactions.EndAt(done.Time)
	if ctx.Err() == nil { // otherwise the run says why it was stopped
		x.fail(missedInTour(done.Steps, x.base+plan.Time+plan.Patience))
	}
	x.fail(x.retry(context.WithoutCancel(ctx), x.env.restore))
	return done, errors.Join(x.errs...)
}

// overlapping returns the first step together with all that are planned to overlap with it, and when the last of them
// should end. The steps are sorted by At.
func overlapping(steps []Step) (group []Step, end time.Duration) {
	for i, s := range steps {
		if i > 0 && s.At >= end {
			return steps[:i], end
		}
		end = max(end, s.At+s.For)
	}
	return steps, end
}

// awaitNodes waits until the targets of some steps respond again, and reports whether they do.
func (x *executor) awaitNodes(ctx context.Context, steps []Step) bool {
	isSpared := func(node string) bool {
		return !slices.ContainsFunc(steps, func(s Step) bool { return s.Done != nil && slices.Contains(s.Done.Targets, node) })
	}
	ctx, cancel := x.env.Runtime.WithTimeout(ctx, nodePatience)
	defer cancel()
	return x.awaitResponse(ctx, slices.DeleteFunc(x.env.Nodes(), isSpared)) == nil
}

// awaitClients waits until the clients work. If they do not, the coverage of the run shows that.
func (x *executor) awaitClients(ctx context.Context) {
	enough := x.served() + workingOps
	x.poll(ctx, clientPatience, func(context.Context) bool { return x.served() >= enough })
}
