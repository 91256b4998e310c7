package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/options"
)

const (
	// createTimeout is the overall timeout for creating the streams; createTry is the timeout per
	// request.
	createTimeout, createTry = time.Minute, 3 * time.Second
	// leaderTimeout is the timeout for asking a server for the leader.
	leaderTimeout = time.Second
)

// streamInfo is what a server says about a stream.
type streamInfo struct {
	Name    string
	Cluster struct{ Name, Leader string }
	State   struct {
		Messages    int64
		First       int64     `json:"first_seq"`
		Last        int64     `json:"last_seq"`
		Written     time.Time `json:"last_ts"`
		NumSubjects int       `json:"num_subjects"`
		Subjects    map[string]int64
	}
}

// info fetches a stream's state from its leader. It fails if the stream has no leader.
func (c *Client) info(ctx context.Context, stream string, request map[string]any) (info streamInfo, err error) {
	err = c.api(ctx, "STREAM.INFO."+stream, request, &info)
	if err == nil && info.Cluster.Name != "" && info.Cluster.Leader == "" {
		err = fmt.Errorf("nats: the stream %s has no leader", stream)
	}
	return info, err
}

// nodeOf returns server if it is the name of a cluster node, and "" otherwise.
func nodeOf(c cluster.Cluster, server string) string {
	if slices.ContainsFunc(c.Nodes(), func(n cluster.Node) bool { return n.Name == server }) {
		return server
	}
	return ""
}

// eachStream opens a session and calls f for the key-value stream and the log stream. It ignores a
// missing stream, since the workload reports that as data loss.
func eachStream(ctx context.Context, t clients.Target, f func(c *Client, stream string) error) error {
	c, err := Open(ctx, t)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	// Keep the log last. A bug in NATS 2.10.22 loses the most recently created stream, and the log
	// workload should expose it.
	for _, stream := range []string{c.bucket(), c.name} {
		if err := f(c, stream); err != nil && code(err) != jetstream.JSErrCodeStreamNotFound {
			return err
		}
	}
	return nil
}

// create creates the streams. If faultline started the servers, it retries until they are up.
func create(ctx context.Context, nodes cluster.Cluster, o options.Values) error {
	ctx, cancel := context.WithTimeout(ctx, createTimeout)
	defer cancel()
	t := clients.Target{Node: nodes.Nodes()[0], Cluster: nodes, Timeout: createTry}
	hopeful := time.Now() // the last time at which waiting could still help
	for {
		err := eachStream(ctx, t, func(c *Client, stream string) error {
			ctx, cancel := context.WithTimeout(ctx, createTry)
			defer cancel()
			config := map[string]any{
				"name": stream, "subjects": []string{c.subject(">")}, "storage": "file", "discard": "new",
				"num_replicas": cmp.Or(o.Int("replicas"), min(len(nodes.Nodes()), maxReplicas)),
			}
			if stream == c.bucket() {
				config["subjects"], config["max_msgs_per_subject"] = []string{c.entry(">")}, 1
				config["allow_direct"], config["allow_rollup_hdrs"], config["deny_delete"] = true, true, true
			}
			return c.api(ctx, "STREAM.CREATE."+stream, config, &streamInfo{})
		})
		if err == nil {
			return nil
		}
		if code(err) != codeNoPeers {
			hopeful = time.Now()
		}
		if time.Since(hopeful) > joinTime {
			if failed := restartLeftOut(ctx, nodes); failed != nil {
				return fmt.Errorf("nats: cannot create the streams: %w; %w", err, failed)
			}
			hopeful = time.Now()
		}
		if wait.BackOff(ctx); ctx.Err() != nil || clients.AccessTo(nodes).Space != "" {
			return fmt.Errorf("nats: cannot create the streams: %w", err)
		}
	}
}

// ready returns nil if the server reaches the leaders of the streams.
func ready(ctx context.Context, t clients.Target) error {
	return eachStream(ctx, t, func(c *Client, stream string) error {
		_, err := c.info(ctx, stream, nil)
		return err
	})
}

// together returns nil if every server knows the stream that create has made through the first one.
func together(ctx context.Context, nodes []clients.Target) error {
	return formed.ByData(ctx, nodes, "the stream "+streamName(nodes[0].Cluster), func(ctx context.Context, t clients.Target) (bool, error) {
		c, err := Open(ctx, t)
		if err != nil {
			return false, err
		}
		defer func() { _ = c.Close() }()
		if _, err = c.info(ctx, c.name, nil); code(err) == jetstream.JSErrCodeStreamNotFound {
			return false, nil
		}
		return true, err
	})
}

