//go:build !short

package tests_test

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/history/notify"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

// Every form of a read is tracked, and every form of a change invalidates.
func TestIntegrationTracking(t *testing.T) {
	c, opts := dockertest.Up(t, redis.System(), 1, map[string]string{"mode": "single"}, "")
	open := func(broadcast string) func(notify.TrackedOp, string) notify.TrackedReply {
		s, err := redis.Open(t.Context(), clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts, Timeout: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		return func(op notify.TrackedOp, form string) notify.TrackedReply {
			r, err := s.Tracked(t.Context(), notify.TrackedRequest{Op: op, Form: form, Key: "k1", Value: 7, Broadcast: broadcast})
			if err != nil {
				t.Fatal(op, form, err)
			}
			return r
		}
	}
	writer, readers := open(""), []func(notify.TrackedOp, string) notify.TrackedReply{open(""), open("k")}
	forms := []string{notify.Plain, notify.Several, notify.Transaction, notify.Script, notify.Rename, notify.Async}
	for _, op := range []notify.TrackedOp{notify.Set, notify.Del, notify.Flush} {
		for _, form := range forms {
			writer(notify.Set, notify.Plain)
			for _, reader := range readers {
				if r := reader(notify.Get, form); r.Value != int64(7) {
					t.Errorf("a read in the form %s: %+v", form, r)
				}
			}
			if r := writer(op, form); r.Done == (op == notify.Set) {
				t.Errorf("request %d in the form %s: %+v", op, form, r)
			}
			for _, reader := range readers {
				if r := reader(notify.Ping, ""); r.All != (op == notify.Flush) || !r.All && !slices.Equal(r.Keys, []string{"k1"}) {
					t.Errorf("after request %d in the form %s: %+v", op, form, r)
				}
			}
		}
	}
}
