package history

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/history/internal/guess"
	"github.com/faultline-dev/faultline/history/internal/syntax"
	"github.com/faultline-dev/faultline/history/places"
)

// maxNotes limits the notes of a history. Each of many joined files may have some.
const maxNotes = 32

func (l *loader) note(format string, args ...any) {
	o := &l.h.origin
	switch {
	case len(o.notes) < maxNotes || len(o.notes) < 2*maxNotes && l.finishing:
		o.notes = append(o.notes, fmt.Sprintf(format, args...))
	case !strings.HasPrefix(o.notes[len(o.notes)-1], "further"):
		o.notes = append(o.notes, "further notes on single files are omitted")
	}
}

// finish settles what only the whole history shows.
func (l *loader) finish() error {
	h := l.h
	l.finishing = true
	h.Ended, h.Cut = l.ended || l.format != guess.FormatOwn || l.joined, l.cut != nil
	switch {
	case h.events == 0 && !l.ended && l.offset == 0 && l.format == guess.FormatOwn:
		return &Error{l.name, 1, errors.New("the file is empty; expected a history with one event per line")}
	case h.events == 0 && !l.ended:
		return &Error{l.name, 1, errors.New("the file contains no operations")}
	case l.cut != nil && (l.joined || l.whole || h.origin.uninvoked):
		return fmt.Errorf("%w; operations that others depend on may be missing", l.cut)
	case l.whole && !l.clients.returns:
		return h.ErrorAt(h.Index(0), errors.New("no operation has a return time; add the field \"return\", or write an invocation and a completion for each operation"))
	case l.fields.Latin && l.plain:
		return &Error{l.name, l.line, errors.New("a string in the file is not UTF-8")}
	}
	l.numberProcesses()
	for _, step := range []func() error{l.finishFields, l.finishIndexes, l.checkRounding, l.finishKeys} {
		if err := step(); err != nil {
			return err
		}
	}
	if !h.origin.uninvoked {
		l.finishTimes()
	}
	err := l.finishOrder()
	if !l.times.unused {
		err = cmp.Or(l.times.grouping.CheckTimes(), err)
	}
	if err != nil {
		return err
	}
	l.renumberAfterInfo()
	if l.values.staleKeys {
		h.keys = reintern(h.keys, h.key)
	}
	if l.values.staleKinds {
		h.fs = reintern(h.fs, h.kind)
	}
	l.noteTheRest()
	if l.Memory > 0 {
		if err := l.measure(); err != nil {
			return &Error{l.name, l.line, err}
		}
	}
	return nil
}

func (l *loader) noteTheRest() {
	o, s := &l.h.origin, &l.clients
	o.startsAtZero = l.fields.ReadsZero
	if o.uninvoked {
		l.note("the file has no invocations, so it does not show the order of the operations in real time")
	}
	if o.anonymous {
		l.note("the processes of the operations are unknown, so each operation has one of its own")
	}
	if len(l.renamed) > 0 {
		l.note("operations whose values are micro-operations are transactions: %s", guess.Enumerate(l.renamed))
	}
	if l.fields.Doubtful > 0 {
		l.note("operations that report an error but no outcome, and are taken as unknown (info): %d", l.fields.Doubtful)
	}
	if l.fields.Contested > 0 {
		l.note("operations that one field reports as failed, but whose outcome another leaves unknown (info): %d", l.fields.Contested)
	}
	if s.endless > 0 {
		l.note("operations without a return time, whose outcome is taken as unknown (info): %d", s.endless)
	}
	if l.fields.Latin {
		l.note("the strings are not UTF-8, and are read as Latin-1")
	}
}

// reintern returns the table of the names that a column uses, in the order of their first use.
func reintern[T int32 | uint8](old table, column []T) table {
	var t table
	ids := slices.Repeat([]int32{-1}, len(old.names))
	for i, id := range column {
		if ids[id] < 0 {
			ids[id] = t.of(old.names[id])
		}
		column[i] = T(ids[id])
	}
	return t
}

// indexes watches the field index, which shows whether events are missing.
type indexes struct {
	count, first, last, previous int64
	gap, back                    places.Place // the first records at which the index skips, or goes back
	before, after                int64        // the indexes around the gap
}

func (x *indexes) add(n int64, at places.Place) {
	switch {
	case x.count == 0:
		x.first, x.last = n, n
	case n > x.previous+1 && x.gap.Line == 0:
		x.gap, x.before, x.after = at, x.previous, n
	case n < x.previous && x.back.Line == 0:
		x.back = at
	}
	x.count, x.first, x.last, x.previous = x.count+1, min(x.first, n), max(x.last, n), n
}

