package guess

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// This file finds the fields of a record for a user's own model. The names of operations mean nothing here, and
// arguments and results stay whole.

// Verbatim is history.Verbatim.
type Verbatim struct {
	ByKey bool
	Reads []string
}

// A Struct describes the inputs, or the outputs, that are objects.
type Struct struct { //nolint:recvcheck // only the methods that fill it need a pointer
	// Whole is set if the user has named the field with the argument or the result.
	Whole bool
	// Taken has the fields that belong to the record, such as the name of the operation and its key.
	Taken []string
}

// OnlyValue returns the field "value" of an object, and whether the object has nothing else that a model could need.
func (s Struct) OnlyValue(object map[string]any) (value any, ok bool) {
	others := 0
	for name, field := range object {
		if slices.Contains(s.Taken, name) {
			continue
		}
		others++
		if meanings()[fold(name)].role != RoleValue || others > 1 {
			return nil, false
		}
		value = field
	}
	return value, true
}

// lookInside is unwrap for a user's own model.
func (f *Fields) lookInside(t *syntax.Tape) {
	hasNoSides := f.At[RoleInput]|f.At[RoleOutput] == 0
	if hasNoSides && f.At[RoleF] == 0 {
		f.openEvent(t)
	}
	if f.typeNamesOperation(t) {
		f.move(RoleType, RoleF)
	}
	if IsMap(t, f.At[RoleInput]) {
		f.takeNameAndKey(t)
		f.takeDeclared(t, RoleInput, &f.Inputs)
	}
	switch {
	case f.tagged(t, f.At[RoleOutput]):
		f.openTagged(t, false)
		f.Outputs.Whole = true
	case IsMap(t, f.At[RoleOutput]):
		f.whole = f.At[RoleOutput]
		f.takeDeclared(t, RoleOutput, &f.Outputs)
	}
}

// typeNamesOperation reports whether a field such as "kind" has the name of a whole operation, even one like "commit".
func (f *Fields) typeNamesOperation(t *syntax.Tape) bool {
	typ, input := f.At[RoleType], f.At[RoleInput]
	switch {
	case typ == 0, f.At[RoleF] != 0, f.At[RoleCall] == 0, f.From[RoleType].Declared:
		return false
	case IsMap(t, input) && f.rolesIn(t, input)&naming != 0:
		return false
	}
	return !slices.Contains([]string{"invoke", "ok", "fail", "info"}, string(t.Name(typ)))
}

// takeNameAndKey finds the name and the key of an operation in its input, unless the record has them.
func (f *Fields) takeNameAndKey(t *syntax.Tape) {
	isUnnamed := f.At[RoleF] == 0
	if isUnnamed {
		f.takeField(t, RoleF, func(c *Column) bool { return c.role == RoleF })
		f.takeField(t, RoleF, func(c *Column) bool { return c.role == RoleType })
	}
	f.takeField(t, RoleKey, func(c *Column) bool {
		return c.role == RoleKey && (isUnnamed || f.Verbatim.ByKey && fold(c.Name) == "key")
	})
}

// takeField gives a role that the record lacks to the first field of the input that fits.
func (f *Fields) takeField(t *syntax.Tape, r Role, fits func(*Column) bool) {
	input := f.At[RoleInput]
	for key := input + 1; key < t.After(input) && f.At[r] == 0; key = t.After(t.After(key)) {
		c := Column{Name: string(t.Name(key))}
		c.meaning = meanings()[fold(c.Name)]
		f.declare(&c)
		if fits(&c) {
			f.At[r], f.From[r] = t.After(key), f.column(t.Name(key))
			f.Inputs.take(c.Name)
			f.Structs, f.HasStructs = true, true
		}
	}
}

// takeDeclared gives the fields of an input or output the meanings that the user has declared.
func (f *Fields) takeDeclared(t *syntax.Tape, side Role, s *Struct) {
	object := f.At[side]
	f.From[side].Used = true
	s.Whole = s.Whole || f.From[side].Declared
	for key := object + 1; key < t.After(object) && len(f.Given.Fields) > 0; key = t.After(t.After(key)) {
		meaning, _ := f.Given.declaration(string(t.Name(key)))
		if meaning == "" || meaning == Ignore {
			continue
		}
		c := f.column(t.Name(key))
		c.Node = t.After(key)
		s.take(c.Name)
		switch {
		case c.role == RoleNone:
			f.addExtra(t, c)
		case c.role == RoleValue || c.role == side:
			f.At[side], f.From[side], s.Whole = c.Node, c, true
		case f.At[c.role] == 0:
			f.At[c.role], f.From[c.role] = c.Node, c
		}
	}
}

func (s *Struct) take(name string) {
	if len(s.Taken) < maxColumns && !slices.Contains(s.Taken, name) {
		s.Taken = append(s.Taken, name)
	}
}

// CheckFlags refuses a field such as "swapped", since it can be a result for the model as well as an outcome.
func (f *Fields) CheckFlags(t *syntax.Tape) error {
	for _, c := range f.Extra {
		if c.Signal == Applied && !c.Declared && !Blank(t, c.Node) {
			return fmt.Errorf("the model would not see the field %q; pass %s if it is the result, "+
				"or %s to leave out the operations in which it is false", c.Name, c.flag("output"), c.flag(Applied))
		}
	}
	return nil
}

// ExpectedAndNew returns the nodes of an argument that stands in two fields, such as "expected" and "new". value is
// the node of the record's own argument, which can be the second of the two.
func (f *Fields) ExpectedAndNew(t *syntax.Tape, value int) (expected, wanted int, ok bool) {
	expected, wanted = f.At[RoleExpected], f.At[RoleNew]
	switch {
	case expected == 0:
	case value == 0:
		ok = f.Has(t, RoleExpected) || f.Has(t, RoleNew)
	case Zero(t, expected) && Zero(t, wanted): // a table or a struct has these fields in all records
	case f.Has(t, RoleNew):
		ok = Zero(t, value) || f.Label(value) == f.Label(wanted)
	case t.Nodes[value].Kind != syntax.List && fold(f.From[RoleExpected].Name) != "from":
		return f.Take(t, RoleExpected), value, true
	}
	if !ok {
		return 0, 0, false
	}
	return f.Take(t, RoleExpected), f.Take(t, RoleNew), true
}

// stepNames removes the colons in a transaction of Jepsen, such as [[:r 1 nil]], as from the name of an operation.
func stepNames(list []any) {
	for _, element := range list {
		step, _ := element.([]any)
		if len(step) == 0 {
			continue
		}
		name, _ := step[0].(string)
		if slices.Contains([]string{":r", ":w", ":append", ":send", ":poll"}, name) {
			step[0] = name[1:]
		}
	}
}
