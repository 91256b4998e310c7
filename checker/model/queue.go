package model

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/faultline-dev/faultline/history"
)

// Codes of queue operations. Op.A is the element, or history.Nil if a dequeue found the queue
// empty.
const (
	CodeEnqueue uint8 = iota
	CodeDequeue
)

// Queue is a FIFO queue. A dequeue from an empty queue returns nothing.
func Queue() Spec {
	return Spec{
		Name: "queue", Doc: "enqueue and dequeue, first in, first out",
		Ops: []string{"enqueue", "dequeue"},
		New: func(h *history.History) Machine {
			return &queue{h: h, ids: map[string]State{"": 0}, states: []string{""}}
		},
	}
}

// The state of a queue is a string that contains the hashes of its elements, eight bytes each.
type queue struct {
	h      *history.History
	ids    map[string]State
	states []string
	bytes  int64
}

func (*queue) Init() State { return 0 }

func (m *queue) Bytes() int64 { return m.bytes }

func (m *queue) DescribeState(s State) string {
	return fmt.Sprintf("%d elements", len(m.states[s])/8)
}

func (m *queue) Decode(i int) (Op, Effect, error) {
	h := m.h
	switch f := h.F(i); f {
	case "enqueue":
		return Op{Code: CodeEnqueue, A: history.Value(HashValue(h, h.In(i)))}, effectOf(h.Type(i)), nil //nolint:gosec // only the bit pattern matters
	case "dequeue":
		effect := effectOf(h.Type(i))
		if effect == Must && h.Out(i) == history.Nil {
			return Op{Code: CodeDequeue, Pure: true, A: history.Nil}, Must, nil
		}
		if effect == May {
			return Op{Code: CodeDequeue, A: history.None}, May, nil
		}
		return Op{Code: CodeDequeue, A: history.Value(HashValue(h, h.Out(i)))}, effect, nil //nolint:gosec // only the bit pattern matters
	default:
		return Op{}, Drop, unknownOp("queue", f)
	}
}

func (m *queue) Step(s State, op Op) (State, bool) {
	text := m.states[s]
	var elem [8]byte
	binary.LittleEndian.PutUint64(elem[:], uint64(op.A)) //nolint:gosec // only the bit pattern matters
	switch {
	case op.Code == CodeEnqueue:
		return m.intern(text + string(elem[:])), true
	case op.Pure:
		return s, text == ""
	case op.A == history.None: // unknown result: removes the first element if there is one
		if text == "" {
			return s, true
		}
		return m.intern(text[8:]), true
	default:
		if !strings.HasPrefix(text, string(elem[:])) {
			return s, false
		}
		return m.intern(text[8:]), true
	}
}

// Line appends the contents of the queue in state s to elements, front first.
func (m *queue) Line(s State, elements []history.Value) []history.Value {
	for text := m.states[s]; text != ""; text = text[8:] {
		elements = append(elements, history.Value(binary.LittleEndian.Uint64([]byte(text[:8])))) //nolint:gosec // only the bit pattern matters
	}
	return elements
}

// Lined is implemented by queues, whose elements leave in the order in which they were added. A
// search uses it to find dead ends early. The operations of the machine must be CodeEnqueue and
// CodeDequeue.
type Lined interface {
	// Line appends the contents of the queue in state s to elements, front first.
	Line(s State, elements []history.Value) []history.Value
}

func (m *queue) intern(t string) State {
	id, ok := m.ids[t]
	if !ok {
		id = State(len(m.states))
		m.states = append(m.states, t)
		m.ids[t] = id
		m.bytes += int64(len(t)) + 80
	}
	return id
}
