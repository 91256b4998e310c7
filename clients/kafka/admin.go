package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// readyTopic is the name, without the run's prefix, of the topic for readiness checks.
const readyTopic = "ready"

// ready sends a message and polls, like a workload client. The first call also makes Kafka create
// its internal topics.
func ready(ctx context.Context, t clients.Target) error {
	t.Options = maps.Clone(t.Options)
	delete(t.Options, "think")
	delete(t.Options, "retry")
	c, err := Open(ctx, t)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	topic, assign := c.named(readyTopic), c.Assign
	if _, groups := c.Uses(t.Options); groups {
		assign = c.Subscribe
	}
	if _, err := c.Send(ctx, topic, 0); err != nil {
		return err
	}
	if err := assign(ctx, []string{topic}); err != nil {
		return err
	}
	_, err = c.Poll(ctx)
	return err
}

// brokers returns the ID of a node's cluster, and the number of brokers that are not fenced.
func brokers(ctx context.Context, t clients.Target) (formed.View, error) {
	c, err := Open(ctx, t)
	if err != nil {
		return formed.View{}, err
	}
	defer func() { _ = c.Close() }()
	r, err := (&kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{}}).RequestWith(ctx, c.home)
	if err != nil {
		return formed.View{}, fmt.Errorf("kafka: %w", err)
	}
	return formed.View{Cluster: *cmp.Or(r.ClusterID, new("")), Size: max(1, len(r.Brokers))}, nil
}

// configured returns the settings of the topic that ready has created, or nothing if the user may not
// read them.
func configured(ctx context.Context, t clients.Target) (options.Values, error) {
	c, err := Open(ctx, t)
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }()
	r, err := (&kmsg.DescribeConfigsRequest{Version: 2, Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: c.named(readyTopic), ConfigNames: []string{minISR, unclean}},
	}}).RequestWith(ctx, c.home)
	if err != nil {
		return nil, fmt.Errorf("kafka: %w", err)
	}
	values := options.Values{}
	for _, topic := range r.Resources {
		if err := kerr.ErrorForCode(topic.ErrorCode); err != nil && !errors.Is(err, kerr.TopicAuthorizationFailed) {
			return nil, fmt.Errorf("kafka: %w", err)
		}
		for _, s := range topic.Configs {
			if option := map[string]string{minISR: "min-isr", unclean: "unclean-election"}[s.Name]; option != "" && s.Value != nil {
				values[option] = *s.Value
			}
		}
	}
	return values, nil
}

// view is what one node knows about the cluster.
type view struct {
	*Client

	topics []partition       // the run's topics, newest first
	live   map[int32]*broker // brokers that are not fenced
}

// look opens a session, fetches the node's cluster metadata and passes it to f.
func look(ctx context.Context, t clients.Target, f func(context.Context, view) error) error {
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	c, err := Open(ctx, t)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	all, live, err := c.metadata(ctx, c.home, nil)
	if err != nil {
		return fmt.Errorf("kafka: %w", err)
	}
	space := clients.AccessTo(t.Cluster).Space
	maps.DeleteFunc(all, func(name string, _ partition) bool { return !strings.HasPrefix(name, space) })
	return f(ctx, view{c, slices.SortedFunc(maps.Values(all), newestFirst()), live})
}

// newestFirst returns a comparison that sorts the newest partition first. The workload numbers its
// topics in order of creation, so k12 is newer than k9. Ties go to the higher leader epoch.
func newestFirst() func(a, b partition) int {
	numbers := regexp.MustCompile(`\d+`)
	return func(a, b partition) int {
		return cmp.Or(slices.CompareFunc(numbers.FindAllString(b.topic, -1), numbers.FindAllString(a.topic, -1), func(x, y string) int {
			return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y))
		}), cmp.Compare(b.LeaderEpoch, a.LeaderEpoch))
	}
}

// leaderTimeout is the timeout for asking a node for the leader.
const leaderTimeout = 500 * time.Millisecond

// leader returns the leader of the newest partition. Older partitions may no longer be in use.
func leader(ctx context.Context, c cluster.Cluster, rt cluster.Runtime, o options.Values) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	known, errs := make([][]partition, len(c.Nodes())), make([]error, len(c.Nodes()))
	clients.AtOnce(rt, c, func(i int, n cluster.Node) {
		errs[i] = look(ctx, clients.Target{Node: n, Cluster: c, Options: o}, func(_ context.Context, v view) error {
			known[i] = slices.DeleteFunc(v.topics, func(p partition) bool { return p.topic == v.named(readyTopic) })
			return nil
		})
	})
	if all := slices.Concat(known...); len(all) > 0 {
		if p := slices.MinFunc(all, newestFirst()); p.leader != nil {
			return p.leader.node.Name, nil
		}
	}
	return "", errors.Join(errors.New("kafka: the newest partition has no leader"), errors.Join(errs...))
}

// leads returns the topics whose partition a broker leads.
func leads(ctx context.Context, t clients.Target) (own clients.Leadership, _ error) {
	err := look(ctx, t, func(_ context.Context, v view) error {
		for _, p := range v.topics {
			if p.leader != nil && p.leader.node.Name == t.Node.Name {
				own.Groups = append(own.Groups, p.topic)
			}
		}
		return nil
	})
	return own, err
}

// maxStatus is the maximum number of partitions in a status.
const maxStatus = 50

// status lists the node's metadata for each partition, and the offsets of its local replica.
func status(ctx context.Context, t clients.Target) (string, error) {
	var lines []string
	err := look(ctx, t, func(ctx context.Context, v view) error {
		var live []string
		for _, id := range slices.Sorted(maps.Keys(v.live)) {
			live = append(live, fmt.Sprintf("%d (%s)", id, v.live[id].node.Name))
		}
		features := v.home.conn.features
		lines = append(lines, "unfenced brokers: "+strings.Join(live, ", "),
			fmt.Sprintf("metadata.version %d, transaction.version %d, eligible.leader.replicas.version %d",
				features["metadata.version"], features["transaction.version"], features["eligible.leader.replicas.version"]))
		for _, p := range slices.Backward(v.topics[:min(len(v.topics), maxStatus)]) {
			line := fmt.Sprintf("%s: leader %d in epoch %d, replicas %v, in sync %v", p.topic, p.Leader, p.LeaderEpoch, p.Replicas, p.ISR)
			if end, err := v.home.end(ctx, p); err == nil { // the node may have no replica
				line += fmt.Sprint(", own log ends at ", end)
			}
			if stable, err := v.home.stable(ctx, p); err == nil {
				line += fmt.Sprint(", last stable offset ", stable)
			}
			lines = append(lines, line)
		}
		return nil
	})
	return strings.Join(lines, "\n"), err
}

// clean removes the topics of the run. Kafka itself removes unused groups and transactional IDs.
func clean(ctx context.Context, t clients.Target, space string) error {
	return look(ctx, t, func(ctx context.Context, v view) error {
		req := &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: v.millis()}
		for _, p := range v.topics {
			if strings.HasPrefix(p.topic, space) {
				req.TopicNames = append(req.TopicNames, p.topic)
			}
		}
		r, err := req.RequestWith(ctx, v.home)
		if err != nil {
			return err
		}
		for _, t := range r.Topics {
			err = cmp.Or(err, kerr.ErrorForCode(t.ErrorCode))
		}
		return err
	})
}
