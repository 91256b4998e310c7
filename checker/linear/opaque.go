package linear

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/history"
)

// byOpaqueModel checks a part with a model of model.New. The rules of search.go need to know what an operation means,
// so this is left to the search for all users' models.
func (p *plan) byOpaqueModel(pt part, pr *problem, m model.Opaque) decision {
	calls := append(pr.must, pr.may...) // pr.must has room for both, and is not used afterwards
	problem := orders.Problem{
		Init: m.First(), Spans: make([]orders.Span, len(calls)),
		Step:     func(state any, call int, _ orders.Upcoming) (any, bool) { return m.After(state, calls[call].op) },
		AreTwins: func(a, b int) bool { return calls[a].op == calls[b].op },
	}
	for i := range calls {
		problem.Spans[i] = orders.Span{From: time.Duration(calls[i].inv), To: time.Duration(calls[i].ret)}
	}
	r := problem.Find(p.b.ctx, p.o.Memory/int64(p.workers()))
	switch {
	case r.Verdict == checker.Valid:
		return decision{verdict: checker.Valid, engine: Search}
	case errors.Is(r.Err, orders.ErrMemory):
		return p.undecided(pt, calls, r, errMemory)
	case r.Err != nil && p.b.ctx.Err() != nil:
		return p.undecided(pt, calls, r, errTime)
	case r.Err != nil:
		return p.unknown(pt, Search, r.Passed, r.Err)
	}
	d := decision{verdict: checker.Invalid, engine: Search, name: p.can.anomaly}
	if int(p.found.Add(1)) > p.o.MaxAnomalies {
		return d
	}
	w := problem.Witness(p.b.ctx, r)
	if w.Porcupine == checker.Valid {
		return decision{engine: Search, reason: acceptedWitness}
	}
	d.anomalies = []checker.Anomaly{p.opaqueAnomaly(pt.v.h, calls, w)}
	return d
}

// undecided says which limit a search has reached, where it was stuck, and what would help.
func (p *plan) undecided(pt part, calls []entry, r orders.Result, limit error) decision {
	const advice = "mark the errors that have no effect, use fewer clients at once, or spread the operations over more keys"
	h, stuck := pt.v.h, int(calls[r.Stuck].id)
	operation := fmt.Sprintf("%s of %s at %s", h.F(stuck), h.Who(stuck), returned(h, stuck))
	d := p.unknown(pt, Search, r.Passed, limit)
	d.reason = fmt.Sprintf("%s. %s %s; %s", d.reason, r.StuckAt(operation), orders.WhySlow, advice)
	return d
}

func (p *plan) opaqueAnomaly(h *history.History, calls []entry, w orders.Witness) checker.Anomaly {
	culprit := int(calls[w.Culprit].id)
	describe := func(state any) string { return cmp.Or(checker.Short(fmt.Sprint(state)), `""`) }
	result := ""
	if h.Out(culprit) != history.Nil {
		result = " and got " + checker.Short(model.Text(h, h.Out(culprit)))
	}
	a := checker.Anomaly{Name: p.can.anomaly, Time: h.Done(culprit)}
	a.Explain = fmt.Sprintf("%s%s%s at %s, which the model does not allow in the state %s. %s",
		sentence(h, culprit), result, node(h, culprit), returned(h, culprit), describe(w.Before), w.Explain(describe(w.Init)))
	for _, call := range w.Shown() {
		a.Ops = append(a.Ops, h.Index(int(calls[call].id)))
	}
	slices.Sort(a.Ops)
	return a
}
