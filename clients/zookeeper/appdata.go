package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/facts/appdata"
)

// stores is used as clients.System.Stores.
func stores() []clients.Store {
	return []clients.Store{{
		Name: "zookeeper", Port: clientPort,
		URL: func(address string, _ clients.Access) string { return address },
		Control: func(ctx context.Context, t clients.Target) (appdata.Store, error) {
			t.Options = nil // those of the built-in client
			c, err := Open(ctx, t)
			if err != nil {
				return nil, err
			}
			return &appStore{client: c}, nil
		},
	}}
}

// An appStore implements appdata.Store and Keys.
type appStore struct {
	client *Client
	saved  map[string]appZnode
}

type appZnode struct {
	data []byte
	// changed is the zxid of the last change of its data.
	changed   int64
	ephemeral bool
}

// walk adds the descendants of a znode to all, apart from the server's own.
func (s *appStore) walk(parent string, all map[string]appZnode) error {
	names, _, err := s.client.driver.Children(parent)
	if err != nil {
		return unlessGone(err)
	}
	for _, name := range names {
		node := strings.TrimSuffix(parent, "/") + "/" + name
		if node == "/zookeeper" {
			continue
		}
		if len(all) == maxZnodes {
			return fmt.Errorf("zookeeper: there are more than %d znodes", maxZnodes)
		}
		data, stat, err := s.client.driver.Get(node)
		if err == nil {
			all[node] = appZnode{data: data, changed: stat.Mzxid, ephemeral: stat.EphemeralOwner != 0}
		}
		if err == nil && stat.NumChildren > 0 {
			err = s.walk(node, all)
		}
		if unlessGone(err) != nil {
			return err
		}
	}
	return nil
}

// unlessGone ignores that a znode has just ended with its session.
func unlessGone(err error) error {
	if errors.Is(err, zk.ErrNoNode) {
		return nil
	}
	return err
}

func (s *appStore) all(ctx context.Context) (map[string]appZnode, error) {
	all := map[string]appZnode{}
	if err := s.client.do(ctx, func() error { return s.walk("/", all) }); err != nil {
		return nil, err
	}
	return all, nil
}

func (s *appStore) Save(ctx context.Context) (err error) {
	s.saved, err = s.all(ctx)
	return err
}

// Restore cannot bring back an ephemeral znode, or an earlier version number.
func (s *appStore) Restore(ctx context.Context) error {
	now, err := s.all(ctx)
	if err != nil {
		return err
	}
	return s.client.do(ctx, func() error {
		for _, node := range slices.Backward(slices.Sorted(maps.Keys(now))) { // children first
			if _, isSaved := s.saved[node]; isSaved {
				continue
			}
			if err := unlessGone(s.client.driver.Delete(node, anyVersion)); err != nil {
				return err
			}
		}
		for _, node := range slices.Sorted(maps.Keys(s.saved)) {
			if err := s.restore(node, now); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *appStore) restore(node string, now map[string]appZnode) error {
	saved := s.saved[node]
	current, exists := now[node]
	if saved.ephemeral || exists && current.changed == saved.changed {
		return nil
	}
	if !exists {
		if _, err := s.client.driver.Create(node, nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
			return err
		}
	}
	stat, err := s.client.driver.Set(node, saved.data, anyVersion)
	if err != nil {
		return err
	}
	saved.changed = stat.Mzxid
	s.saved[node] = saved
	return nil
}

func (s *appStore) Keys(ctx context.Context) (keys []appdata.Key, _ error) {
	all, err := s.all(ctx)
	for node, z := range all {
		keys = append(keys, appdata.Key{Name: node, Expires: z.ephemeral})
	}
	return keys, err
}

func (s *appStore) Expire(ctx context.Context, k appdata.Key) error {
	return s.client.do(ctx, func() error { return unlessGone(s.client.driver.Delete(k.Name, anyVersion)) })
}

func (s *appStore) Close() error { return s.client.Close() }
