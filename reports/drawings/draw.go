// Package drawings lets Porcupine draw the violations that it has confirmed, and a piece of a key that it has found linearizable.
package drawings

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/checker/porcupine/drawing"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	// maxDrawn is the most operations in a drawing. A browser needs seconds for more, and nobody reads them.
	maxDrawn = 1000
	// maxBytes is far more than Porcupine has needed for the same part, without the details for a drawing.
	maxBytes = 8 * crosscheck.EasyBytes
	// maxFaults is the most faults in a drawing. The last ones before the wrong answer stay.
	maxFaults = 12
	// maxRunes limits the text of an operation or a state, since it decides the width of a bar.
	maxRunes = 90
)

// A Drawable has the violations that Porcupine has confirmed in a subject.
type Drawable struct {
	crosscheck.Subject

	Violations []crosscheck.Violation
	// Timeout shortens the time for the drawings, unless it is 0.
	Timeout time.Duration
}

// within limits the time for some drawings.
func (x Drawable) within(ctx context.Context) (context.Context, context.CancelFunc) {
	const drawingTime = 2 * crosscheck.PartTime // each part is found, and then drawn
	return context.WithTimeout(ctx, min(drawingTime, cmp.Or(x.Timeout, drawingTime)))
}

// Draw returns Porcupine's drawings of the violations at the given positions. For that, Porcupine checks the same
// parts again.
func (x Drawable) Draw(ctx context.Context, positions []int) (drawings []drawing.Drawing) {
	ctx, cancel := x.within(ctx)
	defer cancel()
	q, faults := x.Inquire(ctx, true), rundir.FaultsOf(x.History)
	for _, position := range positions {
		v := x.Violations[position]
		noun := anomaly.Of(v.Anomaly).One
		d := drawing.Drawing{
			Label: noun + " on " + keyName(v.Key),
			Title: fmt.Sprintf("The operations on %s are not linearizable: %s", keyName(v.Key), noun),
			Note:  "Porcupine has confirmed this violation, but could not draw it within its limits.",
		}
		if part, note := x.partOf(ctx, q, v); note != "" && len(part.Calls) <= maxDrawn && x.draw(ctx, &d, part, checker.Invalid) {
			d.Note, d.Faults = note, faultsDuring(part, faults)
		}
		drawings = append(drawings, d)
	}
	return drawings
}

// partOf returns the calls to draw for a violation, and a note about them. Without such calls, the note is "".
func (x Drawable) partOf(ctx context.Context, q *crosscheck.Inquiry, v crosscheck.Violation) (crosscheck.Object, string) {
	if v.Trace == nil {
		part, found := q.IllegalPart(ctx, v.Ops)
		if !found {
			return part.Object, ""
		}
		return part.Object, noteOn(part)
	}
	part, fits := x.traced(ctx, v.Trace)
	if !fits {
		return part, ""
	}
	return part, v.Trace.Note
}

// draw lets Porcupine check a part. If Porcupine reaches the expected verdict, draw adds its result to d and returns true.
func (x Drawable) draw(ctx context.Context, d *drawing.Drawing, part crosscheck.Object, expected checker.Verdict) bool {
	l, step := orders.NewLimit(ctx, len(part.Calls), maxBytes), plainStep(part.Machine)
	m := l.Model(part.Machine.Init(), step)
	ops := operations(part)
	rows := x.arrange(ops)
	result, info := porcupine.CheckOperationsVerbose(m, ops, 0)
	if l.Verdict(result == porcupine.Ok) != expected {
		return false
	}
	m.Step = func(state, input, _ any) (bool, any) { return step(state, input) } // the page repeats steps
	m.DescribeOperation = func(input, _ any) string {
		c, _ := input.(crosscheck.Call)
		return x.label(part, c)
	}
	m.DescribeState = func(state any) string {
		s, _ := state.(model.State)
		return clip(part.Machine.DescribeState(s))
	}
	d.Model, d.Info, d.Rows, d.Untimed = m, &info, rows, !x.History.HasTimes()
	return true
}

// operations converts the calls for Porcupine. history.Forever is the greatest time, so an optional call
// can take effect after all others, where nobody sees it.
func operations(o crosscheck.Object) []porcupine.Operation {
	ops := make([]porcupine.Operation, len(o.Calls))
	for i, c := range o.Calls {
		ops[i] = porcupine.Operation{Input: c, Call: int64(c.From), Return: int64(c.To)}
	}
	return ops
}

