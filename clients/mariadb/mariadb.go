// Package mariadb defines MariaDB as a system under test: a single node, and a Galera cluster.
//
// Each operation is one transaction, whose last request is COMMIT. An error is definite if the
// transaction was certainly not committed:
//
//	error                                 definite  why
//	no session (refused, no handshake)    yes       no request was written
//	any error before COMMIT was sent      yes       the server can only roll back
//	COMMIT failed with a deadlock (1213)  yes       the server rolled back
//	the same, but the node left Galera    no        the other nodes may have the transaction
//	any other error of COMMIT             no        the transaction may be committed
//
// With commit=autocommit, the statement takes the place of COMMIT. With commit=two-phase, XA COMMIT does,
// and none of its errors is definite.
//
// A script restarts Galera's servers as an operator would. It never tells one to create a new cluster, which could lose
// transactions.
package mariadb

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/options"
)

// sqlPort is the name of the port to which clients connect.
const sqlPort = "sql"

// Values of the option "isolation".
const (
	readCommitted  = "read-committed"
	repeatableRead = "repeatable-read"
	serializable   = "serializable"
)

// System returns the definition of a single MariaDB server.
func System() clients.System {
	return clients.System{
		Name:    "mariadb",
		Doc:     "MariaDB as a single node; from Debian's package or your own image",
		Options: slices.Concat(isolationOptions(readCommitted, repeatableRead, serializable), formOptions(true), tunings().Options()),
		Ports:   []cluster.Port{{Name: sqlPort, Number: 3306}},
		Pod:     pod,
		Ready:   ready,
		Guide:   guide(),
		Open:    func(ctx context.Context, t clients.Target) (clients.Client, error) { return Open(ctx, t) },
		Methods: func() any { return &Client{} },
		Startup: clients.Startup{
			Images: []clients.Image{image()},
			Nodes:  func(options.Values) (least, most int) { return 1, 1 },
			Init:   initialize,
		},
		Versions: clients.Versions{Known: image().Versions, Running: version},
		Promises: clients.Promises{Consistency: promise, Decisions: decisions},
		Admin:    clients.Admin{Clean: clean},
		State:    clients.State{Status: status},
		Config:   clients.Config{Check: check, Settings: configured},
		Drivers:  clients.Drivers{Connection: connection, Protocol: protocol()},
	}
}

func isolationOptions(levels ...string) []options.Option {
	strongestFirst := slices.Clone(levels)
	slices.Reverse(strongestFirst)
	return []options.Option{
		{
			Name: "isolation", Kind: options.String, Values: levels, Inherits: true,
			Doc:      "isolation level of every transaction (default: the server's, normally repeatable-read)",
			Promises: strongestFirst,
		},
		{
			Name: "snapshot", Kind: options.Bool, Inherits: true,
			Doc: "whether a transaction fails if it writes a row that has changed since its snapshot (innodb_snapshot_isolation; needs isolation=repeatable-read; " +
				"default: the server's, normally true since MariaDB 11.6.2)",
			Promises: []string{"true", "false"},
		},
	}
}

func check(o options.Values) error {
	if level := o.String("isolation"); o.Bool("snapshot") && level != "" && level != repeatableRead {
		return fmt.Errorf("mariadb: snapshot=true needs isolation=repeatable-read, not isolation=%s", level)
	}
	return nil
}

// levelOf returns the isolation level that the options choose, or "" for the server's.
func levelOf(o options.Values) string {
	if o.Bool("snapshot") {
		return cmp.Or(o.String("isolation"), repeatableRead)
	}
	return o.String("isolation")
}

// settings returns the variables that each session sets: only those that the user has chosen.
func settings(o options.Values) map[string]string {
	s := map[string]string{}
	if level := levelOf(o); level != "" {
		s["tx_isolation"] = "'" + level + "'"
	}
	if o["snapshot"] != "" {
		s["innodb_snapshot_isolation"] = strconv.FormatBool(o.Bool("snapshot"))
	}
	if o.String("reads") == readSync {
		s["wsrep_sync_wait"] = "1"
	}
	return s
}

