package objects

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sort"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/custom"
	"github.com/faultline-dev/faultline/workloads/generator"
)

func (o *Object) instance(p workloads.Params) (*workloads.Instance, error) {
	source := custom.Source{ByKey: o.inputs.haveKeys, IsSearched: true}
	source.Draw = func(c generator.Context, _ int, key string) (history.Event, bool) {
		return o.invocation(o.inputs.draw(c.Rand, c.Worker, key), key), true
	}
	_, hasReads := o.drawRead(rand.New(rand.NewPCG(0, 0)), "")
	w := &workloads.Instance{
		Main: source.Main(p), Final: o.finalCalls, Perform: o.perform, Sometimes: []string{callName},
		Pure:     func(op history.Event) bool { return op.F == queryName },
		Declared: &coverage.Declared{Reads: []string{queryName}, Final: hasReads},
	}
	w.Check = func(_ checker.Promise, b checker.Budget) []checker.Checker {
		return []checker.Checker{checker.Func(usermodel.Name, func(ctx context.Context, h *history.History) checker.Result {
			return o.check(ctx, h, b)
		})}
	}
	if hasReads {
		w.Final, w.Sometimes = o.finalReads, []string{callName, queryName}
	}
	return w, nil
}

func (o *Object) finalReads(keys []string) generator.Generator {
	return workloads.Everywhere(o.readsOf(keys), nil)
}

// readsOf returns a read of each key.
func (o *Object) readsOf(keys []string) (reads []history.Event) {
	if !o.inputs.haveKeys {
		keys = []string{""}
	}
	random := rand.New(rand.NewPCG(0, 0))
	for _, key := range keys {
		if input, found := o.drawRead(random, key); found {
			reads = append(reads, o.invocation(input, key))
		}
	}
	return reads
}

// finalCalls is for an object without reads. A key is replaced after a few unknown outcomes, so hardly any outlives an
// outage. These operations return to each key, and their results can show what it has lost.
func (o *Object) finalCalls(keys []string) generator.Generator {
	const callsPerKey = 3 // the first one may show nothing
	var calls []history.Event
	random := rand.New(rand.NewPCG(0, 0))
	for range callsPerKey {
		for _, key := range keys {
			calls = append(calls, o.invocation(o.inputs.draw(random, 0, key), key))
		}
	}
	return generator.Ops(calls...)
}

func (o *Object) perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	s, _ := client.(session)
	input := o.inputs.of(op)
	o.journal.note(op, values{input: input})
	output, err := o.Do(workloads.Stall(ctx), s.client, input)
	o.journal.note(op, values{input, output})
	switch {
	case err == nil:
		return history.Reply{Value: checker.Short(usermodel.Text(output))}, nil
	case o.NoEffect != nil && o.NoEffect(err):
		return history.Reply{}, history.Definite(err)
	}
	return history.Reply{}, err
}

// A journal has the Go values of the operations in a run's history.
type journal struct {
	mu  sync.Mutex
	all map[moment]values
}

// A moment identifies an operation, since a process invokes one at a time.
type moment struct {
	process history.Process
	invoked time.Duration
}

type values struct{ input, output any }

func (j *journal) note(op history.Event, v values) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.all == nil {
		j.all = map[moment]values{}
	}
	j.all[moment{op.Process, op.Time}] = v
}

// operations returns those of a history that may have taken effect. The Metadata of each is its position in the history.
func (j *journal) operations(h *history.History) (all []porcupine.Operation, _ error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := range h.Len() {
		if h.Type(i) == history.Fail {
			continue
		}
		v, found := j.all[moment{h.Process(i), h.Invoke(i)}]
		if !found {
			return nil, fmt.Errorf("this test has not performed the operation of %s at %s", h.Who(i), checker.At(h.Invoke(i)))
		}
		all = append(all, porcupine.Operation{
			ClientId: int(h.Process(i)), Input: v.input, Output: v.output, Call: int64(h.Invoke(i)), Return: int64(h.Return(i)), Metadata: i,
		})
	}
	return all, nil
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
	if len(operations) == 0 {
		return checker.Result{Ops: h.Len(), Reason: "no operation succeeded"}
	}
	model := usermodel.GoModel{Model: o.Model, HasUnknown: true, Returns: o.Returns, Advice: advice}
	r := model.Check(ctx, operations, usermodel.GoOptions{Budget: b, Patience: patience, ConfirmsValid: true})
	return r.Describe(ctx, h, func(part *usermodel.Part, call int) int {
		op := part.Operations[call]
		if i, isKept := op.Metadata.(int); isKept {
			return i
		}
		// The model's Partition has built new operations. It must have kept their times.
		return sort.Search(h.Len()-1, func(i int) bool { return int64(h.Invoke(i)) >= op.Call })
	})
}
