package relational

import (
	"context"
	"errors"
)

// Upsert has the statements that write a row which may not exist yet. Their parameters are the key
// and the value. A table that needs no upsert has only OnConflict.
type Upsert struct {
	Update     string // changes the row if it exists
	Insert     string // fails if the row exists
	OnConflict string // inserts or updates
	Merge      string
	// UpdatesFirst is set if the usual way is Update, and then OnConflict if no row has changed.
	// Otherwise it is OnConflict alone.
	UpdatesFirst bool
	// ValueFirst is set if Update takes the value before the key.
	ValueFirst bool
}

// errInvisible is the error of an upsert whose row was inserted after the transaction's snapshot.
var errInvisible = errors.New("the row exists, but the transaction cannot see it")

// step returns the write in a form.
func (u Upsert) step(form string, key, value any) step {
	args := []any{key, value}
	switch {
	case u.Update == "", form == OnConflict, form == "" && !u.UpdatesFirst:
		return step{Statement: Statement{Text: u.OnConflict, Args: args}}
	case form == Merge:
		return step{Statement: Statement{Text: u.Merge, Args: args}}
	case form == InsertFirst:
		return step{run: func(ctx context.Context, tx Transaction) error { return u.insertFirst(ctx, tx, key, value) }}
	}
	insert := u.OnConflict
	if form == UpdateFirst {
		insert = u.Insert
	}
	return step{run: func(ctx context.Context, tx Transaction) error {
		found, err := u.update(ctx, tx, key, value)
		if err == nil && !found {
			_, err = tx.Exec(ctx, insert, args...)
		}
		return err
	}}
}

func (u Upsert) update(ctx context.Context, tx Tx, key, value any) (found bool, err error) {
	args := []any{key, value}
	if u.ValueFirst {
		args = []any{value, key}
	}
	changed, err := tx.Exec(ctx, u.Update, args...)
	return changed > 0, err
}

func (u Upsert) insertFirst(ctx context.Context, tx Transaction, key, value any) error {
	inserted, err := tx.TryInsert(ctx, u.Insert, key, value)
	if err != nil || inserted {
		return err
	}
	found, err := u.update(ctx, tx, key, value)
	if err == nil && !found {
		return errInvisible
	}
	return err
}
