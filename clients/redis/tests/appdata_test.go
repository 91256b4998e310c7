//go:build !short

package tests_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/clients/internal/resettest"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func TestIntegrationReset(t *testing.T) {
	ctx, system := t.Context(), redis.System()
	c, _ := dockertest.Up(t, system, 1, map[string]string{"mode": "single"}, "8.8.0")
	db := driver.NewClient(&driver.Options{Addr: resettest.Address(system, c), DB: 5, PoolSize: 1})
	defer func() { _ = db.Close() }()
	send := func(commands ...string) (replies string) {
		t.Helper()
		for _, command := range commands {
			var words []any
			for word := range strings.FieldsSeq(command) {
				words = append(words, word)
			}
			reply, err := db.Do(ctx, words...).Result()
			resettest.Must(t, err)
			replies += fmt.Sprintln(reply)
		}
		return replies
	}
	load := func(name string) {
		const library = "#!lua name=%s\nredis.register_function('%[1]s', function() return 1 end)"
		resettest.Must(t, db.FunctionLoad(ctx, fmt.Sprintf(library, name)).Err())
	}
	send("SET untouched 1", "SET plain 1", "SET timed 1 EX 600", "RPUSH list a b",
		"HSET user name x phone y", "HEXPIRE user 600 FIELDS 1 phone", "ACL SETUSER clerk on >example ~a* +get")
	load("old")
	state := []string{
		"DBSIZE", "MGET plain timed", "LRANGE list 0 -1", "HGETALL user", "FUNCTION LIST", "ACL LIST",
		"CONFIG GET notify-keyspace-events",
	}
	want, store := send(state...), resettest.Save(t, system, c)
	keys := store.(appdata.Keys)
	expiring := func() []appdata.Key {
		all, err := keys.Keys(ctx)
		resettest.Must(t, err)
		slices.SortFunc(all, func(a, b appdata.Key) int { return strings.Compare(a.Name, b.Name) })
		if !slices.ContainsFunc(all, func(k appdata.Key) bool { return k.Field == "name" }) {
			t.Errorf("%v lacks the field without an expiry", all)
		}
		all = slices.DeleteFunc(all, func(k appdata.Key) bool { return k.TTL == 0 })
		if len(all) != 2 || all[0].Name != "timed" || all[1].Name != "user phone" {
			t.Fatalf("%v can expire, expected one key and one field", all)
		}
		return all
	}
	resettest.Must(t, keys.Expire(ctx, expiring()[1]))
	if left := send("HKEYS user"); left != "[name]\n" {
		t.Errorf("after the expiry of one field, the hash has %s", left)
	}

	send("SET new 1", "EXPIRE plain 600", "PERSIST timed", "LPOP list", "FUNCTION DELETE old",
		"ACL SETUSER clerk +set", "ACL SETUSER guest", "CONFIG SET notify-keyspace-events KEA", "WATCH untouched")
	load("new")
	resettest.Must(t, store.Restore(ctx))
	if got := send(state...); got != want {
		t.Errorf("the server has\n%sexpected\n%s", got, want)
	}
	expiring()
	send("MULTI", "PING", "EXEC") // fails if the watched key was flushed or written

	send("ACL SETUSER limited on >example ~* +@all -restore")
	_, err := resettest.TrySave(t, system, resettest.UsersOwn{Cluster: c, User: "limited", Password: "example"})
	if err == nil || !strings.Contains(err.Error(), "needs the commands") {
		t.Errorf("a user who cannot restore keys gets %v", err)
	}
}