func (l *loader) finishIndexes() error {
	x := &l.indexes
	if l.joined || x.count == 0 {
		return nil
	}
	switch gaps := x.gap.Line != 0 && x.last-x.first >= x.count; {
	case l.plain && gaps:
		return &Error{l.name, x.gap.Line, fmt.Errorf("expected index %d, found %d; events are numbered from 0 without gaps", x.before+1, x.after)}
	case l.plain && x.first > 1:
		return &Error{l.name, 1, fmt.Errorf("expected index 0, found %d, so the beginning of the history is missing", x.first)}
	case gaps && l.fields.Shape == guess.Pairs:
		l.note("the index skips a number in %v; the verdict assumes that no operation on the same keys is missing", x.gap)
	case x.back.Line != 0 && l.times.last == noTime:
		l.note("the index goes back in %v, and is ignored", x.back)
	}
	return nil
}

// freeNumber returns a process number that is not in use.
func (s *clients) freeNumber() int32 {
	if s.free == 0 {
		for n := range s.taken {
			if n < math.MaxInt32/4 {
				s.free = max(s.free, n+1)
			}
		}
	}
	for s.taken[s.free] {
		s.free++
	}
	s.free++
	return s.free - 1
}

// numberProcesses replaces the provisional numbers.
func (l *loader) numberProcesses() {
	s := &l.clients
	numbers := make([]int32, s.unnumbered)
	for i := range numbers {
		numbers[i] = s.freeNumber()
	}
	final := func(n int32) int32 {
		if n < int32(Nemesis) {
			return numbers[int32(Nemesis)-n-1]
		}
		return n
	}
	for i := 0; i < l.h.Len() && len(numbers) > 0; i++ {
		l.h.process[i] = final(l.h.process[i])
	}
	var shown []string
	for _, c := range s.renumbered {
		shown = append(shown, fmt.Sprintf("%.64s is %d", c.name, final(c.number)))
	}
	if len(shown) == maxRenumbered {
		shown[len(shown)-1] = "and so on"
	}
	if len(shown) > 0 {
		l.note("the processes are numbered: %s", strings.Join(shown, ", "))
	}
}

// separateOverlaps gives each operation a process of its own, if those of one process overlap. Users
// of Porcupine need not number their clients.
func (l *loader) separateOverlaps() {
	h := l.h
	var previous openOperations
	for i := 0; l.whole && i < h.Len(); i++ {
		before := previous.of(h.Process(i))
		if j := int(*before - 1); j >= 0 && h.typ[j] != Info && h.Ret(j) > h.Index(i) {
			l.note("process %d has two operations at once in %s, so the processes are ignored", h.Process(i), l.where(h.Index(i)))
			for i := range h.process {
				h.process[i] = int32(i) //nolint:gosec // fewer than 2^31 events
			}
			h.origin.anonymous = true
			return
		}
		*before = int32(i + 1) //nolint:gosec // fewer than 2^31 events
	}
}

// renumberAfterInfo gives a process that goes on after an unknown outcome a new number, as Jepsen
// does: that operation may still take effect after the later ones.
func (l *loader) renumberAfterInfo() {
	h, s := l.h, &l.clients
	if !s.resumed && !l.whole {
		return
	}
	var previous openOperations
	noted := false
	for i := range h.Len() {
		p := h.Process(i)
		before := previous.of(p)
		if j := *before - 1; j >= 0 && h.typ[j] != Info {
			h.process[i] = h.process[j]
		} else if j >= 0 {
			if h.process[i] = s.freeNumber(); !noted {
				l.note("a process that continues after an unknown outcome gets a new number: %d is %d from %s on", p, h.process[i], l.where(h.Index(i)))
			}
			noted = true
		}
		*before = int32(i + 1) //nolint:gosec // fewer than 2^31 events
	}
}

// finishFields reports misnamed values, and notes the fields that were renamed or ignored.
func (l *loader) finishFields() error {
	if err := cmp.Or(l.fields.MissingValues(), l.values.grouping.CheckValues()); err != nil {
		return err
	}
	l.fields.NoteUnusedNames()
	l.finishResults()
	l.fields.NoteColumns()
	return nil
}

// finishResults takes the result "ok" as an outcome, if no read has a value there and nobody wrote it.
func (l *loader) finishResults() {
	f, h := l.fields, l.h
	if f.OutputsAreValues || len(f.BareReads) == 0 {
		return
	}
	first := f.BareReads[0]
	word := h.out[first]
	if slices.ContainsFunc(h.in, func(v Value) bool { return v == word || v.IsPair() && h.pairs[v>>2][1] == word }) {
		return
	}
	l.note("the result %s is taken as a status; a read that has no value counts as \"not found\", as in %s",
		syntax.Spell(h.Go(word)), l.where(h.Index(int(first))))
	for _, i := range f.BareReads {
		h.out[i] = Nil
	}
}
