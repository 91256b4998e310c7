package history

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/history/internal/guess"
	"github.com/faultline-dev/faultline/history/internal/syntax"
	"github.com/faultline-dev/faultline/history/places"
)

// record stores the operation or event on the tape.
func (l *loader) record(t *syntax.Tape) error {
	f := l.fields
	switch {
	case l.ended:
		return fmt.Errorf("expected no lines after %s; to check several files as one history, use --join", endLine)
	case len(t.Nodes) == 3 && t.Nodes[2].Kind == syntax.True && string(t.Name(1)) == "end":
		l.ended = true
		return nil
	}
	f.Begin(t)
	if skip, err := l.skipHeading(); skip {
		return err
	}
	if at := f.Take(t, guess.RoleIndex); at != 0 && t.Nodes[at].Kind == syntax.Int {
		l.indexes.add(t.Nodes[at].N, l.currentPlace())
	}
	e := &l.values.event
	*e = Event{}
	typ, err := l.fields.TypeOf(t)
	if err != nil {
		return err
	}
	e.Type = Type(typ)
	c, err := l.clientOf(t, e.Type)
	if err != nil {
		return err
	}
	if c == &l.clients.nemesis {
		return cmp.Or(l.faultRecord(t, e), l.fields.Err)
	}
	if f.Events && c != nil && !c.once && f.Has(t, guess.RoleID) {
		if c, err = l.callOf(t, c, e.Type); err != nil {
			return err
		}
	}
	if l.fields.Shape == guess.Undecided {
		if err := l.decideShape(t, typ); err != nil {
			return err
		}
	}
	if err := f.CheckSpelling(); err != nil {
		return err
	}
	if l.Verbatim != nil {
		f.Fail(f.CheckFlags(t))
	}
	if f.Syntax == syntax.CSV {
		f.WatchValues(&l.values.grouping, t)
	}
	switch {
	case f.Shape == guess.Completions && typ != guess.Invoke && f.Has(t, guess.RoleCall):
		err = fmt.Errorf("this operation has a start time, but the one in %v lacks the field %q",
			l.firstPlace(), f.From[guess.RoleCall].Name)
	case l.fields.Shape != guess.Pairs:
		err = l.operationRecord(t, c, e)
	case typ == guess.Untyped:
		err = f.Missing("type")
	case e.Type == Invoke:
		err = l.invocationRecord(t, c, e)
	default:
		err = l.completionRecord(t, c, e)
	}
	if l.fields.Err != nil {
		return l.fields.Err
	}
	return err
}

// skipHeading reports whether the current record is a line of metadata at the top of the input, such as
// {"model":"register"}. If the second record looks like one too, the fields of the file have unknown names instead.
func (l *loader) skipHeading() (bool, error) {
	isFirst := !l.begun && !l.plain
	l.begun = true
	switch {
	case isFirst && !l.literal && l.fields.IsMetadata():
		l.heading = &Error{l.name, l.line, l.fields.Missing("type")}
		return true, nil
	case l.heading == nil:
		return false, nil
	case l.fields.IsMetadata():
		return true, l.heading
	}
	heading := places.Place{Line: l.heading.Line, Record: min(l.inLine, 1)}
	l.note("%v of %s is no operation, and is ignored as metadata", heading, l.name)
	l.heading = nil
	return false, nil
}

func (l *loader) decideShape(t *syntax.Tape, typ guess.Type) error {
	f := l.fields
	switch {
	case typ == guess.Invoke:
		l.fields.Shape = guess.Pairs
	case f.Has(t, guess.RoleCall) || f.Has(t, guess.RoleTime) && f.At[guess.RoleReturn] != 0:
		l.fields.Shape = guess.Intervals
	case typ == guess.Untyped && f.Has(t, guess.RoleReturn):
		return f.Missing("call")
	case typ == guess.Untyped:
		return f.Missing("type")
	case l.literal:
		l.fields.Shape = guess.Pairs // which fails at once
	default:
		l.fields.Shape = guess.Completions
	}
	whole, uninvoked := l.fields.Shape == guess.Intervals, l.fields.Shape == guess.Completions
	if l.h.Len() > 0 && (whole != l.whole || uninvoked != l.h.origin.uninvoked) {
		return errors.New("this file has another kind of records than the files before it; all must have invocations, or whole operations, or only completions")
	}
	l.whole, l.h.origin.uninvoked, l.h.origin.oneRecord = whole, uninvoked, whole || uninvoked
	return nil
}

