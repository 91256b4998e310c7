package usermodel

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/checkers/orders"
)

// keysAtOnce is how many searches wait for the program together. With more, the pipe costs less for each step.
const keysAtOnce = 128

// A call is an operation of the history in a search.
type call struct {
	orders.Span

	source int // its position in the history
	op     *operation
}

// A part is some calls on one key, in the order of their invocations, with the state before them.
type part struct {
	init  model.State
	calls []call
}

// A key is what Porcupine has found on one key.
type key struct {
	part

	name    string
	ops     []int
	verdict checker.Verdict
}

func checkByModel(ctx context.Context, o *oracle, found *checker.Findings) (Detail, error) {
	keys := o.keys()
	if len(keys) > 1 && !o.ByKey {
		return Detail{}, fmt.Errorf("the history has %d keys, but the model does not say that they are independent; "+
			"set by_key in the workload", len(keys))
	}
	searching, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := make(chan struct{})
	var serving sync.WaitGroup
	serving.Go(func() { o.serve(ctx, stop, cancel) })
	o.checkAll(searching, keys)
	var witnesses []witness
	for _, k := range keys {
		if k.verdict == checker.Invalid && len(witnesses) < checker.MaxAnomalies {
			witnesses = append(witnesses, o.witnessOf(searching, k))
		}
	}
	close(stop)
	serving.Wait()

	err := o.err
	if err == nil && ctx.Err() == nil {
		var needed []*step
		for _, w := range witnesses {
			needed = append(needed, w.steps...)
		}
		err = o.verify(ctx, needed)
	}
	return o.report(ctx, keys, witnesses, found), err
}

// keys returns the keys of the history, without the operations that certainly have changed and shown nothing.
func (o *oracle) keys() []*key {
	h := o.h
	all := make([]*key, len(h.Keys()))
	for id, name := range h.Keys() {
		all[id] = &key{name: name}
	}
	for i := range h.Len() {
		if h.Type(i) == history.OK || h.Type(i) != history.Fail && !o.OnlyReads(h.F(i)) {
			all[h.KeyID(i)].ops = append(all[h.KeyID(i)].ops, i)
		}
	}
	return slices.DeleteFunc(all, func(k *key) bool { return k.ops == nil })
}

// checkAll decides the keys. One that needs more than its share of the memory is tried again alone.
func (o *oracle) checkAll(ctx context.Context, keys []*key) {
	atOnce := min(len(keys), keysAtOnce)
	queue := make(chan *key)
	var searches sync.WaitGroup
	for range atOnce {
		searches.Go(func() {
			for k := range queue {
				k.calls = o.callsOf(k.ops)
				k.verdict = o.check(ctx, k.part, o.bytes/2/int64(atOnce))
			}
		})
	}
	for _, k := range keys {
		queue <- k
	}
	close(queue)
	searches.Wait()
	for _, k := range keys {
		if k.verdict == checker.Unknown && atOnce > 1 {
			k.verdict = o.check(ctx, k.part, o.bytes/2)
		}
	}
}

func (o *oracle) callsOf(ops []int) []call {
	calls := make([]call, len(ops))
	for n, i := range ops {
		calls[n] = call{Span: orders.Span{From: o.h.Invoke(i), To: history.Forever}, source: i, op: o.operation(i)}
		if o.h.Type(i) == history.OK {
			calls[n].To = o.h.Done(i)
		}
	}
	return calls
}

// check returns Porcupine's verdict on a part.
//
// Porcupine tries the calls with an unknown outcome first, in every combination. Most of them have had no effect, so
// the first searches allow only a few of them in a row. An order that such a search finds is legal, and a search that
// has never refused a call for this reason is complete.
func (o *oracle) check(ctx context.Context, p part, bytes int64) checker.Verdict {
	for _, inRow := range []model.State{1, 2, 4} {
		refused := false
		search := p.search(func(s model.State, c call) (model.State, bool) {
			state, before := s&math.MaxInt32, s>>32
			step := o.step(state, c.op)
			if !c.Optional() {
				return step.next, step.legal
			}
			changes := step.legal && step.next != state
			refused = refused || changes && before == inRow
			return step.next | (before+1)<<32, changes && before < inRow
		})
		if verdict := p.decide(ctx, search, bytes); verdict != checker.Invalid || !refused {
			return verdict
		}
	}
	return p.decide(ctx, p.search(func(s model.State, c call) (model.State, bool) {
		step := o.step(s, c.op)
		return step.next, step.legal
	}), bytes)
}

func (p part) search(step func(model.State, call) (model.State, bool)) orders.Search {
	s := orders.Search{Init: p.init, Spans: make([]orders.Span, len(p.calls))}
	for i, c := range p.calls {
		s.Spans[i] = c.Span
	}
	s.Step = func(state model.State, i int) (model.State, bool) { return step(state, p.calls[i]) }
	return s
}

// decide performs a search. If the program has failed meanwhile, ctx has ended, and its steps were not really illegal.
func (part) decide(ctx context.Context, s orders.Search, bytes int64) checker.Verdict {
	verdict := s.Check(ctx, bytes)
	if verdict == checker.Invalid && ctx.Err() != nil {
		return checker.Unknown
	}
	return verdict
}

// report adds the verdicts to the findings. The witnesses belong to the first invalid keys.
func (o *oracle) report(ctx context.Context, keys []*key, witnesses []witness, found *checker.Findings) Detail {
	d := Detail{Keys: len(keys), Steps: len(o.answered)}
	alone := aloneUntil(o.h)
	for _, k := range keys {
		switch {
		case k.verdict == checker.Valid:
			d.Legal++
		case k.verdict == checker.Unknown:
		case d.Illegal >= len(witnesses):
			d.Illegal++
			found.Count(nonlinearizable, k.name, 1)
		default:
			w := witnesses[d.Illegal]
			d.Illegal++
			a := checker.Anomaly{Name: nonlinearizable, Key: k.name, Time: w.culprit.To, Explain: o.explain(w)}
			switch {
			case a.Time >= alone:
			case w.stale:
				a.Explain += " This happened with one client and without faults. Unless the store's reads can be stale, " +
					"the model or the adapter is probably wrong."
			default:
				a = blamingModel(a)
			}
			found.Add(a, w.shown()...)
			if w.trace != nil {
				d.Violations = append(d.Violations, Violation{found.Anomalies[len(found.Anomalies)-1], w.trace})
			}
		}
	}
	if open := d.Keys - d.Legal - d.Illegal; open > 0 {
		why := errMemory.Error()
		if ctx.Err() != nil {
			why = checker.TimeLimit
		}
		found.Unknown(fmt.Sprintf("Porcupine did not finish %s: %s. Unknown outcomes make its search slow; "+
			"use by_key, and report the errors that had no effect as refusals", phrase.Plural(open, "key"), why))
	}
	return d
}
