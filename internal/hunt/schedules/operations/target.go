package operations

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

// A Target is a program with its stores.
type Target struct {
	Program appdata.Declaration
	// Gate gets all requests that Instances send.
	Gate      *gate.Gate
	Instances Instances
	// Stores are reached at Server, whose Timeout limits each operation.
	Stores []clients.Store
	Server clients.Target
	// Secrets are removed from all texts.
	Secrets *secrets.Set
}

// Instances are the running copies of a program, one for each client.
type Instances interface {
	// Load begins the start of the client's instance. Unless it may connect, it waits for Start before it does.
	Load(client int, mayConnect bool)
	// Start returns when the client's instance has connected. Those of all lower clients are running.
	Start(ctx context.Context, client int) error
	// Call performs an operation. After an error, the instance must be killed.
	Call(ctx context.Context, client int, c appdata.Call) (appdata.Answer, error)
	// Kill ends the client's instance, if it has one. It may come in the middle of a call.
	Kill(client int) error
	// Cancel lets the caller of the client's present call give up. It needs Declaration.Cancels.
	Cancel(ctx context.Context, client int) error
	Close() error
	// Trace says whether the gate learns the origins of requests.
	Trace(on bool)
	// TakeStderr returns what each client has logged since the last time.
	TakeStderr() map[int]string
	// WithHint adds its likely cause to an error of the program.
	WithHint(err error) error
}

// Check returns an error if the operations of a job's program cannot be tested on its system.
func Check(j job.Job) error {
	system, _ := j.System()
	switch {
	case len(system.Drivers.Stores) == 0:
		return badinput.Errorf("faultline cannot reset the data of %s, "+
			"which the test of a program's own operations needs; "+
			"use --system redis, valkey, postgres, redis+postgres, etcd or zookeeper", system.Name)
	case j.Test().Nodes != 1:
		return badinput.Errorf("a program's own operations are tested on one node, not on %d; "+
			"omit --nodes and --opt mode",
			j.Test().Nodes)
	}
	return badinput.Mark(j.CanIntercept())
}

// TargetOf returns the program of a job, on a cluster that nothing else uses.
func TargetOf(j job.Job, c cluster.Cluster) Target {
	system, values := j.System()
	server := clients.Target{Node: c.Nodes()[0], Cluster: c, Options: values}
	server.Timeout = spec.Subset(spec.RunOptions(), j.Test().Options).Duration("timeout")
	names := map[string]string{}
	for _, s := range system.Drivers.Stores {
		names[server.Node.Ports[s.Port]] = s.Name
	}
	requests := gate.New(names)
	p := &processes{Pool: j.Driver().NewPool(true), driver: j.Driver(), server: server}
	var direct map[string]string
	if bridged, ok := c.(clients.Bridged); ok {
		direct = bridged.DirectAddresses()
	}
	server.Node.Ports = maps.Clone(server.Node.Ports)
	for name, address := range server.Node.Ports {
		server.Node.Ports[name] = cmp.Or(direct[address], address)
	}
	p.OnStart(func(client int, g *gateway.Gateway) {
		g.Tap, g.Direct = requests.Tap(client), direct
		if system.Pod == nil { // faultline has not started the stores
			g.Tap = p.guard.before(g.Tap)
		}
	})
	return Target{
		Program: j.Driver().Declaration(), Gate: requests, Instances: p,
		Stores: system.Drivers.Stores, Server: server, Secrets: system.File.Secrets.WithPasswords(clients.AccessTo(c).Passwords()...),
	}
}

// processes implements Instances with real programs.
type processes struct {
	*clientprogram.Pool

	guard    guard
	driver   *clientprogram.Driver
	server   clients.Target
	sessions [instances]*clientprogram.Client
}

func (p *processes) Load(client int, mayConnect bool) { p.Pool.Load(client, p.server, mayConnect) }

func (p *processes) Start(ctx context.Context, client int) error {
	err := p.Pool.Start(ctx, slices.Repeat([]clients.Target{p.server}, client+1))
	err = cmp.Or(p.guard.err(), err)
	if err != nil && ctx.Err() == nil {
		return badinput.Errorf("cannot start instance %d of the client program: %w", client+1, err)
	}
	opened, err := p.Open(ctx, client, p.server)
	p.sessions[client], _ = opened.(*clientprogram.Client)
	return err
}

func (p *processes) Call(ctx context.Context, client int, c appdata.Call) (appdata.Answer, error) {
	answer, err := p.sessions[client].CallOwn(ctx, c)
	return answer, cmp.Or(p.guard.err(), err)
}

func (p *processes) WithHint(err error) error { return p.driver.WithNetworkHint(err) }
