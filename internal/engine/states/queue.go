package states

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/faultline-dev/faultline/internal/crashfs"
	"github.com/faultline-dev/faultline/internal/engine/runner"
)

// Turns counts how often each group was tried. The zero value is ready, and it is safe for
// concurrent use.
type Turns struct {
	mu    sync.Mutex
	tried map[string]int
}

// Recall notes the groups that an earlier search has tried.
func (t *Turns) Recall(earlier Tally) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for name, g := range earlier.Groups {
		t.add(name, g.Tried)
	}
}

func (t *Turns) add(name string, n int) {
	if t.tried == nil {
		t.tried = map[string]int{}
	}
	t.tried[name] += n
}

// A situation has the states of one group in which the clients have done the same last, such as a delete and
// then a compaction.
type situation struct {
	group       string
	setup       bool
	need        crashfs.Need
	ordinary    int // 0 if maintenance has run, and otherwise 1
	size, tried int
	waiting     []candidate
}

// queue decides which state comes next. Each group gets a turn first, and then the situations take turns. Kills
// matter most and have the fewest states, so they get half of all turns.
type queue struct {
	turns      *Turns
	tally      *Tally
	rng        *rand.Rand
	situations []*situation
	byName     map[string]*situation
	taken      int
}

func newQueue(turns *Turns, tally *Tally, rng *rand.Rand) *queue {
	return &queue{turns: turns, tally: tally, rng: rng, byName: map[string]*situation{}}
}

// group returns the name of a state's group. Single nodes run other code than members of a cluster.
func (c candidate) group(nodes int) string {
	name := c.state.Group
	switch {
	case c.scene.crash != nil:
		name = "in a recovery, " + name
	case c.inSetup():
		name = "in the setup, " + name
	}
	if nodes > 1 {
		name = "in a cluster, " + name
	}
	return name
}

// add takes the states of one scene. The last state of a group in an activity has a situation of its own, since
// work that is nearly done has changed most.
func (q *queue) add(all []candidate) {
	type episode struct {
		runner.Activity

		group  string
		folder int
	}
	episodes, last := make([]episode, len(all)), map[episode]int{}
	for i, c := range all {
		e := episode{group: c.group(q.tally.Nodes), folder: c.folder}
		if c.scene.crash == nil {
			e.Activity = c.scene.clients.Activity(c.time())
		}
		episodes[i], last[e] = e, max(last[e], c.state.At)
	}
	for i, c := range all {
		e := episodes[i]
		name := fmt.Sprintln(e.group, c.need(), e.Write, e.Task, last[e] == c.state.At)
		s := q.byName[name]
		if s == nil {
			s = &situation{group: e.group, setup: c.inSetup(), need: c.need(), ordinary: 1}
			if e.Task != "" {
				s.ordinary = 0
			}
			q.byName[name] = s
			q.situations = append(q.situations, s)
		}
		s.size++
		s.waiting = append(s.waiting, c)
		q.tally.offer(e.group)
	}
}

// next removes and returns a state, or nil if none is left. first is set if this recording has not tried its
// group yet.
func (q *queue) next() (_ *candidate, first bool) {
	q.turns.mu.Lock()
	defer q.turns.mu.Unlock()
	q.taken++
	var best *situation
	for _, s := range q.situations {
		if len(s.waiting) > 0 && (best == nil || q.compare(s, best) < 0) {
			best = s
		}
	}
	if best == nil {
		return nil, false
	}
	q.turns.add(best.group, 1)
	best.tried++
	i := q.rng.IntN(len(best.waiting))
	c := best.waiting[i]
	best.waiting = slices.Delete(best.waiting, i, i+1)
	return &c, q.tally.Groups[best.group].Tried == 0
}

// compare orders situations. Kills and the others alternate. Within each, new groups and then those with the
// fewest turns come first, then mild crashes, and then maintenance and rare ones, since other tests hardly reach them.
func (q *queue) compare(a, b *situation) int {
	tried := q.turns.tried
	if kill := a.rank() == 0; kill != (b.rank() == 0) {
		if killsTurn := q.taken%2 == 1; kill == killsTurn {
			return -1
		}
		return 1
	}
	return cmp.Or(
		cmp.Compare(min(1, tried[a.group]), min(1, tried[b.group])),
		cmp.Compare(a.tried, b.tried),
		cmp.Compare(q.wear(a), q.wear(b)),
		cmp.Compare(a.rank(), b.rank()),
		cmp.Compare(a.ordinary, b.ordinary),
		cmp.Compare(a.size, b.size),
	)
}

// rank is 0 for a kill. A crash in the setup loses no data, so it comes last.
func (s *situation) rank() int {
	if s.setup {
		return int(crashfs.POSIX) + 1 + int(s.need)
	}
	return int(s.need)
}

// wear counts the turns of a power cut's group in all recordings, since one recording has no time for all its
// situations. It is 0 for a kill.
func (q *queue) wear(s *situation) int {
	return q.turns.tried[s.group] * min(1, s.rank())
}
