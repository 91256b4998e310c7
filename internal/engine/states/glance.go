package states

import (
	"context"
	"math/rand/v2"
	"time"
)

// A cluster needs seconds to form, but a node that refuses its folder exits at once. So between two states of
// a cluster, the search glances at others: it starts only the one node, and tries the state out of its turn if
// that exits. A glance alone does not count as a try.
const (
	// A glance lasts glanceTime, and glanceFactor times as long as a single node needs to start.
	glanceTime   = 50 * time.Millisecond
	glanceFactor = 2
	// glanceShare is the part of a state's time that glances get after it.
	glanceShare = 2
)

// glances has the states at which the search has not glanced yet.
type glances struct {
	queue  *queue
	lasts  time.Duration
	exited map[string]bool // the groups of which one state has ended a node
}

// newGlances returns nil unless the time of a single node's start is known.
func newGlances(turns *Turns, nodes int, rng *rand.Rand) *glances {
	own := turns.clone()
	if nodes == 1 || own.start == 0 {
		return nil
	}
	uncounted := &Tally{Nodes: nodes, Groups: map[string]Group{}}
	return &glances{newQueue(own, uncounted, rng), glanceTime + glanceFactor*own.start, map[string]bool{}}
}

// glance looks for a state that ends a node, until a time. It tries the first that it finds.
func (s *search) glance(ctx context.Context, until time.Time) error {
	for g := s.glances; g != nil && !s.Over() && time.Now().Before(until); {
		c, _ := g.queue.next()
		if c == nil {
			return nil
		}
		group := c.group(1)
		if g.exited[group] {
			continue
		}
		exits, err := s.host.Exits(ctx, c.scene.folders[c.folder], c.tree(c.folder), g.lasts)
		if err != nil {
			return err
		}
		if exits && s.queue.remove(*c) {
			g.exited[group] = true
			return s.try(ctx, *c, false)
		}
	}
	return nil
}
