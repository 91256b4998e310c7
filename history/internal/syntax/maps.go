package syntax

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
)

// nested is the state of a Reader of JSON or EDN. Records stand one after another, or in arrays. The
// array may be a field of wrappers, as in {"history": [...]}.
type nested struct {
	arrays   int      // arrays that are open
	wrappers int      // wrappers that are open
	closed   bool     // nothing more may follow
	lists    bool     // some record was a list
	skipped  []string // the other fields of the wrappers
}

func (r *Reader) nextMap() error {
	for {
		r.reset(r.buf, false)
		end, record := r.item()
		if end != failed {
			if r.next = end; record {
				return nil
			}
			continue
		}
		if !errors.Is(r.err, errShort) && (r.eof || bytes.IndexByte(r.buf[r.errAt:], '\n') >= 0 || len(r.buf)-r.errAt > headSize) {
			return r.mistake()
		}
		if err := r.more(); errors.Is(err, io.EOF) {
			return r.end()
		} else if err != nil {
			return err
		}
	}
}

// mistake returns the error of the tape. A crash can leave anything after the last line break, so an
// unfinished last line counts as cut off.
func (r *Reader) mistake() error {
	rest := bytes.TrimRight(r.buf[r.start:], " \t\r")
	if r.eof && r.syntax == JSON && r.records > 0 && r.arrays == 0 && !r.closed && r.column(r.start) == 0 &&
		bytes.IndexByte(rest, '\n') < 0 && !bytes.HasSuffix(rest, []byte("}")) {
		return r.At(ErrCut)
	}
	return r.errorAt(r.errAt, r.err)
}

// end returns the error for the end of the file.
func (r *Reader) end() error {
	rest := r.buf[r.next:]
	if len(rest) > 0 && rest[0] != ';' && !comment(rest) || r.arrays > 0 || r.wrappers > 0 {
		return r.At(ErrCut)
	}
	if len(r.skipped) > 0 {
		r.Notes = append(r.Notes, "ignored fields around the events: "+strings.Join(r.skipped, ", "))
	}
	return io.EOF
}

// item parses a record, or something between records.
func (r *Reader) item() (end int, record bool) {
	s := r.buf
	for r.next < len(s) && ednSpace[s[r.next]] {
		r.next++
	}
	r.begin()
	i := r.next
	if i == len(s) {
		return r.short(), false
	}
	c := s[i]
	switch {
	case c == '{' && r.records > 0 && !r.closed && (r.arrays > 0 || r.wrappers == 0):
		return r.value(i), true
	case c == ';' || comment(s[i:]):
		if end = lineEnd(s, i); end == len(s) {
			return r.short(), false
		}
		return end, false
	case bytes.HasPrefix(s[i:], []byte(ByteOrderMark)): // of a file that was appended
		return i + len(ByteOrderMark), false
	case c == 0x1a: // ends a file on DOS
		return i + 1, false
	case r.closed:
		return r.fail(i, errors.New("the file continues after the array of operations")), false
	case r.arrays == 0 && r.wrappers > 0:
		return r.afterArray(i), false
	case r.startsList(i):
		return r.nextList(i), true
	case (c == '[' || c == '(') && len(s)-i < headSize && r.blank(i+1) == len(s):
		return r.short(), false // the bracket may begin an event or an array of events
	case c == '[' || c == '(':
		if r.arrays++; r.arrays > MaxDepth {
			return r.fail(i, errDepth), false
		}
		return i + 1, false
	case (c == ']' || c == ')') && r.arrays == 0 && r.syntax == JSON:
		return r.fail(i, errors.New("the closing bracket has no opening bracket")), false
	case c == ']' || c == ')':
		r.arrays = max(r.arrays-1, 0)
		r.closed = r.syntax == JSON && r.arrays == 0 && r.wrappers == 0
		return i + 1, false
	case c == '{' && r.arrays == 0:
		if end, wrappers := r.wrapped(i, 1); wrappers > 0 {
			r.arrays, r.wrappers = 1, wrappers
			return end, false
		}
		r.reset(s, false)
	}
	if end = r.value(i); end != failed && len(r.Nodes) > 0 && r.Nodes[0].Kind != Map {
		return r.expected(i, r.example()), false
	}
	if end == failed && c != '{' && c != '#' {
		return r.expected(i, r.example()), false
	}
	return end, len(r.Nodes) > 0
}

