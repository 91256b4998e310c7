package model

import (
	"fmt"

	"github.com/faultline-dev/faultline/checker/internal/when"
	"github.com/faultline-dev/faultline/history"
)

// Understood returns an error if an operation's value is ambiguous or contradicts its outcome. An
// example is a cas that is recorded as successful but returned false.
func Understood(h *history.History) error {
	c, doubts := h.Columns(), doubtsOf(h)
	for i, kind := range c.Kind {
		if d := &doubts[kind]; c.In[i] != d.in && c.Out[i] != d.out && !d.always {
			continue
		}
		if problem := ambiguity(h, i); problem != "" {
			return fmt.Errorf("%s: %s", when.Event(h, h.Index(i)), problem)
		}
	}
	return nil
}

// doubt says which operations of one kind may be ambiguous: those with this argument, those with
// this result, or all. It saves comparing the name of every operation.
type doubt struct {
	in, out history.Value
	always  bool
}

func doubtsOf(h *history.History) []doubt {
	doubts := make([]doubt, len(h.Fs()))
	for kind, f := range h.Fs() {
		d := doubt{in: history.None, out: history.None, always: f == "contains"}
		switch f {
		case "enqueue", "write", "put", "add":
			d.in = history.Nil
		case "cas", "acquire", "release":
			d.out = history.False
		}
		doubts[kind] = d
	}
	return doubts
}

// ambiguity says what is wrong with the values of operation i, or returns "".
func ambiguity(h *history.History, i int) string {
	switch f, out := h.F(i), h.Out(i); {
	case f == "enqueue" && h.In(i) == history.Nil:
		return "null cannot be enqueued, since a dequeue returns it when the queue is empty"
	case h.Type(i) != history.OK:
	case (f == "write" || f == "put" || f == "add") && h.In(i) == history.Nil && out != history.Nil:
		return fmt.Sprintf("the invocation of the %s has the value null, but its completion has %s; "+
			"both must have the value that was written", f, Text(h, out))
	case f == "contains" && out != history.True && out != history.False:
		return "a contains operation must return true or false"
	case (f == "cas" || f == "acquire" || f == "release") && out == history.False:
		return fmt.Sprintf("a successful %s returned false; if it had no effect, its type must be fail, "+
			"or pass --outcome %[1]s:false=fail", f)
	}
	return ""
}
