package history

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/history/internal/guess"
	"github.com/faultline-dev/faultline/history/internal/syntax"
	"github.com/faultline-dev/faultline/history/vocabulary"
)

// Verbatim makes Load read a history for a model that faultline does not know. Load then concludes nothing from the
// names of operations, and keeps names, arguments and results as the file has them. It uses only what the model has
// declared. docs/reference/own-workloads.md has the rules.
type Verbatim struct {
	// ByKey says that the model has independent keys. If the file has no field for them, Load looks for them in the
	// arguments.
	ByKey bool
	// Reads names the operations that change nothing.
	Reads []string
}

// hasMops reports whether the operations with a name are read as transactions.
func (l *loader) hasMops(f string) bool { return l.Verbatim == nil && hasMops(f) }

// mayBeSteps reports whether the pair at a node can be a transaction of two steps, which must arrive like any other.
func (l *loader) mayBeSteps(t *syntax.Tape, at int) bool {
	return l.Verbatim != nil && (t.Nodes[at+1].Kind == syntax.List || t.Nodes[t.After(at+1)].Kind == syntax.List)
}

// verbatimArgument stores the argument of an operation. at is the node of its value.
func (l *loader) verbatimArgument(t *syntax.Tape, at int) Value {
	if expected, wanted, ok := l.fields.ExpectedAndNew(t, at); ok {
		return l.h.pair(l.valueAt(t, expected), l.valueAt(t, wanted))
	}
	return l.argumentAt(t, at)
}

// verbatimResult returns the node of the result in a completion, or 0. Beside an output, the field "value" may repeat
// the argument.
func (l *loader) verbatimResult(t *syntax.Tape, argument Value) (int, error) {
	f := l.fields
	value, output := f.Take(t, guess.RoleValue), f.Take(t, guess.RoleOutput)
	switch {
	case f.At[guess.RoleOutput] == 0:
		return value, nil
	case value == 0, l.h.same(l.valueAt(t, value), argument):
		return output, nil
	case output == 0, l.h.same(l.valueAt(t, value), l.valueAt(t, output)):
		return value, nil
	}
	return 0, fmt.Errorf("both %q and %q could be the result; name the other with --field NAME=status or --field NAME=ignore",
		f.From[guess.RoleValue].Name, f.From[guess.RoleOutput].Name)
}

// verbatimValues returns the nodes of the argument and the result of a whole operation, or 0. The field "value" stands
// for whichever the record lacks.
func (l *loader) verbatimValues(t *syntax.Tape, name *guess.OperationName) (in, out int) {
	f := l.fields
	in, out = f.Take(t, guess.RoleInput), f.Take(t, guess.RoleOutput)
	value := f.Take(t, guess.RoleValue)
	switch {
	case f.At[guess.RoleInput] != 0, name.IsRead && out == 0:
		return in, cmp.Or(out, value)
	case f.At[guess.RoleOutput] != 0:
		return value, out
	}
	l.values.shared = l.values.shared || value != 0
	return value, value
}

// finishVerbatim takes arguments and results out of what only wraps them. Each rule applies to the whole file or not at
// all, so that a model gets all values in the same form.
func (l *loader) finishVerbatim() error {
	h, f := l.h, l.fields
	if l.values.shared {
		l.note(`the field "value" is both the argument and the result, unless the model declares the operation as a read`)
	}
	if f.HasStructs {
		if err := cmp.Or(l.unwrapAll(h.in, f.Inputs, "argument"), l.unwrapAll(h.out, f.Outputs, "result")); err != nil {
			return err
		}
	}
	l.takeMisses()
	switch _, someLackKey := h.keys.index[""]; {
	case l.keyed && someLackKey && !l.endLine:
		l.note("the operations without a key use one object of their own")
	case l.keyed:
	case l.Verbatim.ByKey && h.hasOnlyTuples():
		l.note("the arguments are pairs of a key and a value, as in Jepsen's independent tests")
		l.takeKeys()
	default:
		if err := f.CheckForKeys(h.Len()); err != nil {
			return h.ErrorAt(h.Index(0), err)
		}
	}
	return nil
}

// takeMisses gives the result null to the reads that report a missing key as an error, so that the model sees them.
// In faultline's own runs, the program has chosen each outcome itself.
func (l *loader) takeMisses() {
	if l.endLine {
		return
	}
	h, first, count := l.h, 0, 0
	absent := map[string]bool{} // a history repeats the same few errors
	for i := range h.Len() {
		if !slices.Contains(l.Verbatim.Reads, h.F(i)) || h.typ[i] == OK && !l.isZero(h.out[i]) {
			continue
		}
		text := h.Error(i)
		if text == "" && h.typ[i] != OK { // some tests record the error as the value
			text, _ = h.Go(h.out[i]).(string)
		}
		if _, known := absent[text]; !known {
			absent[text] = vocabulary.Absent(text) && !vocabulary.NoError(text)
		}
		if !absent[text] || h.Marked(i, MarkDeclared) {
			continue
		}
		h.typ[i], h.out[i] = OK, Nil
		if h.errors != nil {
			h.errors[i] = 0
		}
		if count == 0 {
			first = i
		}
		count++
	}
	if count > 0 {
		l.note("reads that report a missing key (%d, such as that in %s) have the result null; --outcome overrides this",
			count, l.where(h.Ret(first)))
	}
}

// isZero reports whether a value is what a struct has in an unused field.
func (l *loader) isZero(v Value) bool { return v == Nil || v == Int(0) || l.h.Go(v) == "" }

// unwrapAll replaces the objects in a column by their field "value", if none of them has anything else.
func (l *loader) unwrapAll(column []Value, s guess.Struct, what string) (err error) {
	objects := map[Value]any{}
	for _, v := range column {
		object, isObject := l.h.Go(v).(map[string]any)
		if !isObject {
			continue
		}
		inner, isAlone := s.OnlyValue(object)
		if s.Whole || !isAlone {
			return nil
		}
		objects[v] = inner
	}
	for i, v := range column {
		if inner, isObject := objects[v]; isObject && err == nil {
			column[i], err = l.b.value(inner)
		}
	}
	if len(objects) > 0 {
		l.note(`each %s is the field "value" of its struct, since that has no other data`, what)
	}
	return err
}

// hasOnlyTuples reports whether all operations that can have had an effect have an argument of the form [key value].
func (h *History) hasOnlyTuples() bool {
	found := false
	for i := range h.Len() {
		_, _, isTuple := h.tuple(i, guess.Unclassed)
		if !isTuple && h.typ[i] != Fail {
			return false
		}
		found = found || isTuple
	}
	return found
}

// takeKeys splits the arguments into keys and values. The results of one kind of operation lose their key if all have it.
func (l *loader) takeKeys() {
	h := l.h
	repeatsKey := func(i int, key Value) bool {
		if !h.out[i].IsPair() {
			return false
		}
		first, _ := h.Pair(h.out[i])
		return first == key
	}
	isBare := make([]bool, len(h.fs.names))
	for i := range h.Len() {
		key, _, _ := h.tuple(i, guess.Unclassed)
		if h.typ[i] == OK && h.out[i] != Nil && !repeatsKey(i, key) {
			isBare[h.kind[i]] = true
		}
	}
	for i := range h.Len() {
		key, value, isTuple := h.tuple(i, guess.Unclassed)
		if !isTuple {
			continue
		}
		h.key[i], h.in[i] = h.keys.of(l.keys.of(l, h.Go(key))), value
		if !isBare[h.kind[i]] && repeatsKey(i, key) {
			_, h.out[i] = h.Pair(h.out[i])
		}
	}
	l.values.staleKeys = true
}
