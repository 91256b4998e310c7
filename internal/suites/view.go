package suites

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/reports/plain"
)

// View shows the progress of a suite. On a terminal it updates a table in place. Otherwise it
// prints a line for each run that has ended.
type View struct {
	mu    sync.Mutex
	w     io.Writer
	size  func() (columns, rows int) // nil if w is not a terminal
	s     Suite
	seen  [][]State
	now   []Outcome // runs that are active now
	took  time.Duration
	lines int
	done  int

	lastError string
}

// NewView returns a View that writes to w. If w is a terminal, size must return its current size.
// Otherwise, size must be nil.
func NewView(w io.Writer, size func() (columns, rows int), s Suite) *View {
	v := &View{w: plain.Raw(w), size: size, s: s}
	for _, c := range s.Cases {
		v.seen = append(v.seen, make([]State, c.Of))
	}
	return v
}

// Tick sets how long the suite has been running.
func (v *View) Tick(took time.Duration) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.took = took
	if v.size != nil {
		v.table()
	}
}

// Update records that a run started or ended.
func (v *View) Update(o Outcome) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.seen[o.Case][o.Repeat] = o.State
	switch n := len(o.Tries); {
	case o.State == Running && n == 0:
		v.now = append(v.now, o)
	case o.State == Running && v.size == nil:
		fmt.Fprintln(v.w, plain.Clean(fmt.Sprintf("%d/%d  %s  %s", v.done, v.s.Runs(), v.name(o), o.Tries[n-1])))
	case o.State != Running:
		v.done++
		v.now = slices.DeleteFunc(v.now, func(x Outcome) bool { return x.Case == o.Case && x.Repeat == o.Repeat })
	}
	if v.size != nil {
		v.table()
		return
	}
	if o.State == Running {
		return
	}
	line := fmt.Sprintf("%d/%d  %-10s  %s", v.done, v.s.Runs(), v.s.Cases[o.Case].labelOf(o), v.name(o))
	line += fmt.Sprintf("  %s", o.Took.Round(100*time.Millisecond))
	if why := v.why(o); why != "" {
		line += "  " + why
	}
	fmt.Fprintln(v.w, plain.Clean(line))
}

// errorWidth is enough to recognize an error. The summary has all of it.
const errorWidth = 50

// why returns what the line of a run says about its result. It shows an error only once.
func (v *View) why(o Outcome) string {
	switch {
	case o.State == Skipped, o.State == Untested && o.Error == v.lastError:
		return ""
	case o.State == Untested:
		v.lastError = o.Error
		return plain.Clip(plain.Clean(o.Error), errorWidth)
	}
	return o.Why(v.s.Cases[o.Case].Expect)
}

// name returns the name of a run's case, with the number of the run if there are several.
func (v *View) name(o Outcome) string {
	c := v.s.Cases[o.Case]
	if c.Of > 1 {
		return fmt.Sprintf("%s (%d of %d)", c.Name, o.Repeat+1, c.Of)
	}
	return c.Name
}

// table updates the table on the terminal: a line for each case, and one for the total progress. A
// terminal cannot change lines that have left the screen. So cases that do not fit are omitted,
// beginning with those that are done.
func (v *View) table() {
	columns, rows := v.size()
	columns, rows = max(columns-1, 20), max(rows-2, 1)
	first, last := v.window(rows)
	names, runs := 0, 0
	for _, c := range v.s.Cases[first:last] {
		names, runs = max(names, utf8.RuneCountInString(plain.Clean(c.Name))), max(runs, c.Of)
	}
	runs = min(runs, columns/2)
	names = min(names, columns-runs-2)
	var lines []string
	mark := marks()
	for i := first; i < last; i++ {
		var marks strings.Builder
		for _, s := range v.seen[i] {
			marks.WriteString(mark[s])
		}
		lines = append(lines, fmt.Sprintf("%-*s  %s", names, plain.Clip(plain.Clean(v.s.Cases[i].Name), names), plain.Clip(marks.String(), runs)))
	}
	foot := fmt.Sprintf("%d of %d runs done, %s", v.done, v.s.Runs(), v.took.Round(time.Second))
	if last-first < len(v.s.Cases) {
		foot += fmt.Sprintf(", cases %d to %d of %d", first+1, last, len(v.s.Cases))
	}
	var now []string
	for _, o := range v.now {
		now = append(now, v.name(o))
	}
	if len(now) > 0 {
		foot += ": " + strings.Join(now, "; ")
	}
	lines = append(lines, plain.Clip(plain.Clean(foot), columns))
	var b strings.Builder
	if v.lines > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", v.lines)
	}
	for _, l := range lines {
		b.WriteString("\r\x1b[K" + l + "\n")
	}
	b.WriteString("\x1b[J")
	v.lines = len(lines)
	_, _ = io.WriteString(v.w, b.String()) // a failure to show progress does not matter
}

// window returns the range of cases that fit into the given number of rows. The range always
// contains the first case that is not done.
func (v *View) window(rows int) (first, last int) {
	n := len(v.s.Cases)
	if n <= rows {
		return 0, n
	}
	at := slices.IndexFunc(v.seen, func(seen []State) bool {
		return slices.Contains(seen, Running) || slices.Contains(seen, "")
	})
	if at < 0 {
		at = n
	}
	first = min(max(0, at-rows/2), n-rows)
	return first, first + rows
}

func marks() map[State]string {
	return map[State]string{Waiting: "·", "": "·", Running: "▸", Expected: "✓", Documented: "D", Known: "K", Unexpected: "✗", Undecided: "?", Untested: "!", Skipped: "-"}
}
