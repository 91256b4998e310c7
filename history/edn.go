package history

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// keyword is a keyword in EDN, such as :invoke, without its colon.
type keyword string

// maxSets is the maximum nesting depth of sets. It is limited because each level encodes its whole
// contents again for sorting.
const maxSets = 3

// ednReader parses the subset of EDN that histories use. EDN is Clojure's data format
// (github.com/edn-format/edn). It ignores tags, comments and values after #_.
type ednReader struct {
	in        *bufio.Reader
	line, col int
	prevCol   int
	depth     int
	sets      int // nesting depth of sets
	values    int // number of values in the event so far
}

func newEDN(r io.Reader) *ednReader { return &ednReader{in: bufio.NewReaderSize(r, 1<<16), line: 1} }

// posError is an error at a position in the file.
type posError struct {
	line, col int
	err       error
}

func (e posError) Error() string { return fmt.Sprintf("column %d: %v", e.col, e.err) }

func (e posError) Unwrap() error { return e.err }

func (p *ednReader) errorf(format string, args ...any) error {
	return posError{p.line, max(1, p.col), fmt.Errorf(format, args...)}
}

func (p *ednReader) next() (byte, error) {
	c, err := p.in.ReadByte()
	if err != nil {
		return 0, err
	}
	if c == '\n' {
		p.prevCol = p.col
		p.line++
		p.col = 0
	} else {
		p.col++
	}
	return c, nil
}

func (p *ednReader) back(c byte) {
	_ = p.in.UnreadByte() // UnreadByte cannot fail right after a byte was read
	if c == '\n' {
		p.line--
		p.col = p.prevCol
	} else {
		p.col--
	}
}

func ednSpace(c byte) bool { return c == ' ' || c == ',' || c == '\t' || c == '\n' || c == '\r' }

func ednDelimiter(c byte) bool { return ednSpace(c) || strings.IndexByte(`()[]{}";`, c) >= 0 }

// skip skips white space and comments, and returns the first byte after them. It returns io.EOF at
// the end of the input.
func (p *ednReader) skip() (byte, error) {
	for {
		c, err := p.next()
		switch {
		case err != nil:
			return 0, err
		case ednSpace(c):
		case c == ';':
			for err == nil && c != '\n' && c != '\r' {
				c, err = p.next()
			}
		default:
			return c, nil
		}
	}
}

var errClose = errors.New("closing bracket")

// value reads one value. It returns io.EOF at the end of the input.
func (p *ednReader) value() (any, error) {
	c, err := p.skip()
	if err != nil {
		return nil, err
	}
	if p.depth > maxDepth {
		return nil, p.errorf("the value is nested deeper than %d levels", maxDepth)
	}
	if p.values++; p.values > maxValues {
		return nil, p.errorf("%w", errValues)
	}
	switch c {
	case '(', '[':
		return p.list(map[byte]byte{'(': ')', '[': ']'}[c])
	case '{':
		return p.dict()
	case ')', ']', '}':
		p.back(c)
		return nil, errClose
	case '"':
		return p.str()
	case '\\':
		return p.char()
	case '#':
		return p.hash()
	}
	p.back(c)
	return p.atom()
}

// nextValue is like value, but returns a syntax error at the end of the input.
func (p *ednReader) nextValue() (any, error) {
	v, err := p.value()
	if errors.Is(err, io.EOF) {
		return nil, p.errorf("the file ends in the middle of a value")
	}
	return v, err
}

// form is like nextValue, but skips values after #_, and returns an error for a closing bracket.
func (p *ednReader) form() (any, error) {
	for {
		v, err := p.nextValue()
		switch {
		case errors.Is(err, errClose):
			return nil, p.errorf("expected a value, found a closing bracket")
		case err != nil || !isDiscarded(v):
			return v, err
		}
	}
}

func (p *ednReader) list(end byte) ([]any, error) {
	list := []any{}
	p.depth++
	defer func() { p.depth-- }()
	for {
		v, err := p.nextValue()
		switch {
		case errors.Is(err, errClose):
			c, _ := p.next()
			if c != end {
				return nil, p.errorf("expected %c, found %c", end, c)
			}
			return list, nil
		case err != nil:
			return nil, err
		case isDiscarded(v):
		default:
			list = append(list, v)
		}
	}
}

// discarded stands for a value after #_, which must be ignored.
type discarded struct{}

func isDiscarded(v any) bool { _, ok := v.(discarded); return ok }

// ednMap is a map that preserves key order. Keys can have any type, not only string.
type ednMap struct {
	keys   []any
	values []any
}

func (p *ednReader) dict() (*ednMap, error) {
	list, err := p.list('}')
	if err != nil {
		return nil, err
	}
	if len(list)%2 != 0 {
		return nil, p.errorf("the last key of a map has no value")
	}
	m := &ednMap{}
	for i := 0; i < len(list); i += 2 {
		m.keys, m.values = append(m.keys, list[i]), append(m.values, list[i+1])
	}
	return m, nil
}

func (p *ednReader) str() (string, error) {
	var b strings.Builder
	for {
		c, err := p.next()
		if err != nil {
			return "", p.errorf("the string has no closing quote")
		}
		switch c {
		case '"':
			if !utf8.ValidString(b.String()) {
				return "", p.errorf("the string is not UTF-8")
			}
			return b.String(), nil
		case '\\':
			if err := p.escape(&b); err != nil {
				return "", err
			}
		default:
			b.WriteByte(c)
		}
		if b.Len() > maxLine {
			return "", p.errorf("the string has more than %d bytes", maxLine)
		}
	}
}

