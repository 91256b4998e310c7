// Package postgres defines PostgreSQL as a system under test.
//
// Each operation is one transaction, whose last request is COMMIT. An error is definite if the
// transaction was certainly not committed:
//
//	error                               definite  why
//	no session (refused, no handshake)  yes       no request was written
//	any error before COMMIT was sent    yes       the server can only roll back
//	COMMIT was answered with ROLLBACK   yes       the server rolled back
//	serialization failure (40001)       yes       the server rolled back
//	deadlock (40P01)                    yes       the server rolled back
//	COMMIT was answered with a warning  no        committed, but perhaps not on the standbys
//	any other error of COMMIT           no        the transaction may be committed
//
// The option "commit" changes which request commits:
//
//   - autocommit: the statement itself. A conflict, a duplicate key or a standby's refusal is definite.
//   - pipelined: all statements and COMMIT are sent together. An error reply to a statement is definite,
//     since the server then skips COMMIT. Fatal errors and those of the classes 08 and 57 are not, since a
//     pooler may send them after the server has committed.
//   - two-phase: COMMIT PREPARED. Every error before it is definite, since nobody else commits the
//     prepared transaction. No error of it is.
//
// Operations on locks use no transaction. If such an operation fails after it was sent, its outcome
// is unknown.
//
// Only mode=patroni replaces a dead primary, after 20 to 30 s. Even with synchronous=true, Patroni documents losses
// after a canceled wait, or without an available standby. Standbys show transactions in the order of the log, and the
// primary in the order in which commits finish, so reads=any allows long forks.
package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/clients/internal/changed"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/clients/internal/nonroot"
	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/clients/storeimage"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/options"
)

// Names of a node's ports.
const (
	sqlPort     = "sql"
	patroniPort = "patroni"
)

// Values of the option "isolation".
const (
	readCommitted  = "read-committed"
	repeatableRead = "repeatable-read"
	serializable   = "serializable"
)

// mixed is a value of the option "synchronous-commit": only clients at the primary's node wait
// until their commits are on disk.
const mixed = "mixed"

// System returns the definition of PostgreSQL.
func System() clients.System {
	return clients.System{
		Name: "postgres",
		Doc:  "PostgreSQL as a single node, with standbys, or with fail-over by Patroni",
		Options: append([]options.Option{
			{
				Name: "mode", Kind: options.String, Default: single, Mode: true, Values: []string{single, standby, patroni},
				Doc: "a single node, a fixed primary with standbys, or a primary that Patroni replaces when it fails",
			},
			clients.Reads("where clients read: at the primary, or at the node they are connected to (any; needs mode=standby or mode=patroni)",
				[]string{anyNode}, "primary", anyNode),
			offer().Form(),
			{
				Name: "synchronous", Kind: options.Bool, Default: "false",
				Doc:       "whether a commit waits for a standby; if so, only that standby may replace the primary (Patroni's synchronous_mode; needs mode=patroni)",
				Promises:  []string{"true", "false"},
				Describes: true,
			},
			{
				Name: "isolation", Kind: options.String, Values: []string{readCommitted, repeatableRead, serializable}, Inherits: true,
				Doc:      "isolation level of every transaction (default: the server's, normally read-committed)",
				Promises: []string{serializable, repeatableRead, readCommitted},
				Except:   []string{"lock"},
			},
			{
				Name: "synchronous-commit", Kind: options.String, Values: []string{"on", "off", "local", "remote_write", "remote_apply", mixed},
				Doc: "what a commit waits for (synchronous_commit; default: the server's, normally on); with mixed, only commits of clients connected to the primary's node wait (needs several nodes)",
				// With reads at the primary, remote_apply promises no more than on.
				Promises: []string{"on", "remote_apply", "remote_write", "local", mixed, "off"},
				Inherits: true,
			},
			{
				Name: "locale", Kind: options.String, Values: []string{"C", "en_US"},
				For:   map[string]string{appdata.Workload: "en_US"},
				Doc:   "how a new server without Patroni sorts text and changes its case; the official image has en_US (default: C)",
				Fixed: "the workloads use only ASCII keys",
			},
			applicationOption(),
		}, slices.Concat(listOptions(), sqlForms().Options(), tunings().Options())...),
		Ports: []cluster.Port{
			{Name: sqlPort, Number: 5432},
			{Name: patroniPort, Number: 8008},
			{Name: "etcd", Number: 2379, Peer: true},
			{Name: "etcd-peer", Number: 2380, Peer: true},
		},
		Pod:     pod,
		Ready:   ready,
		Guide:   guide(),
		Open:    func(ctx context.Context, t clients.Target) (clients.Client, error) { return Open(ctx, t) },
		Methods: func() any { return &Client{} },
		Startup: clients.Startup{
			Images: []clients.Image{image()},
			Nodes:  nodes,
			Init:   initialize,
			Formed: func(ctx context.Context, nodes []clients.Target) error { return formed.ByViews(ctx, nodes, view) },
		},
		Versions: clients.Versions{Known: image().Versions, Running: version, Upgrade: upgradable},
		Promises: clients.Promises{Consistency: promise, Decisions: decisions},
		Leader:   clients.Leader{Failover: failover, Find: leader, Leads: leads},
		Admin:    clients.Admin{Clean: clean, Tasks: maintenance()},
		Logs:     clients.Logs{Paths: paths},
		State:    clients.State{Status: status},
		Config:   clients.Config{Check: check, Settings: configured},
		Drivers:  clients.Drivers{Connection: connection, Stores: stores(), Protocol: protocol()},
	}
}