// invocationRecord stores a record that invokes an operation.
func (l *loader) invocationRecord(t *syntax.Tape, c *client, e *Event) error {
	name, err := l.fields.NameOf(t)
	if err != nil {
		return err
	}
	if c, name, err = l.describeInvocation(t, c, e, name, l.fields.Argument(t)); err != nil {
		return err
	}
	e.Time = l.timeOf(t, guess.RoleTime, guess.RoleCall)
	l.fields.CheckValues(e.F, name.Class, e.Type == OK)
	if f := l.fields; f.At[guess.RoleVersion] != 0 && t.Nodes[f.At[guess.RoleVersion]].Kind == syntax.Int {
		f.Condition = guess.Placed{Column: f.From[guess.RoleVersion], At: f.At[guess.RoleVersion]}
	}
	if !l.fields.Ordinary() || l.fields.HasDetails() {
		l.skipResults(t)
	}
	return l.invokeRecord(t, c, e, name)
}

// describeInvocation sets the name, key, node and value of an invocation. at is its value.
func (l *loader) describeInvocation(t *syntax.Tape, c *client, e *Event, name *guess.OperationName, at int) (*client, *guess.OperationName, error) {
	f := l.fields
	if c == nil {
		c = l.anonymous()
	}
	key := f.Take(t, guess.RoleKey)
	mops, group := l.transactionAt(t, at, name)
	switch {
	case name == nil && mops == 0:
		return nil, nil, f.MissingOperation(t)
	case name == nil: // histories for Elle omit it
		name = l.fields.OperationName([]byte("txn"))
	}
	e.F, c.f, c.invoked, c.group = name.F, name.F, name, ""
	if mops != 0 && !hasMops(e.F) {
		e.F = l.asTransaction(e.F)
	}
	if l.hasMops(e.F) && l.format != guess.FormatOwn {
		key, group = 0, cmp.Or(group, key)
	}
	e.Key, c.group = l.keyAt(t, key), l.keyAt(t, group)
	if l.keyed = l.keyed || e.Key != ""; !l.keyed && mops == 0 {
		l.fields.WatchForKeys(t)
	}
	e.Node = l.fields.Label(f.Take(t, guess.RoleNode))
	l.values.observedAlways = l.values.observedAlways || f.At[guess.RoleObserved] != 0 && l.fields.Shape == guess.Pairs
	if f.HasDetails() { // tables and structs have them everywhere
		for r := guess.RoleObserved; r <= guess.RoleError; r++ {
			f.Take(t, r)
		}
	}
	switch {
	case l.Verbatim != nil:
		e.Value = l.ready(l.verbatimArgument(t, at))
	case mops != 0:
		e.Value = l.transaction(t, mops, c.group)
	case name.Class == guess.Swaps && f.At[guess.RoleExpected] != 0 && (at == 0 || t.Nodes[at].Kind != syntax.List):
		e.Value = l.ready(l.h.pair(l.valueAt(t, f.Take(t, guess.RoleExpected)), l.argumentAt(t, cmp.Or(f.Take(t, guess.RoleNew), at))))
	default:
		e.Value = l.ready(l.argumentAt(t, at))
	}
	return c, name, nil
}

