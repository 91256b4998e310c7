package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/internal/base/wait"
)

// maxOwners is the maximum number of entries whose owners one list asks for. Each costs a request.
const maxOwners = 8

// ListEntries implements session.Keeper. The version is the parent's pzxid.
func (c *Client) ListEntries(ctx context.Context, session any, key string, current bool) (owners map[string]string, version int64, err error) {
	l := &listing{parent: entriesPath(key), current: current, owners: map[string]string{}}
	if session == nil {
		err = c.do(ctx, func() error { return l.byDriver(c.driver) })
	} else {
		err = c.inside(ctx, session, l.byLink)
	}
	if err != nil {
		return nil, 0, err
	}
	return l.owners, l.pzxid, nil
}

// listing reads the entries of a key, and the owners of some.
type listing struct {
	parent  string
	current bool // it begins with a barrier
	owners  map[string]string
	pzxid   int64
}

// add notes the entries, and returns those whose owners are wanted. The order of the map chooses them.
func (l *listing) add(names []string, parent *zk.Stat) (wanted []string) {
	l.pzxid = parent.Pzxid
	for _, name := range names {
		l.owners[name] = ""
	}
	wanted = slices.Collect(maps.Keys(l.owners))
	return wanted[:min(len(wanted), maxOwners)]
}

func (l *listing) byDriver(driver *zk.Conn) error {
	if l.current {
		if err := barrier(driver); err != nil {
			return err
		}
	}
	names, stat, err := driver.Children(l.parent)
	if errors.Is(err, zk.ErrNoNode) {
		return nil
	}
	if err != nil {
		return err
	}
	names = l.add(names, stat)
	ids := make([]string, len(names))
	err = wait.All(len(names), func(i int) error {
		ok, stat, err := driver.Exists(l.parent + "/" + names[i])
		if err == nil && ok {
			ids[i] = sessionName(stat.EphemeralOwner)
		}
		return err
	})
	for i, name := range names {
		l.owners[name] = ids[i]
	}
	return err
}

func (l *listing) byLink(ask asker) error {
	if l.current {
		if err := ask.barrier(); err != nil {
			return err
		}
	}
	replies, err := ask(call{op: opGetChildren, path: l.parent})
	if err != nil || replies[0].code == codeNoNode {
		return err
	}
	r := replies[0]
	names := l.add(r.texts(), new(r.stat()))
	if r.short {
		return cmp.Or(refusal(r.code), errShort)
	}
	var calls []call
	for _, name := range names {
		calls = append(calls, call{op: opExists, path: l.parent + "/" + name})
	}
	if len(calls) == 0 {
		return nil
	}
	replies, err = ask(calls...)
	for i, r := range replies {
		if stat := r.stat(); r.code == 0 && !r.short {
			l.owners[names[i]] = sessionName(stat.EphemeralOwner)
		}
	}
	return err
}
