package history

import (
	"github.com/faultline-dev/faultline/history/internal/guess"
	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// ExtraKind says what Load knows about an Extra.
type ExtraKind uint8

// The kinds of extras.
const (
	// ExtraField is a field of unknown meaning.
	ExtraField ExtraKind = iota
	// ExtraInner is a field of unknown meaning inside the input or output.
	ExtraInner
	// ExtraReply is the output of an update. It is None where it repeats the argument.
	ExtraReply
	// ExtraError is an error that came without an outcome, so that Load chose Info.
	ExtraError
	// ExtraToken is a fencing token.
	ExtraToken
	// ExtraCondition is a version in the input of an update.
	ExtraCondition
	// ExtraVersion names the field from which History.Version comes. It lists only versions of 0.
	ExtraVersion
	// ExtraObserved names the field from which History.Observed comes. It lists no values.
	ExtraObserved
	// ExtraOwner is the owner of a lock, outside the value of the operation.
	ExtraOwner
	// ExtraAside is a field that stands where its name has no meaning: a token inside an unknown object,
	// or a value beside the argument and the result. The Name of a nested field is its path, "meta.token".
	ExtraAside
	// ExtraFlag is a field such as "ok" or "swapped", with the values True and False. It shows which
	// operations lack the field. It is Declared only with the meaning "applied".
	ExtraFlag
	extraKinds
)

// Extra is a field of a file for which an Operation has no place, but which could change a verdict.
type Extra struct {
	Name     string // as in the file
	Kind     ExtraKind
	Declared bool // Names.Fields gave the field its meaning
	// Operation Ops[n] has Values[n]. If it is listed twice, the later value is that of its completion.
	// In fields of unknown meaning, None stands for lists, objects, and all but the first few words.
	Ops    []int32
	Values []Value
}

// Marks that Load gives to operations; see History.Marked.
const (
	// MarkDeclared says that no error or reply may change the outcome, for example since Names.Outcomes gave it.
	MarkDeclared = "Declared"
	// MarkAnswered says that the outcome is Info only because Load did not understand the reply.
	MarkAnswered = "Answered"
)

// Extras returns what Load read but did not interpret. A history that was derived with AddFrom has
// none. The caller must not change the result.
func (h *History) Extras() []*Extra { return h.origin.extras }

const (
	// fewWords is the number of words that are kept of an unknown field. One with more is no outcome.
	fewWords = 16
	// extraSize is the memory of one value of an Extra, with the room for growth.
	extraSize = 24
)

// keptField is what the loader has stored of a field.
type keptField struct {
	extras [extraKinds]*Extra
	words  map[string]Value // its first few texts
}

// keptOf returns what was stored of a field. It is valid until the next call.
func (l *loader) keptOf(c *guess.Column) *keptField {
	for len(l.kept) <= c.ID {
		l.kept = append(l.kept, keptField{})
	}
	return &l.kept[c.ID]
}

func (l *loader) extraOf(c *guess.Column, kind ExtraKind) *Extra {
	kept := l.keptOf(c)
	if kept.extras[kind] == nil {
		kept.extras[kind] = &Extra{Name: c.Name, Kind: kind, Declared: c.Declared}
		l.h.origin.extras = append(l.h.origin.extras, kept.extras[kind])
	}
	return kept.extras[kind]
}

func (l *loader) keep(c *guess.Column, kind ExtraKind, i int32, v Value) {
	x := l.extraOf(c, kind)
	if n := len(x.Ops); n == cap(x.Ops) { // append would grow in small steps, and copy five times as much
		x.Ops, x.Values = withRoom(x.Ops, 2*n), withRoom(x.Values, 2*n)
	}
	x.Ops, x.Values = append(x.Ops, i), append(x.Values, v)
	l.fields.Conditional = l.fields.Conditional || kind == ExtraCondition
	l.held += extraSize
}

// extraValue stores the value at a node. Unlike valueAt, it never fails and makes no pairs.
func (l *loader) extraValue(t *syntax.Tape, at int) Value {
	if n := t.Nodes[at]; n.Kind == syntax.Int {
		return Int(n.N)
	}
	store := l.b.value
	if t.Nodes[at].Kind > syntax.Int {
		store = l.b.other
	}
	v, _ := store(l.fields.Lenient(at)) // lenient returns only values that can be stored
	return v
}

// word is like extraValue for a field that has few different texts. It returns None for further ones.
func (l *loader) word(t *syntax.Tape, c *guess.Column, at int) Value {
	switch {
	case t.Nodes[at].Kind <= syntax.Int:
		return l.extraValue(t, at)
	case !t.IsText(at):
		return None
	}
	kept := l.keptOf(c)
	if v, ok := kept.words[string(t.Text(at))]; ok {
		return v
	}
	if len(kept.words) == fewWords {
		return None
	}
	if kept.words == nil {
		kept.words = map[string]Value{}
	}
	v := l.extraValue(t, at)
	kept.words[string(t.Text(at))] = v
	return v
}

// keepFields stores the fields of the current record that operation i has no place for.
func (l *loader) keepFields(t *syntax.Tape, i int32, name *guess.OperationName) {
	if l.Verbatim != nil { // only the built-in models use extras
		return
	}
	f := l.fields
	if f.Condition.Column == nil && l.fields.Shape != guess.Pairs && f.Has(t, guess.RoleVersion) && f.From[guess.RoleVersion].Signal == guess.IfVersion {
		f.Condition = guess.Placed{Column: f.From[guess.RoleVersion], At: f.At[guess.RoleVersion]}
	}
	if f.Condition.Column != nil && name.Class != guess.Reads {
		l.keep(f.Condition.Column, ExtraCondition, i, l.extraValue(t, f.Condition.At))
	}
	for _, c := range f.Extra {
		if c.Nested {
			l.extraOf(c, ExtraAside) // tells the checker that the field is accounted for, even without values
		}
		switch {
		case c.Signal == guess.Ignore && c.Only == "" || guess.Blank(t, c.Node):
		case c.Signal == guess.Owner && name.OnLock():
			c.Used = true
			l.keep(c, ExtraOwner, i, l.extraValue(t, c.Node))
		case c.Signal == "" || c.Signal == guess.Owner || c.Signal == guess.Ignore && !c.Concerns(name):
			c.Skip(t, c.Node)
			l.keepUnknown(t, guess.Placed{Column: c, At: c.Node}, i, name)
		case !c.Concerns(name):
			c.Skip(t, c.Node)
		case c.Signal == guess.Token:
			c.Used = true
			l.keep(c, ExtraToken, i, l.extraValue(t, c.Node))
		case c.Signal == guess.IfVersion && name.Class != guess.Reads:
			c.Used = true
			l.keep(c, ExtraCondition, i, l.extraValue(t, c.Node))
		}
	}
	if f.At[guess.RoleExpected]|f.At[guess.RoleNew] == 0 || name.Class == guess.Swaps {
		return
	}
	for _, r := range []guess.Role{guess.RoleExpected, guess.RoleNew} {
		if !guess.Zero(t, f.At[r]) {
			f.Skip(t, r)
			l.keepUnknown(t, f.Placed(r), i, name)
		}
	}
}

func (l *loader) keepUnknown(t *syntax.Tape, p guess.Placed, i int32, name *guess.OperationName) {
	c, kind := p.Column, ExtraField
	switch {
	case c.Nested:
		kind = ExtraAside
	case c.Inner:
		kind = ExtraInner
	}
	v := l.word(t, c, p.At)
	if v == None && t.IsText(p.At) && (c.KeepAll || name.Class == guess.Swaps) { // a cas may report the value it found
		v = l.extraValue(t, p.At)
	}
	l.keep(c, kind, i, v)
}

// skipResults notes the fields of an invocation that only a completion has a use for.
func (l *loader) skipResults(t *syntax.Tape) {
	for _, r := range [...]guess.Role{guess.RoleObserved, guess.RoleOutput, guess.RoleError} {
		l.fields.Skip(t, r)
	}
	if l.fields.Condition.Column == nil {
		l.fields.Skip(t, guess.RoleVersion)
	}
}

// keepAsides stores the values in the completion of operation i that are neither its argument nor its result.
func (l *loader) keepAsides(t *syntax.Tape, i int32, name *guess.OperationName) {
	f := l.fields
	keep := func(p guess.Placed) {
		if !guess.Blank(t, p.At) {
			l.keep(p.Column, ExtraAside, i, l.extraValue(t, p.At))
		}
	}
	keep(f.Displaced)
	if f.OKIsData(t) {
		l.keep(f.From[guess.RoleOK], ExtraInner, i, l.word(t, f.From[guess.RoleOK], f.At[guess.RoleOK]))
	}
	value := f.At[guess.RoleValue]
	switch {
	case !f.Has(t, guess.RoleValue) || name.Class == guess.Unclassed || hasMops(l.h.F(int(i))):
	case f.Shape == guess.Pairs:
		if name.Class == guess.Reads && f.Has(t, guess.RoleOutput) {
			f.Skip(t, guess.RoleOutput)
			keep(f.Placed(guess.RoleOutput))
		}
		if name.Class == guess.Swaps && f.Denies(t, guess.RoleOutput) && t.Nodes[value].Kind < syntax.List {
			keep(f.Placed(guess.RoleValue)) // false has taken its place as the result
		}
	case name.Class == guess.Reads:
	case f.Has(t, guess.RoleInput) || name.Class == guess.Swaps && f.Has(t, guess.RoleNew):
		if !l.h.same(l.valueAt(t, value), l.h.in[i]) {
			keep(f.Placed(guess.RoleValue))
		}
	case name.OnLock() && (t.Nodes[value].Kind == syntax.False || t.IsText(value)): // it may be a refusal
		l.keep(f.From[guess.RoleValue], ExtraAside, i, l.word(t, f.From[guess.RoleValue], value))
	}
}

// keepReply stores the reply or the error that the completion of operation i has beside its value.
func (l *loader) keepReply(t *syntax.Tape, i int32, name *guess.OperationName) {
	f := l.fields
	if f.Settled {
		l.h.origin.mark(MarkDeclared, i)
	}
	if l.Verbatim != nil { // the reply is the result
		return
	}
	if f.Problem.Column != nil {
		text, _ := l.b.other(l.fields.Label(f.Problem.At)) // any string can be stored
		l.keep(f.Problem.Column, ExtraError, i, text)
	}
	l.keepFlag(i, f.Effect)
	l.keepFlag(i, f.Success)
	if f.Contrary != nil {
		l.keepUnknown(t, guess.Placed{Column: f.Contrary, At: f.Contrary.Node}, i, name)
	}
	l.keepAsides(t, i, name)
	if at := f.At[guess.RoleVersion]; at != 0 && t.Nodes[at].Kind == syntax.Int && t.Nodes[at].N == 0 {
		l.keep(f.From[guess.RoleVersion], ExtraVersion, i, Int(0))
	}
	if f.Answered {
		l.h.origin.mark(MarkAnswered, i)
	}
	if name.Class == guess.Reads {
		l.fields.WatchResult(t, i)
		return
	}
	at, c := f.At[guess.RoleOutput], f.From[guess.RoleOutput]
	if guess.Blank(t, at) || f.Settled || hasMops(l.h.F(int(i))) {
		return
	}
	c.Used = true
	v := None
	if !l.repeatsArgument(t, at, l.h.in[i]) {
		v = l.word(t, c, at)
		if v == None {
			v = l.extraValue(t, at)
		}
	}
	if v == l.h.in[i] {
		v = None
	}
	l.keep(c, ExtraReply, i, v)
}

// keepFlag stores a flag that has told the outcome of operation i.
func (l *loader) keepFlag(i int32, flag guess.Flag) {
	c, v := flag.Column, False
	if c == nil {
		return
	}
	if flag.Set {
		v = True
	}
	l.keep(c, ExtraFlag, i, v)
	l.extraOf(c, ExtraFlag).Declared = c.Declared && c.Signal == guess.Applied
}

// repeatsArgument reports whether a node has the same pair or text as an argument.
func (l *loader) repeatsArgument(t *syntax.Tape, at int, argument Value) bool {
	if argument&3 == tagOther && t.IsText(at) {
		text, _ := l.h.others[argument>>2].(string)
		return text == string(t.Text(at))
	}
	return argument.IsPair() && t.Nodes[at].Kind == syntax.List && l.resultAt(t, at, argument) == argument
}
