// Package layered combines a cache and a store into one system under test, for the workload
// cache-aside. The store runs on every node. The cache runs on the first node or on every node,
// depending on its options. A fault on a node affects both.
//
// The package comments of the cache's and the store's clients list which errors prove that an
// operation had no effect.
package layered

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/storeimage"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// Layers are a cache and a store.
type Layers struct {
	Cache, Store clients.System
	// Single reports whether the cache runs only on the first node, given its options.
	Single func(options.Values) bool
	// CacheOptions and StoreOptions are the options that users can set. No name may occur in both.
	// All other options have their defaults.
	CacheOptions, StoreOptions []options.Option
}

// Client contains one session with the cache and one with the store.
type Client struct{ cache, store clients.Client }

// Layers implements cacheaside.Layered.
func (c *Client) Layers() (cache, store any) { return c.cache, c.store }

// Close implements clients.Client.
func (c *Client) Close() error { return errors.Join(c.cache.Close(), c.store.Close()) }

// System returns the definition of the combined system.
func (l Layers) System() clients.System {
	return clients.System{
		Name:    l.Cache.Name + "+" + l.Store.Name,
		Doc:     fmt.Sprintf("%s and %s together, for your own programs and the workload cache-aside", l.Cache.Name, l.Store.Name),
		Options: slices.Concat(l.CacheOptions, l.StoreOptions),
		Ports:   slices.Concat(l.Cache.Ports, l.Store.Ports),
		Pod:     l.pod,
		Ready:   l.ready,
		Guide:   clients.Guide{Changed: l.changes},
		Open:    l.open,
		Methods: func() any {
			return methods{l.Cache.Methods(), l.Store.Methods()}
		},
		Startup: clients.Startup{
			Composed: true,
			Images:   slices.Concat(l.Cache.Startup.Images, l.Store.Startup.Images),
			Nodes:    l.nodes,
			Init:     l.initialize,
			Formed:   l.formed,
		},
		Promises: clients.Promises{
			Ordered: func(workload string, o options.Values) history.Sequence { // caches have no versions
				return l.Store.Sequence(workload, optionsOf(l.Store, o))
			},
		},
		Leader: clients.Leader{
			Failover: func(o options.Values) time.Duration { return max(failover(l.Cache, o), failover(l.Store, o)) },
			Find: func(ctx context.Context, c cluster.Cluster, rt cluster.Runtime, o options.Values) (string, error) {
				return l.Store.Leader.Find(ctx, c, rt, optionsOf(l.Store, o))
			},
		},
		State: clients.State{Status: l.Store.State.Status},
		Config: clients.Config{
			Check: func(o options.Values) error {
				return errors.Join(check(l.Cache, optionsOf(l.Cache, o)), check(l.Store, optionsOf(l.Store, o)))
			},
		},
		Drivers: clients.Drivers{Stores: slices.Concat(l.Cache.Drivers.Stores, l.Store.Drivers.Stores)},
	}
}

func (l Layers) initialize(ctx context.Context, c cluster.Cluster, o options.Values) error {
	if l.Store.Startup.Init == nil {
		return nil
	}
	return l.Store.Startup.Init(ctx, c, optionsOf(l.Store, o))
}

// changes lists the changed settings of both layers.
func (l Layers) changes(o options.Values, nodes int) (all []clients.Setting) {
	for _, s := range []clients.System{l.Cache, l.Store} {
		if s.Guide.Changed != nil {
			all = append(all, s.Guide.Changed(optionsOf(s, o), nodes)...)
		}
	}
	return all
}

// methods is an unconnected client, used only for type assertions.
type methods struct{ cache, store any }

// Layers implements cacheaside.Layered.
func (m methods) Layers() (cache, store any) { return m.cache, m.store }

func failover(s clients.System, o options.Values) time.Duration {
	if s.Leader.Failover == nil {
		return 0
	}
	return s.Leader.Failover(optionsOf(s, o))
}

func check(s clients.System, o options.Values) error {
	if s.Config.Check == nil {
		return nil
	}
	return s.Config.Check(o)
}

