package syntax

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// This file reads events that are lists, as in the older files of Knossos: [3 :invoke :write 5].

// listFields names the elements of such a list. Only an operation that did not succeed has an error.
var listFields = [...]string{"process", "type", "f", "value", "error"} //nolint:gochecknoglobals // constant

// startsList reports whether a list begins at offset i whose first element is a number or a word. An
// array of events begins with an event instead.
func (t *Tape) startsList(i int) bool {
	s := t.text
	if i >= len(s) || s[i] != '[' && s[i] != '(' {
		return false
	}
	first := t.blank(i + 1)
	return first < len(s) && strings.IndexByte("{[()]}#/", s[first]) < 0
}

// listEvent parses the list at offset i into a Map with the names of listFields.
func (t *Tape) listEvent(i int, syntax Syntax) int {
	start, end := i, closing(t.text[i])
	event := t.open(Map)
	var elements [len(listFields)]int
	n := 0
	for i = t.blank(i + 1); i < len(t.text) && t.text[i] != end; i = t.blank(i) {
		if n == len(listFields) {
			return t.otherList(start, syntax)
		}
		t.addName(listFields[n])
		elements[n] = len(t.Nodes)
		n++
		if syntax == EDN {
			i = t.form(i, 1)
		} else {
			i = t.json(i, 1)
		}
		if i == failed {
			return failed
		}
	}
	if i == len(t.text) {
		return t.short()
	}
	t.close(event, 2*n)
	if !t.isEvent(elements[:n]) {
		return t.otherList(start, syntax)
	}
	return i + 1
}

// isEvent reports whether the elements of a list have the order of listFields.
func (t *Tape) isEvent(elements []int) bool {
	const typ, f = 1, 2
	if len(elements) <= f || !t.IsText(elements[f]) {
		return false
	}
	types := []string{"fail", "info", "invoke", "ok"}
	if len(elements) == len(listFields) {
		types = types[:2]
	}
	word := t.Name(elements[typ])
	return slices.ContainsFunc(types, func(name string) bool { return bytes.EqualFold(word, []byte(name)) })
}

// addName adds a string that is not in the text.
func (t *Tape) addName(name string) {
	size := int32(len(name)) //nolint:gosec // a short constant
	t.Nodes = append(t.Nodes, Node{Kind: String, escaped: true, size: size, N: int64(len(t.unescaped))})
	t.unescaped = append(t.unescaped, name...)
}

// otherList fails at a list whose elements may mean anything.
func (t *Tape) otherList(i int, syntax Syntax) int {
	named, list := `{"process":0,"type":"invoke","f":"write","key":"x","value":1}`, `[0,"invoke","write",1]`
	if syntax == EDN {
		named, list = `{:process 0, :type :invoke, :f :write, :value 1}`, `[0 :invoke :write 1]`
	}
	return t.fail(i, fmt.Errorf("expected an event like %s, or a list of the process, type, operation and value "+
		"like %s; found %s", named, list, Excerpt(t.text[i:])))
}

// listSyntax returns the syntax of the list at offset i of head, or Unknown if the bracket belongs to
// other text, such as "[main] started". isEvent is set if the list has the order of listFields.
func listSyntax(head []byte, i int) (syntax Syntax, isEvent bool) {
	t := Tape{text: head}
	if !t.startsList(i) {
		return Unknown, false
	}
	syntax = JSON
	end := t.json(i, 0)
	if end == failed {
		syntax, end = EDN, t.edn(i, 0)
	}
	if end == failed {
		return Unknown, false
	}
	rest := bytes.TrimLeft(head[end:lineEnd(head, end)], " \t,")
	if len(rest) > 0 && strings.IndexByte("[(]);", rest[0]) < 0 {
		return Unknown, false
	}
	return syntax, t.listEvent(i, syntax) != failed
}
