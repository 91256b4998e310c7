package objects

import (
	"context"
	"fmt"
	"sort"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/custom"
	"github.com/faultline-dev/faultline/workloads/generator"
)

func (o *Object) instance(p workloads.Params) (*workloads.Instance, error) {
	o.workers = p.Concurrency
	if err := o.tryInputs(); err != nil {
		return nil, err
	}
	o.callers.isRare = !o.IsPartitioned()
	source := custom.Source{ByKey: o.inputs.haveKeys, IsSearched: true}
	source.Draw = func(c generator.Context, _ int, key string) (history.Event, bool) {
		return o.invocation(o.inputs.draw(c.Rand, c.Worker, key), key), true
	}
	w := &workloads.Instance{
		Main: source.Main(p), Final: o.final, Perform: o.perform, Sometimes: []string{callName},
		Pure:     func(op history.Event) bool { return op.F == queryName },
		Declared: &coverage.Declared{Reads: []string{queryName}, Final: o.Reads != nil},
	}
	w.Check = func(_ checker.Promise, b checker.Budget) []checker.Checker {
		return []checker.Checker{checker.Func(usermodel.Name, func(ctx context.Context, h *history.History) checker.Result {
			return o.check(ctx, h, b)
		})}
	}
	nodes := layout(len(p.Nodes))
	if !o.Unshared {
		w.Shares = nodes.shares
	}
	if o.Reads != nil {
		w.Sometimes = []string{callName, queryName}
	}
	if o.Reads != nil && o.IsPartitioned() {
		w.Main = o.withWatches(w.Main, nodes, o.workers)
	}
	return w, nil
}

func (o *Object) perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	s, _ := client.(session)
	v := values{input: o.inputs.of(op), output: o.NoOutput}
	if o.inputs.haveKeys {
		v.key = ownKey(op.Key)
	}
	o.journal.note(op, v, clients.IsFinal(ctx)) // Do may panic or hang
	limited := workloads.Stall(ctx)
	err := o.callers.call(limited, op, func(ctx context.Context) (err error) {
		v.output, err = o.Do(ctx, s.client, v.input)
		v.isOK, v.hasNoEffect = err == nil, err != nil && o.NoEffect != nil && o.NoEffect(err)
		v.isUnexplained = !v.isOK && !v.hasNoEffect && ctx.Err() == nil && !isTimeout(err)
		return err
	})
	o.journal.note(op, v, clients.IsFinal(ctx))
	switch {
	case v.isOK:
		return history.Reply{Value: checker.Short(fmt.Sprintf("%+v", v.output))}, nil
	case v.hasNoEffect:
		return history.Reply{}, history.Definite(err)
	}
	return history.Reply{}, err
}

func (o *Object) model() *usermodel.GoModel {
	return &usermodel.GoModel{Model: o.Model, HasUnknown: true, Returns: o.Returns, Advice: advice}
}

const advice = "Give the Object one of these: NoEffect if the error proves that nothing has happened, " +
	"Reads if the operation changes nothing, or else Returns."

// patience is how long the other keys may take once one is illegal. It is far more than a key with a few clients needs.
const patience = time.Second

func (o *Object) check(ctx context.Context, h *history.History, b checker.Budget) checker.Result {
	operations, err := o.journal.operations(h)
	if err != nil {
		return checker.Result{Ops: h.Len(), Reason: err.Error()}
	}
	if reason := nothingWorks(h); reason != "" {
		return checker.Result{Ops: h.Len(), Reason: reason}
	}
	r := o.model().Check(ctx, operations, usermodel.GoOptions{Budget: b, Patience: patience, ConfirmsValid: true})
	result := r.Describe(ctx, h, func(part *usermodel.Part, call int) int {
		op := part.Operations[call]
		if i, isKept := op.Metadata.(int); isKept {
			return i
		}
		// The model's Partition has built new operations. It must have kept their times.
		return sort.Search(h.Len()-1, func(i int) bool { return int64(h.Invoke(i)) >= op.Call })
	})
	if result.Verdict == checker.Invalid && !o.Unshared {
		result.Notes = append(result.Notes, SharingAdvice)
	}
	if result.Verdict != checker.Valid {
		return result
	}
	if doubt := o.doubt(h, operations); doubt != "" {
		result.Verdict, result.Reason = checker.Unknown, doubt
	}
	return result
}
