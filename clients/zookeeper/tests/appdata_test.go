//go:build !short

package tests_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/clients/internal/resettest"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

// describeTree returns a line for a znode and for each of its descendants.
func describeTree(t *testing.T, db *zk.Conn, node string) string {
	t.Helper()
	data, stat, err := db.Get(node)
	resettest.Must(t, err)
	acl, _, err := db.GetACL(node)
	resettest.Must(t, err)
	children, _, err := db.Children(node)
	resettest.Must(t, err)
	slices.Sort(children)
	text := fmt.Sprintln(node, string(data), stat.Version, stat.EphemeralOwner != 0, acl)
	for _, child := range children {
		text += describeTree(t, db, node+"/"+child)
	}
	return text
}

func TestIntegrationReset(t *testing.T) {
	ctx, system := t.Context(), zookeeper.System()
	c, _ := dockertest.Up(t, system, 1, nil, "")
	db, _, err := zk.Connect([]string{resettest.Address(system, c)}, time.Minute, zk.WithLogInfo(false))
	resettest.Must(t, err)
	defer db.Close()
	resettest.Must(t, db.AddAuth("digest", []byte("app:example")))
	create := func(node string, flags int32) string {
		name, err := db.Create(node, []byte("first"), flags, zk.DigestACL(zk.PermAll, "app", "example"))
		resettest.Must(t, err)
		return name
	}
	set := func(node, data string) *zk.Stat {
		stat, err := db.Set(node, []byte(data), -1)
		resettest.Must(t, err)
		return stat
	}
	for _, node := range []string{"/app", "/app/config", "/app/queue", "/app/secret"} {
		create(node, 0)
	}
	create("/app/worker", zk.FlagEphemeral)
	set("/app/queue", "second")
	resettest.Must(t, db.Delete(create("/app/queue/", zk.FlagSequence), -1))
	create("/app/queue/", zk.FlagSequence)
	want, store := describeTree(t, db, "/app"), resettest.Save(t, system, c)
	for range 2 {
		set("/app/config", "changed")
		set("/app/queue", "changed")
		if next := create("/app/queue/", zk.FlagSequence); next != "/app/queue/0000000002" {
			t.Errorf("the third item of the queue is %s", next)
		}
		_, err := db.SetACL("/app/secret", zk.WorldACL(zk.PermRead), -1)
		resettest.Must(t, errors.Join(err, db.Delete("/app/worker", -1)))
		resettest.Must(t, store.Restore(ctx))
		if got := describeTree(t, db, "/app"); got != want {
			t.Errorf("the server has\n%sexpected\n%s", got, want)
		}
	}

	// From here on, the znodes are a user's own.
	if _, err := resettest.TrySave(t, system, resettest.UsersOwn{Cluster: c}); !errors.Is(err, zk.ErrNoAuth) {
		t.Errorf("saving znodes without their password gives %v", err)
	}
	store = resettest.Save(t, system, resettest.UsersOwn{Cluster: c, User: "app", Password: "example"})
	before := set("/app/config", "changed")
	resettest.Must(t, store.Restore(ctx))
	if data, after, err := db.Get("/app/config"); err != nil || string(data) != "first" || after.Czxid != before.Czxid {
		t.Errorf("expected the same znode with its first data, got %s, %+v, %v", data, after, err)
	}
	keys, err := store.(appdata.Keys).Keys(ctx)
	if err != nil || slices.ContainsFunc(keys, func(k appdata.Key) bool { return k.Expires }) {
		t.Errorf("a hunt could end a znode of the user's sessions: %v, %v", keys, err)
	}
}
