//go:build !short

package tests_test

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/revision"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func TestIntegrationWatch(t *testing.T) {
	c, opts := dockertest.Up(t, etcd.System(), 1, nil, "")
	ctx := t.Context()
	s, err := etcd.Open(ctx, clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts, Timeout: 10 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	expect := func(got any, err error, want any) {
		t.Helper()
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("got %+v, %v; want %+v", got, err, want)
		}
	}
	var waiting []revision.Response
	next := func(err error, want revision.Response) {
		t.Helper()
		for deadline := time.Now().Add(10 * time.Second); err == nil && len(waiting) == 0 && time.Now().Before(deadline); {
			waiting, err = s.Receive(ctx, time.Second)
		}
		if len(waiting) == 0 {
			t.Fatalf("no response (%v); want %+v", err, want)
		}
		got := waiting[0]
		if waiting = waiting[1:]; got.Kind != revision.Progress {
			got.Revision = 0
		}
		expect(got, err, want)
	}

	a, b := revision.Pair{Key: "a", Value: "1", Created: 2, Modified: 2, Version: 1}, revision.Pair{Key: "b", Value: "2", Created: 2, Modified: 2, Version: 1}
	results, err := s.Requests(ctx, []revision.Request{
		{Action: revision.Put, Key: "b", Value: "2"}, {Action: revision.Put, Key: "a", Value: "1"}, {Key: "a", End: "c", Limit: 1},
	})
	expect(results, err, []revision.Result{{Revision: 2}, {Revision: 2}, {Revision: 2, Count: 2, Pairs: []revision.Pair{a}}})
	expect(nil, s.Burst(ctx, "none", 20), nil)
	result, err := s.Request(ctx, revision.Request{Action: revision.Delete, Key: "a"})
	expect(result, err, revision.Result{Revision: 3, Pairs: []revision.Pair{a}})
	result, err = s.Request(ctx, revision.Request{Key: "a", Revision: 2, Local: true})
	expect(result, err, revision.Result{Revision: 3, Count: 1, Pairs: []revision.Pair{a}})

	next(s.Watch(ctx, revision.Watcher{ID: 4, Key: "a", End: "c", Start: 2}), revision.Response{Kind: revision.Created, ID: 4, After: 3})
	next(nil, revision.Response{ID: 4, Events: []revision.Event{{Pair: b}, {Pair: a}, {Pair: revision.Pair{Key: "a", Modified: 3}, Deleted: true}}})
	next(s.RequestProgress(ctx), revision.Response{Kind: revision.Progress, ID: revision.All, Revision: 3})
	next(s.Unwatch(ctx, 4), revision.Response{Kind: revision.Canceled, ID: 4})
	next(s.Watch(ctx, revision.Watcher{ID: 5, Key: "b", Previous: true, NoPuts: true}), revision.Response{Kind: revision.Created, ID: 5, After: 3})
	result, err = s.Request(ctx, revision.Request{Action: revision.Delete, Key: "a", End: "c"})
	expect(result, err, revision.Result{Revision: 4, Pairs: []revision.Pair{b}})
	next(nil, revision.Response{ID: 5, Events: []revision.Event{{Pair: revision.Pair{Key: "b", Modified: 4}, Deleted: true, Previous: &b}}})

	expect(nil, s.Compact(ctx, 4), nil)
	for rev, want := range map[int64]error{3: revision.ErrCompacted, 5: revision.ErrFuture} {
		if _, err := s.Requests(ctx, []revision.Request{{Key: "a", Revision: rev}}); !errors.Is(err, want) || history.TypeOf(err) != history.Fail {
			t.Errorf("a read at revision %d: %v", rev, err)
		}
	}
	next(s.Watch(ctx, revision.Watcher{ID: 7, Key: "a", Start: 3}), revision.Response{Kind: revision.Created, ID: 7, After: 4})
	next(nil, revision.Response{Kind: revision.Canceled, ID: 7, Compacted: 4})

	_ = s.Close()
	if _, err := s.Receive(ctx, 10*time.Second); !history.IsSessionLost(err) {
		t.Errorf("receiving with a closed client: %v", err)
	}
}
