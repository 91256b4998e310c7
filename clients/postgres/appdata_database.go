package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/facts/appdata"
)

// An appDatabase resets one database. It keeps the saved rows in temporary tables, which the application cannot see.
type appDatabase struct {
	*conn

	// copies has the temporary table for each table that had rows.
	copies map[string]table
	// fingerprints has the state of each table after the latest save or restore.
	fingerprints map[string]string
	sequences    []sequence
}

// A table has its quoted name, and the columns that an INSERT can set.
type table struct{ Name, Columns string }

type sequence struct {
	Name string
	// Value was handed out last if Used is set, and is otherwise the next.
	Value int64
	Used  bool
	// Roomy is set if the sequence rises, and is far from its end.
	Roomy bool
}

func openAppDatabase(ctx context.Context, t clients.Target) (*appDatabase, error) {
	c, err := dial(ctx, t.Node, t)
	if err != nil {
		return nil, err
	}
	// As a replica, the session fires no trigger and checks no foreign key. So the order of the tables does not matter.
	const settings = "SET session_replication_role = replica; SET lock_timeout = '2s'; SET synchronous_commit = off"
	if _, err := c.db.PgConn().Exec(ctx, settings).ReadAll(); err != nil {
		c.close()
		return nil, fmt.Errorf("postgres: resetting the data needs a superuser: %w", err)
	}
	return &appDatabase{conn: c}, nil
}

func (d *appDatabase) tables(ctx context.Context) ([]table, error) {
	// Servers before version 12 lack the column attgenerated, so it is read from the row as JSON.
	const query = `SELECT format('%I.%I', nspname, relname), string_agg(quote_ident(attname), ', ' ORDER BY attnum)
		FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute a ON attrelid = c.oid
		WHERE relkind = 'r' AND relpersistence <> 't' AND c.oid >= 16384 AND attnum > 0 AND NOT attisdropped
			AND (NOT atthasdef OR coalesce(to_jsonb(a) ->> 'attgenerated', '') = '')
		GROUP BY 1 ORDER BY 1`
	rows, _ := d.db.Query(ctx, query) // CollectRows returns its error
	return pgx.CollectRows(rows, pgx.RowToStructByPos[table])
}

// emptyTable is the fingerprint of a table without rows.
const emptyTable = "0"

// fingerprint returns a text for each table that changes with any of its rows, since a new row has a new xmin.
func (d *appDatabase) fingerprint(ctx context.Context, tables []table) (map[string]string, error) {
	parts := []string{"SELECT -1, ''"} // so that the query is valid without tables
	for i, t := range tables {
		const part = "SELECT %d, concat_ws(' ', count(*), sum(xmin::text::bigint)) FROM ONLY %s"
		parts = append(parts, fmt.Sprintf(part, i, t.Name))
	}
	all := map[string]string{}
	var position int
	var text string
	rows, _ := d.db.Query(ctx, strings.Join(parts, " UNION ALL ")) // ForEachRow returns its error
	_, err := pgx.ForEachRow(rows, []any{&position, &text}, func() error {
		if position >= 0 && position < len(tables) {
			all[tables[position].Name] = text
		}
		return nil
	})
	return all, err
}

func (d *appDatabase) listSequences(ctx context.Context) ([]sequence, error) {
	const query = `SELECT format('%I.%I', schemaname, sequencename), coalesce(last_value, start_value),
		last_value IS NOT NULL,
			increment_by > 0 AND max_value::numeric - coalesce(last_value, start_value) > 2e9
		FROM pg_sequences WHERE schemaname NOT LIKE 'pg\_temp%' ORDER BY 1`
	rows, _ := d.db.Query(ctx, query) // CollectRows returns its error
	return pgx.CollectRows(rows, pgx.RowToStructByPos[sequence])
}

// execute performs statements in one transaction.
func (d *appDatabase) execute(ctx context.Context, statements []string) error {
	if len(statements) == 0 {
		return nil
	}
	_, err := d.db.PgConn().Exec(ctx, strings.Join(statements, "; ")).ReadAll()
	return err
}

func (d *appDatabase) save(ctx context.Context) error {
	tables, err := d.tables(ctx)
	if err != nil {
		return err
	}
	if d.fingerprints, err = d.fingerprint(ctx, tables); err != nil {
		return err
	}
	if d.sequences, err = d.listSequences(ctx); err != nil {
		return err
	}
	statements := []string{"DISCARD TEMP"}
	d.copies = map[string]table{}
	for i, t := range tables {
		if d.fingerprints[t.Name] == emptyTable {
			continue
		}
		saved := table{Name: fmt.Sprint("saved", i), Columns: t.Columns}
		d.copies[t.Name] = saved
		create := fmt.Sprintf("CREATE TEMP TABLE %s AS SELECT %s FROM ONLY %s", saved.Name, t.Columns, t.Name)
		statements = append(statements, create)
	}
	return d.execute(ctx, statements)
}

// restore rewrites only the tables that have changed. For tables this small, DELETE is faster than TRUNCATE, and it
// does not wait for a transaction that has only read.
func (d *appDatabase) restore(ctx context.Context) error {
	tables, err := d.tables(ctx)
	if err != nil {
		return err
	}
	now, err := d.fingerprint(ctx, tables)
	if err != nil {
		return err
	}
	var statements []string
	for _, t := range tables {
		if now[t.Name] == d.fingerprints[t.Name] {
			continue
		}
		statements = append(statements, "DELETE FROM ONLY "+t.Name)
		if saved, hadRows := d.copies[t.Name]; hadRows {
			const insert = "INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE SELECT * FROM pg_temp.%s"
			statements = append(statements, fmt.Sprintf(insert, t.Name, saved.Columns, saved.Name))
		}
	}
	if err := d.execute(ctx, statements); err != nil {
		return err
	}
	if d.fingerprints, err = d.fingerprint(ctx, tables); err != nil {
		return err
	}
	return d.setSequences(ctx, d.sequences)
}

func (d *appDatabase) setSequences(ctx context.Context, all []sequence) error {
	if len(all) == 0 {
		return nil
	}
	var names []string
	var values []int64
	var used []bool
	for _, s := range all {
		names, values, used = append(names, s.Name), append(values, s.Value), append(used, s.Used)
	}
	const set = "SELECT setval(name::regclass, value, used) " +
		"FROM unnest($1::text[], $2::int8[], $3::bool[]) AS s (name, value, used)"
	_, err := d.db.Exec(ctx, set, names, values, used)
	return err
}

func (d *appDatabase) advanceSequences(ctx context.Context, run int) error {
	all, err := d.listSequences(ctx)
	if err != nil {
		return err
	}
	var advanced []sequence
	for i, s := range all {
		if s.Roomy {
			advanced = append(advanced, sequence{Name: s.Name, Value: s.Value + appdata.Gap(i, run), Used: true})
		}
	}
	return d.setSequences(ctx, advanced)
}
