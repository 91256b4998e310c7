package model

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/history"
)

// Codes of mutex operations. Op.A is the owner's ID, or always 1 if the lock has no owners.
const (
	CodeAcquire uint8 = iota
	CodeRelease
)

// Mutex is a lock without owners. An acquire is legal if the lock is free, a release if it is held.
func Mutex() Spec {
	return Spec{
		Name: "mutex", Doc: "acquire and release of a lock without owners",
		Ops: []string{"acquire", "release"},
		New: func(h *history.History) Machine { return &mutex{h: h} },
	}
}

// OwnerMutex is a lock that only its owner may release. The owner is named in the value of the
// operation, as in {"owner":"a"}. Without a name, the process is the owner.
func OwnerMutex() Spec {
	return Spec{
		Name: "owner-mutex", Doc: "acquire and release of a lock that only its owner may release",
		Ops: []string{"acquire", "release"},
		New: func(h *history.History) Machine {
			return &mutex{h: h, owners: map[string]State{}, seen: map[history.Value]State{}}
		},
	}
}

type mutex struct {
	h      *history.History
	owners map[string]State // ID of each owner; nil for a lock without owners
	names  []string
	seen   map[history.Value]State // caches the IDs of named owners by operation value
	// recent saves looking into the same value again. Few owners compete for a lock at a time.
	recent [32]ownerOfValue
}

// ownerOfValue is an entry of mutex.recent. It is unused if id is 0.
type ownerOfValue struct {
	value history.Value
	id    State
}

// The lowest two bits of an owner's ID say what the other bits are. So the usual owners need no table.
const (
	namedOwner   = 1 // an index in mutex.names
	numberOwner  = 2 // the owner itself
	processOwner = 3 // the process of an operation that names no owner
)

func (*mutex) Init() State { return 0 }

func (m *mutex) Bytes() int64 { return int64(len(m.names))*80 + int64(len(m.seen))*48 }

func (m *mutex) DescribeState(s State) string {
	switch {
	case s == 0:
		return "free"
	case m.owners == nil:
		return "held"
	case s&3 == numberOwner:
		return fmt.Sprintf("held by %d", s>>2)
	case s&3 == processOwner:
		return fmt.Sprintf("held by process %d", s>>2)
	}
	return "held by " + m.names[s>>2]
}

func (m *mutex) Decode(i int) (Op, Effect, error) {
	op := Op{A: 1}
	switch f := m.h.F(i); f {
	case "acquire":
		op.Code = CodeAcquire
	case "release":
		op.Code = CodeRelease
	default:
		return Op{}, Drop, unknownOp("mutex", f)
	}
	effect := effectOf(m.h.Type(i))
	if m.owners != nil && effect != Drop {
		op.A = history.Value(m.owner(i))
	}
	return op, effect, nil
}

// owner returns the owner ID of operation i.
func (m *mutex) owner(i int) State {
	for _, v := range [...]history.Value{m.h.Out(i), m.h.In(i)} {
		if v == history.None || v == history.Nil || v.IsPair() {
			continue
		}
		known := &m.recent[uint64(v>>2)%uint64(len(m.recent))] //nolint:gosec // only the bit pattern matters
		if known.value != v || known.id == 0 {
			known.value, known.id = v, m.ownerIn(v)
		}
		if known.id != 0 {
			return known.id
		}
	}
	return State(m.h.Process(i))<<2 | processOwner
}

// ownerIn returns the ID of the owner that v names, or 0.
func (m *mutex) ownerIn(v history.Value) State {
	fields, _ := m.h.Go(v).(map[string]any)
	if n, ok := fields["owner"].(int64); ok && n<<2>>2 == n {
		return State(n)<<2 | numberOwner
	}
	id, ok := m.seen[v]
	if !ok {
		if name, named := ownerIn(m.h, v); named {
			id = m.number(name)
		}
		m.seen[v] = id
	}
	return id
}

// number returns the ID of the named owner, assigning one if needed.
func (m *mutex) number(name string) State {
	if n, err := strconv.ParseInt(name, 10, 62); err == nil && strconv.FormatInt(n, 10) == name {
		return State(n)<<2 | numberOwner // such as an int, or a float64 without a fraction
	}
	id, ok := m.owners[name]
	if !ok {
		id = State(len(m.names))<<2 | namedOwner
		m.names = append(m.names, name)
		m.owners[name] = id
	}
	return id
}

func (*mutex) Step(s State, op Op) (State, bool) {
	if op.Code == CodeAcquire {
		return State(op.A), s == 0
	}
	return 0, s == State(op.A)
}

// ownerOf returns the owner named in operation i, and false if there is none. If the invocation and
// the completion name different owners, the completion wins.
func ownerOf(h *history.History, i int) (string, bool) {
	for _, v := range []history.Value{h.Out(i), h.In(i)} {
		if name, ok := ownerIn(h, v); ok {
			return name, true
		}
	}
	return "", false
}

// ownerIn returns the owner named in v as a string. To keep different owners distinct, it quotes
// strings that look like JSON values or like "process 3".
func ownerIn(h *history.History, v history.Value) (string, bool) {
	m, _ := h.Go(v).(map[string]any)
	o := m["owner"]
	if o == nil {
		return "", false
	}
	s, isString := o.(string)
	if isString && !json.Valid([]byte(s)) && !strings.HasPrefix(s, "process ") {
		return s, true
	}
	text, err := json.Marshal(o)
	return string(text), err == nil // values of a history can always be encoded
}

func hasOwners(h *history.History) bool {
	for i := range h.Len() {
		if _, ok := ownerOf(h, i); ok {
			return true
		}
	}
	return false
}

// Owner returns the owner that operation i names. If it names none, Owner returns its process, such
// as "process 3".
func Owner(h *history.History, i int) string {
	if o, ok := ownerOf(h, i); ok {
		return o
	}
	return fmt.Sprintf("process %d", h.Process(i))
}
