package postgres

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/clients/internal/framing"
	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
)

// conn is a session with one server.
type conn struct {
	*relational.Session
	db    *pgx.Conn
	level string // "" for the server's default
	// name is the name of the session, and of the transactions that it prepares.
	name string
	// warned is true if the server answered the last COMMIT with a warning.
	warned atomic.Bool
}

// dial connects to a node and completes the protocol's handshake. It ignores the passwords in
// ~/.pgpass and in service files, so that a server under test cannot get those of other servers.
func dial(ctx context.Context, n cluster.Node, t clients.Target) (*conn, error) {
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	addr := n.Ports[sqlPort]
	fail := func(err error) (*conn, error) {
		return nil, history.Definite(fmt.Errorf("postgres: no session with %s at %s: %w", n.Name, addr, err))
	}
	cfg, err := pgx.ParseConfig("host=localhost user=postgres dbname=postgres sslmode=disable target_session_attrs=any passfile=/dev/null")
	if err != nil {
		return fail(err)
	}
	access := clients.AccessTo(t.Cluster)
	cfg.User, cfg.Database = cmp.Or(access.User, cfg.User), cmp.Or(access.Database, cfg.Database)
	cfg.Password = cmp.Or(access.Password, os.Getenv("PGPASSWORD"))
	if access.Space != "" {
		cfg.RuntimeParams["search_path"] = access.Space
	}
	tcp, err := connect(ctx, access, addr)
	if err != nil {
		return fail(err)
	}
	c := &conn{
		Session: relational.NewSession("postgres", n.Name, &clients.Wire{Conn: tcp, Inspect: limitRetained()}),
		level:   strings.ReplaceAll(t.Options.String("isolation"), "-", " "),
	}
	if relational.Uses(t.Options, relational.Autocommit) && c.level != "" {
		cfg.RuntimeParams["default_transaction_isolation"] = c.level
	}
	if relational.Uses(t.Options, relational.TwoPhase) {
		c.name = relational.NewPreparedName()
		cfg.RuntimeParams["application_name"] = c.name
	}
	if how := synchronousCommit(n, t); how != "" {
		cfg.RuntimeParams["synchronous_commit"] = how
	}
	var dialed atomic.Bool
	cfg.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	cfg.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		if dialed.Swap(true) { // the driver also dials to cancel a statement
			return nil, relational.ErrLost
		}
		return c.Wire, nil
	}
	cfg.MaxProtocolMessageBodyLen = clients.AnswerMost
	cfg.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) {
		if n.SeverityUnlocalized == "WARNING" {
			c.warned.Store(true)
		}
	}
	if c.db, err = pgx.ConnectConfig(ctx, cfg); err != nil {
		_ = c.Wire.Close()
		return fail(err)
	}
	return c, nil
}

// connect opens a connection, with TLS if the cluster requires it. If the driver itself used TLS,
// Wire.Inspect would see only encrypted data.
func connect(ctx context.Context, access clients.Access, addr string) (net.Conn, error) {
	var d net.Dialer
	tcp, err := d.DialContext(ctx, "tcp", addr)
	if err != nil || access.TLS == nil {
		return tcp, err
	}
	request, yes := []byte{0, 0, 0, 8, 4, 210, 22, 47}, make([]byte, 1) // SSLRequest
	if deadline, ok := ctx.Deadline(); ok {
		err = tcp.SetDeadline(deadline)
	}
	if err == nil {
		_, err = tcp.Write(request)
	}
	if err == nil {
		_, err = io.ReadFull(tcp, yes)
	}
	if err == nil && yes[0] != 'S' {
		err = errors.New("the server does not support TLS")
	}
	if err == nil {
		err = tcp.SetDeadline(time.Time{})
	}
	if err != nil {
		return nil, errors.Join(err, tcp.Close())
	}
	return clients.Encrypt(ctx, tcp, access.Config(addr, "postgresql"))
}

// synchronousCommit returns the value of synchronous_commit for a connection to node n, or "" to
// keep the server's. In mixed mode, it is "on" only if n is the client's own node.
func synchronousCommit(n cluster.Node, t clients.Target) string {
	switch how := t.Options.String("synchronous-commit"); {
	case how != mixed:
		return how
	case n.Name == t.Node.Name:
		return "on"
	}
	return "off"
}

// closeTimeout is the timeout for closing the session, since the server may not answer.
const closeTimeout = 200 * time.Millisecond

func (c *conn) close() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = c.db.Close(ctx)
	_ = c.Wire.Close()
}

// alone calls f with exclusive use of the connection.
func (c *conn) alone(ctx context.Context, f func() error) error {
	return c.Alone(ctx, func() error {
		err := f()
		if err != nil && (c.db.IsClosed() || readOnly(err)) {
			_ = c.Wire.Close() // otherwise the connection would stay open for a while
		}
		return err
	})
}

