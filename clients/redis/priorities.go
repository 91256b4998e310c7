package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/options"
)

// This file gives the replicas different priorities, and reports the facts by which Sentinel chooses among them:
// https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/#replica-selection-and-priority

const (
	replicaPriority = "replica-priority"
	// leastDownAfter is the shortest down-after with which the choice is checked. With less, a sentinel passes over a
	// replica after delays that are too short for faultline to notice.
	leastDownAfter = time.Second
	// outdatedAfter is after how many times down-after a replica without a link to its primary is no longer promoted.
	outdatedAfter = 10
)

func prioritiesOption() options.Option {
	return options.Option{
		Name: "priorities", Kind: options.String, Advanced: true, Server: true,
		Doc: "the replica-priority of the first nodes, such as '100 0 10'; the run then checks that the sentinels " +
			"promote the replica with the lowest priority other than 0, and of those the one with most data (needs mode=sentinel)",
		Fixed: "with a priority of 0, some fail-overs are impossible",
	}
}

func prioritiesOf(o options.Values) []string { return strings.Fields(o["priorities"]) }

func checkPriorities(o options.Values) error {
	given := prioritiesOf(o)
	for _, priority := range given {
		if _, err := strconv.ParseUint(priority, 10, 31); err != nil {
			return fmt.Errorf("redis: priorities=%.80q: expected a number for each node, such as '100 0 10'", o["priorities"])
		}
	}
	switch {
	case len(given) == 0:
	case o.String("mode") != sentinel:
		return fmt.Errorf("redis: priorities needs mode=sentinel, not mode=%s", o.String("mode"))
	case o.Duration("down-after") < leastDownAfter:
		return errors.New("redis: priorities needs a down-after of at least 1s; with less, short delays decide the fail-over")
	}
	return nil
}

// priorityConf returns the line with the priority of a node, if the options have one.
func priorityConf(l cluster.Launch, o options.Values) []string {
	i, given := slices.Index(l.Nodes, l.Node), prioritiesOf(o)
	if i < 0 || i >= len(given) {
		return nil
	}
	return []string{replicaPriority + " " + given[i]}
}

// rank returns the rank of a server with a reply to INFO. It returns nil if the run does not check the choice of the
// sentinels, or if the server does not report its rank.
func (c *conn) rank(ctx context.Context, o options.Values, info string) *replication.Rank {
	if len(prioritiesOf(o)) == 0 {
		return nil
	}
	// The sentinels read the priority in INFO, which could be wrong itself.
	config := c.rdb.ConfigGet(ctx, replicaPriority).Val()
	priority, err := strconv.Atoi(config[replicaPriority])
	if err != nil {
		return nil
	}
	return rankIn(info, priority, o.Duration("down-after"))
}

func rankIn(info string, priority int, downAfter time.Duration) *replication.Rank {
	p, err := parsePosition(info)
	if err != nil {
		return nil
	}
	if p.role == "master" {
		firstOwn := integer(infoField(info, "second_repl_offset"))
		return &replication.Rank{Priority: priority, Stream: infoField(info, "master_replid2"), Offset: firstOwn - 1}
	}
	// The server counts whole seconds, and reports -1 if it has never had a link.
	seconds := integer(infoField(info, "master_link_down_since_seconds"))
	recent := seconds >= 0 && time.Duration(seconds+1)*time.Second < outdatedAfter*downAfter
	return &replication.Rank{Priority: priority, Stream: p.history, Offset: p.offset, Outdated: !p.linked && !recent}
}
