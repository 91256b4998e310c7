package cassandra

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// defaultTimeout is the default request timeout.
const defaultTimeout = time.Minute

var (
	errLost  = errors.New("the connection is lost")
	errLogin = errors.New("the node refused the login; check --opt user and --opt password-env")
)

// Client is one session with one node. It never reconnects.
type Client struct {
	session  *gocql.Session
	wires    []*clients.Wire
	keyspace string
	options  options.Values
	timeout  time.Duration
	closing  sync.Once
}

// connections is a dialer that hands out the connections made by Open. Further dials fail, so the
// driver cannot reconnect.
type connections chan net.Conn

// DialHost implements gocql.HostDialer.
func (c connections) DialHost(context.Context, *gocql.HostInfo) (*gocql.DialedHost, error) {
	select {
	case conn := <-c:
		return &gocql.DialedHost{Conn: conn, DisableCoalesce: true}, nil
	default:
		return nil, errLost
	}
}

// Open opens a session with the target's node.
func Open(ctx context.Context, t clients.Target) (*Client, error) {
	access, addr := clients.AccessTo(t.Cluster), t.Node.Ports[cqlPort]
	c := &Client{keyspace: strings.ToLower(cmp.Or(access.Space, ownKeyspace)), options: t.Options, timeout: cmp.Or(t.Timeout, defaultTimeout)}
	ctx, cancel := clients.Limited(ctx, c.timeout)
	defer cancel()
	if err := c.connect(ctx, access, addr); err != nil {
		_ = c.Close()
		// The driver has no error type for a failed login, so match on the text.
		if text := err.Error(); strings.Contains(text, "authentication required") || strings.Contains(text, "password are incorrect") {
			err = errLogin
		}
		return nil, history.Definite(fmt.Errorf("cassandra: cannot connect to %s: %w", t.Node.Name, err))
	}
	return c, nil
}

func (c *Client) connect(ctx context.Context, access clients.Access, addr string) error {
	conns := make(connections, 2) // one control connection, one for queries
	for range cap(conns) {
		conn, err := access.Dial(ctx, addr)
		if err != nil {
			return err
		}
		w := &clients.Wire{Conn: &guard{Conn: conn}}
		c.wires = append(c.wires, w)
		conns <- w
	}
	cfg := config(c.wires[0].RemoteAddr().String())
	cfg.HostDialer, cfg.DefaultTimestamp = conns, c.options.String("timestamps") != "server"
	if access.User != "" || access.Password != "" {
		cfg.Authenticator = gocql.PasswordAuthenticator{Username: cmp.Or(access.User, "cassandra"), Password: access.Password}
	}
	stop := context.AfterFunc(ctx, c.disconnect) // CreateSession takes no context
	err := <-clients.Go(func() (err error) {
		c.session, err = cfg.CreateSession()
		return err
	})
	if !stop() {
		return ctx.Err()
	}
	return err
}

// config returns the settings of a driver that uses one node and makes one attempt for each query.
func config(addr string) *gocql.ClusterConfig {
	cfg := gocql.NewCluster(addr)
	cfg.ProtoVersion, cfg.NumConns, cfg.SerialConsistency = protocolVersion, 1, gocql.Serial
	cfg.Timeout, cfg.ConnectTimeout = defaultTimeout, defaultTimeout
	cfg.ReconnectInterval, cfg.ReconnectionPolicy = 0, &gocql.ConstantReconnectionPolicy{MaxRetries: 1}
	cfg.PageSize, cfg.DisableSkipMetadata = 0, true // guard rejects paged results and those without metadata
	cfg.Metadata.CacheMode = gocql.Disabled
	cfg.Events.DisableNodeStatusEvents, cfg.Events.DisableTopologyEvents, cfg.Events.DisableSchemaEvents = true, true, true
	// Restrict the driver to the connected node. Filtering by address does not work, because nodes
	// report their internal addresses. Instead, accept only the first host passed to the filter,
	// which is always the connected one.
	var own atomic.Pointer[string]
	cfg.HostFilter = gocql.HostFilterFunc(func(h *gocql.HostInfo) bool {
		id := h.HostID()
		return own.CompareAndSwap(nil, &id) || *own.Load() == id
	})
	return cfg
}

