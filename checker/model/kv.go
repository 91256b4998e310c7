package model

import (
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/checker/internal/when"
	"github.com/faultline-dev/faultline/history"
)

// KV is one key of a store with the operations get, put, append, delete and compare-and-set. A
// missing key counts as an empty string.
func KV() Spec {
	return Spec{
		Name: "kv", Doc: "get, put, append, delete and cas on the keys of a store",
		Ops: []string{"get", "put", "append", "delete", "cas", "read", "write"},
		New: func(h *history.History) Machine {
			m := &kv{h: h, canon: newCanon(h), ids: map[string]history.Value{"": history.Nil}}
			m.codes = plainCodes(h, []string{"get", "read"}, []string{"put", "write"})
			if !slices.Contains(h.Fs(), "append") {
				return wholeKV{m}
			}
			return m
		},
	}
}

// kv implements the KV model. Its state is the key's current value, as a history.Value. Appends can
// produce strings that never occur in the history; internedValue assigns Values to those.
type kv struct {
	h     *history.History
	canon *canon
	codes []uint8 // see plainCodes
	ids   map[string]history.Value
	texts []kvText
	steps map[[2]history.Value]history.Value // results of appends
	bytes int64
	// reads holds every string that an operation read or compared against. A value that is not a
	// prefix of any of them can never be observed, so all such values collapse into one state,
	// unseen.
	reads  []string
	sorted bool
	// readBytes is the size of reads.
	readBytes int
}

// wholeKV is a kv whose history has no appends. Like a register, it is Keyed.
type wholeKV struct{ *kv }

// Decode is that of kv, but needs no branch to tell reads from writes. Only appends need the texts that were read.
func (m wholeKV) Decode(i int) (Op, Effect, error) {
	h := m.h
	code := m.codes[h.FID(i)]
	if code == otherKind || h.Type(i) != history.OK {
		return m.kv.Decode(i)
	}
	values := [2]history.Value{CodeRead: h.Out(i), CodeWrite: h.In(i)}
	return Op{Code: code, Pure: code == CodeRead, A: m.value(values[code])}, Must, nil
}

func (wholeKV) Step(s State, op Op) (State, bool) { return stepRegister(s, op) }

func (wholeKV) Gives(op Op) (history.Value, bool) { return gives(op) }

func (wholeKV) Wants(s State, op Op) (v history.Value, ok, excluded bool) { return wants(s, op) }

const codeAppend = CodeNot + 1

// unseen is the state for any string that is not a prefix of an entry in kv.reads.
const unseen = history.None

func (*kv) Init() State { return State(history.Nil) }

func (m *kv) Bytes() int64 { return m.bytes + int64(len(m.steps))*48 }

func (m *kv) DescribeState(s State) string {
	if s == State(unseen) {
		return "a value that was never read"
	}
	if t, ok := m.text(history.Value(s)); ok {
		return strconv.Quote(t)
	}
	return Text(m.h, history.Value(s))
}

// internedValue returns the Value for kv.texts[i]. It is negative and tagged as a pair, so it
// cannot collide with a Value from the history.
func internedValue(i int) history.Value { return history.Value(-i-1)<<2 | 2 }

func (m *kv) text(v history.Value) (string, bool) {
	if v < 0 && v&3 == 2 {
		return m.texts[-(v>>2)-1].text, true
	}
	return "", v == history.Nil
}

func (m *kv) intern(t string) history.Value {
	if v, ok := m.ids[t]; ok {
		return v
	}
	v := internedValue(len(m.texts))
	m.texts = append(m.texts, kvText{text: t})
	m.ids[t] = v
	m.bytes += int64(len(t)) + 64
	return v
}

func (m *kv) value(v history.Value) history.Value {
	if _, ok := v.IsInt(); ok {
		return v
	}
	if t, ok := m.h.Go(v).(string); ok {
		return m.intern(t)
	}
	if v == history.None {
		return history.Nil
	}
	return m.canon.of(v)
}

// seenValue is like value, but also adds the text to m.reads.
func (m *kv) seenValue(v history.Value) history.Value {
	v = m.value(v)
	if t, ok := m.text(v); ok {
		m.reads, m.sorted = append(m.reads, t), false
		m.readBytes += len(t) + 16
	}
	return v
}

