package redis_test

import (
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

func TestANodeIsPromotedAgainOnlyAfterTheGap(t *testing.T) {
	tasks := redis.System().Admin.Tasks
	failover := tasks[slices.IndexFunc(tasks, func(task cluster.Task) bool { return task.Name == "failover" })]
	for gap, want := range map[string]int64{"0s": 3, "1m": 2} {
		var promotions atomic.Int64
		// Each server wins at once, and is a replica again at the next attempt.
		replica := func(command []string) string {
			if command[0] == "CLUSTER" {
				promotions.Add(1)
			}
			return map[string]string{"ROLE": "*1\r\n$5\r\nslave", "CLUSTER": "+OK", "INFO": "$11\r\nrole:master"}[command[0]]
		}
		servers := []*tiny{startTiny(t, replica), startTiny(t, replica)}
		_, at := declare(t, "redis", servers...)
		nodes := at[0].Cluster.Nodes()
		for i, n := range nodes {
			n.Ports["redis"] = servers[i].addr
		}
		a := cluster.Attempt{Node: nodes[0], Cluster: at[0].Cluster, Rand: rand.New(rand.NewPCG(1, 1)), Announce: func(map[string]any) {}}
		a.Options, _ = options.Resolve(redis.System().Options, map[string]string{"mode": "cluster", "failover-gap": gap})
		for range 3 {
			if measured, err := failover.Run(t.Context(), a); err == nil {
				a.Previous = measured
			}
		}
		if promotions.Load() != want {
			t.Errorf("with a gap of %s, two nodes were promoted %d times, want %d", gap, promotions.Load(), want)
		}
	}
}
