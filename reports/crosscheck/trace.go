package crosscheck

import (
	"context"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// This file has the results and drawings of a user's own model. A run stores the model's steps around each
// violation, so a report needs no program.

// OfUserModel returns what Porcupine has found with a user's model, or nil if it has checked no key.
func OfUserModel(d usermodel.Detail) *rundir.SecondOpinion {
	if d.Keys == 0 {
		return nil
	}
	o := &rundir.SecondOpinion{Model: declared.Workload, Keys: d.Keys, Legal: d.Legal, Illegal: d.Illegal}
	for _, v := range d.Violations {
		o.Violations = append(o.Violations, rundir.Violation{Anomaly: v.Name, Key: v.Key, Ops: v.Ops, Trace: v.Trace})
	}
	return o
}

// table is a model that knows only the steps of a trace. In an operation, A is its position in the trace.
type table struct {
	states []string
	steps  map[[2]int]int
}

func (table) Init() model.State { return 0 }

func (t table) Step(s model.State, op model.Op) (model.State, bool) {
	next, legal := t.steps[[2]int{int(s), int(op.A)}]
	return model.State(next), legal
}

func (t table) DescribeState(s model.State) string {
	if s < 0 || int(s) >= len(t.states) {
		return ""
	}
	return t.states[s]
}

// traced returns the part that a trace describes, and false if the trace does not fit the history.
func (s Subject) traced(ctx context.Context, t *declared.Trace) (object, bool) {
	m := table{states: t.States, steps: map[[2]int]int{}}
	for _, step := range t.Steps {
		m.steps[[2]int{step[0], step[1]}] = step[2]
	}
	o := object{machine: m, describe: s.describeCustom}
	if len(t.Labels) == len(t.Calls) {
		o.describe = func(c call) string { return t.Labels[c.op.A] }
	}
	for position, index := range t.Calls {
		i := s.History.At(index)
		if i < 0 || ctx.Err() != nil {
			return o, false
		}
		c := call{op: model.Op{A: history.Value(position)}, source: i, from: s.History.Invoke(i), to: s.History.Return(i)}
		if slices.Contains(t.Optional, index) {
			c.to = history.Forever
		}
		o.calls = append(o.calls, c)
	}
	return o, true
}

// describeCustom returns a text such as "append 7 → 3".
func (s Subject) describeCustom(c call) string {
	h, i := s.History, c.source
	text := h.F(i)
	if h.In(i) != history.Nil {
		text += " " + checker.Short(s.text(h.In(i)))
	}
	if h.Type(i) == history.OK {
		text += " → " + s.text(h.Out(i))
	}
	return text
}
