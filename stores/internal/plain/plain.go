// Package plain reads and writes simple JSON several times as fast as encoding/json. Simulated runs
// would otherwise spend much of their time on it. For anything that is not plain, callers use
// encoding/json, with the same result.
package plain

import (
	"bytes"
	"strconv"
)

// Value returns the length of the plain value at the beginning of b, or 0 if there is none. Plain
// values are null, natural numbers, strings of ASCII characters that need no escapes, and lists and
// objects of plain values that are neither empty nor nested deeply. They contain no white space,
// except in strings.
func Value(b []byte) int { return value(b, 0) }

// deepest is how deeply plain values can be nested.
const deepest = 3

func value(b []byte, depth int) int {
	switch {
	case len(b) == 0 || depth > deepest:
		return 0
	case b[0] == '"':
		return text(b)
	case b[0] == '[':
		return elements(b, ']', depth)
	case b[0] == '{':
		return elements(b, '}', depth)
	case bytes.HasPrefix(b, []byte("null")):
		return len("null")
	}
	return number(b)
}

// Is reports whether b is exactly one plain value.
func Is(b []byte) bool { return len(b) > 0 && Value(b) == len(b) }

func number(b []byte) int {
	n := 0
	for n < len(b) && b[n] >= '0' && b[n] <= '9' {
		n++
	}
	if n > 1 && b[0] == '0' {
		return 0
	}
	return n
}

func text(b []byte) int {
	for i, c := range b[1:] {
		switch {
		case c == '"':
			return i + 2
		case c < ' ' || c > '~' || c == '\\' || c == '<' || c == '>' || c == '&':
			return 0
		}
	}
	return 0
}

// elements returns the length of a list or an object, which ends with the given character.
func elements(b []byte, end byte, depth int) int {
	for i := 1; ; i++ {
		if end == '}' {
			n := value(b[i:], deepest)
			if n == 0 || b[i] != '"' || i+n == len(b) || b[i+n] != ':' {
				return 0
			}
			i += n + 1
		}
		n := value(b[i:], depth+1)
		if i += n; n == 0 || i == len(b) || b[i] != ',' && b[i] != end {
			return 0
		}
		if b[i] == end {
			return i + 1
		}
	}
}

// Object reads the object at the beginning of b, such as {"key":"k3","value":12}. It calls set for
// each field. The name includes the quotation marks. Object returns what follows the object. ok is
// false if the object is not plain, or if set returned false.
func Object(b []byte, set func(name, value []byte) bool) (rest []byte, ok bool) {
	if len(b) == 0 || b[0] != '{' {
		return nil, false
	}
	for {
		name, value, _ := bytes.Cut(b[1:], []byte(":")) // b begins with the brace or a comma
		n := Value(value)
		if n == 0 || n == len(value) || !set(name, value[:n]) {
			return nil, false
		}
		if b = value[n:]; b[0] == '}' {
			return b[1:], true
		}
		if b[0] != ',' {
			return nil, false
		}
	}
}

// Text sets *s to a string that Value has found. It returns false if v is no string.
func Text(v []byte, s *string) bool {
	if v[0] != '"' {
		return false
	}
	*s = string(v[1 : len(v)-1])
	return true
}

// Number sets *n to a number that Value has found. It returns false if v is no int64.
func Number(v []byte, n *int64) bool {
	var err error
	*n, err = strconv.ParseInt(string(v), 10, 64)
	return err == nil
}
