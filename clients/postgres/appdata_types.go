package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// This file knows which types hold a time, also within an array, a range, a domain or a composite type.

// A sqlType is a type of a database.
type sqlType struct {
	Name string
	// Kind is that of pg_type, or "a" for an array. Inner is the type of its elements or bounds, or its base type.
	Kind, Inner string
}

// A column is a field of a table or of a composite type. Its name is quoted.
type column struct {
	Of, Name, Type string
	Generated      bool
}

// sqlTypes has the types of a database by their names, and the fields of those that are not built in.
type sqlTypes struct {
	named   map[string]sqlType
	columns map[string][]column
}

// listTypes and listColumns read those fields of the catalogs as JSON that old servers lack.
const (
	listTypes = `SELECT t.oid::regtype::text, CASE WHEN typtype = 'b' AND typcategory = 'A' THEN 'a' ELSE typtype::text END,
			coalesce(CASE typtype WHEN 'd' THEN typbasetype
				WHEN 'r' THEN (SELECT rngsubtype FROM pg_range WHERE rngtypid = t.oid)
				WHEN 'm' THEN (SELECT rngtypid FROM pg_range r WHERE to_jsonb(r) ->> 'rngmultitypid' = t.oid::text)
				ELSE typelem END, 0)::regtype::text
		FROM pg_type t`
	listColumns = `SELECT reltype::regtype::text, quote_ident(attname), atttypid::regtype::text,
			atthasdef AND coalesce(to_jsonb(a) ->> 'attgenerated', '') <> ''
		FROM pg_attribute a JOIN pg_class c ON c.oid = attrelid
		WHERE attrelid >= 16384 AND attnum > 0 AND NOT attisdropped AND reltype <> 0
		ORDER BY attnum`
)

func readTypes(ctx context.Context, db *pgx.Conn) (sqlTypes, error) {
	all := sqlTypes{named: map[string]sqlType{}, columns: map[string][]column{}}
	types, err := collect[sqlType](ctx, db, listTypes)
	if err != nil {
		return all, err
	}
	for _, t := range types {
		all.named[t.Name] = t
	}
	columns, err := collect[column](ctx, db, listColumns)
	for _, c := range columns {
		all.columns[c.Of] = append(all.columns[c.Of], c)
	}
	return all, err
}

func (all sqlTypes) columnsOf(rowType string) []column { return all.columns[rowType] }

// firstTimestamp returns the name of a table's first column with a timestamp, or "".
func (all sqlTypes) firstTimestamp(rowType string) string {
	columns := all.columnsOf(rowType)
	i := slices.IndexFunc(columns, func(c column) bool { return strings.HasPrefix(c.Type, "timestamp") })
	if i < 0 {
		return ""
	}
	return columns[i].Name
}

// earlier returns an expression for a value whose times have moved back. If its type holds none, that is the value.
func (all sqlTypes) earlier(typeName, value string, by time.Duration) (_ string, holdsTime bool) {
	const day = 24 * time.Hour
	t := all.named[typeName]
	inner := func(part string) (string, bool) { return all.earlier(t.Inner, part, by) }
	var moved string
	switch {
	case typeName == "date":
		return fmt.Sprintf("(%s - %d)", value, by/day), by >= day
	case t.Kind == "b" && strings.HasPrefix(typeName, "time") && strings.HasSuffix(typeName, " time zone"):
		return fmt.Sprintf("(%s - interval '%d seconds')", value, by/time.Second), true
	case t.Kind == "d":
		moved, holdsTime = inner(fmt.Sprintf("(%s::%s)", value, t.Inner))
	case t.Kind == "a":
		// Each level of nesting needs a name of its own. An array with several dimensions stays as it is.
		index := fmt.Sprint("i", len(value))
		moved, holdsTime = inner(fmt.Sprintf("(%s)[%s]", value, index))
		const elements = "CASE WHEN array_ndims(%[1]s) = 1 " +
			"THEN ARRAY(SELECT %[2]s FROM generate_subscripts(%[1]s, 1) %[3]s ORDER BY %[3]s) ELSE %[1]s END"
		moved = fmt.Sprintf(elements, value, moved, index)
	case t.Kind == "r":
		lower, _ := inner("lower(" + value + ")")
		moved, holdsTime = inner("upper(" + value + ")")
		const bounds = "CASE WHEN NOT isempty(%[1]s) " +
			"THEN %[2]s(%[3]s, %[4]s, left(%[1]s::text, 1) || right(%[1]s::text, 1)) ELSE %[1]s END"
		moved = fmt.Sprintf(bounds, value, t.Name, lower, moved)
	case t.Kind == "m":
		element := fmt.Sprint("r", len(value))
		moved, holdsTime = inner(element)
		moved = fmt.Sprintf("coalesce((SELECT range_agg(%s) FROM unnest(%s) %s), %[2]s)", moved, value, element)
	case t.Kind == "c":
		var fields []string
		for _, c := range all.columnsOf(typeName) {
			field, holds := all.earlier(c.Type, fmt.Sprintf("(%s).%s", value, c.Name), by)
			fields, holdsTime = append(fields, field), holdsTime || holds
		}
		const row = "CASE WHEN %s IS DISTINCT FROM NULL THEN ROW(%s)::%s END"
		moved = fmt.Sprintf(row, value, strings.Join(fields, ", "), typeName)
	}
	if !holdsTime {
		return value, false
	}
	return fmt.Sprintf("((%s)::%s)", moved, typeName), true
}