func (l *loader) invokeRecord(t *syntax.Tape, c *client, e *Event, name *guess.OperationName) error {
	if err := l.invoke(c, e); err != nil {
		if len(l.h.fs.names) >= syntax.MaxKinds && guess.HasArguments(name.F) {
			return fmt.Errorf("%w; give the arguments in %.64q fields of their own, as in %s",
				err, name.F, l.fields.Example())
		}
		return err
	}
	l.mark(c.open - 1)
	if !l.fields.Ordinary() || l.fields.Condition.Column != nil {
		l.keepFields(t, c.open-1, name)
	}
	return nil
}

func (l *loader) mark(i int32) {
	for _, c := range l.fields.Marks {
		l.h.origin.mark(strings.ReplaceAll(strings.TrimSuffix(strings.ToLower(c.Name), "?"), "_", "-"), i)
		l.held += 8
	}
}

// completionRecord stores a record that completes an operation.
func (l *loader) completionRecord(t *syntax.Tape, c *client, e *Event) error {
	f := l.fields
	name, err := l.fields.NameOf(t)
	if err != nil {
		return err
	}
	if c == nil {
		if c, err = l.caller(t, name); err != nil {
			return err
		}
	}
	if name == nil {
		name = c.invoked
	}
	if name == nil || name.F != c.f && f.At[guess.RoleF] == 0 {
		name = l.fields.OperationName([]byte(cmp.Or(c.f, "txn")))
	}
	ordinary := e.Type <= Info && f.Ordinary() && len(l.Names.Outcomes) == 0 && !guess.IsMap(t, f.At[guess.RoleValue])
	if !ordinary {
		keyed := c.open != 0 && l.h.in[c.open-1].IsPair() && name.Class != guess.Swaps
		if e.Type, err = l.outcome(t, e.Type, name, keyed); err != nil {
			return err
		}
	}
	if e.F = name.F; c.open == 0 {
		return notInvoked(e, c.String())
	}
	at, err := l.resultNode(t, c, name)
	if err != nil {
		return err
	}
	if l.format == guess.FormatOwn || !l.hasMops(l.h.F(int(c.open-1))) {
		e.Key = l.keyAt(t, f.Take(t, guess.RoleKey))
	} else {
		f.Take(t, guess.RoleKey) // the invocation had it
	}
	l.describeCompletion(t, c, e, name, at)
	e.Time = l.timeOf(t, guess.RoleTime, guess.RoleReturn)
	l.fields.CheckValues(e.F, name.Class, e.Type == OK)
	l.mark(c.open - 1)
	if !ordinary {
		l.keepFields(t, c.open-1, name)
		l.keepReply(t, c.open-1, name)
	}
	return l.complete(c, e)
}

// resultNode returns the node of the result in a completion, or 0.
func (l *loader) resultNode(t *syntax.Tape, c *client, name *guess.OperationName) (int, error) {
	if l.Verbatim != nil {
		return l.verbatimResult(t, l.h.in[c.open-1])
	}
	at := l.fields.Take(t, guess.RoleValue)
	if at == 0 && name.Class != guess.Writes && name.Class != guess.Swaps && name.Class != guess.Locks || name.F == "contains" {
		at = cmp.Or(l.fields.Take(t, guess.RoleOutput), at)
	}
	return at, nil
}

