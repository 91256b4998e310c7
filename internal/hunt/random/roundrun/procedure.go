// Package roundrun plays the rounds of a schedule on one running cluster. Each round changes who is
// connected, waits until the system has reacted, lets the clients write, and reads at every connected
// node. The result is an ordinary run, which the workloads' checkers judge.
//
// A partition in a round resets connections, so that the nodes notice it without a timeout. For an interruption, the
// agent counts the TCP segments of each new connection. A server may join two messages in one segment, so later
// messages repeat less reliably than the first few.
package roundrun

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/lineup"
	"github.com/faultline-dev/faultline/workloads"
)

// longestRound is more than all deadlines of one round together. It only ends a run that hangs.
const longestRound = 10 * time.Minute

// EndedIn returns the reason of a run whose rounds have ended early, because the nodes differed or did not serve.
func EndedIn(round int, stopped string) string {
	return fmt.Sprintf("the rounds ended in round %d, because %s", round, stopped)
}

// The writes before the first round create nearly all keys. Creating a key can take several requests, of which
// a leader that is cut off would get only the first.
const firstWritesPerKey, firstWritesMax = 3, 100

// Procedure returns the procedure for a schedule with rounds. nodes are those that take part in them.
func Procedure(plan nemesis.Plan, nodes []string) runner.Procedure { return procedure{plan, nodes} }

type procedure struct {
	plan  nemesis.Plan
	nodes []string
}

// Requirements implements runner.Procedure.
func (p procedure) Requirements(*workloads.Instance) runner.Requirements {
	late := len(p.plan.Rounds)
	if p.plan.Time > 0 {
		late = 1
	}
	const others = 2 // the choice of the first leader, and the round that connects all nodes
	return runner.Requirements{Overtime: p.plan.Time + time.Duration(late+others)*longestRound, Eager: true}
}

// Perform implements runner.Procedure.
func (p procedure) Perform(ctx, mainCtx context.Context, h *runner.Handle) error {
	player := &player{
		h: h, rt: h.Runtime, faults: nemesis.NewManual(h.Runtime, h.Nemesis.Env()),
		watcher: newWatcher(h), clients: startClients(mainCtx, h),
		lineup: lineup.New(p.nodes), holding: map[string][]*nemesis.Injection{}, written: p.plan.Seed == 0,
	}
	defer h.Run.WatchRoles(ctx)()
	executed, err := player.playAndRevert(mainCtx, p.plan)
	if mainCtx.Err() == nil {
		player.noteUntested(executed)
	}
	player.clients.finish(mainCtx)
	return h.Run.Finish(ctx, mainCtx, errors.Join(err, h.Nemesis.StorePlan(executed)))
}

// A player plays the rounds of one run.
type player struct {
	h       *runner.Handle
	rt      cluster.Runtime
	faults  *nemesis.Manual
	watcher *watcher
	clients clientsOfRun

	played int // the rounds so far
	lineup lineup.Lineup
	// holding has the faults that keep each node away.
	holding map[string][]*nemesis.Injection
	// passing has the faults that the next change of the connections ends, such as an interruption.
	passing []*nemesis.Injection
	// cuts has the faults of single links, which also last until the next change.
	cuts []*nemesis.Injection
	// unsent has the nodes whose last writes would still arrive then, unless their connections are reset.
	unsent []string
	// unread is set unless the latest round has let clients read at all nodes.
	unread bool
	// idle is set from the silence at the end of a round until the faults of the next one have begun.
	idle bool
	// led is set if the lineup begins with a node that was seen to lead.
	led bool
	// askedAway is set once a round has asked for writes while a node was away.
	askedAway bool
	// written is set unless the rounds were drawn. Drawn rounds are many, so some parts of them may be skipped.
	written bool
}

