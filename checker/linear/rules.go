package linear

import (
	"context"
	"errors"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/counters"
	"github.com/faultline-dev/faultline/checker/queues"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history"
)

// object describes a kind of object that has its own checker, such as a queue. This checker takes
// O(n log n), and each violation that it finds is also a violation of linearizability.
type object struct {
	rules checker.Checker
	// incomplete returns why the checker could miss a violation in this history. It returns "" if
	// the history is certainly linearizable.
	incomplete func(*history.History) string
}

func objectOf(model string, most int) (object, bool) {
	switch model {
	case "queue":
		return object{queues.New(queues.Options{MaxAnomalies: most}), queues.Incomplete}, true
	case "set":
		return object{sets.New(sets.Options{MaxAnomalies: most}), sets.Incomplete}, true
	case "counter":
		return object{counters.New(counters.Options{MaxAnomalies: most}), counters.Incomplete}, true
	}
	return object{}, false
}

// ruled is the result of a specialized checker, such as the one for queues. If the checker could
// have missed a violation, the open field says why.
type ruled struct {
	checker.Result

	open string
}

// byRules runs the model's specialized checker, if any, and reports whether it found a violation.
// If the checker found none, byObject uses its result.
func (p *plan) byRules(ctx context.Context) bool {
	o, ok := objectOf(p.o.Model.Name, p.o.MaxAnomalies)
	if !ok || p.o.Engine != Auto && p.o.Engine != Fast {
		return false
	}
	p.ruled = &ruled{Result: o.rules.Check(ctx, p.h)}
	switch p.ruled.Verdict {
	case checker.Invalid:
		return true
	case checker.Unknown:
		p.ruled.open = p.ruled.Reason
	case checker.Valid:
		p.ruled.open = o.incomplete(p.h)
	}
	return false
}

// Maximum number of search steps for one key, and for all keys together. At the limit, the verdict
// is unknown. Unlike a timeout, a step limit gives the same verdict on every machine.
const (
	maxStepsPerKey = 1 << 20
	maxStepsTotal  = 1 << 24
)

var errSteps = errors.New("the search reached its default limit, because too many operations are concurrent: use --engine search, which has no such limit")

// searchBudget returns the limits for the search of one part.
func (p *plan) searchBudget() *budget {
	if p.ruled == nil || p.ruled.Verdict != checker.Valid {
		return p.b
	}
	b := *p.b
	b.steps = min(maxStepsPerKey, maxStepsTotal/len(p.parts))
	return &b
}
