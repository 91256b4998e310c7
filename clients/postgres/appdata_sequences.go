package postgres

import (
	"context"
	"fmt"
	"strings"
)

type sequence struct {
	// Name is quoted.
	Name           string
	Increment, Max int64
}

// listSequences leaves out their values. The view pg_sequences has no value for a sequence after
// RESTART WITH, so only the sequence itself tells where it stands.
const listSequences = `SELECT seqrelid::regclass::text, seqincrement, seqmax
	FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid WHERE relpersistence <> 't' ORDER BY 1`

type savedSequence struct {
	name string
	// value was handed out last if used is set, and is otherwise the next.
	value int64
	used  bool
}

func (d *appDatabase) saveSequences(ctx context.Context) error {
	all, err := collect[sequence](ctx, d.db, listSequences)
	d.sequences = nil
	for _, s := range all {
		saved := savedSequence{name: s.Name}
		row := d.db.QueryRow(ctx, "SELECT last_value, is_called FROM "+s.Name)
		if err := row.Scan(&saved.value, &saved.used); err != nil {
			return err
		}
		d.sequences = append(d.sequences, saved)
	}
	return err
}

// restoreSequences sets only those that have changed.
func (d *appDatabase) restoreSequences(ctx context.Context) error {
	const set = "SELECT setval(tableoid, %[2]d, %[3]t) FROM %[1]s " +
		"WHERE (last_value, is_called) <> (%[2]d, %[3]t)"
	var statements []string
	for _, s := range d.sequences {
		statements = append(statements, fmt.Sprintf(set, s.name, s.value, s.used))
	}
	return d.selectAll(ctx, statements)
}

// selectAll performs queries with one value each as one prepared statement. Parsing them again for each
// reset would cost more than running them.
func (d *appDatabase) selectAll(ctx context.Context, queries []string, args ...any) error {
	if len(queries) == 0 {
		return nil
	}
	rows, _ := d.db.Query(ctx, "SELECT ARRAY[("+strings.Join(queries, "), (")+")]", args...) // rows has its error
	rows.Close()
	return rows.Err()
}

// advanceSequences advances those that rise, and are far from their end.
func (d *appDatabase) advanceSequences(ctx context.Context, gap func(sequence int) int64) error {
	const advance = "SELECT setval(tableoid, last_value + $%d::bigint) FROM %s WHERE %d - last_value::numeric > 2e9"
	all, err := collect[sequence](ctx, d.db, listSequences)
	if err != nil {
		return err
	}
	var statements []string
	var gaps []any
	for i, s := range all {
		if by := gap(i); by > 0 && s.Increment > 0 {
			gaps = append(gaps, by)
			statements = append(statements, fmt.Sprintf(advance, len(gaps), s.Name, s.Max))
		}
	}
	return d.selectAll(ctx, statements, gaps...)
}
