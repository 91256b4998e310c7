package postgres

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/history"
)

// Values of SQLSTATE after which the server has rolled back.
const (
	notSerializable, deadlock = "40001", "40P01"
	duplicateKey, onStandby   = "23505", "25006"
)

// idle is the status of a session without an open transaction.
const idle = 'I'

// stateOf returns the SQLSTATE of the server's error reply in err, or "" if there is none.
func stateOf(err error) string {
	if refused, ok := errors.AsType[*pgconn.PgError](err); ok {
		return refused.Code
	}
	return ""
}

// refusesStatement reports whether err is the server's answer to a statement. An error that ends the session may
// come from a pooler instead: PgBouncer sends 08P01 when it loses its server, even if that server has committed.
func refusesStatement(err error) bool {
	const connectionException, operatorIntervention = "08", "57" // classes of SQLSTATE
	refused, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return false
	}
	if strings.HasPrefix(refused.Code, connectionException) || strings.HasPrefix(refused.Code, operatorIntervention) {
		return false
	}
	return cmp.Or(refused.SeverityUnlocalized, refused.Severity) == "ERROR"
}

// classify marks an error of COMMIT with history.Definite if the transaction was certainly rolled
// back. sent is false if COMMIT was never sent.
func classify(err error, sent bool) error {
	if state := stateOf(err); !sent || errors.Is(err, pgx.ErrTxCommitRollback) || state == notSerializable || state == deadlock {
		return history.Definite(err)
	}
	return err
}

// exec executes a statement without arguments.
func (c *conn) exec(ctx context.Context, statement string) error {
	_, err := c.db.Exec(ctx, statement)
	return err
}

// perform performs a request as one transaction. The package comment lists which errors prove that it
// had no effect.
func (c *conn) perform(ctx context.Context, r relational.Request, form string) (err error) {
	tx := transaction{c, form, r.Commit == relational.Redo}
	switch r.Commit {
	case relational.Autocommit:
		err = c.autocommit(ctx, r, tx)
	case relational.Pipelined:
		err = c.pipeline(ctx, r.Script)
	default:
		err = c.converse(ctx, r, tx)
	}
	if err != nil && c.endChain(ctx) != nil {
		_ = c.Wire.Close() // this makes the server roll back
	}
	return err
}

// endChain rolls back the open transaction, if there is one. Between two operations, that is the empty
// one of COMMIT AND CHAIN.
func (c *conn) endChain(ctx context.Context) error {
	if c.db.PgConn().TxStatus() == idle {
		return nil
	}
	return c.exec(ctx, "rollback")
}

// begin returns the statement that begins a transaction.
func (c *conn) begin() string {
	if c.level == "" {
		return "begin"
	}
	return "begin isolation level " + c.level
}

// converse waits for the reply to each statement before it sends the next one.
func (c *conn) converse(ctx context.Context, r relational.Request, tx transaction) error {
	// A chained transaction has no snapshot yet, so it is as good as a new one.
	if c.db.PgConn().TxStatus() == idle {
		if err := c.exec(ctx, c.begin()); err != nil {
			return history.Definite(err)
		}
	}
	if err := r.Body(ctx, tx); err != nil {
		_ = c.exec(ctx, "rollback") // perform ends the session if the transaction stays open
		return history.Definite(err)
	}
	statement := "commit"
	switch r.Commit {
	case relational.TwoPhase:
		return c.commitInTwoPhases(ctx)
	case relational.Chain:
		statement = "commit and chain"
	}
	sent, err := c.committing(func() error { return unlessRolledBack(c.db.Exec(ctx, statement)) })
	return classify(err, sent)
}

// committing calls f, which commits, and reports whether it has sent anything.
func (c *conn) committing(f func() error) (sent bool, err error) {
	c.warned.Store(false)
	before := c.Wire.Writes()
	if err = f(); err == nil && c.warned.Load() {
		err = errWarned
	}
	return c.Wire.Writes() > before, err
}

// unlessRolledBack returns an error if the server has answered a commit with ROLLBACK.
func unlessRolledBack(tag pgconn.CommandTag, err error) error {
	if err == nil && tag.String() == "ROLLBACK" {
		return pgx.ErrTxCommitRollback
	}
	return err
}

// autocommit sends the only statement of a request without BEGIN.
func (c *conn) autocommit(ctx context.Context, r relational.Request, tx transaction) error {
	if err := c.endChain(ctx); err != nil {
		return history.Definite(err)
	}
	sent, err := c.committing(func() error { return r.Body(ctx, tx) })
	if !r.Writes || slices.Contains([]string{duplicateKey, onStandby}, stateOf(err)) {
		return history.Definite(err)
	}
	return classify(err, sent)
}

// pipeline sends a whole transaction before it reads the first reply.
func (c *conn) pipeline(ctx context.Context, script []relational.Statement) error {
	if err := c.endChain(ctx); err != nil {
		return history.Definite(err)
	}
	var all pgx.Batch
	all.Queue(c.begin())
	succeeded := 0
	count := func(err error) error {
		if err == nil {
			succeeded++
		}
		return err
	}
	for _, s := range script {
		queued := all.Queue(s.Text, s.Args...)
		if s.Into == nil {
			queued.Exec(func(pgconn.CommandTag) error { return count(nil) })
			continue
		}
		queued.QueryRow(func(r pgx.Row) (err error) {
			*s.Into, err = first(r)
			return count(err)
		})
	}
	all.Queue("commit").Exec(func(tag pgconn.CommandTag) error { return unlessRolledBack(tag, nil) })
	sent, err := c.committing(func() error { return c.db.SendBatch(ctx, &all).Close() })
	if succeeded < len(script) && refusesStatement(err) {
		return history.Definite(err)
	}
	return classify(err, sent)
}

// commitInTwoPhases prepares the open transaction and commits it. If the transaction may remain
// prepared, it ends the session, so that the next one rolls the transaction back.
func (c *conn) commitInTwoPhases(ctx context.Context) error {
	if err := unlessRolledBack(c.db.Exec(ctx, "prepare transaction '"+c.name+"'")); err != nil {
		if stateOf(err) != notSerializable {
			_ = c.Wire.Close()
		}
		return history.Definite(err)
	}
	sent, err := c.committing(func() error { return c.exec(ctx, "commit prepared '"+c.name+"'") })
	if err != nil {
		_ = c.Wire.Close()
	}
	if !sent {
		return history.Definite(err)
	}
	return err
}

// rollBackOrphans rolls back the prepared transactions of sessions that have ended, as a transaction
// manager would. They would keep their locks for ever. None of them was acknowledged.
func (c *conn) rollBackOrphans(ctx context.Context) error {
	const orphans = `SELECT gid FROM pg_prepared_xacts WHERE gid LIKE 'faultline-%' AND NOT pg_is_in_recovery()
		AND NOT EXISTS (SELECT FROM pg_stat_activity WHERE application_name = gid) LIMIT 300`
	found, err := c.db.Query(ctx, orphans)
	if err != nil {
		return err
	}
	names, err := pgx.CollectRows(found, pgx.RowTo[string])
	if err != nil {
		return err
	}
	for _, name := range names {
		if !relational.IsPreparedName(name) {
			continue
		}
		// The server refuses if another session was faster.
		if err := c.exec(ctx, "rollback prepared '"+name+"'"); err != nil && stateOf(err) == "" {
			return err
		}
	}
	return nil
}
