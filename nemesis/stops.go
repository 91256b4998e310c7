package nemesis

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/cluster"
)

// Stop asks the processes of a node to end, and kills those that still run after grace. They stay dead
// until Revive is called with the same id.
func (e *Env) Stop(ctx context.Context, id, node string, grace time.Duration) (cluster.Exit, error) {
	s, ok := e.Cluster.(cluster.Stopper)
	if !ok {
		return cluster.Exit{}, cluster.Missing(e.Cluster, "stop nodes gracefully")
	}
	e.held.set(e.held.killed, node, id, true)
	waiting, cancel := e.Runtime.WithTimeout(ctx, grace+e.Timeout)
	defer cancel()
	exit, err := s.Stop(waiting, node, grace)
	if err != nil {
		return exit, err
	}
	return exit, e.settleKill(ctx, node)
}
