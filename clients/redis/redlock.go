package redis

import (
	"context"
	"fmt"
	"sync"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
)

// masters contains the connections to the independent servers of Redlock.
type masters struct {
	target clients.Target

	mu sync.Mutex
	// conns has nil for a server that could not be reached. It is nil itself after close.
	conns []*conn
}

// perMaster is the timeout for one master, so that an unreachable master does not use up the lease.
const perMaster = 50 * time.Millisecond

// openMasters connects to the masters. It must reach a majority that includes the first master,
// which stores the guarded data.
func openMasters(ctx context.Context, t clients.Target) (*masters, error) {
	m := &masters{target: clients.Target{Cluster: t.Cluster, Timeout: perMaster * 4}, conns: make([]*conn, len(t.Cluster.Nodes()))}
	var last error
	for i := range m.count() {
		// Redlock counts an unreachable master as one that refuses the lock.
		if _, err := m.connection(ctx, i); err != nil {
			last = err
		}
	}
	if m.lost() || m.conns[0] == nil {
		m.close()
		return nil, history.Definite(fmt.Errorf("redis: Redlock must reach a majority of the masters, including the first one, which stores the guarded data: %w", last))
	}
	return m, nil
}

func (m *masters) count() int { return len(m.target.Cluster.Nodes()) }

// connection returns the connection to a master, and replaces a lost one, as Redlock's libraries do. Otherwise a
// client would never ask a master that has restarted, and so could not get a lock that this master has forgotten.
func (m *masters) connection(ctx context.Context, i int) (*conn, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.conns == nil {
		return nil, errRedial
	}
	old := m.conns[i]
	if old != nil && !old.raw.Lost() {
		return old, nil
	}
	fresh, err := dial(ctx, m.target, m.target.Cluster.Nodes()[i], redisPort)
	if err != nil {
		return nil, err
	}
	if old != nil {
		old.close()
	}
	m.conns[i] = fresh
	return fresh, nil
}

func (m *masters) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.conns {
		if c != nil {
			c.close()
		}
	}
	m.conns = nil
}

// forEach calls f for one master after another, and returns the number of successes.
func (m *masters) forEach(ctx context.Context, limit time.Duration, f func(context.Context, *driver.Client) (bool, error)) int {
	n := 0
	for i := range m.count() {
		one, cancel := context.WithTimeout(ctx, limit)
		if c, err := m.connection(one, i); err == nil {
			_ = c.do(one, func(ctx context.Context, rdb *driver.Client) error {
				done, err := f(ctx, rdb)
				if err == nil && done {
					n++
				}
				return err
			})
		}
		cancel()
	}
	return n
}

// acquire takes the lock on a majority of the masters. The returned lease is slightly shorter than
// ttl, since clocks can differ. If acquire takes longer than this lease, it fails.
func (m *masters) acquire(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	start := time.Now()
	n := m.forEach(ctx, min(perMaster, ttl/10), func(ctx context.Context, rdb *driver.Client) (bool, error) {
		return rdb.SetNX(ctx, lockKey(key), owner, ttl).Result()
	})
	valid := ttl - ttl/100 - 2*time.Millisecond
	if 2*n > m.count() && time.Since(start) < valid {
		return history.Reply{Value: map[string]any{"owner": owner, "lease_ns": int64(valid)}}, nil
	}
	_, _ = m.release(ctx, key, owner)
	if m.lost() {
		return history.Reply{}, history.SessionLost(history.Definite(errRedial))
	}
	return history.Reply{}, history.Definite(errHeld)
}

// lost reports whether the client is no longer connected to a majority of the masters.
func (m *masters) lost() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := 0
	for _, c := range m.conns {
		if c != nil && !c.raw.Lost() {
			n++
		}
	}
	return 2*n <= m.count()
}

// release removes the owner's lock from all masters. If fewer than a majority confirm this, the
// outcome is unknown: the lock had expired, or some masters did not answer.
func (m *masters) release(ctx context.Context, key, owner string) (history.Reply, error) {
	n := m.forEach(ctx, perMaster, func(ctx context.Context, rdb *driver.Client) (bool, error) {
		n, err := rdb.Eval(ctx, removeOwn, []string{lockKey(key)}, owner).Int64()
		return n > 0, err
	})
	if 2*n <= m.count() {
		return history.Reply{}, fmt.Errorf("the lock was released on %d of %d masters: %s", n, m.count(), errGone.Error())
	}
	return history.Reply{}, nil
}
