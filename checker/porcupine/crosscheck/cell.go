package crosscheck

import (
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// A cell holds one value at a time: a register, a key of a cache, or the data that a lock guards.
// Its calls have the codes of model.Register, or CodeExpire.

// CodeExpire removes the value A if the cell still has it, and does nothing otherwise.
const CodeExpire = model.CodeNot + 1

// cell is a register whose values can expire.
type cell struct {
	model.Machine

	initial history.Value
	text    func(history.Value) string
}

func newCell(initial history.Value, text func(history.Value) string) cell {
	return cell{model.CASRegister().New(nil), initial, text}
}

func (c cell) Init() model.State                  { return model.State(c.initial) }
func (c cell) DescribeState(s model.State) string { return c.text(history.Value(s)) }

func (c cell) Step(s model.State, op model.Op) (model.State, bool) {
	switch {
	case op.Code != CodeExpire:
		return c.Machine.Step(s, op)
	case s == model.State(op.A):
		return model.State(history.Nil), true
	}
	return s, true
}

// gives returns the value that a call puts into the cell, and false for a call that only reads.
func (c Call) gives() (history.Value, bool) {
	switch c.Op.Code {
	case model.CodeWrite:
		return c.Op.A, true
	case model.CodeCAS:
		return c.Op.B, true
	case CodeExpire:
		return history.Nil, true
	}
	return history.None, false
}

// cellKey returns the key of a cell. Its whole lacks the optional calls whose values nobody has seen. That keeps
// the verdict: such a part is sound, and its legal order is one of all calls in which the others had no effect.
func cellKey(o Object) key {
	excludes := func(c Call) bool { return c.Op.Code == model.CodeNot }
	if slices.ContainsFunc(o.Calls, excludes) { // any write can explain a call that only excludes a value
		return key{whole: o, parts: func(w witness) []Object { return []Object{o.until(w)} }}
	}
	return key{
		whole: o.closed(func(c Call) bool { return !c.Optional() }, nil),
		parts: func(w witness) []Object {
			chosen := func(c Call) bool { return w[c.Source] }
			between := o.only(chosen).Calls
			return []Object{o.unconditional(chosen).closed(chosen, between), o.closed(chosen, between)}
		},
	}
}

// unconditional turns each compare-and-set that is not chosen into a write. Otherwise each would bring the one before
// it into a part. That is sound, because a write is legal wherever the compare-and-set is, and has the same effect.
func (o Object) unconditional(chosen func(Call) bool) Object {
	calls := slices.Clone(o.Calls)
	for i, c := range calls {
		if c.Op.Code == model.CodeCAS && !chosen(c) {
			calls[i].Op = model.Op{Code: model.CodeWrite, A: c.Op.B}
		}
	}
	return o.with(calls)
}

// closed returns the chosen calls of a cell. For each call in the result that needs a value, the result also
// has all calls that can have given it this value. A call cannot have done so if it began too late, or if one
// of the calls in `between` has certainly replaced its value.
//
// This part is sound. In a legal order of the whole, a call that needs a value gets it from the last call before
// it that had an effect, or else from the initial state. The part has that call too, and only calls without an
// effect stand between the two. So the same order is legal for the part.
func (o Object) closed(chosen func(Call) bool, between []Call) Object {
	givers := map[history.Value][]int{} // of each value, the calls that are not yet in the part
	written := map[history.Value]time.Duration{}
	kept := make([]bool, len(o.Calls))
	var pending []int
	for i, c := range o.Calls {
		v, gives := c.gives()
		if gives {
			written[v] = max(written[v], c.To)
		}
		if chosen(c) {
			kept[i], pending = true, append(pending, i)
		} else if gives {
			givers[v] = append(givers[v], i)
		}
	}
	for ; len(pending) > 0; pending = pending[1:] {
		needy := o.Calls[pending[0]]
		if needy.Op.Code == model.CodeWrite {
			continue
		}
		replaced := lastReplacement(between, needy.From)
		givers[needy.Op.A] = slices.DeleteFunc(givers[needy.Op.A], func(i int) bool {
			giver := o.Calls[i]
			done := giver.To
			if giver.Op.Code == CodeExpire { // a value cannot expire after it was replaced
				done = min(done, written[giver.Op.A])
			}
			if kept[i] = giver.From <= needy.To && done >= replaced; kept[i] {
				pending = append(pending, i)
			}
			return kept[i]
		})
	}
	var calls []Call
	for i, c := range o.Calls {
		if kept[i] {
			calls = append(calls, c)
		}
	}
	return o.with(calls)
}

// lastReplacement returns the latest invocation of a call that had certainly replaced the value before a time.
func lastReplacement(calls []Call, before time.Duration) time.Duration {
	last := -history.Forever
	for _, c := range calls {
		if (c.Op.Code == model.CodeWrite || c.Op.Code == model.CodeCAS) && c.To < before {
			last = max(last, c.From)
		}
	}
	return last
}
