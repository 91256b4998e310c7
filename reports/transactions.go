package reports

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/banks"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	maxMops     = 6 // maximum number of operations shown of one transaction
	maxElements = 4 // maximum number of elements shown of a list
)

// mopsOf returns the micro-operations (individual reads, writes, sends or polls) of o, or nil if it
// has none. They include results only if o succeeded.
func mopsOf(o history.Operation) []history.Mop {
	value := o.In
	if o.Type == history.OK {
		value = o.Out
	}
	if o.F != "txn" && o.F != history.MopSend && o.F != history.MopPoll {
		return nil
	}
	mops, err := history.MopsOf(value)
	if err != nil {
		return nil // shown as any other value
	}
	return mops
}

// mopWords returns the operations of a transaction as text: "read x → [3, 4]", "append 5 to x". If
// the transaction did not commit, the results of its reads are unknown.
func mopWords(mops []history.Mop, committed bool) []string {
	var words []string
	for i, m := range mops {
		if i == maxMops && len(mops) > maxMops+2 {
			return append(words, fmt.Sprintf("and %d more", len(mops)-i))
		}
		pair, _ := m.Value.([]any)
		switch {
		case m.F == history.MopSend && len(pair) == 2:
			words = append(words, fmt.Sprintf("send %s to %s → offset %s", value(pair[1]), value(m.Key), value(pair[0])))
		case m.F == history.MopSend:
			words = append(words, fmt.Sprintf("send %s to %s", value(m.Value), value(m.Key)))
		case m.F == history.MopPoll && committed:
			words = append(words, "poll → "+value(m.Value))
		case m.F == history.MopPoll:
			words = append(words, "poll")
		case m.F == history.MopAppend:
			words = append(words, fmt.Sprintf("append %s to %s", value(m.Value), value(m.Key)))
		case m.F == history.MopWrite:
			words = append(words, fmt.Sprintf("write %s to %s", value(m.Value), value(m.Key)))
		case committed:
			words = append(words, fmt.Sprintf("read %s → %s", value(m.Key), elements(m.Value, nil)))
		default:
			words = append(words, "read "+value(m.Key))
		}
	}
	return words
}

// relevant filters a transaction's operations down to the keys involved in the dependency cycle. If
// none match, it returns them all.
func relevant(mops []history.Mop, index int, edges []checker.Edge) []history.Mop {
	some := slices.DeleteFunc(slices.Clone(mops), func(m history.Mop) bool {
		return !slices.ContainsFunc(edges, func(e checker.Edge) bool { return e.Key == m.Key && (e.From == index || e.To == index) })
	})
	if len(some) == 0 {
		return mops
	}
	return some
}

// relevantWords returns the relevant operations as text, without repetitions.
func relevantWords(o history.Operation, edges []checker.Edge) []string {
	return slices.Compact(mopWords(relevant(mopsOf(o), o.Index, edges), o.Type == history.OK))
}

// Dimensions of the drawing of a cycle, in CSS pixels.
const (
	cycleTop   = 30 // space for the arrows' labels
	cycleLine  = 19
	cyclePad   = 12
	cycleGap   = 150 // between two transactions
	cycleLeast = 150 // width of a transaction
)

// cycle is the drawing of a cycle of transactions. In a cycle, each transaction must come before
// the next one, and the last before the first, which is impossible.
type cycle struct {
	Title         string
	Width, Height string
	Boxes         []cycleBox
	Arrows        []cycleArrow
}

type cycleBox struct {
	X, Y, W, H string
	Name, Who  string
	NameY      string
	TextX      string
	Lines      []cycleText
}

type cycleText struct{ Y, Text string }

type cycleArrow struct {
	Path, X, Y string
	Label      string
	Title      string
	Back       bool // the arrow that closes the cycle
}

// edgeWords explains why a transaction must come before the next one: "overwritten by T2".
func edgeWords(kind, next string) string {
	switch kind {
	case "ww":
		return "overwritten by " + next
	case "wr":
		return "read by " + next
	case "rw":
		return "did not see " + next + "'s write"
	case "process":
		return "same client as " + next
	case "realtime":
		return "ended before " + next
	}
	return "before " + next
}