// readOnly reports whether the server refused a write because it is a standby.
func readOnly(err error) bool {
	var refused *pgconn.PgError
	return errors.As(err, &refused) && refused.Code == "25006"
}

// first returns the value in the first column of a row, or nil if there is no row.
func first(r pgx.Row) (any, error) {
	var c cell
	err := r.Scan(&c)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil //nolint:nilnil // an absent key
	}
	return c.value, err
}

// cell scans a bigint, bigint[] or boolean. It rejects other types, because a small response with
// nested records could make the driver exhaust memory.
type cell struct{ value any }

// ScanRow implements pgx.RowScanner.
func (c *cell) ScanRow(r pgx.Rows) error {
	for _, column := range r.FieldDescriptions() {
		if oid := column.DataTypeOID; oid != pgtype.Int8OID && oid != pgtype.Int8ArrayOID && oid != pgtype.BoolOID {
			return fmt.Errorf("the server returned the unexpected type %d instead of bigint, bigint[] or boolean", oid)
		}
	}
	return r.Scan(&c.value)
}

// Client is one session. It has a second connection if reads and writes go to different servers.
type Client struct {
	relational.Client
	limit         time.Duration
	writes, reads *conn
	closed        sync.Once
	style         *forms.Style
	counter       relational.Upsert
}

// Open connects to the servers that the clients of t.Node use.
func Open(ctx context.Context, t clients.Target) (*Client, error) { return open(ctx, t, dialPrimary) }

func open(ctx context.Context, t clients.Target, primary func(context.Context, clients.Target) (*conn, error)) (*Client, error) {
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	c := &Client{limit: t.Timeout, style: offer().Style(t.Options)}
	var err error
	if c.writes, err = primary(ctx, t); err != nil {
		return nil, err
	}
	if err := c.prepareForms(ctx, t); err != nil {
		c.writes.close()
		return nil, history.Definite(fmt.Errorf("postgres: %s: %w", c.writes.Node, err))
	}
	c.reads = c.writes
	if t.Options.String("reads") == anyNode && c.writes.Node != t.Node.Name {
		if c.reads, err = dial(ctx, t.Node, t); err != nil {
			c.writes.close()
			return nil, err
		}
	}
	return c, nil
}

// Close implements clients.Client.
func (c *Client) Close() error {
	c.closed.Do(func() {
		c.writes.close()
		if c.reads != c.writes {
			c.reads.close()
		}
	})
	return nil
}

// perform performs a request. With reads=any, read-only transactions run at the client's own node.
// All other transactions run at the primary.
func (c *Client) perform(ctx context.Context, r relational.Request) (history.Reply, error) {
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	own := c.reads
	if r.Writes {
		own = c.writes
	}
	form := c.style.Next()
	if r.Commit == relational.Pipelined || r.Commit == relational.Autocommit && form != asText {
		form = "" // these have no place for it
	}
	err := own.alone(ctx, func() error { return own.perform(ctx, r, form) })
	return history.Reply{Node: own.Node, Form: form}, err
}

const (
	// maxKept is the maximum total size of a session's notifications and parameters. The driver
	// keeps them in memory until the session ends.
	maxKept = 1 << 20
	// maxColumns is the maximum size in bytes of a RowDescription message. The driver caches one
	// per statement.
	maxColumns = 64 << 10
	// saslContinue begins the message that contains the server's parameters for SCRAM.
	saslContinue = "\x00\x00\x00\x0b"
)

// limitRetained returns a function for Wire.Inspect. It limits how much memory and time a server can make
// the driver use.
func limitRetained() func([]byte) error {
	const headSize = 5 // type and length (4 bytes) of a message
	kept := 0
	return framing.Split(func(head []byte) (int, error) {
		if len(head) < headSize {
			return framing.More, nil
		}
		size := int(binary.BigEndian.Uint32(head[1:]))
		rest := max(1+size-len(head), 0) // the length includes its own 4 bytes
		// Count login, notification, the session's cancellation key, and parameter.
		if len(head) == headSize && strings.IndexByte("RAKS", head[0]) >= 0 {
			kept += size
		}
		switch {
		case kept > maxKept:
			return 0, fmt.Errorf("the server sent more than %d bytes of parameters and notifications", maxKept)
		case head[0] == 'T' && size > maxColumns:
			return 0, fmt.Errorf("the server's description of a result's columns has %d bytes; at most %d are allowed", size, maxColumns)
		case head[0] != 'R':
			return rest, nil
		case rest > 0: // a message of the login is checked whole
			return framing.More, nil
		}
		return 0, clients.CheckSCRAM(bytes.TrimPrefix(head[headSize:], []byte(saslContinue)))
	})
}