// serve is the shell script that starts the server. It creates the data in the temporary directory
// "new" and renames it to "db" at the end, so that an interrupted installation starts again. initdb
// and pg_basebackup sync their files, and the script syncs its own changes. It syncs the rename at
// each start, since a kill may have come between the two. It removes the file postmaster.pid, which a
// crashed server leaves behind, and the settings that servers before version 14 do not know. Before
// version 13, wal_keep_segments keeps the log for the standbys. An image without the locale en_US
// takes it from ICU, which needs version 15.
const serve = `set -e; cd "$PGROOT"
if [ ! -d db ]; then
  rm -rf new
  if [ -z "$PRIMARY" ]; then
    init() { initdb -D new -U postgres -A trust -E UTF8 "$@"; }
    if [ "$LOCALE" = en_US ]; then
      init --locale=en_US.utf8 2>/dev/null ||
        init --locale=C --locale-provider=icu --icu-locale=en-US || init --locale=C
    else
      init --locale=C
    fi
    printf "host all all all trust\nhost replication all all trust\n" >> new/pg_hba.conf
    sync new/pg_hba.conf
    if command -v set_up_image >/dev/null; then set_up_image; fi
  else
    until pg_basebackup -h "$PRIMARY" -U postgres -D new -R -X stream --checkpoint=fast; do rm -rf new; sleep 0.2; done
  fi
  mv new db
fi
sync .
rm -f db/postmaster.pid
postgres -D db -C wal_keep_size >/dev/null 2>&1 || FLAGS=$(printf '%s\n' --wal_keep_segments=4 "$FLAGS")
for s in jit tcp_user_timeout wal_keep_size client_connection_check_interval; do
  postgres -D db -C $s >/dev/null 2>&1 || FLAGS=$(printf '%s\n' "$FLAGS" | grep -v "^--$s=")
done
set -f; IFS='
'
exec postgres -D db $FLAGS`

// settings returns the server's settings. With these settings, the server soon ends the sessions of
// clients that have disconnected, which releases their locks.
func settings(o options.Values) []string {
	lines := []string{
		"listen_addresses=*", "unix_socket_directories=", "max_connections=300", "shared_buffers=16MB", "jit=off",
		"deadlock_timeout=100ms", "client_connection_check_interval=1s",
		"tcp_keepalives_idle=2", "tcp_keepalives_interval=1", "tcp_keepalives_count=3", "tcp_user_timeout=5s",
		"wal_keep_size=64MB", "wal_retrieve_retry_interval=500ms",
	}
	if relational.Uses(o, relational.TwoPhase) {
		lines = append(lines, "max_prepared_transactions=300") // one for each connection
	}
	return tunings().Apply(o, lines...)
}

func changes(o options.Values, _ int) []clients.Setting {
	initdb := "initdb=--locale=" + cmp.Or(o["locale"], "C") + " --encoding=UTF8"
	lines, keepSize := append(settings(o), initdb, "pg_hba.conf=trust for all hosts"), "0"
	if o.String("mode") == patroni {
		for _, name := range slices.Sorted(maps.Keys(patroniSettings(o))) {
			lines = append(lines, fmt.Sprintf("patroni.%s=%v", name, patroniSettings(o)[name]))
		}
		lines = append(lines, "patroni.use_pg_rewind=true")
		keepSize = "128MB with Patroni"
	}
	const system = "0, which selects the operating system's value"
	return tunings().Defaults(changed.Defaults{
		"listen_addresses": changed.Address, "unix_socket_directories": changed.Address,
		"max_connections": "100", "shared_buffers": "128MB", "deadlock_timeout": "1s", "wal_keep_size": keepSize, "wal_retrieve_retry_interval": "5s",
		"jit": "on", "max_prepared_transactions": "0", "client_connection_check_interval": "0", "patroni.use_pg_rewind": "false",
		"tcp_keepalives_idle": system, "tcp_keepalives_interval": system, "tcp_keepalives_count": system, "tcp_user_timeout": system,
		"initdb": "the locale of the environment", "pg_hba.conf": "only local connections",
		"patroni.ttl": "30", "patroni.loop_wait": "10", "patroni.retry_timeout": "10", "patroni.primary_start_timeout": "300", "patroni.synchronous_mode": "false",
	}).In("=", lines...)
}

