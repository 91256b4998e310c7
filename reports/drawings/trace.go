package drawings

import (
	"context"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
)

// This file has the drawings of a user's own model. A run stores the model's steps around each
// violation, so a report needs no program.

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
func (x Drawable) traced(ctx context.Context, t *declared.Trace) (crosscheck.Object, bool) {
	m := table{states: t.States, steps: map[[2]int]int{}}
	for _, step := range t.Steps {
		m.steps[[2]int{step[0], step[1]}] = step[2]
	}
	o := crosscheck.Object{Machine: m, Describe: x.describeCustom}
	if len(t.Labels) == len(t.Calls) {
		o.Describe = func(c crosscheck.Call) string { return t.Labels[c.Op.A] }
	}
	for position, index := range t.Calls {
		i := x.History.At(index)
		if i < 0 || ctx.Err() != nil {
			return o, false
		}
		c := crosscheck.Call{Op: model.Op{A: history.Value(position)}, Source: i, From: x.History.Invoke(i), To: x.History.Return(i)}
		if slices.Contains(t.Optional, index) {
			c.To = history.Forever
		}
		o.Calls = append(o.Calls, c)
	}
	return o, true
}

// describeCustom returns a text such as "append 7 → 3".
func (x Drawable) describeCustom(c crosscheck.Call) string {
	h, i := x.History, c.Source
	text := h.F(i)
	if h.In(i) != history.Nil {
		text += " " + checker.Short(model.Text(h, h.In(i)))
	}
	if h.Type(i) == history.OK {
		text += " → " + model.Text(h, h.Out(i))
	}
	return text
}
