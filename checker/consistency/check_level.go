package consistency

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/counters"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history"
)

// The kinds of data that have levels. Each is also the name of a workload.
const (
	Register = "register"
	Cache    = "cache"
	Set      = "set"
	Counter  = "counter"
)

// Subject describes the histories whose levels are checked.
type Subject struct {
	// Data is Register, Cache, Set or Counter.
	Data string
	// Promise contains the level to check, the number of clients, and the rules of a cache's expiry.
	Promise checker.Promise
	Budget  checker.Budget
	// Imported means that another tool recorded the history. Its last reads then count as final,
	// however early they came.
	Imported bool
	// OpenEnded means that a set needs no read after its last update, as in Jepsen's set-full.
	OpenEnded bool
	// Repeats lets a read of a set show an element twice, as the receivers of a broadcast may.
	Repeats bool
}

// Checker returns the checker "level", which decides whether a history keeps Promise.Checked. At every
// level, it also reports reads of data that nobody had written, or that had expired.
func (s Subject) Checker() checker.Checker {
	return checker.Func("level", func(ctx context.Context, h *history.History) checker.Result {
		if h.Len() == 0 {
			return checker.Result{Reason: "the history has no operations"}
		}
		e, cancel := s.begin(ctx, h)
		defer cancel()
		return e.decideUntil(s.Promise.Checked)
	})
}

// decide checks one level, and the expiry of a cache's values. A replica may return an old value, but no expired one.
// Only a bound on staleness delays the expiry too.
func (e *exam) decide(g checker.Guarantee) checker.Result {
	r := e.decideModel(g)
	if e.Data != Cache || !e.Promise.NotLate || !g.Weak() || g.Model == BoundedStaleness {
		return r
	}
	expired := only(e.rules(true).Check(e.ctx, e.h), caches.ExpiredRead, caches.WrongTTL)
	if expired.Verdict == checker.Invalid || e.ctx.Err() != nil {
		r = merged(r, expired)
		r.Ops = e.h.Len()
	}
	return r
}

// decideModel checks one level. Early final reads of a run can show that a write is there, but not that it is lost.
func (e *exam) decideModel(g checker.Guarantee) checker.Result {
	r := e.level(g)
	if r.Verdict == checker.Invalid && !e.Imported && (g.Model == Eventual || g.Durable) {
		patient := *e
		patient.patience = Patience
		return patient.level(g)
	}
	return r
}

// exam checks one history.
type exam struct {
	Subject

	ctx      context.Context //nolint:containedctx // an exam exists only during one check
	h        *history.History
	patience time.Duration // see Patience
	tables   map[tableID]*table

	// The method invented sets the remaining fields. The slices have an entry for each key.
	inventions *checker.Result
	members    []members
	tallies    []tally
}

type tableID struct {
	clients int
	may     inference
}

func (s Subject) begin(ctx context.Context, h *history.History) (*exam, func()) {
	cancel := func() {}
	if s.Budget.Time > 0 {
		ctx, cancel = context.WithTimeout(ctx, s.Budget.Time)
	}
	return &exam{Subject: s, ctx: ctx, h: h, tables: map[tableID]*table{}}, cancel
}

// level checks one level with the exam's patience.
func (e *exam) level(g checker.Guarantee) checker.Result {
	var r checker.Result
	switch g.Model {
	case "", Linearizable:
		return e.exact().Check(e.ctx, e.h)
	case None:
		return checker.Result{Reason: "there is no model to check"}
	case BoundedStaleness:
		r = merged(e.invented(), e.bounded(g.Bound))
		r.Engine = "earlier-reads"
	case Eventual:
		r = e.eventual(g.Lossy)
	default:
		if r = e.invented(); r.Verdict != checker.Invalid {
			r = merged(r, resultOf(e.session(g)))
		}
		r.Engine = "sessions"
	}
	if g.Durable {
		lost, _ := e.lost()
		r = merged(r, lost)
	}
	r.Ops = e.h.Len()
	return r
}

func resultOf(o Outcome) checker.Result {
	r := checker.Result{Verdict: o.Verdict, Reason: o.Reason}
	if o.Anomaly != nil {
		r.Anomalies = []checker.Anomaly{*o.Anomaly}
	}
	return r
}

func outcomeOf(r checker.Result) Outcome {
	if r.Verdict == checker.Invalid && len(r.Anomalies) > 0 {
		a := r.Anomalies[0]
		checker.Shorten(&a)
		return Outcome{Verdict: r.Verdict, Anomaly: &a}
	}
	return Outcome{Verdict: r.Verdict, Reason: r.Reason}
}

