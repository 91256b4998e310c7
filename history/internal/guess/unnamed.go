package guess

import (
	"fmt"
	"strings"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// This file explains records whose operation is not in a field of its own. The order of the parts in
// ["PUT", "x", 1] differs between programs, so such a record is refused with the form that is expected.

// MissingOperation returns the error for a record without the name of an operation.
func (f *Fields) MissingOperation(t *syntax.Tape) error {
	var fields []Placed
	for _, r := range []Role{RoleValue, RoleInput} {
		fields = append(fields, f.Placed(r))
	}
	for _, c := range f.Extra {
		fields = append(fields, Placed{c, c.Node})
	}
	for _, p := range fields {
		if p.At != 0 && f.containsOperation(t, p.At) {
			return fmt.Errorf(`the field "f" is missing, and %w`, f.wholeOperation(t, p))
		}
	}
	if f.Structs && len(f.Extra) == 0 {
		return fmt.Errorf("%w; if Go wrote the file, export the fields of the input's struct", f.Missing("f"))
	}
	if len(f.Extra) > 0 {
		return fmt.Errorf("no field names the operation, such as read or write; the unknown fields are %s; "+
			"say what they mean, as in --field 'NAME=op'; other meanings are client, key, value, start, end and status",
			Enumerate(names(f.Extra)))
	}
	return fmt.Errorf("%w; expected the operation in a field of its own, as in %s", f.Missing("f"), f.Example())
}

// containsOperation reports whether a list, map or sentence has the name of an operation in it.
func (f *Fields) containsOperation(t *syntax.Tape, at int) bool {
	if t.IsText(at) {
		return HasArguments(string(t.Name(at)))
	}
	for e := at + 1; e < t.After(at); e = t.After(e) {
		if t.IsText(e) && f.OperationName(t.Name(e)).Class != Unclassed {
			return true
		}
	}
	return false
}

// HasArguments reports whether a text is an operation with its arguments, such as "PUT x 1" or "get(x)".
func HasArguments(text string) bool {
	end := strings.IndexAny(text, " (")
	return end > 0 && ClassOf(text[:end]) != Unclassed
}

// wholeOperation returns the error for a field that has an operation together with its arguments.
func (f *Fields) wholeOperation(t *syntax.Tape, p Placed) error {
	found := fmt.Sprintf("%q has the operation together with its arguments: %.80s", p.Column.Name, f.Describe(p.At))
	if IsMap(t, p.At) && f.rolesIn(t, p.At)&naming != 0 {
		return fmt.Errorf("%s; pass %s to read the fields inside it", found, p.Column.flag("input"))
	}
	return fmt.Errorf("%s; give each part its own field, as in %s", found, f.Example())
}

// Example returns the fields of a write in the syntax of the file.
func (f *Fields) Example() string {
	switch f.Syntax {
	case syntax.CSV:
		return "the columns f,key,value with the cells put,x,1"
	case syntax.JSON:
		return `{"f":"put","key":"x","value":1}`
	default:
		return `{:f :put, :key "x", :value 1}`
	}
}
