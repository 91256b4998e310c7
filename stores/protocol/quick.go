package protocol

import (
	"strconv"

	"github.com/faultline-dev/faultline/stores/internal/plain"
)

// quick is the fast path for parsing a request. If it returns false, the caller must discard b and
// use encoding/json.
func (b *request) quick(body []byte) bool {
	rest, ok := plain.Object(body, func(name, v []byte) bool {
		switch string(name) {
		case `"key"`:
			return plain.Text(v, &b.Key)
		case `"reads"`:
			return plain.Text(v, &b.Reads)
		case `"value"`:
			b.Value = v
		case `"old"`:
			b.Old = v
		case `"new"`:
			b.New = v
		case `"timeout_ns"`:
			return plain.Number(v, &b.Timeout)
		case `"steps"`:
			b.Steps = v
		case `"owner"`:
			return plain.Text(v, &b.Owner)
		case `"lease_ns"`:
			return plain.Number(v, &b.Lease)
		case `"ttl_ns"`:
			return plain.Number(v, &b.TTL)
		case `"delta"`:
			return plain.Number(v, &b.Delta)
		default:
			return false
		}
		return true
	})
	return ok && len(rest) == 0
}

// encode returns the reply as JSON.
func (x *response) encode() []byte {
	if !plain.Is(x.Value) || x.Owner != "" || x.Steps != nil && !plain.Is(x.Steps) {
		return encode(*x)
	}
	b := strconv.AppendBool(append(make([]byte, 0, 64+len(x.Steps)), `{"ok":`...), x.OK)
	b = append(append(b, `,"value":`...), x.Value...)
	for _, f := range [...]struct {
		name string
		n    int64
	}{{"version", x.Version}, {"token", x.Token}, {"lease_ns", x.Lease}} {
		if f.n != 0 {
			b = strconv.AppendInt(append(append(append(b, `,"`...), f.name...), `":`...), f.n, 10)
		}
	}
	if x.Steps != nil {
		b = append(append(b, `,"steps":`...), x.Steps...)
	}
	if x.Session != 0 {
		b = strconv.AppendUint(append(b, `,"session":`...), x.Session, 10)
	}
	return append(b, '}', '\n')
}
