package model

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker/internal/when"
	"github.com/faultline-dev/faultline/history"
)

// Codes of register operations. Op.A is the value that was read or written. CodeCAS replaces A with
// B.
const (
	CodeRead uint8 = iota
	CodeWrite
	CodeCAS
	CodeNot // a failed compare-and-set: the value was not A
)

// Register is a register with the operations read, write and delete. At first it contains nothing
// (null).
func Register() Spec {
	return Spec{
		Name: "register", Doc: "read, write and delete of one value per key",
		Ops: []string{"read", "write", "delete"},
		New: func(h *history.History) Machine { return newRegister(h, false) },
	}
}

// CASRegister is a Register that also has compare-and-set. As in Jepsen, a failed compare-and-set
// had no effect and proves nothing. If it recorded the value that it found, it counts as a read of
// that value.
func CASRegister() Spec {
	s := Register()
	s.Name, s.Doc, s.Ops = "cas-register", "a register with compare-and-set; a failed cas had no effect", append(s.Ops, "cas")
	return s
}

// ExcludingRegister is like CASRegister, but a failed compare-and-set proves that the register did
// not have the expected value, as in the models of Porcupine and etcd. This does not apply if the
// compare-and-set failed with an error, such as a refused connection.
func ExcludingRegister() Spec {
	s := CASRegister()
	s.Name, s.Doc = "excluding-register", "a register with compare-and-set; a failed cas proves that the value was not the expected one"
	s.New = func(h *history.History) Machine { return newRegister(h, true) }
	return s
}

type register struct {
	h         *history.History
	canon     *canon
	excluding bool
	codes     []uint8 // see plainCodes
}

const otherKind = CodeNot + 1

func newRegister(h *history.History, excluding bool) *register {
	codes := plainCodes(h, []string{"read"}, []string{"write"})
	return &register{h: h, canon: newCanon(h), excluding: excluding, codes: codes}
}

// plainCodes returns CodeRead, CodeWrite or otherKind for each kind of operation in h.
func plainCodes(h *history.History, reads, writes []string) []uint8 {
	if h == nil { // Init and Step need no history
		return nil
	}
	codes := make([]uint8, len(h.Fs()))
	for i, f := range h.Fs() {
		switch {
		case slices.Contains(reads, f):
			codes[i] = CodeRead
		case slices.Contains(writes, f):
			codes[i] = CodeWrite
		default:
			codes[i] = otherKind
		}
	}
	return codes
}

func (*register) Init() State    { return State(history.Nil) }
func (m *register) Bytes() int64 { return m.canon.bytes() }

func (m *register) DescribeState(s State) string { return Text(m.h, history.Value(s)) }

// Decode decodes operation i. Reads with an unknown outcome are dropped: they changed nothing and
// returned nothing.
func (m *register) Decode(i int) (Op, Effect, error) {
	h := m.h
	// The processor cannot predict whether a read or a write comes next, so these need no branch.
	if code := m.codes[h.FID(i)]; code != otherKind && h.Type(i) == history.OK {
		values := [2]history.Value{CodeRead: h.Out(i), CodeWrite: h.In(i)}
		return Op{Code: code, Pure: code == CodeRead, A: m.canon.of(values[code])}, Must, nil
	}
	switch f := h.F(i); f {
	case "read":
		return Op{Code: CodeRead, Pure: true, A: h.Out(i)}, Drop, nil
	case "write":
		return Op{Code: CodeWrite, A: m.canon.of(h.In(i))}, effectOf(h.Type(i)), nil
	case "delete":
		return Op{Code: CodeWrite, A: history.Nil}, effectOf(h.Type(i)), nil
	case "cas":
		op, effect, err := m.swap(i)
		return Op{Code: op.Code, Pure: op.Pure, A: m.canon.of(op.A), B: m.canon.of(op.B)}, effect, err
	default:
		return Op{}, Drop, unknownOp("register", f)
	}
}

// swap decodes a compare-and-set.
func (m *register) swap(i int) (Op, Effect, error) {
	h := m.h
	if !h.In(i).IsPair() {
		return Op{}, Drop, fmt.Errorf("%s: the value of a cas must be [old,new]", when.Event(h, h.Index(i)))
	}
	if h.Type(i) != history.Fail {
		u, v := h.Pair(h.In(i))
		return Op{Code: CodeCAS, A: u, B: v}, effectOf(h.Type(i)), nil
	}
	if o := h.Observed(i); o != history.None {
		return Op{Code: CodeRead, Pure: true, A: o}, Must, nil
	}
	if m.excluding && h.Error(i) == "" {
		u, _ := h.Pair(h.In(i))
		return Op{Code: CodeNot, Pure: true, A: u}, Must, nil
	}
	return Op{}, Drop, nil
}

func (*register) Step(s State, op Op) (State, bool) { return stepRegister(s, op) }

func stepRegister(s State, op Op) (State, bool) {
	switch op.Code {
	case CodeRead, CodeWrite: // together, so that the compiler needs no branch
		if op.Code == CodeWrite {
			s = State(op.A)
		}
		return s, s == State(op.A)
	case CodeCAS:
		return State(op.B), s == State(op.A)
	default:
		return s, s != State(op.A)
	}
}

// Gives returns the value that op writes, and false if it writes none.
func (*register) Gives(op Op) (history.Value, bool) { return gives(op) }

func gives(op Op) (history.Value, bool) {
	switch op.Code {
	case CodeWrite:
		return op.A, true
	case CodeCAS:
		return op.B, true
	}
	return history.None, false
}

// Wants returns the value that op expects, and false if op expects no particular value. excluded is
// true if op is illegal in state s, but legal in any other state.
func (*register) Wants(s State, op Op) (v history.Value, ok, excluded bool) { return wants(s, op) }

func wants(s State, op Op) (v history.Value, ok, excluded bool) {
	switch op.Code {
	case CodeRead, CodeCAS:
		return op.A, true, false
	case CodeNot:
		return history.None, false, s == State(op.A)
	}
	return history.None, false, false
}

// Keyed is implemented by objects that hold one value at a time. A search can ignore a write with
// an unknown outcome if no other operation depends on its value.
type Keyed interface {
	Gives(op Op) (v history.Value, ok bool)
	Wants(s State, op Op) (v history.Value, ok, excluded bool)
}

// canon interns two-element arrays, so that equal arrays have the same Value. History already
// interns all other values.
type canon struct {
	h     *history.History
	pairs map[[2]history.Value]history.Value
}

func newCanon(h *history.History) *canon { return &canon{h: h} }

func (c *canon) bytes() int64 { return int64(len(c.pairs)) * 48 }

func (c *canon) of(v history.Value) history.Value {
	if !v.IsPair() || v < 0 {
		return v
	}
	return c.pair(v)
}

func (c *canon) pair(v history.Value) history.Value {
	a, b := c.h.Pair(v)
	k := [2]history.Value{c.of(a), c.of(b)}
	if first, ok := c.pairs[k]; ok {
		return first
	}
	if c.pairs == nil {
		c.pairs = map[[2]history.Value]history.Value{}
	}
	c.pairs[k] = v
	return v
}
