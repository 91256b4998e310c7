package history

import (
	"cmp"
	"fmt"

	"github.com/faultline-dev/faultline/history/internal/guess"
	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// values is the loader's memory for the values of a record.
type values struct {
	event         Event
	value         Value
	steps, called steps
	text          []byte
	grouping      guess.Grouping // of the values in CSV
	spellings     map[any]string // how each fraction in CSV was first written as an argument

	observedAlways        bool // invocations have the field observed too
	shared                bool // some field is both the argument and the result
	staleKeys, staleKinds bool // History.keys or History.fs may have unused names
}

// ready returns a stored value in the form of Event.Value, without an allocation.
func (l *loader) ready(v Value) any {
	l.values.value = v
	return &l.values.value
}

// valueAt stores the value at a node in the history.
func (l *loader) valueAt(t *syntax.Tape, at int) Value {
	switch n := &t.Nodes[at]; {
	case at == 0 || n.Kind == syntax.Null:
		return Nil
	case n.Kind == syntax.Int:
		return Int(n.N)
	case n.Kind == syntax.List && n.N == 2 && !l.mayBeSteps(t, at):
		return l.h.pair(l.valueAt(t, at+1), l.valueAt(t, t.After(at+1)))
	case t.IsText(at):
		l.values.text = append(append(append(l.values.text[:0], '"'), t.Text(at)...), '"')
		if v, ok := l.b.index[string(l.values.text)]; ok && l.h.others[v>>2] == any(l.fields.String(t.Text(at))) {
			return v
		}
	}
	v, err := l.b.value(l.fields.Plain(at))
	if err != nil {
		l.fields.Fail(err)
	}
	return v
}

// isFractionInCSV reports whether a node is a cell such as 1.10, which may be a number or a text.
func (l *loader) isFractionInCSV(t *syntax.Tape, at int) bool {
	if l.fields.Syntax != syntax.CSV || t.Nodes[at].Kind != syntax.Number {
		return false
	}
	_, isFloat := l.fields.Plain(at).(float64)
	return isFloat
}

// argumentAt is like valueAt. It notices if two updates spell one fraction differently, and so may mean two values.
func (l *loader) argumentAt(t *syntax.Tape, at int) Value {
	if l.isFractionInCSV(t, at) && l.h.origin.doubt == "" {
		number, text := l.fields.Plain(at), string(t.Text(at))
		if first := cmp.Or(l.values.spellings[number], text); first != text {
			l.h.origin.doubt = fmt.Sprintf("%s in line %d is the same number as %s; if they are different values, "+
				"put a letter before each, as in v%[1]s, and otherwise spell them alike", text, l.line, first)
		}
		l.values.spellings[number] = text
	}
	return l.valueAt(t, at)
}

// resultAt is like valueAt. A pair that repeats the argument shares its memory.
func (l *loader) resultAt(t *syntax.Tape, at int, argument Value) Value {
	before := len(l.h.pairs)
	v := l.valueAt(t, at)
	if v.IsPair() && l.h.same(v, argument) {
		l.h.pairs = l.h.pairs[:before]
		return argument
	}
	return v
}

func (h *History) same(v, w Value) bool {
	if !v.IsPair() || !w.IsPair() {
		return v == w
	}
	a, b := h.pairs[v>>2], h.pairs[w>>2]
	return h.same(a[0], b[0]) && h.same(a[1], b[1])
}

// checkRounding refuses a history in which a large float may or may not mean another of its numbers.
func (l *loader) checkRounding() error {
	if len(l.fields.Rounded) == 0 {
		return nil
	}
	var check func(x any) error
	check = func(x any) (err error) {
		switch x := x.(type) {
		case []any:
			for _, e := range x {
				err = cmp.Or(err, check(e))
			}
		case map[string]any:
			for _, e := range x {
				err = cmp.Or(err, check(e))
			}
		default:
			if f, ok := guess.Large(x); ok && l.fields.Rounded[f] != "" && l.fields.Rounded[f] != syntax.Spell(x) {
				return fmt.Errorf("the history has %s and the float %g, which may be that number after rounding; write large numbers as integers or strings", syntax.Spell(x), f)
			}
		}
		return err
	}
	for h, i := l.h, 0; i < h.Len(); i++ {
		if err := check(h.Go(h.in[i])); err != nil {
			return h.ErrorAt(h.Index(i), err)
		}
		if err := check([]any{h.Go(h.out[i]), h.Go(h.Observed(i))}); err != nil {
			return h.ErrorAt(h.Ret(i), err)
		}
	}
	return nil
}
