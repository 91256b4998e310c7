package mariadb_test

import (
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/mariadb"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/internal/tests/clienttest/conformancetest"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/options"
)

func kit() clienttest.Kit {
	return clienttest.Kit{
		System: mariadb.System(), Nodes: 1, Unversioned: true, Committed: true,
		Options: map[string]string{"snapshot": "true"}, // the default allows lost updates
	}
}

func TestOpen(t *testing.T) { clienttest.Open(t, kit()) }

func TestIntegrationConformance(t *testing.T) { conformancetest.Run(t, kit()) }

// server opens clients with different options at the same node.
type server struct {
	t    *testing.T
	c    cluster.Cluster
	opts options.Values
}

func (s server) open(given ...string) *mariadb.Client {
	s.t.Helper()
	o := maps.Clone(s.opts)
	for i := 0; i < len(given); i += 2 {
		o[given[i]] = given[i+1]
	}
	c, err := mariadb.Open(s.t.Context(), clients.Target{Node: s.c.Nodes()[0], Cluster: s.c, Options: o, Timeout: time.Minute})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = c.Close() })
	return c
}

func TestIntegrationOperations(t *testing.T) {
	c, opts := dockertest.Up(t, mariadb.System(), 1, map[string]string{"index": "secondary"}, "")
	opts["index"] = "primary"
	s := server{t, c, opts}
	clienttest.SQLForms(t, mariadb.System(), func(given ...string) clients.Client { return s.open(given...) })
	t.Run("orphan", s.orphan)
	t.Run("register", func(t *testing.T) { clienttest.Register(t, s.open()) })
	t.Run("lock", s.lock)
	t.Run("isolation", s.isolation)
	t.Run("read-only", s.readOnly)
}

// readOnly expects that the client for any MySQL server takes a read-only server for a replica.
func (s server) readOnly(t *testing.T) {
	node := s.c.Nodes()[0]
	db, err := sql.Open("mysql", "root@tcp("+node.Ports["sql"]+")/test")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	leads := mariadb.System().Drivers.Protocol.Client().Leader.Leads
	for _, readOnly := range []bool{true, false} {
		if _, err := db.Exec(fmt.Sprint("SET GLOBAL read_only = ", readOnly)); err != nil {
			t.Fatal(err)
		}
		own, err := leads(t.Context(), clients.Target{Node: node, Cluster: s.c, Timeout: time.Minute})
		if isReplica := len(own.Groups) == 0; err != nil || isReplica != readOnly {
			t.Errorf("with read_only=%v, the server leads %v: %v", readOnly, own.Groups, err)
		}
	}
}

// orphan expects that new sessions roll back a prepared transaction whose session has ended.
func (s server) orphan(t *testing.T) {
	db, err := sql.Open("mysql", "root@tcp("+s.c.Nodes()[0].Ports["sql"]+")/test?multiStatements=true")
	if err != nil {
		t.Fatal(err)
	}
	_, err = db.Exec("XA START 'faultline-A'; INSERT INTO registers VALUES ('orphan', 1); XA END 'faultline-A'; XA PREPARE 'faultline-A'")
	if err = errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	for range 20 { // the server ends the session a little later; each attempt waits 1 s for the lock
		if _, err = s.open("commit", "two-phase").CAS(t.Context(), "orphan", nil, int64(2)); err == nil {
			return
		}
	}
	t.Error(err)
}

func (s server) isolation(t *testing.T) {
	open := func(given ...string) clients.Client { return s.open(given...) }
	clienttest.Isolation(t, open, []clienttest.Interleaving{
		{Options: []string{"isolation", "read-committed"}, First: "x", Other: "x", Both: true},  // a lost update
		{Options: []string{"isolation", "repeatable-read"}, First: "x", Other: "x", Both: true}, // a lost update
		{Options: []string{"snapshot", "true"}, First: "x", Other: "x"},
		{Options: []string{"snapshot", "true"}, First: "x", Other: "y", Both: true}, // write skew
		{Options: []string{"isolation", "serializable"}, First: "x", Other: "y"},
	})
}

func (s server) lock(t *testing.T) {
	a, b, ctx := s.open(), s.open(), t.Context()
	refused := func(what string, r history.Reply, err error, observed bool) {
		t.Helper()
		if history.TypeOf(err) != history.Fail || history.IsSessionLost(err) || (r.Observed != nil) != observed {
			t.Errorf("%s: %+v, %v", what, r, err)
		}
	}
	if _, err := a.Acquire(ctx, "l", "a", time.Hour); err != nil {
		t.Fatal(err)
	}
	r, err := b.Acquire(ctx, "l", "b", time.Hour)
	refused("taking the lock of another", r, err, false)
	r, err = b.Release(ctx, "l", "b", 0)
	refused("releasing the lock of another", r, err, true)
	if _, err := a.Store(ctx, "l", int64(1), "a", 0); err != nil {
		t.Error(err)
	}
	if _, err := a.Release(ctx, "l", "a", 0); err != nil {
		t.Error(err)
	}
	if _, err := a.Acquire(ctx, "l", "a", time.Microsecond); err != nil {
		t.Error(err)
	}
	time.Sleep(time.Millisecond)
	if _, err := b.Acquire(ctx, "l", "b", time.Hour); err != nil {
		t.Errorf("taking an expired lock: %v", err)
	}
	r, err = a.Store(ctx, "l", int64(2), "a", 0)
	refused("writing after the loss of the lock", r, err, true)
	if r, err := b.Load(ctx, "l"); err != nil || r.Value != int64(1) {
		t.Errorf("the guarded data: %+v, %v", r, err)
	}
}
