package history

import (
	"bytes"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// stepBuffer holds the micro-operations of many transactions.
type stepBuffer struct {
	all  steps
	each []steps                // per transaction: its subslices of stepBuffer.all
	last [syntax.Slots]readList // the last list parsed for each key, indexed by slotOf(key)
}

// readList is a list of integers: its text without brackets, and its elements.
type readList struct {
	text     []byte
	elements []Value
}

func (s *stepBuffer) reset() {
	s.all.reset()
	s.each = s.each[:0]
	clear(s.last[:])
}

// transaction reads the value of a transaction in exactly the form that AppendJSON writes. For any
// other form, or for more than syntax.MaxValues values, it returns nil and reads nothing.
func (d *decoder) transaction() *steps {
	start, all := d.i, &d.txns.all
	from, elements, messages := len(all.kind), len(all.elements), len(all.messages)
	ok := d.take('[')
	for first := true; ok && !d.take(']'); first = false {
		ok = (first || d.take(',')) && d.mop() && len(all.kind)-from+len(all.elements)-elements+len(all.messages)-messages <= syntax.MaxValues
	}
	s := steps{all.kind[from:], all.key[from:], all.value[from:], all.elements[elements:], all.messages[messages:], nil}
	if !ok {
		d.i = start
		return nil
	}
	d.txns.each = append(d.txns.each, s)
	return &d.txns.each[len(d.txns.each)-1]
}

func (d *decoder) mop() bool {
	s := &d.txns.all
	kind := KindRead
	switch {
	case d.skip(`["r",`):
	case d.skip(`["append",`):
		kind = KindAppend
	case d.skip(`["w",`):
		kind = KindWrite
	case d.skip(`["send",`):
		kind = KindSend
	case d.skip(`["poll"`):
		return d.poll()
	default:
		return false
	}
	var key string
	if !d.readString(&key) || !d.take(',') {
		return false
	}
	v, before := Nil, len(s.elements)
	switch {
	case kind == KindRead && d.skip("null"):
	case kind == KindRead && d.list(&d.txns.last[syntax.SlotOf(key)]):
		v = Value((len(s.elements)-before)<<2 | tagOther)
	case kind == KindSend && d.i < len(d.b) && d.b[d.i] == '[':
		if !d.messages(kind, key) {
			return false
		}
		v = 1<<2 | tagOther
	default:
		n, ok := d.int()
		if v = Int(n); !ok {
			return false
		}
	}
	s.kind, s.key, s.value = append(s.kind, kind), append(s.key, key), append(s.value, v)
	return d.take(']')
}

// poll reads the rest of a poll, after its name.
func (d *decoder) poll() bool {
	s, v := &d.txns.all, Nil
	if d.take(',') {
		before := len(s.messages)
		if !d.messages(KindPoll, "") {
			return false
		}
		v = Value((len(s.messages)-before)<<2 | tagOther)
	}
	s.kind, s.key, s.value = append(s.kind, KindPoll), append(s.key, ""), append(s.value, v)
	return d.take(']')
}

// list parses a list of integers. Most lists extend the previous one (last), so the common prefix
// is copied instead of parsed again.
func (d *decoder) list(last *readList) bool {
	if !d.take('[') {
		return false
	}
	s, start := &d.txns.all, d.i
	from, n := len(s.elements), len(last.text)
	if end := start + n; n > 0 && end < len(d.b) && (d.b[end] == ',' || d.b[end] == ']') && bytes.Equal(d.b[start:end], last.text) {
		s.elements = append(s.elements, last.elements...)
		d.i = end
	}
	for !d.take(']') {
		if d.i > start && !d.take(',') {
			return false
		}
		n, ok := d.int()
		if !ok || len(s.elements)-from > syntax.MaxValues {
			return false
		}
		s.elements = append(s.elements, Int(n))
	}
	*last = readList{d.b[start : d.i-1], s.elements[from:]}
	return true
}
