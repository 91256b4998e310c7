package usermodel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/history"
)

// A Part is the operations that the model's Partition has put together, with what the search has found among them.
type Part struct {
	decision

	Operations []porcupine.Operation

	model *GoModel
	// stepping is the operation whose step is in progress, or nil.
	stepping *porcupine.Operation
	// doubted is an operation with an unknown outcome that may have done more than the model has let it do, or nil. A
	// failed search proves nothing then.
	doubted *porcupine.Operation
	// outputs is the result of someOutputs.
	outputs []any
	err     error
}

// Witness returns the witness of an illegal part, or nil.
func (p *Part) Witness() *orders.Witness { return p.witness }

// settlesVerdict reports whether the history is not valid, whatever the other parts show.
func (p *Part) settlesVerdict() bool { return p.verdict == checker.Invalid || p.err != nil }

func (p *Part) violatedAt() int64 {
	if p.witness == nil {
		return Never
	}
	return min(p.Operations[p.witness.Culprit].Return, Never-1)
}

// decide searches the part until `searching` is done. What it has found is explained even then. One part also tries
// whether the model is fit for a search.
func (p *Part) decide(ctx, searching context.Context, o GoOptions, triesModel bool) {
	defer func() {
		switch cause := recover(); {
		case cause == nil:
		case p.stepping != nil:
			p.err = fmt.Errorf("the model panics with the input %#v and the output %#v: %v", p.stepping.Input, p.stepping.Output, cause)
		default:
			p.err = fmt.Errorf("the model panics: %v", cause)
		}
	}()
	if triesModel {
		if err := p.tryModel(ctx); err != nil && ctx.Err() == nil { // afterwards, StepContext may refuse all steps
			p.err = err
			return
		}
	}
	if searching.Err() != nil {
		return
	}
	// StepContext may refuse all steps once its context has ended. The search must watch that very context: a derived one
	// ends a moment later, and until then the refusals would count as a proof.
	problem := p.problem(searching)
	problem.KeepsOrder = o.ConfirmsValid
	r := problem.Find(searching, o.Memory)
	if errors.Is(r.Err, context.Canceled) {
		return
	}
	problem.Step = p.stepWithin(ctx, problem.Equality())
	problem = lenient(problem)
	if r.Verdict == checker.Invalid && p.doubted != nil {
		culprit := p.Operations[problem.Witness(ctx, r).Culprit]
		p.doubt = fmt.Sprintf("no order explains %s, but the model does not say what %s may have done, "+
			"whose outcome is unknown. %s", p.model.Label(culprit), p.model.Label(*p.doubted), p.model.Advice)
		return
	}
	if d := confirm(ctx, problem, r); d.doubt != disagreement || ctx.Err() == nil { // StepContext may refuse all steps then
		p.decision = d
	}
	if r.Err != nil {
		op := p.Operations[r.Stuck]
		p.stuck = r.StuckAt(fmt.Sprintf("%s of client %d", p.model.Label(op), op.ClientId))
	}
}

func (p *Part) problem(ctx context.Context) orders.Problem {
	m := p.model
	problem := orders.Problem{Init: m.Init(), Equal: m.Equal, Hash: m.Hash, Spans: make([]orders.Span, len(p.Operations))}
	for i := range p.Operations {
		op := &p.Operations[i]
		problem.Spans[i] = orders.Span{From: time.Duration(op.Call), To: time.Duration(op.Return)}
		if op.Return == Never && !m.HasUnknown {
			problem.Spans[i].To = history.Forever - 1
		}
	}
	problem.HasSets = m.hasSets
	problem.AreTwins = func(a, b int) bool {
		x, y := &p.Operations[a], &p.Operations[b]
		if sameInput, _ := orders.Compare(x.Input, y.Input); !sameInput || m.isUnknown(x) != m.isUnknown(y) {
			return false
		}
		sameOutput, _ := orders.Compare(x.Output, y.Output)
		return sameOutput
	}
	problem.Step = p.stepWithin(ctx, problem.Equality())
	return problem
}

// stepWithin returns the Step of the part's problem, which passes ctx to the model.
func (p *Part) stepWithin(ctx context.Context, isEqual func(a, b any) bool) func(any, int, orders.Upcoming) (any, bool) {
	m := p.model
	return func(state any, call int, _ orders.Upcoming) (any, bool) {
		op := &p.Operations[call]
		switch {
		case !m.isUnknown(op):
			return p.step(ctx, state, op, op.Output)
		case m.Returns != nil:
			return p.step(ctx, state, op, m.Returns(state, op.Input))
		}
		next, legal := p.step(ctx, state, op, op.Output)
		if p.doubted == nil && (!legal || isEmpty(op.Output) && isEqual(state, next) && p.mayChange(ctx, state, op, isEqual)) {
			p.doubted = op
		}
		return next, legal
	}
}

