package bundled

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients"
)

// This file encodes and decodes the most common requests and responses by hand. That is several
// times faster than encoding/json, which matters in simulated runs.

// object is a JSON object that is being written. It omits empty fields.
type object struct {
	b   []byte
	err error
}

func (o *object) name(name string) {
	if o.b[len(o.b)-1] != '{' {
		o.b = append(o.b, ',')
	}
	o.b = append(append(append(o.b, '"'), name...), '"', ':')
}

func (o *object) number(name string, n int64) {
	if n != 0 {
		o.name(name)
		o.b = strconv.AppendInt(o.b, n, 10)
	}
}

func (o *object) text(name, s string) {
	switch {
	case strings.ContainsFunc(s, func(c rune) bool { return (c < '-' || c > '9') && (c < 'a' || c > 'z') }):
		o.value(name, s) // it may need escapes
	case s != "":
		o.name(name)
		o.b = append(append(append(o.b, '"'), s...), '"')
	}
}

func (o *object) value(name string, v any) {
	if n, _ := v.(int64); n != 0 {
		o.number(name, n)
	} else if v != nil && o.err == nil {
		var text []byte
		text, o.err = json.Marshal(v)
		o.name(name)
		o.b = append(o.b, text...)
	}
}

// encode returns the request as JSON.
func (q *request) encode() ([]byte, error) {
	if q.Remove != nil || q.Add != nil {
		return json.Marshal(*q)
	}
	o := object{b: append(make([]byte, 0, 80+32*len(q.Steps)), '{')}
	o.text("key", q.Key)
	o.value("value", q.Value)
	o.value("old", q.Old)
	o.value("new", q.New)
	o.number("delta", q.Delta)
	o.number("ttl_ns", int64(q.TTL))
	o.number("lease_ns", int64(q.Lease))
	o.text("owner", q.Owner)
	o.number("token", q.Token)
	if len(q.Steps) > 0 {
		o.name("steps")
		before := byte('[')
		for _, s := range q.Steps {
			o.b = append(o.b, before, '{')
			o.text("f", s.F)
			o.text("key", s.Key)
			o.value("value", s.Value)
			o.number("version", s.Version)
			o.b, before = append(o.b, '}'), ','
		}
		o.b = append(o.b, ']')
	}
	o.text("reads", q.Reads)
	o.number("timeout_ns", int64(q.Timeout))
	return append(o.b, '}'), o.err
}

// usual is the fast path for decoding common responses, such as {"ok":true,"value":5,"version":3}.
// It returns false if the caller must fall back to encoding/json.
func usual(text []byte) (a answer, ok bool) {
	text, began := bytes.CutPrefix(text, []byte(`{"ok":`))
	text, ended := bytes.CutSuffix(text, []byte("}\n"))
	done, text, _ := bytes.Cut(text, []byte(","))
	text, steps, txn := bytes.Cut(text, []byte(`,"steps":[{`))
	steps, closed := bytes.CutSuffix(steps, []byte("}]"))
	x, ok := usualValue(text)
	if !ok || !began || !ended || txn != closed || string(done) != "true" && string(done) != "false" {
		return a, false
	}
	a = answer{OK: string(done) == "true", Value: x.Value, Version: x.Version}
	for more := txn; more && ok; {
		text, steps, more = bytes.Cut(steps, []byte("},{"))
		x, ok = usualValue(text)
		a.Steps = append(a.Steps, x)
	}
	return a, ok
}

// usualValue decodes `"value":5,"version":3`. The value is null, an integer or a list of integers.
func usualValue(text []byte) (x seen, ok bool) {
	text, ok = bytes.CutPrefix(text, []byte(`"value":`))
	v, version, versioned := bytes.Cut(text, []byte(`,"version":`))
	var err1, err2 error
	switch {
	case string(v) == "null":
	case bytes.HasPrefix(v, []byte("[")):
		x.Value.any = clients.Decode(string(v))
		_, list := x.Value.any.([]any)
		ok = ok && list
	default:
		x.Value.any, err1 = strconv.ParseInt(string(v), 10, 64)
	}
	if versioned {
		x.Version, err2 = strconv.ParseInt(string(version), 10, 64)
	}
	return x, ok && err1 == nil && err2 == nil
}
