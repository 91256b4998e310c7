package redis

import (
	"context"
	"errors"
	"fmt"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// The lock recipes. A lock is a key that expires and contains the owner's name. The recipe setnx
// creates this key on the primary; redlock creates it on a majority of independent masters. The
// data that the lock guards is another key. Redlock stores this data on the first master.
const (
	setnx   = "setnx"
	redlock = "redlock"
)

func recipeOption() options.Option {
	return clients.Recipe("setnx locks a key on the primary (SET NX PX); redlock locks it on a majority of independent masters (needs mode=independent)",
		setnx, redlock)
}

// LocksExpire implements lock.Expirer.
func (*Client) LocksExpire() {}

// LockPromise implements lock.Locker. Users of both recipes expect that two clients never hold the
// lock at the same time. Neither recipe has fencing tokens.
func (*Client) LockPromise(options.Values) (promise string, clocks time.Duration) {
	return "exclusion", 0
}

// removeOwn is a Lua script that deletes a key if it has the given value, and returns the number of
// deleted keys.
const removeOwn = `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`

var (
	errHeld = errors.New("another client holds the lock")
	errGone = errors.New("the lock is no longer held")
)

// lockKey and dataKey return the keys of a lock and its data. Because of the braces, a Redis
// cluster stores both keys in the same slot.
func lockKey(key string) string { return "{" + key + "}:lock" }
func dataKey(key string) string { return "{" + key + "}:data" }

// Acquire tries to take the lock for ttl.
func (c *Client) Acquire(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	if c.masters != nil {
		return c.masters.acquire(ctx, key, owner, ttl)
	}
	taken := false
	r, err := c.perform(ctx, c.write, lockKey(key), func(ctx context.Context, rdb *driver.Client, r *history.Reply) (err error) {
		if taken, err = c.createLock(ctx, rdb, r, lockKey(key), owner, ttl); err != nil || !taken {
			return err
		}
		return c.acknowledged(ctx, rdb)
	})
	if err == nil && !taken {
		err = history.Definite(errHeld)
	}
	r.Value = map[string]any{"owner": owner, "lease_ns": int64(ttl)}
	return r, err
}

// createLock creates the key of a lock unless it exists. Only the option check-replies gives this command other forms.
func (c *Client) createLock(ctx context.Context, rdb *driver.Client, r *history.Reply, key, owner string, ttl time.Duration) (bool, error) {
	if !c.checksReplies || ttl <= 0 {
		return rdb.SetNX(ctx, key, owner, ttl).Result()
	}
	created, err := c.send(ctx, rdb, r, "SET", key, owner, "NX", "PX", milliseconds(ttl))
	return created != nil, err
}

// Release releases the lock if the owner still holds it.
func (c *Client) Release(ctx context.Context, key, owner string, _ int64) (history.Reply, error) {
	if c.masters != nil {
		return c.masters.release(ctx, key, owner)
	}
	var n int64
	r, err := c.perform(ctx, c.write, lockKey(key), func(ctx context.Context, rdb *driver.Client, _ *history.Reply) (err error) {
		n, err = rdb.Eval(ctx, removeOwn, []string{lockKey(key)}, owner).Int64()
		return err
	})
	if err == nil && n == 0 {
		r.Observed, err = &history.Seen{}, history.Definite(errGone)
	}
	return r, err
}

// Load reads the data that the lock guards.
func (c *Client) Load(ctx context.Context, key string) (history.Reply, error) {
	return c.get(ctx, c.write, dataKey(key))
}

// Store writes the data that the lock guards.
func (c *Client) Store(ctx context.Context, key string, value any, _ string, _ int64) (history.Reply, error) {
	return c.Write(ctx, dataKey(key), value)
}

// masters contains the connections to the independent servers of Redlock. The connection to a
// server that could not be reached is nil.
type masters struct{ conns []*conn }

// openMasters connects to the masters. It must reach a majority that includes the first master,
// which stores the guarded data.
func openMasters(ctx context.Context, t clients.Target) (*masters, error) {
	nodes := t.Cluster.Nodes()
	m := &masters{conns: make([]*conn, len(nodes))}
	var last error
	up := 0
	for i, n := range nodes {
		// Redlock counts an unreachable master as one that refuses the lock.
		one, cancel := context.WithTimeout(ctx, perMaster*4)
		c, err := dial(one, clients.Target{Cluster: t.Cluster, Timeout: perMaster * 4}, n, redisPort)
		cancel()
		if err != nil {
			last = err
			continue
		}
		m.conns[i] = c
		up++
	}
	if 2*up <= len(nodes) || m.conns[0] == nil {
		m.close()
		return nil, history.Definite(fmt.Errorf("redis: Redlock must reach a majority of the masters, including the first one, which stores the guarded data: %w", last))
	}
	return m, nil
}

func (m *masters) close() {
	for _, c := range m.conns {
		if c != nil {
			c.close()
		}
	}
}

// perMaster is the timeout for one master, so that an unreachable master does not use up the lease.
const perMaster = 50 * time.Millisecond

// forEach calls f for one master after another, and returns the number of successes.
func (m *masters) forEach(ctx context.Context, limit time.Duration, f func(context.Context, *driver.Client) (bool, error)) int {
	n := 0
	for _, c := range m.conns {
		if c == nil {
			continue
		}
		one, cancel := context.WithTimeout(ctx, limit)
		_ = c.do(one, func(ctx context.Context, rdb *driver.Client) error {
			done, err := f(ctx, rdb)
			if err == nil && done {
				n++
			}
			return err
		})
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
	if 2*n > len(m.conns) && time.Since(start) < valid {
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
	n := 0
	for _, c := range m.conns {
		if c != nil && !c.raw.Lost() {
			n++
		}
	}
	return 2*n <= len(m.conns)
}

// release removes the owner's lock from all masters. If fewer than a majority confirm this, the
// outcome is unknown: the lock had expired, or some masters did not answer.
func (m *masters) release(ctx context.Context, key, owner string) (history.Reply, error) {
	n := m.forEach(ctx, perMaster, func(ctx context.Context, rdb *driver.Client) (bool, error) {
		n, err := rdb.Eval(ctx, removeOwn, []string{lockKey(key)}, owner).Int64()
		return n > 0, err
	})
	if 2*n <= len(m.conns) {
		return history.Reply{}, fmt.Errorf("the lock was released on %d of %d masters: %s", n, len(m.conns), errGone.Error())
	}
	return history.Reply{}, nil
}