func (p *ednReader) escape(b *strings.Builder) error {
	c, err := p.next()
	if err != nil {
		return p.errorf("the string has no closing quote")
	}
	plain := map[byte]byte{'n': '\n', 't': '\t', 'r': '\r', 'b': '\b', 'f': '\f', '\\': '\\', '"': '"', '/': '/'}
	if r, ok := plain[c]; ok {
		b.WriteByte(r)
		return nil
	}
	if c != 'u' {
		return p.errorf("unknown escape \\%c", c)
	}
	var hex [4]byte
	for i := range hex {
		if hex[i], err = p.next(); err != nil {
			return p.errorf("the string has no closing quote")
		}
	}
	n, err := strconv.ParseUint(string(hex[:]), 16, 16)
	if err != nil {
		return p.errorf("expected four hexadecimal digits after \\u, found %q", hex)
	}
	b.WriteRune(rune(n))
	return nil
}

func (p *ednReader) char() (any, error) {
	c, err := p.next()
	if err != nil {
		return nil, p.errorf("the file ends in the middle of a character")
	}
	text := []byte{c}
	for {
		c, err := p.next()
		if err != nil {
			break
		}
		if ednDelimiter(c) {
			p.back(c)
			break
		}
		if text = append(text, c); len(text) > utf8.UTFMax+len("newline") {
			return nil, p.errorf("unknown character \\%s…", text)
		}
	}
	names := map[string]string{"newline": "\n", "space": " ", "tab": "\t", "return": "\r"}
	if s, ok := names[string(text)]; ok {
		return s, nil
	}
	if utf8.RuneCount(text) != 1 || !utf8.Valid(text) {
		return nil, p.errorf("unknown character \\%s", text)
	}
	return string(text), nil
}

// hash reads what follows a #: a set, a value to ignore, or a value with a tag.
func (p *ednReader) hash() (any, error) {
	c, err := p.next()
	if err != nil {
		return nil, p.errorf("the file ends after #")
	}
	p.depth++
	defer func() { p.depth-- }()
	switch c {
	case '{':
		if p.sets++; p.sets > maxSets {
			return nil, p.errorf("sets are nested deeper than %d levels", maxSets)
		}
		defer func() { p.sets-- }()
		list, err := p.list('}')
		if err != nil {
			return nil, err
		}
		return sorted(list), nil
	case '_':
		if _, err := p.form(); err != nil {
			return nil, err
		}
		return discarded{}, nil
	}
	p.back(c)
	if _, err := p.form(); err != nil { // ignore the tag
		return nil, err
	}
	return p.form()
}

// sorted sorts the elements of a set, so that equal sets become equal arrays. Integers come first,
// then all others in the order of their text.
func sorted(set []any) []any {
	type element struct {
		value any
		n     int64
		text  string
	}
	list := make([]element, len(set))
	for i, v := range set {
		n, ok := v.(int64)
		list[i] = element{v, n, ""}
		if !ok {
			text, _ := appendValue(nil, plain(v), 0) // plain returns only types that appendValue accepts
			list[i].text = string(text)
		}
	}
	slices.SortFunc(list, func(a, b element) int { return cmp.Or(cmp.Compare(a.text, b.text), cmp.Compare(a.n, b.n)) })
	for i, e := range list {
		set[i] = e.value
	}
	return set
}

func (p *ednReader) atom() (any, error) {
	var text []byte
	for {
		c, err := p.next()
		if err != nil {
			break
		}
		if ednDelimiter(c) {
			p.back(c)
			break
		}
		if text = append(text, c); len(text) > 1<<12 {
			return nil, p.errorf("the word has more than %d bytes", 1<<12)
		}
	}
	s := string(text)
	if !utf8.ValidString(s) {
		return nil, p.errorf("the word is not UTF-8")
	}
	switch s {
	case "nil":
		return nil, nil //nolint:nilnil // EDN's nil is nil in Go
	case "true":
		return true, nil
	case "false":
		return false, nil
	}
	if k, ok := strings.CutPrefix(s, ":"); ok {
		if k == "" {
			return nil, p.errorf("expected a name after the colon")
		}
		return keyword(k), nil
	}
	if v, ok := ednNumber(s); ok {
		return v, nil
	}
	if s == "" || s[0] >= '0' && s[0] <= '9' {
		return nil, p.errorf("malformed number %q", s)
	}
	return s, nil // a symbol
}

func ednNumber(s string) (any, bool) {
	digits := strings.TrimPrefix(strings.TrimPrefix(s, "-"), "+")
	if digits == "" || digits[0] < '0' || digits[0] > '9' {
		return nil, false
	}
	s = strings.TrimPrefix(s, "+")
	if n, err := strconv.ParseInt(strings.TrimSuffix(s, "N"), 10, 64); err == nil {
		return n, true
	}
	if whole := strings.TrimSuffix(s, "N"); strings.Trim(strings.TrimPrefix(whole, "-"), "0123456789") == "" {
		return json.Number(whole), true // see decoder.number
	}
	f, err := strconv.ParseFloat(strings.TrimSuffix(s, "M"), 64)
	if err != nil || strings.ContainsAny(s, "xXpP_") {
		return nil, false
	}
	return f, true
}

// plain converts EDN values to the types of JSON. Keywords become strings: ":ok" for a value, and
// "ok" for the key of a map.
func plain(v any) any {
	switch v := v.(type) {
	case keyword:
		return ":" + string(v)
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = plain(e)
		}
		return out
	case *ednMap:
		out := make(map[string]any, len(v.keys))
		for i, k := range v.keys {
			out[ednKey(k)] = plain(v.values[i])
		}
		return out
	}
	return v
}

func ednKey(k any) string {
	if k, ok := k.(keyword); ok {
		return string(k)
	}
	return fmt.Sprint(plain(k))
}
