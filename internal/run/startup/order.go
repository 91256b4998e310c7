package startup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/run/probes/health"
	"github.com/faultline-dev/faultline/internal/run/probes/service"
)

// This file starts the nodes of a system file one after the other, if they do not form a cluster when they start together.

// ErrOrder means that the nodes may form a cluster if they are started in order.
var ErrOrder = errors.New("the nodes did not come up when they started together")

// AloneFor is how long the others wait for a first node that listens, but does not serve. It may need them for a
// majority. One that does not has elected itself by then: the timeouts of Raft libraries are at most 2 s by default.
const AloneFor = 4 * time.Second

// A staggered cluster can start its nodes one after the other.
type staggered interface {
	UpFirst(ctx context.Context) error
	Join(ctx context.Context, node string) error
}

func (sw *startWatch) canStagger() bool {
	_, isStaggered := sw.Cluster.(staggered)
	hasOwnOrder := sw.System.Startup.Compose != nil
	return isStaggered && sw.Declared() && !hasOwnOrder && len(sw.Planned.Nodes) > 1
}

func (sw *startWatch) canReorder() bool {
	return sw.canStagger() && !sw.Store.InOrder && !sw.haveWorked()
}

// mayNeedOrder marks the errors of a start that another order could avoid.
func (sw *startWatch) mayNeedOrder(err error) error {
	ended := errors.Is(err, cluster.ErrEnded) || health.Hopeless(err)
	unjoined := errors.Is(err, clients.ErrApart) || errors.Is(err, service.ErrNoService) && sw.Store.System.Startup.Joins
	if sw.canReorder() && (ended || unjoined) {
		return fmt.Errorf("%w: %w", ErrOrder, err)
	}
	return err
}

// startNodes creates and starts the nodes.
func (s *Start) startNodes(ctx context.Context) error {
	if !s.Store.InOrder || !s.startWatch.canStagger() {
		return s.Cluster.Up(ctx)
	}
	c := s.Cluster.(staggered)
	if err := c.UpFirst(ctx); err != nil {
		return err
	}
	s.reached = true
	nodes := s.Cluster.Nodes()
	s.awaitFirst(ctx, nodes[0])
	for _, n := range nodes[1:] {
		if err := c.Join(ctx, n.Name); err != nil {
			return err
		}
		s.awaitListening(ctx, n)
	}
	return nil
}

// awaitFirst waits until other nodes can join the first one. If they cannot, their start shows why.
func (s *Start) awaitFirst(ctx context.Context, first cluster.Node) {
	began := s.Runtime.Now()
	if !s.awaitListening(ctx, first) {
		return
	}
	ctx, cancel := s.Runtime.WithTimeout(ctx, max(AloneFor, s.Runtime.Now()-began))
	defer cancel()
	prober := s.firstProbes.probes()
	for s.Runtime.Sleep(ctx, health.ReadyPause) == nil {
		// Before the setup, an operation could create what the setup is to create.
		if prober != nil && s.System.Startup.Init == nil && prober.Accepts(ctx, first.Name) {
			return
		}
	}
}

// awaitListening reports whether a node listens within its share of the time for the start. It may open its port
// only when a majority runs.
func (s *Start) awaitListening(ctx context.Context, n cluster.Node) bool {
	ctx, cancel := s.Runtime.WithTimeout(ctx, s.UpLimit/time.Duration(len(s.Planned.Nodes)+1))
	defer cancel()
	for clients.Listens(ctx, n.Ports[s.System.Ports[0].Name]) != nil {
		if s.Health.Exited(ctx, n.Name) || s.Runtime.Sleep(ctx, health.ReadyPause) != nil {
			return false
		}
	}
	return ctx.Err() == nil
}
