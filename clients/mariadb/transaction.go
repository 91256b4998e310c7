package mariadb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/history"
)

// duplicateKey is the number of an error that rolls back only its statement.
const duplicateKey = 1062

// transaction is the open transaction of a connection.
type transaction struct {
	*sql.Conn
	redo bool // each write is rolled back to a savepoint, and repeated
}

// Get implements relational.Tx.
func (t transaction) Get(ctx context.Context, query string, args ...any) (any, error) {
	var v any
	err := t.QueryRowContext(ctx, query, args...).Scan(&v)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil //nolint:nilnil // an absent key
	}
	if text, ok := v.([]byte); ok {
		v = clients.Decode(string(text))
	}
	return v, err
}

// Exec implements relational.Tx.
func (t transaction) Exec(ctx context.Context, statement string, args ...any) (changed int64, err error) {
	write := func() error {
		done, err := t.ExecContext(ctx, statement, args...)
		if err == nil {
			changed, err = done.RowsAffected()
		}
		return err
	}
	if t.redo {
		err = relational.Twice(func(s string) error { return execAll(ctx, t.Conn, s) }, write)
	} else {
		err = write()
	}
	return changed, err
}

// TryInsert implements relational.Transaction.
func (t transaction) TryInsert(ctx context.Context, statement string, args ...any) (inserted bool, err error) {
	if _, err = t.Exec(ctx, statement, args...); numberOf(err) == duplicateKey {
		return false, nil
	}
	return err == nil, err
}

// execAll executes statements without arguments, until one fails.
func execAll(ctx context.Context, c *sql.Conn, statements ...string) error {
	for _, s := range statements {
		if _, err := c.ExecContext(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// perform performs a request as one transaction. The package comment lists which errors prove that it
// had no effect.
func (c *Client) perform(ctx context.Context, r relational.Request) (history.Reply, error) {
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	tx := transaction{c.conn, r.Commit == relational.Redo}
	return history.Reply{Node: c.Node}, c.Alone(ctx, func() error {
		if err := c.begin(ctx, r.Commit); err != nil {
			return c.rollBack(ctx, r.Commit, err)
		}
		if r.Commit == relational.Autocommit && r.Writes {
			return c.commit(ctx, func() error { return r.Body(ctx, tx) })
		}
		if err := r.Body(ctx, tx); err != nil {
			return c.rollBack(ctx, r.Commit, err)
		}
		switch r.Commit {
		case relational.Autocommit:
			return nil
		case relational.TwoPhase:
			return c.commitInTwoPhases(ctx)
		case relational.Chain:
			err := c.commit(ctx, func() error { return execAll(ctx, c.conn, "COMMIT AND CHAIN") })
			c.chained = err == nil
			return err
		}
		return c.commit(ctx, func() error { return execAll(ctx, c.conn, "COMMIT") })
	})
}

// begin prepares the session for a transaction that is committed in the given way.
func (c *Client) begin(ctx context.Context, commit string) error {
	var statements []string
	switch ownStart := commit == relational.Autocommit || commit == relational.TwoPhase; {
	case c.chained && ownStart:
		statements = []string{"ROLLBACK"}
	case !c.chained && !ownStart: // a chained transaction has no snapshot yet, so it is as good as a new one
		statements = []string{"START TRANSACTION"}
	}
	if commit == relational.TwoPhase {
		statements = append(statements, "XA START "+c.xid)
	}
	c.chained = false
	return execAll(ctx, c.conn, statements...)
}

// rollBack ends a transaction after an error, since some errors roll back only the statement. If that
// fails, closing the connection makes the server roll back.
func (c *Client) rollBack(ctx context.Context, commit string, cause error) error {
	statement := "ROLLBACK"
	if commit == relational.TwoPhase {
		_ = execAll(ctx, c.conn, "XA END "+c.xid) // fails after a deadlock
		statement = "XA ROLLBACK " + c.xid
	}
	if execAll(ctx, c.conn, statement) != nil {
		_ = c.Wire.Close()
	}
	return history.Definite(cause)
}

// commit calls f, which sends the request that commits, and classifies its error.
func (c *Client) commit(ctx context.Context, f func() error) error {
	before := c.Wire.Writes()
	err := f()
	if isDeadlock(err) && c.reads != "" {
		if left := c.inPrimary(ctx); left != nil {
			err = fmt.Errorf("%v, and the node may have left the cluster: %v", err, left) //nolint:errorlint // neither error is definite
		}
	}
	if err != nil && !isDeadlock(err) {
		// The transaction may still be open, and the next START TRANSACTION would commit it.
		_ = c.Wire.Close()
	}
	return classify(err, c.Wire.Writes() > before)
}

// commitInTwoPhases prepares the open transaction and commits it. After an error it ends the session, so
// that the next one rolls the transaction back if it is still prepared.
func (c *Client) commitInTwoPhases(ctx context.Context) error {
	err := history.Definite(execAll(ctx, c.conn, "XA END "+c.xid, "XA PREPARE "+c.xid))
	if err == nil {
		err = execAll(ctx, c.conn, "XA COMMIT "+c.xid)
	}
	if err != nil {
		_ = c.Wire.Close()
	}
	return err
}

// rollBackOrphans rolls back the prepared transactions of sessions that have ended, as a transaction
// manager would. They would keep their locks for ever. None of them was acknowledged.
func (c *Client) rollBackOrphans(ctx context.Context) error {
	if c.xid == "" {
		return nil
	}
	names, err := c.prepared(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		// The server refuses while the transaction's own session lasts.
		if err := execAll(ctx, c.conn, "XA ROLLBACK '"+name+"'"); err != nil && numberOf(err) == 0 {
			return err
		}
	}
	return nil
}

// prepared returns the names of the transactions that clients have prepared.
func (c *Client) prepared(ctx context.Context) (names []string, err error) {
	const most = 300 // one for each connection
	rows, err := c.conn.QueryContext(ctx, "XA RECOVER")
	if err != nil {
		return nil, err
	}
	defer func() { _ = rows.Close() }()
	for len(names) < most && rows.Next() {
		var name string
		if err := rows.Scan(new(any), new(any), new(any), &name); err != nil {
			return nil, err
		}
		if relational.IsPreparedName(name) {
			names = append(names, name)
		}
	}
	return names, rows.Err()
}
