package guess

import "github.com/faultline-dev/faultline/history/internal/syntax"

// Zero reports whether a node is missing, or is what Go writes for an unused field of a struct.
func Zero(t *syntax.Tape, at int) bool {
	n := t.Nodes[at]
	switch {
	case at == 0 || n.Kind <= syntax.False:
		return true
	case t.IsText(at):
		return len(t.Text(at)) == 0
	}
	return (n.Kind == syntax.Int || n.Kind >= syntax.List) && n.N == 0
}

// Coded returns the operation that a code stands for in Porcupine's examples: 0 get, 1 put and
// 2 append in its store, false put and true get in its register. in and out are the nodes of the
// argument and the result. If they do not fit that operation, the file has other codes, and Coded
// returns "".
func Coded(t *syntax.Tape, code, in, out int) string {
	n := t.Nodes[code]
	is := func(number int64) bool { return n.Kind == syntax.Int && n.N == number }
	switch {
	case (is(0) || n.Kind == syntax.True) && Zero(t, in):
		return "get"
	case (is(1) || n.Kind == syntax.False) && in != 0 && (!Zero(t, in) || Zero(t, out)):
		return "put"
	case is(2) && !Zero(t, in) && t.IsText(in):
		return "append"
	}
	return ""
}
