// Package replies accounts for all that a history says beyond the values that its model checks: the
// replies of updates, errors, versions, tokens and unknown fields.
//
// It keeps one rule. Whatever could change the verdict is either checked, or makes the verdict unknown,
// with its line and the flag that settles it. Translate runs before the model's checker, and rewrites
// what has a clear meaning. Review runs after it, and tries the possible meanings of the rest.
package replies

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/internal/when"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/shell"
)

// Meanings of the reply of an update.
const (
	Previous = "previous" // the value or sum before the update
	New      = "new"      // that after it
	Changed  = "changed"  // whether an add, remove or delete changed anything
	Token    = "token"    // a number that rises with each update
	Ignore   = "ignore"
)

// Meanings returns all meanings of replies.
func Meanings() []string { return []string{Previous, New, Changed, Token, Ignore} }

// Data is a kind of object, as far as replies differ.
type Data uint8

// The kinds of objects. Other are transactions, banks, logs and ids.
const (
	Other Data = iota
	Register
	Counter
	Set
	Queue
	Lock
)

// Edit changes an event of operation i.
type Edit func(i int, e *history.Event)

// Subject is a history with the means to check variants of it.
type Subject struct {
	// H has the model's names of operations. It was derived from Source, where its operation i is From(i).
	H, Source *history.History
	From      func(i int) int

	Data    Data
	Initial any
	// ModelNamed is set if the user chose the model.
	ModelNamed bool
	// Weak is set if the checked level is below linearizability, and so promises nothing about replies.
	Weak bool
	// Declared returns the meaning that the user gave to the replies of an operation, or "".
	Declared func(f string) string

	// Check checks the edited H like H itself, and Search for linearizability with another model. Run
	// runs any checker on H, and RunEdited on the edited H. All number their anomalies as in Source.
	Check     func(Edit) checker.Result
	Search    func(Edit, model.Spec) checker.Result
	Run       func(checker.Checker) checker.Result
	RunEdited func(Edit, checker.Checker) checker.Result
	Note      func(format string, args ...any)

	// Answered is set by Review if it compared the replies of updates with the data.
	Answered bool

	tokens []string // the parts of a lock's values that were checked as tokens
}

// Review returns the result that holds once everything is accounted for, given that of the model.
func (s *Subject) Review(r checker.Result) checker.Result {
	s.noteUnread()
	if s.Data == Lock {
		defer s.noteLockValues()
	}
	switch r.Verdict {
	case checker.Invalid:
		why := cmp.Or(s.doubtKeys(), s.doubtResults(r))
		if why == "" {
			why = s.doubtInvalid(r)
		}
		if why != "" {
			return checker.Result{Checker: r.Checker, Engine: r.Engine, Reason: checker.Short(why)}
		}
	case checker.Valid:
		steps := []func() checker.Result{
			s.checkReplies, s.checkFound, s.checkRefusals, s.checkVersions, s.checkTokens,
			s.tryErrors, s.tryFields, s.tryAsides,
		}
		for _, step := range steps {
			more := step()
			if more.Verdict == checker.Invalid {
				return more
			}
			if more.Verdict == checker.Unknown && r.Verdict == checker.Valid {
				r.Verdict, r.Reason, r.Detail = checker.Unknown, checker.Short(more.Reason), nil
			}
		}
	case checker.Unknown:
	}
	return r
}

func valid() checker.Result { return checker.Result{Verdict: checker.Valid} }

func unknown(format string, args ...any) checker.Result {
	return checker.Result{Reason: fmt.Sprintf(format, args...)}
}

// flag returns a flag that can be pasted into a shell.
func flag(name, word, meaning string) string {
	return "--" + name + " " + shell.Quote(word+"="+meaning)
}

// name returns the name that operation i has in the file.
func (s *Subject) name(i int) string { return s.Source.F(s.From(i)) }

// at names operation i, as in "the put at line 4".
func (s *Subject) at(i int) string {
	return "the " + s.name(i) + " at " + when.Event(s.H, max(s.H.Index(i), s.H.Ret(i)))
}

// outcomeFlag returns the flag that gives a meaning to a reply or error of operation i.
func (s *Subject) outcomeFlag(i int, word any, meaning string) string {
	return flag("outcome", s.name(i)+":"+plainWord(word), meaning)
}

// plainWord returns a word without the colon of a keyword.
func plainWord(word any) string { return strings.TrimPrefix(fmt.Sprint(word), ":") }

