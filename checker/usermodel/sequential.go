package usermodel

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
)

// This file checks a history with the sequential model of a client program.

const (
	// keysAtOnce is how many searches wait for the program together. With more, the pipe costs less for each step.
	keysAtOnce = 128
	// Once a key is illegal, the verdict is certain. Any other key may then take only patientSteps, and stepsPerCall
	// for each of its calls. Both are far more than a key with a few clients needs.
	patientSteps, stepsPerCall = 20_000, 20
	// turnSteps is how many known steps a search takes before it lets the others go on, which is at most a few milliseconds.
	// Otherwise one hard key could use up the time in which another would have been found illegal.
	turnSteps = 1000
)

// A key has the calls on one key, and what the search has found there.
type key struct {
	decision

	o    *oracle
	name string
	// sources has the position of each call in the history, and ops its number in the oracle.
	sources []int
	ops     []int32
	// unknownReads are the reads with an unknown outcome. The calls lack them, since they change and show nothing.
	unknownReads []int
	// abandoned is set if the search has ended because another key is illegal.
	abandoned bool
}

func (k *key) add(i int) { k.sources, k.ops = append(k.sources, i), append(k.ops, k.o.operation(i)) }

// problem returns the search for the key. It calls `stepped` after each step.
func (k *key) problem(w waiter, stepped func(steps int)) orders.Problem {
	p := orders.Problem{Init: step(0), KeepsOrder: true, PrefersBatches: true, Spans: make([]orders.Span, len(k.sources))}
	for call, i := range k.sources {
		p.Spans[call] = orders.Span{From: k.o.h.Invoke(i), To: k.o.h.Return(i)}
	}
	p.AreTwins = func(a, b int) bool { return k.ops[a] == k.ops[b] }
	steps := 0
	p.Step = func(state any, call int, upcoming orders.Upcoming) (any, bool) {
		answer, missing := k.o.recall(questionOf(state, k.ops[call]), k.ops, upcoming)
		if steps++; missing != nil {
			answer = w.await(missing)
		} else if steps%turnSteps == 0 {
			w.await(nil)
		}
		stepped(steps)
		return answer, answer != illegal
	}
	return p
}

func checkByModel(ctx context.Context, p declared.Program, h *history.History, bytes int64, found *checker.Findings) (Detail, error) {
	searching, cancel := context.WithCancel(ctx)
	defer cancel()
	o := newOracle(newProgram(p.Declaration), p.Declaration, h, bytes, cancel)
	var keys []*key
	var numbering sync.WaitGroup
	numbering.Go(func() { keys = o.keys() }) // an interpreter needs about as long to start
	process, err := p.Start(ctx)
	numbering.Wait()
	if err != nil {
		return Detail{}, err
	}
	defer process.Close() //nolint:errcheck // it has given all its answers
	o.program.attach(ctx, process)
	found.Engine = engine
	if len(keys) > 1 && !o.ByKey {
		return Detail{}, fmt.Errorf("the history has %d keys, but the model does not say that they are independent; "+
			"set by_key in the workload", len(keys))
	}
	o.checkAll(searching, keys)
	r := report{h: h, found: found, alone: aloneUntil(h), Detail: Detail{Steps: o.steps.count}}
	var needed []question
	for _, k := range keys {
		if k.witness != nil && len(found.Anomalies) < checker.MaxAnomalies {
			needed = append(needed, k.questions()...)
		}
		r.add(k.name, k.decision, k)
	}
	err = o.err
	if err == nil && ctx.Err() == nil {
		err = o.verify(needed)
	}
	if err == nil {
		err = o.checkReads(searching, keys)
	}
	if errors.Is(o.err, orders.ErrMemory) {
		r.doubt = o.err.Error()
	}
	return r.finish("use by_key, report the errors that had no effect as refusals, and keep the entries sorted"), err
}

// keys returns the keys of the history, without the operations that certainly have changed and shown nothing.
func (o *oracle) keys() []*key {
	h := o.h
	all := make([]*key, len(h.Keys()))
	for id, name := range h.Keys() {
		all[id] = &key{o: o, name: name}
	}
	for i := range h.Len() {
		switch k := all[h.KeyID(i)]; {
		case h.Type(i) == history.Fail:
		case h.Type(i) == history.Info && o.OnlyReads(h.F(i)):
			k.unknownReads = append(k.unknownReads, i)
		default:
			k.add(i)
		}
	}
	return slices.DeleteFunc(all, func(k *key) bool { return k.sources == nil })
}

