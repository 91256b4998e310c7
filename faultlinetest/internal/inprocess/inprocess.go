// Package inprocess turns a user's functions for faults into a cluster.
package inprocess

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
)

// Functions has the fields of faultlinetest.Cluster.
type Functions struct {
	Addrs       []string
	Cut, Heal   func(from, to string)
	Stop, Start func(addr string) error
	Reaches     func(from, to string) bool
}

// Environment returns the environment of running nodes, with the faults of f.
func Environment(f Functions) (clients.Environment, error) {
	on := clients.Running(f.Addrs...)
	distinct := slices.Compact(slices.Sorted(slices.Values(f.Addrs)))
	switch {
	case len(f.Addrs) == 0 || len(distinct) < len(f.Addrs):
		return on, fmt.Errorf("the addresses are %q; expected a different one for each node", f.Addrs)
	case (f.Cut == nil) != (f.Heal == nil):
		return on, errors.New("set both Cut and Heal, or neither")
	case (f.Stop == nil) != (f.Start == nil):
		return on, errors.New("set both Stop and Start, or neither")
	}
	on.Patient = true
	running := on.New
	on.New = func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) {
		plain, err := running(ctx, s)
		if err != nil {
			return nil, err
		}
		c := &nodes{
			Cluster: plain, f: f, turn: make(chan struct{}, 1), addr: map[string]string{},
			faults: map[string][]cluster.Link{}, cut: map[cluster.Link]bool{}, stopped: map[string]bool{},
		}
		for i, n := range plain.Nodes() {
			c.addr[n.Name] = f.Addrs[i]
			plain.Nodes()[i].Host = f.Addrs[i]
		}
		if f.Stop == nil { // the runner would try to restart a node that does not recover
			return struct {
				cluster.Cluster
				cluster.Network
			}{c, c}, nil
		}
		return c, nil
	}
	return on, nil
}

// nodes implements cluster.Network, cluster.Killer and cluster.Observer.
type nodes struct {
	cluster.Cluster
	f    Functions
	addr map[string]string // by the node's name

	turn    chan struct{}             // guards the user's functions and the fields below
	faults  map[string][]cluster.Link // by ID
	cut     map[cluster.Link]bool
	stopped map[string]bool
}

// inTurn calls do while nothing else does. Unlike a mutex, a channel lets time pass in testing/synctest.
func (c *nodes) inTurn(ctx context.Context, do func() error) error {
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
		return do()
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *nodes) Cut(ctx context.Context, id string, cut []cluster.Link) error {
	if slices.ContainsFunc(cut, ofClients) {
		return errors.New("the function Cut cuts only links between nodes; choose another partition")
	}
	return c.change(ctx, func() { c.faults[id] = cut })
}

func ofClients(l cluster.Link) bool { return l.From == cluster.Clients || l.To == cluster.Clients }

func (c *nodes) Mend(ctx context.Context, id string) error {
	return c.change(ctx, func() { delete(c.faults, id) })
}

func (c *nodes) Heal(ctx context.Context) error {
	return c.change(ctx, func() { clear(c.faults) })
}

// change edits the faults, and then cuts or heals each link for which that makes a difference.
func (c *nodes) change(ctx context.Context, edit func()) error {
	return c.inTurn(ctx, func() error {
		edit()
		wanted := slices.Concat(slices.Collect(maps.Values(c.faults))...)
		for _, l := range wanted {
			if !c.cut[l] {
				c.cut[l] = true
				c.f.Cut(c.addr[l.From], c.addr[l.To])
			}
		}
		for l := range c.cut {
			if !slices.Contains(wanted, l) {
				delete(c.cut, l)
				c.f.Heal(c.addr[l.From], c.addr[l.To])
			}
		}
		return nil
	})
}

func (c *nodes) Reach(ctx context.Context, over []cluster.Link) (map[cluster.Link]bool, error) {
	works := map[cluster.Link]bool{}
	return works, c.inTurn(ctx, func() error {
		for _, l := range over {
			works[l] = !c.cut[l]
			if c.f.Reaches != nil && !ofClients(l) {
				// The silence of a stopped node is no evidence of a cut.
				works[l] = c.stopped[l.From] || c.stopped[l.To] || c.f.Reaches(c.addr[l.From], c.addr[l.To])
			}
		}
		return nil
	})
}

func (c *nodes) Kill(ctx context.Context, node string) error { return c.set(ctx, node, true, c.f.Stop) }

func (c *nodes) Start(ctx context.Context, node string) error {
	return c.set(ctx, node, false, c.f.Start)
}

func (c *nodes) set(ctx context.Context, node string, stopped bool, do func(addr string) error) error {
	return c.inTurn(ctx, func() error {
		if c.stopped[node] == stopped {
			return nil
		}
		if err := do(c.addr[node]); err != nil {
			return err
		}
		c.stopped[node] = stopped
		return nil
	})
}

func (c *nodes) State(ctx context.Context, node string) (cluster.State, error) {
	state := cluster.Running
	err := c.inTurn(ctx, func() error {
		if c.stopped[node] {
			state = cluster.Dead
		}
		return nil
	})
	return state, err
}
