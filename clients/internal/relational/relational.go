// Package relational implements the workloads' operations as SQL transactions. The clients of
// relational databases embed its Client and provide the SQL statements.
package relational

import (
	"context"
	"errors"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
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

// Client performs each operation as one transaction.
type Client struct {
	SQL Statements
	// Do calls f in a transaction, with the deadline of an operation. If the transaction is
	// committed, the reply contains the value that f returned. writes is false if f only reads.
	Do func(ctx context.Context, writes bool, f func(context.Context, Tx) (any, error)) (history.Reply, error)
	// ReadAll performs the reads of a read-only transaction. If ReadAll is nil, the reads are
	// performed one by one.
	ReadAll func(ctx context.Context, tx Tx, reads []history.Mop) error
}

// Query runs a query and returns its single result value.
func (c *Client) Query(ctx context.Context, query string, args ...any) (history.Reply, error) {
	return c.Do(ctx, false, func(ctx context.Context, tx Tx) (any, error) { return tx.Get(ctx, query, args...) })
}

// Exec executes a statement that writes.
func (c *Client) Exec(ctx context.Context, statement string, args ...any) (history.Reply, error) {
	return c.Do(ctx, true, func(ctx context.Context, tx Tx) (any, error) {
		_, err := tx.Exec(ctx, statement, args...)
		return nil, err
	})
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
	return c.Exec(ctx, c.SQL.Set, key, text)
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
	var seen *history.Seen
	r, err := c.Do(ctx, true, func(ctx context.Context, tx Tx) (any, error) {
		old, err := tx.Get(ctx, c.SQL.Lock, key)
		if err != nil {
			return nil, err
		}
		if old != prev {
			seen = &history.Seen{Value: old}
			return nil, errUnequal
		}
		if old != nil {
			_, err = tx.Exec(ctx, c.SQL.Set, key, text)
			return nil, err
		}
		created, err := tx.Exec(ctx, c.SQL.Create, key, text)
		if err == nil && created == 0 {
			err = errUnequal // another client inserted the row first
		}
		return nil, err
	})
	r.Observed = seen
	return r, err
}

// Txn performs the operations as one transaction.
func (c *Client) Txn(ctx context.Context, mops []history.Mop) (history.Reply, error) {
	writes := slices.ContainsFunc(mops, func(m history.Mop) bool { return m.F != history.MopRead })
	return c.Do(ctx, writes, func(ctx context.Context, tx Tx) (_ any, err error) {
		done := slices.Clone(mops)
		if !writes && c.ReadAll != nil {
			return done, c.ReadAll(ctx, tx, done)
		}
		for i, m := range done {
			switch m.F {
			case history.MopAppend:
				err = c.add(ctx, tx, m)
			case history.MopWrite:
				_, err = tx.Exec(ctx, c.SQL.Set, m.Key, m.Value)
			default:
				done[i].Value, err = tx.Get(ctx, c.SQL.Select(m), m.Key)
			}
			if err != nil {
				return nil, err
			}
		}
		return done, nil
	})
}

// add appends an element to a list.
func (c *Client) add(ctx context.Context, tx Tx, m history.Mop) error {
	changed, err := tx.Exec(ctx, c.SQL.Append, m.Key, m.Value)
	if err == nil && changed == 0 {
		_, err = tx.Exec(ctx, c.SQL.First, m.Key, m.Value)
	}
	return err
}

// Compute reads registers, passes their values to f, and performs the writes that f returns, all in
// one transaction.
func (c *Client) Compute(ctx context.Context, keys []string, f func(values []any) []history.Mop) (history.Reply, error) {
	return c.Do(ctx, true, func(ctx context.Context, tx Tx) (_ any, err error) {
		values := make([]any, len(keys))
		for i, k := range keys {
			if values[i], err = tx.Get(ctx, c.SQL.Read, k); err != nil {
				return nil, err
			}
		}
		for _, m := range f(values) {
			if _, err := tx.Exec(ctx, c.SQL.Set, m.Key, m.Value); err != nil {
				return nil, err
			}
		}
		return nil, nil //nolint:nilnil // the reply has no value
	})
}