// playAndRevert returns the schedule as it was executed. Even after a panic, no fault remains.
func (p *player) playAndRevert(ctx context.Context, plan nemesis.Plan) (executed nemesis.Plan, err error) {
	defer func() {
		executed.Steps, err = p.faults.Close(ctx)
		p.clients.stop()
	}()
	executed = nemesis.Plan{Format: plan.Format, Seed: plan.Seed, Leader: p.begin(ctx, plan)}
	began := p.h.History.Now()
	var stopped error
	for _, r := range plan.Rounds {
		executed.Rounds = append(executed.Rounds, r)
		stopped = p.play(ctx, r)
		elapsed := p.h.History.Now() - began // a replay must read the clock too, since that advances a simulated one
		if stopped != nil || ctx.Err() != nil || plan.Time > 0 && elapsed >= p.timeLimit(plan.Time) {
			break
		}
	}
	if stopped == nil && ctx.Err() == nil && p.unread {
		stopped = p.play(ctx, nemesis.Round{})
	}
	p.clients.stopLoad()
	if stopped == nil {
		p.clients.showChanges(ctx, p.lineup.Connected)
	} else if ctx.Err() == nil {
		p.addProblem(EndedIn(p.played, stopped.Error()))
	}
	if stall, ok := errors.AsType[*stallError](stopped); ok {
		p.examine(ctx, stall)
	}
	return executed, nil
}

// timeLimit returns the time after which no round begins. A slow store plays only a few rounds in the planned time, so
// it gets more while it still lacks the writes that its verdict needs.
func (p *player) timeLimit(planned time.Duration) time.Duration {
	const extension = 2
	unserved := slices.ContainsFunc(p.clients, func(t *team) bool { return !t.served })
	if p.askedAway && unserved && !p.h.Speed.Quick() {
		return extension * planned
	}
	return planned
}

// begin gives the nodes some data, and returns their leader. If another node is wanted, it cuts off
// leaders for as long as a majority remains.
func (p *player) begin(ctx context.Context, plan nemesis.Plan) (leader string) {
	if plan.Rounds[0].For == "" { // a load writes enough by itself
		p.clients.write(ctx, p.lineup, min(firstWritesPerKey*max(1, p.h.Keys), firstWritesMax))
	}
	wanted := plan.Leader
	leader = p.watcher.first(ctx, p.lineup)
	var away []string
	for wanted != "" && leader != "" && leader != wanted && len(away) < p.watcher.tolerates(p.lineup) {
		away = append(away, leader)
		p.connect(ctx, nemesis.Round{}, away)
		leader, _ = p.watcher.await(ctx, p.lineup) // the rounds will show if the cluster stays unwell
	}
	if away != nil {
		p.connect(ctx, nemesis.Round{}, nil)
		leader, _ = p.watcher.await(ctx, p.lineup)
		p.clients.write(ctx, p.lineup, 1)
	}
	p.clients.each(func(t *team) { t.acknowledged = 0 })
	p.lineup, p.led = p.lineup.LedBy(leader), leader != ""
	return leader
}

// noteUntested records what the rounds were to do, and have never done. One interruption may miss its moment,
// but each kind of fault must take effect at least once.
func (p *player) noteUntested(executed nemesis.Plan) {
	tookEffect := map[string]bool{}
	for _, s := range executed.Steps {
		kind := s.Spec().String()
		switch {
		case s.When != nil && p.written:
			kind = "the interruption of a catch-up by " + kind
		case s.When != nil:
			kind = "the interruption of a catch-up"
		case strings.Contains(s.Arg, "|"): // followers need not use the link between them
			kind = "the cut of single links"
		}
		tookEffect[kind] = tookEffect[kind] || s.Done.Bit
	}
	for _, kind := range slices.Sorted(maps.Keys(tookEffect)) {
		if !tookEffect[kind] {
			p.addProblem(kind + " never took effect")
		}
	}
	for _, t := range p.clients {
		if p.askedAway && !t.served {
			t.h.History.AddProblem("no write succeeded while a node was away: see the errors returned to clients")
		}
	}
}

func (p *player) addProblem(reason string) {
	for _, t := range p.clients {
		t.h.History.AddProblem(reason)
	}
}
