package mariadb

import (
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/options"
)

// sqlForms returns the forms of statements and commits. Galera has no XA transactions.
func sqlForms(xa bool) relational.Offer {
	f := relational.Offer{
		Upserts: []string{relational.UpdateFirst, relational.InsertFirst, relational.OnConflict},
		Locks:   []string{relational.ForUpdate, relational.ForShare, relational.NoWait},
		Commits: []string{relational.Autocommit, relational.Redo, relational.Chain},
	}
	if xa {
		f.Commits = append(f.Commits, relational.TwoPhase)
	}
	return f
}

func formOptions(xa bool) []options.Option {
	return append(sqlForms(xa).Options(), relational.IndexOption())
}

// indexes returns the statements that create the indexes which only the options need.
func indexes(o options.Values) []string {
	if o.String("index") != relational.Secondary {
		return nil
	}
	return []string{"CREATE INDEX IF NOT EXISTS by_key ON registers (k)", "CREATE INDEX IF NOT EXISTS by_key ON lists (k)"}
}

// dialect returns the SQL statements of the workloads. A list such as [1,2] is stored as the
// text "1,2".
func dialect(o options.Values) relational.Dialect {
	hint := map[string]string{relational.Secondary: " FORCE INDEX (by_key)", relational.Scan: " USE INDEX ()"}[o.String("index")]
	// In next, NEW stands for the new value.
	upsert := func(table, next string) relational.Upsert {
		insert := "INSERT INTO " + table + " VALUES (?, ?)"
		return relational.Upsert{
			Update: "UPDATE " + table + hint + " SET v = " + strings.ReplaceAll(next, "NEW", "?") + " WHERE k = ?", ValueFirst: true,
			Insert:     insert,
			OnConflict: insert + " ON DUPLICATE KEY UPDATE v = " + strings.ReplaceAll(next, "NEW", "VALUES(v)"),
		}
	}
	d := relational.Dialect{Register: upsert("registers", "NEW"), List: upsert("lists", "concat(v, ',', NEW)"), Locking: locking}
	read := "SELECT v FROM registers" + hint + " WHERE k = ?"
	d.SQL = relational.Statements{
		Read: read, Lock: locking(read, relational.ForUpdate),
		Set: d.Register.OnConflict, Create: "INSERT IGNORE INTO registers VALUES (?, ?)",
		List: "SELECT concat('[', v, ']') FROM lists" + hint + " WHERE k = ?", Append: d.List.OnConflict,
	}
	return d
}

// locking implements relational.Dialect.Locking.
func locking(query, lock string) string {
	switch lock {
	case relational.ForShare:
		return query + " LOCK IN SHARE MODE"
	case relational.NoWait:
		return query + " FOR UPDATE NOWAIT"
	}
	return query + " FOR UPDATE"
}

// prepareForms makes a new client ready for its operations.
func (c *Client) prepareForms(t clients.Target) {
	xa := c.reads == "" && !formed.Existing(t)
	d := dialect(t.Options)
	d.Offer, d.Perform = sqlForms(xa), c.perform
	relational.Init(&c.Client, d, t.Options)
	if xa && relational.Uses(t.Options, relational.TwoPhase) {
		c.xid = "'" + relational.NewPreparedName() + "'"
	}
}
