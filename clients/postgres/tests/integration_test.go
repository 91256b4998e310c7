//go:build !short

package tests_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/postgres"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/internal/tests/clienttest/conformancetest"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/options"
)

func kit() clienttest.Kit {
	return clienttest.Kit{
		System: postgres.System(), Nodes: 1, Unversioned: true, Committed: true,
		Options: map[string]string{"isolation": "repeatable-read"}, // the default allows lost updates
	}
}

func TestIntegrationConformance(t *testing.T) { conformancetest.Run(t, kit()) }

// server opens clients with different options at the same node.
type server struct {
	t    *testing.T
	c    cluster.Cluster
	opts options.Values
}

func (s server) open(node int, given ...string) *postgres.Client {
	s.t.Helper()
	o := maps.Clone(s.opts)
	for i := 0; i < len(given); i += 2 {
		o[given[i]] = given[i+1]
	}
	c, err := postgres.Open(s.t.Context(), clients.Target{Node: s.c.Nodes()[node], Cluster: s.c, Options: o, Timeout: 10 * time.Second})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = c.Close() })
	return c
}

func TestIntegrationOperations(t *testing.T) {
	c, opts := dockertest.Up(t, postgres.System(), 1, map[string]string{"index": "secondary", "commit": "mixed"}, "")
	opts["index"], opts["commit"] = "primary", "usual"
	s := server{t, c, opts}
	clienttest.SQLForms(t, postgres.System(), func(given ...string) clients.Client { return s.open(0, given...) })
	t.Run("time zones", s.timeZones)
	t.Run("orphan", s.orphan)
	t.Run("register", func(t *testing.T) { clienttest.Register(t, s.open(0)) })
	t.Run("objects", s.objects)
	t.Run("lock", s.lock)
	t.Run("lists", s.lists)
	t.Run("isolation", s.isolation)
}

// timeZones expects that the image has the zones that drivers choose when they connect: Django sets UTC, and JDBC
// sends the zone of its machine.
func (s server) timeZones(t *testing.T) {
	address := s.c.Nodes()[0].Ports[postgres.System().Ports[0].Name]
	for _, zone := range []string{"UTC", "Etc/UTC", "Europe/Berlin"} {
		c, err := pgx.Connect(t.Context(), "postgres://postgres@"+address+"/postgres?sslmode=disable&TimeZone="+zone)
		if err != nil {
			t.Fatal(err)
		}
		_ = c.Close(t.Context())
	}
}

// orphan expects that a new session rolls back a prepared transaction whose session has ended.
func (s server) orphan(t *testing.T) {
	db, err := pgconn.Connect(t.Context(), "postgres://postgres@"+s.c.Nodes()[0].Ports["sql"]+"?sslmode=disable")
	if err != nil {
		t.Fatal(err)
	}
	_, err = db.Exec(t.Context(), "BEGIN; INSERT INTO registers VALUES ('orphan', 1); PREPARE TRANSACTION 'faultline-A'").ReadAll()
	if err = errors.Join(err, db.Close(t.Context())); err != nil {
		t.Fatal(err)
	}
	if _, err := s.open(0, "commit", "two-phase").CAS(t.Context(), "orphan", nil, int64(2)); err != nil {
		t.Error(err)
	}
}

func (s server) objects(t *testing.T) {
	c, ctx := s.open(0), t.Context()
	want := func(r history.Reply, err error, v any) {
		t.Helper()
		if err != nil || !reflect.DeepEqual(r.Value, v) {
			t.Errorf("got %v, %v; want %v", r.Value, err, v)
		}
	}
	for _, f := range []func(context.Context, string, any) (history.Reply, error){c.AddElement, c.AddElement, c.Enqueue, c.Enqueue} {
		r, err := f(ctx, "o", int64(7))
		if err != nil {
			t.Errorf("%+v, %v", r, err)
		}
	}
	r, err := c.HasElement(ctx, "o", int64(7))
	want(r, err, true)
	r, err = c.Elements(ctx, "o")
	want(r, err, []any{int64(7)})
	if _, err := c.RemoveElement(ctx, "o", int64(7)); err != nil {
		t.Error(err)
	}
	r, err = c.Elements(ctx, "o")
	want(r, err, []any{})
	for _, v := range []any{int64(7), int64(7), nil} {
		r, err = c.Dequeue(ctx, "o")
		want(r, err, v)
	}
	for _, n := range []int64{5, -2} {
		if _, err := c.Increment(ctx, "o", n); err != nil {
			t.Error(err)
		}
	}
	r, err = c.Count(ctx, "o")
	want(r, err, int64(3))
}