func pod(l cluster.Launch) (cluster.Pod, error) {
	ref := image().Ref(l.Version)
	if _, err := formsOf(l.Version, false, l.Options); err != nil {
		return cluster.Pod{}, fmt.Errorf("postgres: %w", err)
	}
	if options.Values(l.Options).String("mode") == patroni {
		if l.Version != "" && l.Version != debianVersion {
			return cluster.Pod{}, badinput.Errorf("postgres: mode=patroni needs --version %s, the only one that comes with Patroni; "+
				"for %s, use mode=standby, or your own --image with Patroni and etcd", debianVersion, l.Version)
		}
		return patroniPod(l, ref)
	}
	primary := ""
	if l.Node != l.Nodes[0] {
		primary = l.Nodes[0]
	}
	server := cluster.Container{
		Name: "db", Image: ref, Entrypoint: nonroot.Entrypoint("postgres", "PGROOT"), Data: l.Dir,
		StopSignal: "SIGINT", // after SIGTERM, the server would wait for its clients to leave
		Env: map[string]string{
			"PGROOT": l.Dir, "PRIMARY": primary, "RUN": serve, "LOCALE": l.Options["locale"],
			"FLAGS": "--" + strings.Join(settings(l.Options), "\n--"),
		},
	}
	if forApplication(l.Options) {
		server.Env["RUN"], server.Env[storeimage.CommandVariable] = imageSetup+serve, ""
	}
	return cluster.Pod{Containers: []cluster.Container{server}}, nil
}

// schema creates the tables of all workloads. The append workload uses either the table "lists" or
// the table "items", depending on the option "lists".
const schema = `
CREATE TABLE IF NOT EXISTS registers (k text PRIMARY KEY, v bigint NOT NULL);
CREATE TABLE IF NOT EXISTS elements (k text, e bigint, PRIMARY KEY (k, e));
CREATE TABLE IF NOT EXISTS queues (k text, n bigserial, e bigint NOT NULL, PRIMARY KEY (k, n));
CREATE TABLE IF NOT EXISTS lists (k text PRIMARY KEY, s text NOT NULL, v bigint[] NOT NULL);
CREATE INDEX IF NOT EXISTS lists_s ON lists (s);
CREATE TABLE IF NOT EXISTS items (k text, s text NOT NULL, n int, e bigint NOT NULL, PRIMARY KEY (k, n));
CREATE INDEX IF NOT EXISTS items_s ON items (s);`

// schemaFor returns the schema, with what only the options need.
func schemaFor(o options.Values) string {
	if forApplication(o) { // it may use the same names
		return ""
	}
	if o.String("index") == relational.Secondary {
		return schema + "\nCREATE INDEX IF NOT EXISTS registers_md5 ON registers (md5(k));"
	}
	return schema
}

// initialize creates the tables. It retries until a node accepts writes.
func initialize(ctx context.Context, c cluster.Cluster, o options.Values) error {
	if _, err := formsOf("", formed.Existing(clients.Target{Cluster: c}), o); err != nil {
		return fmt.Errorf("postgres: %w", err)
	}
	return relational.CreateTables(ctx, "postgres", c, func(ctx context.Context, n cluster.Node) error {
		return create(ctx, n, clients.Target{Node: n, Cluster: c, Options: o, Timeout: 10 * time.Second})
	})
}

func create(ctx context.Context, n cluster.Node, t clients.Target) error {
	c, err := dial(ctx, n, t)
	if err != nil {
		return err
	}
	defer c.close()
	tables := schemaFor(t.Options)
	if space := clients.AccessTo(t.Cluster).Space; space != "" {
		tables = "CREATE SCHEMA IF NOT EXISTS " + space + ";" + tables
	}
	_, err = c.db.PgConn().Exec(ctx, tables).ReadAll()
	return err
}