// optionsOf returns the values of all options of a layer. Options that are not in o have their
// defaults.
func optionsOf(s clients.System, o options.Values) options.Values {
	own := options.Values{}
	for _, x := range s.Options {
		own[x.Name] = x.Default
		if v, ok := o[x.Name]; ok {
			own[x.Name] = v
		}
	}
	return own
}

// nodes returns the minimum and maximum number of nodes that both layers allow.
func (l Layers) nodes(o options.Values) (least, most int) {
	least, most = bounds(l.Store, optionsOf(l.Store, o))
	if own := optionsOf(l.Cache, o); !l.Single(own) {
		a, b := bounds(l.Cache, own)
		least, most = max(least, a), min(most, b)
	}
	return least, most
}

func bounds(s clients.System, o options.Values) (least, most int) {
	if s.Startup.Nodes == nil {
		const anyLeast, anyMost = 1, 9
		return anyLeast, anyMost
	}
	return s.Startup.Nodes(o)
}

// pod returns the containers of the store and, if the cache runs on this node, those of the cache.
func (l Layers) pod(x cluster.Launch) (cluster.Pod, error) {
	o, versions := options.Values(x.Options), x.Version
	x.Options, x.Version = optionsOf(l.Store, o), storeimage.Of(l.Store.Name, versions)
	p, err := l.Store.Pod(x)
	if err != nil {
		return p, err
	}
	for i := range p.Containers {
		p.Containers[i].Name = "store-" + p.Containers[i].Name
	}
	own := optionsOf(l.Cache, o)
	if l.Single(own) {
		if x.Node != x.Nodes[0] {
			return p, nil
		}
		x.Nodes = x.Nodes[:1]
	}
	x.Options, x.Version = own, storeimage.Of(l.Cache.Name, versions)
	c, err := l.Cache.Pod(x)
	return cluster.Pod{Containers: append(c.Containers, p.Containers...)}, err
}

// targets returns where to open the sessions with the cache and the store.
func (l Layers) targets(t clients.Target) (cache, store clients.Target) {
	cache, store = t, t
	store.Options, cache.Options = optionsOf(l.Store, t.Options), optionsOf(l.Cache, t.Options)
	if l.Single(cache.Options) {
		first := t.Cluster.Nodes()[0]
		cache.Node, cache.Cluster = first, alone{t.Cluster, []cluster.Node{first}}
	}
	return cache, store
}

// alone is a cluster that hides some of its nodes.
type alone struct {
	cluster.Cluster
	nodes []cluster.Node
}

// Nodes implements cluster.Cluster.
func (a alone) Nodes() []cluster.Node { return a.nodes }

func (l Layers) ready(ctx context.Context, t clients.Target) error {
	cache, store := l.targets(t)
	if err := l.Store.Ready(ctx, store); err != nil {
		return fmt.Errorf("the store: %w", err)
	}
	if cache.Node.Name != t.Node.Name {
		return nil // the cache runs on another node
	}
	if err := l.Cache.Ready(ctx, cache); err != nil {
		return fmt.Errorf("the cache: %w", err)
	}
	return nil
}

func (l Layers) formed(ctx context.Context, nodes []clients.Target) error {
	caches, stores := make([]clients.Target, len(nodes)), make([]clients.Target, len(nodes))
	for i, t := range nodes {
		caches[i], stores[i] = l.targets(t)
	}
	if l.Store.Startup.Formed != nil {
		if err := l.Store.Startup.Formed(ctx, stores); err != nil {
			return fmt.Errorf("the store: %w", err)
		}
	}
	if l.Cache.Startup.Formed != nil && !l.Single(caches[0].Options) {
		if err := l.Cache.Startup.Formed(ctx, caches); err != nil {
			return fmt.Errorf("the cache: %w", err)
		}
	}
	return nil
}

func (l Layers) open(ctx context.Context, t clients.Target) (clients.Client, error) {
	cache, store := l.targets(t)
	s, err := l.Store.Open(ctx, store)
	if err != nil {
		return nil, err
	}
	c, err := l.Cache.Open(ctx, cache)
	if err != nil {
		_ = s.Close()
		return nil, err
	}
	return &Client{c, s}, nil
}