// plainStep returns the step of a model for drawings, which shows only real operations. An optional call has no
// effect where it is illegal.
func plainStep(m crosscheck.Machine) func(state, input any) (bool, any) {
	return func(state, input any) (bool, any) {
		c, _ := input.(crosscheck.Call)
		s, _ := state.(model.State)
		next, legal := m.Step(s, c.Op)
		if !legal && c.Optional() {
			return true, s
		}
		return legal, next
	}
}

// keyName returns the name of a key for a sentence.
func keyName(name string) string {
	if name == "" {
		return "the only key"
	}
	return "key " + checker.Short(name)
}

// label returns the text in the bar of a call, such as "read 39 at n2".
func (x Drawable) label(part crosscheck.Object, c crosscheck.Call) string {
	if c.Op.Code == crosscheck.CodeSkip {
		return "… " + phrase.Plural(int(c.Op.A), "more step") + " …"
	}
	text := clip(part.Describe(c))
	if c.Op.Code == crosscheck.CodeExpire || c.Op.Code == crosscheck.CodeLetGo {
		return text
	}
	if node := x.History.Server(c.Source); node != "" {
		text += " at " + clip(node)
	}
	if x.History.Type(c.Source) == history.Info {
		text += " (outcome unknown)"
	}
	return text
}

func clip(text string) string {
	if runes := []rune(text); len(runes) > maxRunes {
		return string(runes[:maxRunes-1]) + "…"
	}
	return text
}

// row is a line of a drawing. A client has several lanes if its bars overlap, as after an unknown outcome.
type row struct{ client, lane int }

// expiryRow and skipRow stand for the clients of calls that no client has made. Their rows come last.
const expiryRow, skipRow = math.MaxInt - 1, math.MaxInt

// arrange sorts the operations, and sets their ClientId to their row. It returns the names of the rows.
func (x Drawable) arrange(ops []porcupine.Operation) (names []string) {
	slices.SortStableFunc(ops, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	ends := map[row]int64{}
	rows := make([]row, len(ops))
	for i, op := range ops {
		c, _ := op.Input.(crosscheck.Call)
		client, isOwnRow := map[uint8]int{crosscheck.CodeExpire: expiryRow, crosscheck.CodeSkip: skipRow}[c.Op.Code]
		r := row{client: client}
		if !isOwnRow {
			r.client = x.Names.Number(x.History.Process(c.Source))
		}
		for end, used := ends[r]; used && end > op.Call; end, used = ends[r] {
			r.lane++
		}
		rows[i], ends[r] = r, op.Return
	}
	order := slices.SortedFunc(maps.Keys(ends), func(a, b row) int {
		return cmp.Or(cmp.Compare(a.client, b.client), cmp.Compare(a.lane, b.lane))
	})
	for i := range ops {
		ops[i].ClientId = slices.Index(order, rows[i])
	}
	for _, r := range order {
		if name, isOwnRow := map[int]string{expiryRow: "expiry", skipRow: "not drawn"}[r.client]; isOwnRow {
			names = append(names, name)
		} else {
			names = append(names, x.Names.Numbered(r.client))
		}
	}
	return names
}

// noteOn says how a part relates to all operations on its key.
func noteOn(o crosscheck.Part) string {
	sources := map[int]bool{}
	for _, c := range o.Calls {
		sources[c.Source] = true
	}
	if len(sources) == o.Ops {
		return "Porcupine found no legal order of these operations."
	}
	return fmt.Sprintf("Porcupine found no legal order of this part of the history. The key has %s, "+
		"but those that are left out cannot make the part legal.", phrase.Plural(o.Ops, "operation"))
}

// faultsDuring returns the faults that were active between the first call and the last. If none was, it returns
// the last one before them, since a fail-over can do its damage later.
func faultsDuring(o crosscheck.Object, faults []rundir.Fault) (during []drawing.Fault) {
	first, last := history.Forever, time.Duration(0)
	for _, c := range o.Calls {
		first, last = min(first, c.From), max(last, c.From)
		if !c.Optional() {
			last = max(last, c.To)
		}
	}
	var earlier []drawing.Fault
	for _, f := range faults {
		end := cmp.Or(f.End, last) // the history does not show an end
		if f.Start > last {
			continue
		}
		drawn := drawing.Fault{Text: faultName(f), Start: f.Start, End: end}
		if end < first {
			earlier = []drawing.Fault{drawn}
		} else {
			during = append(during, drawn)
		}
	}
	if during == nil {
		return earlier
	}
	return during[max(0, len(during)-maxFaults):]
}

// faultName returns words such as "partition of n2".
func faultName(f rundir.Fault) string {
	if len(f.Targets) == 0 {
		return clip(f.Fault)
	}
	return clip(f.Fault + " of " + strings.Join(f.Targets, ", "))
}
