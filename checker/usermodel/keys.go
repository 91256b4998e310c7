package usermodel

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// This file decides and reports the keys of a history, whatever the language of the model.

const (
	nonlinearizable = "nonlinearizable"
	// engine is the name of the search in results.
	engine = "search"
)

// A decision is what the search and Porcupine have found on one key.
type decision struct {
	verdict checker.Verdict
	// isConfirmed is set if Porcupine has reached that verdict too.
	isConfirmed bool
	// witness is set if the verdict is invalid.
	witness *orders.Witness
	// doubt says why the verdict is unknown, unless that is a limit on time.
	doubt string
	// stuck is a sentence about where the search was at its limit, or "".
	stuck string
}

const disagreement = "internal error: the search and Porcupine disagree; please report this with the history"

// confirm lets Porcupine check the witness or the order that a search has found.
func confirm(ctx context.Context, p orders.Problem, r orders.Result) decision {
	d := decision{verdict: r.Verdict}
	switch {
	case r.Verdict == checker.Invalid:
		d.witness = new(p.Witness(ctx, r))
		d.isConfirmed = d.witness.Porcupine == checker.Invalid
		if d.witness.Porcupine == checker.Valid {
			return decision{doubt: disagreement}
		}
	case r.Verdict == checker.Valid && p.KeepsOrder:
		if d.isConfirmed = r.IsByPorcupine || p.Accepts(r.Order); !d.isConfirmed {
			return decision{doubt: disagreement}
		}
	case r.Verdict == checker.Unknown && ctx.Err() == nil:
		d.doubt = r.Err.Error()
	}
	return d
}

// A teller puts the calls and states of a key into words.
type teller interface {
	// source returns the position of a call in the history.
	source(call int) int
	// culprit says what the culprit of a witness has got, and what the model returns instead.
	culprit(w *orders.Witness) string
	// states describes some states.
	states(all ...any) []string
	// labels returns the model's own text for each call of a witness, or nil.
	labels(w *orders.Witness) []string
	// isStale reports whether the culprit is a read whose result was right at some earlier time.
	isStale(w *orders.Witness) bool
	// remark returns further sentences about a witness, each after a space.
	remark(w *orders.Witness) string
}

// A report collects the decisions on all keys.
type report struct {
	Detail

	h     *history.History
	found *checker.Findings
	// alone is the result of aloneUntil.
	alone time.Duration
	// open counts the keys without a verdict. doubt and stuck are those of the first one which has any.
	open         int
	doubt, stuck string
}

func (r *report) add(key string, d decision, t teller) {
	r.Keys++
	switch {
	case d.verdict == checker.Unknown:
		r.open++
		r.doubt, r.stuck = cmp.Or(r.doubt, d.doubt), cmp.Or(r.stuck, d.stuck)
	case d.verdict == checker.Valid && d.isConfirmed:
		r.Legal++
	case d.isConfirmed:
		r.Illegal++
	}
	switch {
	case d.verdict != checker.Invalid:
	case len(r.found.Anomalies) >= checker.MaxAnomalies:
		r.found.Count(nonlinearizable, key, 1)
	default:
		r.explain(key, d.witness, t)
	}
}

func (r *report) explain(key string, w *orders.Witness, t teller) {
	culprit := t.source(w.Culprit)
	init := checker.Short(t.states(w.Init)[0])
	a := checker.Anomaly{Name: nonlinearizable, Key: key, Time: r.h.Done(culprit)}
	a.Explain = fmt.Sprintf("%s %s. %s%s", r.h.Who(culprit), t.culprit(w), w.Explain(init), t.remark(w))
	switch {
	case a.Time >= r.alone:
	case t.isStale(w):
		a.Explain += " This happened with one client and without faults. Unless the store's reads can be stale, " +
			"the model or the adapter is probably wrong."
	default:
		a = blamingModel(a)
	}
	var shown []int
	for _, call := range w.Shown() {
		shown = append(shown, t.source(call))
	}
	r.found.Add(a, shown...)
	if w.States != nil {
		trace := r.trace(w, t)
		trace.Note = "No order of these operations fits your model. " + w.Beginning(init) + " " + w.Proof()
		r.Violations = append(r.Violations, Violation{r.found.Anomalies[len(r.found.Anomalies)-1], trace})
	}
}

func (r *report) trace(w *orders.Witness, t teller) *declared.Trace {
	trace := &declared.Trace{Labels: t.labels(w)}
	for _, text := range t.states(w.States...) {
		trace.States = append(trace.States, checker.Short(text))
	}
	for _, c := range w.Calls {
		index := r.h.Index(t.source(c.Call))
		if trace.Calls = append(trace.Calls, index); c.Optional() {
			trace.Optional = append(trace.Optional, index)
		}
	}
	for _, s := range w.Steps {
		if s.Legal {
			trace.Steps = append(trace.Steps, [3]int{s.From, s.Call, s.To})
		}
	}
	return trace
}

// finish makes the verdict unknown if a key has none. advice says how the search gets faster.
func (r *report) finish(advice string) Detail {
	if r.open == 0 {
		return r.Detail
	}
	why := r.doubt
	switch {
	case why == "" && len(r.found.Anomalies) > 0:
		why = "the search is long, and another key already has an anomaly"
	case why == "", why == orders.ErrMemory.Error():
		why = cmp.Or(why, checker.TimeLimit) + ". " + strings.TrimSpace(r.stuck+" "+orders.WhySlow) + "; " + advice
	}
	r.found.Unknown(fmt.Sprintf("%s cannot be decided: %s", phrase.Plural(r.open, "key"), why))
	return r.Detail
}