// isNondeterministic reports whether a model comes from porcupine.NondeterministicModel.ToModel. A model cannot tell that
// itself, but all such models share the code of their functions. Step may be wrapped, as for logging.
func isNondeterministic(m porcupine.Model) bool {
	example := (&porcupine.NondeterministicModel{Step: func(_, _, _ any) []any { return nil }}).ToModel()
	haveSameCode := func(f, g any) bool { return reflect.ValueOf(f).Pointer() == reflect.ValueOf(g).Pointer() }
	return haveSameCode(m.Init, example.Init) && haveSameCode(m.Equal, example.Equal)
}

// lenient returns a problem in which a step that panics is illegal. The search for a witness leaves operations out, and so
// may reach a state that the model need not expect, such as an empty stack before a pop.
func lenient(p orders.Problem) orders.Problem {
	step := p.Step
	p.Step = func(state any, call int, upcoming orders.Upcoming) (next any, legal bool) {
		defer func() { _ = recover() }()
		return step(state, call, upcoming)
	}
	return p
}

// try is like step, but for a state or an output that the model need not expect. A step that panics is illegal.
func (p *Part) try(ctx context.Context, state any, op *porcupine.Operation, output any) (next any, legal bool) {
	defer func() { p.stepping, _ = nil, recover() }()
	return p.step(ctx, state, op, output)
}

func (m *GoModel) isUnknown(op *porcupine.Operation) bool { return op.Return == Never && m.HasUnknown }

func (p *Part) step(ctx context.Context, state any, op *porcupine.Operation, output any) (next any, legal bool) {
	p.stepping = op
	if p.model.StepContext != nil {
		legal, next = p.model.StepContext(ctx, state, op.Input, output)
	} else {
		legal, next = p.model.Step(state, op.Input, output)
	}
	p.stepping = nil
	return next, legal
}

func isEmpty(output any) bool { return output == nil || reflect.ValueOf(output).IsZero() }

// mayChange reports whether an operation changes a state with the output of some other operation. Its own empty output may
// mean a failure to the model, as that of a compare-and-set does.
func (p *Part) mayChange(ctx context.Context, state any, op *porcupine.Operation, isEqual func(a, b any) bool) bool {
	changesWith := func(output any) bool {
		next, legal := p.try(ctx, state, op, output)
		return legal && !isEqual(state, next)
	}
	if p.outputs == nil {
		p.outputs = p.someOutputs()
	}
	return slices.ContainsFunc(p.outputs, func(output any) bool {
		return reflect.TypeOf(output) == reflect.TypeOf(op.Output) && changesWith(output)
	})
}

// someOutputs returns the first different outputs of the part.
func (p *Part) someOutputs() (outputs []any) {
	const enough = 32 // the outputs that tell success from failure are few and frequent
	for i := 0; i < len(p.Operations) && len(outputs) < enough; i++ {
		output := p.Operations[i].Output
		if !slices.ContainsFunc(outputs, func(other any) bool { return reflect.DeepEqual(other, output) }) {
			outputs = append(outputs, output)
		}
	}
	return outputs
}

// Label returns the model's text for an operation.
func (m *GoModel) Label(op porcupine.Operation) string {
	switch {
	case m.isUnknown(&op) && m.DescribeOperation == nil:
		return checker.Short(Text(op.Input))
	case m.DescribeOperation == nil:
		return checker.Short(Text(op.Input) + " → " + Text(op.Output))
	}
	return checker.Short(m.DescribeOperation(op.Input, op.Output))
}

// Text returns a user's value with the names of its fields.
func Text(value any) string { return cmp.Or(fmt.Sprintf("%+v", value), `""`) }

// partTeller implements teller.
type partTeller struct {
	*Part

	sourceOf func(call int) int
}

func (t partTeller) source(call int) int { return t.sourceOf(call) }

func (t partTeller) culprit(w *orders.Witness) string {
	op := t.Operations[w.Culprit]
	text := fmt.Sprintf("got %s for %s", checker.Short(Text(op.Output)), checker.Short(Text(op.Input)))
	if t.model.DescribeOperation != nil {
		text = "performed " + t.model.Label(op)
	}
	if t.model.Returns != nil {
		return text + ", where the model returns " + checker.Short(Text(t.model.Returns(w.Before, op.Input)))
	}
	return text + ", which the model does not allow in the state " + checker.Short(t.states(w.Before)[0])
}

func (t partTeller) states(all ...any) (texts []string) {
	describe := t.model.DescribeState
	if describe == nil {
		describe = Text
	}
	for _, state := range all {
		texts = append(texts, cmp.Or(describe(state), `""`))
	}
	return texts
}

func (t partTeller) labels(w *orders.Witness) (texts []string) {
	for _, c := range w.Calls {
		texts = append(texts, t.model.Label(t.Operations[c.Call]))
	}
	return texts
}

func (t partTeller) isStale(w *orders.Witness) bool {
	return lenient(t.problem(context.Background())).IsStale(w)
}

func (partTeller) remark(*orders.Witness) string { return "" }
