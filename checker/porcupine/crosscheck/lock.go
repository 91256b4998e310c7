package crosscheck

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// CodeLetGo ends a hold. Unlike a release, it is no request to a node, but a time that the history shows.
const CodeLetGo = CodeExpire + 1

// lockKeys returns a function that makes the keys of a lock. If fencing tokens protect the data, several holders
// are allowed, and the promise is about the data. Otherwise it is about the holders.
func (s Subject) lockKeys(ctx context.Context) func(ops []int) (key, error) {
	o := locks.OptionsOf(s.Promise)
	if o.Promise == locks.FencedData {
		return func(ops []int) (key, error) { return cellKey(s.guardedData(ops)), nil }
	}
	claims := map[int]locks.Claim{}
	for _, c := range locks.Claims(ctx, s.History, o) {
		claims[c.Acquire] = c
	}
	return func(ops []int) (key, error) {
		holders := s.holders(ops, claims, max(1, o.Permits))
		parts := func(w witness) []Object {
			// The part is sound, because a legal order stays legal without an acquire and its release.
			holds := holders.only(func(c Call) bool { return w[c.Source] })
			data := s.guardedData(ops)
			if updates := data.only(func(c Call) bool { return w[c.Source] }); len(updates.Calls) > 1 {
				return append(cellKey(data).parts(w), holds) // the witness is about a lost update
			}
			return append([]Object{holds}, cellKey(data).parts(w)...)
		}
		return key{whole: holders, parts: parts}, ctx.Err() // after the end of ctx, claims may be missing
	}
}

// holders returns the acquires and releases of one lock. A release takes effect when the promise stops covering
// the holder, for example at the end of its lease.
func (s Subject) holders(ops []int, claims map[int]locks.Claim, permits int) Object {
	h := s.History
	m := &semaphore{subject: s, claims: claims, permits: permits, states: [][]int{nil}, ids: map[string]model.State{"[]": 0}}
	o := Object{Machine: m, Describe: func(c Call) string {
		claim := claims[c.Source]
		switch {
		case c.Op.Code == CodeLetGo:
			return "let go " + claim.Why
		case claim.Shared:
			return "acquired the lock for reading"
		}
		return "acquired the lock"
	}}
	for _, i := range ops {
		if claim, ok := claims[i]; ok {
			o.Calls = append(o.Calls,
				Call{model.Op{Code: model.CodeAcquire, A: history.Value(i)}, i, h.Invoke(i), h.Done(i)},
				Call{model.Op{Code: CodeLetGo, A: history.Value(i)}, i, claim.Until, claim.Until})
		}
	}
	return o
}

// semaphore is the model of a lock with some permits. A state lists the acquires that are not yet released.
// In an operation, A is the index of the acquire.
type semaphore struct {
	subject Subject
	claims  map[int]locks.Claim
	permits int
	states  [][]int
	ids     map[string]model.State
}

func (*semaphore) Init() model.State { return 0 }

func (m *semaphore) Step(s model.State, op model.Op) (model.State, bool) {
	acquire, held := int(op.A), slices.Clone(m.states[s])
	if op.Code == CodeLetGo {
		return m.state(slices.DeleteFunc(held, func(i int) bool { return i == acquire })), true
	}
	own, others := m.claims[acquire], 0
	for _, i := range held {
		other := m.claims[i]
		if other.Owner != own.Owner && (!other.Shared || !own.Shared) {
			others++
		}
	}
	if others >= m.permits {
		return s, false
	}
	return m.state(append(held, acquire)), true
}

func (m *semaphore) state(held []int) model.State {
	slices.Sort(held)
	name := fmt.Sprint(held)
	id, known := m.ids[name]
	if !known {
		id = model.State(len(m.states))
		m.ids[name], m.states = id, append(m.states, held)
	}
	return id
}

func (m *semaphore) DescribeState(s model.State) string {
	var names []string
	for _, i := range m.states[s] {
		names = append(names, m.subject.Names.Name(m.subject.History.Process(i)))
	}
	if names == nil {
		return "free"
	}
	return "held by " + phrase.List(names)
}

// guardedData returns the updates of the data that one lock guards. An update has recorded the value that it
// replaced, so it is a compare-and-set. If it has not recorded that value, it is a write.
func (s Subject) guardedData(ops []int) Object {
	h, values := s.History, &names{ids: map[string]history.Value{}}
	o := Object{Describe: func(c Call) string {
		if c.Op.Code == model.CodeWrite {
			return "wrote " + values.text(c.Op.A)
		}
		return "replaced " + values.text(c.Op.A) + " by " + values.text(c.Op.B)
	}}
	initial := history.None
	written := map[history.Value]bool{}
	for _, i := range ops {
		if h.F(i) != locks.Update {
			continue
		}
		fields := s.fields(i)
		read, hasRead := fields["read"]
		wrote, hasWrote := fields["wrote"]
		if !hasWrote {
			wrote = fields["write"]
		}
		c := Call{model.Op{Code: model.CodeWrite, A: values.id(wrote)}, i, h.Invoke(i), h.Return(i)}
		written[c.Op.A] = true
		if hasRead && hasWrote {
			c.Op = model.Op{Code: model.CodeCAS, A: values.id(read), B: c.Op.A}
		}
		if initial == history.None && c.Op.Code == model.CodeCAS && h.Type(i) == history.OK {
			initial = c.Op.A
		}
		if h.Type(i) != history.Fail {
			o.Calls = append(o.Calls, c)
		}
	}
	if initial == history.None || written[initial] { // only a value that nobody wrote can be older than the history
		initial = values.id(nil)
	}
	o.Machine = newCell(initial, values.text)
	return o
}

// fields returns the fields in the values of an operation. Those of the completion count.
func (s Subject) fields(i int) map[string]any {
	all := map[string]any{}
	for _, v := range []history.Value{s.History.In(i), s.History.Out(i)} {
		fields, _ := s.History.Go(v).(map[string]any)
		maps.Copy(all, fields)
	}
	return all
}

// names numbers values that are fields of the history's values, and so have no history.Value of their own.
type names struct {
	ids   map[string]history.Value
	texts []string
}

func (n *names) id(v any) history.Value {
	text := model.TextOf(v)
	id, known := n.ids[text]
	if !known {
		id = history.Int(int64(len(n.texts)))
		n.ids[text], n.texts = id, append(n.texts, text)
	}
	return id
}

func (n *names) text(id history.Value) string {
	i, _ := id.IsInt()
	return n.texts[i]
}
