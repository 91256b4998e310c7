package choice

import (
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/faults/nodestates"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
)

// availableHeading names the column that says whether the remaining servers work while one is lost.
const availableHeading = "works without that server"

// A loss is the time in which one server was lost, as the clients saw it.
type loss struct {
	// waited is how long it took until the other servers served a request, or else how long the server was down.
	waited   time.Duration
	isServed bool
}

// stillTrying is how close to the server's return a failed request must have begun. Otherwise the clients may have been
// idle, or have hung in an early request, while the service worked again.
const stillTrying = 1500 * time.Millisecond

// lossesOf measures the trials in which a server was lost. It looks only at the kinds of operation that need the servers
// to agree, and leaves out a trial that does not decide whether they work.
func lossesOf(h *history.History, nodes *nodestates.Timeline, trials []trial, kinds ...string) (all []loss) {
	for _, t := range trials {
		if t.kind != serverLost {
			continue
		}
		server := nodes.Position(t.Targets[0])
		down := nodestates.Period{From: t.Start, To: t.Reverting()}
		served, failed := history.Forever, time.Duration(0)
		for op := range h.Len() {
			began := h.Invoke(op)
			switch {
			case began < down.From || began > down.To || !slices.Contains(kinds, h.F(op)):
			case !nodes.At(began).IsStopped(server):
			case outages.Served(h, op):
				served = min(served, h.Done(op))
			case len(nodes.Nodes) > 1 && h.Nodes()[h.NodeID(op)] == t.Targets[0]: // this client knows no other server
			default:
				failed = max(failed, began)
			}
		}
		if served <= down.To {
			all = append(all, loss{waited: served - down.From, isServed: true})
		} else if failed > down.To-stillTrying {
			all = append(all, loss{waited: down.To - down.From})
		}
	}
	return all
}

// availableCell returns the worst loss of a server in any run. An overloaded machine delays a fail-over, so its runs
// count only if there are no others.
func (c Candidate) availableCell() Cell {
	if cell := worstLoss(c.where(func(r Run) bool { return !r.Overloaded() }).Runs); cell.isDecided() {
		return cell
	}
	return worstLoss(c.Runs)
}

func worstLoss(runs []Run) Cell {
	cell, longest := notTested(), time.Duration(-1)
	for _, r := range runs {
		for _, l := range r.losses() {
			if !l.isServed {
				return Cell{Text: "no", Detail: "not until it returns", Grade: risky, Link: r.Page}
			}
			if l.waited > longest {
				longest = l.waited
				cell = Cell{Text: "yes", Detail: "after " + tradeoff.Duration(longest), Grade: safe, Link: r.Page}
			}
		}
	}
	return cell
}

// onAvailability returns the advice of a table whose column has the cells of availableCell.
func (t *Table) onAvailability(column int) string {
	const condition = "If it must work while a server is down: "
	working := t.recommended(func(r Row) bool { return r.Cells[column].Grade == safe })
	stopping := t.graded(column, risky)
	switch {
	case working == nil && stopping == nil:
		return condition + "no run with a verdict has tested that."
	case stopping == nil:
		return condition + tradeoff.Names(working) + " did."
	case working != nil && len(working)+len(stopping)+len(t.graded(column, irrelevant)) == len(t.Rows):
		return condition + tradeoff.Names(stopping) + " did not, and all others did."
	}
	return condition + tradeoff.Names(stopping) + " did not."
}
