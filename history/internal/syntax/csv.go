package syntax

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// table is the state of a Reader of CSV. Reader.row holds the names of the columns, and then the
// cells of the current row.
type table struct {
	separator byte
	names     []int // ends of the names in Reader.row
	cells     []int // ends of the cells in Reader.row
}

// maxTitle is the number of lines in which the header is looked for.
const maxTitle = 20

// header returns the separator and the names of a line that names the fields of events, or 0.
func header(line []byte, isField func(name []byte) bool) (separator byte, names [][]byte) {
	if len(line) > headSize {
		return 0, nil
	}
	for _, separator := range []byte(",;\t|") {
		names, fields := bytes.Split(line, []byte{separator}), 0
		for i, name := range names {
			if names[i] = bytes.Trim(name, " \t\r\"'#\u00a0"+ByteOrderMark); isField(names[i]) {
				fields++
			}
		}
		if fields >= eventFields {
			return separator, names
		}
	}
	return 0, nil
}

func (r *Reader) readHeader() error {
	for n := range maxTitle {
		line, _, err := r.takeLine()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		separator, names := header(line, r.isField)
		if separator == 0 {
			continue
		}
		for _, name := range names {
			r.row = append(r.row, name...)
			r.names = append(r.names, len(r.row))
		}
		if r.separator = separator; n > 0 {
			r.Notes = append(r.Notes, fmt.Sprintf("the header is line %d; the lines above it are ignored", r.line))
		}
		return nil
	}
	return Error{1, 1, errors.New("expected a header that names the columns, such as time,process,type,f,key,value")}
}

func (r *Reader) nextRow() error {
	if r.separator == 0 {
		if err := r.readHeader(); err != nil {
			return err
		}
	}
	for {
		if bytes.HasPrefix(r.buf[r.next:], []byte(ByteOrderMark)) { // of a file that was appended
			r.next += len(ByteOrderMark)
		}
		r.begin()
		end, ended := r.split()
		if !ended {
			if err := r.more(); err == nil {
				continue
			} else if r.next == len(r.buf) || !errors.Is(err, io.EOF) {
				return err
			}
		}
		if end == failed {
			return r.At(errors.New("a cell has no closing quote"))
		}
		r.next = end
		switch first := r.names[len(r.names)-1]; {
		case len(r.row) == first || r.buf[r.start] == '#' && comment(r.buf[r.start:]):
			continue
		case len(r.row) == 2*first && bytes.Equal(r.row[:first], r.row[first:]):
			continue // the header of a file that was appended
		case !ended && len(r.cells) < len(r.names):
			return r.At(ErrCut)
		case len(r.cells) > len(r.names) && len(r.row) > r.cells[len(r.names)-1]:
			return r.At(fmt.Errorf("the row has %d cells, but the header has %d; put a value that contains %q in quotes", len(r.cells), len(r.names), r.separator))
		case !ended:
			r.noteLastLine()
		}
		return r.record()
	}
}

// split appends the cells of the next row to Reader.row, as in RFC 4180, but without the spaces
// around them. It returns the offset after the row, and whether a line break ends it.
func (r *Reader) split() (end int, ended bool) {
	s, i, separator := r.buf, r.next, r.separator
	r.row, r.cells = r.row[:r.names[len(r.names)-1]], r.cells[:0]
	for {
		for i < len(s) && s[i] == ' ' {
			i++
		}
		for quote := i; i < len(s) && s[i] == '"'; { // a second round follows a doubled quote
			n := bytes.IndexByte(s[i+1:], '"')
			if n < 0 {
				return failed, false
			}
			if i > quote {
				r.row = append(r.row, '"')
			}
			r.row = append(r.row, s[i+1:i+1+n]...)
			i += n + 2
		}
		from := i
		for i < len(s) && s[i] != separator && s[i] != '\n' {
			i++
		}
		to := i
		for to > from && jsonSpace[s[to-1]] {
			to--
		}
		r.row = append(r.row, s[from:to]...)
		if len(r.cells) <= headSize {
			r.cells = append(r.cells, len(r.row))
		}
		if i == len(s) {
			return i, false
		}
		if i++; s[i-1] == '\n' {
			return i, true
		}
	}
}

// record puts the row on the tape.
func (r *Reader) record() error {
	r.reset(r.row, true)
	r.open(Map)
	name, cell := 0, r.names[len(r.names)-1]
	n := min(len(r.cells), len(r.names))
	for i, end := range r.cells[:n] {
		r.addText(String, name, r.names[i])
		r.text = r.row[:end]
		if r.cell(cell); r.err != nil {
			return r.At(r.err)
		}
		name, cell = r.names[i], end
	}
	r.close(0, 2*n)
	return nil
}

// cell parses the rest of the text. What is neither JSON nor EDN is a string.
func (t *Tape) cell(i int) {
	s, at, values := t.text[i:], len(t.Nodes), t.values
	switch {
	case len(s) == 0:
		t.open(Null)
		return
	case startsNumber(s):
		digits := bytes.TrimLeft(s, "+-")
		if len(digits) > 1 && digits[0] == '0' && digits[1]-'0' <= 9 {
			break // a code such as 007
		}
		if end, ok := t.integer(i, ednDelimiter); ok && end == len(t.text) {
			return
		}
		if t.Nodes = t.Nodes[:at]; decimal(digits) {
			t.addText(Number, i, len(t.text))
			return
		}
	case s[0] == '[' || s[0] == '{' || s[0] == '(' || s[0] == '"' || s[0] == '#':
		for _, parse := range []func(i, depth int) int{t.json, t.edn} {
			if parse(i, 1) == len(t.text) && len(t.Nodes) > at || errors.Is(t.err, ErrValues) || errors.Is(t.err, errDepth) {
				return
			}
			t.Nodes, t.values, t.sets, t.err = t.Nodes[:at], values, 0, nil
		}
	case len(s) >= len("nil") && len(s) <= len("false") && strings.IndexByte("ntf", s[0]|0x20) >= 0:
		is := func(word string) bool { return len(word) == len(s) && strings.EqualFold(word, string(s)) }
		if k := slices.IndexFunc([]string{"true", "false", "null", "nil", "none"}, is); k >= 0 {
			t.open([...]Kind{True, False, Null, Null, Null}[k])
			return
		}
	}
	t.addText(String, i, len(t.text))
}

// decimal reports whether s is a number such as 12, 1.5 or 1.5E+18. Without a point or a sign, an
// exponent is more likely part of a hexadecimal id.
func decimal(s []byte) bool {
	digits := func() bool {
		n := len(s)
		for len(s) > 0 && s[0]-'0' <= 9 {
			s = s[1:]
		}
		return len(s) < n
	}
	ok, float := digits(), false
	if len(s) > 0 && s[0] == '.' {
		s, float = s[1:], true
		ok = ok && digits()
	}
	if len(s) > 1 && s[0]|0x20 == 'e' {
		if s = s[1:]; s[0] == '+' || s[0] == '-' {
			s, float = s[1:], true
		}
		ok = ok && float && digits()
	}
	return ok && len(s) == 0
}
