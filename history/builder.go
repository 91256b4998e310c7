package history

import (
	"bytes"
	"fmt"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// Builder builds a History from events, which must be added in order. The zero value is ready to
// use.
type Builder struct {
	h     History
	open  openOperations
	index map[string]Value // interned strings, arrays and objects, keyed by their JSON
	clock clock
	text  []byte // memory for the JSON of a value
	steps steps  // micro-operations of the current event
	held  int64  // estimated memory of the values in History.others
}

// openOperations tracks each process's in-flight operation. An entry is the operation's index plus
// 1, 0 if the process is idle, or ended (-1) if it may not invoke any more.
type openOperations struct {
	low  []int32            // for processes below maxLow
	high map[Process]*int32 // for all other processes
}

const (
	ended  = -1 // the process cannot continue: the outcome of its last operation is unknown
	maxLow = 1 << 20
)

func (o *openOperations) of(p Process) *int32 {
	if uint(p) < uint(len(o.low)) { //nolint:gosec // a negative p wraps around and fails the check
		return &o.low[p]
	}
	return o.add(p)
}

func (o *openOperations) add(p Process) *int32 {
	if p >= 0 && p < maxLow {
		o.low = append(o.low, make([]int32, int(p)+1-len(o.low))...)
		return &o.low[p]
	}
	if o.high == nil {
		o.high = map[Process]*int32{}
	}
	if o.high[p] == nil {
		o.high[p] = new(int32)
	}
	return o.high[p]
}

// Add appends the next event. It returns an error for an impossible event, such as a completion
// without an invocation.
//
// Events of different processes with equal times count as concurrent. See also History.Vague.
func (b *Builder) Add(op Event) error { return b.add(&op) }

// add is like Add, but may change op.
func (b *Builder) add(op *Event) error {
	if err := b.check(op); err != nil {
		return err
	}
	b.clock.tick(op.Time, b.h.Len())
	b.h.events++
	if op.Process == Nemesis {
		op.Time = b.clock.start
		b.fault(op)
		return nil
	}
	open := b.open.of(op.Process)
	if op.Type == Invoke {
		op.Time = b.clock.invoke(&b.h, op.Process, b.h.Len())
		if err := b.invoke(op); err != nil {
			return err
		}
		*open = int32(b.h.Len()) //nolint:gosec // fewer than 2^31 events
		return nil
	}
	i := *open - 1
	op.Time = b.clock.now
	if err := b.complete(op, i); err != nil {
		return err
	}
	if *open = 0; op.Type == Info {
		*open = ended
	}
	b.clock.complete(&b.h, i)
	return nil
}

func (b *Builder) fault(op *Event) {
	if s, ok := op.Value.(*steps); ok {
		op.Value = s.recorded()
	}
	b.h.Faults = append(b.h.Faults, *op)
}

var errEvents = fmt.Errorf("the history has more than %d events", syntax.MaxEvents)

func (b *Builder) check(op *Event) error {
	if op.Index != b.h.events {
		return fmt.Errorf("expected index %[2]d, found %[1]d; events are numbered from 0 without gaps", op.Index, b.h.events)
	}
	if op.Index >= syntax.MaxEvents {
		return errEvents
	}
	if op.Time < b.clock.last {
		return fmt.Errorf("time %d is before the time %d of the previous event", int64(op.Time), int64(b.clock.last))
	}
	if op.Process == Nemesis {
		return nil
	}
	open := *b.open.of(op.Process)
	i, busy := int(open)-1, open > 0
	switch {
	case op.Type == Invoke && busy:
		return fmt.Errorf("process %d invokes %s before its %s (event %d) has completed", op.Process, op.F, b.h.F(i), b.h.invIdx[i])
	case op.Type == Invoke && open == ended:
		return fmt.Errorf("process %d continues after an operation with type info (unknown outcome); use a new process number after such an operation", op.Process)
	case op.Type != Invoke && !busy:
		return notInvoked(op, fmt.Sprint(op.Process))
	case op.Type != Invoke && (b.h.F(i) != op.F || b.h.keys.names[b.h.key[i]] != op.Key):
		return fmt.Errorf("process %d completes %s %q, but it invoked %s %q, event %d",
			op.Process, op.F, op.Key, b.h.F(i), b.h.keys.names[b.h.key[i]], b.h.invIdx[i])
	}
	return nil
}

func notInvoked(op *Event, process string) error {
	return fmt.Errorf("%s of %s: process %s has no operation in progress", op.Type, op.F, process)
}

// invoke appends the operation that op invokes.
func (b *Builder) invoke(op *Event) error {
	h := &b.h
	f, node := h.fs.of(op.F), h.nodes.of(op.Node)
	if f >= syntax.MaxKinds || node >= syntax.MaxNodes {
		return fmt.Errorf("the history has more than %d kinds of operation or %d nodes", syntax.MaxKinds, syntax.MaxNodes)
	}
	if n := len(h.invoke); n == cap(h.invoke) && n < smallHistory {
		h.reserve(max(4*n, 256))
	}
	in, err := b.invoked(op)
	if err != nil {
		return err
	}
	h.invoke = append(h.invoke, int64(op.Time))
	h.done = append(h.done, int64(Forever))
	h.in = append(h.in, in)
	h.out = append(h.out, None)
	h.process = append(h.process, int32(op.Process)) //nolint:gosec // the decoder rejects larger process numbers
	h.key = append(h.key, h.keys.of(op.Key))
	h.invIdx = append(h.invIdx, int32(op.Index)) //nolint:gosec // Builder.check limits the index
	h.retIdx = append(h.retIdx, -1)
	h.node = append(h.node, uint16(node)) //nolint:gosec // range checked above
	h.kind = append(h.kind, uint8(f))     //nolint:gosec // range checked above
	h.typ = append(h.typ, Info)
	if h.observed != nil {
		h.observed = append(h.observed, None)
	}
	if h.version != nil {
		h.version = append(h.version, 0)
	}
	if h.server != nil {
		h.server = append(h.server, uint16(node)) //nolint:gosec // range checked above
	}
	if h.form != nil {
		h.form = append(h.form, 0)
	}
	if h.errors != nil {
		h.errors = append(h.errors, 0)
	}
	return nil
}

// smallHistory is the number of operations up to which the columns grow faster than with append.
const smallHistory = 4096

// reserve allocates memory for n operations, but never for more than maxReserved.
func (h *History) reserve(n int) {
	n = min(n, maxReserved)
	h.invoke, h.done = withRoom(h.invoke, n), withRoom(h.done, n)
	h.in, h.out = withRoom(h.in, n), withRoom(h.out, n)
	h.process, h.key = withRoom(h.process, n), withRoom(h.key, n)
	h.invIdx, h.retIdx = withRoom(h.invIdx, n), withRoom(h.retIdx, n)
	h.node, h.kind, h.typ = withRoom(h.node, n), withRoom(h.kind, n), withRoom(h.typ, n)
}

// maxReserved limits the memory that is reserved for a file, since the number of its operations is
// only estimated.
const maxReserved = 1 << 24

func withRoom[T any](column []T, n int) []T {
	return append(make([]T, 0, max(n, len(column))), column...)
}

// complete adds the completion of operation i.
func (b *Builder) complete(op *Event, i int32) error {
	h := &b.h
	out, err := b.completed(op, int(i))
	if err != nil {
		return err
	}
	h.done[i], h.typ[i], h.out[i], h.retIdx[i] = int64(op.Time), op.Type, out, int32(op.Index) //nolint:gosec // Builder.check limits the index
	if op.Observed != nil {
		if h.observed == nil {
			h.observed = make([]Value, len(h.invoke), cap(h.invoke))
			for j := range h.observed {
				h.observed[j] = None
			}
		}
		if h.observed[i], err = b.value(op.Observed.Value); err != nil {
			return err
		}
	}
	if op.Server != "" {
		server := h.nodes.of(op.Server)
		if server >= syntax.MaxNodes {
			return fmt.Errorf("the history has more than %d nodes", syntax.MaxNodes)
		}
		if h.server == nil {
			h.server = append(make([]uint16, 0, cap(h.node)), h.node...)
		}
		h.server[i] = uint16(server) //nolint:gosec // range checked above
	}
	if op.Version != 0 {
		if h.version == nil {
			h.version = make([]int64, len(h.invoke), cap(h.invoke))
		}
		h.version[i] = op.Version
	}
	if op.Form != "" {
		h.label(&h.form, &h.forms, i, op.Form)
	}
	if op.Error != "" {
		h.label(&h.errors, &h.errs, i, op.Error)
	}
	return nil
}

// label stores the text of operation i in a column that is created at its first use.
func (h *History) label(column *[]int32, texts *table, i int32, text string) {
	if *column == nil {
		texts.of("")
		*column = make([]int32, len(h.invoke), cap(h.invoke))
	}
	(*column)[i] = texts.of(text)
}

func (b *Builder) value(v any) (Value, error) {
	switch v := v.(type) {
	case nil:
		return Nil, nil
	case *Value: // already stored by the loader
		return *v, nil
	case bool:
		if v {
			return True, nil
		}
		return False, nil
	case int:
		return b.value(int64(v))
	case float64:
		if n, ok := syntax.Integral(v).(int64); ok {
			return b.value(n)
		}
	case int64:
		if v<<2>>2 == v {
			return Int(v), nil
		}
	case []any:
		if len(v) == 2 {
			return b.pair(v[0], v[1])
		}
	case *steps:
		return b.value(v.recorded())
	}
	return b.other(v)
}

func (b *Builder) pair(x, y any) (Value, error) {
	p, err := b.value(x)
	if err != nil {
		return 0, err
	}
	q, err := b.value(y)
	if err != nil {
		return 0, err
	}
	return b.h.pair(p, q), nil
}

func (h *History) pair(p, q Value) Value {
	h.pairs = append(h.pairs, [2]Value{p, q})
	return Value((len(h.pairs)-1)<<2 | tagPair)
}

func (b *Builder) other(v any) (Value, error) {
	text, err := syntax.AppendValue(b.text[:0], v, 0)
	if err != nil {
		return 0, err
	}
	b.text = text
	if i, ok := b.index[string(text)]; ok {
		return i, nil
	}
	if b.index == nil {
		b.index = map[string]Value{}
	}
	i := Value(len(b.h.others)<<2 | tagOther)
	b.h.others = append(b.h.others, v)
	b.index[string(text)] = i
	b.held += footprint(text)
	return i, nil
}

// footprint estimates the memory of an interned value from its JSON.
func footprint(text []byte) int64 {
	count := func(s string) int { return bytes.Count(text, []byte(s)) }
	return int64(80 + 2*len(text) + 32*(count(",")+count("[")) + 320*count("{"))
}

// History returns the history of all events added so far. ended says whether the run was recorded
// to its end. The result shares memory with the builder, so it is valid only until the next Add.
func (b *Builder) History(ended bool) *History {
	b.h.Ended = ended
	return &b.h
}

// Of builds a History from events in their order and numbers them from 0.
func Of(events ...Event) (*History, error) {
	var b Builder
	for i, op := range events {
		op.Index = i
		if err := b.Add(op); err != nil {
			return nil, fmt.Errorf("history: event %d: %w", i, err)
		}
	}
	return b.History(true), nil
}