// clean removes the streams. Their names contain the prefix of the run.
func clean(ctx context.Context, t clients.Target, _ string) error {
	return eachStream(ctx, t, func(c *Client, stream string) error {
		return c.api(ctx, "STREAM.DELETE."+stream, nil, &struct{}{})
	})
}

func version(ctx context.Context, t clients.Target) (string, error) {
	c, err := Open(ctx, t)
	if err != nil {
		return "", err
	}
	defer func() { _ = c.Close() }()
	return c.conn.ConnectedServerVersion(), nil
}

// leads returns the streams that a server leads. Once a workload has written to a stream, the unused stream does
// not count.
func leads(ctx context.Context, t clients.Target) (clients.Leadership, error) {
	var led, ledAndUsed []string
	anyUsed := false
	err := eachStream(ctx, t, func(c *Client, stream string) error {
		info, err := c.info(ctx, stream, nil)
		if err != nil {
			return err
		}
		used := info.State.Last > 0
		anyUsed = anyUsed || used
		if info.Cluster.Leader != c.conn.ConnectedServerName() {
			return nil
		}
		led = append(led, stream)
		if used {
			ledAndUsed = append(ledAndUsed, stream)
		}
		return nil
	})
	if anyUsed {
		return clients.Leadership{Groups: ledAndUsed}, err
	}
	return clients.Leadership{Groups: led}, err
}

// leader returns the stream leader with the most recent write. That rules out both the unused
// stream and a stale leader behind a partition.
func leader(ctx context.Context, nodes cluster.Cluster, rt cluster.Runtime, _ options.Values) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	n := len(nodes.Nodes())
	servers, infos, errs := make([]string, n), make([][]streamInfo, n), make([]error, n)
	clients.AtOnce(rt, nodes, func(i int, node cluster.Node) {
		errs[i] = eachStream(ctx, clients.Target{Node: node, Cluster: nodes, Timeout: leaderTimeout}, func(c *Client, stream string) error {
			servers[i] = c.conn.ConnectedServerName()
			info, err := c.info(ctx, stream, nil)
			if err == nil && info.State.Last > 0 {
				info.Cluster.Leader = cmp.Or(info.Cluster.Leader, servers[i]) // a single server names no leader
				infos[i] = append(infos[i], info)
			}
			return err
		})
	})
	if all := slices.Concat(infos...); len(all) > 0 {
		newest := slices.MaxFunc(all, func(a, b streamInfo) int { return a.State.Written.Compare(b.State.Written) })
		if i := slices.Index(servers, newest.Cluster.Leader); i >= 0 {
			return nodes.Nodes()[i].Name, nil
		}
	}
	return "", errors.Join(errors.New("nats: cannot find the leader: all streams are empty or leaderless"), errors.Join(errs...))
}

// status describes the server's local replicas, using its HTTP monitoring port.
func status(ctx context.Context, t clients.Target) (string, error) {
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	var jsz struct {
		Meta     struct{ Leader string } `json:"meta_cluster"`
		Accounts []struct {
			Streams []streamInfo `json:"stream_detail"`
		} `json:"account_details"`
	}
	if err := monitor(ctx, t.Node, "/jsz?streams=true", &jsz); err != nil {
		return "", err
	}
	name := streamName(t.Cluster)
	states := map[string]string{}
	for _, a := range jsz.Accounts {
		for _, s := range a.Streams {
			states[s.Name] = fmt.Sprintf("%d messages, sequences %d to %d, leader %s", s.State.Messages, s.State.First, s.State.Last, cmp.Or(s.Cluster.Leader, "none"))
		}
	}
	lines := []string{"meta leader: " + cmp.Or(jsz.Meta.Leader, "none")}
	for _, stream := range []string{name, bucketPrefix + name} {
		lines = append(lines, "stream "+stream+": "+cmp.Or(states[stream], "not on this server"))
	}
	return strings.Join(lines, "\n"), nil
}

// bucketPrefix is prepended to a bucket's name to get the name of its stream.
const bucketPrefix = "KV_"

// streamName returns the name of the log's stream, which is also the name of the bucket.
func streamName(c cluster.Cluster) string { return cmp.Or(clients.AccessTo(c).Space, "faultline") }
