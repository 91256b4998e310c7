package guess

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Names are the meanings that a user has given; see history.Names.
type Names struct {
	Fields, Operations, Outcomes map[string]string
}

// declaration returns the meaning that the user gave to a field, and the operation to which it is
// limited.
func (n Names) declaration(field string) (meaning, only string) {
	for _, given := range slices.Sorted(maps.Keys(n.Fields)) {
		operation, name, limited := strings.Cut(given, ":")
		switch {
		case fold(given) == fold(field):
			return n.Fields[given], ""
		case limited && fold(name) == fold(field):
			return n.Fields[given], strings.ToLower(operation)
		}
	}
	return "", ""
}

// IsField reports whether a field has a known or a declared meaning.
func (f *Fields) IsField(name []byte) bool {
	if isField(name) {
		return true
	}
	meaning, _ := f.Given.declaration(string(name))
	return meaning != ""
}

// declare gives a column the meaning that the user chose, if any.
func (f *Fields) declare(c *Column) {
	given, only := f.Given.declaration(c.Name)
	if given == "" && c.Nested {
		given, only = f.Given.declaration(c.leaf)
	}
	if given == "" {
		return
	}
	c.Declared, c.misspelt, c.Signal, c.Only = true, RoleNone, "", only
	if given == IfVersion && c.role == RoleVersion { // in a result it remains the version
		c.Signal = given
		return
	}
	c.role, c.rank = meanings()[given].role, -1
	if c.role == RoleNone {
		c.Signal = given
	}
}

// NoteUnusedNames notes the declared fields that the history lacks, since they may be misspelt.
func (f *Fields) NoteUnusedNames() {
	for _, given := range slices.Sorted(maps.Keys(f.Given.Fields)) {
		name := fold(given[strings.LastIndex(given, ":")+1:])
		named := func(c *Column) bool { return fold(c.Name) == name || c.Nested && fold(c.leaf) == name }
		if !slices.ContainsFunc(f.all, named) {
			f.Note("no record has the field %q, which --field names", given)
		}
	}
}

// Validate returns an error if n has an unknown meaning.
func (n Names) Validate() error {
	if len(n.Fields)+len(n.Outcomes) == 0 {
		return nil
	}
	var known []string
	for r := RoleIndex; r < roles; r++ {
		known = append(known, r.String())
	}
	known = append(append(known, "return", "op", "client", "start"), Signals()...)
	for name, meaning := range n.Fields {
		if strings.LastIndex(name, ":") > 0 && !slices.Contains(Signals(), meaning) {
			return fmt.Errorf("--field %s=%s: only these meanings can be limited to one operation: %s",
				name, meaning, strings.Join(Signals(), ", "))
		}
	}
	return cmp.Or(
		Check("--field", n.Fields, known),
		Check("--outcome", n.Outcomes, []string{"ok", "fail", "info", "absent", "invoke", "return"}),
	)
}
