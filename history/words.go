package history

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// Most strings and numbers of a history are short, so the decoder looks at eight bytes at once.

// each has a 1 in each byte.
const each = 0x0101010101010101

// leadingDigits returns the number with which eight bytes begin, and its length.
func leadingDigits(b uint64) (n int64, digits int) {
	b ^= '0' * each
	digits = bits.TrailingZeros64((b+6*each|b)&(0xf0*each)) / 8
	b <<= 64 - 8*digits
	b = (b*10 + b>>8) & 0x00ff00ff00ff00ff
	b = (b*100 + b>>16) & 0x0000ffff0000ffff
	return int64((b*10_000 + b>>32) & 0xffffffff), digits
}

// beforeQuote returns the bytes before the first quote in eight bytes, and their number.
func beforeQuote(b uint64) (word uint64, n int) {
	x := b ^ '"'*each
	n = bits.TrailingZeros64((x-each)&^x&(0x80*each)) / 8
	return b & (1<<(8*n) - 1), n
}

// readString reads a JSON string. It reuses short strings that it has read before.
func (d *decoder) readString(s *string) bool {
	text := d.b[d.i:]
	if len(text) == 0 || text[0] != '"' {
		return false
	}
	if len(text) <= 8 {
		return d.longString(text, s)
	}
	word, n := beforeQuote(binary.LittleEndian.Uint64(text[1:]))
	if n == 8 {
		return d.longString(text, s)
	}
	seen := &d.short[word*0x9e3779b97f4a7c15>>56]
	if seen.word == word && len(seen.s) == n {
		*s, d.i = seen.s, d.i+n+2
		return true
	}
	ok := d.longString(text, s)
	if ok && !needsEscape(text[1:n+1]) {
		seen.word, seen.s = word, *s
	}
	return ok
}

func (d *decoder) longString(text []byte, s *string) bool {
	n := bytes.IndexByte(text[1:], '"')
	if n < 0 {
		return false
	}
	inner := text[1 : n+1]
	if seen := d.strings[syntax.SlotOf(inner)]; seen == string(inner) {
		*s, d.i = seen, d.i+n+2
		return true
	}
	length := n + 2
	var err error
	if needsEscape(inner) {
		if length, err = d.tape.ParseJSON(text); err != nil {
			return false
		}
		inner = d.tape.Text(0)
	}
	if *s, err = d.text(inner); err != nil {
		return false
	}
	d.i += length
	return true
}

// Every integer with up to maxDigits digits fits into a Value.
const maxDigits = 18

// int reads an integer with up to maxDigits digits. If it finds anything else, it returns false and
// reads nothing.
func (d *decoder) int() (n int64, ok bool) {
	text := d.b[d.i:]
	neg := len(text) > 0 && text[0] == '-'
	if neg {
		text = text[1:]
	}
	digits := 0
	if len(text) >= 8 {
		n, digits = leadingDigits(binary.LittleEndian.Uint64(text))
	}
	for digits < len(text) && text[digits]-'0' <= 9 {
		n = n*10 + int64(text[digits]-'0')
		digits++
	}
	if digits == 0 || digits > maxDigits || text[0] == '0' && digits > 1 || digits < len(text) && notInteger(text[digits]) {
		return 0, false
	}
	d.i = len(d.b) - len(text) + digits
	if neg {
		n = -n
	}
	return n, true
}

// notInteger reports whether c continues a number that is not an integer, such as 1.5 or 1e3.
func notInteger(c byte) bool { return c == '.' || c == 'e' || c == 'E' || c == '+' || c == '-' }
