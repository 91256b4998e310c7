// Package relational implements the workloads' operations as SQL transactions. The clients of
// relational databases embed its Client and provide the SQL statements.
//
// Options choose the form of an operation. An operation that cannot have a form takes the usual one.
//
//	upsert=usual         INSERT … ON CONFLICT or ON DUPLICATE KEY; an append to PostgreSQL tries UPDATE first
//	upsert=insert-first  INSERT, and UPDATE after a duplicate key
//	row-lock=usual       no lock, except FOR UPDATE in a compare-and-set
//	commit=autocommit    no BEGIN and COMMIT, if the operation is one statement
//	commit=rollback-to   each write twice, with ROLLBACK TO SAVEPOINT in between
//	commit=chain         COMMIT AND CHAIN
//	commit=two-phase     PREPARE TRANSACTION or XA PREPARE first; not on servers that were already running
//	commit=pipelined     the whole transaction at once, unless a statement depends on a result
package relational

import (
	"context"
	"errors"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// Tx is an open transaction.
type Tx interface {
	// Get returns the first column of the first row as int64, bool or a list, or nil if there is no
	// row.
	Get(ctx context.Context, query string, args ...any) (any, error)
	// Exec returns the number of rows that the statement changed.
	Exec(ctx context.Context, statement string, args ...any) (changed int64, err error)
}

// Statements are SQL statements in a system's dialect. The first parameter is a key. Statements
// that write have a second parameter, the value.
type Statements struct {
	Read   string // read a register
	Lock   string // read a register and lock it until the transaction ends
	Set    string // write a register
	Create string // write a register unless it exists
	List   string // read a list
	Append string // append an element to a list
	First  string // create a list with its first element, after Append changed no row; "" if Append also creates lists
}

// Select returns the statement that performs a read.
func (s Statements) Select(m history.Mop) string {
	if m.List {
		return s.List
	}
	return s.Read
}

// Dialect is what a system's client provides.
type Dialect struct {
	SQL Statements
	// Register and List write a register, and append to a list.
	Register, List Upsert
	// Locking returns a query of SQL that also locks its rows. lock is a value of the option "row-lock".
	Locking func(query, lock string) string
	// Offer has the forms among which mixed chooses.
	Offer Offer
	// Perform performs a request with the deadline of an operation. The reply has no value.
	Perform func(context.Context, Request) (history.Reply, error)
}

// Client performs each operation as one transaction.
type Client struct {
	SQL Statements
	// Do calls f in a transaction, with the deadline of an operation. If the transaction is
	// committed, the reply contains the value that f returned. writes is false if f only reads.
	Do func(ctx context.Context, writes bool, f func(context.Context, Tx) (any, error)) (history.Reply, error)
	// ReadAll performs the reads of a read-only transaction. If ReadAll is nil, the reads are
	// performed one by one.
	ReadAll func(ctx context.Context, tx Tx, reads []history.Mop) error

	register, list Upsert
	locking        func(query, lock string) string
	perform        func(context.Context, Request) (history.Reply, error)
	forms          *chooser
}

// Init prepares a client for the forms that the options choose.
func Init(c *Client, d Dialect, o options.Values) {
	*c = Client{
		SQL: d.SQL, Do: c.do,
		register: d.Register, list: d.List, locking: d.Locking, perform: d.Perform, forms: newChooser(d.Offer, o),
	}
}

func (c *Client) do(ctx context.Context, writes bool, f func(context.Context, Tx) (any, error)) (history.Reply, error) {
	var v any
	body := func(ctx context.Context, tx Transaction) (err error) {
		v, err = f(ctx, tx)
		return err
	}
	return c.send(ctx, form{commit: c.forms.next().commit}, Request{Writes: writes, Body: body}, &v)
}

// Query runs a query and returns its single result value.
func (c *Client) Query(ctx context.Context, query string, args ...any) (history.Reply, error) {
	var v any
	r := requestOf(false, step{Statement: Statement{Text: query, Args: args, Into: &v}})
	return c.send(ctx, form{commit: c.forms.next().commit}, r, &v)
}

// Exec executes a statement that writes.
func (c *Client) Exec(ctx context.Context, statement string, args ...any) (history.Reply, error) {
	r := requestOf(true, step{Statement: Statement{Text: statement, Args: args}})
	return c.send(ctx, form{commit: c.forms.next().commit}, r, nil)
}

// Put performs an upsert as one operation of a client.
func Put(ctx context.Context, c *Client, u Upsert, key string, value any) (history.Reply, error) {
	f := c.forms.next()
	f.lock = ""
	return c.send(ctx, f, requestOf(true, u.step(f.upsert, key, value)), nil)
}

// Read implements the register workload's store.
func (c *Client) Read(ctx context.Context, key string) (history.Reply, error) {
	return c.Query(ctx, c.SQL.Read, key)
}

// Write implements the register workload's store.
func (c *Client) Write(ctx context.Context, key string, value any) (history.Reply, error) {
	text, err := clients.Encode(value)
	if err != nil {
		return history.Reply{}, err
	}
	return Put(ctx, c, c.register, key, text)
}

// locked returns a query with the form's lock, if it has one.
func (c *Client) locked(query string, f form) string {
	if f.lock == "" {
		return query
	}
	return c.locking(query, f.lock)
}

// errUnequal is the error of a compare-and-set that found another value.
var errUnequal = errors.New("the current value is not the expected one")

// CAS implements register.Store. It locks the row that it reads, so that no other transaction
// changes this row.
func (c *Client) CAS(ctx context.Context, key string, prev, next any) (history.Reply, error) {
	text, err := clients.Encode(next)
	if err != nil {
		return history.Reply{}, err
	}
	f := c.forms.next()
	read := c.locked(c.SQL.Read, f)
	if f.lock == "" || f.lock == ForKeyShare { // that lock lets others change the value
		read, f.lock = c.SQL.Lock, ""
	}
	var seen *history.Seen
	body := func(ctx context.Context, tx Transaction) error {
		old, err := tx.Get(ctx, read, key)
		if err != nil {
			return err
		}
		if old != prev {
			seen = &history.Seen{Value: old}
			return errUnequal
		}
		if old != nil {
			return c.register.step(f.upsert, key, text).perform(ctx, tx)
		}
		created, err := tx.Exec(ctx, c.SQL.Create, key, text)
		if err == nil && created == 0 {
			err = errUnequal // another client inserted the row first
		}
		return err
	}
	r, err := c.send(ctx, f, Request{Writes: true, Body: body}, nil)
	r.Observed = seen
	return r, err
}

// Txn performs the operations as one transaction.
func (c *Client) Txn(ctx context.Context, mops []history.Mop) (history.Reply, error) {
	isRead := func(m history.Mop) bool { return m.F == history.MopRead }
	writes := slices.ContainsFunc(mops, func(m history.Mop) bool { return !isRead(m) })
	f := c.forms.next()
	if !writes {
		f.upsert = ""
	}
	if !writes || !slices.ContainsFunc(mops, isRead) { // standbys refuse locks
		f.lock = ""
	}
	done := slices.Clone(mops)
	steps := make([]step, len(done))
	for i, m := range done {
		switch m.F {
		case history.MopAppend:
			steps[i] = c.list.step(f.upsert, m.Key, m.Value)
		case history.MopWrite:
			steps[i] = c.register.step(f.upsert, m.Key, m.Value)
		default:
			steps[i].Statement = Statement{Text: c.locked(c.SQL.Select(m), f), Args: []any{m.Key}, Into: &done[i].Value}
		}
	}
	r := requestOf(writes, steps...)
	if !writes && c.ReadAll != nil && len(done) > 1 {
		r.Body = func(ctx context.Context, tx Transaction) error { return c.ReadAll(ctx, tx, done) }
	}
	var result any = done
	return c.send(ctx, f, r, &result)
}

// Compute reads registers, passes their values to f, and performs the writes that f returns, all in
// one transaction.
func (c *Client) Compute(ctx context.Context, keys []string, f func(values []any) []history.Mop) (history.Reply, error) {
	how := c.forms.next()
	body := func(ctx context.Context, tx Transaction) (err error) {
		values := make([]any, len(keys))
		for i, k := range keys {
			if values[i], err = tx.Get(ctx, c.locked(c.SQL.Read, how), k); err != nil {
				return err
			}
		}
		for _, m := range f(values) {
			if err := c.register.step(how.upsert, m.Key, m.Value).perform(ctx, tx); err != nil {
				return err
			}
		}
		return nil
	}
	return c.send(ctx, how, Request{Writes: true, Body: body}, nil)
}
