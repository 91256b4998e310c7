// Package live shows the progress of a run. On a terminal it updates a few lines in place.
// Otherwise it prints a line every few seconds.
package live

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/reports/plain"
)

// Snapshot is the state of a run.
type Snapshot struct {
	Stage          string // up, ready, run, settle, final, down, check, done
	Elapsed        time.Duration
	Total          time.Duration // expected duration of the stage; 0 if unknown
	OK, Fail, Info int
	Faults         []string // active faults
	// Latency is the median latency of the operations that succeeded since the last snapshot; 0 if
	// there are none.
	Latency time.Duration
	// Errors contains the number of failures and unknown outcomes by kind of error.
	Errors map[string]int
	// Expected counts those of Errors that have occurred during a fault, or soon after it.
	Expected map[string]int
	// Folder is the run's folder; "" if it has none.
	Folder string
	// Milestone marks the snapshots on which a program can rely. Stage is only a text for people.
	Milestone Milestone
}

// Milestone is a point in the life of a run. Most snapshots have none.
type Milestone int

// The milestones, in the order in which a run reaches them.
const (
	Began    Milestone = iota + 1 // the run has a folder, and starts its nodes
	Recorded                      // the history is complete, and the checkers start
	Ended                         // the results are written
)

const (
	plainEvery = 5 * time.Second
	drawEvery  = 100 * time.Millisecond
	history    = 40 // number of latencies shown as small bars
)

// View shows the progress of one run. It is not safe for concurrent use.
type View struct {
	// EachStage gives a log a line at the start of each stage. Otherwise only stages that take long get lines.
	EachStage bool

	w     io.Writer
	tty   bool
	width int
	last  Snapshot // the snapshot that was shown last
	seen  bool
	lines int // number of lines now on the terminal
	past  []time.Duration
	rate  float64
	// stageBegan is the elapsed time at which the current stage began.
	stageBegan time.Duration
}

// New returns a View that writes to w. The parameter tty tells whether w is a terminal.
func New(w io.Writer, tty bool) *View { return &View{w: plain.Raw(w), tty: tty, width: 100} }

// SetWidth sets the width of the terminal in columns.
func (v *View) SetWidth(columns int) { v.width = max(20, columns) }

// Update displays a snapshot. It throttles its output, so callers may call it as often as they
// like.
func (v *View) Update(s Snapshot) {
	fresh := !v.seen || s.Stage != v.last.Stage
	since := s.Elapsed - v.last.Elapsed
	every := plainEvery
	if v.tty {
		every = drawEvery
	}
	if !fresh && since < every {
		return
	}
	if fresh && !v.tty && !v.EachStage {
		v.last.Stage, v.last.Elapsed, v.seen = s.Stage, s.Elapsed, true
		return
	}
	if fresh && v.seen {
		v.stageBegan = s.Elapsed
	}
	v.measure(s, since, fresh)
	if v.tty {
		v.draw(s)
	} else {
		fmt.Fprintln(v.w, v.plain(s))
	}
	v.last, v.seen = s, true
}

func (v *View) measure(s Snapshot, since time.Duration, fresh bool) {
	done := s.OK + s.Fail + s.Info - v.last.OK - v.last.Fail - v.last.Info
	switch {
	case fresh || since <= 0 || done < 0:
		v.rate = 0
	default:
		v.rate = float64(done) / since.Seconds()
	}
	if s.Latency > 0 {
		v.past = append(v.past, s.Latency)
		v.past = v.past[max(0, len(v.past)-history):]
	}
}

// Close ends the display. On a terminal it erases its lines, so that the result takes their place.
func (v *View) Close() {
	if v.tty && v.lines > 0 {
		fmt.Fprint(v.w, v.toFirstLine()+"\x1b[J")
		v.lines = 0
	}
}

// toFirstLine returns the codes that move the cursor to the beginning of the display.
func (v *View) toFirstLine() string {
	if v.lines > 1 {
		return fmt.Sprintf("\x1b[%dA\r", v.lines-1)
	}
	return "\r"
}

// plain formats the state in one line, followed by the errors since the last one.
func (v *View) plain(s Snapshot) string {
	line := fmt.Sprintf("%-6s %6.1fs", s.Stage, s.Elapsed.Seconds())
	if s.OK+s.Fail+s.Info > 0 {
		if v.rate > 0 {
			line += fmt.Sprintf("  %7.0f ops/s", v.rate)
		}
		line += fmt.Sprintf("  ok %d  failed %d  unknown %d", s.OK, s.Fail, s.Info)
	}
	if len(s.Faults) > 0 {
		line += "  active faults: " + strings.Join(s.Faults, ", ")
	}
	lines := append([]string{plain.Clean(line)}, errorLines(s.since(v.last), logWidth)...)
	return strings.Join(lines, "\n")
}

// draw rewrites the lines on the terminal.
func (v *View) draw(s Snapshot) {
	lines := []string{v.headline(s)}
	if s.OK+s.Fail+s.Info > 0 {
		lines = append(lines, fmt.Sprintf("  ok %d  failed %d  unknown %d", s.OK, s.Fail, s.Info))
		lines = append(lines, errorLines(s, v.width-1)...)
	}
	if len(v.past) > 1 && s.OK > 0 {
		text := "  latency " + spark(v.past)
		if s.Latency > 0 {
			text += " " + s.Latency.Round(10*time.Microsecond).String()
		}
		lines = append(lines, text)
	}
	faults := "  no fault active"
	if len(s.Faults) > 0 {
		faults = "  active faults: " + strings.Join(s.Faults, ", ")
	}
	if s.Stage == "run" {
		lines = append(lines, faults)
	}
	var b strings.Builder
	b.WriteString(v.toFirstLine())
	for i, l := range lines {
		if i > 0 {
			b.WriteString("\n")
		}
		b.WriteString("\x1b[K" + plain.Clip(plain.Clean(l), v.width-1))
	}
	b.WriteString("\x1b[J")
	v.lines = len(lines)
	_, _ = io.WriteString(v.w, b.String()) // an error here does not matter for the test
}

func (v *View) headline(s Snapshot) string {
	if s.Total > 0 { // the bar shows the stage, without the time in which the nodes have started
		s.Elapsed -= v.stageBegan
	}
	text := fmt.Sprintf("%-6s %6.1fs", s.Stage, s.Elapsed.Seconds())
	if s.Total > 0 {
		const width = 24
		n := int(min(1, max(0, s.Elapsed.Seconds()/s.Total.Seconds())) * width)
		text += " " + strings.Repeat("━", n) + strings.Repeat("─", width-n) + fmt.Sprintf(" %s", s.Total)
	}
	if v.rate > 0 {
		text += fmt.Sprintf("  %.0f ops/s", v.rate)
	}
	return text
}

// spark renders durations as a sparkline.
func spark(past []time.Duration) string {
	bars := []rune("▁▂▃▄▅▆▇█")
	most := time.Duration(1)
	for _, d := range past {
		most = max(most, d)
	}
	out := make([]rune, len(past))
	for i, d := range past {
		out[i] = bars[int(float64(d)/float64(most)*float64(len(bars)-1))]
	}
	return string(out)
}
