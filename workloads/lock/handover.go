package lock

import (
	"slices"
	"time"

	"github.com/faultline-dev/faultline/workloads/generator"
)

// This file lets locks change hands often while a few clients keep theirs, as the option long-holders asks.
//
// Short holds alone do not achieve that. A client that loses its session leaves its lock behind until the session
// expires, and ZooKeeper and etcd restart that time at each election. Under frequent partitions, all locks would soon
// be blocked. So a new lock takes the place of a blocked one, and clients try the blocked one only now and then.

const (
	// briefHold is the longest hold of the other clients. It is about one round trip, so that two holders can overlap.
	briefHold = 4 * time.Millisecond
	// One in blockedShare acquires tries a blocked lock.
	blockedShare = 8
	// A long holder updates the data this often during a lease. So it soon learns that it has lost its lock.
	updatesPerLease = 8
)

// isLongHolder reports whether a worker keeps its locks beyond their lease. The workers are assigned to the nodes in turn.
func (l operations) isLongHolder(c generator.Context) bool { return c.Worker < l.longHolders*c.Nodes }

// withBlocked returns l after a client may have left a lock behind.
func (l operations) withBlocked(key string) operations {
	if l.longHolders > 0 && !slices.Contains(l.blocked, key) {
		l.blocked = append(slices.Clip(l.blocked), key)
	}
	return l
}

// withFreed returns l after a client has acquired a lock.
func (l operations) withFreed(key string) operations {
	if i := slices.Index(l.blocked, key); i >= 0 {
		l.blocked = slices.Concat(l.blocked[:i], l.blocked[i+1:])
	}
	return l
}

// chooseKey returns one of the first l.keys locks that are not blocked, or sometimes a blocked one.
func (l operations) chooseKey(c generator.Context) string {
	if len(l.blocked) > 0 && c.Rand.IntN(blockedShare) == 0 {
		return l.blocked[c.Rand.IntN(len(l.blocked))]
	}
	keys := l.keys
	if l.isLongHolder(c) { // so one of them often has a lock that another one releases too late
		keys = min(keys, l.longHolders*c.Nodes)
	}
	skipped := c.Rand.IntN(keys)
	if len(l.blocked) == 0 {
		return generator.KeyName(skipped)
	}
	for number := 0; ; number++ {
		key := generator.KeyName(number)
		if slices.Contains(l.blocked, key) {
			continue
		}
		if skipped == 0 {
			return key
		}
		skipped--
	}
}

// keeping returns a long holder that has just got its lock. It keeps it for one to two leases. If the lease is
// not renewed, the holder stops updating when it ends, and releases the lock late.
func (l operations) keeping(c generator.Context, h holder) holder {
	h.end = c.Now + l.ttl + l.part(c, l.ttl)
	h.left *= 2 * updatesPerLease
	h.after = h.end
	if h.left > 0 {
		h.after = c.Now
	}
	return h
}
