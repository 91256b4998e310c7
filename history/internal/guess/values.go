package guess

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/faultline-dev/faultline/history/decimal"
	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// decoded converts the nodes of a record. Node 0 stands for a missing field, which is null.
type decoded struct {
	tape    *syntax.Tape
	Err     error // the first error in the current record
	strings [syntax.Slots]string
	isExact bool // it is an error if a conversion loses anything

	// Text that is not UTF-8 is read as Latin-1. That could make different values equal only in a
	// file that has both.
	Latin, unicode bool
	// Rounded has the large floats, which may be rounded integers, with the text of their exact values.
	Rounded map[float64]string
}

// Fail notes an error in the current record.
func (v *decoded) Fail(err error) {
	if v.Err == nil {
		v.Err = err
	}
}

// String returns text that is a value or a key.
func (v *decoded) String(text []byte) string {
	slot := &v.strings[syntax.SlotOf(text)]
	if *slot == string(text) {
		return *slot
	}
	s := string(text)
	if !utf8.ValidString(s) {
		s, _ = charmap.ISO8859_1.NewDecoder().String(s) // each byte has a character of its own
		v.Latin = true
	} else if utf8.RuneCountInString(s) != len(s) {
		v.unicode = true
	} else if len(s) <= MaxName {
		*slot = s
	}
	if v.Latin && v.unicode {
		v.Fail(fmt.Errorf("some strings, such as %+q, are UTF-8 and others are not UTF-8; encode binary values, for example as hexadecimal", s))
	}
	return s
}

// Label returns the text of a field that no verdict depends on, such as an error.
func (v *decoded) Label(at int) string {
	if at == 0 {
		return ""
	}
	if !v.tape.IsText(at) {
		return fmt.Sprint(v.Lenient(at))
	}
	text := v.tape.Text(at)
	if slot := v.strings[syntax.SlotOf(text)]; slot == string(text) {
		return slot
	}
	if utf8.RuneCount(text) == len(text) && utf8.Valid(text) {
		return v.String(text)
	}
	return strings.ToValidUTF8(string(text), "\uFFFD")
}

// Describe returns a value for an error.
func (v *decoded) Describe(at int) string {
	if v.tape.IsText(at) {
		return fmt.Sprintf("%q", v.tape.Name(at))
	}
	return syntax.Spell(v.Lenient(at))
}

// Lenient is like plain, for a value that no verdict depends on. It never fails.
func (v *decoded) Lenient(at int) any {
	err, latin, unicode, rounded := v.Err, v.Latin, v.unicode, v.Rounded
	v.Rounded = nil
	x := v.Plain(at)
	v.Err, v.Latin, v.unicode, v.Rounded = err, latin, unicode, rounded
	return x
}

// Plain returns a value in the types of JSON. A keyword becomes a string with its colon, or without
// it as the key of a map. A set becomes a sorted list.
func (v *decoded) Plain(at int) any {
	t := v.tape
	n := t.Nodes[at]
	if at == 0 {
		return nil
	}
	switch n.Kind {
	case syntax.Null:
	case syntax.False, syntax.True:
		return n.Kind == syntax.True
	case syntax.Int:
		return n.N
	case syntax.Number:
		return v.number(string(t.Text(at)))
	case syntax.String, syntax.Keyword:
		return v.String(t.Text(at))
	case syntax.List, syntax.Set:
		list := make([]any, n.N)
		for i, e := 0, at+1; i < len(list); i, e = i+1, t.After(e) {
			list[i] = v.Plain(e)
		}
		if n.Kind == syntax.Set {
			sortSet(list)
		}
		if v.isExact {
			stepNames(list)
		}
		return list
	case syntax.Map:
		m := make(map[string]any, n.N/2)
		for key := at + 1; key < t.After(at); key = t.After(t.After(key)) {
			k := v.Plain(key)
			name, ok := k.(string)
			if !ok {
				name = fmt.Sprint(k)
			} else if t.Nodes[key].Kind == syntax.Keyword {
				name = name[1:]
			}
			if _, twice := m[name]; twice && v.isExact {
				v.Fail(fmt.Errorf("two keys of a map would both be named %.64q", name))
			}
			m[name] = v.Plain(t.After(key))
		}
		return m
	}
	return nil
}

func (v *decoded) number(text string) any {
	x, rounded, err := syntax.ParseNumber(text)
	if err != nil {
		v.Fail(err)
		return text
	}
	if _, isFloat := x.(float64); v.isExact && (isFloat || !isLarge(x)) {
		v.Fail(decimal.CheckFloat(strings.TrimSuffix(text, "M")))
	}
	if rounded {
		if v.Rounded == nil {
			v.Rounded = map[float64]string{}
		}
		f, _ := Large(x)
		v.Rounded[f] = syntax.Spell(x)
	}
	return x
}

// Large returns the float that is nearest to x, if x is a number that a float may not hold.
func Large(x any) (float64, bool) {
	var f float64
	switch x := x.(type) {
	case int64:
		f = float64(x)
	case float64:
		f = x
	case json.Number:
		f, _ = x.Float64() // infinite if it is too large
	}
	return f, math.Abs(f) >= syntax.Exact
}

func isLarge(x any) bool {
	_, large := Large(x)
	return large
}

// sortSet sorts the elements of a set, so that equal sets become equal lists. Integers come first,
// then all others in the order of their text.
func sortSet(set []any) {
	type element struct {
		value any
		n     int64
		text  string
	}
	list := make([]element, len(set))
	for i, v := range set {
		n, ok := v.(int64)
		if list[i] = (element{v, n, ""}); !ok {
			text, _ := syntax.AppendValue(nil, v, 0) // plain returns only types that appendValue accepts
			list[i].text = string(text)
		}
	}
	slices.SortFunc(list, func(a, b element) int { return cmp.Or(cmp.Compare(a.text, b.text), cmp.Compare(a.n, b.n)) })
	for i, e := range list {
		set[i] = e.value
	}
}

// Blank reports whether a node is missing, null or the empty string.
func Blank(t *syntax.Tape, at int) bool {
	return at == 0 || t.Nodes[at].Kind == syntax.Null || t.IsText(at) && len(t.Text(at)) == 0
}
