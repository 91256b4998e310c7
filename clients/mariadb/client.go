package mariadb

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/framing"
	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/history"
)

// Client is a session with one server.
type Client struct {
	relational.Client
	*relational.Session
	limit  time.Duration
	reads  string // the option "reads"; "" unless the server is a node of Galera
	db     *sql.DB
	conn   *sql.Conn
	closed sync.Once
	// chained is true while the empty transaction of COMMIT AND CHAIN is open.
	chained bool
	// xid is the quoted name of the session's XA transactions, or "" if it has none.
	xid string
}

// Open opens a session with the target's node. The database is named test, except in an existing
// cluster, where each run has its own database.
func Open(ctx context.Context, t clients.Target) (*Client, error) {
	return open(ctx, t, cmp.Or(clients.AccessTo(t.Cluster).Space, "test"))
}

// open connects to the target's node and selects the given database, unless its name is "".
func open(ctx context.Context, t clients.Target, database string) (*Client, error) {
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	addr, name := t.Node.Ports[sqlPort], "mariadb"
	if _, declared := t.Cluster.(clients.LoggedIn); declared { // the server of a system file
		name = "mysql"
	}
	fail := func(err error) (*Client, error) {
		return nil, history.Definite(fmt.Errorf("%s: no session with %s at %s: %w", name, t.Node.Name, addr, err))
	}
	var d net.Dialer
	tcp, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return fail(err)
	}
	access := clients.AccessTo(t.Cluster)
	var opened atomic.Bool
	wire, encrypted := &clients.Wire{Conn: tcp, Inspect: shortLogin(&opened, oneResult())}, newSecure(ctx, tcp, access, addr)
	if access.TLS != nil {
		wire.Conn = encrypted
	}
	c := &Client{Session: relational.NewSession(name, t.Node.Name, wire), limit: t.Timeout, reads: t.Options.String("reads")}
	c.prepareForms(t)
	cfg := mysql.NewConfig()
	cfg.Net, cfg.Addr, cfg.User, cfg.Passwd, cfg.DBName = "tcp", addr, cmp.Or(access.User, "root"), cmp.Or(access.Password, os.Getenv("MYSQL_PWD")), database
	if access.TLS != nil {
		cfg.Net = "unix" // makes the driver treat the connection as secure
	}
	cfg.InterpolateParams = true // the driver inserts the parameters itself, so that each statement is one request
	// An upsert must know whether its UPDATE has found a row, even one that had the value already.
	cfg.ClientFoundRows = cmp.Or(t.Options.String("upsert"), relational.Usual) != relational.Usual
	cfg.Logger = &mysql.NopLogger{}
	cfg.Params = settings(t.Options)
	var dialed atomic.Bool
	cfg.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		if dialed.Swap(true) {
			return nil, relational.ErrLost
		}
		return wire, nil
	}
	connector, err := mysql.NewConnector(cfg)
	if err != nil {
		_ = wire.Close()
		return fail(err)
	}
	c.db = sql.OpenDB(connector)
	if c.conn, err = c.db.Conn(ctx); err != nil {
		_ = c.db.Close()
		_ = wire.Close()
		return fail(cmp.Or(encrypted.err, err))
	}
	opened.Store(true)
	if err := c.rollBackOrphans(ctx); err != nil {
		_ = c.Close()
		return fail(err)
	}
	return c, nil
}

// closeTimeout is the timeout for closing the session, since the server may not answer.
const closeTimeout = 200 * time.Millisecond

// Close implements clients.Client.
func (c *Client) Close() error {
	c.closed.Do(func() {
		_ = c.Wire.SetDeadline(time.Now().Add(closeTimeout)) // also ends a pending operation
		_ = c.conn.Close()
		_ = c.db.Close()
		_ = c.Wire.Close()
	})
	return nil
}

// deadlock is the server's error number for a deadlock, and for a conflict between two nodes of a
// Galera cluster.
const deadlock = 1213

func isDeadlock(err error) bool {
	refused, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && refused.Number == deadlock
}

// classify marks an error of COMMIT with history.Definite if the transaction was certainly rolled
// back. sent is false if COMMIT was never sent.
func classify(err error, sent bool) error {
	if !sent || isDeadlock(err) {
		return history.Definite(err)
	}
	return err
}

// ask opens a session, executes a query and returns its result as text.
func ask(ctx context.Context, t clients.Target, query string) (text string, err error) {
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	c, err := Open(ctx, t)
	if err != nil {
		return "", err
	}
	defer func() { _ = c.Close() }()
	if err := c.conn.QueryRowContext(ctx, query).Scan(&text); err != nil {
		return "", fmt.Errorf("mariadb: %s: %w", t.Node.Name, err)
	}
	return text, nil
}

// version returns the server's version, for example "10.11.6" for "10.11.6-MariaDB-0+deb12u1".
func version(ctx context.Context, t clients.Target) (string, error) {
	text, err := ask(ctx, t, "SELECT version()")
	v, _, _ := strings.Cut(text, "-")
	return v, err
}

// shortLogin returns a function for Wire.Inspect. It limits how much data the server may send
// during the login. A huge RSA key, for example, would keep the driver busy for hours.
func shortLogin(opened *atomic.Bool, inspect func([]byte) error) func([]byte) error {
	const most = 16 << 10
	received := 0
	return func(b []byte) error {
		if !opened.Load() {
			if received += len(b); received > most {
				return fmt.Errorf("the server sent more than %d bytes before the session was open", most)
			}
		}
		return inspect(b)
	}
}

// oneResult returns a function for Wire.Inspect. That function rejects results with more than 250
// columns, since the driver allocates memory for each announced column. It also rejects a second
// result for the same statement.
func oneResult() func([]byte) error {
	ended := false // whether the first packet was the complete reply
	// head is the length of a packet (3 bytes), its number in the reply (1 byte), and its first byte of data.
	return framing.Split(func(head []byte) (int, error) {
		if len(head) < 4 {
			return framing.More, nil
		}
		// The first packet of a reply has sequence number 1 and starts with the column count. A
		// first byte from 0xfc to 0xfe means that the count is above 250.
		size := int(head[0]) | int(head[1])<<8 | int(head[2])<<16
		switch {
		case size == 0:
		case len(head) == 4:
			return framing.More, nil
		case head[3] == 1 && head[4] >= 0xfc && head[4] <= 0xfe:
			return 0, errors.New("the server sent a result with more than 250 columns")
		case head[3] == 1:
			ended = head[4] == 0
		case ended && head[4] != 0xff: // an error, such as a shutdown, may follow
			return 0, errors.New("the server sent several results for one statement")
		}
		return max(size-1, 0), nil
	})
}
