package serial

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A value is a result, or a part of one.
type value struct {
	kind kind
	text string // of a scalar
	// items are the elements of a list, the fields of an object, or the name and the content of a field.
	items []value
}

type kind uint8

const (
	// A literal is null, true, false, a refusal or the class of an error. It is never masked.
	literal kind = iota
	number
	text
	list
	object
	field
)

// A scalar is a number or a text.
type scalar struct {
	kind kind
	text string
}

// resultOf returns what is compared of a call's outcome.
func resultOf(op Op) value {
	switch op.Outcome {
	case Refused:
		return value{text: "refused"}
	case Raised:
		return value{text: "raised " + errorClass(op.Text)}
	default:
		return parse(op.Text)
	}
}

// parse reads JSON. Anything else is a text.
func parse(encoded string) value {
	d := json.NewDecoder(strings.NewReader(encoded))
	d.UseNumber()
	var decoded any
	if d.Decode(&decoded) != nil || d.More() {
		return value{kind: text, text: encoded}
	}
	return valueOf(decoded)
}

// floatDigits is how many digits of a fraction are compared. The last ones depend on the order of additions.
const floatDigits = 12

func valueOf(decoded any) (v value) {
	switch x := decoded.(type) {
	case json.Number:
		f, err := x.Float64()
		if err == nil && strings.ContainsAny(x.String(), ".eE") {
			return value{kind: number, text: strconv.FormatFloat(f, 'g', floatDigits, 64)}
		}
		return value{kind: number, text: x.String()}
	case string:
		if strings.HasPrefix(x, "{") || strings.HasPrefix(x, "[") { // one timestamp must not mask a stored document
			return parse(x)
		}
		return value{kind: text, text: x}
	case bool:
		return value{text: strconv.FormatBool(x)}
	case []any:
		v.kind = list
		for _, item := range x {
			v.items = append(v.items, valueOf(item))
		}
		return v
	case map[string]any:
		v.kind = object
		for _, name := range slices.Sorted(maps.Keys(x)) {
			v.items = append(v.items, value{kind: field, items: []value{{kind: text, text: name}, valueOf(x[name])}})
		}
		return v
	}
	return value{text: "null"}
}

// A pattern says which scalars were the same in all repetitions of a serial run. All others are masked.
type pattern map[scalar]bool

func (p pattern) masks(v value) bool {
	return (v.kind == number || v.kind == text) && !p[scalar{v.kind, v.text}]
}

// walk visits the scalars and literals of a value, each with a path such as ".orders[].id".
func (p pattern) walk(v value, path string, visit func(path string, leaf value)) {
	switch v.kind {
	case list:
		for _, item := range v.items {
			p.walk(item, path+"[]", visit)
		}
	case object:
		for _, f := range v.items {
			name, content := f.items[0], f.items[1]
			visit(path+".(name)", name)
			if p.masks(name) {
				name.text = "*"
			}
			p.walk(content, path+"."+name.text, visit)
		}
	default:
		visit(path, v)
	}
}

// fits reports whether a value is like that of a serial run, apart from what is masked. The order of a list does not
// count, because sets and queries without ORDER BY return their elements in any order.
func (p pattern) fits(serial, actual value) bool {
	switch {
	case serial.kind != actual.kind || len(serial.items) != len(actual.items):
		return false
	case serial.kind == field:
		return p.fits(serial.items[0], actual.items[0]) && p.fits(serial.items[1], actual.items[1])
	case serial.kind == list || serial.kind == object:
		return p.fitInAnyOrder(serial.items, actual.items)
	}
	return p.masks(serial) || serial.text == actual.text
}

// fitInAnyOrder searches a perfect matching by augmenting paths.
func (p pattern) fitInAnyOrder(serial, actual []value) bool {
	partners := slices.Repeat([]int{-1}, len(actual)) // for each actual value, the position of its serial one
	var place func(s int, visited []bool) bool
	place = func(s int, visited []bool) bool {
		for offset := range actual {
			a := (s + offset) % len(actual) // most lists have the same order
			if visited[a] || !p.fits(serial[s], actual[a]) {
				continue
			}
			visited[a] = true
			if partners[a] < 0 || place(partners[a], visited) {
				partners[a] = s
				return true
			}
		}
		return false
	}
	for s := range serial {
		if !place(s, make([]bool, len(actual))) {
			return false
		}
	}
	return true
}

// idPlaces renames the generated ids in some results: it returns for each id all places where it occurs. So two runs
// can be compared although their ids differ, and an id that was handed out twice stays visible.
func (p pattern) idPlaces(results []value) []string {
	places := map[string][]string{}
	for i, result := range results {
		p.walk(result, strconv.Itoa(i), func(path string, leaf value) {
			if p.masks(leaf) && isID(leaf.text) {
				places[leaf.text] = append(places[leaf.text], path)
			}
		})
	}
	var all []string
	for _, paths := range places {
		slices.Sort(paths)
		all = append(all, strings.Join(paths, " "))
	}
	slices.Sort(all)
	return all
}

var (
	// clockTime matches dates, times of day, and Unix times in seconds or finer units.
	clockTime = regexp.MustCompile(`\d{4}-\d\d-\d\d|\d\d:\d\d|\b[12]\d{9}(\d{3}){0,3}\b`)
	fraction  = regexp.MustCompile(`^-?\d+\.\d+(e[-+]\d+)?$`)
)

// shortestID excludes counts and durations, which can be equal by chance.
const shortestID = 7

// isID reports whether a masked scalar is meant to be unique.
func isID(text string) bool {
	return len(text) >= shortestID && !strings.Contains(text, " ") &&
		!fraction.MatchString(text) && !clockTime.MatchString(text)
}

// Sketch returns an outcome without its details: numbers have only their sign, and lists at most two elements.
// States of the stores in which all operations have the same sketches are probably alike.
func Sketch(op Op) string { return sketch(resultOf(op)) }

var (
	// generated matches the words that contain a digit or are too long for a name.
	generated = regexp.MustCompile(`[\w+/=-]{20,}|[[:alnum:]]*\d[[:alnum:]]*`)
	// httpRefusal matches the usual codes with which a web application refuses a request.
	httpRefusal = regexp.MustCompile(`^4(0[0349]|01|10|2[239])$`)
)

func sketch(v value) string {
	_, notNumeric := strconv.ParseFloat(v.text, 64)
	switch {
	case v.kind == literal || v.text == "0" || v.kind == number && httpRefusal.MatchString(v.text):
		return v.text
	case notNumeric == nil && v.text[0] == '-':
		return "-#"
	case notNumeric == nil:
		return "#"
	case v.kind == text:
		return generated.ReplaceAllString(v.text, "#")
	}
	var items []string
	for _, item := range v.items {
		items = append(items, sketch(item))
	}
	slices.Sort(items)
	return "(" + strconv.Itoa(min(len(items), 2)) + " " + strings.Join(slices.Compact(items), " ") + ")"
}
