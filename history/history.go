package history

import (
	"fmt"
	"iter"
	"reflect"
	"time"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// Value is a value in a History, in a compact form. Compare Values with ==. For arrays of two
// elements, compare the elements that History.Pair returns. For transactions, use History.Txns.
type Value int64

// The lowest two bits of a Value are its type tag.
const (
	tagSpecial = iota
	tagInt
	tagPair
	tagOther
)

const (
	// Nil is JSON's null. Reads of a missing key return it.
	Nil Value = 0
	// False is JSON's false.
	False Value = 1 << 2
	// True is JSON's true.
	True Value = 2 << 2
	// None means that no value was recorded. A recorded null is Nil.
	None Value = 3 << 2
)

// Int returns the Value of n. n must fit into 61 bits.
func Int(n int64) Value { return Value(n<<2 | tagInt) }

// IsInt returns v as an integer. It returns false if v is not an integer.
func (v Value) IsInt() (int64, bool) { return int64(v) >> 2, v&3 == tagInt }

// IsPair reports whether v is an array of two elements. History.Pair returns these elements.
func (v Value) IsPair() bool { return v&3 == tagPair }

// History holds the operations of a run, in invocation order. Each operation contains its
// completion. The data is stored in columns, so that ten million operations fit into memory.
//
// Use a Builder to create a History. A History never changes, so several goroutines can read it at
// the same time.
type History struct {
	// Ended is set if the run was recorded to its end. If not, the outcome of all operations
	// without a completion is unknown.
	Ended bool
	// Cut is set if the file ended in the middle of an event. This event is missing, and possibly
	// later events too.
	Cut bool
	// Faults are the events of the nemesis, in order.
	Faults []Event

	invoke, done []int64
	in, out      []Value
	observed     []Value  // nil if no operation observed a value
	version      []int64  // nil if no operation has a version
	server       []uint16 // nil if no client was redirected
	errors       []int32  // nil if no operation has an error
	form         []int32  // nil if no operation has a form
	process      []int32
	key          []int32
	invIdx       []int32
	retIdx       []int32
	node         []uint16
	kind         []uint8 // index in fs
	typ          []Type

	fs, keys, nodes, errs table
	forms                 table
	pairs                 [][2]Value
	others                []any
	txns                  txnColumns
	events                int
	tied, vague           bool

	origin origin
}

// table interns strings: each distinct string is stored once and gets an index.
type table struct {
	names []string
	index map[string]int32
	seen  []int32 // cache of recent lookups, indexed by slotOf
	bytes int64   // estimated memory
}

func (t *table) of(s string) int32 {
	if t.index == nil {
		t.index, t.seen = map[string]int32{}, make([]int32, syntax.Slots)
	}
	seen := &t.seen[syntax.SlotOf(s)]
	if i := int(*seen); i < len(t.names) && t.names[i] == s {
		return *seen
	}
	if i, ok := t.index[s]; ok {
		*seen = i
		return i
	}
	i := int32(len(t.names)) //nolint:gosec // bounded by the number of events, an int32
	t.names = append(t.names, s)
	t.index[s] = i
	t.bytes += int64(len(s)) + 64
	return i
}

// Operation is one operation of a History, with all its fields.
type Operation struct {
	Process Process
	Type    Type // OK, Fail or Info; Info also if there is no completion
	F, Key  string
	In, Out any // the values of the invocation and of the completion
	// Observed is the value that a failed compare-and-set found, or nil.
	Observed *Seen
	Invoke   time.Duration
	// Return is the time of the completion. It is Forever if the outcome is unknown.
	Return time.Duration
	// Done is the time when the completion was recorded, even if the outcome is unknown. It is
	// Forever if there is no completion.
	Done    time.Duration
	Node    string
	Server  string // see Event.Server
	Form    string // see Event.Form
	Error   string
	Version int64
	Index   int // index of the invocation in the history
	Ret     int // index of the completion in the history; -1 if there is none
}

// At returns the node that handled the operation.
func (o Operation) At() string {
	if o.Server != "" {
		return o.Server
	}
	return o.Node
}

// Int returns the value of the invocation as an int. It panics if the value is not an integer.
func (o Operation) Int() int {
	n, ok := o.In.(int64)
	if !ok {
		panic(fmt.Sprintf("history: the value of %s, event %d, is %v, not an integer", o.F, o.Index, o.In))
	}
	return int(n)
}

// Returned reports whether the operation may have returned v. It is true for every v if the outcome
// is unknown.
func (o Operation) Returned(v any) bool {
	return o.Type == Info || reflect.DeepEqual(o.Out, jsonValue(v))
}

// Len returns the number of operations.
func (h *History) Len() int { return len(h.invoke) }

// EventCount returns the number of events, including those of the nemesis.
func (h *History) EventCount() int { return h.events }

// Columns contains the fields of all operations, with one slice per field. The caller must not
// change the slices.
type Columns struct {
	Index, Ret []int32 // see History.Index and History.Ret
	In, Out    []Value
	Kind       []uint8 // see History.FID
	Type       []Type
	Key        []int32 // see History.KeyID
}

// Columns returns the columns of all operations.
func (h *History) Columns() Columns {
	return Columns{h.invIdx, h.retIdx, h.in, h.out, h.kind, h.typ, h.key}
}

// Tied reports whether an operation was invoked at the exact time another one completed. If not,
// Ret(a) < Index(b) means that operation a returned before operation b was invoked.
func (h *History) Tied() bool { return h.tied }

// Vague reports whether the recorded times are too imprecise to order the operations of each
// process. InOrder returns a history with a different time for each event.
func (h *History) Vague() bool { return h.vague }

// InOrder returns a copy of the history in which the time of each event is its index.
func (h *History) InOrder() *History {
	c := *h
	c.tied, c.vague = false, false
	c.invoke, c.done = make([]int64, h.Len()), make([]int64, h.Len())
	for i := range h.Len() {
		c.invoke[i], c.done[i] = int64(h.invIdx[i]), int64(h.retIdx[i])
		if h.retIdx[i] < 0 {
			c.done[i] = int64(Forever)
		}
	}
	return &c
}

// The following methods return one field of operation i, which is a number from 0 to Len()-1.

// Invoke returns the time when operation i was invoked.
func (h *History) Invoke(i int) time.Duration { return time.Duration(h.invoke[i]) }

// Return returns the time when operation i completed. It is Forever if the outcome is unknown.
func (h *History) Return(i int) time.Duration {
	if h.typ[i] == Info {
		return Forever
	}
	return time.Duration(h.done[i])
}

// Done returns the time when the completion of operation i was recorded. It is Forever if there is
// no completion.
func (h *History) Done(i int) time.Duration { return time.Duration(h.done[i]) }

// Type returns the outcome of operation i: OK, Fail or Info.
func (h *History) Type(i int) Type { return h.typ[i] }

// Process returns the process that invoked operation i.
func (h *History) Process(i int) Process { return Process(h.process[i]) }

// F returns the kind of operation i, such as "read".
func (h *History) F(i int) string { return h.fs.names[h.kind[i]] }

// KeyID returns the key of operation i, as an index in Keys.
func (h *History) KeyID(i int) int { return int(h.key[i]) }

// Keys returns all keys, in the order in which they were first used. The caller must not change the
// slice.
func (h *History) Keys() []string { return h.keys.names }

// Fs returns all kinds of operations, in the order in which they were first used.
func (h *History) Fs() []string { return h.fs.names }

// FID returns the kind of operation i, as an index in Fs.
func (h *History) FID(i int) int { return int(h.kind[i]) }

// Nodes returns all nodes to which clients were connected or redirected. It contains "" if the node
// of an operation is unknown.
func (h *History) Nodes() []string { return h.nodes.names }

// NodeID returns the node to which the process of operation i is connected, as an index in Nodes.
func (h *History) NodeID(i int) int { return int(h.node[i]) }

// ServerID returns the node that handled operation i, as an index in Nodes. It differs from NodeID
// if the client was redirected.
func (h *History) ServerID(i int) int {
	if h.server == nil {
		return int(h.node[i])
	}
	return int(h.server[i])
}

// Server returns the name of the node that handled operation i, or "" if it is unknown.
func (h *History) Server(i int) string { return h.nodes.names[h.ServerID(i)] }

// In returns the argument of operation i: the value in its invocation.
func (h *History) In(i int) Value { return h.in[i] }

// Out returns the result of operation i: the value in its completion. It is None if there is no
// completion.
func (h *History) Out(i int) Value { return h.out[i] }

// Observed returns the value that a failed compare-and-set found, or None.
func (h *History) Observed(i int) Value {
	if h.observed == nil {
		return None
	}
	return h.observed[i]
}

// Version returns the version that the system returned for operation i, or 0 if there is none. See
// Event.Version.
func (h *History) Version(i int) int64 {
	if h.version == nil {
		return 0
	}
	return h.version[i]
}

// HasVersions reports whether any operation has a version.
func (h *History) HasVersions() bool { return h.version != nil }

// Form returns how operation i was sent, or "". See Event.Form.
func (h *History) Form(i int) string {
	if h.form == nil {
		return ""
	}
	return h.forms.names[h.form[i]]
}

// Error returns the error in the completion of operation i, or "".
func (h *History) Error(i int) string {
	if h.errors == nil {
		return ""
	}
	return h.errs.names[h.errors[i]]
}

// Index returns the event index of operation i's invocation.
func (h *History) Index(i int) int { return int(h.invIdx[i]) }

// Ret returns the event index of operation i's completion, or -1 if there is none.
func (h *History) Ret(i int) int { return int(h.retIdx[i]) }

// Pair returns the two elements of an array for which IsPair is true.
func (h *History) Pair(v Value) (a, b Value) {
	p := h.pairs[v>>2]
	return p[0], p[1]
}

// Go returns v as a Go value: nil, bool, int64, float64, string, []any or map[string]any.
func (h *History) Go(v Value) any {
	switch int(v & 3) {
	case tagInt:
		return int64(v) >> 2
	case tagPair:
		a, b := h.Pair(v)
		return []any{h.Go(a), h.Go(b)}
	case tagOther:
		return h.others[v>>2]
	}
	if i, done, ok := v.txn(); ok {
		return h.txns.value(i, done)
	}
	if v == False || v == True {
		return v == True
	}
	return nil
}

// Operation returns operation i with all its fields.
func (h *History) Operation(i int) Operation {
	o := Operation{
		Process: h.Process(i), Type: h.typ[i], F: h.F(i), Key: h.keys.names[h.key[i]],
		In: h.Go(h.in[i]), Out: h.Go(h.out[i]),
		Invoke: h.Invoke(i), Return: h.Return(i), Done: h.Done(i),
		Node: h.nodes.names[h.node[i]], Form: h.Form(i), Error: h.Error(i), Version: h.Version(i), Index: h.Index(i), Ret: h.Ret(i),
	}
	if v := h.Observed(i); v != None {
		o.Observed = &Seen{h.Go(v)}
	}
	if h.ServerID(i) != h.NodeID(i) {
		o.Server = h.Server(i)
	}
	return o
}

// Operations returns all operations in invocation order.
func (h *History) Operations() iter.Seq[Operation] {
	return func(yield func(Operation) bool) {
		for i := range h.Len() {
			if !yield(h.Operation(i)) {
				return
			}
		}
	}
}

// At maps the event index of an invocation to the index of its operation, in O(log n). It returns
// -1 if the event is not an invocation.
func (h *History) At(index int) int {
	lo, hi := 0, len(h.invIdx)
	for lo < hi {
		if m := (lo + hi) / 2; int(h.invIdx[m]) < index {
			lo = m + 1
		} else {
			hi = m
		}
	}
	if lo < len(h.invIdx) && int(h.invIdx[lo]) == index {
		return lo
	}
	return -1
}

// Events returns the events of h in order.
func (h *History) Events() iter.Seq[Event] {
	return func(yield func(Event) bool) {
		fault := 0
		for index, n := range h.eventCodes() {
			var op Event
			switch {
			case n > 0:
				i := int(n - 1)
				op = Event{Time: h.Invoke(i), Type: Invoke, Value: h.Go(h.in[i])}
				h.fill(&op, i)
			case n < 0:
				i := int(-n - 1)
				op = Event{Time: h.Done(i), Type: h.typ[i], Value: h.Go(h.out[i]), Form: h.Form(i), Error: h.Error(i), Version: h.Version(i)}
				if o := h.Observed(i); o != None {
					op.Observed = &Seen{h.Go(o)}
				}
				if h.ServerID(i) != h.NodeID(i) {
					op.Server = h.Server(i)
				}
				h.fill(&op, i)
			case fault < len(h.Faults):
				op = h.Faults[fault]
				fault++
			}
			op.Index = index
			if !yield(op) {
				return
			}
		}
	}
}

// eventCodes returns for each event i+1 if it invokes operation i, -(i+1) if it completes it, and 0
// for a fault.
func (h *History) eventCodes() []int32 {
	at := make([]int32, h.events)
	for i := range h.Len() {
		at[h.invIdx[i]] = int32(i + 1) //nolint:gosec // fewer than 2^31 events
		if r := h.retIdx[i]; r >= 0 {
			at[r] = -int32(i + 1) //nolint:gosec // fewer than 2^31 events
		}
	}
	return at
}

func (h *History) fill(op *Event, i int) {
	op.Process, op.F, op.Key, op.Node = h.Process(i), h.F(i), h.keys.names[h.key[i]], h.nodes.names[h.node[i]]
}