func (m *kv) Decode(i int) (Op, Effect, error) {
	h := m.h
	switch f := h.F(i); f {
	case "get", "read":
		if h.Type(i) != history.OK {
			return Op{}, Drop, nil
		}
		return Op{Code: CodeRead, Pure: true, A: m.seenValue(h.Out(i))}, Must, nil
	case "put", "write":
		return Op{Code: CodeWrite, A: m.value(h.In(i))}, effectOf(h.Type(i)), nil
	case "delete":
		return Op{Code: CodeWrite, A: history.Nil}, effectOf(h.Type(i)), nil
	case "append":
		if _, ok := m.text(m.value(h.In(i))); !ok {
			return Op{}, Drop, fmt.Errorf("%s: append needs a string; record appends to lists as transactions", when.Event(h, h.Index(i)))
		}
		return Op{Code: codeAppend, A: m.value(h.In(i))}, effectOf(h.Type(i)), nil
	case "cas":
		op, effect, err := (&register{h: h}).swap(i)
		if effect != Drop {
			op.A, op.B = m.seenValue(op.A), m.value(op.B)
		}
		return op, effect, err
	default:
		return Op{}, Drop, unknownOp("kv", f)
	}
}

func (m *kv) Step(s State, op Op) (State, bool) {
	if op.Code != codeAppend {
		return stepRegister(s, op)
	}
	if s == State(unseen) {
		return s, true
	}
	k := [2]history.Value{history.Value(s), op.A}
	v, ok := m.steps[k]
	if !ok {
		a, okA := m.text(history.Value(s))
		b, okB := m.text(op.A)
		if !okA || !okB {
			return s, false
		}
		v = unseen
		if m.seen(a + b) {
			v = m.intern(a + b)
		}
		if m.steps == nil {
			m.steps = map[[2]history.Value]history.Value{}
		}
		m.steps[k] = v
	}
	return State(v), true
}

// seen reports whether t is a prefix of some text in kv.reads.
func (m *kv) seen(t string) bool {
	if !m.sorted {
		sort.Strings(m.reads)
		m.sorted = true
	}
	i := sort.SearchStrings(m.reads, t)
	return i < len(m.reads) && strings.HasPrefix(m.reads[i], t)
}

// Resets reports whether op replaces the whole state, instead of appending to it.
func (*kv) Resets(op Op) bool { return op.Code == CodeWrite || op.Code == CodeCAS }

// Leads reports whether appends alone can change s into the value that op expects.
func (m *kv) Leads(s State, op Op) bool {
	want, ok := m.text(op.A)
	if !ok {
		return s == State(op.A)
	}
	have, ok := m.text(history.Value(s))
	return ok && strings.HasPrefix(want, have)
}

// Growing is implemented by objects with operations that extend a value, such as append. A search
// uses it to find dead ends early. Example: the value is "ab", and a pending read returned "ac". No
// append changes "ab" into "ac".
type Growing interface {
	Resets(op Op) bool
	Leads(s State, op Op) bool
}

// kvText is an interned string.
type kvText struct {
	text string
	// unread is true if no read contains the text. It is valid once searched is set.
	searched, unread bool
}

// maxSearchedBytes is the length of all reads up to which Absorbs searches them. It does so once for each append, which
// must stay cheaper than the orders that it saves.
const maxSearchedBytes = 256 << 10

// Absorbs reports whether op can take effect in state s without any loss. That holds if nobody has read the current
// value, and op appends a text that is part of no read. In any other place, op would only spoil a value.
func (m *kv) Absorbs(s State, op Op) bool {
	if s != State(unseen) || op.Code != codeAppend || m.readBytes > maxSearchedBytes {
		return false
	}
	if op.A == history.Nil { // the empty text is part of every read
		return false
	}
	t := &m.texts[-(op.A>>2)-1]
	if !t.searched {
		t.searched = true
		t.unread = !slices.ContainsFunc(m.reads, func(read string) bool { return strings.Contains(read, t.text) })
	}
	return t.unread
}
