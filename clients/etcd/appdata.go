package etcd

import (
	"context"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/facts/appdata"
)

// stores is used as clients.System.Stores.
func stores() []clients.Store {
	return []clients.Store{{
		Name: "etcd", Port: clientPort,
		URL: func(address string, _ clients.Access) string { return "http://" + address },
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
	saved  map[string]*mvccpb.KeyValue
}

func (s *appStore) all(ctx context.Context) (map[string]*mvccpb.KeyValue, error) {
	found, err := s.client.driver.Get(ctx, "\x00", clientv3.WithFromKey())
	if err != nil {
		return nil, err
	}
	all := map[string]*mvccpb.KeyValue{}
	for _, kv := range found.Kvs {
		all[string(kv.Key)] = kv
	}
	return all, nil
}

func (s *appStore) Save(ctx context.Context) (err error) {
	s.saved, err = s.all(ctx)
	return err
}

// Restore cannot bring back a saved key with a lease, since that lease may have ended.
func (s *appStore) Restore(ctx context.Context) error {
	now, err := s.all(ctx)
	if err != nil {
		return err
	}
	for key, kv := range now {
		if saved := s.saved[key]; saved != nil && saved.ModRevision == kv.ModRevision {
			continue
		}
		delete(now, key)
		if _, err := s.client.driver.Delete(ctx, key); err != nil {
			return err
		}
	}
	for key, saved := range s.saved {
		if now[key] != nil || saved.Lease != 0 {
			continue
		}
		put, err := s.client.driver.Put(ctx, key, string(saved.Value))
		if err != nil {
			return err
		}
		saved.ModRevision = put.Header.Revision
	}
	return nil
}

func (s *appStore) Keys(ctx context.Context) (keys []appdata.Key, _ error) {
	all, err := s.all(ctx)
	for key, kv := range all {
		keys = append(keys, appdata.Key{Name: key, Expires: kv.Lease != 0})
	}
	return keys, err
}

func (s *appStore) Expire(ctx context.Context, k appdata.Key) error {
	_, err := s.client.driver.Delete(ctx, k.Name)
	return err
}

func (s *appStore) Close() error { return s.client.Close() }
