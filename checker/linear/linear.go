// Package linear decides whether a history is linearizable (Herlihy & Wing 1990). This means that
// each operation seems to take effect at one moment between its invocation and its return.
// Executing the operations in the order of these moments gives the recorded results.
//
// Example: process 1 writes 5 and gets its reply; then process 2 reads 4, the previous value. This
// is not linearizable, because the write must come before the read in every such order.
//
// Check takes a history and a model, which describes the object: register, queue, lock, and so on.
// New also accepts limits on time and memory.
//
// Each key is checked on its own: a history is linearizable if and only if the operations on each
// key are. Operations that cannot influence the verdict are removed first. Registers, mutexes,
// sets, queues and counters then usually have an algorithm that needs about linear time (engine
// "fast"). For all other histories, engine "search" tries the possible orders. If that takes long,
// the Porcupine library runs in parallel, and the first answer counts.
//
// The engine "fast" decides registers whose values are written once, objects whose versions give a linearization, and
// valid keys on which few operations overlap. It also decides locks whose owners do one thing at a time, sets whose
// elements are added and removed at most once, queues whose elements differ, and counters with up to about 50
// concurrent operations, or 15 with negative adds. For sets, queues and counters, the search ends after a fixed number
// of steps, so that the verdict is the same on every machine.
package linear

import (
	"cmp"
	"context"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/history"
)

// Engine names, as used in Options.Engine and in results.
const (
	Auto      = "auto"
	Fast      = "fast"
	Search    = "search"
	Porcupine = "porcupine"
)

// Options configure a checker. The zero value guesses the model and sets no limits.
type Options struct {
	// Name is the checker's name in results, "linear" by default.
	Name string
	// Model describes the object under test. If it is the zero value, the checker guesses the model
	// from the names of the operations.
	Model model.Spec
	// Engine is Auto (or ""), Fast, Search or Porcupine.
	Engine string
	// Timeout and Memory limit the check of all keys together; 0 means no limit. Memory is in bytes
	// and does not include the history itself.
	Timeout time.Duration
	Memory  int64
	// Workers is the number of keys checked in parallel. The default and the maximum are
	// GOMAXPROCS.
	Workers int
	// Porcupine runs Porcupine on the operations of a Job and returns the verdict and the peak
	// memory in bytes. It should use a child process, which can be stopped at its memory limit. If
	// the function is nil, Porcupine never runs in parallel with a search.
	Porcupine func(ctx context.Context, job Job) (checker.Verdict, int64, error)
	// MaxAnomalies is the maximum number of keys for which the result explains a violation; 16 by
	// default.
	MaxAnomalies int
	// AllCounters makes the totals include each invalid counter. Otherwise, once a read is outside the
	// bounds of its counter, the counters whose reads are all within their bounds are not searched.
	AllCounters bool
}

// Job is the input of Options.Porcupine: the operations to check, and limits.
type Job struct {
	Model   string
	History *history.History
	Ops     []int32 // indexes of the operations to check; nil means all
	Cut     int     // events of History after this index are ignored
	Memory  int64   // bytes; 0 for no limit
}

// Detail shows which engines decided the verdict, and why.
type Detail struct {
	// Engines is the number of keys decided by each engine.
	Engines map[string]int `json:"engines"`
	// Keys lists the keys decided by each engine, at most 100 (maxNamed) per engine. It is set only
	// if several engines were used.
	Keys map[string][]string `json:"keys,omitempty"`
	// Why lists the reasons why faster engines could not be used, each with the number of affected
	// keys.
	Why map[string]int `json:"why,omitempty"`
	// Exhausted is the number of dead ends that the search found. 0 means that the first attempt
	// succeeded on every key.
	Exhausted int64 `json:"exhausted,omitempty"`
	// Memory says how the peak memory was determined: "counted" by the engines, or "measured" in a
	// child process.
	Memory string `json:"memory"`
}

// Check reports whether h is linearizable for the given model, without limits. Use New for other
// options.
func Check(ctx context.Context, h *history.History, m model.Spec) checker.Result {
	return New(Options{Model: m}).Check(ctx, h)
}

// New returns a linearizability checker. After a limit is reached, its Check returns within a
// second.
func New(o Options) checker.Checker {
	return checker.Func(cmp.Or(o.Name, "linear"), func(ctx context.Context, h *history.History) checker.Result {
		r := check(ctx, h, o)
		return orders.DoubtTies(h, r, func(ordered *history.History) checker.Result { return check(ctx, ordered, o) })
	})
}

func check(ctx context.Context, h *history.History, o Options) checker.Result {
	if o.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, o.Timeout)
		defer cancel()
	}
	var r checker.Result
	p := &plan{h: h, o: o, b: newBudget(ctx, o.Memory), beside: make(chan struct{}, 1), detail: &Detail{Engines: map[string]int{}, Why: map[string]int{}, Memory: "counted"}}
	if err := p.prepare(); err != nil {
		r.Reason = err.Error()
		return r
	}
	if p.byRules(ctx) {
		r = p.ruled.Result
		r.Engine = Fast
		if o.AllCounters && p.can.sums && len(p.parts) > 1 {
			p.countOtherCounters(&r)
		}
		return r
	}
	p.run() // witnesses are verified with their own time limit
	p.result(&r)
	return r
}
