package redis

import (
	"context"
	"fmt"
	"net/url"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/facts/appdata"
)

// stores is used as clients.System.Stores.
func stores() []clients.Store {
	return []clients.Store{{
		Name: "redis", Port: redisPort,
		URL: func(address string, a clients.Access) string {
			u := url.URL{Scheme: "redis", Host: address}
			if a.Password != "" {
				u.User = url.UserPassword(a.User, a.Password)
			}
			return u.String()
		},
		Control: func(ctx context.Context, t clients.Target) (appdata.Store, error) {
			c, err := dial(ctx, t, t.Node, redisPort)
			if err != nil {
				return nil, err
			}
			return &appStore{conn: c}, nil
		},
	}}
}

// These scripts cover all databases, since applications choose their own.
const (
	// listKeys returns the database, name, time to live and deadline of each key. With an argument, the key's dump
	// replaces the deadline.
	listKeys = `local all, db = {}, 0
while redis.pcall('select', db).ok do
  for _, key in ipairs(redis.call('keys', '*')) do
    local now, ttl = redis.call('time'), redis.call('pttl', key)
    local last = ARGV[1] and redis.call('dump', key) or now[1] * 1000 + math.floor(now[2] / 1000) + ttl
    if ttl ~= -2 then table.insert(all, {db, key, ttl, last}) end
  end
  db = db + 1
end
return all`
	// restoreKeys gets the database, name, time to live and dump of each key.
	restoreKeys = `local db = 0
while redis.pcall('select', db).ok do
  if redis.call('dbsize') > 0 then redis.call('flushdb') end
  db = db + 1
end
for i = 1, #ARGV, 4 do
  redis.call('select', ARGV[i])
  redis.call('restore', ARGV[i + 1], ARGV[i + 2], ARGV[i + 3])
end
return 0`
	inDatabase = `redis.call('select', ARGV[1]) return redis.call(unpack(ARGV, 2))`
)

// An appStore implements appdata.Store, Keys and Counters.
type appStore struct {
	conn  *conn
	saved []any // the arguments of restoreKeys
}

// list returns the rows of listKeys.
func (s *appStore) list(ctx context.Context, args ...any) (rows [][4]any, _ error) {
	replies, err := s.conn.rdb.Eval(ctx, listKeys, nil, args...).Slice()
	for _, reply := range replies {
		row, _ := reply.([]any)
		if len(row) != len([4]any{}) {
			return nil, fmt.Errorf("redis: the list of keys contains %.80v", reply)
		}
		rows = append(rows, [4]any(row))
	}
	return rows, err
}

func (s *appStore) Save(ctx context.Context) error {
	rows, err := s.list(ctx, "with dumps")
	s.saved = nil
	for _, row := range rows {
		ttl, _ := row[2].(int64)
		if ttl != 0 { // for RESTORE, 0 means no expiry
			s.saved = append(s.saved, row[0], row[1], max(0, ttl), row[3])
		}
	}
	return err
}

func (s *appStore) Restore(ctx context.Context) error {
	return s.conn.rdb.Eval(ctx, restoreKeys, nil, s.saved...).Err()
}

func (s *appStore) Keys(ctx context.Context) (all []appdata.Key, _ error) {
	rows, err := s.list(ctx)
	for _, row := range rows {
		database, _ := row[0].(int64)
		ttl, _ := row[2].(int64)
		deadline, _ := row[3].(int64)
		k := appdata.Key{Name: fmt.Sprint(row[1]), Database: int(database), Expires: ttl >= 0}
		if k.Expires {
			k.TTL, k.Deadline = time.Duration(ttl)*time.Millisecond, time.Duration(deadline)*time.Millisecond
		}
		all = append(all, k)
	}
	return all, err
}

func (s *appStore) Expire(ctx context.Context, k appdata.Key) error {
	return s.conn.rdb.Eval(ctx, inDatabase, nil, k.Database, "del", k.Name).Err()
}

func (s *appStore) Increment(ctx context.Context, k appdata.Key, by int64) error {
	return s.conn.rdb.Eval(ctx, inDatabase, nil, k.Database, "incrby", k.Name, by).Err()
}

func (s *appStore) Close() error {
	s.conn.close()
	return nil
}
