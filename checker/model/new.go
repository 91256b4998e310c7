package model

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/history"
)

// New returns a model for your own kind of object. step receives a state and an operation. It
// returns the next state, and whether the object could have given the recorded result. States are
// compared with ==. step must depend only on its arguments, because several goroutines call it.
//
// Only the fields F, Key, In, Out and Type of the operation are set. If the outcome of an operation
// is unknown, step is called as if the operation had taken effect.
func New[S comparable](name string, initial S, step func(state S, op history.Operation) (next S, ok bool)) Spec {
	if slices.ContainsFunc(All(), func(s Spec) bool { return s.Name == name }) {
		panic(fmt.Sprintf("model: a model named %q already exists; choose another name", name))
	}
	return Spec{Name: name, Doc: "a custom model", New: func(h *history.History) Machine {
		return &custom[S]{h: h, canon: newCanon(h), step: step, ids: map[S]State{initial: 0}, states: []S{initial}, numbers: map[call]history.Value{}}
	}}
}

// Opaque is a Machine of which a checker knows nothing but its steps. A search can then keep the states themselves, and
// need not number them.
type Opaque interface {
	// First is like Machine.Init, and After is like Machine.Step.
	First() any
	After(state any, op Op) (next any, legal bool)
}

// custom is the Machine of a model made with New. It assigns an ID to each distinct state and
// operation.
type custom[S comparable] struct {
	h       *history.History
	canon   *canon
	step    func(S, history.Operation) (S, bool)
	ids     map[S]State
	states  []S
	numbers map[call]history.Value
	ops     []history.Operation
}

// call holds the fields of an operation that a step function receives. Operations with equal fields
// are decoded only once.
type call struct {
	f, key  int
	in, out history.Value
	typ     history.Type
}

func (*custom[S]) Init() State { return 0 }

func (m *custom[S]) Bytes() int64 { return int64(len(m.states))*64 + int64(len(m.ops))*256 }

func (m *custom[S]) DescribeState(s State) string { return fmt.Sprint(m.states[s]) }

func (m *custom[S]) Decode(i int) (Op, Effect, error) {
	h := m.h
	c := call{h.FID(i), h.KeyID(i), m.canon.of(h.In(i)), m.canon.of(h.Out(i)), h.Type(i)}
	if c.typ == history.Fail {
		return Op{}, Drop, nil
	}
	n, ok := m.numbers[c]
	if !ok {
		o := h.Operation(i)
		n = history.Value(len(m.ops))
		m.numbers[c] = n
		m.ops = append(m.ops, history.Operation{F: o.F, Key: o.Key, In: o.In, Out: o.Out, Type: o.Type})
	}
	return Op{A: n}, effectOf(c.typ), nil
}

func (m *custom[S]) Step(s State, op Op) (State, bool) {
	next, ok := m.step(m.states[s], m.ops[op.A])
	if !ok {
		return s, false
	}
	id, known := m.ids[next]
	if !known {
		id = State(len(m.states))
		m.ids[next] = id
		m.states = append(m.states, next)
	}
	return id, true
}

func (m *custom[S]) First() any { return m.states[0] }

func (m *custom[S]) After(state any, op Op) (any, bool) {
	before, _ := state.(S) // nil is the zero value if S is an interface
	next, legal := m.step(before, m.ops[op.A])
	if !legal || next == before { // this saves an allocation, and shows the search that nothing has changed
		return state, legal
	}
	return next, true
}