// merged combines two results. If both have anomalies of one name, it keeps those of b.
func merged(a, b checker.Result) checker.Result {
	r := checker.Result{Verdict: checker.Merge(a.Verdict, b.Verdict), Engine: a.Engine, Totals: a.Count()}
	r.Notes = slices.Concat(a.Notes, b.Notes)
	if r.Verdict == checker.Unknown {
		r.Reason = cmp.Or(a.Reason, b.Reason)
	}
	newer := b.Count()
	maps.Copy(r.Totals, newer)
	r.Anomalies = append(slices.DeleteFunc(slices.Clone(a.Anomalies), func(x checker.Anomaly) bool { return newer[x.Name].Count > 0 }), b.Anomalies...)
	slices.SortStableFunc(r.Anomalies, checker.Order)
	return r
}

// only returns r without the anomalies of other names.
func only(r checker.Result, names ...string) checker.Result {
	kept := checker.Result{Verdict: r.Verdict, Reason: r.Reason, Totals: r.Count()}
	maps.DeleteFunc(kept.Totals, func(name string, _ checker.Total) bool { return !slices.Contains(names, name) })
	kept.Anomalies = slices.DeleteFunc(slices.Clone(r.Anomalies), func(a checker.Anomaly) bool { return !slices.Contains(names, a.Name) })
	if r.Verdict == checker.Invalid && len(kept.Totals) == 0 {
		if kept.Verdict = checker.Valid; r.Reason != "" {
			kept.Verdict = checker.Unknown
		}
	}
	return kept
}

// exact returns the checker of linearizability.
func (e *exam) exact() checker.Checker {
	p, o := e.Promise, linear.Options{Model: model.CASRegister(), Timeout: e.Budget.Time, Memory: e.Budget.Memory}
	switch e.Data {
	case Cache:
		return caches.New(caches.Options{Earliest: p.NotEarly, Latest: p.NotLate, Tolerance: p.Tolerance, Budget: e.Budget})
	case Set:
		o.Model = model.Set()
	case Counter:
		o.Model = model.Counter()
	case Register:
		if slices.Contains(e.h.Fs(), "get") || slices.Contains(e.h.Fs(), "put") {
			o.Model = model.KV()
		}
	}
	return linear.New(o)
}

// rules returns a checker that compares each read with the updates before it. For registers it is exact.
func (e *exam) rules(expiry bool) checker.Checker {
	switch p := e.Promise; e.Data {
	case Cache:
		return caches.New(caches.Options{Earliest: p.NotEarly, Latest: p.NotLate && expiry, Tolerance: p.Tolerance, WindowsOnly: true})
	case Set:
		return sets.New(sets.Options{})
	case Counter:
		return counters.New(counters.Options{})
	}
	return e.exact()
}

// checkLoosened checks a history that loosened returns, and numbers the anomalies as in e.h. explain
// replaces their explanations, whose times are those of the derived history.
func (e *exam) checkLoosened(c checker.Checker, by time.Duration, keep func(int) bool, explain func(ops string) string) checker.Result {
	d, err := loosened(e.ctx, e.h, by, keep)
	if err != nil {
		return checker.Result{Reason: err.Error()}
	}
	if d.h.Len() == 0 {
		return checker.Result{Verdict: checker.Valid}
	}
	r := c.Check(e.ctx, d.h)
	words := table{actors: actors{h: e.h}}
	for n, a := range r.Anomalies {
		var ops []int
		for _, index := range a.Ops {
			if i := d.h.At(index); i >= 0 {
				ops = append(ops, d.parts[i].op)
			}
		}
		slices.Sort(ops)
		r.Anomalies[n] = checker.Anomaly{Name: a.Name, Key: a.Key, Explain: explain(listed(ops, words.say))}
		for _, i := range ops {
			r.Anomalies[n].Ops = append(r.Anomalies[n].Ops, e.h.Index(i))
			if e.h.Type(i) != history.Info {
				r.Anomalies[n].Time = max(r.Anomalies[n].Time, e.h.Done(i))
			}
		}
	}
	return r
}

func everyRead(int) bool { return true }

// bounded checks that the history is right if each read is invoked earlier by the bound. For
// registers, this is Δ-atomicity (Golab, Li and Shah, PODC 2011).
func (e *exam) bounded(bound time.Duration) checker.Result {
	r := e.checkLoosened(e.rules(true), bound, everyRead, func(ops string) string {
		return fmt.Sprintf("these operations contradict each other, even if each read may return data that is %v old: %s.", bound, ops)
	})
	if e.Repeats {
		r = only(r, sets.Lost, sets.Stale, sets.Phantom, sets.Resurrected)
	}
	stale := func(n string) bool { return n == reads.Stale || n == "nonlinearizable" || n == counters.OutOfBounds }
	totals := map[string]checker.Total{}
	for n, t := range r.Count() {
		if stale(n) {
			was := totals[NotBoundedStaleness]
			n, t = NotBoundedStaleness, checker.Total{Count: was.Count + t.Count, Keys: max(was.Keys, t.Keys)}
		}
		totals[n] = t
	}
	for n := range r.Anomalies {
		if stale(r.Anomalies[n].Name) {
			r.Anomalies[n].Name = NotBoundedStaleness
		}
	}
	return checker.Result{Verdict: r.Verdict, Reason: r.Reason, Anomalies: r.Anomalies, Totals: totals}
}

