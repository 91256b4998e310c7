package syntax

import (
	"bytes"
	"encoding/json"
	"errors"
)

// ParseJSON replaces the nodes with the value that text begins with, and returns its length. It
// accepts only standard JSON. An error is an Error in line 1.
func (t *Tape) ParseJSON(text []byte) (int, error) {
	t.reset(text, true)
	end := t.json(t.space(0), 0)
	if end == failed {
		return 0, Error{1, t.errAt + 1, t.err}
	}
	if json.Valid(text[:end]) {
		return end, nil
	}
	err := json.Unmarshal(text[:end], new(any))
	if at, ok := errors.AsType[*json.SyntaxError](err); ok {
		err = Error{1, int(at.Offset), err}
	}
	return 0, err
}

// json parses the JSON value at offset i. It also accepts a comma after the last element, and what
// Python prints: single quotes, tuples, None, True, False, Infinity and NaN.
func (t *Tape) json(i, depth int) int {
	if i >= len(t.text) {
		return t.short()
	}
	if t.values++; t.values > MaxValues {
		return t.fail(i, ErrValues)
	}
	switch c := t.text[i]; {
	case c == '"' || c == '\'':
		return t.quoted(i)
	case c-'0' <= 9 || c == '-':
		if next, ok := t.integer(i, jsonDelimiter); ok {
			return next
		}
	case c != '[' && c != '{' && c != '(':
	case depth > MaxDepth:
		return t.fail(i, errDepth)
	case c == '{':
		return t.object(i+1, depth+1)
	default:
		return t.array(i+1, depth+1, closing(c))
	}
	return t.jsonWord(i)
}

func closing(c byte) byte {
	if c == '(' {
		return ')'
	}
	return c + 2 // ] or }
}

func (t *Tape) jsonWord(i int) int {
	end := t.word(i, jsonDelimiter)
	if end == failed {
		return failed
	}
	switch w := t.text[i:end]; string(w) {
	case "null", "None":
		t.open(Null)
	case "true", "True":
		t.open(True)
	case "false", "False":
		t.open(False)
	case "Infinity", "-Infinity", "NaN":
		t.addText(Number, i, end)
	default:
		if !startsNumber(w) {
			return t.expected(i, "a value")
		}
		t.addText(Number, i, end)
	}
	return end
}

func (t *Tape) space(i int) int {
	for s := t.text; i < len(s) && jsonSpace[s[i]]; {
		i++
	}
	return i
}

func (t *Tape) array(i, depth int, end byte) int {
	at, s := t.open(List), t.text
	previous := i // the end of the previous element
	for n := 0; ; {
		if i = t.space(i); i < len(s) && s[i] == end {
			t.close(at, n)
			return i + 1
		}
		separator := s[previous:i]
		if i = t.json(i, depth); i == failed {
			return failed
		}
		n++
		if n > 1 && t.Nodes[len(t.Nodes)-1].Kind == Int {
			before := len(t.Nodes)
			i = t.integers(i, separator)
			n += len(t.Nodes) - before
		}
		previous = i
		if i = t.space(i); i < len(s) && s[i] == ',' {
			i++
		} else if i == len(s) || s[i] != end {
			return t.expected(i, "a comma or "+string(end))
		}
	}
}

// integers parses the further elements of an array, as long as each is a natural number after the given separator.
// Long lists of these make up most of a history of transactions, and their indentation most of its bytes.
func (t *Tape) integers(i int, separator []byte) int {
	s, room := t.text, MaxValues-t.values
	nodes := t.Nodes
	for len(nodes)-len(t.Nodes) < room && bytes.HasPrefix(s[i:], separator) {
		from := i + len(separator)
		to, n := from, int64(0)
		for ; to < len(s) && s[to]-'0' <= 9; to++ {
			n = n*10 + int64(s[to]-'0')
		}
		if to == from || to-from > maxDigits || to == len(s) || !jsonDelimiter[s[to]] {
			break
		}
		nodes, i = append(nodes, Node{Kind: Int, N: n}), to
	}
	t.values += len(nodes) - len(t.Nodes)
	t.Nodes = nodes
	return i
}

func (t *Tape) object(i, depth int) int {
	at, s := t.open(Map), t.text
	t.values += ObjectValues
	for n := 0; ; {
		if i = t.space(i); i < len(s) && s[i] == '}' {
			t.close(at, n)
			return i + 1
		}
		if i = t.jsonKey(i); i == failed {
			return failed
		}
		if i = t.json(i, depth); i == failed {
			return failed
		}
		n += 2
		if i = t.space(i); i < len(s) && s[i] == ',' {
			i++
		} else if i == len(s) || s[i] != '}' {
			return t.expected(i, "a comma or }")
		}
	}
}

// jsonKey parses a name and its colon, and returns the offset of the value.
func (t *Tape) jsonKey(i int) int {
	s := t.text
	switch {
	case i < len(s) && (s[i] == '"' || s[i] == '\''):
		i = t.quoted(i)
	case i < len(s) && s[i]-'0' <= 9:
		i = t.json(i, 0)
	default:
		return t.expected(i, "a name in quotes")
	}
	if i == failed {
		return failed
	}
	if i = t.space(i); i == len(s) || s[i] != ':' {
		return t.expected(i, "a colon")
	}
	return t.space(i + 1)
}
