package linear

import (
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly/examples"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// part contains the operations on one key, or on one element of a set. Each part is checked on its
// own.
type part struct {
	v    view
	name string
	from int // position of the part's first operation in plan.columns
}

// decision is the result for one part.
type decision struct {
	verdict checker.Verdict
	engine  string
	why     []string
	reason  string
	passed  int
	name    string // anomaly name to count if the anomalies list is empty
	// anomalies are the violations with an explanation; totals counts all violations by name.
	anomalies []checker.Anomaly
	totals    map[string]int
}

type plan struct {
	h        *history.History
	o        Options
	can      abilities
	b        *budget
	parts    []part
	ruled    *ruled // result of the rules in rules.go; nil if the model has no such rules
	got      []decision
	found    atomic.Int32
	measured atomic.Bool // some memory was measured in a child process
	detail   *Detail

	// columns holds the register operations of all keys, in columnar form. columnsOf creates them
	// on first use.
	columns    columns
	stretches  []stretch
	columnsErr error
	once       sync.Once
	exhausted  atomic.Int64
	beside     chan struct{} // semaphore: only one Porcupine runs at a time
}

func (p *plan) prepare() error {
	switch p.o.Engine {
	case "":
		p.o.Engine = Auto
	case Auto, Fast, Search, Porcupine:
	default:
		return fmt.Errorf("unknown engine %q; expected auto, fast, search or porcupine", p.o.Engine)
	}
	p.o.MaxAnomalies = examples.Limit(p.b.ctx, p.o.MaxAnomalies)
	if p.o.Model.New == nil {
		spec, err := model.Guess(p.h)
		if err != nil {
			return err
		}
		p.o.Model = spec
	}
	p.can = abilitiesOf(p.o.Model.Name, p.h, p.o.MaxAnomalies)
	for _, f := range p.h.Fs() {
		if p.o.Model.Ops != nil && !slices.Contains(p.o.Model.Ops, f) && (!p.can.zones || f != "cas") {
			return fmt.Errorf("the %s model has no operation %q", p.o.Model.Name, f)
		}
	}
	if p.o.Model.Ops != nil {
		if err := model.Understood(p.h); err != nil {
			return err
		}
	}
	if p.settleSparseKeys() { // only the names of the keys are still needed
		for _, name := range p.h.Keys() {
			p.parts = append(p.parts, part{name: name})
		}
		return nil
	}
	return p.split()
}

// columnsOf returns the register operations of pt in columnar form.
func (p *plan) columnsOf(pt part) (columns, error) {
	p.once.Do(func() {
		p.columns, p.columnsErr = newColumns(p.h, p.stretches, p.can.excluding, p.b)
	})
	if p.columnsErr != nil {
		return columns{}, p.columnsErr
	}
	return p.columns.part(pt.from, pt.from+pt.v.len()), nil
}

// processors returns the number of goroutines that may work at once.
func (p *plan) processors() int {
	if m := runtime.GOMAXPROCS(0); p.o.Workers <= 0 || p.o.Workers > m {
		return m
	}
	return p.o.Workers
}

// workers returns the number of parts checked in parallel.
func (p *plan) workers() int { return max(1, min(p.processors(), len(p.parts))) }

// run checks all parts that are not settled yet.
func (p *plan) run() {
	if p.got == nil {
		p.got = make([]decision, len(p.parts))
	}
	inParallel(p.workers(), len(p.parts), func(i int) {
		if p.got[i].verdict != checker.Valid {
			p.got[i] = p.check(p.parts[i])
		}
	})
}

// inParallel performs the jobs 0 to jobs-1 with a number of goroutines, of which the caller is one.
func inParallel(workers, jobs int, perform func(job int)) {
	var next atomic.Int64
	work := func() {
		for i := int(next.Add(1)) - 1; i < jobs; i = int(next.Add(1)) - 1 {
			perform(i)
		}
	}
	var wg sync.WaitGroup
	for range workers - 1 {
		wg.Go(work)
	}
	work()
	wg.Wait()
}

func (p *plan) check(pt part) decision {
	d := p.decision(pt)
	if d.verdict == checker.Invalid {
		p.count(pt, &d)
	}
	return d
}

func (p *plan) decision(pt part) decision {
	if err := p.b.spent(); err != nil {
		return p.unknown(pt, "", 0, err)
	}
	switch p.o.Engine {
	case Porcupine:
		return p.byPorcupine(pt)
	case Search:
		return p.bySearch(pt, nil)
	}
	d, err := p.byFast(pt)
	var no inapplicable
	switch {
	case err == nil:
		return d
	case !errors.As(err, &no):
		return p.unknown(pt, Fast, 0, err)
	case p.byClaim(pt):
		return decision{verdict: checker.Valid, engine: Fast}
	}
	if p.can.sums {
		if d, ok := p.byCounter(pt); ok {
			return d
		}
	}
	if p.o.Engine == Fast {
		return decision{engine: Fast, reason: "the fast engine cannot decide this history: " + no.why}
	}
	return p.bySearch(pt, []string{no.why})
}

func (p *plan) unknown(pt part, engine string, passed int, err error) decision {
	why := p.b.describe(err, p.o)
	if errors.Is(err, errTime) || errors.Is(err, errMemory) || errors.Is(err, errSteps) {
		why = fmt.Sprintf("no violation among the first %s operations of %s; %s", phrase.Thousands(passed), keyName(pt.name), why)
	}
	return decision{engine: engine, reason: why, passed: passed}
}

func keyName(k string) string {
	if k == "" {
		return "the only key"
	}
	return k
}

// byFast checks a part of the history with the fast engine. If no fast algorithm applies, it
// returns an error of type inapplicable.
func (p *plan) byFast(pt part) (decision, error) {
	if !p.can.zones {
		return p.byObject(pt)
	}
	col, err := p.columnsOf(pt)
	if err != nil {
		return decision{}, err
	}
	z, c, err := checkZones(pt.v, col, p.b)
	if err != nil {
		return decision{}, err
	}
	if c.kind == kindNone {
		return decision{verdict: checker.Valid, engine: Fast}, nil
	}
	d := decision{verdict: checker.Invalid, engine: Fast}
	if int(p.found.Add(1)) <= p.o.MaxAnomalies {
		p.explainZones(pt, z, c, &d)
	}
	return d, nil
}

// bySearch checks a part of the history with the search engine, or with Porcupine if that answers
// first.
func (p *plan) bySearch(pt part, why []string) decision {
	pr, err := newProblem(pt.v, p.o.Model)
	if err != nil {
		return decision{engine: Search, reason: err.Error(), why: why}
	}
	defer pr.release()
	if m, isOpaque := pr.m.(model.Opaque); isOpaque {
		d := p.byOpaqueModel(pt, pr, m)
		d.why = why
		return d
	}
	out, by, err := p.decide(pr)
	p.exhausted.Add(int64(out.exhausted))
	if err != nil {
		d := p.unknown(pt, Search, out.passed, err)
		d.why = why
		return d
	}
	if by == Porcupine {
		why = append(why, "porcupine, which ran in parallel, was faster than the search")
	}
	if out.valid {
		if by == Search && !replay(pr, out.order) {
			return decision{engine: Search, why: why, reason: "internal error: the search found an order that does not explain the results"}
		}
		return decision{verdict: checker.Valid, engine: by, why: why}
	}
	d := decision{verdict: checker.Invalid, engine: by, why: why, name: p.can.anomaly}
	if int(p.found.Add(1)) <= p.o.MaxAnomalies {
		p.explainSearch(pt, out.bad, &d)
	}
	return d
}

// maxNamed limits the keys listed per engine in Detail.Keys.
const maxNamed = 100

func (p *plan) nameKeys() {
	if len(p.detail.Engines) < 2 {
		return
	}
	p.detail.Keys = map[string][]string{}
	for i, d := range p.got {
		if all := p.detail.Keys[d.engine]; d.engine != "" && len(all) < maxNamed {
			p.detail.Keys[d.engine] = append(all, p.parts[i].name)
		}
	}
}

// result combines the decisions of all parts into r.
func (p *plan) result(r *checker.Result) {
	r.Verdict = checker.Valid
	r.Ops = p.h.Len()
	r.PeakBytes = p.b.peak.Load()
	var reasons []string
	anomalies := 0
	var keys map[[2]string]bool // pairs of anomaly name and key that were counted already
	for i, d := range p.got {
		r.Verdict = checker.Merge(r.Verdict, d.verdict)
		if d.engine != "" {
			p.detail.Engines[d.engine]++
		}
		for _, w := range d.why {
			p.detail.Why[w]++
		}
		if d.reason != "" {
			reasons = append(reasons, d.reason)
		}
		if d.verdict == checker.Invalid {
			anomalies++
		}
		for _, a := range d.anomalies {
			a.Key = p.parts[i].name
			r.Anomalies = append(r.Anomalies, a)
		}
		if len(d.totals) > 0 && keys == nil {
			r.Totals, keys = map[string]checker.Total{}, map[[2]string]bool{}
		}
		for name, n := range d.totals {
			t := r.Totals[name]
			t.Count += n
			if id := [2]string{name, p.parts[i].name}; p.parts[i].name != "" && !keys[id] { // a key may have many parts
				keys[id] = true
				t.Keys++
			}
			r.Totals[name] = t
		}
	}
	slices.SortStableFunc(r.Anomalies, checker.Order)
	if len(p.parts) == 0 {
		r.Verdict, r.Reason = checker.Unknown, "the history has no operations"
	}
	if len(reasons) > 3 {
		reasons = append(reasons[:3], fmt.Sprintf("and %d more keys", len(reasons)-3))
	}
	if r.Reason == "" {
		r.Reason = strings.Join(reasons, "; ")
	}
	r.Figures = map[string]float64{}
	if p.ruled != nil {
		maps.Copy(r.Figures, p.ruled.Figures)
	}
	if anomalies > 0 {
		r.Figures["keys_invalid"] = float64(anomalies)
	}
	r.Engine = strings.Join(slices.Sorted(maps.Keys(p.detail.Engines)), "+")
	p.nameKeys()
	if p.measured.Load() {
		p.detail.Memory = "measured"
	}
	p.detail.Exhausted = p.exhausted.Load()
	r.Detail = p.detail
}