// checkAll decides the keys. One that needs more than its share of the memory is tried again alone.
func (o *oracle) checkAll(ctx context.Context, keys []*key) {
	var anyIllegal atomic.Bool
	decide := func(k *key, bytes int64, w waiter) {
		o.countSearch(1)
		defer o.countSearch(-1)
		searching, abandon := context.WithCancel(ctx)
		defer abandon()
		r := k.problem(w, func(steps int) {
			if steps > patientSteps+stepsPerCall*len(k.sources) && anyIllegal.Load() {
				k.abandoned = true
				abandon()
			}
		}).Find(searching, max(1, bytes))
		if r.Verdict == checker.Invalid {
			anyIllegal.Store(true)
		}
		if r.Verdict != checker.Unknown || !k.abandoned {
			w.aside(func() { k.decision = confirm(ctx, k.problem(o, func(int) {}), r) })
		}
		if i := k.sources[r.Stuck]; r.Err != nil {
			k.stuck = r.StuckAt(fmt.Sprintf("%s of %s at %s", o.h.F(i), o.h.Who(i), checker.At(o.h.Done(i))))
		}
	}
	if atOnce := min(len(keys), keysAtOnce); atOnce > 1 {
		o.interleave(keys, atOnce, func(k *key, w waiter) { decide(k, o.bytes/2/int64(atOnce), w) })
	}
	for _, k := range keys {
		if k.verdict == checker.Unknown && !k.abandoned {
			decide(k, o.bytes/2, o)
		}
	}
}

// checkReads returns an error if a key is illegal only because its reads with an unknown outcome were left out. They
// change the state then, although the model declares that they do not.
func (o *oracle) checkReads(ctx context.Context, keys []*key) error {
	for _, k := range keys {
		if k.verdict != checker.Invalid || len(k.unknownReads) == 0 {
			continue
		}
		whole := &key{o: o, sources: slices.Clone(k.sources), ops: slices.Clone(k.ops)}
		for _, i := range k.unknownReads {
			whole.add(i)
		}
		// A model need not expect a read without a result. If it fails on one, the verdict is unknown here.
		r := whole.problem(o, func(int) {}).Find(ctx, max(1, o.bytes/2))
		if r.Verdict != checker.Invalid && len(o.writers) > 0 {
			return fmt.Errorf("the model lists %s in reads or final, but that changes its state; list only operations "+
				"that change nothing", strings.Join(slices.Sorted(maps.Keys(o.writers)), ", "))
		}
	}
	return nil
}

// questions returns the steps on which the key's witness rests.
func (k *key) questions() (all []question) {
	for _, s := range k.witness.Steps {
		all = append(all, questionOf(k.witness.States[s.From], k.ops[k.witness.Calls[s.Call].Call]))
	}
	return all
}

// The following methods implement teller. No search may be in progress.

func (k *key) source(call int) int { return k.sources[call] }

func (k *key) states(all ...any) []string { return k.o.describe(all...) }

func (*key) labels(*orders.Witness) []string { return nil }

func (k *key) culprit(w *orders.Witness) string {
	h, i := k.o.h, k.sources[w.Culprit]
	name := h.F(i)
	if h.In(i) != history.Nil {
		name += " " + checker.Short(model.Text(h, h.In(i)))
	}
	text := fmt.Sprintf("got %s for %s", checker.Short(model.Text(h, h.Out(i))), name)
	if right := k.o.rightResult(questionOf(w.Before, k.ops[w.Culprit])); right != "" {
		text += ", where the model returns " + right
	}
	return text
}

func (k *key) isStale(w *orders.Witness) bool {
	f := k.o.h.F(k.sources[w.Culprit])
	return k.o.OnlyReads(f) && k.o.canAsk() && k.problem(k.o, func(int) {}).IsStale(w)
}

func (k *key) remark(w *orders.Witness) string {
	mayHaveChanged := func(i int) bool {
		h, culprit := k.o.h, k.sources[w.Culprit]
		return i != culprit && h.Invoke(i) <= h.Done(culprit) && !k.o.OnlyReads(h.F(i))
	}
	if k.o.hasStates || !slices.ContainsFunc(k.sources, mayHaveChanged) {
		return ""
	}
	return " No step has changed that state. If your model keeps its data elsewhere, such as on self, " +
		"return them as the state instead."
}
