package deployment

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/workloads/register"
)

// This file follows the steps of an advice on running servers that hold data. The new files can be safe for new servers,
// and still destroy the data of old ones: Redis starts empty if it finds no append-only file.

// rehearsalKeys is enough to have some in each shard of a Cluster.
const rehearsalKeys = 100

// errUnrehearsed means that the servers take no writes with the user's files, or that --shrink has left no time.
var errUnrehearsed = errors.New("the steps were not followed")

const (
	// askTimeout limits one request, and askPause is the time between two.
	askTimeout, askPause = 3 * time.Second, 200 * time.Millisecond
	// stopGrace is how long a server may take to shut down. Redis waits ten seconds for its replicas.
	stopGrace = 20 * time.Second
)

// A rehearsal is one cluster whose files change from those of `before` to those of `after`.
type rehearsal struct {
	before, after clients.Setup
	running, next cluster.Cluster
	// patience is how long the servers may take to work again.
	patience time.Duration
}

// Rehearse writes keys with the user's files, follows the steps for an edit, and reads the keys. It returns nil if all are left.
func (s Situation) Rehearse(ctx context.Context, parts spec.Parts, e conffile.Edit) (err error) {
	r, t := &rehearsal{patience: usualStart + s.subject.Failover}, s.subject.Base()
	t.Nemesis = "none"
	if r.before, r.running, err = prepare(ctx, parts, t); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.running.Down(ctx)) }()
	if r.after, r.next, err = prepare(ctx, parts, edited(t, e)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.next.Down(ctx)) }()
	if r.fill(ctx) != nil && ctx.Err() == nil {
		return errUnrehearsed
	}
	if err := r.follow(ctx, e); err != nil {
		return err
	}
	return r.check(ctx)
}

func prepare(ctx context.Context, parts spec.Parts, t spec.Test) (s clients.Setup, _ cluster.Cluster, _ error) {
	j, err := job.Resolve(parts, t)
	if err != nil {
		return s, nil, err
	}
	w, err := j.Workload()
	if err != nil {
		return s, nil, err
	}
	s = j.Setup(w)
	c, err := j.Environment().New(ctx, s)
	return s, c, err
}

// retry calls try until it succeeds, or the servers have had their time.
func (r *rehearsal) retry(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, r.patience)
	defer cancel()
	return wait.Retry(ctx, askPause, func() error { return try(ctx) })
}

func (r *rehearsal) target(n cluster.Node) clients.Target {
	return clients.Target{Node: n, Cluster: r.running, Options: r.before.Options, Timeout: askTimeout}
}

// eachKey calls f for all keys in one session at a node.
func (r *rehearsal) eachKey(ctx context.Context, n cluster.Node, f func(s register.Store, key string) error) error {
	session, err := r.before.System.Open(ctx, r.target(n))
	if err != nil {
		return err
	}
	defer session.Close()
	store, ok := session.(register.Store)
	if !ok {
		return errors.New("the client has no registers")
	}
	for i := range rehearsalKeys {
		if err := f(store, fmt.Sprint("kept-", i)); err != nil {
			return err
		}
	}
	return nil
}

// await waits until some nodes are ready. Those that the edit is to repair may never be, so that is no error.
func (r *rehearsal) await(ctx context.Context, nodes ...cluster.Node) {
	_ = r.retry(ctx, func(ctx context.Context) (err error) {
		for _, n := range nodes {
			err = errors.Join(err, r.before.System.Ready(ctx, r.target(n)))
		}
		return err
	})
}

func (r *rehearsal) fill(ctx context.Context) error {
	if err := r.running.Up(ctx); err != nil {
		return err
	}
	if form := r.before.System.Startup.Init; form != nil {
		if err := r.retry(ctx, func(ctx context.Context) error { return form(ctx, r.running, r.before.Options) }); err != nil {
			return err
		}
	}
	r.await(ctx, cluster.Serving(r.running)...)
	return r.retry(ctx, func(ctx context.Context) error {
		return r.eachKey(ctx, cluster.Serving(r.running)[0], func(s register.Store, key string) error {
			_, err := s.Write(ctx, key, int64(1))
			return err
		})
	})
}

// follow changes the running servers, and then restarts one node after the other with the new files, the leader last. Steps
// without a restart must survive the next one too.
func (r *rehearsal) follow(ctx context.Context, e conffile.Edit) error {
	replacer, ok := r.running.(cluster.Reconfigurer)
	if !ok {
		return cluster.Missing(r.running, "give running nodes other files")
	}
	system, nodes := r.before.System, r.running.Nodes()
	if system.Leader.Find != nil {
		leader, _ := system.Leader.Find(ctx, r.running, cluster.Real(), r.before.Options) // without one, any order will do
		first := 1 + slices.IndexFunc(nodes, func(n cluster.Node) bool { return n.Name == leader })
		nodes = slices.Concat(nodes[first:], nodes[:first])
	}
	revealed := conffile.Edit{Omit: e.Omit}
	for _, line := range e.Lines {
		revealed.Lines = append(revealed.Lines, system.File.Secrets.Reveal(line))
	}
	for _, n := range nodes {
		if system.Config.Amend == nil {
			break
		}
		if err := r.retry(ctx, func(ctx context.Context) error { return system.Config.Amend(ctx, r.target(n), revealed) }); err != nil {
			return r.before.System.File.Secrets.Error(fmt.Errorf("%s has refused the change: %w", n.Name, err))
		}
	}
	for _, n := range nodes {
		if err := replacer.Reconfigure(ctx, n.Name, r.next, stopGrace); err != nil {
			return err
		}
		if !n.Backend {
			r.await(ctx, n)
		}
	}
	return ctx.Err()
}

// check reads all keys through each node.
func (r *rehearsal) check(ctx context.Context) error {
	for _, n := range cluster.Serving(r.running) {
		left := 0
		err := r.retry(ctx, func(ctx context.Context) error {
			left = 0
			return r.eachKey(ctx, n, func(s register.Store, key string) error {
				reply, err := s.Read(ctx, key)
				if reply.Value != nil {
					left++
				}
				return err
			})
		})
		if err != nil {
			return r.before.System.File.Secrets.Error(fmt.Errorf("%s does not answer after its steps: %w", n.Name, err))
		}
		if left < rehearsalKeys {
			return fmt.Errorf("following its steps on running servers left only %d of %d keys", left, rehearsalKeys)
		}
	}
	return nil
}
