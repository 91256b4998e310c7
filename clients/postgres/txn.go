package postgres

import (
	"cmp"
	"context"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// Values of the options "lists" and "index".
const (
	arrays    = "array"
	rows      = "rows"
	primary   = "primary"
	secondary = "secondary"
)

func listOptions() []options.Option {
	return []options.Option{
		{
			Name: "lists", Kind: options.String, Default: arrays, Values: []string{arrays, rows},
			Doc:  "how the append workload stores a list: one row with an array, or one row per element",
			Hunt: []string{rows},
		},
		{
			Name: "index", Kind: options.String, Default: primary, Values: []string{primary, secondary},
			Doc:  "which index the append workload uses to look up lists",
			Hunt: []string{secondary},
		},
	}
}

// statements returns the statements for the chosen options.
func statements(o options.Values) relational.Statements {
	const (
		read   = "SELECT v FROM registers WHERE k = $1"
		create = "INSERT INTO registers VALUES ($1, $2) ON CONFLICT (k) DO "
	)
	s := relational.Statements{
		Read: read, Lock: read + " FOR UPDATE", Set: create + "UPDATE SET v = excluded.v", Create: create + "NOTHING",
		List:   "SELECT v FROM lists WHERE COLUMN = $1",
		Append: "UPDATE lists SET v = v || $2::bigint WHERE COLUMN = $1",
		First:  "INSERT INTO lists VALUES ($1, $1, ARRAY[$2::bigint]) ON CONFLICT (k) DO UPDATE SET v = lists.v || excluded.v",
	}
	if o.String("lists") == rows {
		s.List = "SELECT array_agg(e ORDER BY n) FROM items WHERE COLUMN = $1"
		// Two transactions that append at the same time use the same row number, so one of them
		// fails.
		s.Append = "INSERT INTO items SELECT $1, $1, count(*), $2::bigint FROM items WHERE COLUMN = $1"
	}
	// The column k has the primary index, the column s a secondary one.
	column := "k"
	if o.String("index") == secondary {
		column = "s"
	}
	s.List, s.Append = strings.ReplaceAll(s.List, "COLUMN", column), strings.ReplaceAll(s.Append, "COLUMN", column)
	return s
}

// Isolation returns what the chosen level guarantees. PostgreSQL's repeatable read is snapshot
// isolation. While the server's level is unknown, Isolation assumes the weakest.
func (*Client) Isolation(o options.Values) string {
	return map[string]string{
		readCommitted: "read-committed", repeatableRead: "snapshot-isolation", serializable: "serializable",
	}[cmp.Or(o.String("isolation"), readCommitted)]
}

// readAll performs all reads with one request, which is faster, unless they need another form.
func (c *Client) readAll(ctx context.Context, tx relational.Tx, mops []history.Mop) (err error) {
	if form := tx.(transaction).form; form == inSavepoints || form == asText {
		for i := 0; i < len(mops) && err == nil; i++ {
			mops[i].Value, err = tx.Get(ctx, c.SQL.Select(mops[i]), mops[i].Key)
		}
		return err
	}
	var all pgx.Batch
	for i := range mops {
		m := &mops[i]
		all.Queue(c.SQL.Select(*m), m.Key).QueryRow(func(r pgx.Row) (err error) {
			m.Value, err = first(r)
			return err
		})
	}
	return tx.(transaction).SendBatch(ctx, &all).Close()
}
