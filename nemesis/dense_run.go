package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"
)

// Reactions shows a dense schedule what the system does, and lets it decide when the clients stop.
type Reactions interface {
	// Leaders returns the nodes that report that they lead. It does not ask those in `skip`.
	Leaders(ctx context.Context, skip ...string) []string
	// ServedBy returns the number of successful operations that a node has answered so far.
	ServedBy(node string) int
	// EndAt lets the clients work until this time of the schedule.
	EndAt(at time.Duration)
}

const (
	// servedEnough is how many operations of a new leader show that clients have found it.
	servedEnough = 10
	// failoversAwaited limits the waits for a new leader, and for the recovery after a partition. An election may
	// have to be repeated.
	failoversAwaited = 3
)

// A densePlayer plays a dense schedule. Its times count from the start of the schedule.
type densePlayer struct {
	*executor

	pace Pace
	// planned is when the last partition should have ended, and last when it must have.
	planned, last time.Duration

	steps               []*Step
	measurements        []func() // each waits until the end of a partition is verified
	partitions, changes int      // so far
	successor           string   // the node that has just replaced the leader; "" after a recovery
}

// runDense is Run for a schedule with a Pace.
func (x *executor) runDense(ctx context.Context, plan Plan) (Plan, error) {
	quiet, longest := quietEnd(plan.Time)/2, max(plan.Time, plan.Pace.Longest)
	p := &densePlayer{executor: x, pace: *plan.Pace, planned: plan.Time - quiet, last: longest - quiet}
	x.env.Reactions.EndAt(longest)
	p.sleepUntil(ctx, quietStart(plan.Time)/2)
	for m, s := range p.pace.moves(plan.Seed, len(x.env.Nodes())) {
		if ctx.Err() != nil || p.isOver() {
			break
		}
		if m.atLeader && len(p.steps) > 0 && p.now()+p.pace.failover() > p.end() {
			continue // the election would disturb the final reads
		}
		if !p.play(ctx, m, &s) {
			p.sleepUntil(ctx, p.now()+skipPause)
		}
	}
	p.awaitRecovery(ctx, p.patience()) // even beyond the end, since the final reads need a single leader
	done := Plan{Format: plan.Format, Seed: plan.Seed, Time: plan.Time}
	if len(p.steps) > 0 {
		s := p.steps[len(p.steps)-1]
		end := max(s.At+s.For+quiet, p.now())
		done.Time = min(longest, max(plan.Time, end.Round(time.Second)))
	}
	x.env.Reactions.EndAt(done.Time)
	for _, wait := range p.measurements {
		wait()
	}
	for _, s := range p.steps {
		done.Steps = append(done.Steps, *s)
	}
	x.fail(x.retry(context.WithoutCancel(ctx), x.env.restore))
	return done, errors.Join(x.errs...)
}

// end returns when the current partition must have ended.
func (p *densePlayer) end() time.Duration {
	if p.partitions < LeastPartitions || p.changes < LeastChanges {
		return p.last
	}
	return p.planned
}

// atMost shortens a wait that would outlast the schedule.
func (p *densePlayer) atMost(wait time.Duration) time.Duration { return min(wait, p.end()-p.now()) }

func (p *densePlayer) patience() time.Duration { return failoversAwaited * p.pace.failover() }

// isOver reports whether no time is left for a further partition.
func (p *densePlayer) isOver() bool {
	return len(p.steps) == StepsMax || len(p.steps) > 0 && p.now()+briefly > p.end()
}

func (p *densePlayer) sleepUntil(ctx context.Context, at time.Duration) {
	_ = p.env.Runtime.Sleep(ctx, min(at, p.end())-p.now()) // the callers look at ctx
}

// play starts a partition, reverts it, and waits for the recovery. It reports whether the partition has started.
func (p *densePlayer) play(ctx context.Context, m move, s *Step) bool {
	targets := p.targets(ctx, m, *s)
	former := p.env.Reactions.Leaders(ctx)
	s.At, s.For = round(p.now()), briefly
	s.Done = &Report{ID: s.ID, Fault: s.Fault, Arg: s.Arg}
	aimed := *s
	aimed.Targets = targets // only the report keeps them, since another node may lead in a repetition
	p.steps = append(p.steps, s)
	active, since := p.inject(ctx, s, aimed, func() {}, nil)
	if active == nil {
		return false
	}
	awaitProbe := p.env.Runtime.Go(func() { p.probe(ctx, s, active, since+manualPatience) })
	isReplaced := m.atLeader && p.awaitSuccessor(ctx, active.Targets(), former)
	p.sleepUntil(ctx, p.now()+p.pace.stay(m))
	awaitProbe()

	always := context.WithoutCancel(ctx)
	p.checkTraffic(always, s, since)
	p.heal(always, s, active)
	s.For = round(max(time.Millisecond, p.now()-s.At))
	if s.Done.Bit {
		p.partitions++
		p.noteTested(s)
	}
	if isReplaced {
		p.changes++
	}
	p.measurements = append(p.measurements, p.env.Runtime.Go(func() { p.awaitGone(always, s, active) }))
	if !m.isFollowed {
		p.awaitRecovery(ctx, p.atMost(p.patience()))
	}
	return true
}

// targets returns the nodes that a move needs. It returns nil if the variant chooses them itself.
func (p *densePlayer) targets(ctx context.Context, m move, s Step) []string {
	switch {
	case m.isAgain:
		return p.steps[len(p.steps)-1].Done.Targets
	case m.atLeader && p.successor != "": // the old leader may not have stepped down yet
		return []string{p.successor}
	case m.variant == "leader", m.variant == "majorities-ring":
		return nil
	}
	nodes := p.env.Nodes()
	leader, _ := p.env.LeaderNow(ctx) // without one, any node will do
	followers := slices.DeleteFunc(Shuffled(nodes, s.Rand()), func(n string) bool { return n == leader })
	switch {
	case m.atLeader && leader != "":
		return []string{leader}
	case m.variant == "majority":
		return followers[:Minority(len(nodes))]
	}
	return followers[:1]
}

// awaitSuccessor waits until a node that is not cut off has become the leader, and has served clients. It reports
// whether one has become the leader. The former leaders may go on claiming that role for a while.
func (p *densePlayer) awaitSuccessor(ctx context.Context, cutOff, former []string) bool {
	p.successor = ""
	isElected := p.poll(ctx, p.atMost(p.patience()), func(ctx context.Context) bool {
		leaders := p.env.Reactions.Leaders(ctx, cutOff...)
		former = slices.DeleteFunc(former, func(node string) bool { return !slices.Contains(leaders, node) })
		for _, node := range leaders {
			if !slices.Contains(cutOff, node) && !slices.Contains(former, node) {
				p.successor = node
			}
		}
		return p.successor != ""
	})
	if isElected {
		before := p.env.Reactions.ServedBy(p.successor)
		p.poll(ctx, p.atMost(p.pace.failover()), func(context.Context) bool {
			return p.env.Reactions.ServedBy(p.successor) >= before+servedEnough
		})
	}
	return isElected
}

// awaitRecovery waits until only one node leads, and all respond. If they never do, the run's last check reports that.
func (p *densePlayer) awaitRecovery(ctx context.Context, limit time.Duration) {
	p.successor = ""
	late := p.env.Nodes()
	p.poll(ctx, limit, func(ctx context.Context) bool {
		if len(p.env.Reactions.Leaders(ctx)) != 1 {
			return false
		}
		for len(late) > 0 && p.env.Responds(ctx, late[0]) {
			late = late[1:]
		}
		return len(late) == 0
	})
}