func (c *Client) disconnect() {
	for _, w := range c.wires {
		_ = w.Close()
	}
}

func (c *Client) lost() bool { return slices.ContainsFunc(c.wires, (*clients.Wire).Lost) }

// Close implements clients.Client.
func (c *Client) Close() error {
	c.disconnect()
	if c.session != nil {
		c.closing.Do(c.session.Close)
	}
	return nil
}

// effect classifies statements, to decide which errors prove that nothing was written.
type effect int

const (
	reading  effect = iota
	plain           // a write or logged batch without a condition
	stepwise        // a lightweight transaction or an unlogged batch, which can fail halfway
)

// row maps the names of columns to their values. It leaves out nulls.
type row map[string]any

// query executes a statement once. In the statement, $ stands for the keyspace.
func (c *Client) query(ctx context.Context, e effect, level gocql.Consistency, statement string, args ...any) ([]row, error) {
	if c.lost() {
		return nil, history.SessionLost(history.Definite(errLost))
	}
	ctx, cancel := clients.Limited(ctx, c.timeout)
	defer cancel()
	defer context.AfterFunc(ctx, c.disconnect)() // a blocked socket write would ignore ctx
	var rows []row
	err := <-clients.Go(func() error {
		iter := c.session.Query(strings.ReplaceAll(statement, "$", c.keyspace), args...).Consistency(level).IterContext(ctx)
		rows = scan(iter)
		return iter.Close()
	})
	if err == nil {
		return rows, nil
	}
	if err = classify(e, cmp.Or(ctx.Err(), err)); ctx.Err() != nil || c.lost() {
		err = history.SessionLost(err)
	}
	return nil, err
}

// scan returns all rows. The driver's own SliceMap would return 0 for null.
func scan(iter *gocql.Iter) (rows []row) {
	var cells []any // pointers to pointers
	for _, column := range iter.Columns() {
		cells = append(cells, reflect.New(reflect.PointerTo(reflect.TypeOf(column.TypeInfo.Zero()))).Interface())
	}
	for iter.Scan(cells...) {
		r := row{}
		for i, column := range iter.Columns() {
			if p := reflect.ValueOf(cells[i]).Elem(); !p.IsNil() {
				r[column.Name] = p.Elem().Interface()
			}
		}
		rows = append(rows, r)
	}
	return rows
}

// code returns the Cassandra error code of err, or -1 if it has none.
func code(err error) int {
	if e, ok := errors.AsType[gocql.RequestError](err); ok {
		return e.Code()
	}
	return -1
}

// classify marks an error with history.Definite if the statement certainly had no effect; see the
// package's documentation.
func classify(e effect, err error) error {
	refusals := []int{gocql.ErrCodeInvalid, gocql.ErrCodeSyntax, gocql.ErrCodeUnauthorized, gocql.ErrCodeBootstrapping}
	switch {
	case errors.Is(err, gocql.ErrNoConnections):
		return history.SessionLost(history.Definite(err))
	case e == reading, slices.Contains(refusals, code(err)), e == plain && code(err) == gocql.ErrCodeUnavailable:
		return history.Definite(err)
	}
	return err
}

// write executes a statement that has no condition.
func (c *Client) write(ctx context.Context, level gocql.Consistency, statement string, args ...any) error {
	_, err := c.query(ctx, plain, level, statement, args...)
	return err
}

// cell returns the column v of the first row, or the zero value if it is null or missing.
func cell[T any](ctx context.Context, c *Client, level gocql.Consistency, statement string, args ...any) (v T, err error) {
	rows, err := c.query(ctx, reading, level, statement, args...)
	if err != nil || len(rows) == 0 || rows[0]["v"] == nil {
		return v, err
	}
	v, ok := rows[0]["v"].(T)
	if !ok {
		err = history.Definite(fmt.Errorf("the node returned a %T instead of a %T", rows[0]["v"], v))
	}
	return v, err
}
