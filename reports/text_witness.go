package reports

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	wrongAnswer = "← wrong answer"
	textScale   = 36 // width of a witness's time line in characters
	// A moment takes between these numbers of columns on the time line.
	minStep, maxStep = 2, 6
)

// A witnessRow is one operation of a witness as text.
type witnessRow struct {
	who, what, bar, times string
	culprit               bool
}

// bars draws each operation with a bar from its invocation to its return. The bars show the order
// of invocations and returns, but not how much time is between them.
func (w *witness) bars(faults []rundir.Fault, s render.Screen) render.Document {
	if len(w.spans) == 0 {
		return nil
	}
	d := render.Document{besideBars(witnessRows(w, textScale))}
	indented := render.Document{render.Section{Body: d}}.Lines(render.Screen{})
	isTooWide := func(line string) bool { return utf8.RuneCountInString(line) >= s.Width }
	if s.Width == 0 { // Markdown aligns the bars only in a block of code
		d = render.Document{render.Code(d.Lines(s))}
	} else if !s.Piped && slices.ContainsFunc(indented, isTooWide) {
		d = aboveBars(witnessRows(w, min(textScale, s.Width/3)), s.Width)
	}
	for _, f := range w.activeFaults(faults) {
		d = append(d, render.Paragraph("during "+faultWords(f)))
	}
	return d
}

// witnessRows returns the operations of w, with bars of about scale columns.
func witnessRows(w *witness, scale int) []witnessRow {
	moments := w.moments()
	step := max(minStep, min(maxStep, scale/max(1, len(moments))))
	column := func(d time.Duration) int {
		i, _ := slices.BinarySearch(moments, d)
		return i * step
	}
	width := (len(moments)-1)*step + 4
	var rows []witnessRow
	for _, s := range w.spans {
		row := witnessRow{times: s.invoked + " – " + s.returned, culprit: s.culprit}
		row.who = fmt.Sprintf("%s [%d] %s%s", s.name, s.Index, w.who.Name(s.Process), at(s.At()))
		row.who = strings.TrimSpace(row.who)
		row.what = w.asked(s.Operation) + " → " + outcomeWords(s.Operation)
		from := column(s.Invoke)
		row.bar = strings.Repeat(" ", from) + "├"
		if s.open {
			row.bar += strings.Repeat("┄", max(1, width-from-2)) + "?"
		} else {
			row.bar += strings.Repeat("─", max(0, column(s.Return)-from-1)) + "┤"
		}
		if s.held > s.Return {
			row.bar += strings.Repeat("═", max(1, column(s.held)-column(s.Return)))
			row.times += ", held until " + clock(s.held)
		}
		row.bar = fmt.Sprintf("%-*s", width, row.bar)
		rows = append(rows, row)
	}
	return rows
}

func (row witnessRow) mark() string {
	if row.culprit {
		return wrongAnswer
	}
	return ""
}

// besideBars returns one line for each operation.
func besideBars(rows []witnessRow) render.Table {
	t := render.Table{Unbroken: true}
	for _, row := range rows {
		marks := []render.Cell{{Text: row.times, Tone: render.Soft}, {Text: row.mark(), Tone: render.Bad}}
		t.Rows = append(t.Rows, append(render.Cells(row.who, row.what, row.bar), marks...))
	}
	return t
}

// aboveBars writes each operation above its bar, for terminals that are too narrow for one line.
func aboveBars(rows []witnessRow, columns int) (d render.Document) {
	const indent = "  "
	for _, row := range rows {
		bar := render.Code{indent + row.bar + indent + row.times}
		if utf8.RuneCountInString(indent+bar[0]) >= columns {
			bar = render.Code{indent + row.bar, indent + row.times}
		}
		d = append(d, render.Paragraph(join(row.who+": "+row.what, row.mark())), bar)
	}
	return d
}
