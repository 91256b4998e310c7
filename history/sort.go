package history

import (
	"cmp"
	"fmt"
	"slices"
)

// stamped is an event with its time.
type stamped struct {
	at          int64
	index, code int32
}

// sortByTime sorts the events, and the operations by their invocations.
func (l *loader) sortByTime(codes []int32, tiesInFileOrder bool) error {
	h, o := l.h, &l.h.origin
	if l.cut != nil {
		return fmt.Errorf("%w; the lines are not in the order of time, so earlier events may be missing too", l.cut)
	}
	events, faults := make([]stamped, len(codes)), int32(0)
	for index, code := range codes {
		e := stamped{index: int32(index), code: code} //nolint:gosec // fewer than 2^31 events
		if code == 0 {
			e.at = int64(h.Faults[faults].Time)
			faults++
		} else {
			_, at := h.event(code)
			e.at = *at
		}
		events[index] = e
	}
	sortEvents(events, func(a, b stamped) int {
		if !l.whole {
			return cmp.Compare(a.index, b.index)
		}
		// Records of whole operations may come in any order, also those of one process.
		x, y := h.interval(a), h.interval(b)
		return cmp.Or(cmp.Compare(x[0], y[0]), cmp.Compare(x[1], y[1]), cmp.Compare(a.index, b.index))
	})
	from := make([]int32, 0, h.Len()) // per operation: its old number
	oldFaults := slices.Clone(h.Faults)
	h.Faults = h.Faults[:0]
	for index, e := range events {
		switch codes[index] = e.index; {
		case e.code > 0:
			h.invIdx[e.code-1], from = int32(index), append(from, e.code-1) //nolint:gosec // fewer than 2^31 events
		case e.code < 0:
			h.retIdx[-e.code-1] = int32(index) //nolint:gosec // fewer than 2^31 events
		default:
			n, _ := slices.BinarySearchFunc(oldFaults, int(e.index), func(f Event, index int) int { return f.Index - index })
			h.Faults = append(h.Faults, oldFaults[n])
			h.Faults[len(h.Faults)-1].Index = index
		}
	}
	o.inLine = permuted(o.inLine, codes)
	if o.file = permuted(o.file, codes); o.lines != nil {
		o.lines = permuted(o.lines, codes)
	} else {
		for i := range codes {
			codes[i]++
		}
		o.lines = codes
	}
	if !slices.IsSorted(from) {
		h.permute(from)
		l.values.staleKeys, l.values.staleKinds = true, true
	}
	l.separateOverlaps()
	l.breakTies(h.eventCodes(), tiesInFileOrder)
	return nil
}

func (h *History) interval(e stamped) [2]int64 {
	if e.code == 0 {
		return [2]int64{e.at, e.at}
	}
	i, _ := h.event(e.code)
	return [2]int64{h.invoke[i], h.done[i]}
}

// sortEvents sorts by time, and then by tie. Most files are nearly sorted, where insertion is fastest.
func sortEvents(events []stamped, tie func(a, b stamped) int) {
	moves := 0
	for i := 1; i < len(events); i++ {
		e, j := events[i], i
		for ; j > 0 && (events[j-1].at > e.at || events[j-1].at == e.at && tie(events[j-1], e) > 0); j-- {
			events[j] = events[j-1]
		}
		if events[j], moves = e, moves+i-j; moves > 64*i+1<<16 {
			slices.SortFunc(events, func(a, b stamped) int {
				if a.at != b.at {
					return cmp.Compare(a.at, b.at)
				}
				return tie(a, b)
			})
			return
		}
	}
}

// permuted returns the column whose entry i is column[from[i]], or nil for nil.
func permuted[T any](column []T, from []int32) []T {
	if column == nil {
		return nil
	}
	out := make([]T, len(from))
	for i, old := range from {
		out[i] = column[old]
	}
	return out
}

// permute makes operation from[i] operation i.
func (h *History) permute(from []int32) {
	// Columns of one type take turns with one spare, which leaves little garbage.
	permuteAll(from, &h.invoke, &h.done, &h.version)
	permuteAll(from, &h.in, &h.out, &h.observed)
	permuteAll(from, &h.process, &h.key, &h.invIdx, &h.retIdx, &h.errors, &h.form)
	permuteAll(from, &h.node, &h.server)
	h.kind, h.typ = permuted(h.kind, from), permuted(h.typ, from)
	if len(h.origin.marks)+len(h.origin.extras) > 0 {
		to := make([]int32, len(from))
		for i, old := range from {
			to[old] = int32(i) //nolint:gosec // fewer than 2^31 events
		}
		for _, x := range h.origin.extras {
			x.Ops = permuted(to, x.Ops)
		}
		for name, marked := range h.origin.marks {
			h.origin.marks[name] = permuted(to, marked)
			slices.Sort(h.origin.marks[name])
		}
	}
	c := &h.txns
	if c.From == nil {
		return
	}
	c.begin(h.Len())
	rows, starts := make([]int32, 0, len(c.Kind)), make([]int32, 1, len(c.From))
	for i, old := range from {
		for row := c.From[old]; row < c.From[old+1]; row++ {
			rows = append(rows, row)
		}
		starts = append(starts, int32(len(rows))) //nolint:gosec // as many as before
		for _, v := range []*Value{&h.in[i], &h.out[i]} {
			if _, done, ok := v.txn(); ok {
				*v = txnValue(i, done)
			}
		}
	}
	c.From, c.Kind, c.Value = starts, permuted(c.Kind, rows), permuted(c.Value, rows)
	permuteAll(rows, &c.Key, &c.List, &c.Length)
}

func permuteAll[T any](from []int32, columns ...*[]T) {
	spare := make([]T, len(from))
	for _, column := range columns {
		if *column == nil {
			continue
		}
		for i, old := range from {
			spare[i] = (*column)[old]
		}
		*column, spare = spare, *column
	}
}