// nextList parses a record that is a list.
func (r *Reader) nextList(i int) int {
	end := r.listEvent(i, r.syntax)
	if end != failed && !r.lists {
		r.lists = true
		r.Notes = append(r.Notes, "events that are lists are read as [process type f value]")
	}
	return end
}

func (r *Reader) example() string {
	if r.syntax == EDN {
		return "an operation like {:process 0, :type :invoke, :f :read, :value nil}"
	}
	return `an event like {"index":0,"time":…,"process":…,"type":"invoke","f":…}`
}

func (r *Reader) value(i int) int {
	if r.syntax == EDN {
		return r.edn(i, 0)
	}
	return r.json(i, 0)
}

// entry parses the key of a map at offset i. It returns the key, and the offset of its value.
func (r *Reader) entry(i int) (name []byte, value int) {
	at := len(r.Nodes)
	if r.syntax == JSON {
		value = r.jsonKey(i)
	} else if value = r.form(i, 0); value != failed {
		value = r.blank(value)
	}
	if value == failed {
		return nil, failed
	}
	return r.Name(at), value
}

// wrapped looks for an array of events in the map at offset i. It returns the offset after the
// array's bracket and the number of maps around it, which is 0 if there is no such array.
func (r *Reader) wrapped(i, depth int) (end, wrappers int) {
	s := r.buf
	var skipped [][]byte
	for i, fields := r.blank(i+1), 0; i < len(s) && s[i] != '}' && fields < eventFields; i = r.blank(i) {
		name, value := r.entry(i)
		switch {
		case value == failed || value == len(s):
			return 0, 0
		case r.isField(name):
			fields++
		case r.events(value):
			r.Notes = append(r.Notes, fmt.Sprintf("the events are those in the field %q; the rest of the file is ignored", strings.ToValidUTF8(string(name), "?")))
			r.skip(skipped...)
			return value + 1, depth
		case s[value] == '{' && depth < maxWrappers:
			if end, wrappers = r.wrapped(value, depth+1); wrappers > 0 {
				r.skip(skipped...)
				return end, wrappers
			}
		}
		skipped = append(skipped, name)
		if i = r.value(value); i == failed {
			break
		}
	}
	return 0, 0
}

const (
	eventFields = 3 // a map or a header with so many known fields describes events
	maxWrappers = 3
)

// events reports whether an array of events begins at offset i.
func (r *Reader) events(i int) bool {
	if r.buf[i] != '[' && r.buf[i] != '(' {
		return false
	}
	at, first := len(r.Nodes), r.blank(i+1)
	if r.startsList(first) {
		return r.listEvent(first, r.syntax) != failed
	}
	if r.value(first) == failed || len(r.Nodes) == at || r.Nodes[at].Kind != Map {
		return false
	}
	fields := 0
	for key := at + 1; key < r.After(at); key = r.After(r.After(key)) {
		if r.isField(r.Name(key)) {
			fields++
		}
	}
	return fields >= eventFields
}

// afterArray skips a field of a wrapper that follows the events, or the wrapper's end.
func (r *Reader) afterArray(i int) int {
	if r.buf[i] == '}' {
		r.wrappers--
		r.closed = r.wrappers == 0
		return i + 1
	}
	name, value := r.entry(i)
	if value == failed {
		return failed
	}
	end := r.value(value)
	switch {
	case end == failed:
	case end == len(r.buf):
		return r.short()
	case r.events(value):
		return r.fail(i, fmt.Errorf("the field %q is a second array of events; put all events into one array", name))
	default:
		r.skip(name)
	}
	return end
}

// maxSkipped limits the fields of wrappers that a note names, so that the note stays readable.
const maxSkipped = 64

// skip remembers fields of a wrapper for a note.
func (r *Reader) skip(names ...[]byte) {
	for _, name := range names {
		switch {
		case len(r.skipped) < maxSkipped:
			r.skipped = append(r.skipped, fmt.Sprintf("%.64q", name))
		case len(r.skipped) == maxSkipped:
			r.skipped = append(r.skipped, "and more")
		}
	}
}
