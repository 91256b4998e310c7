package states

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/faultline-dev/faultline/internal/crashfs"
)

// Turns counts how often each group and each situation was tried. The zero value is ready, and it is safe for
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
	group, name string
	setup       bool
	need        crashfs.Need
	size        int
	waiting     []candidate
}

// queue decides which state comes next. Each group gets a turn first, and then the situations take turns.
type queue struct {
	turns      *Turns
	tally      *Tally
	rng        *rand.Rand
	situations []*situation
	byName     map[string]*situation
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

func (q *queue) add(all []candidate) {
	for _, c := range all {
		group := c.group(q.tally.Nodes)
		name := fmt.Sprint(group, "; ", q.tally.Workload, "; ", c.need())
		if c.scene.crash == nil {
			name += "; " + c.scene.clients.Activity(c.time())
		}
		s := q.byName[name]
		if s == nil {
			s = &situation{group: group, name: name, setup: c.inSetup(), need: c.need()}
			q.byName[name] = s
			q.situations = append(q.situations, s)
		}
		s.size++
		s.waiting = append(s.waiting, c)
		q.tally.offer(group)
	}
}

// next removes and returns a state, or nil if none is left. first is set if this recording has not tried its
// group yet. If late is set, it returns only a state of a group that no recording has tried.
func (q *queue) next(late bool) (_ *candidate, first bool) {
	q.turns.mu.Lock()
	defer q.turns.mu.Unlock()
	var best *situation
	for _, s := range q.situations {
		if len(s.waiting) > 0 && (best == nil || q.compare(s, best) < 0) {
			best = s
		}
	}
	if best == nil || late && q.turns.tried[best.group] > 0 {
		return nil, false
	}
	q.turns.add(best.group, 1)
	q.turns.add(best.name, 1)
	i := q.rng.IntN(len(best.waiting))
	c := best.waiting[i]
	best.waiting = slices.Delete(best.waiting, i, i+1)
	return &c, q.tally.Groups[best.group].Tried == 0
}

// compare orders situations by their turns. Then mild crashes come first, since they matter most, and then
// rare ones, since other tests hardly reach them. A crash in the setup loses no data, so it comes last.
func (q *queue) compare(a, b *situation) int {
	tried := q.turns.tried
	return cmp.Or(
		cmp.Compare(min(1, tried[a.group]), min(1, tried[b.group])),
		cmp.Compare(tried[a.name], tried[b.name]),
		cmp.Compare(a.rank(), b.rank()),
		cmp.Compare(a.size, b.size),
	)
}

func (s *situation) rank() int {
	if s.setup {
		return int(crashfs.POSIX) + 1 + int(s.need)
	}
	return int(s.need)
}
