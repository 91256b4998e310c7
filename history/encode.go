package history

import (
	"strconv"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// endLine is the last line of a complete history.
const endLine = `{"end":true}`

// AppendJSON appends op to b as one line of history.jsonl, without the newline at its end. The
// fields always have the same order. Empty fields are omitted, except value.
func AppendJSON(b []byte, op Event) ([]byte, error) {
	b = append(b, `{"index":`...)
	b = strconv.AppendInt(b, int64(op.Index), 10)
	b = append(b, `,"time":`...)
	b = strconv.AppendInt(b, int64(op.Time), 10)
	b = append(b, `,"process":`...)
	b = strconv.AppendInt(b, int64(op.Process), 10)
	b = append(b, `,"type":"`...)
	b = append(b, op.Type.String()...)
	b = append(b, `","f":`...)
	b = syntax.AppendString(b, op.F)
	if op.Key != "" {
		b = append(b, `,"key":`...)
		b = syntax.AppendString(b, op.Key)
	}
	b = append(b, `,"value":`...)
	b, err := syntax.AppendValue(b, op.Value, 0)
	if err != nil {
		return nil, err
	}
	if op.Observed != nil {
		b = append(b, `,"observed":`...)
		if b, err = syntax.AppendValue(b, op.Observed.Value, 0); err != nil {
			return nil, err
		}
	}
	if op.Node != "" {
		b = append(b, `,"node":`...)
		b = syntax.AppendString(b, op.Node)
	}
	if op.Server != "" {
		b = append(b, `,"server":`...)
		b = syntax.AppendString(b, op.Server)
	}
	if op.Version != 0 {
		b = append(b, `,"version":`...)
		b = strconv.AppendInt(b, op.Version, 10)
	}
	if op.Form != "" {
		b = append(b, `,"form":`...)
		b = syntax.AppendString(b, op.Form)
	}
	if op.Error != "" {
		b = append(b, `,"error":`...)
		b = syntax.AppendString(b, op.Error)
	}
	return append(b, '}'), nil
}
