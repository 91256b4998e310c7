package faultlinetc

import (
	"context"
	"io"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	helper "github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

// ErrRefused marks an operation that had no effect, and never will. After any other error its outcome is unknown.
var ErrRefused = helper.ErrRefused

// A Program is code that [Hunt] can test: a [Lock], a [Cache], a [CacheAside] or [Operations].
type Program interface {
	describe() (program, error)
}

// A program is played by the helper for Go, like a client program that runs as a command.
type program struct {
	workload string
	options  map[string]string
	limits   faultline.Hunting
	// client returns a new instance for the helper.
	client func(instance) helper.Client
}

// Servers says where one instance of your code reaches each store, by names such as "redis" and "postgres". These
// addresses lead through faultline's relay. Requests to the containers' own addresses would not be tested.
//
// The members of etcd or ZooKeeper are one entry, whose addresses are separated by commas. Other servers have an entry
// each, such as "redis", "redis2" and "redis3". The entry "sentinel" lists all sentinels, if Redis has some. The
// addresses that a client learns from a sentinel or from Redis Cluster lead through the relay too.
type Servers map[string]Server

// A Server has the host:port and the connection string of a store.
type Server struct{ Address, URL string }

// An instance is one of the running copies of a program.
type instance struct {
	alive   context.Context //nolint:containedctx // it ends when the instance is killed
	servers func(helper.Cluster) Servers
}

// on returns the program as the client of a system.
func (p program) on(servers func(helper.Cluster) Servers) *clients.Program {
	return &clients.Program{Serve: func(ctx context.Context, in io.Reader, out io.Writer) error {
		return helper.ServeOn(ctx, in, out, p.client(instance{ctx, servers}))
	}}
}

// connecting returns the helper's function Connect. It stores the user's client, and closes that when the instance ends.
func connecting[T any](i instance, connect func(context.Context, Servers) (T, error), client *T) func(helper.Cluster) error {
	return func(c helper.Cluster) (err error) {
		*client, err = connect(context.WithValue(i.alive, leaseKey{}, c.TTL), i.servers(c))
		if err == nil {
			context.AfterFunc(i.alive, func() { closeClient(*client) })
		}
		return err
	}
}

type leaseKey struct{}

// Lease returns the duration that the leases of a [Lock] must have, for a library that takes it in its constructor. ctx
// must be the context of Connect. The result equals Hold.TTL in all operations of that client.
func Lease(ctx context.Context) time.Duration {
	lease, _ := ctx.Value(leaseKey{}).(time.Duration)
	return lease
}

func closeClient(client any) {
	switch closer := client.(type) {
	case io.Closer:
		_ = closer.Close() // its connections are broken already
	case interface{ Close() }:
		closer.Close()
	}
}

// outlasting returns a context that the call's time limit ends only until returned is called. Some libraries renew a
// lease for as long as the context of its acquire lasts.
func (i instance) outlasting(call context.Context) (_ context.Context, returned func() bool) {
	ctx, cancel := context.WithCancelCause(i.alive)
	return ctx, context.AfterFunc(call, func() { cancel(context.Cause(call)) })
}
