// Package syntax turns the bytes of a history into records. It decompresses and decodes the text,
// and parses JSON, EDN, CSV and Jepsen's logs into one form, the Tape. It does not know what the
// fields of a record mean.
package syntax

import (
	"errors"
	"fmt"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// Kind is the type of a Node.
type Kind uint8

// The kinds of nodes. Those from List on contain other nodes.
const (
	Null Kind = iota
	False
	True
	Int     // an integer of up to 18 digits
	Number  // any other number, as text; see ParseNumber
	String  // also a symbol or a character
	Keyword // its text includes the colon
	List
	Set
	Map // keys and values alternate
)

// Node is one value. The elements of a list, set or map follow it on the tape.
type Node struct {
	Kind    Kind
	escaped bool  // the text is in Tape.unescaped
	size    int32 // length of the text, or index of the node after the last element
	// N is the value of an Int, or the number of elements. For text, it is the offset.
	N int64
}

// Tape is a parsed record, which is Nodes[0]. It refers to the buffer of its Reader, so parsing
// allocates nothing, and a field that is not needed costs little.
type Tape struct {
	Nodes []Node

	text      []byte
	whole     bool // nothing follows text
	unescaped []byte
	values    int // counted toward MaxValues
	sets      int // depth of sets
	err       error
	errAt     int // offset in text
}

// Text returns the text of a Number, String or Keyword. It need not be UTF-8.
func (t *Tape) Text(i int) []byte {
	n := &t.Nodes[i]
	if n.escaped {
		return t.unescaped[n.N : n.N+int64(n.size)]
	}
	return t.text[n.N : n.N+int64(n.size)]
}

// IsText reports whether node i is a String or a Keyword.
func (t *Tape) IsText(i int) bool { return t.Nodes[i].Kind-String <= Keyword-String }

// Name returns the text of a String or Keyword without a leading colon, and nil for other nodes.
func (t *Tape) Name(i int) []byte {
	if !t.IsText(i) {
		return nil
	}
	s := t.Text(i)
	if len(s) > 0 && s[0] == ':' {
		return s[1:]
	}
	return s
}

// After returns the index of the node that follows node i and its elements.
func (t *Tape) After(i int) int {
	if n := &t.Nodes[i]; n.Kind >= List {
		return int(n.size)
	}
	return i + 1
}

func (t *Tape) reset(text []byte, whole bool) {
	t.Nodes, t.unescaped = t.Nodes[:0], t.unescaped[:0]
	t.text, t.whole, t.values, t.sets, t.err = text, whole, 0, 0, nil
}

// The parsers take the offset of a value in text. They return the offset after it, or failed.
const failed = -1

// errShort means that the text ends in the middle of a value.
var errShort = errors.New("the file ends in the middle of a value")

func (t *Tape) fail(at int, err error) int {
	t.err, t.errAt = err, at
	return failed
}

func (t *Tape) short() int { return t.fail(len(t.text), errShort) }

// expected fails at offset i, where the text has something else than what.
func (t *Tape) expected(i int, what string) int {
	if i >= len(t.text) {
		return t.short()
	}
	return t.fail(i, fmt.Errorf("expected %s, found %s", what, Excerpt(t.text[i:])))
}

// Excerpt quotes the beginning of text, for errors.
func Excerpt(text []byte) string { return strconv.Quote(string(text[:min(len(text), 16)])) }

func (t *Tape) addText(k Kind, from, to int) int {
	t.Nodes = append(t.Nodes, Node{Kind: k, size: int32(to - from), N: int64(from)}) //nolint:gosec // at most MaxRecord
	return to
}

// open starts a list, set or map, and returns its index.
func (t *Tape) open(k Kind) int {
	t.Nodes = append(t.Nodes, Node{Kind: k})
	return len(t.Nodes) - 1
}

func (t *Tape) close(at, elements int) {
	t.Nodes[at].size, t.Nodes[at].N = int32(len(t.Nodes)), int64(elements) //nolint:gosec // limited by MaxValues
}

// maxDigits is the length up to which every number fits into an Int.
const maxDigits = 18

// integer parses an Int at offset i, if a delimiter follows it.
func (t *Tape) integer(i int, delimiter *[256]bool) (next int, ok bool) {
	s, sign := t.text, int64(1)
	if s[i] == '-' {
		i, sign = i+1, -1
	}
	from, n := i, int64(0)
	for ; i < len(s) && s[i]-'0' <= 9; i++ {
		n = n*10 + int64(s[i]-'0')
	}
	if i == from || i-from > maxDigits || i < len(s) && !delimiter[s[i]] {
		return 0, false
	}
	t.Nodes = append(t.Nodes, Node{Kind: Int, N: sign * n})
	return i, true
}

// quoted parses a string that begins with the quote at offset i.
func (t *Tape) quoted(i int) int {
	s, quote := t.text, t.text[i]
	for j := i + 1; j < len(s); j++ {
		if c := s[j]; c == quote {
			return t.addText(String, i+1, j) + 1
		} else if c == '\\' {
			return t.unescape(i+1, quote)
		}
	}
	return t.short()
}

func (t *Tape) unescape(i int, quote byte) int {
	s, from := t.text, len(t.unescaped)
	for i < len(s) {
		switch c := s[i]; c {
		case quote:
			t.Nodes = append(t.Nodes, Node{String, true, int32(len(t.unescaped) - from), int64(from)}) //nolint:gosec // at most 2 × MaxRecord
			return i + 1
		case '\\':
			if i = t.escape(i + 1); i == failed {
				return failed
			}
		default:
			t.unescaped = append(t.unescaped, c)
			i++
		}
	}
	return t.short()
}

// escape decodes what follows a backslash.
func (t *Tape) escape(i int) int {
	if i == len(t.text) {
		return t.short()
	}
	c := t.text[i]
	switch c {
	case 'n':
		c = '\n'
	case 't':
		c = '\t'
	case 'r':
		c = '\r'
	case 'b':
		c = '\b'
	case 'f':
		c = '\f'
	case '\\', '"', '/', '\'':
	case 'u':
		return t.unicode(i + 1)
	default:
		return t.fail(i, fmt.Errorf("unknown escape \\%c", c))
	}
	t.unescaped = append(t.unescaped, c)
	return i + 1
}

// unicode decodes the digits after \u. An unpaired surrogate becomes U+FFFD and its digits, so that
// different strings stay different.
func (t *Tape) unicode(i int) int {
	s := t.text
	if i+4 > len(s) {
		return t.short()
	}
	r, ok := hex4(s[i:])
	if !ok {
		return t.expected(i, `four hexadecimal digits after \u`)
	}
	if i += 4; !utf16.IsSurrogate(r) {
		t.unescaped = utf8.AppendRune(t.unescaped, r)
		return i
	}
	if i+6 <= len(s) && s[i] == '\\' && s[i+1] == 'u' {
		if low, ok := hex4(s[i+2:]); ok && utf16.DecodeRune(r, low) != utf8.RuneError {
			t.unescaped = utf8.AppendRune(t.unescaped, utf16.DecodeRune(r, low))
			return i + 6
		}
	}
	t.unescaped = fmt.Appendf(t.unescaped, "%c%04x", utf8.RuneError, r)
	return i
}

func hex4(s []byte) (rune, bool) {
	n, err := strconv.ParseUint(string(s[:4]), 16, 16)
	return rune(n), err == nil //nolint:gosec // 16 bits
}

// word returns the end of the word at offset i. It fails if more of the word may follow.
func (t *Tape) word(i int, delimiter *[256]bool) int {
	s := t.text
	for ; i < len(s); i++ {
		if delimiter[s[i]] {
			return i
		}
	}
	if !t.whole {
		return t.short()
	}
	return i
}

func byteSet(s string) *[256]bool {
	var set [256]bool
	for i := range len(s) {
		set[s[i]] = true
	}
	return &set
}

//nolint:gochecknoglobals // constant
var (
	jsonSpace     = byteSet(" \t\r\n")
	jsonDelimiter = byteSet(" \t\r\n,:[]{}()\"'")
	ednSpace      = byteSet(" \t\r\n,")
	ednDelimiter  = byteSet(" \t\r\n,()[]{}\";")
)

// Delimits reports whether c ends a word of EDN.
func Delimits(c byte) bool { return ednDelimiter[c] }

func startsNumber(s []byte) bool {
	if len(s) > 1 && (s[0] == '-' || s[0] == '+') {
		s = s[1:]
	}
	return len(s) > 0 && s[0]-'0' <= 9
}