// clean removes the database schema that contains the tables of a run. It fails on standbys, since
// they refuse writes.
func clean(ctx context.Context, t clients.Target, space string) error {
	c, err := dial(ctx, t.Node, t)
	if err != nil {
		return err
	}
	defer c.close()
	_, err = c.db.Exec(ctx, "DROP SCHEMA IF EXISTS "+space+" CASCADE")
	return err
}

// ready returns nil if clients can open a session at the node and the tables exist there. With
// synchronous=true, there must also be a synchronous standby.
func ready(ctx context.Context, t clients.Target) error {
	c, err := Open(ctx, t)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	if t.Options.Bool("synchronous") {
		if _, err := memberWith(ctx, "sync_standby", t.Node); err != nil {
			return err
		}
	}
	if forApplication(t.Options) {
		return nil
	}
	_, err = ask(ctx, t, "SELECT count(*)::text FROM registers WHERE k = ''")
	return err
}

// configured returns the isolation level of sessions at the node, and synchronous_commit of those at
// the primary.
func configured(ctx context.Context, t clients.Target) (options.Values, error) {
	values, err := isolationOfAny(ctx, t)
	if err != nil {
		return nil, err
	}
	c, err := dialPrimary(ctx, t)
	if err != nil {
		return nil, err
	}
	defer c.close()
	var commit string
	if err := c.db.QueryRow(ctx, "SHOW synchronous_commit").Scan(&commit); err != nil {
		return nil, fmt.Errorf("postgres: %s: %w", c.Node, err)
	}
	values["synchronous-commit"] = commit
	var synchronous string // whether the primary's commits can wait for a standby
	err = c.db.QueryRow(ctx, "SELECT (current_setting('synchronous_standby_names') <> '')::text").Scan(&synchronous)
	if err != nil {
		return values, fmt.Errorf("postgres: %s: %w", c.Node, err)
	}
	values["synchronous"] = synchronous
	return values, nil
}

// version returns the server's version, for example "15.8" for "15.8 (Debian 15.8-0+deb12u1)".
func version(ctx context.Context, t clients.Target) (string, error) {
	text, err := ask(ctx, t, "SHOW server_version")
	v, _, _ := strings.Cut(text, " ")
	return v, err
}

// status returns the server's version, role and position in the log.
func status(ctx context.Context, t clients.Target) (string, error) {
	return ask(ctx, t, `SELECT concat_ws(E'\n',
		'version: ' || current_setting('server_version'),
		'started: ' || pg_postmaster_start_time(),
		CASE WHEN pg_is_in_recovery() THEN 'standby, replayed up to ' || pg_last_wal_replay_lsn()
			ELSE 'primary, at ' || pg_current_wal_lsn() || ' in ' || pg_walfile_name(pg_current_wal_lsn()) END,
		(SELECT string_agg(concat_ws(' ', 'standby', application_name, state, sync_state, flush_lsn), E'\n') FROM pg_stat_replication))`)
}

// ask opens a session, executes a query and returns its result as text.
func ask(ctx context.Context, t clients.Target, query string) (text string, err error) {
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	t.Options = maps.Clone(t.Options)
	delete(t.Options, "commit") // autocommit would make the query serializable, which standbys refuse
	c, err := dial(ctx, t.Node, t)
	if err != nil {
		return "", err
	}
	defer c.close()
	if err := c.db.QueryRow(ctx, query).Scan(&text); err != nil {
		return "", fmt.Errorf("postgres: %s: %w", t.Node.Name, err)
	}
	return text, nil
}

// askTimeout is the timeout for requesting a node's role.
const askTimeout = 500 * time.Millisecond

// leader returns the primary. If several nodes accept writes, it picks the one with the highest WAL
// file name. That name starts with the timeline ID, which increases with each fail-over.
func leader(ctx context.Context, c cluster.Cluster, rt cluster.Runtime, o options.Values) (string, error) {
	nodes := c.Nodes()
	logs, errs := make([]string, len(nodes)), make([]error, len(nodes))
	clients.AtOnce(rt, c, func(i int, n cluster.Node) {
		logs[i], errs[i] = ask(ctx, clients.Target{Node: n, Cluster: c, Options: o, Timeout: askTimeout}, "SELECT pg_walfile_name(pg_current_wal_lsn())")
	})
	newest := slices.Max(logs)
	if newest == "" {
		return "", errors.Join(errors.New("postgres: no node reports that it is the primary"), errors.Join(errs...))
	}
	return nodes[slices.Index(logs, newest)].Name, nil
}

// leads reports whether a server is a primary.
func leads(ctx context.Context, t clients.Target) (clients.Leadership, error) {
	standby, err := ask(ctx, t, "SELECT pg_is_in_recovery()::text")
	return clients.Leading(standby == "false"), err
}
