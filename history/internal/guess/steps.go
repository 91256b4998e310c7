package guess

import (
	"cmp"
	"strings"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// StepKind is the kind of a micro-operation.
type StepKind uint8

// The kinds have the numbers of history.MopKind.
const (
	StepAppend StepKind = iota
	StepWrite
	StepRead
	StepSend
	StepPoll
)

// kindNamed returns the kind of micro-operation that a word stands for. strict accepts only the
// words that are unlikely in a value that is no transaction.
func kindNamed(word []byte, strict bool) (StepKind, bool) {
	switch string(word) {
	case "r", "read":
		return StepRead, true
	case "append":
		return StepAppend, true
	case "w", "write":
		return StepWrite, true
	case "send":
		return StepSend, !strict
	case "poll":
		return StepPoll, !strict
	case "get":
		return StepRead, !strict
	case "put", "set":
		return StepWrite, !strict
	case "a":
		return StepAppend, !strict
	}
	if len(word) <= MaxName {
		if lower := strings.ToLower(string(word)); lower != string(word) {
			return kindNamed([]byte(lower), strict)
		}
	}
	return 0, false
}

// Step returns the kind of the micro-operation at a node, and the nodes of its key and value, or 0.
// It is a list such as ["r", "x", 1], or a map such as {"op": "r", "key": "x", "value": 1}.
func Step(t *syntax.Tape, at int, strict bool) (kind StepKind, key, value int, ok bool) {
	n, name := &t.Nodes[at], at+1
	switch {
	case n.Kind == syntax.List && n.N >= 1 && n.N <= 3:
		if n.N > 1 {
			key = t.After(name)
		}
		if n.N > 2 {
			value = t.After(key)
		}
	case n.Kind == syntax.Map && !strict:
		name = 0
		for k := at + 1; k < t.After(at); k = t.After(t.After(k)) {
			switch meanings()[fold(string(t.Name(k)))].role {
			case RoleF, RoleType:
				name = t.After(k)
			case RoleKey:
				key = t.After(k)
			case RoleValue:
				value = t.After(k)
			default:
				return 0, 0, 0, false
			}
		}
	default:
		return 0, 0, 0, false
	}
	if kind, ok = kindNamed(t.Name(name), strict); kind == StepPoll {
		return kind, 0, cmp.Or(key, value), ok && (key == 0 || value == 0)
	}
	return kind, key, value, ok && key != 0
}
