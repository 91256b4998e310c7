package syntax

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// randomList returns a JSON array, mostly of natural numbers, whose separators mostly repeat.
func randomList(r *rand.Rand, depth int) string {
	separators := []string{",", ", ", ",\n        ", " ,\t"}
	others := []string{"-3", "1.5", "2e3", "1234567890123456789012", `"7"`, "null"}
	separator := separators[0]
	var text strings.Builder
	for n := range r.IntN(12) {
		if r.IntN(4) == 0 {
			separator = separators[r.IntN(len(separators))]
		}
		if n > 0 {
			text.WriteString(separator)
		}
		switch choice := r.IntN(8); {
		case choice == 0 && depth > 0:
			text.WriteString(randomList(r, depth-1))
		case choice == 1:
			text.WriteString(others[r.IntN(len(others))])
		default:
			fmt.Fprint(&text, r.IntN(2000))
		}
	}
	return "[" + text.String() + "]"
}

// valueAt returns a node in the form of encoding/json, with numbers as texts.
func valueAt(tape *Tape, at int) any {
	switch node := tape.Nodes[at]; node.Kind { //nolint:exhaustive // randomList has no other kinds
	case Int:
		return node.N
	case Null:
		return nil
	case List:
		list, element := make([]any, node.N), at+1
		for i := range list {
			list[i] = valueAt(tape, element)
			element = tape.After(element)
		}
		return list
	}
	return string(tape.Text(at))
}

func TestListsAgreeWithEncodingJSON(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		text := randomList(r, 2)
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		var want any
		var tape Tape
		_, err := tape.ParseJSON([]byte(text))
		if err := errors.Join(err, decoder.Decode(&want)); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if got := valueAt(&tape, 0); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("%s is read as %v", text, got)
		}
	}
}

func TestNumbersCountTowardTheLimitOfValues(t *testing.T) {
	var tape Tape
	for elements, want := range map[int]error{MaxValues - 1: nil, MaxValues: ErrValues} {
		text := "[" + strings.Repeat("1,", elements-1) + "1]"
		if _, err := tape.ParseJSON([]byte(text)); !errors.Is(err, want) {
			t.Errorf("a list of %d numbers: %v, want %v", elements, err, want)
		}
	}
}
