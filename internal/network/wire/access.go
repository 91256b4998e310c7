package wire

import (
	"crypto/sha1"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// An Access says how a request uses its store. A search of schedules needs that to find the request again, and to
// leave out faults that cannot matter.
type Access struct {
	// Shape is the same for requests that differ only in their keys and values, such as "SET" or "UPDATE-3f2a".
	Shape string
	// ReadOnly is set if the request is known to change nothing for good: it reads, or is part of an open transaction.
	ReadOnly bool
	// Waits is set if the request can wait for another client, or subscribes to a message that the client can wait for.
	Waits bool
	// Increments is the key to which a request of Redis adds 1, or "".
	Increments string
	// Backend is the process of PostgreSQL that serves the connection, or 0.
	Backend uint32
}

// redisReads are the usual commands that change no data.
const redisReads = " BITCOUNT DBSIZE EXISTS EVAL_RO EVALSHA_RO FCALL_RO GET GETBIT GETRANGE HEXISTS HGET HGETALL " +
	"HKEYS HLEN HMGET HSCAN HVALS KEYS LINDEX LLEN LPOS LRANGE MGET PFCOUNT PTTL SCAN SCARD SDIFF " +
	"SINTER SISMEMBER SMEMBERS SMISMEMBER SRANDMEMBER SSCAN STRLEN SUNION TIME TTL TYPE UNWATCH " +
	"WATCH XLEN XPENDING XRANGE XREAD XREVRANGE ZCARD ZCOUNT ZMSCORE ZRANGE ZRANGEBYLEX " +
	"ZRANGEBYSCORE ZRANK ZREVRANGE ZREVRANGEBYSCORE ZREVRANK ZSCAN ZSCORE "

// redisBlocking are the commands that can wait for a change.
const redisBlocking = " BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH BZMPOP BZPOPMAX BZPOPMIN XREAD XREADGROUP "

func redisAccess(v resp) Access {
	name := v.keyword(0)
	among := func(names string) bool { return strings.Contains(names, " "+name+" ") }
	a := Access{
		ReadOnly: among(redisReads) || isSubscription(name) || name == "SCRIPT",
		Waits:    among(redisBlocking) || isSubscription(name),
	}
	switch {
	case name == "EVAL": // a driver sends the source only if the server does not know the hash
		a.Shape = fmt.Sprintf("EVAL-%.2x", sha1.Sum(v.at(1)))
	case name == "EVALSHA":
		a.Shape = fmt.Sprintf("EVAL-%.4s", strings.ToLower(line(string(v.at(1)))))
	case name == "INCR", name == "INCRBY" && string(v.at(2)) == "1":
		a.Increments = string(v.at(1))
	}
	return a
}

var (
	// sqlValuesAndNames matches strings, placeholders, numbers and generated names such as those of savepoints.
	sqlValuesAndNames = regexp.MustCompile(`'(?:[^']|'')*'|[-$]?[\w.]*\d[\w.]*`)
	sqlValueList      = regexp.MustCompile(`\?(, ?\?)+`)
	sqlCommit         = regexp.MustCompile(`(?i)(^|;) ?(COMMIT|END)\b`)
	// sqlCall matches a SELECT of only a function, which can change data unless sqlBuiltIn matches it too.
	sqlCall    = regexp.MustCompile(`(?i)^SELECT (\* FROM )?[\w.]+\([^()]*\)( AS \S+)?;?$`)
	sqlBuiltIn = regexp.MustCompile(`(?i)\b(pg_\w+|set_config|now|version|nextval|currval|lastval|txid_\w+)\(`)
)

// shape returns the statement's keyword with a hash of the rest.
func (s *statement) shape() string {
	general := sqlValueList.ReplaceAllString(sqlValuesAndNames.ReplaceAllString(s.sql, "?"), "?")
	if strings.EqualFold(strings.TrimSuffix(general, ";"), s.name) || general == "" {
		return s.name
	}
	return fmt.Sprintf("%s-%.2x", s.name, sha1.Sum([]byte(general)))
}

// commits reports whether executing a statement can make a change last. It also follows the transaction.
func (p *postgres) commits(s *statement) bool {
	harmless := []string{"SELECT", "SHOW", "SET", "BEGIN", "START", "COMMIT", "END", "ROLLBACK", "SAVEPOINT", "RELEASE"}
	harmless = append(harmless, "DEALLOCATE", "LISTEN", "Sync", emptyStatement)
	several := strings.Contains(strings.TrimSuffix(s.sql, ";"), ";")
	calls := sqlCall.MatchString(s.sql) && !sqlBuiltIn.MatchString(s.sql)
	p.uncommitted = p.uncommitted || several || calls || !slices.Contains(harmless, s.name)
	switch {
	case sqlCommit.MatchString(s.sql):
		p.inTransaction = false
	case s.name == "BEGIN" || s.name == "START":
		p.inTransaction = true
	}
	if p.inTransaction {
		return false
	}
	changed := p.uncommitted
	p.uncommitted = false
	return changed
}

// etcdAccess describes a request with this method.
func etcdAccess(method string) Access {
	return Access{
		ReadOnly: slices.Contains([]string{"Range", "LeaseTimeToLive", "Leader", "Watch", "WatchCancel"}, method),
		Waits:    slices.Contains([]string{"Watch", "Lock", "Campaign"}, method),
	}
}

// zookeeperAccess describes a request with this name and text.
func zookeeperAccess(name, text string) Access {
	reads := strings.HasPrefix(name, "get") || name == "exists" || name == "sync"
	return Access{ReadOnly: reads, Waits: reads && strings.HasSuffix(text, " watch") || name == "addWatch"}
}
