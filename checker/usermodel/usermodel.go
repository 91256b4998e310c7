// Package usermodel judges a history with a user's code: with a porcupine.Model, with the sequential model of a client
// program, or with that program's function over the whole history.
package usermodel

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
)

// Name is the checker's name in results.
const Name = "custom"

// Names of anomalies.
const (
	// Mismatch means that a history is wrong before a second client or a fault has had any part in it.
	Mismatch = "model-mismatch"
)

// Detail is the checker's Result.Detail.
type Detail struct {
	// Keys counts the keys that were checked with a model. Porcupine has confirmed the verdict on those that are Legal
	// or Illegal.
	Keys    int `json:"keys,omitempty"`
	Legal   int `json:"legal,omitempty"`
	Illegal int `json:"illegal,omitempty"`
	// Steps counts the steps that the program has computed.
	Steps int `json:"steps,omitempty"`
	// Violations has the anomalies that can be drawn.
	Violations []Violation `json:"-"`
	// Err is set if the model or the program has failed, which its author must correct.
	Err error `json:"-"`
}

// A Violation is an anomaly with the model's steps.
type Violation struct {
	checker.Anomaly

	Trace *declared.Trace
}

// New returns the checker. If the program cannot be started, as for a stored run, its verdict is unknown.
func New(p declared.Program, b checker.Budget) checker.Checker {
	return checker.Func(Name, func(ctx context.Context, h *history.History) checker.Result {
		if b.Time > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, b.Time)
			defer cancel()
		}
		r := check(ctx, p, h, b.Memory)
		if p.Check != declared.ByModel { // a function sees the processes, and the order of their operations
			return r
		}
		return orders.DoubtTies(h, r, func(ordered *history.History) checker.Result { return check(ctx, p, ordered, b.Memory) })
	})
}

func check(ctx context.Context, p declared.Program, h *history.History, bytes int64) checker.Result {
	found, ok := checker.Find(ctx, h, "", 0)
	switch {
	case !ok:
		return found.Done()
	case p.Start == nil:
		found.Unknown("only its client program can judge this history, and a stored run never starts one; " +
			`name the program, as in: faultline check --client "python3 client.py" FOLDER`)
		return found.Done()
	}
	detail, err := judge(ctx, p, h, bytes, found)
	switch {
	case err == nil:
	case errors.Is(err, orders.ErrMemory):
		found.Unknown(cmp.Or(found.Reason, err.Error()))
	case ctx.Err() != nil && errors.Is(err, ctx.Err()):
		found.Unknown(cmp.Or(found.Reason, checker.TimeLimit))
	default:
		return failed(h, err)
	}
	found.Detail = detail
	return found.Done()
}

// failed returns the result of a check in which the user's code has failed, so that no anomaly can be trusted.
func failed(h *history.History, err error) checker.Result {
	return checker.Result{Checker: Name, Ops: h.Len(), Reason: err.Error(), Detail: Detail{Err: err}}
}

func judge(ctx context.Context, p declared.Program, h *history.History, bytes int64, found *checker.Findings) (Detail, error) {
	if p.Check != declared.ByHistory {
		return checkByModel(ctx, p, h, bytes, found)
	}
	process, err := p.Start(ctx)
	if err != nil {
		return Detail{}, err
	}
	defer process.Close() //nolint:errcheck // it has given all its answers
	found.Engine = "program"
	return Detail{}, checkWhole(ctx, p, process, h, found)
}

// aloneUntil returns the time until which one client has performed all operations that had an effect, without a fault.
func aloneUntil(h *history.History) time.Duration {
	until := history.Forever
	for _, fault := range faults.Spans(h) {
		until = min(until, fault.Start)
	}
	first := -1
	for i := range h.Len() {
		switch {
		case h.Type(i) == history.Fail:
		case h.Type(i) != history.OK, first >= 0 && h.Process(i) != h.Process(first):
			return min(until, h.Invoke(i))
		case first < 0:
			first = i
		}
	}
	return until
}

// blamingModel returns an anomaly that has shown before aloneUntil.
func blamingModel(a checker.Anomaly) checker.Anomaly {
	a.Name = Mismatch
	a.Explain += " This happened with one client and without faults, so the model or the adapter is probably wrong."
	return a
}
