package redis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/beside"
	"github.com/faultline-dev/faultline/clients/internal/release"
	"github.com/faultline-dev/faultline/clients/internal/resp"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/facts/dataapi"
	"github.com/faultline-dev/faultline/options"
)

// This file implements dataapi.Store. Each space has a key "mark", which is written after all its
// other keys. Replication and the append-only file keep the order of writes, so a server that has
// the newest mark must have the whole state, whatever faults have happened.
const markKey = "mark"

// markExpiry is in the year 2100. A slot that moves shifts it, like all expiry times of the space.
const markExpiry = "4102444800000"

const (
	// A replica is asked for the newest mark until catchUpFor has passed. The pauses double from
	// catchUpPause.
	catchUpFor   = 300 * time.Millisecond
	catchUpPause = 100 * time.Microsecond
	// skipFor is how long a client leaves out a replica that has not caught up.
	skipFor = time.Second
	// replyMax is the number of characters of a reply that a finding shows.
	replyMax = 80
)

var errNoDocs = errors.New("the workload api draws its requests from COMMAND DOCS, " +
	"which needs Redis 7.0 or newer; choose another --version or workload")

// CheckAPI implements dataapi.Store.
func (*Client) CheckAPI(o map[string]string, version string) error {
	switch {
	case o["mode"] == "":
		return errors.New("the workload api needs the built-in system redis or valkey, since it must know the replicas")
	case o["mode"] == independent:
		return errors.New("the workload api compares replicas, but mode=independent has none; use another mode")
	case release.Before(version, "7"):
		return errNoDocs
	}
	return nil
}

// besideOption spares the workload watch, which counts on the table of tracked keys, and the workload
// durability, whose rewrites pause after each key.
func besideOption() options.Option {
	o := beside.Option("watch", "durability")
	o.Since = "7.0"
	return o
}

// DescribeAPI implements dataapi.Store.
func (c *Client) DescribeAPI(ctx context.Context) (*dataapi.API, error) {
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	replies, err := c.links.ask(ctx, c.links.t.Node.Name, words("COMMAND DOCS"), words("COMMAND"))
	if _, refused := errors.AsType[resp.Error](err); refused && strings.Contains(err.Error(), "subcommand") {
		return nil, errNoDocs
	}
	if err != nil {
		return nil, err
	}
	return newGrammar(replies[0], replies[1]).api(c.links.t.Options.String("mode")), nil
}

// inSpace returns the name of a key. The braces put all keys of a space into one slot.
func inSpace(space, key string) string { return "{" + space + "}" + key }

// owner returns the primary of a space.
func (c *Client) owner(ctx context.Context, space string) (string, error) {
	if c.router == nil {
		return c.write.node, nil
	}
	primary, err := c.router.first(ctx, nil, slotOf(inSpace(space, markKey)))
	if err != nil {
		return "", err
	}
	return primary.node, nil
}

// SendRequests implements dataapi.Store. It sends all requests in one pipeline.
func (c *Client) SendRequests(ctx context.Context, space string, requests []dataapi.Request) (dataapi.Answer, error) {
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	primary, err := c.owner(ctx, space)
	if err != nil {
		return dataapi.Answer{}, err
	}
	p := newPipeline(inSpace(space, ""), requests)
	tail := [][]string{{"UNWATCH"}, {"SET", inSpace(space, markKey), "sent", "PXAT", markExpiry}}
	replies, whole, err := c.links.count(ctx, primary, append(p.commands, tail...))
	if err != nil {
		return dataapi.Answer{}, err
	}
	a := dataapi.Answer{Surplus: len(replies) - len(p.commands) - len(tail)}
	if whole {
		if len(replies) < len(tail) || replies[len(replies)-1] != "OK" { // the server is no primary now
			return a, history.SessionLost(fmt.Errorf("redis: %s refuses writes: %v", primary, replies[max(0, len(replies)-1):]))
		}
		replies = replies[:len(replies)-len(tail)]
	} else { // a reply has announced more elements than it has
		a.Surplus = min(a.Surplus, -1)
	}
	if a.Surplus == 0 {
		a.Refused = p.refused(replies)
		return a, nil
	}
	for _, r := range replies {
		a.Replies = append(a.Replies, fmt.Sprintf("%.*q", replyMax, fmt.Sprint(r)))
	}
	return a, nil
}

// AwaitReplicas implements dataapi.Store. One script reads the mark and the state together, so
// this method already fetches what DumpSpace returns.
func (c *Client) AwaitReplicas(ctx context.Context, space string) ([]string, error) {
	ctx, cancel := clients.Limited(ctx, c.limit+catchUpFor)
	defer cancel()
	primary, err := c.owner(ctx, space)
	if err != nil {
		return nil, err
	}
	mark := strconv.FormatUint(rand.Uint64(), 36) // no result depends on its value
	dump := dumpCommand(space, mark)
	key := inSpace(space, markKey)
	renew := []string{"SET", key, mark, "XX", "KEEPTTL"}
	replies, err := c.links.ask(ctx, primary, renew, dump, []string{"PEXPIRETIME", key})
	switch {
	case err != nil:
		return nil, err
	case replies[0] == nil:
		return nil, history.SessionLost(dataapi.ErrLost)
	case replies[1] == nil:
		return nil, history.SessionLost(fmt.Errorf("redis: %s has replaced its data", primary))
	case c.router != nil && textOf(replies[2]) != markExpiry:
		return nil, dataapi.ErrUnsettled
	}
	c.links.dumps = map[string]any{primary: replies[1]}
	nodes := []string{primary}
	for _, n := range c.links.t.Cluster.Nodes() {
		if n.Name == primary || time.Now().Before(c.links.skipped[n.Name]) {
			continue
		}
		state, err := c.links.poll(ctx, n.Name, dump)
		if err == nil {
			c.links.dumps[n.Name], nodes = state, append(nodes, n.Name)
		} else if !strings.Contains(err.Error(), "MOVED") { // that node is of another shard
			c.links.skipped[n.Name] = time.Now().Add(skipFor)
		}
	}
	return nodes, nil
}

// poll sends a command until its reply is not null.
func (l *links) poll(ctx context.Context, node string, command []string) (any, error) {
	ctx, cancel := context.WithTimeout(ctx, catchUpFor)
	defer cancel()
	for pause := catchUpPause; ; pause *= 2 {
		replies, err := l.ask(ctx, node, command)
		if err != nil {
			return nil, err
		}
		if replies[0] != nil {
			return replies[0], nil
		}
		if err := wait.Sleep(ctx, pause); err != nil {
			return nil, err
		}
	}
}

// DumpSpace implements dataapi.Store.
func (c *Client) DumpSpace(_ context.Context, node, _ string) (dataapi.State, error) {
	reply, ok := c.links.dumps[node]
	if !ok {
		return nil, fmt.Errorf("redis: %s has not caught up", node)
	}
	return stateOf(reply, time.Now())
}

// ClearSpace implements dataapi.Store.
func (c *Client) ClearSpace(ctx context.Context, space string) error {
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	primary, err := c.owner(ctx, space)
	if err == nil {
		_, err = c.links.ask(ctx, primary, slices.Concat([]string{"DEL"}, keysOf(space)))
	}
	return err
}

// keyNames has a letter for each key that requests use.
const keyNames = "abc"

// keysOf returns all keys of a space, its mark first.
func keysOf(space string) []string {
	keys := []string{inSpace(space, markKey)}
	for i := range len(keyNames) {
		keys = append(keys, inSpace(space, keyNames[i:i+1]))
	}
	return keys
}

func words(command string) []string { return strings.Fields(command) }
