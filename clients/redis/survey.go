package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// serverPort is the port at which the nodes of a cluster reach each other's servers.
const serverPort = 6379

// member is a node of a cluster, as it describes itself.
type member struct {
	cluster.Node
	*conn
	role

	info string // the reply to CLUSTER INFO
}

// role is a node's own line of CLUSTER NODES.
type role struct {
	id      string
	primary string   // the ID of its primary, or "" if it is one
	ranges  [][2]int // its slots, from the first to the last
	open    []openSlot
}

// openSlot is a slot that moves to or from the node with the ID other.
type openSlot struct {
	slot      int
	other     string
	importing bool
}

// roleIn reads a reply to CLUSTER NODES.
func roleIn(nodes string) (r role, err error) {
	const flags, primary, firstSlot = 2, 3, 8 // fields of a line, which begins with the node's ID
	for line := range strings.Lines(nodes) {
		f := strings.Fields(line)
		if len(f) < firstSlot || !strings.Contains(f[flags], "myself") {
			continue
		}
		r = role{id: f[0], primary: strings.TrimPrefix(f[primary], "-")}
		for _, text := range f[firstSlot:] {
			if err := r.add(text); err != nil {
				return r, fmt.Errorf("CLUSTER NODES has the slots %.60q: %w", text, err)
			}
		}
		return r, nil
	}
	return r, errors.New("CLUSTER NODES lacks the node itself")
}

// add reads slots in one of the forms 5, 5-9, [5->-ID] and [5-<-ID].
func (r *role) add(text string) error {
	from, to, isRange := strings.Cut(strings.Trim(text, "[]"), "-")
	first, err := strconv.Atoi(from)
	last := first
	switch {
	case err != nil:
		return err
	case strings.HasPrefix(text, "["):
		r.open = append(r.open, openSlot{first, strings.TrimLeft(to, "<>-"), strings.HasPrefix(to, "<")})
		return nil
	case isRange:
		last, err = strconv.Atoi(to)
	}
	r.ranges = append(r.ranges, [2]int{first, last})
	return err
}

func (r *role) owns(slot int) bool {
	return slices.ContainsFunc(r.ranges, func(x [2]int) bool { return x[0] <= slot && slot <= x[1] })
}

// describe asks the node for its role and its view of the cluster.
func (m *member) describe(ctx context.Context) error {
	nodes, err := m.rdb.ClusterNodes(ctx).Result()
	if err != nil {
		return err
	}
	if m.role, err = roleIn(nodes); err != nil {
		return err
	}
	m.info, err = m.rdb.ClusterInfo(ctx).Result()
	return err
}

// members are the nodes of a cluster that respond.
type members []*member

// survey connects to all nodes. The caller closes the result.
func survey(ctx context.Context, t clients.Target) members {
	nodes := t.Cluster.Nodes()
	all := make(members, len(nodes))
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	_ = wait.All(len(nodes), func(i int) error { // a node that fails is left out
		c, err := dial(ctx, t, nodes[i], redisPort)
		if err != nil {
			return err
		}
		m := &member{Node: nodes[i], conn: c}
		if err := m.describe(ctx); err != nil {
			c.close()
			return err
		}
		all[i] = m
		return nil
	})
	return slices.DeleteFunc(all, func(m *member) bool { return m == nil })
}

func (all members) close() {
	for _, m := range all {
		m.close()
	}
}

func (all members) primaries() members {
	return slices.DeleteFunc(slices.Clone(all), func(m *member) bool { return m.primary != "" })
}

// primaryFor returns the primary with this ID, or the one that has replaced it. It returns nil if that is
// unknown.
func (all members) primaryFor(id string) *member {
	for range all { // replicas can form a chain, or for a moment a cycle
		i := slices.IndexFunc(all, func(m *member) bool { return m.id == id })
		if i < 0 {
			return nil
		}
		if id = all[i].primary; id == "" {
			return all[i]
		}
	}
	return nil
}

// healthy returns nil if all n nodes respond and know the latest change. A new owner takes the next epoch
// without a vote, so with an outdated one its claim could lose.
func (all members) healthy(n int) error {
	if len(all) < n {
		return fmt.Errorf("only %d of %d nodes respond", len(all), n)
	}
	const epoch = "cluster_current_epoch"
	for _, m := range all {
		if infoField(m.info, "cluster_state") != "ok" || infoField(m.info, "cluster_slots_ok") != strconv.Itoa(slots) {
			return fmt.Errorf("%s reports that a primary has failed", m.Name)
		}
		if infoField(m.info, epoch) != infoField(all[0].info, epoch) {
			return fmt.Errorf("%s and %s do not agree on the epoch yet", all[0].Name, m.Name)
		}
	}
	return nil
}
