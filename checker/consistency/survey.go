package consistency

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
)

// Survey says which models a history has kept.
type Survey struct {
	ByClient, ByConnection map[string]Outcome
	// Held is the outcome of Promise.Documented.
	Held      Outcome
	Lost      Losses
	Converged checker.Verdict
	// Opportunities says whether the history could have shown a violation.
	Opportunities *Opportunities
}

// Survey checks all models, for each client and for each connection. known contains outcomes for each
// connection that need not be checked again; it may be nil.
func (s Subject) Survey(ctx context.Context, h *history.History, known map[string]Outcome) Survey {
	e, cancel := s.begin(ctx, h)
	defer cancel()
	strongest, ok := known[Linearizable]
	if !ok {
		strongest = outcomeOf(e.exact().Check(e.ctx, h))
	}
	converged := e.converged(e.ending(), false)
	v := Survey{Converged: converged.Verdict}
	eventual := outcomeOf(converged)
	if strongest.Verdict == checker.Valid {
		v.Lost.Verdict = e.ending().complete(checker.Result{Verdict: checker.Valid}).Verdict
	} else {
		_, v.Lost = e.lost()
		eventual = outcomeOf(e.decideModel(checker.Guarantee{Model: Eventual, Lossy: true})) // v.Lost has the losses
	}
	all := func(scope string, known map[string]Outcome) map[string]Outcome {
		l := Results{Models: map[string]Outcome{}, Verdicts: map[string]checker.Verdict{}}
		maps.Copy(l.Models, known)
		delete(l.Models, Linearizable) // so that set passes the verdict on
		l.set(Linearizable, strongest)
		j := job{ctx: e.ctx, l: &l, table: func(name string) (*table, error) { return e.table(name, scope) }}
		j.checkSessions(Sequential)
		if strongest.Verdict != checker.Valid {
			l.refute(e.invented())
		}
		l.Models[Eventual] = eventual
		return l.Models
	}
	v.ByConnection, v.ByClient = all(checker.PerConnection, known), all(checker.PerClient, nil)
	switch g := InRun(s.Promise.Documented, h, true); {
	case g.Model == "" || g.Model == None:
	case g.Model == Linearizable || strongest.Verdict == checker.Valid && g.Model != Eventual:
		v.Held = strongest
	default:
		v.Held = outcomeOf(e.decideUntil(s.Promise.Documented))
	}
	v.Opportunities = e.opportunities(v)
	return v
}

// refute marks all weak models as violated if some read has returned data that nobody had written by then.
func (l *Results) refute(invented checker.Result) {
	if invented.Verdict != checker.Invalid {
		return
	}
	for _, name := range Implied(Linearizable) {
		if l.Models[name].Verdict != checker.Invalid {
			l.Models[name], l.Verdicts[name] = outcomeOf(invented), checker.Invalid
		}
	}
}

// Chance counts operations that could have shown a violation of a level.
type Chance struct {
	What  string // such as "reads return a write of another client"
	Count int
}

// Chances returns what a run must contain to test Promise.Checked, beyond what every run needs.
func (s Subject) Chances(ctx context.Context, h *history.History) []Chance {
	e, cancel := s.begin(ctx, h)
	defer cancel()
	g := s.Promise.Checked
	if g.Model == BoundedStaleness {
		return []Chance{e.lateReads(g)}
	}
	if g.Scope == "" {
		return nil
	}
	t, err := e.table(g.Model, g.Scope)
	if err != nil {
		return nil // the check of the level says why
	}
	return t.chances().neededFor(g.Model, g.Scope)
}

// neededFor returns the kinds of operation that a violation of a model, or of one that it implies, needs.
func (n chances) neededFor(name, scope string) []Chance {
	all := []Chance{{"reads return a write of another " + scope, len(n.foreign)}}
	models := append(Implied(name), name)
	add := func(model, what string, ops map[int]bool) {
		if slices.Contains(models, model) {
			all = append(all, Chance{fmt.Sprintf(what, scope), len(ops)})
		}
	}
	add(ReadYourWrites, "reads follow a write of the same %s to the same data", n.own)
	add(MonotonicReads, "reads show a change since the previous read of the same %s", n.changed)
	add(MonotonicWrites, "writes that others read follow another write of the same %s", n.afterWrite)
	add(WritesFollowReads, "writes that others read follow a read of the same %s", n.afterRead)
	return all
}

// lateReads counts the reads that had to see some write.
func (e *exam) lateReads(g checker.Guarantee) Chance {
	h, c := e.h, Chance{What: fmt.Sprintf("reads come more than %v after a write to their key", g.Bound)}
	first := map[int]int{} // per key: its first acknowledged update
	for i := range h.Len() {
		w, written := first[h.KeyID(i)]
		switch {
		case isRead(h, i) && written && h.Invoke(i)-g.Bound > h.Return(w):
			c.Count++
		case !written && h.Type(i) == history.OK && isUpdate(h.F(i)):
			first[h.KeyID(i)] = i
		}
	}
	return c
}

// chances are sets of operations of the original history.
type chances struct{ foreign, own, changed, afterWrite, afterRead map[int]bool }

func (t *table) chances() chances {
	n := chances{map[int]bool{}, map[int]bool{}, map[int]bool{}, map[int]bool{}, map[int]bool{}}
	shown := make([]bool, len(t.kind)) // per write: whether another session has read it
	for i, w := range t.from {
		if t.kind[i] != skipped && w != initial && t.session[w] != t.session[i] {
			shown[w], n.foreign[t.origin(i)] = true, true
		}
	}
	for _, ops := range t.sessions {
		wrote, saw, read := map[int]bool{}, map[int]int32{}, false
		for _, i := range ops {
			k, op := t.h.KeyID(int(i)), t.origin(int(i))
			if t.reads(i) {
				if wrote[k] {
					n.own[op] = true
				}
				if before, ok := saw[k]; ok && before != t.from[i] {
					n.changed[op] = true
				}
				saw[k], read = t.from[i], read || t.from[i] != initial
			}
			if shown[i] && len(wrote) > 0 {
				n.afterWrite[op] = true
			}
			if shown[i] && read {
				n.afterRead[op] = true
			}
			if t.writes(i) {
				wrote[k] = true
			}
		}
	}
	return n
}
