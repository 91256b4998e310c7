package postgres

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/facts/appdata"
)

// stores is used as clients.System.Stores.
func stores() []clients.Store {
	return []clients.Store{{
		Name: "postgres", Port: sqlPort, Control: openAppStore,
		URL: func(address string, a clients.Access) string {
			user := cmp.Or(a.User, "postgres")
			database := cmp.Or(a.Database, "postgres")
			u := url.URL{Scheme: "postgresql", User: url.User(user), Host: address, Path: database}
			if a.Password != "" {
				u.User = url.UserPassword(user, a.Password)
			}
			return u.String()
		},
	}}
}

// An appStore implements appdata.Store and Database, for all databases of a server.
type appStore struct {
	target clients.Target
	// databases begins with the one to which clients connect by default.
	databases []*appDatabase
}

func openAppStore(ctx context.Context, t clients.Target) (appdata.Store, error) {
	t.Options = nil // those of the built-in client
	first, err := openAppDatabase(ctx, t)
	if err != nil {
		return nil, err
	}
	s := &appStore{target: t, databases: []*appDatabase{first}}
	if _, existing := t.Cluster.(clients.Existing); existing {
		return s, nil
	}
	// The tables of the workloads have names that applications use too. No server crashes, so commits need no sync.
	for _, statement := range []string{
		"DROP TABLE IF EXISTS registers, elements, queues, lists, items", "ALTER SYSTEM SET synchronous_commit = off",
		"SELECT pg_reload_conf()",
	} {
		if _, err := first.db.Exec(ctx, statement); err != nil {
			first.close()
			return nil, fmt.Errorf("postgres: %s: %w", statement, err)
		}
	}
	return s, nil
}

// inDatabase is a cluster whose clients use another database.
type inDatabase struct {
	cluster.Cluster

	access clients.Access
}

// Login implements clients.LoggedIn.
func (c inDatabase) Login() clients.Access { return c.access }

// connectAll connects to the databases that the application has created.
func (s *appStore) connectAll(ctx context.Context) error {
	var known []string
	for _, d := range s.databases {
		known = append(known, d.db.Config().Database)
	}
	const others = "SELECT datname::text FROM pg_database WHERE datallowconn AND NOT datistemplate " +
		"AND datname <> ALL($1)"
	rows, _ := s.databases[0].db.Query(ctx, others, known) // CollectRows returns its error
	names, err := pgx.CollectRows(rows, pgx.RowTo[string])
	for _, name := range names {
		t, access := s.target, clients.AccessTo(s.target.Cluster)
		access.Database = name
		t.Cluster = inDatabase{t.Cluster, access}
		d, err := openAppDatabase(ctx, t)
		if err != nil {
			return err
		}
		s.databases = append(s.databases, d)
	}
	return err
}

func (s *appStore) each(do func(*appDatabase) error) error {
	for _, d := range s.databases {
		if err := do(d); err != nil {
			return fmt.Errorf("postgres: database %s: %w", d.db.Config().Database, err)
		}
	}
	return nil
}

func (s *appStore) Save(ctx context.Context) error {
	if err := s.connectAll(ctx); err != nil {
		return err
	}
	return s.each(func(d *appDatabase) error { return d.save(ctx) })
}

func (s *appStore) Restore(ctx context.Context) error {
	return s.each(func(d *appDatabase) error { return d.restore(ctx) })
}

func (s *appStore) Schema(ctx context.Context) (string, error) {
	if err := s.connectAll(ctx); err != nil {
		return "", err
	}
	var schema strings.Builder
	err := s.each(func(d *appDatabase) error {
		tables, err := d.tables(ctx)
		fmt.Fprintln(&schema, tables)
		return err
	})
	return schema.String(), err
}

func (s *appStore) Blocked(ctx context.Context, backend uint32) (blocked bool, _ error) {
	const query = "SELECT cardinality(pg_blocking_pids($1)) + cardinality(pg_safe_snapshot_blocking_pids($1)) > 0"
	err := s.databases[0].db.QueryRow(ctx, query, int32(backend)).Scan(&blocked)
	return blocked, err
}

func (s *appStore) AdvanceSequences(ctx context.Context, run int) error {
	return s.each(func(d *appDatabase) error { return d.advanceSequences(ctx, run) })
}

func (s *appStore) Close() error {
	for _, d := range s.databases {
		d.close()
	}
	return nil
}
