package hunt

import (
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/nemesis"
)

const (
	// sequel begins the ID of a step that follows a strike.
	sequel = "sequel-"
	// hold is the fault that keeps a file operation waiting.
	hold = "call"
)

// trigger returns the side of the point whose turn it is for a kind of crash. Writes are at risk until their
// sync has ended, and changes of a folder until long after they were made. A kill loses neither.
func (p *point) trigger(crash string) *nemesis.Trigger {
	before := p.tries[crash]%3 == 2
	if crash != kill {
		before = p.Op == cluster.CallSync && !before
	}
	if before {
		return &nemesis.Trigger{Before: p.Op, Path: p.Path}
	}
	return &nemesis.Trigger{After: p.Op, Path: p.Path}
}

// reachable returns at most n of the points that the run will probably pass, in the order of their turns.
func (p *planner) reachable(k *knowledge, n int, fits func(*point) bool) []*point {
	if !p.disks || p.named {
		return nil
	}
	own := slices.Concat(p.settings, faultFeatures(p.plan, p.faults), []string{restarts})
	return k.due(n, p.crash, func(at *point) bool { return fits(at) && k.likely(at, own) })
}

// opening crashes the victim early. So the run tests this fault even if no trigger fires, and the victim
// passes the points of a start. opening returns the time of the crash.
func (p *planner) opening() time.Duration {
	s := p.timed(p.crash, brief/3)
	s.At, s.Targets = p.share(0.06, 0.12), []string{p.victim}
	return p.add(s).At
}

// barrage strikes one crash point after the other, as fast as a node recovers. Mostly all strikes hit one
// node, so that the others keep a majority and the true data.
func (p *planner) barrage(k *knowledge) {
	at, node := p.opening(), oneOf(p.rng, p.victim, p.victim, p.victim, "")
	room := max(2, int((p.window()-at)/p.cycle())-1)
	points := p.reachable(k, room, func(point *point) bool { return !k.empty(point.Path) })
	if len(points) < room || p.rng.IntN(2) == 0 { // such a file holds no data, but marks a moment of the start
		points = append(points, p.reachable(k, 1, func(point *point) bool { return k.empty(point.Path) && point.Struck == 0 })...)
	}
	if len(points) == 0 { // this shows what points there are
		p.strikeAt(&nemesis.Trigger{After: cluster.CallWrite, Node: node}, at+p.cycle())
	}
	slices.SortStableFunc(points, func(a, b *point) int { return a.Calls - b.Calls }) // the rare ones wait longest
	for _, point := range points {
		if point.recovery() {
			p.strike(point, node, at)
		} else {
			p.strike(point, node, at+p.cycle())
		}
		at += p.cycle()
	}
}

// strike adds a strike at a crash point of one node, or with "" of any. It waits from the time `from` on.
func (p *planner) strike(at *point, node string, from time.Duration) {
	when := at.trigger(p.crash)
	if when.Node = node; at.frequent() {
		when.Count = 1 + p.rng.IntN(8) // not always the first call of a series
	}
	if at.frequent() && from < p.window()/2 && p.rng.IntN(4) == 0 {
		p.holdAt(when, from)
		return
	}
	s := p.strikeAt(when, from)
	// Many bugs show only if the leader is lost right after a strike.
	if p.leader && p.t.Nodes > 1 && !at.recovery() && at.frequent() && p.rng.IntN(6) == 0 {
		next := p.timed(kill+":leader", brief)
		next.ID, next.At, next.When = sequel+s.ID, 0, &nemesis.Trigger{Started: s.ID}
		p.add(next)
	}
}

// strikeAt adds a crash with a trigger.
func (p *planner) strikeAt(when *nemesis.Trigger, from time.Duration) nemesis.Step {
	s := p.timed(p.crash, brief/3)
	s.At, s.When = min(from, p.window()-s.For), when
	return p.add(s)
}

// holdAt keeps a call waiting, and crashes the node after its other threads have had time to go on.
func (p *planner) holdAt(when *nemesis.Trigger, from time.Duration) {
	s := p.during(hold+":hold", from, from+brief)
	s.When = when
	s = p.add(s)
	crash := p.timed(p.crash, brief/3)
	crash.ID, crash.At, crash.When = sequel+s.ID, 0, &nemesis.Trigger{Started: s.ID, Delay: p.between(20*time.Millisecond, brief/4).String()}
	p.add(crash)
}
