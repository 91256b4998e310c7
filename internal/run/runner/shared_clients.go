package runner

import (
	"context"

	"github.com/faultline-dev/faultline/clients"
)

// A sharedClient is used by several workers at once, and is kept after errors; see workloads.Instance.Shares.
type sharedClient struct {
	// owner is the worker whose gateway carries the client's connections.
	owner int
	// slot has the client, which is nil until it is opened. Whoever opens it has taken it out. Unlike a mutex, a
	// channel lets time pass in testing/synctest.
	slot chan clients.Client
}

// sharedBy returns the client that a worker shares with others, or nil if the worker has its own.
func (t *team) sharedBy(worker int) *sharedClient {
	if t.workload.Shares == nil || worker >= t.concurrency {
		return nil
	}
	owner, shares := t.workload.Shares(worker)
	if !shares {
		return nil
	}
	for _, c := range t.shared {
		if c.owner == owner {
			return c
		}
	}
	c := &sharedClient{owner: owner, slot: make(chan clients.Client, 1)}
	c.slot <- nil
	t.shared = append(t.shared, c)
	return c
}

// sharers returns the workers that use the gateway of a worker.
func (t *team) sharers(owner int) (all []int) {
	for worker := range t.concurrency {
		if t.workload.Shares == nil {
			break
		}
		if own, shares := t.workload.Shares(worker); shares && own == owner {
			all = append(all, worker)
		}
	}
	return all
}

// session returns a new client for a worker, or the one that it shares.
func (t *team) session(ctx context.Context, w *worker) (client clients.Client, err error) {
	if w.shared == nil {
		return t.clients.Session(ctx, w.number, t.Target(w.node))
	}
	select {
	case client = <-w.shared.slot:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { w.shared.slot <- client }()
	if client == nil {
		client, err = t.clients.Session(ctx, w.shared.owner, t.Target(w.node))
	}
	return client, err
}

// close closes the client. No worker may use it meanwhile.
func (c *sharedClient) close() {
	if client := <-c.slot; client != nil {
		_ = client.Close() // all its operations have ended, so an error does not matter
	}
	c.slot <- nil
}

// gateway returns the number of the worker whose gateway carries the connections of w.
func (w *worker) gateway() int {
	if w.shared != nil {
		return w.shared.owner
	}
	return w.number
}
