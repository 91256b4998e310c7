package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// A table is a relation that stores rows.
type table struct {
	// Name and RowType are quoted. Columns lists those that an INSERT can set.
	Name, RowType, Columns string
	// View is set for a materialized view.
	View bool
	// Layout changes if another table takes the name, or if a column is added. Both can change what
	// the table shows without writing a row.
	Layout string
}

// savedRows is a temporary table, which the application cannot see. It has the rows as text, so that
// they depend on no type that the application may drop.
const savedRows = "pg_temp.faultline_saved_rows"

// A savedTable has its rows in savedRows.
type savedTable struct {
	table

	// fingerprint is that of the table after the latest save or restore.
	fingerprint string
}

// listTables includes the contents of large objects. Servers before version 12 lack the column
// attgenerated, so it is read from the row as JSON.
const listTables = `SELECT oid::regclass::text, reltype::regtype::text,
		(SELECT coalesce(string_agg(quote_ident(attname), ', ' ORDER BY attnum), '') FROM pg_attribute a
		WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped
			AND (NOT atthasdef OR coalesce(to_jsonb(a) ->> 'attgenerated', '') = '')),
		relkind = 'm', concat_ws(' ', oid, relnatts)
	FROM pg_class c
	WHERE relkind IN ('r', 'm') AND relispopulated AND relpersistence <> 't'
		AND (oid >= 16384 OR oid = 'pg_largeobject'::regclass)
	ORDER BY 1`

// fingerprintOfRows is an aggregate that changes with any row, since a new row has a new xmin.
const fingerprintOfRows = "concat_ws(' ', count(*), sum(xmin::text::bigint))"

// fingerprints returns the present fingerprint of each table.
func (d *appDatabase) fingerprints(ctx context.Context, tables []*savedTable) (all []string, _ error) {
	var queries []string
	for _, t := range tables {
		queries = append(queries, fmt.Sprintf("(SELECT %s FROM ONLY %s)", fingerprintOfRows, t.Name))
	}
	err := d.db.QueryRow(ctx, "SELECT ARRAY["+strings.Join(queries, ", ")+"]::text[]").Scan(&all)
	if err == nil && len(all) != len(tables) {
		return nil, fmt.Errorf("the server sent %d values, expected %d", len(all), len(tables))
	}
	return all, err
}

// markUnchanged notes that the tables have their saved rows now.
func (d *appDatabase) markUnchanged(ctx context.Context, tables []*savedTable) error {
	now, err := d.fingerprints(ctx, tables)
	if err != nil {
		return err
	}
	for i, t := range tables {
		t.fingerprint = now[i]
	}
	return nil
}

func (d *appDatabase) saveRows(ctx context.Context) error {
	tables, err := collect[table](ctx, d.db, listTables)
	if err != nil {
		return err
	}
	d.tables = nil
	statements := []string{"DISCARD TEMP", "CREATE TEMP TABLE " + savedRows + " (source text, content text)"}
	for _, t := range tables {
		d.tables = append(d.tables, &savedTable{table: t})
		const insert = "INSERT INTO " + savedRows + " SELECT %s, ROW(t.*)::text FROM ONLY %s t"
		statements = append(statements, fmt.Sprintf(insert, quoteLiteral(t.Name), t.Name))
	}
	statements = append(statements, "CREATE INDEX ON "+savedRows+" (source)")
	if err := executeAll(ctx, d.db, statements...); err != nil {
		return err
	}
	return d.markUnchanged(ctx, d.tables)
}

// findSavedTables returns the saved tables that exist after a change of the schema.
func (d *appDatabase) findSavedTables(ctx context.Context) (found []*savedTable, _ error) {
	now, err := collect[table](ctx, d.db, listTables)
	for _, saved := range d.tables {
		i := slices.IndexFunc(now, func(t table) bool { return t.Name == saved.Name })
		if i < 0 {
			continue
		}
		if now[i].Layout != saved.Layout {
			saved.Layout, saved.fingerprint = now[i].Layout, ""
		}
		found = append(found, saved)
	}
	return found, err
}

// restoreRows rewrites those of the tables that have changed. parts is the present schema.
func (d *appDatabase) restoreRows(ctx context.Context, tables []*savedTable, parts []part) error {
	now, err := d.fingerprints(ctx, tables)
	if err != nil {
		return err
	}
	var changed []*savedTable
	var statements []string
	for i, t := range tables {
		if now[i] != t.fingerprint {
			changed = append(changed, t)
			statements = append(statements, t.rewrite(parts)...)
		}
	}
	if changed == nil {
		return nil
	}
	if err := executeAll(ctx, d.db, statements...); err != nil {
		return err
	}
	return d.markUnchanged(ctx, changed)
}

// rewrite returns the statements that give a table its saved rows. They need one transaction.
func (t table) rewrite(parts []part) []string {
	name, target := quoteLiteral(t.Name), t.Name
	if t.Columns != "" {
		target += " (" + t.Columns + ")"
	}
	const insert = "INSERT INTO %s OVERRIDING SYSTEM VALUE SELECT %s FROM (SELECT parsed.* FROM " +
		savedRows + " saved, unnest(ARRAY[saved.content::%s]) parsed WHERE saved.source = %s) found"
	// For tables this small, DELETE is faster than TRUNCATE, and it does not wait for a transaction
	// that has only read.
	statements := []string{"DELETE FROM ONLY " + t.Name, fmt.Sprintf(insert, target, t.Columns, t.RowType, name)}
	surround := func(before, after string) {
		statements = slices.Concat([]string{before}, statements, []string{after})
	}
	if t.View {
		// REFRESH would not bring back a view that was stale when it was saved. But a view is stored
		// like a table, so it can pass for one. No other session sees that.
		const disguise = "UPDATE pg_class SET relkind = '%c', relhasrules = %t WHERE oid = %s::regclass"
		surround(fmt.Sprintf(disguise, 'r', false, name), fmt.Sprintf(disguise, 'm', true, name))
	}
	for _, p := range parts {
		if p.Obstructs == t.Name {
			surround(p.Remove, p.Make)
		}
	}
	return statements
}
