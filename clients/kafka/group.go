package kafka

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/faultline-dev/faultline/history"
)

// member is a client's membership in the consumer group, with the protocol of KIP-848.
type member struct {
	group, id   string
	topics      []string
	epoch       int32                                     // 0 until the client has joined
	coordinator *broker                                   // nil until the client has joined
	owned       []kmsg.ConsumerGroupHeartbeatRequestTopic // the last assignment
	committed   map[string]int64
}

// Subscribe implements log.Subscriber. The client joins the group with its next poll.
func (c *Client) Subscribe(ctx context.Context, keys []string) error {
	_, err := c.do(ctx, func(context.Context) (history.Reply, error) {
		if c.member == nil {
			c.member, c.positions = &member{group: c.named("group"), id: rand.Text()}, nil
		}
		c.member.topics = keys
		maps.DeleteFunc(c.positions, func(t string, _ int64) bool { return !slices.Contains(keys, t) })
		return history.Reply{}, nil
	})
	return err
}

// leave ends the subscription, if there is one.
func (c *Client) leave(ctx context.Context) {
	m := c.member
	if m == nil {
		return
	}
	c.member, c.positions = nil, nil
	if m.coordinator != nil { // best effort: otherwise the member's session expires
		_, _ = (&kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: m.group, MemberID: m.id, MemberEpoch: -1, RebalanceTimeoutMillis: -1}).RequestWith(ctx, m.coordinator)
	}
}

// rebalance commits the positions of a subscriber and updates its assignment. After an error, the
// client gives up its partitions and joins again with its next poll.
func (c *Client) rebalance(ctx context.Context) error {
	m := c.member
	if m == nil {
		return nil
	}
	err := c.locate(ctx, m.topics...)
	if err == nil && m.coordinator == nil {
		m.coordinator, err = c.coordinator(ctx, ofGroup, m.group)
	}
	if err == nil {
		err = m.commit(ctx, c.positions)
	}
	if err == nil {
		err = m.heartbeat(ctx, c.millis())
	}
	if err == nil {
		c.positions, err = c.ownedPositions(ctx)
	}
	if err != nil {
		c.member, c.positions = &member{group: m.group, id: m.id, topics: m.topics}, nil
	}
	return err
}

// commit commits the consumer offsets that have changed since the last commit.
func (m *member) commit(ctx context.Context, positions map[string]int64) error {
	req := &kmsg.OffsetCommitRequest{Version: 9, Group: m.group, MemberID: m.id, Generation: m.epoch}
	for t, at := range positions {
		if at != m.committed[t] {
			req.Topics = append(req.Topics, kmsg.OffsetCommitRequestTopic{Topic: t, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: at, LeaderEpoch: -1}}})
		}
	}
	if req.Topics == nil {
		return nil
	}
	r, err := req.RequestWith(ctx, m.coordinator)
	if err != nil {
		return err
	}
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return err
			}
		}
	}
	m.committed = maps.Clone(positions)
	return nil
}

// heartbeat confirms the last assignment and receives the next one.
func (m *member) heartbeat(ctx context.Context, timeout int32) error {
	r, err := (&kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: m.group, MemberID: m.id, MemberEpoch: m.epoch, RebalanceTimeoutMillis: 2 * timeout, SubscribedTopicNames: m.topics,
		Topics: append([]kmsg.ConsumerGroupHeartbeatRequestTopic{}, m.owned...), // nil would mean "unchanged"
	}).RequestWith(ctx, m.coordinator)
	if err != nil {
		return err
	}
	if m.epoch = r.MemberEpoch; r.Assignment != nil {
		m.owned = nil
		for _, t := range r.Assignment.Topics {
			m.owned = append(m.owned, kmsg.ConsumerGroupHeartbeatRequestTopic(t))
		}
	}
	return kerr.ErrorForCode(r.ErrorCode)
}

// ownedPositions returns the positions in the topics that the group has assigned to the client.
// Newly assigned topics start at the group's committed offset.
func (c *Client) ownedPositions(ctx context.Context) (map[string]int64, error) {
	m, positions := c.member, map[string]int64{}
	req := &kmsg.OffsetFetchRequest{Version: 7, Group: m.group}
	for _, t := range m.topics {
		if !slices.ContainsFunc(m.owned, func(o kmsg.ConsumerGroupHeartbeatRequestTopic) bool {
			return o.TopicID == c.partitions[t].id && len(o.Partitions) > 0
		}) {
			continue
		}
		var kept bool
		if positions[t], kept = c.positions[t]; !kept {
			req.Topics = append(req.Topics, kmsg.OffsetFetchRequestTopic{Topic: t, Partitions: []int32{0}})
		}
	}
	if req.Topics == nil {
		return positions, nil
	}
	r, err := req.RequestWith(ctx, m.coordinator)
	if err != nil {
		return nil, err
	}
	for _, t := range r.Topics {
		if _, owned := positions[t.Topic]; !owned || len(t.Partitions) != 1 {
			return nil, errShape
		}
		positions[t.Topic] = max(0, t.Partitions[0].Offset) // -1 if nobody has committed
	}
	return positions, kerr.ErrorForCode(r.ErrorCode)
}
