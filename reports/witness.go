package reports

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/answers"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/actors"
	"github.com/faultline-dev/faultline/history/places"
	"github.com/faultline-dev/faultline/reports/internal/course"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// maxWitness is the maximum number of operations that are drawn for a witness.
const maxWitness = 40

// witness is an anomaly with the operations that prove it, prepared for drawing.
type witness struct {
	anomaly rundir.Anomaly
	who     actors.Names
	spans   []span
	arrows  [][2]int // pairs of spans: the first must come before the second
	left    int      // number of operations omitted from the drawing
	from    time.Duration
	to      time.Duration // the latest known time of an operation
	untimed bool          // the history has no times, only an order of events
}

// span is one operation of a witness.
type span struct {
	history.Operation
	culprit bool // whether the result of this operation is wrong
	open    bool // whether its end is unknown
	// held is the time until which the process could assume that it held the lock; 0 for operations
	// that did not acquire a lock.
	held time.Duration
	// name is "T1", "T2", … for the transactions of a cycle, and "" for other operations.
	name string
	// invoked and returned are the operation's times as text, or its lines if the history has no
	// times.
	invoked, returned string
}

// newWitness returns the witness of an anomaly with its operations from the history. It skips
// operations that the history does not contain.
func newWitness(who actors.Names, h *history.History, a rundir.Anomaly) witness {
	a.Edges = a.Edges[:min(len(a.Edges), maxWitness+1)] // longer cycles are not drawn
	w := witness{anomaly: a, who: who, untimed: h != nil && !h.HasTimes()}
	at, held := map[int]int{}, map[int]time.Duration{}
	if h != nil && slices.Contains(h.Fs(), locks.Acquire) {
		for _, x := range locks.Holds(h) {
			held[x.Acquire] = x.Until
		}
	}
	for _, index := range a.Ops {
		i := -1
		if h != nil {
			i = h.At(index)
		}
		if i < 0 || len(w.spans) >= maxWitness {
			w.left++
			continue
		}
		o := excerpted(h.Operation(i), a.Excerpts)
		at[index] = len(w.spans)
		s := span{Operation: o, open: o.Return == history.Forever, held: held[i], invoked: clock(o.Invoke), returned: clock(o.Return)}
		if w.untimed {
			s.invoked, s.held = lineOf(h, o.Index), 0
			if !s.open {
				s.returned = lineOf(h, o.Ret)
			}
		}
		w.spans = append(w.spans, s)
	}
	if len(w.spans) == 0 {
		return w
	}
	w.focus()
	for _, f := range a.Forces {
		from, ok := at[f[0]]
		to, too := at[f[1]]
		if ok && too {
			w.arrows = append(w.arrows, [2]int{from, to})
		}
	}
	if wrong := answers.Wrong(h, a.Anomaly); wrong != answers.None {
		if s, drawn := at[h.Index(wrong)]; drawn {
			w.spans[s].culprit = true
		}
	}
	for i, e := range a.Edges {
		if s, ok := at[e.From]; ok {
			w.spans[s].name = fmt.Sprintf("T%d", i+1)
		}
	}
	w.from, w.to = w.bounds()
	return w
}

// courseWitness returns the steps of an anomaly's course as a witness.
func courseWitness(who actors.Names, h *history.History, a rundir.Anomaly, c course.Course) witness {
	a.Ops = nil
	for _, i := range c.Steps {
		a.Ops = append(a.Ops, h.Index(i))
	}
	w := newWitness(who, h, a)
	for i := range w.spans {
		w.spans[i].culprit = h.At(w.spans[i].Index) == c.Wrong
	}
	return w
}

// asked returns the input of an operation in words. Of a transaction in a cycle, it has only the relevant steps.
func (w *witness) asked(o history.Operation) string {
	if edges := w.anomaly.Edges; len(edges) > 0 {
		return strings.Join(relevantWords(o, edges), ", ")
	}
	return inputWords(o)
}

// excerpt is a value that a checker has shortened. It is shown without quotes.
type excerpt string

// maxExcerpt is the maximum length of an excerpt in a drawing.
const maxExcerpt = 90

// excerpted returns o with the values of its excerpt, if it has one.
func excerpted(o history.Operation, all []checker.Excerpt) history.Operation {
	for _, e := range all {
		if e.Op == o.Index && e.In != "" {
			o.In = excerpt(e.In)
		}
		if e.Op == o.Index && e.Out != "" {
			o.Out = excerpt(e.Out)
		}
	}
	return o
}

// lineOf names the place of an event in its file: "line 7", or "record 7" in a line with several.
func lineOf(h *history.History, event int) string {
	if _, line := h.Position(event); line > 0 {
		return places.Place{Line: line, Record: h.PositionInLine(event)}.String()
	}
	return fmt.Sprintf("event %d", event)
}

func (w *witness) bounds() (from, to time.Duration) {
	from = w.spans[0].Invoke
	for _, s := range w.spans {
		from = min(from, s.Invoke)
		to = max(to, s.Invoke, s.held)
		if !s.open {
			to = max(to, s.Return)
		}
	}
	return from, to
}

// moments returns the times at which operations of the witness were invoked or returned, in
// ascending order.
func (w *witness) moments() []time.Duration {
	var t []time.Duration
	for _, s := range w.spans {
		t = append(t, s.Invoke)
		if !s.open {
			t = append(t, s.Return)
		}
		if s.held > 0 {
			t = append(t, s.held)
		}
	}
	slices.Sort(t)
	return slices.Compact(t)
}

// activeFaults returns the faults that were active between the start of the witness and its wrong answer.
func (w *witness) activeFaults(faults []rundir.Fault) []rundir.Fault {
	to := w.to
	if i := slices.IndexFunc(w.spans, func(s span) bool { return s.culprit }); i >= 0 {
		to = min(to, w.spans[i].Return)
	}
	var d []rundir.Fault
	for _, f := range faults {
		if f.Start <= to && (f.End == 0 || f.End >= w.from) {
			d = append(d, f)
		}
	}
	return d
}
