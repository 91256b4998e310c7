package serial

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// cellWidth limits a result in a table, so that four of them fit in a wide terminal.
const cellWidth = 48

// cell shows the outcome of a call.
func cell(op Op) string {
	shown := op.Text
	switch {
	case op.Role == Invariant && op.Outcome == Refused:
		shown = strings.TrimSuffix("false: "+op.Text, ": ")
	case op.Outcome == Refused:
		shown = "refused"
	case op.Outcome == Raised && op.Fault != "":
		shown = "unknown"
	case op.Outcome == Raised:
		shown = errorClass(op.Text)
	}
	shown = strings.Join(strings.Fields(shown), " ")
	if utf8.RuneCountInString(shown) > cellWidth {
		return string([]rune(shown)[:cellWidth-1]) + "…"
	}
	return shown
}

// Ending describes how a call has ended, such as "returns 2".
func Ending(op Op) string {
	switch {
	case op.Outcome == Refused && op.Role == Invariant:
		return strings.TrimSuffix(fmt.Sprintf("fails: %.100s", op.Text), ": ")
	case op.Outcome == Refused:
		return strings.TrimSuffix(fmt.Sprintf("is refused: %.100s", op.Text), ": ")
	case op.Outcome == Raised && op.Fault != "":
		return fmt.Sprintf("has an unknown outcome: %.100s", op.Text)
	case op.Outcome == Raised:
		return fmt.Sprintf("ends with an error: %.100s", op.Text)
	}
	return fmt.Sprintf("returns %.100s", op.Text)
}

// Explain says in two sentences what has gone wrong in a run.
func Explain(r Run, j Judgement) string {
	if j.Anomaly == MissingExpiry {
		return fmt.Sprintf("The key %s is left without an expiry. It has one in every serial run.", j.Key)
	}
	var endings []string
	for _, op := range r {
		if isShown(op) && op.Role != Expire {
			endings = append(endings, op.String()+" "+Ending(op))
		}
	}
	what := phrase.List(endings)
	what = strings.ToUpper(what[:1]) + what[1:]
	if j.Anomaly == BrokenInvariant {
		return what + ". The invariant must always hold."
	}
	return what + ". No serial order of these operations gives that."
}

func isShown(op Op) bool { return op.Role != Prepare && op.Role != ListKeys }

// Table returns the results of a run above those of the serial orders that could have explained it.
func (s *Spec) Table(r Run, j Judgement) []string {
	columns := slices.DeleteFunc(slices.Clone(r), func(op Op) bool { return !isShown(op) || op.Role == Expire })
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 3, ' ', 0)
	for _, op := range columns {
		fmt.Fprint(w, "\t", op.Call)
	}
	fmt.Fprintln(w, "\t"+j.Key)
	row := func(name string, one *sample) {
		fmt.Fprint(w, name)
		for _, column := range columns {
			shown := "-"
			if i := slices.Index(one.ops.Calls(), column.Call); i >= 0 {
				shown = cell(one.ops[i])
			}
			fmt.Fprint(w, "\t", shown)
		}
		fmt.Fprintln(w, "\t"+one.expiryCell(j.Key))
	}
	row("this run", newSample(r))
	for _, tested := range Orders(r) {
		if o := s.find(tested); o != nil && s.couldExplain(tested, r) {
			row(orderName(tested), o.samples[0])
		}
	}
	_ = w.Flush() // a strings.Builder never fails
	var lines []string
	for line := range strings.Lines(text.String()) {
		lines = append(lines, strings.TrimRight(line, " \n"))
	}
	return lines
}

// couldExplain reports whether an order has all calls of a run that must have taken effect.
func (s *Spec) couldExplain(tested []Call, r Run) bool {
	freedomOf := s.freedoms(r, true)
	return !slices.ContainsFunc(r.Tested(), func(op Op) bool {
		return !freedomOf(op).mayBeAbsent() && !slices.Contains(tested, op.Call)
	})
}

func (s *sample) expiryCell(key string) string {
	expires, exists := s.expiries[key]
	switch {
	case key == "":
		return ""
	case !exists:
		return "-"
	case expires:
		return "expires"
	}
	return "never expires"
}

// orderName returns a text such as "A, then B".
func orderName(tested []Call) string {
	var names []string
	for _, c := range tested {
		switch c.Role {
		case Expire:
			names = append(names, "expiry")
		case Retry:
			names = append(names, "retry")
		default:
			names = append(names, string(rune('A'+c.Client)))
		}
	}
	switch len(names) {
	case 0:
		return "no operation"
	case 1:
		return "only " + names[0]
	}
	return strings.Join(names, ", then ")
}