// fetches reports whether operation i returns a value that can be absent.
func (s *Subject) fetches(i int) bool {
	f := s.H.F(i)
	return s.Data != Other && (f == "read" || f == "get" || f == "dequeue")
}

// updates reports whether operation i is there to change data, and not to return it.
func (s *Subject) updates(i int) bool {
	switch s.H.F(i) {
	case "read", "get", "dequeue", "drain", "contains", "poll", "generate", "lag":
		return false
	}
	return true
}

// settled reports whether the user gave the outcome of operation i with a flag.
func (s *Subject) settled(i int) bool { return s.Source.Marked(s.From(i), history.MarkDeclared) }

// ownRun reports whether faultline recorded the history. Its clients classify their errors, and the
// checkers of the run know what its versions promise.
func (s *Subject) ownRun() bool {
	return s.Source.Format() == "" || s.Source.Format() == "faultline" && s.Source.Ended
}

// column has the values of an Extra by the operations of Source. It is Nil where there is none.
type column struct {
	*history.Extra

	values []history.Value
}

func (s *Subject) columnOf(extras ...*history.Extra) column {
	if len(extras) == 0 {
		return column{}
	}
	c := column{extras[0], make([]history.Value, s.Source.Len())}
	for _, x := range extras {
		for n, i := range x.Ops {
			c.values[i] = x.Values[n]
		}
	}
	return c
}

// extra returns all extras of a kind as one column. Its Extra is nil if there are none.
func (s *Subject) extra(kind history.ExtraKind) column {
	other := func(x *history.Extra) bool { return x.Kind != kind }
	return s.columnOf(slices.DeleteFunc(slices.Clone(s.Source.Extras()), other)...)
}

// value returns what a column has for operation i of H.
func (s *Subject) value(c column, i int) history.Value {
	if c.values == nil {
		return history.Nil
	}
	return c.values[s.From(i)]
}

// blame returns the last of the operations that is in a witness of r, or else the first.
func (s *Subject) blame(r checker.Result, ops []int) int {
	for _, a := range r.Anomalies {
		for _, i := range slices.Backward(ops) {
			if _, found := slices.BinarySearch(a.Ops, s.Source.Index(s.From(i))); found {
				return i
			}
		}
	}
	return ops[0]
}

// ending returns the edit that gives some operations another outcome. With OK, they find nothing.
func (s *Subject) ending(ops []int, outcome history.Type) Edit {
	chosen := make([]bool, s.H.Len())
	for _, i := range ops {
		chosen[i] = true
	}
	return func(i int, e *history.Event) {
		if !chosen[i] || e.Type == history.Invoke {
			return
		}
		e.Type = outcome
		if outcome == history.OK {
			e.Value, e.Error = nil, ""
		}
	}
}

// arguments are the values that were written, added or enqueued.
type arguments struct {
	hashes map[uint64]bool
	types  map[reflect.Type]bool
}

func (a arguments) has(v any) bool { return a.hashes[model.HashAny(v)] }

func (s *Subject) arguments() arguments {
	a := arguments{map[uint64]bool{model.HashAny(s.Initial): true}, map[reflect.Type]bool{}}
	for i := range s.H.Len() {
		v := s.H.In(i)
		if s.H.F(i) == "cas" && v.IsPair() {
			_, v = s.H.Pair(v)
		}
		if s.updates(i) && v != history.Nil {
			a.hashes[model.HashValue(s.H, v)] = true
			a.types[reflect.TypeOf(s.H.Go(v))] = true
		}
	}
	return a
}

// memo returns f with a cache, since a history repeats the same few words.
func memo(f func(string) bool) func(string) bool {
	known := map[string]bool{}
	return func(text string) bool {
		is, ok := known[text]
		if !ok {
			is = f(text)
			known[text] = is
		}
		return is
	}
}

// Fills reports whether got differs from asked only where asked has null.
func Fills(asked, got any) bool {
	switch a := asked.(type) {
	case nil:
		return true
	case []any:
		g, ok := got.([]any)
		return ok && slices.EqualFunc(a, g, Fills)
	case map[string]any:
		g, ok := got.(map[string]any)
		for k, v := range a {
			ok = ok && Fills(v, g[k])
		}
		return ok && len(a) == len(g)
	}
	return reflect.DeepEqual(asked, got)
}
