package guess

import (
	"bytes"
	"fmt"
	"regexp"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// Grouping watches related numbers for a point that may separate thousands. In 800, 950 and 1.050, the
// last number may be the highest or the lowest. The zero value has seen no number.
type Grouping struct {
	settled bool   // some number shows that a point begins a fraction
	unit    string // what follows each number, such as "ms"
	started bool

	highestWhole int64
	wholes       [thousand]bool // the whole numbers that occur without a point
	round        [thousand]bool // those that occur with ".000"
	lowest       int64          // of the numbers with a point, if it separates thousands; 0 if there is none
	// plausible is set if a number with a point is text, or ends with 0. JSON and EDN have no separators,
	// but a program that writes 800 for a float does not write 1.050.
	plausible bool
	last      int64 // in thousandths, if a point begins a fraction
	falls     bool
	ambiguous error // describes the first number with a point
}

const (
	thousand = 1000
	// nearThousand is the size from which whole numbers suggest that the numbers with a point follow them.
	nearThousand = 100
)

// WatchNumber shows g the number of a role in the current record, if there is one.
func (f *Fields) WatchNumber(g *Grouping, t *syntax.Tape, r Role) {
	if !g.settled && f.At[r] != 0 {
		f.watchNumber(g, t, f.Placed(r), r != RoleReturn)
	}
}

// WatchValues shows g the values, versions and tokens of the current record.
func (f *Fields) WatchValues(g *Grouping, t *syntax.Tape) {
	if g.settled {
		return
	}
	for _, r := range [...]Role{RoleValue, RoleInput, RoleOutput, RoleExpected, RoleNew, RoleObserved, RoleVersion} {
		if !t.IsText(f.At[r]) {
			f.WatchNumber(g, t, r)
		}
	}
	for _, c := range f.Extra {
		if c.Signal == Token && !t.IsText(c.Node) {
			f.watchNumber(g, t, Placed{c, c.Node}, false)
		}
	}
}

// watchNumber adds a number to g. inOrder says that such numbers usually rise from line to line.
func (f *Fields) watchNumber(g *Grouping, t *syntax.Tape, p Placed, inOrder bool) {
	node := t.Nodes[p.At]
	n := writtenNumber{whole: node.N}
	switch {
	case node.Kind == syntax.Int:
	case node.Kind != syntax.Number && node.Kind != syntax.String || Never(t.Text(p.At)):
		return
	default:
		n = splitNumber(t.Text(p.At))
	}
	// A number from a million on would have two separators.
	if n.whole < 0 || n.whole >= thousand*thousand || g.started && string(n.unit) != g.unit {
		g.settled = true
		return
	}
	if !g.started {
		g.started, g.unit = true, string(n.unit)
	}
	digits := n.whole*thousand + n.group
	if inOrder {
		g.falls = g.falls || digits < g.last
		g.last = digits
	}
	if !n.point {
		g.highestWhole = max(g.highestWhole, n.whole)
		if n.whole < thousand {
			g.wholes[n.whole] = true
		}
		return
	}
	g.round[n.whole] = g.round[n.whole] || n.group == 0
	g.plausible = g.plausible || f.Syntax == syntax.CSV || node.Kind == syntax.String || n.group%10 == 0
	if g.lowest == 0 {
		g.lowest = digits
		g.ambiguous = f.Here(fmt.Errorf("%s in %q may mean %d, since other numbers there have no fraction; "+
			"if so, remove the thousands separators; if it has a fraction, give all numbers one, as in 800.0",
			t.Text(p.At), p.Column.Name, digits))
	}
	g.lowest = min(g.lowest, digits)
}

// writtenNumber is a whole number, or one like 1.050. whole is negative for any other text.
type writtenNumber struct {
	whole, group int64
	point        bool
	unit         []byte
}

func splitNumber(text []byte) writtenNumber {
	const groupSize, longest = 3, 6
	digits := bytes.TrimRight(text, " nuµms")
	before, after, point := bytes.Cut(bytes.TrimSpace(digits), []byte("."))
	n := writtenNumber{point: point, unit: bytes.TrimSpace(text[len(digits):])}
	if len(before) > longest || point && (len(before) > groupSize || len(after) != groupSize) {
		return writtenNumber{whole: -1}
	}
	n.whole, n.group = digitsOf(before), digitsOf(after)
	if n.group < 0 || point && n.whole == 0 {
		n.whole = -1
	}
	return n
}

// digitsOf returns the value of a few digits, or -1 if the text has anything else.
func digitsOf(text []byte) (n int64) {
	for _, c := range text {
		if c-'0' > 9 {
			return -1
		}
		n = 10*n + int64(c-'0')
	}
	return n
}

// Reorders returns an error if the order of the numbers depends on what their points mean.
func (g *Grouping) Reorders() error {
	if g.settled || !g.plausible || g.highestWhole >= g.lowest || g.highestWhole*thousand < g.lowest {
		return nil
	}
	return g.ambiguous
}

// CheckTimes is like Reorders, but accepts small times that rise from line to line if they have fractions.
func (g *Grouping) CheckTimes() error {
	if !g.falls && g.highestWhole < nearThousand {
		return nil
	}
	return g.Reorders()
}

// CheckValues is like Reorders for values. Only one like 1.000 matters, because it would be read as 1. If
// the file has that whole number too, both are taken as spellings of one value.
func (g *Grouping) CheckValues() error {
	for n, round := range g.round {
		if round && !g.wholes[n] && g.highestWhole >= nearThousand {
			return g.Reorders()
		}
	}
	return nil
}

var (
	// spacedNumber has separators that cannot begin a fraction, as in 1 050, 1'050 or 1_050.
	spacedNumber = regexp.MustCompile(`^\d{1,3}([ '’_\x{a0}\x{2009}\x{202f}]\d{3})+([.,]\d+)?$`)
	// separatedNumber has points or commas between groups of digits, as in 1,050 or 1.050.000.
	separatedNumber = regexp.MustCompile(`^\d{1,3}([.,]\d{2,3})*[.,]\d{3}([.,]\d+)?( ?[nuµm]?s)?$`)
)

// Ungrouped returns a number like 1 050 without its separators, or nil for any other text.
func Ungrouped(text []byte) []byte {
	if !spacedNumber.Match(text) {
		return nil
	}
	return bytes.Map(func(r rune) rune {
		if r == '.' || r == ',' || r >= '0' && r <= '9' {
			return r
		}
		return -1
	}, text)
}

// UnreadableTime returns the error for the time of a role.
func (f *Fields) UnreadableTime(t *syntax.Tape, r Role) error {
	at, name := f.At[r], f.From[r].Name
	if t.IsText(at) && separatedNumber.Match(t.Text(at)) {
		return fmt.Errorf("the time %s in %q may have thousands separators; "+
			"write the times without them, and with a point before a fraction", f.Describe(at), name)
	}
	return fmt.Errorf("the time %s is neither a number nor a date like 2006-01-02T15:04:05.999Z, "+
		"or does not fit the other times in %q; in a spreadsheet, format the column as yyyy-mm-dd hh:mm:ss.000", f.Describe(at), name)
}
