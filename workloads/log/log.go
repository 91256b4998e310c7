// Package log implements a workload of logs such as Kafka's topics. Producers append messages to
// partitions. Consumers read the messages of each partition in their order.
package log

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/topics"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Log is the interface that clients must implement. A client keeps a read position for each
// partition. Only Assign and successful polls change this position.
type Log interface {
	// Send appends a message. The value of the reply is the message's offset as an int64, or nil if
	// it is unknown.
	Send(ctx context.Context, key string, value int64) (history.Reply, error)
	// Assign tells the client which partitions to poll from now on. The client keeps its position
	// in partitions that were assigned already, and reads new partitions from the start. The first
	// Assign after a Subscribe reads all partitions from the start.
	Assign(ctx context.Context, keys []string) error
	// Poll returns the next messages of the partitions. One call need not return all existing
	// messages. The value of the reply is a map[string]any, as described at history.Mop.
	Poll(ctx context.Context) (history.Reply, error)
	// Lag returns, for each partition, how many messages the client has not polled yet. The value
	// of the reply is a map[string]any of int64. Lag must count all acknowledged messages, even if
	// polls do not return them yet.
	Lag(ctx context.Context) (history.Reply, error)
}

// Transactional is a Log with transactions.
type Transactional interface {
	// Exchange performs sends and polls as one transaction. The value of the reply is a
	// []history.Mop with the same sends and polls and their results.
	Exchange(ctx context.Context, mops []history.Mop) (history.Reply, error)
}

// Subscriber is a Log in which clients can form consumer groups.
type Subscriber interface {
	// Subscribe is like Assign, but the system distributes the partitions among all clients that
	// have subscribed.
	Subscribe(ctx context.Context, keys []string) error
}

// Configurable is a Log whose support for transactions and consumer groups depends on the system's
// options.
type Configurable interface {
	// Uses reports whether the workload may call Exchange and Subscribe.
	Uses(system options.Values) (transactions, groups bool)
}

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "log",
		Doc:  "append-only partitions; checks that consumers read every message once, in the order of the offsets",
		Options: []options.Option{
			{Name: "max-length", Kind: options.Int, Default: "4", Min: "1", Max: "100", Vary: []string{"1", "10"}, Doc: "maximum number of sends and polls in a transaction"},
			{Name: "writes-per-key", Kind: options.Int, Advanced: true, Default: "1024", Min: "1", Max: "100000", Vary: []string{"1", "1024"}, Doc: "number of messages in a partition before a new partition replaces it"},
		},
		New: build,
		Check: func(_ checker.Promise, b checker.Budget) []checker.Checker {
			return []checker.Checker{topics.New(b.Time)}
		},

		Accumulates: true,
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	if _, ok := p.Opened.(Log); !ok {
		return nil, fmt.Errorf("the workload log needs a client with Send, Assign, Poll and Lag; %T lacks at least one of them", p.Opened)
	}
	_, txns := p.Opened.(Transactional)
	_, groups := p.Opened.(Subscriber)
	if c, ok := p.Opened.(Configurable); ok {
		txns, groups = c.Uses(p.System)
	}
	g := random{txns: txns, groups: groups, most: p.Options.Int("max-length"), limit: int64(p.Options.Int("writes-per-key")), next: p.Keys}
	for i := range p.Keys {
		g.keys = append(g.keys, key{name: i})
	}
	sometimes := []string{topics.Send, topics.Poll}
	if txns {
		sometimes = append(sometimes, topics.Txn)
	}
	return &workloads.Instance{
		Main: g, Final: final, FinalFor: giveUp, Perform: perform, Sometimes: sometimes,
		Pure: func(op history.Event) bool {
			return op.F == topics.Poll || op.F == topics.Lag || op.F == topics.Assign || op.F == topics.Subscribe
		},
	}, nil
}

var errCrash = errors.New("the workload has closed the client on purpose")

func perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	l, ok := client.(Log)
	if !ok {
		return history.Reply{}, history.Definite(fmt.Errorf("log: the client %T does not support logs", client))
	}
	switch op.F {
	case topics.Crash:
		return history.Reply{}, history.SessionLost(history.Definite(errCrash))
	case topics.Assign, topics.Subscribe:
		list, _ := op.Value.([]any)
		keys := make([]string, len(list))
		for i, k := range list {
			name, _ := k.(string)
			keys[i] = op.Key + name
		}
		assign := l.Assign
		if s, ok := client.(Subscriber); ok && op.F == topics.Subscribe {
			assign = s.Subscribe
		}
		return history.Reply{Value: op.Value}, assign(ctx, keys)
	case topics.Lag:
		r, err := l.Lag(ctx)
		r.Value = without(op.Key, r.Value)
		return r, err
	}
	mops, err := history.MopsOf(op.Value)
	if err != nil || len(mops) == 0 {
		return history.Reply{}, history.Definite(fmt.Errorf("log: unknown operation %q: %w", op.F, err))
	}
	if op.F != topics.Poll {
		ctx = workloads.Stall(ctx) // pause:clients may delay the operation here
	}
	var r history.Reply
	if op.F == topics.Txn {
		r, err = exchange(ctx, client, op.Key, mops)
	} else {
		r, err = single(ctx, l, op.Key, &mops[0])
	}
	r.Value = nil
	if err == nil {
		r.Value = history.MopsValue(mops)
	}
	return r, err
}

// single performs one send or poll, and adds the result to m.
func single(ctx context.Context, l Log, prefix string, m *history.Mop) (history.Reply, error) {
	if m.F == history.MopPoll {
		r, err := l.Poll(ctx)
		m.Value = without(prefix, r.Value)
		return r, err
	}
	v, _ := m.Value.(int64)
	r, err := l.Send(ctx, prefix+m.Key, v)
	m.Value = []any{r.Value, v}
	return r, err
}

// exchange performs a transaction, and adds the results of its sends and polls.
func exchange(ctx context.Context, client any, prefix string, mops []history.Mop) (history.Reply, error) {
	t, ok := client.(Transactional)
	if !ok {
		return history.Reply{}, history.Definite(fmt.Errorf("log: the client %T has no transactions", client))
	}
	for i := range mops {
		mops[i].Key = prefix + mops[i].Key
	}
	r, err := t.Exchange(ctx, mops)
	done, _ := r.Value.([]history.Mop)
	if err == nil && len(done) != len(mops) {
		err = fmt.Errorf("log: the client %T returned %d results for %d sends and polls", client, len(done), len(mops))
	}
	for i := range mops {
		if mops[i].Key = strings.TrimPrefix(mops[i].Key, prefix); err == nil {
			mops[i].Value = done[i].Value
			if mops[i].F == history.MopPoll {
				mops[i].Value = without(prefix, mops[i].Value)
			}
		}
	}
	return r, err
}

// without removes a prefix from all keys of a map.
func without(prefix string, value any) any {
	all, ok := value.(map[string]any)
	if !ok || prefix == "" {
		return value
	}
	short := make(map[string]any, len(all))
	for k, v := range all {
		short[strings.TrimPrefix(k, prefix)] = v
	}
	return short
}

// names returns the names of the partitions as a list for the history.
func names(keys []key) []any {
	all := make([]any, len(keys))
	for i, k := range keys {
		all[i] = generator.KeyName(k.name)
	}
	return all
}
