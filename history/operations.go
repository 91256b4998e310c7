package history

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/history/internal/guess"
	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// operationRecord stores a record that is a whole operation.
func (l *loader) operationRecord(t *syntax.Tape, c *client, e *Event) error {
	f, typ := l.fields, e.Type
	if typ == Invoke && l.fields.Shape == guess.Completions {
		return fmt.Errorf("this event is an invocation, but the completion in %v had none; a history has all invocations or none", l.firstPlace())
	}
	name, err := l.fields.NameOf(t)
	if err != nil {
		return err
	}
	known := name
	if known == nil {
		known = l.fields.OperationName([]byte("txn"))
	}
	class := known.Class
	if typ != Invoke {
		if typ, err = l.outcome(t, typ, known, false); err != nil {
			return err
		}
	}
	in, out, err := l.argumentAndResult(t, name, known)
	if err != nil {
		return err
	}
	if c, name, err = l.describeInvocation(t, c, e, name, in); err != nil {
		return err
	}
	s, isSteps := e.Value.(*steps)
	if isSteps {
		e.Value = l.values.withoutResults(s)
	}
	if e.Type, e.Time = Invoke, time.Duration(l.h.events); l.fields.Shape == guess.Intervals {
		if e.Time = l.timeOf(t, guess.RoleCall, guess.RoleTime); e.Time == noTime {
			return cmp.Or(l.times.unreadable, f.Missing("call"))
		}
	}
	if err := l.invokeRecord(t, c, e, name); err != nil {
		return err
	}
	e.Type, e.F = typ, name.F
	if isSteps && (out == in || out == 0) {
		e.Value = s
		l.details(t, e)
	} else {
		l.describeCompletion(t, c, e, name, out)
	}
	l.fields.CheckValues(e.F, class, e.Type == OK)
	l.keepReply(t, c.open-1, name)
	return l.completeInterval(t, c, e)
}

// argumentAndResult returns the nodes of both values of a whole operation, or 0. known is its name, or "txn" if it has none.
func (l *loader) argumentAndResult(t *syntax.Tape, name, known *guess.OperationName) (in, out int, err error) {
	if l.Verbatim != nil {
		in, out = l.verbatimValues(t, known)
		return in, out, nil
	}
	f, class := l.fields, known.Class
	value := f.Take(t, guess.RoleValue)
	in, out = cmp.Or(f.Take(t, guess.RoleInput), value), cmp.Or(f.Take(t, guess.RoleOutput), value)
	if class == guess.Reads && value != 0 && out != value {
		if x := syntax.Spell(f.Lenient(value)); x != syntax.Spell(f.Lenient(out)) && (x != "0" && x != `""` || t.Nodes[out].Kind <= syntax.True) {
			return 0, 0, fmt.Errorf("both %q and %q could be the result of this %s; "+
				"name the other with --field NAME=status or --field NAME=ignore", f.From[guess.RoleValue].Name, f.From[guess.RoleOutput].Name, name.F)
		}
	}
	if class == guess.Reads && (in == value || t.Nodes[in].Kind != syntax.List) {
		if mops, _ := l.transactionAt(t, in, name); mops == 0 {
			if in != value {
				f.Skip(t, guess.RoleInput)
			}
			in = 0
		}
	}
	if in == 0 && (name == nil || hasMops(name.F)) {
		in = out
	}
	return in, out, nil
}

// completeInterval completes the operation that was invoked last, if it has returned.
func (l *loader) completeInterval(t *syntax.Tape, c *client, e *Event) error {
	if e.Time++; l.fields.Shape == guess.Completions {
		return l.complete(c, e)
	}
	at := l.fields.At[guess.RoleReturn]
	never := at != 0 && t.Nodes[at].Kind == syntax.Int && t.Nodes[at].N == -1
	e.Time = l.timeOf(t, guess.RoleReturn, guess.RoleReturn)
	call := l.h.Invoke(l.h.Len() - 1)
	switch {
	case l.times.unreadable != nil:
		return l.times.unreadable
	case e.Type != Invoke && e.Time != noTime && e.Time >= call:
		l.clients.returns = true
		return l.complete(c, e)
	case e.Type == Fail: // it had no effect, so its end does not matter
		e.Time = call
		l.h.origin.mark(MarkDeclared, c.open-1) // without its end, it cannot count as a read that found nothing
		return l.complete(c, e)
	case e.Time != noTime && e.Type != Invoke && !never && (t.Nodes[at].Kind != syntax.Int || t.Nodes[at].N != 0):
		return cmp.Or(l.times.grouping.Reorders(), errors.New("the operation returns before it is called"))
	}
	if e.Type == OK {
		l.clients.endless++
	}
	l.release(c)
	return nil
}
