package postgres

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/faultline-dev/faultline/clients"
)

// listTimes returns for each table with times the assignments that move these back by $1.
const listTimes = `SELECT attrelid::regclass::text,
		string_agg(format('%1$I = %1$I - %2$L::interval', attname,
			CASE WHEN atttypid = 'date'::regtype THEN date_trunc('day', justify_hours($1)) ELSE $1 END), ', ')
	FROM pg_attribute a
	WHERE attrelid >= 16384 AND atttypid IN ('timestamp'::regtype, 'timestamptz'::regtype, 'date'::regtype)
		AND coalesce(to_jsonb(a) ->> 'attgenerated', '') = ''
	GROUP BY 1`

// Age implements appdata.Dated. To a query that compares a column with now(), that is like a clock that has moved on.
func (s *appStore) Age(ctx context.Context, by time.Duration) (aged bool, _ error) {
	_, usersOwn := s.target.Cluster.(clients.Existing)
	err := s.each(func(d *appDatabase) error {
		rows, err := d.age(ctx, by, usersOwn)
		aged = aged || rows > 0
		return err
	})
	return aged, err
}

// age returns the number of the rows that it has changed. With onlyUsed, it spares the tables that the run has not
// written, which may belong to another application.
func (d *appDatabase) age(ctx context.Context, by time.Duration, onlyUsed bool) (rows int64, _ error) {
	dated, err := collect[struct{ Table, Assignments string }](ctx, d.db, listTimes, by)
	if err != nil || len(dated) == 0 {
		return 0, err
	}
	fingerprints, _ := d.fingerprints(ctx, d.tables) // there are none if the run has dropped a table
	for _, found := range dated {
		i := slices.IndexFunc(d.tables, func(t *savedTable) bool { return t.Name == found.Table && !t.View })
		if i < 0 || onlyUsed && (len(fingerprints) == 0 || fingerprints[i] == d.tables[i].fingerprint) {
			continue
		}
		tag, err := d.db.Exec(ctx, "UPDATE ONLY "+found.Table+" SET "+found.Assignments)
		// A table keeps its times if the server refuses others, as a partition for one month does.
		if _, refused := errors.AsType[*pgconn.PgError](err); err != nil && !refused {
			return rows, err
		}
		rows += tag.RowsAffected()
	}
	return rows, nil
}