// configured returns the isolation level of sessions, and whether they use snapshot isolation.
func configured(ctx context.Context, t clients.Target) (options.Values, error) {
	// MariaDB 11.1 has renamed tx_isolation, and old versions lack innodb_snapshot_isolation.
	text, err := ask(ctx, t, `SELECT group_concat(lower(variable_name), '=', lower(variable_value)) FROM information_schema.session_variables
		WHERE variable_name IN ('tx_isolation', 'transaction_isolation', 'innodb_snapshot_isolation')`)
	if err != nil {
		return nil, err
	}
	has := map[string]string{}
	for variable := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(variable, "=")
		has[name] = value
	}
	return options.Values{
		"isolation": cmp.Or(has["transaction_isolation"], has["tx_isolation"]),
		"snapshot":  strconv.FormatBool(has["innodb_snapshot_isolation"] == "on"),
	}, nil
}

// Isolation returns the isolation level that the options really guarantee. Without snapshot, MariaDB's
// repeatable read guarantees only read committed: a transaction can overwrite a row that another
// transaction has changed after the snapshot. While the server's settings are unknown, Isolation
// assumes the weakest.
func (*Client) Isolation(o options.Values) string {
	switch level := levelOf(o); {
	case level == serializable:
		return "serializable"
	case level == repeatableRead && (o.Bool("snapshot") || o.Bool(anySnapshot)):
		return "snapshot-isolation"
	}
	return "read-committed"
}

// decisions lists the clock-dependent behavior of the server.
func decisions(workload string, _ options.Values) []cluster.Decision {
	if workload == "lock" {
		return []cluster.Decision{{Clock: cluster.RealTime, What: "expiry of locks"}}
	}
	return nil
}

// schema returns the statements that create the tables of all workloads. Keys have a binary type,
// since comparisons of text ignore case.
func schema() []string {
	return []string{
		"CREATE TABLE IF NOT EXISTS registers (k varbinary(255) PRIMARY KEY, v bigint NOT NULL)",
		"CREATE TABLE IF NOT EXISTS lists (k varbinary(255) PRIMARY KEY, v longtext NOT NULL)",
		"CREATE TABLE IF NOT EXISTS locks (k varbinary(255) PRIMARY KEY, owner varbinary(255) NOT NULL, expires datetime(6) NOT NULL, writes bigint NOT NULL)",
	}
}

// initialize creates the tables. It retries until a node accepts writes.
func initialize(ctx context.Context, c cluster.Cluster, o options.Values) error {
	if o.String("commit") == relational.TwoPhase && clients.AccessTo(c).Space != "" {
		return badinput.Errorf("mariadb: commit=two-phase can leave prepared transactions behind, " +
			"so it needs a server that faultline starts; choose another value, or mixed")
	}
	database, statements := "test", append(schema(), indexes(o)...)
	if space := clients.AccessTo(c).Space; space != "" {
		database, statements = "", append([]string{"CREATE DATABASE IF NOT EXISTS " + space, "USE " + space}, statements...)
	}
	return relational.CreateTables(ctx, "mariadb", c, func(ctx context.Context, n cluster.Node) error {
		s, err := open(ctx, clients.Target{Node: n, Cluster: c, Options: o, Timeout: 10 * time.Second}, database)
		if err != nil {
			return err
		}
		defer func() { _ = s.Close() }()
		return execAll(ctx, s.conn, statements...)
	})
}

// clean removes the database of a run.
func clean(ctx context.Context, t clients.Target, space string) error {
	c, err := open(ctx, t, "")
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	_, err = c.conn.ExecContext(ctx, "DROP DATABASE IF EXISTS "+space)
	return err
}

// probe is a query that succeeds if the tables exist.
const probe = "SELECT count(*) FROM locks WHERE k = ''"

// ready returns nil if clients can open a session at the node and the tables exist there.
func ready(ctx context.Context, t clients.Target) error {
	_, err := ask(ctx, t, probe)
	return err
}

// status returns the server's version and the status variables about commits and replication.
func status(ctx context.Context, t clients.Target) (string, error) {
	return ask(ctx, t, `SELECT concat('version: ', version(), '\n',
		group_concat(lower(variable_name), ': ', variable_value ORDER BY variable_name SEPARATOR '\n'))
		FROM information_schema.global_status WHERE variable_name RLIKE
		'^(uptime$|com_commit|innodb_(deadlocks|lsn_)|wsrep_(cluster_s|last_committed|local_(state_comment|cert|bf)|provider_version))'`)
}