// drawCycle returns the drawing of an anomaly's cycle, or nil if it has none.
func (w *witness) drawCycle() *cycle {
	edges := w.anomaly.Edges
	if len(edges) == 0 {
		return nil
	}
	c := &cycle{Title: "Cycle of " + phrase.Plural(len(edges), "transaction")}
	x, height := 1.0, 0.0
	var left, right []float64 // of the boxes
	for i, e := range edges {
		s := slices.IndexFunc(w.spans, func(s span) bool { return s.Index == e.From })
		if s < 0 || e.From != edges[(i+len(edges)-1)%len(edges)].To {
			return nil // the history lacks a transaction, or the edges form no cycle
		}
		o := w.spans[s].Operation
		lines := relevantWords(o, edges)
		b := cycleBox{X: px(x), Y: px(cycleTop), TextX: px(x + cyclePad), Name: fmt.Sprintf("T%d", i+1), Who: w.who.Name(o.Process) + at(o.At()), NameY: px(cycleTop + 20)}
		width := drawChar * float64(utf8.RuneCountInString(b.Name+"  "+b.Who))
		for j, text := range lines {
			b.Lines = append(b.Lines, cycleText{px(cycleTop + 20 + cycleLine*float64(j+1)), text})
			width = max(width, drawChar*float64(utf8.RuneCountInString(text)))
		}
		width = max(cycleLeast, width+2*cyclePad)
		b.W = px(width)
		height = max(height, 20+cycleLine*float64(len(lines))+cyclePad)
		c.Boxes = append(c.Boxes, b)
		left, right = append(left, x), append(right, x+width)
		x += width + cycleGap
	}
	for i, e := range edges {
		a := cycleArrow{Label: edgeWords(e.Kind, fmt.Sprintf("T%d", (i+1)%len(edges)+1)), Title: e.Explain}
		if i < len(edges)-1 {
			y := cycleTop + 14.0
			a.Path = fmt.Sprintf("M%s %sH%s", px(right[i]+4), px(y), px(left[i+1]-5))
			a.X, a.Y = px((right[i]+left[i+1])/2), px(y-8)
		} else {
			from, to, y := (left[i]+right[i])/2, (left[0]+right[0])/2, cycleTop+height+26
			a.Path = fmt.Sprintf("M%s %sV%sH%sV%s", px(from), px(cycleTop+height+2), px(y), px(to), px(cycleTop+height+5))
			a.X, a.Y, a.Back = px((from+to)/2), px(y-7), true
		}
		c.Arrows = append(c.Arrows, a)
	}
	for i := range c.Boxes {
		c.Boxes[i].H = px(height)
	}
	c.Width, c.Height = px(x-cycleGap+2), px(cycleTop+height+34)
	return c
}

// detail decodes the details of the named checker into the type that it wrote them with. It returns
// the zero value if the checker did not run.
func detail[T any](r rundir.Results, name string) (d T) {
	if i := slices.IndexFunc(r.Checks, func(c rundir.Check) bool { return c.Checker == name }); i >= 0 {
		_ = json.Unmarshal(r.Checks[i].Detail, &d) // a report shows what it can read
	}
	return d
}

// promisedLevel returns the isolation level that the run was checked against, or "".
func promisedLevel(r rundir.Results) string {
	return cmp.Or(detail[txn.Results](r, "txn").Expected, detail[banks.Results](r, "bank").Expected)
}

// requiredLevel returns a sentence with the isolation level that the test required, if the user has
// chosen one.
func requiredLevel(r rundir.Results) string {
	level := r.Options["level"]
	if level == "" || level == "promised" || r.Consistency != nil {
		return ""
	}
	s := "The test required " + level + " (option level)"
	if own := r.Options["isolation"]; own != "" && own != level {
		s += ", but the transactions ran with isolation=" + own
	}
	return s + ". The system may promise a weaker isolation level."
}

// violatedLevels returns a sentence for a valid run: "The system promises read-committed, and the
// run satisfies it." If the run violated a stronger level, the sentence explains this too.
func violatedLevels(r rundir.Results) string {
	promised := promisedLevel(r)
	switch {
	case promised == "":
		return ""
	case len(r.Ladder) == 0:
		return fmt.Sprintf("The system promises %s. This workload checks only the totals.", promised)
	}
	for _, name := range slices.Backward(rungs(r.Ladder)) {
		if r.Ladder[name] == checker.Invalid {
			why := rungAnomalies(r)[name]
			return fmt.Sprintf("The system promises %s, and the run satisfies it. The run violates %s, which the system does not promise: there was a %s. %s", promised, name, anomaly.Of(why.Name).One, upper(why.Explain))
		}
	}
	return fmt.Sprintf("The system promises %s, and the run satisfies it.", promised)
}
