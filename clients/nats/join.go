package nats

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
)

// When a new cluster starts, a server of NATS 2.10.25 sometimes follows the leader of the metadata, but never becomes
// one of its peers. Streams with a replica on each server are then refused with "no suitable peers for placement".
// Waiting does not help, but a restart of that server does.

// joinTime is how long servers get to join once there is a leader. They usually need one heartbeat, which is a second.
const joinTime = 5 * time.Second

// restartLeftOut restarts the servers that the leader of the metadata does not list. It leaves alone servers that do
// not answer, so that a crash is still reported.
func restartLeftOut(ctx context.Context, nodes cluster.Cluster) error {
	killer, ok := nodes.(cluster.Killer)
	if !ok {
		return nil
	}
	for _, name := range leftOut(ctx, nodes.Nodes()) {
		if err := killer.Kill(ctx, name); err != nil {
			return fmt.Errorf("cannot stop %s, which has not joined the cluster: %w", name, err)
		}
		if err := killer.Start(ctx, name); err != nil {
			return fmt.Errorf("cannot restart %s, which has not joined the cluster: %w", name, err)
		}
	}
	return nil
}

// leftOut returns the servers that answer, but are no peers of the leader. It returns none if no server leads.
func leftOut(ctx context.Context, nodes []cluster.Node) []string {
	var answering, joined []string
	for _, n := range nodes {
		var jsz struct {
			Meta struct {
				Leader   string
				Replicas []struct{ Name string }
			} `json:"meta_cluster"`
		}
		try, cancel := context.WithTimeout(ctx, leaderTimeout)
		err := monitor(try, n, "/jsz", &jsz)
		cancel()
		if err != nil {
			continue
		}
		answering = append(answering, n.Name)
		if jsz.Meta.Leader != n.Name {
			continue
		}
		joined = append(joined, n.Name)
		for _, peer := range jsz.Meta.Replicas {
			joined = append(joined, peer.Name)
		}
	}
	if joined == nil {
		return nil
	}
	return slices.DeleteFunc(answering, func(name string) bool { return slices.Contains(joined, name) })
}
