//go:build !short

package tests_test

import (
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/history/notify"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func TestIntegrationWatches(t *testing.T) {
	c, opts := dockertest.Up(t, zookeeper.System(), 1, map[string]string{"session": "10s"}, "")
	open := func() func(notify.ZnodeOp, string) notify.ZnodeReply {
		s, err := zookeeper.Open(t.Context(), clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts, Timeout: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		return func(op notify.ZnodeOp, key string) notify.ZnodeReply {
			r, err := s.Znode(t.Context(), notify.ZnodeRequest{Op: op, Key: key, Watch: true})
			if err != nil {
				t.Fatal(op, key, err)
			}
			return r
		}
	}
	watcher, writer := open(), open()
	expect := func(r notify.ZnodeReply, want string) {
		t.Helper()
		var got []string
		for _, n := range r.Notices {
			got = append(got, strings.TrimSpace(n.Type+" "+n.Key))
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("got the notices %q, want %s", got, want)
		}
	}
	watcher(notify.Exists, "a b")
	created := writer(notify.Create, "a b")
	r := watcher(notify.GetData, "a b")
	if expect(r, "created a b"); !r.Done || r.Modified != created.Zxid {
		t.Errorf("read %+v after %+v", r, created)
	}
	watcher(notify.GetChildren, "a b")
	child := writer(notify.CreateChild, "a b")
	writer(notify.SetData, "a b")
	if r := writer(notify.Delete, "a b"); r.Done {
		t.Error("a znode with a child was deleted")
	}
	r = watcher(notify.GetChildren, "a b")
	if expect(r, "children a b, changed a b"); r.Modified != child.Zxid {
		t.Errorf("read %+v after %+v", r, child)
	}
	// The client has not read the events of these changes when it drops its connection.
	watcher(notify.GetData, "a b")
	watcher(notify.Exists, "short")
	writer(notify.DeleteChild, "a b")
	writer(notify.Delete, "a b")
	writer(notify.Create, "short")
	writer(notify.Delete, "short")
	expect(watcher(notify.Move, ""), "disconnected, deleted a b, deleted a b, reconnected")
	writer(notify.Create, "short")
	expect(watcher(notify.Exists, "short"), "created short")
}