// describeCompletion sets the value, which is at node at, and the details of a completion.
func (l *loader) describeCompletion(t *syntax.Tape, c *client, e *Event, name *guess.OperationName, at int) {
	f, h, i := l.fields, l.h, int(c.open-1)
	mops := 0
	if l.hasMops(h.F(i)) {
		mops, _ = l.transactionAt(t, at, l.fields.OperationName([]byte("txn")))
	} else if e.Type == OK && h.in[i] == Nil && name.Class == guess.Unclassed && h.fs.of("txn") < syntax.MaxKinds {
		if mops, _ = l.transactionAt(t, at, name); mops != 0 { // only the completion has the steps
			h.kind[i] = uint8(h.fs.of(l.asTransaction(h.F(i)))) //nolint:gosec // checked above
		}
		l.values.staleKinds = true
	}
	switch {
	case mops != 0:
		e.Value = l.transaction(t, mops, c.group)
	case name.Class == guess.Reads && f.Denies(t, guess.RoleFound): // a struct has 0 or "" for a missing value
		e.Value = nil
	case l.Verbatim != nil && guess.Zero(t, at) && f.Denies(t, guess.RoleFound):
		e.Value = nil
	case (name.Class == guess.Swaps || name.Class == guess.Locks) && f.Denies(t, guess.RoleOutput): // this contradicts ok, as checkers notice
		e.Value = false
	case l.fields.Shape != guess.Pairs && name.Class != guess.Reads && name.Class != guess.Unclassed: // any other reply is only an acknowledgement
		e.Value = l.ready(h.in[i])
	default:
		e.Value = l.ready(l.resultAt(t, at, h.in[i]))
	}
	f.Take(t, guess.RoleNode)
	if f.HasDetails() {
		l.details(t, e)
	}
}

func (l *loader) details(t *syntax.Tape, e *Event) {
	f := l.fields
	// A table or a struct has the field in every record, so null there does not mean "observed null".
	l.values.observedAlways = l.values.observedAlways || e.Type == OK && f.At[guess.RoleObserved] != 0
	nullCounts := f.Syntax != syntax.CSV && (e.Type == Fail && !l.values.observedAlways || l.literal)
	if at := f.Take(t, guess.RoleObserved); at != 0 || f.At[guess.RoleObserved] != 0 && nullCounts {
		e.Observed = &Seen{l.fields.Plain(at)}
		l.extraOf(f.From[guess.RoleObserved], ExtraObserved)
	}
	e.Server, e.Error = l.fields.Label(f.Take(t, guess.RoleServer)), l.fields.Label(f.Take(t, guess.RoleError))
	e.Form = l.fields.Label(f.Take(t, guess.RoleForm))
	if at := f.Take(t, guess.RoleVersion); at != 0 {
		e.Version = l.version(t, at)
	}
}

// version returns the version at a node, or 0 if it is no whole number. Many APIs put large numbers in quotes.
func (l *loader) version(t *syntax.Tape, at int) int64 {
	f := l.fields
	n, whole := f.Lenient(at).(int64)
	if t.IsText(at) {
		quoted, err := strconv.ParseInt(string(t.Text(at)), 10, 64)
		n, whole = quoted, err == nil && quoted <= syntax.Exact
	}
	if !whole {
		f.Skip(t, guess.RoleVersion)
		return 0
	}
	l.extraOf(f.From[guess.RoleVersion], ExtraVersion)
	return n
}

// faultRecord stores an event of the nemesis.
func (l *loader) faultRecord(t *syntax.Tape, e *Event) error {
	f := l.fields
	if e.Type > Info {
		e.Type = Info
	}
	at := f.Take(t, guess.RoleF)
	if e.F = f.Label(at); at != 0 && (t.Nodes[at].Kind == syntax.Keyword || l.fields.Syntax != syntax.EDN) {
		e.F = strings.TrimPrefix(e.F, ":")
	}
	e.Process, e.Key, e.Node = Nemesis, f.Label(f.Take(t, guess.RoleKey)), f.Label(f.Take(t, guess.RoleNode))
	e.Value = f.Lenient(f.Argument(t))
	l.details(t, e)
	if e.Time = l.timeOf(t, guess.RoleTime, guess.RoleCall); e.Time == noTime {
		e.Time = l.times.last
	}
	l.held += 64 * int64(len(t.Nodes))
	return l.fault(e)
}

// outcome returns OK, Fail or Info for a completion of the given type; see guess.Fields.Outcome.
func (l *loader) outcome(t *syntax.Tape, typ Type, name *guess.OperationName, keyed bool) (Type, error) {
	outcome, err := l.fields.Outcome(t, guess.Type(typ), name, keyed)
	return Type(outcome), err
}
