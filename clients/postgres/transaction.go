package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/faultline-dev/faultline/clients/internal/relational"
)

// transaction performs the statements of an open transaction. After an error, the caller rolls back the
// whole transaction.
type transaction struct {
	*conn
	form string // the option "form"
	redo bool   // each write is rolled back to a savepoint, and repeated
}

// arguments returns the driver's arguments for a statement in the transaction's form.
func (t transaction) arguments(args []any) []any {
	if t.form == asText {
		return append([]any{pgx.QueryExecModeSimpleProtocol}, args...)
	}
	return args
}

// statement calls f, which executes one statement, in the transaction's form.
func (t transaction) statement(ctx context.Context, f func() error) error {
	if t.form != inSavepoints {
		return f()
	}
	return t.inSavepoint(ctx, f)
}

// inSavepoint calls f in a savepoint, which it releases if f succeeds.
func (t transaction) inSavepoint(ctx context.Context, f func() error) error {
	if err := t.exec(ctx, "savepoint own"); err != nil {
		return err
	}
	if err := f(); err != nil {
		return err
	}
	return t.exec(ctx, "release savepoint own")
}

// Get implements relational.Tx.
func (t transaction) Get(ctx context.Context, query string, args ...any) (value any, err error) {
	err = t.statement(ctx, func() (err error) {
		value, err = first(t.db.QueryRow(ctx, query, t.arguments(args)...))
		return err
	})
	return value, err
}

// Exec implements relational.Tx.
func (t transaction) Exec(ctx context.Context, statement string, args ...any) (changed int64, err error) {
	write := func() error {
		return t.statement(ctx, func() error {
			done, err := t.db.Exec(ctx, statement, t.arguments(args)...)
			changed = done.RowsAffected()
			return err
		})
	}
	if t.redo {
		err = relational.Twice(func(s string) error { return t.exec(ctx, s) }, write)
	} else {
		err = write()
	}
	return changed, err
}

// TryInsert implements relational.Transaction. Without a savepoint, the error would end the transaction.
func (t transaction) TryInsert(ctx context.Context, statement string, args ...any) (inserted bool, err error) {
	err = t.inSavepoint(ctx, func() error {
		_, err := t.db.Exec(ctx, statement, t.arguments(args)...)
		if inserted = err == nil; stateOf(err) == duplicateKey {
			return t.exec(ctx, "rollback to savepoint own")
		}
		return err
	})
	return inserted, err
}

// errWarned means that the transaction was committed, but perhaps only on the primary.
var errWarned = errors.New("the server committed with a warning")
