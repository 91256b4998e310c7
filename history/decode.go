package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// decoder reads lines of history.jsonl. A history contains few different keys, nodes and kinds of
// operation, and most values occur several times. So the decoder reuses strings and integers
// instead of allocating them again.
type decoder struct {
	b       []byte
	i       int
	tape    syntax.Tape            // for all that the fast path does not read itself
	strings [syntax.Slots]string   // recently read strings that contain no escapes
	short   [syntax.Slots]struct { // the same for strings of up to 7 bytes
		word uint64
		s    string
	}
	ints [syntax.Slots]struct {
		n int64
		v any // n, or nil if the slot is empty
	}
	txns *stepBuffer // receives the transactions; if nil, they are decoded like any other value
	// plain limits the decoder to the lines that Load takes as they are: in the form of AppendJSON, and
	// without anything that would need a conversion or a note.
	plain bool
}

var (
	errEnd = errors.New("end of history")
	errCut = errors.New("the history ends in the middle of an event")
	// errNotPlain is for a line that is not plain; see decoder.plain.
	errNotPlain = errors.New("the line is not plain")
)

// decode reads one line into op, which must be empty. It returns errEnd for the line that marks the
// end of the history.
func (d *decoder) decode(line []byte, op *Event) error {
	if d.canonical(line, op) && (!d.plain || isPlain(op)) {
		return nil
	}
	if d.plain {
		return errNotPlain
	}
	*op = Event{}
	return d.general(line, op)
}

// general is the slow path of decode. It accepts any field order and white space.
func (d *decoder) general(line []byte, op *Event) error {
	t := &d.tape
	if text := bytes.TrimSpace(line); !bytes.HasPrefix(text, []byte("{")) {
		return fmt.Errorf(`column 1: expected an event like {"index":0,"time":…,"process":…,"type":"invoke","f":…}, found %s`,
			syntax.Excerpt(text))
	}
	end, err := t.ParseJSON(line)
	if err != nil {
		return err
	}
	if rest := bytes.TrimSpace(line[end:]); len(rest) > 0 {
		return fmt.Errorf("column %d: expected the end of the line, found %s", end+1, syntax.Excerpt(rest))
	}
	if len(t.Nodes) == 3 && string(t.Text(1)) == "end" && t.Nodes[2].Kind == syntax.True {
		return errEnd
	}
	return d.event(op)
}

// event fills op from the object on the tape.
func (d *decoder) event(op *Event) error {
	const required = 5 // the first fields
	var index, at, process int64
	var typ string
	names := [...]string{
		"index", "time", "process", "type", "f", "key", "value", "observed", "node", "server", "version", "form", "error",
	}
	targets := [len(names)]any{
		&index, &at, &process, &typ, &op.F, &op.Key, &op.Value, &op.Observed, &op.Node, &op.Server, &op.Version, &op.Form, &op.Error,
	}
	var seen [len(names)]bool
	for t, key := &d.tape, 1; key < t.After(0); key = t.After(key + 1) {
		name := string(t.Text(key))
		i := slices.Index(names[:], name)
		switch {
		case name == "end":
			return fmt.Errorf("the field %q is allowed only in the last line, which is %s", "end", endLine)
		case i < 0:
			return fmt.Errorf("unknown field %q", t.Text(key))
		case seen[i]:
			return fmt.Errorf("the field %q is repeated", names[i])
		}
		seen[i] = true
		if err := d.assign(targets[i], names[i], key+1); err != nil {
			return err
		}
	}
	switch missing := slices.Index(seen[:required], false); {
	case missing >= 0:
		return fmt.Errorf("the field %q is missing", names[missing])
	case at < 0:
		return fmt.Errorf("time %d is before the start of the run", at)
	case process < -1 || process > math.MaxInt32:
		return fmt.Errorf("process %d is out of range; expected 0 to %d, or -1 for the nemesis", process, math.MaxInt32)
	}
	op.Index, op.Time, op.Process = int(index), time.Duration(at), Process(process)
	var err error
	op.Type, err = parseType(typ)
	return err
}

// assign stores the value at a node in the target of a field.
func (d *decoder) assign(target any, name string, at int) error {
	value, err := d.valueAt(at)
	if err != nil {
		return err
	}
	var ok bool
	switch target := target.(type) {
	case *any:
		*target = value
	case **Seen:
		*target = &Seen{value}
	case *int64:
		if *target, ok = value.(int64); !ok {
			return fmt.Errorf("%q must be an integer, found %s", name, syntax.Spell(value))
		}
	case *string:
		if *target, ok = value.(string); !ok {
			return fmt.Errorf("%q must be a string, found %s", name, syntax.Spell(value))
		}
	}
	return nil
}

// valueAt returns the value at a node of the tape.
func (d *decoder) valueAt(at int) (value any, err error) {
	t := &d.tape
	switch n := t.Nodes[at]; n.Kind { //nolint:exhaustive // JSON has no others
	case syntax.False, syntax.True:
		return n.Kind == syntax.True, nil
	case syntax.Int:
		return d.boxed(n.N), nil
	case syntax.Number:
		return d.number(string(t.Text(at)))
	case syntax.String:
		return d.text(t.Text(at))
	case syntax.List:
		list := make([]any, n.N)
		for i, e := 0, at+1; i < len(list) && err == nil; i, e = i+1, t.After(e) {
			list[i], err = d.valueAt(e)
		}
		return list, err
	case syntax.Map:
		return d.objectAt(at)
	}
	return nil, nil //nolint:nilnil // JSON's null is nil in Go
}

func (d *decoder) objectAt(at int) (map[string]any, error) {
	t := &d.tape
	object := make(map[string]any, t.Nodes[at].N/2)
	for key := at + 1; key < t.After(at); key = t.After(key + 1) {
		name, err := d.text(t.Text(key))
		if err != nil {
			return nil, err
		}
		if _, twice := object[name]; twice {
			return nil, fmt.Errorf("the field %q is repeated", name)
		}
		if object[name], err = d.valueAt(key + 1); err != nil {
			return nil, err
		}
	}
	return object, nil
}

// number returns an integer as an int64, and any other number as a float64. An integer that does
// not fit into an int64 becomes a json.Number, which is not rounded.
func (d *decoder) number(text string) (any, error) {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n, nil
	}
	if !strings.ContainsAny(text, ".eE") {
		return json.Number(text), nil
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return nil, fmt.Errorf("malformed number %q", text)
	}
	if d.plain && math.Abs(f) >= syntax.Exact {
		return nil, errNotPlain
	}
	return syntax.Integral(f), nil
}

// boxed returns n as an interface, without an allocation if it has occurred recently.
func (d *decoder) boxed(n int64) any {
	seen := &d.ints[uint64(n)%syntax.Slots] //nolint:gosec // wraparound is harmless in a hash
	if seen.n != n || seen.v == nil {
		seen.n, seen.v = n, n
	}
	return seen.v
}

// text returns the bytes of a string, without an allocation if it has occurred recently.
func (d *decoder) text(b []byte) (string, error) {
	const longest = 64 // longer ones rarely repeat
	seen := &d.strings[syntax.SlotOf(b)]
	if *seen == string(b) {
		return *seen, nil
	}
	if !utf8.Valid(b) {
		return "", errors.New("a string is not UTF-8")
	}
	s := string(b)
	if len(s) <= longest && !needsEscape(b) {
		*seen = s
	}
	return s, nil
}

func needsEscape(b []byte) bool {
	return slices.ContainsFunc(b, func(c byte) bool { return c < ' ' || c == '"' || c == '\\' })
}
