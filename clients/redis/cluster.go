package redis

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/options"
)

// slots is the number of slots of a Redis cluster.
const slots = 16384

// addresser returns a node's IP address, since CLUSTER MEET accepts no host names.
type addresser interface {
	Addr(node string) (string, error)
}

// initialize joins the nodes of a cluster: the first half become primaries, the others their
// replicas. Other modes need no initialization.
func initialize(ctx context.Context, c cluster.Cluster, o options.Values) error {
	return formCluster(ctx, c, o, len(c.Nodes())/2)
}

// formCluster is like initialize, with a given number of primaries.
func formCluster(ctx context.Context, c cluster.Cluster, o options.Values, primaries int) error {
	if _, running := c.(clients.Existing); running || o.String("mode") != clustered {
		return nil
	}
	addrs, ok := c.(addresser)
	if !ok {
		return cluster.Missing(c, "provide its nodes' addresses, which are necessary to connect a Redis cluster")
	}
	j := &joining{addrs: addrs, primaries: primaries}
	defer j.close()
	for _, n := range c.Nodes() {
		conn, err := dialStarting(ctx, c, n)
		if err != nil {
			return err
		}
		j.nodes, j.conns = append(j.nodes, n), append(j.conns, conn)
	}
	for _, step := range []func(context.Context) error{j.meet, j.deal, j.replicate} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("redis: cannot form a cluster: %w", err)
		}
	}
	return nil
}

// pause is the delay between attempts.
const pause = 50 * time.Millisecond

// dialStarting connects to a node that may still be starting.
func dialStarting(ctx context.Context, all cluster.Cluster, n cluster.Node) (*conn, error) {
	var c *conn
	err := wait.Retry(ctx, pause, func() (err error) {
		c, err = dial(ctx, clients.Target{Cluster: all, Timeout: time.Second}, n, redisPort)
		return err
	})
	return c, err
}

// joining is a cluster that is being created.
type joining struct {
	addrs     addresser
	nodes     []cluster.Node
	conns     []*conn
	primaries int
}

func (j *joining) close() {
	for _, c := range j.conns {
		c.close()
	}
}

// meet gives every node a different epoch, and then connects the nodes. Redis refuses to set the
// epoch once a node has peers.
func (j *joining) meet(ctx context.Context) error {
	for i, c := range j.conns {
		if err := c.rdb.Do(ctx, "CLUSTER", "SET-CONFIG-EPOCH", i+1).Err(); err != nil {
			return err
		}
	}
	for _, n := range j.nodes[1:] {
		addr, err := j.addrs.Addr(n.Name)
		if err != nil {
			return err
		}
		meet := []any{"CLUSTER", "MEET", addr, serverPort}
		if n.Home != nil {
			meet = []any{"CLUSTER", "MEET", n.Home.Addresses[0], n.Home.Port(cluster.Port{Name: redisPort}), n.Home.Port(cluster.Port{Name: busPort})}
		}
		if err := j.conns[0].rdb.Do(ctx, meet...).Err(); err != nil {
			return err
		}
	}
	return nil
}

// deal distributes the slots to the primaries.
func (j *joining) deal(ctx context.Context) error {
	for i := range j.primaries {
		first, last := i*slots/j.primaries, (i+1)*slots/j.primaries-1
		if err := j.conns[i].rdb.ClusterAddSlotsRange(ctx, first, last).Err(); err != nil {
			return err
		}
	}
	return nil
}

// replicate waits until all nodes know each other, and then assigns replicas to the primaries.
func (j *joining) replicate(ctx context.Context) error {
	for i, c := range j.conns {
		if err := c.awaitNodes(ctx, len(j.conns)); err != nil {
			return err
		}
		if i < j.primaries {
			continue
		}
		id, err := j.conns[i%j.primaries].rdb.Do(ctx, "cluster", "myid").Text()
		if err != nil {
			return err
		}
		for { // retry, since the node may not know yet that the other one is a primary
			if err = c.rdb.ClusterReplicate(ctx, id).Err(); err == nil {
				break
			}
			if wait.Sleep(ctx, pause) != nil {
				return err
			}
		}
	}
	return nil
}

// awaitNodes waits until the node knows n nodes.
func (c *conn) awaitNodes(ctx context.Context, n int) error {
	return wait.Poll(ctx, pause, func() (bool, error) {
		info, err := c.rdb.ClusterInfo(ctx).Result()
		return err == nil && strings.Contains(info, fmt.Sprintf("cluster_known_nodes:%d\r", n)), err
	})
}

// slotOf returns the slot of a key. If the key contains braces, only the text in the first braces
// counts: {a}:lock and {a}:data have the same slot.
func slotOf(key string) int {
	if i := strings.IndexByte(key, '{'); i >= 0 {
		if n := strings.IndexByte(key[i+1:], '}'); n > 0 {
			key = key[i+1 : i+1+n]
		}
	}
	var crc uint16
	for _, b := range []byte(key) {
		crc ^= uint16(b) << 8
		for range 8 {
			if crc&0x8000 != 0 {
				crc = crc<<1 ^ 0x1021
			} else {
				crc <<= 1
			}
		}
	}
	return int(crc) % slots
}
