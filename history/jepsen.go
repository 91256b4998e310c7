package history

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// ednOps reads operations in EDN: maps, either one after another or in a vector.
func ednOps(r io.Reader) iter.Seq2[loose, error] {
	return func(yield func(loose, error) bool) {
		p := newEDN(r)
		depth := 0           // number of open vectors
		one := func() bool { // reads one value, or enters a vector
			c, err := p.skip()
			if err != nil {
				if !errors.Is(err, io.EOF) {
					yield(loose{line: p.line}, err)
				} else if depth > 0 {
					yield(loose{}, errCut)
				}
				return false
			}
			line, col := p.line, p.col
			switch c {
			case '[', '(':
				depth++
				return true
			case ']', ')':
				depth--
				return true
			}
			p.back(c)
			p.values = 0
			v, err := p.nextValue()
			if err == nil && isDiscarded(v) {
				return true
			}
			e := loose{line: line, col: col}
			if errors.Is(err, errClose) {
				err = p.errorf("the closing bracket has no opening bracket")
			}
			if err == nil {
				err = e.edn(v)
			}
			if err != nil {
				if _, ok := errors.AsType[posError](err); !ok {
					err = posError{line, col, err}
				}
			}
			return yield(e, err) && err == nil
		}
		for one() {
		}
	}
}

func (e *loose) edn(v any) error {
	m, ok := v.(*ednMap)
	if !ok {
		return fmt.Errorf("expected an operation like {:process 0, :type :invoke, :f :read, :value nil}, found %v", plain(v))
	}
	fields := map[string]any{}
	for i, k := range m.keys {
		v := plain(m.values[i])
		if w, ok := m.values[i].(keyword); ok && (ednKey(k) == "type" || ednKey(k) == "f" || ednKey(k) == "process") {
			v = string(w)
		}
		fields[ednKey(k)] = v
	}
	return e.fields(fields)
}

// fields sets the fields of the event from a map. It ignores unknown entries.
func (e *loose) fields(m map[string]any) error {
	switch p := m["process"].(type) {
	case int64:
		if p < -1 || p > math.MaxInt32 {
			return fmt.Errorf("process %d is out of range", p)
		}
		e.op.Process = Process(p)
	case string:
		if e.op.Process = Nemesis; p != "nemesis" {
			return fmt.Errorf("the process must be a number or nemesis; found %q", p)
		}
	default:
		return errors.New("the field \"process\" is missing")
	}
	t, _ := m["type"].(string)
	var err error
	if e.op.Type, err = parseType(t); err != nil {
		return err
	}
	var named bool
	if e.op.F, named = m["f"].(string); !named {
		if _, err := MopsOf(m["value"]); err != nil {
			return errors.New("the field \"f\" is missing")
		}
		e.op.F = "txn" // histories for Elle omit the field f
	}
	e.key, e.op.Value = m["key"], m["value"]
	if n, ok := m["time"].(int64); ok && n >= 0 {
		e.op.Time, e.timed = time.Duration(n), true
	}
	if o, ok := m["observed"]; ok {
		e.op.Observed = &Seen{o}
	}
	if s, ok := m["server"].(string); ok {
		e.op.Server = s
	}
	if s, ok := m["node"].(string); ok {
		e.op.Node = s
	}
	if v, ok := m["error"]; ok && v != nil {
		e.op.Error = fmt.Sprint(v)
	}
	if n, ok := m["version"].(int64); ok {
		e.op.Version = n
	}
	return nil
}

// logOps reads operations from the text log that Jepsen writes. It ignores all other lines.
func logOps(r io.Reader) iter.Seq2[loose, error] {
	return func(yield func(loose, error) bool) {
		in := bufio.NewReaderSize(r, 1<<16)
		var long []byte
		for n := 1; ; n++ {
			line, err := readLine(in, &long)
			if err != nil && !errors.Is(err, io.EOF) {
				yield(loose{line: n}, err)
				return
			}
			if err != nil && len(strings.TrimSpace(string(line))) > 0 {
				yield(loose{}, errCut) // the value in the last line may be incomplete
				return
			}
			e := loose{line: n, col: 1}
			if ok, bad := e.log(string(line)); bad != nil {
				yield(e, posError{n, 1, bad})
				return
			} else if ok && !yield(e, nil) {
				return
			}
			if err != nil {
				return
			}
		}
	}
}

// log reads a line such as "INFO  jepsen.util - 4  :invoke  :cas  [1 3]". It returns false if the
// line is not an operation.
func (e *loose) log(line string) (bool, error) {
	if !utf8.ValidString(line) {
		return false, errors.New("the line is not valid UTF-8")
	}
	_, rest, ok := strings.Cut(line, " - ")
	if !ok {
		return false, nil
	}
	if _, next, _ := strings.Cut(rest, "\r"); strings.Contains(next, " - ") {
		return false, errors.New("a carriage return separates two messages; end each line with a line feed")
	}
	words := strings.Fields(rest)
	if len(words) < 3 || !strings.HasPrefix(words[1], ":") || !strings.HasPrefix(words[2], ":") {
		return false, nil
	}
	t, err := parseType(words[1][1:])
	if err != nil {
		return false, nil //nolint:nilerr // not an operation
	}
	e.op.Type, e.op.F, e.op.Process = t, words[2][1:], Nemesis
	if words[0] != ":nemesis" {
		p, err := strconv.Atoi(words[0])
		if err != nil || p < 0 || p > math.MaxInt32 {
			return false, fmt.Errorf("expected a process before :%v, found %q", t, words[0])
		}
		e.op.Process = Process(p)
	}
	if len(words) == 3 {
		return true, nil
	}
	_, text, _ := strings.Cut(rest, words[1])
	_, text, _ = strings.Cut(text, words[2])
	p := newEDN(strings.NewReader(text))
	v, err := p.value()
	if err != nil || isDiscarded(v) {
		if e.op.Process == Nemesis {
			return true, nil // nemesis events may contain free-form text
		}
		return false, fmt.Errorf("expected a value after :%s, found %q", e.op.F, strings.Join(words[3:], " "))
	}
	if k, ok := v.(keyword); ok && t != Invoke && t != OK {
		e.op.Error = string(k) // an error such as :timed-out
		return true, nil
	}
	e.op.Value = plain(v)
	if t == Fail || t == Info { // an error may follow the value
		rest, _ := io.ReadAll(p.in) // reading from a string cannot fail
		e.op.Error = strings.TrimPrefix(strings.TrimSpace(string(rest)), ":")
	}
	return true, nil
}
