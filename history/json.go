package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"sort"
	"strconv"
	"strings"
)

// jsonOps reads operations as JSON objects, either one after another or in an array.
func jsonOps(r io.Reader) iter.Seq2[loose, error] {
	return func(yield func(loose, error) bool) {
		lines := &lineCounter{r: r}
		d := json.NewDecoder(lines)
		array := false
		for first := true; ; first = false {
			if first {
				if t, err := firstToken(d, lines); err != nil {
					yield(loose{}, lines.at(d.InputOffset(), err))
					return
				} else if array = t; t {
					continue
				}
			}
			if array && !d.More() {
				if _, err := d.Token(); err != nil { // the closing bracket is missing
					yield(loose{}, errCut)
				} else if _, err := d.Token(); !errors.Is(err, io.EOF) {
					yield(loose{}, lines.at(d.InputOffset(), errors.New("the file continues after the array of operations")))
				}
				return
			}
			lines.limit = lines.read + 2*maxLine
			lines.forget(d.InputOffset())
			var text json.RawMessage
			err := d.Decode(&text)
			if err == nil && bytes.Count(text, []byte(","))+bytes.Count(text, []byte("["))+objectValues*bytes.Count(text, []byte("{")) > maxValues {
				err = errValues
			}
			var m map[string]any
			if err == nil {
				err = unmarshal(text, &m)
			}
			if err != nil {
				if !errors.Is(err, io.EOF) || array {
					yield(loose{}, lines.at(d.InputOffset(), err))
				}
				return
			}
			at := lines.position(d.InputOffset() - 1) // the end of the object
			e := loose{line: at.line, col: at.col}
			if err = e.json(m); err != nil {
				err = posError{at.line, at.col, err}
			}
			if !yield(e, err) || err != nil {
				return
			}
		}
	}
}

// unmarshal decodes a JSON object. Numbers become json.Number, so they are not rounded.
func unmarshal(text []byte, m *map[string]any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d.Decode(m)
}

// firstToken reads the opening bracket if the input is an array.
func firstToken(d *json.Decoder, lines *lineCounter) (array bool, err error) {
	c, err := lines.first()
	if err != nil || c != '[' {
		return false, err
	}
	_, err = d.Token()
	return true, err
}

func (e *loose) json(m map[string]any) error {
	for k, v := range m {
		w, err := jsonPlain(v, 0)
		if err != nil {
			return err
		}
		m[k] = w
		if s, ok := w.(string); ok && (k == "type" || k == "f" || k == "process") {
			m[k] = strings.TrimPrefix(s, ":")
		}
	}
	return e.fields(m)
}

func jsonPlain(v any, depth int) (any, error) {
	if depth > maxDepth {
		return nil, fmt.Errorf("the value is nested deeper than %d levels", maxDepth)
	}
	var err error
	switch v := v.(type) {
	case json.Number:
		if n, err := strconv.ParseInt(string(v), 10, 64); err == nil {
			return n, nil
		}
		if !strings.ContainsAny(string(v), ".eE") {
			return v, nil // see decoder.number
		}
		f, err := v.Float64()
		return number(f), err
	case []any:
		for i := range v {
			if v[i], err = jsonPlain(v[i], depth+1); err != nil {
				return nil, err
			}
		}
	case map[string]any:
		for k := range v {
			if v[k], err = jsonPlain(v[k], depth+1); err != nil {
				return nil, err
			}
		}
	}
	return v, nil
}

// lineCounter remembers where each line starts, so that errors can name line and column.
type lineCounter struct {
	r      io.Reader
	read   int64
	limit  int64 // if not 0, reading more bytes is an error
	peeked []byte
	// starts contains the offsets of the latest lines. dropped is the number of lines before them.
	starts  []int64
	dropped int
}

// maxStarts limits the line offsets kept in memory, and thus how many lines one operation may span.
const maxStarts = 1 << 20

// forget discards the line starts before offset, once enough have accumulated.
func (l *lineCounter) forget(offset int64) {
	if len(l.starts) < maxStarts/2 {
		return
	}
	n := sort.Search(len(l.starts), func(i int) bool { return l.starts[i] > offset }) - 1
	if n > 0 {
		l.starts = append(l.starts[:0], l.starts[n:]...)
		l.dropped += n
	}
}

func (l *lineCounter) Read(b []byte) (int, error) {
	var n int
	var err error
	if l.limit > 0 && l.read > l.limit {
		return 0, fmt.Errorf("the operation has more than %d bytes", maxLine)
	}
	if len(l.starts) > maxStarts {
		return 0, fmt.Errorf("the next %d lines contain no complete operation", maxStarts)
	}
	if len(l.peeked) > 0 {
		n = copy(b, l.peeked)
		l.peeked = l.peeked[n:]
	} else {
		n, err = l.r.Read(b)
	}
	for i, c := range b[:n] {
		if c == '\n' {
			l.starts = append(l.starts, l.read+int64(i)+1)
		}
	}
	l.read += int64(n)
	return n, err
}

// first returns the first non-space byte without consuming it.
func (l *lineCounter) first() (byte, error) {
	var one [1]byte
	for {
		n, err := l.r.Read(one[:])
		if n == 1 {
			l.peeked = append(l.peeked, one[0])
			if !ednSpace(one[0]) || one[0] == ',' {
				return one[0], nil
			}
			if len(l.peeked) > 1<<16 {
				return 0, errors.New("the file contains only white space")
			}
		}
		if err != nil {
			return 0, nil //nolint:nilerr // the decoder will return the same error
		}
	}
}

func (l *lineCounter) position(offset int64) posError {
	line, start := sort.Search(len(l.starts), func(i int) bool { return l.starts[i] > offset }), int64(0)
	if line > 0 {
		start = l.starts[line-1]
	}
	return posError{line: l.dropped + line + 1, col: int(offset-start) + 1}
}

func (l *lineCounter) at(offset int64, err error) error {
	p := l.position(offset)
	p.err = err
	return p
}