// invented finds reads of data that nobody had written by then.
func (e *exam) invented() checker.Result {
	if e.inventions == nil {
		e.inventions = new(e.findInvented())
	}
	return *e.inventions
}

func (e *exam) findInvented() checker.Result {
	names := []string{reads.Phantom, reads.Aborted, reads.Future, sets.Phantom}
	switch e.Data {
	case Set:
		return e.find(e.inventedElements)
	case Counter:
		return e.find(e.inventedSums)
	case Register:
		if !e.h.HasInvocations() { // a write may have begun long before its line
			names = []string{reads.Phantom, reads.Aborted}
		}
		return e.wrongReads(func(s reads.Seen) bool { return slices.Contains(names, s.Anomaly()) })
	}
	r := e.rules(false).Check(e.ctx, e.h)
	if r.Verdict == checker.Unknown && r.Figures["hits"] > 0 && e.ctx.Err() == nil {
		return checker.Result{Verdict: checker.Valid} // only the expiry was in doubt
	}
	return only(r, names...)
}

// wrongReads reports the reads of registers that match. match is called once for each read.
func (e *exam) wrongReads(match func(reads.Seen) bool) checker.Result {
	h, words := e.h, table{actors: actors{h: e.h}}
	found, _ := checker.Find(e.ctx, h, "", 0)
	keys := make([][]int32, len(h.Keys()))
	for i := range h.Len() {
		if _, _, _, ok := reads.Decode(h, i); !ok {
			return checker.Result{Reason: fmt.Sprintf("a register has no operation %q", h.F(i))}
		}
		keys[h.KeyID(i)] = append(keys[h.KeyID(i)], int32(i)) //nolint:gosec // fewer than 2^31 operations
	}
	for k, ops := range keys {
		if e.ctx.Err() != nil {
			found.Unknown(checker.TimeLimit)
			break
		}
		for _, s := range reads.Of(h, ops) {
			name := s.Anomaly()
			if !match(s) {
				continue
			} else if found.Enough(name) {
				found.Count(name, h.Keys()[k], 1)
				continue
			}
			why := map[string]string{reads.Phantom: "that was never written", reads.Aborted: "its write had failed", reads.Future: "that was written only later"}[name]
			if name == reads.Lost {
				why = words.say(int(s.Newest)) + ", and this write was lost"
			}
			var witness []int
			for _, i := range reads.Evidence(h, ops, s) {
				witness = append(witness, int(i))
			}
			found.Add(checker.Anomaly{Name: name, Key: h.Keys()[k], Time: h.Done(int(s.Op)), Explain: words.say(int(s.Op)) + ", but " + why + "."}, witness...)
		}
	}
	return found.Done()
}

// table returns the history as registers, for checking a model in the given scope.
func (e *exam) table(name, scope string) (*table, error) {
	var id tableID
	if scope == checker.PerClient {
		id.clients = e.Promise.Clients
	}
	if e.Data == Set {
		id.may = inferenceOf(name)
	}
	if t := e.tables[id]; t != nil {
		return t, nil
	}
	x := translation{actors: actors{e.h, id.clients}}
	err := x.sequential()
	switch {
	case err != nil:
	case e.Data == Cache:
		err = x.cache(e.Promise.NotEarly)
	case e.Data == Set:
		err = x.set(e.ctx, id.may)
	case e.Data == Counter:
		err = x.counter(e.ctx)
	}
	d := derived{h: e.h}
	if err == nil && e.Data != Register {
		d, err = derive(e.ctx, e.h, x.parts)
	}
	if err != nil {
		return nil, err
	}
	t, err := readAs(d, x.actors)
	if err == nil {
		e.tables[id] = t
	}
	return t, err
}

// session checks a model that depends on who performed an operation.
func (e *exam) session(g checker.Guarantee) Outcome {
	l := Results{Models: map[string]Outcome{}, Verdicts: map[string]checker.Verdict{}}
	j := job{ctx: e.ctx, l: &l, table: func(name string) (*table, error) { return e.table(name, g.Scope) }}
	j.checkSessions(g.Model)
	if o := l.Models[g.Model]; o.Verdict != checker.Unknown || e.ctx.Err() != nil || e.exact().Check(e.ctx, e.h).Verdict != checker.Valid {
		return o
	}
	return Outcome{Verdict: checker.Valid} // linearizability implies all models
}
