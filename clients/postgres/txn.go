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

// Values of the option "lists".
const (
	arrays = "array"
	rows   = "rows"
)

func listOptions() []options.Option {
	return []options.Option{
		{
			Name: "lists", Kind: options.String, Advanced: true, Default: arrays, Values: []string{arrays, rows},
			Doc:  "how the append workload stores a list: one row with an array, or one row per element",
			Hunt: []string{rows},
		},
		relational.IndexOption(),
	}
}

// conditions returns how statements find a register and a list. The column k has the primary index.
// The expression md5(k) of registers and the column s of lists have a secondary one.
func conditions(o options.Values) (register, list string) {
	switch o.String("index") {
	case relational.Secondary:
		return "md5(k) = md5($1::text)", "s = $1"
	case relational.Scan:
		return "k || '' = $1", "k || '' = $1"
	}
	return "k = $1", "k = $1"
}

// upsert returns the ways to insert a row with these values, or else to set its column v to next.
// In next, NEW stands for the column v of the values, whose text is fresh.
func upsert(table, condition, values, fresh, next string) relational.Upsert {
	insert := "INSERT INTO " + table + " VALUES (" + values + ")"
	set := "SET v = " + strings.ReplaceAll(next, "NEW", fresh)
	return relational.Upsert{
		Update:     "UPDATE " + table + " " + set + " WHERE " + condition,
		Insert:     insert,
		OnConflict: insert + " ON CONFLICT (k) DO UPDATE SET v = " + strings.ReplaceAll(next, "NEW", "excluded.v"),
		Merge: "MERGE INTO " + table + " USING (SELECT) one ON " + condition +
			" WHEN MATCHED THEN UPDATE " + set + " WHEN NOT MATCHED THEN INSERT VALUES (" + values + ")",
	}
}

// increments returns the ways to add to a counter.
func increments(o options.Values) relational.Upsert {
	byKey, _ := conditions(o)
	return upsert("registers", byKey, "$1, $2", "$2", "registers.v + NEW")
}

// dialect returns the statements for the chosen options.
func dialect(o options.Values) relational.Dialect {
	byKey, byList := conditions(o)
	d := relational.Dialect{
		Register: upsert("registers", byKey, "$1, $2", "$2", "NEW"),
		List:     upsert("lists", byList, "$1, $1, ARRAY[$2::bigint]", "$2::bigint", "lists.v || NEW"),
	}
	d.List.UpdatesFirst = true
	read := "SELECT v FROM registers WHERE " + byKey
	d.SQL = relational.Statements{
		Read: read, Lock: read + " FOR UPDATE",
		Set: d.Register.OnConflict, Create: d.Register.Insert + " ON CONFLICT (k) DO NOTHING",
		List: "SELECT v FROM lists WHERE " + byList, Append: d.List.Update, First: d.List.OnConflict,
	}
	if o.String("lists") == rows {
		d.SQL.List = "SELECT array_agg(e ORDER BY n) FROM items WHERE " + byList
		// Two transactions that append at the same time use the same row number, so one of them
		// fails.
		d.SQL.Append = "INSERT INTO items SELECT $1, $1, count(*), $2::bigint FROM items WHERE " + byList
		d.List = relational.Upsert{OnConflict: d.SQL.Append}
	}
	d.Locking = locking
	return d
}

// locking implements relational.Dialect.Locking.
func locking(query, lock string) string {
	clause := " " + strings.ToUpper(strings.ReplaceAll(lock, "-", " "))
	if lock == relational.NoWait {
		clause = " FOR UPDATE NOWAIT"
	}
	if aggregate, items, ok := strings.Cut(query, " FROM items "); ok { // an aggregate cannot lock
		return aggregate + " FROM (SELECT e, n FROM items " + items + clause + ") locked"
	}
	return query + clause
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
	return tx.(transaction).db.SendBatch(ctx, &all).Close()
}
