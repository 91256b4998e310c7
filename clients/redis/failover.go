package redis

import (
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// promotedAt is the measurement of a fail-over that says when each node was last promoted, in Unix milliseconds.
const promotedAt = "promoted_at_ms"

func failoverGapOption() options.Option {
	return options.Option{
		Name: "failover-gap", Kind: options.Duration, Advanced: true, Default: "0s", Min: "0s", Max: "10m",
		Doc: "time before the fault admin:failover promotes the same node of a Cluster again; " +
			"a node forgets its last election only after four node timeouts",
		Fixed: "a hunt must also try fail-overs that follow each other closely",
	}
}

// failOver promotes a replica, and waits until its new role is reported.
func failOver(ctx context.Context, a cluster.Attempt) (map[string]any, error) {
	ctx, cancel := context.WithTimeout(ctx, taskTimeout)
	defer cancel()
	t := clients.TargetOf(a, askTimeout)
	if t.Options.String("mode") == clustered {
		return takeOver(ctx, t, a)
	}
	old, err := primaryFor(ctx, t)
	if err != nil {
		return nil, err
	}
	s, err := dial(ctx, t, t.Node, sentinelPort)
	if err != nil {
		return nil, err
	}
	defer s.close()
	a.Announce(map[string]any{"from": old.Name})
	if err := s.rdb.Do(ctx, "SENTINEL", "FAILOVER", nameOfPrimary(t.Options)).Err(); err != nil {
		return nil, classify(err, true)
	}
	var now cluster.Node
	if err := await(ctx, old.Name+" is still the primary", func() (bool, error) {
		now, err = primaryFor(ctx, t)
		return err == nil && now.Name != old.Name, nil
	}); err != nil {
		return nil, err
	}
	return map[string]any{"to": now.Name}, nil
}

// takeOver makes a replica in a cluster replace its primary. If the attempt's node is a primary, or was promoted
// too recently, it chooses another node.
func takeOver(ctx context.Context, t clients.Target, a cluster.Attempt) (map[string]any, error) {
	nodes := a.Cluster.Nodes()
	candidates := []cluster.Node{a.Node}
	for _, i := range a.Rand.Perm(len(nodes)) {
		candidates = append(candidates, nodes[i])
	}
	earlier, _ := a.Previous[promotedAt].(map[string]int64)
	gap := t.Options.Duration("failover-gap")
	for _, n := range candidates {
		if time.Since(time.UnixMilli(earlier[n.Name])) < gap {
			continue
		}
		if _, err := replicasOf(ctx, a.Cluster, n); !errors.Is(err, errReplica) {
			continue
		}
		if err := promote(ctx, t, n, a.Announce); err != nil || gap == 0 {
			return nil, err
		}
		times := map[string]int64{}
		maps.Copy(times, earlier)
		times[n.Name] = time.Now().UnixMilli()
		return map[string]any{promotedAt: times}, nil
	}
	return nil, errors.New("no replica responds and may be promoted yet")
}

func promote(ctx context.Context, t clients.Target, replica cluster.Node, announce func(map[string]any)) error {
	c, err := dial(ctx, t, replica, redisPort)
	if err != nil {
		return err
	}
	defer c.close()
	announce(map[string]any{"to": replica.Name})
	if err := c.rdb.ClusterFailover(ctx).Err(); err != nil {
		return classify(err, true)
	}
	return await(ctx, replica.Name+" is still a replica", func() (bool, error) {
		info, err := c.rdb.Info(ctx, "replication").Result()
		return strings.Contains(info, "role:master"), err
	})
}