func (s server) lock(t *testing.T) {
	a, b, ctx := s.open(0), s.open(0), t.Context()
	if _, err := a.Acquire(ctx, "l", "a", 0); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Acquire(ctx, "l", "b", 0); history.TypeOf(err) != history.Fail || history.IsSessionLost(err) {
		t.Errorf("the lock of another: %v", err)
	}
	if r, err := b.Release(ctx, "l", "b", 0); history.TypeOf(err) != history.Fail || r.Observed == nil {
		t.Errorf("releasing the lock of another: %+v, %v", r, err)
	}
	if _, err := a.Release(ctx, "l", "a", 0); err != nil {
		t.Error(err)
	}
	if _, err := b.Acquire(ctx, "l", "b", 0); err != nil {
		t.Error(err)
	}
	_ = b.Close() // releases the lock
	if _, lost := b.Lost("l", "b", 0); !lost {
		t.Error("a closed session still has its lock")
	}
	var err error
	for range 200 {
		if _, err = a.Acquire(ctx, "l", "a", 0); err == nil {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	if err != nil {
		t.Errorf("the lock outlives its session: %v", err)
	}
}

func (s server) lists(t *testing.T) {
	for _, lists := range []string{"array", "rows"} {
		for _, index := range []string{"primary", "secondary"} {
			c, key := s.open(0, "lists", lists, "index", index, "isolation", "repeatable-read"), fmt.Sprint(lists, index)
			read := history.Mop{F: history.MopRead, Key: key, List: true}
			add := func(e int64) history.Mop { return history.Mop{F: history.MopAppend, Key: key, Value: e} }
			r, err := c.Txn(t.Context(), []history.Mop{read, add(4), add(2), read})
			if err != nil {
				t.Fatalf("%s: %v", key, err)
			}
			got, _ := r.Value.([]history.Mop)
			seen := read
			seen.Value = []any{int64(4), int64(2)}
			if want := []history.Mop{read, add(4), add(2), seen}; !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %v, want %v", key, got, want)
			}
			absent := history.Mop{F: history.MopRead, Key: key}
			if r, err = c.Txn(t.Context(), []history.Mop{absent, read}); err != nil {
				t.Fatalf("%s: %v", key, err)
			}
			if want := []history.Mop{absent, seen}; !reflect.DeepEqual(r.Value, want) {
				t.Errorf("%s: read %v, want %v", key, r.Value, want)
			}
		}
	}
}

func (s server) isolation(t *testing.T) {
	open := func(given ...string) clients.Client { return s.open(0, given...) }
	clienttest.Isolation(t, open, []clienttest.Interleaving{
		{Options: []string{"isolation", "read-committed"}, First: "x", Other: "x", Both: true}, // a lost update
		{Options: []string{"isolation", "repeatable-read"}, First: "x", Other: "x"},
		{Options: []string{"isolation", "repeatable-read"}, First: "x", Other: "y", Both: true}, // write skew
		{Options: []string{"isolation", "serializable"}, First: "x", Other: "y"},
	})
}

// What a client writes at the primary appears at all nodes.
func TestIntegrationStandby(t *testing.T) {
	c, opts := dockertest.Up(t, postgres.System(), 2, map[string]string{"mode": "standby", "reads": "any"}, "")
	s := server{t, c, opts}
	if who, err := postgres.System().Leader.Find(t.Context(), c, cluster.Real(), opts); err != nil || who != "n1" {
		t.Errorf("the leader is %q, %v", who, err)
	}
	for i, n := range c.Nodes() {
		own, err := postgres.System().Leader.Leads(t.Context(), clients.Target{Node: n, Cluster: c, Options: opts, Timeout: time.Minute})
		if leads := len(own.Groups) > 0; err != nil || leads != (i == 0) {
			t.Errorf("%s leads %v: %v", n.Name, own.Groups, err)
		}
	}
	if _, err := s.open(1).Write(t.Context(), "k", int64(1)); err != nil {
		t.Fatal(err)
	}
	for i, n := range c.Nodes() {
		own := s.open(i)
		var r history.Reply
		for range 100 {
			var err error
			if r, err = own.Read(t.Context(), "k"); err != nil || r.Node != n.Name {
				t.Fatalf("a read at %s: %+v, %v", n.Name, r, err)
			}
			if r.Value != nil {
				break
			}
			time.Sleep(50 * time.Millisecond)
		}
		if r.Value != int64(1) {
			t.Errorf("%s shows %v", n.Name, r.Value)
		}
	}
}

// Patroni replaces a dead primary by a standby that has every acknowledged write. The fail-over alone
// takes 20 to 30 s.
func TestIntegrationPatroni(t *testing.T) {
	if os.Getenv("FAULTLINE_LONG") == "" {
		t.Skip("takes up to two minutes: set FAULTLINE_LONG=1")
	}
	c, opts := dockertest.Up(t, postgres.System(), 3, map[string]string{"mode": "patroni", "synchronous": "true"}, "")
	s := server{t, c, opts}
	first, err := postgres.System().Leader.Find(t.Context(), c, cluster.Real(), opts)
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(c.Nodes(), func(n cluster.Node) bool { return n.Name != first })
	r, err := s.open(i).Write(t.Context(), "k", int64(1))
	if err != nil || r.Node != first {
		t.Fatalf("a write, although %s is the primary: %+v, %v", first, r, err)
	}
	standby := clients.Target{Node: c.Nodes()[i], Cluster: c, Options: opts, Timeout: time.Minute}
	if read, err := postgres.System().Config.Settings(t.Context(), standby); err != nil || read["synchronous"] != "true" {
		t.Errorf("the server's settings are %v: %v", read, err)
	}
	if err := c.Kill(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	to := clients.Target{Node: c.Nodes()[i], Cluster: c, Options: opts, Timeout: time.Second}
	own, err := postgres.Open(ctx, to)
	for ; err != nil; own, err = postgres.Open(ctx, to) {
		if ctx.Err() != nil {
			t.Fatalf("no standby replaces %s: %v", first, err)
		}
		time.Sleep(50 * time.Millisecond)
	}
	defer func() { _ = own.Close() }()
	if r, err := own.Read(t.Context(), "k"); err != nil || r.Node == first || r.Value != int64(1) {
		t.Errorf("a read after the fail-over: %+v, %v", r, err)
	}
}
