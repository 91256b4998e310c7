package crosscheck

import (
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// maxElements is the most elements in a part of a set: each needs a bit of a positive model.State.
const maxElements = 62

// element is an element of a set. Package model knows it by its hash.
type element struct {
	hash history.Value
	text string
}

func elementOf(v any) element {
	return element{history.Value(model.HashAny(v)), model.TextOf(v)} //nolint:gosec // only the bit pattern matters
}

// setKey returns the key of a set. Its whole lacks the optional adds of elements that nobody has seen. That
// keeps the verdict, because every read is right if such an add had no effect.
func (s Subject) setKey(o Object) key {
	seen := map[history.Value]bool{}
	for _, c := range o.Calls {
		switch {
		case c.Op.Code == model.CodeReadSet:
			for _, v := range s.listed(c) {
				seen[history.Value(model.HashAny(v))] = true //nolint:gosec // as above
			}
		case c.Op.Code == model.CodeContains && c.Op.B == history.True:
			seen[c.Op.A] = true
		}
	}
	whole := o.only(func(c Call) bool { return !c.Optional() || c.Op.Code != model.CodeAdd || seen[c.Op.A] })
	return key{whole: whole, parts: func(w witness) []Object { return s.setParts(o.until(w), w) }}
}

// listed returns the elements that a read of the whole set has returned.
func (s Subject) listed(c Call) []any {
	list, _ := s.History.Go(s.History.Out(c.Source)).([]any)
	return list
}

// setParts returns the parts of o for the elements that a witness names: each alone, and then all together.
// After these come the elements that the witness has only read, and last o itself.
func (s Subject) setParts(o Object, w witness) (parts []Object) {
	var named, read []element
	add := func(to []element, v any) []element {
		if len(to) == maxElements || slices.Contains(to, elementOf(v)) {
			return to
		}
		return append(to, elementOf(v))
	}
	for _, c := range o.Calls {
		switch {
		case !w[c.Source]:
		case c.Op.Code != model.CodeReadSet:
			named = add(named, s.History.Go(s.History.In(c.Source)))
		default:
			for _, v := range s.listed(c) {
				read = add(read, v)
			}
		}
	}
	for _, elements := range [][]element{named, read} {
		for _, e := range elements {
			parts = append(parts, s.projected(o, []element{e}))
		}
		if len(elements) > 1 {
			parts = append(parts, s.projected(o, elements))
		}
	}
	return append(parts, o)
}

// projected returns a set as if it had only some elements. It has the calls on these elements, and each read
// says only which of them it has found.
//
// This part is sound: no call on another element changes whether the set has one of these. So a legal order of
// the whole is legal for the part.
func (s Subject) projected(o Object, elements []element) Object {
	m := subset(elements)
	part := Object{Machine: m, Describe: func(c Call) string {
		if c.Op.Code == model.CodeReadSet {
			return "read " + m.DescribeState(model.State(c.Op.B))
		}
		return s.describe(c)
	}}
	for _, c := range o.Calls {
		mask, found := m.bit(c.Op.A), history.Value(0)
		switch {
		case c.Op.Code == model.CodeReadSet:
			mask = 1<<len(m) - 1
			for _, v := range s.listed(c) {
				found |= m.bit(history.Value(model.HashAny(v))) //nolint:gosec // as above
			}
		case c.Op.Code == model.CodeContains && c.Op.B == history.True:
			found = mask
		}
		if mask != 0 {
			c.Op.A, c.Op.B = mask, found
			part.Calls = append(part.Calls, c)
		}
	}
	return part
}

// subset is the model of a few elements of a set. A state has a bit for each. In an operation, A has the bits
// that it concerns, and B those that it has found.
type subset []element

// bit returns 0 for another element.
func (m subset) bit(hash history.Value) history.Value {
	i := slices.IndexFunc(m, func(e element) bool { return e.hash == hash })
	if i < 0 {
		return 0
	}
	return 1 << i
}

func (subset) Init() model.State { return 0 }

func (subset) Step(s model.State, op model.Op) (model.State, bool) {
	mask := model.State(op.A)
	switch op.Code {
	case model.CodeAdd:
		return s | mask, true
	case model.CodeRemove:
		return s &^ mask, true
	}
	return s, s&mask == model.State(op.B)
}

// DescribeState returns words such as "a set with 3 and without 4".
func (m subset) DescribeState(s model.State) string {
	var with, without, words []string
	for i, e := range m {
		if s&(1<<i) != 0 {
			with = append(with, e.text)
		} else {
			without = append(without, e.text)
		}
	}
	if with != nil {
		words = append(words, "with "+strings.Join(with, ", "))
	}
	if without != nil {
		words = append(words, "without "+strings.Join(without, ", "))
	}
	return "a set " + strings.Join(words, " and ")
}
