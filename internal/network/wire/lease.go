package wire

import (
	"regexp"
	"strconv"
	"time"
)

// A Lease says what a message has to do with a lease, a session or a time to live. A server has granted one if
// both a request and its reply have Grants set.
type Lease struct {
	// Grants is set for a request that can start or extend a lease, and for a reply that does not refuse that.
	Grants bool
	// For is its duration, or 0 if the message does not show that.
	For time.Duration
}

// luaLease matches the commands and options with which a script sets an expiry. A sorted set can hold the ends
// of several leases, as in a semaphore.
var luaLease = regexp.MustCompile(`(?i)['"](p?expire(at)?|p?setex|[pe]x(at)?|zadd)['"]`)

// redisLease returns the time to live that a command of Redis asks for.
func redisLease(v resp) Lease {
	lasting := func(argument int, unit time.Duration) Lease {
		n, _ := strconv.ParseInt(string(v.at(argument)), 10, 32) // the server rejects what is no number
		return Lease{Grants: n > 0, For: time.Duration(n) * unit}
	}
	switch v.keyword(0) {
	case "EXPIRE", "SETEX":
		return lasting(2, time.Second)
	case "PEXPIRE", "PSETEX":
		return lasting(2, time.Millisecond)
	case "EXPIREAT", "PEXPIREAT":
		return Lease{Grants: true}
	case "EVAL":
		return Lease{Grants: luaLease.Match(v.at(1))}
	case "EVALSHA":
		return Lease{Grants: scripts.grantsLease(v.at(1))}
	case "SET":
		for i := 3; i < len(v.items); i++ { // the options follow the key and the value
			switch v.keyword(i) {
			case "EX":
				return lasting(i+1, time.Second)
			case "PX":
				return lasting(i+1, time.Millisecond)
			case "EXAT", "PXAT":
				return Lease{Grants: true}
			}
		}
	}
	return Lease{}
}

// refuses reports whether a reply says that its command had no effect. Scripts say so as commands do: with an
// error, nil, false, 0 or a negative number. A transaction refuses if one of its commands does.
func (v *resp) refuses() bool {
	switch v.kind {
	case '-', '!', '_':
		return true
	case '#':
		return string(v.data) != "t"
	case ':':
		n, _ := strconv.ParseInt(string(v.data), 10, 64)
		return n <= 0
	}
	for i := range v.items {
		if v.items[i].refuses() {
			return true
		}
	}
	return false
}

// etcdLease returns what a message of etcd says about a lease.
func etcdLease(method string, from Side, p proto) Lease {
	if method != "LeaseGrant" && method != "LeaseKeepAlive" {
		return Lease{}
	}
	if from == Client {
		return Lease{Grants: true}
	}
	ttl := p.int(3)
	return Lease{Grants: ttl > 0, For: time.Duration(ttl) * time.Second}
}
