package synth

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/history"
)

// Limits of transactions.
const (
	maxMops   = 4   // micro-operations of a transaction
	maxLength = 256 // maximum length of a list; after that, a new list replaces it
)

// list is a list to which transactions append.
type list struct {
	name     string
	next     int64 // the next element
	open     int   // number of appends in progress
	elements []any
}

// txns is the state of the "append" model.
type txns struct {
	lists    []*list // the lists in use
	full     []*list // lists that were replaced, but not read since then
	made     int
	latest   []mop // the transaction that committed last
	latestAt int64
}

// mop is a micro-operation on a list: an append of element, or a read if element is 0.
type mop struct {
	*list

	element int64
}

// transaction chooses the next transaction of w. It uses the first list twice as often as the
// second one, and so on. A full list is replaced by a new one. When all appends to the full list
// have returned, some transaction reads it once more.
func (s *sim) transaction(w *worker) any {
	if s.lists == nil {
		for range s.o.Keys {
			s.lists = append(s.lists, s.newList())
		}
	}
	w.mops = nil
	ended := func(l *list) bool { return l.open == 0 }
	if left := s.o.Ops - s.started; left < s.o.Processes {
		for _, l := range s.lists {
			w.mops = append(w.mops, mop{l, 0})
		}
	} else if i := slices.IndexFunc(s.full, ended); i >= 0 {
		w.mops = append(w.mops, mop{s.full[i], 0})
		s.full = slices.Delete(s.full, i, i+1)
	}
	for n := 1 + s.r.IntN(maxMops); len(w.mops) < n; {
		k := 0
		for k < len(s.lists)-1 && s.r.IntN(2) == 0 {
			k++
		}
		l := s.lists[k]
		if s.r.IntN(2) == 0 {
			w.mops = append(w.mops, mop{l, 0})
			continue
		}
		l.next++
		l.open++
		w.mops = append(w.mops, mop{l, l.next})
		if l.next == maxLength {
			s.full = append(s.full, l)
			s.lists[k] = s.newList()
		}
	}
	return w.value(func(*list, int) any { return nil })
}

func (s *sim) newList() *list {
	s.made++
	return &list{name: fmt.Sprintf("k%d", s.made)}
}

// value returns the micro-operations of w as a value for the history. For each read, it gets the
// result from the callback. own is the number of elements that the transaction itself appended to
// the list before this read.
func (w *worker) value(read func(l *list, own int) any) any {
	all := make([]any, len(w.mops))
	for i, m := range w.mops {
		if m.element > 0 {
			all[i] = []any{history.MopAppend, m.name, m.element}
			continue
		}
		own := 0
		for _, before := range w.mops[:i] {
			if before.list == m.list && before.element > 0 {
				own++
			}
		}
		all[i] = []any{history.MopRead, m.name, read(m.list, own)}
	}
	return all
}

func (w *worker) appends(l *list) int {
	n := 0
	for _, m := range w.mops {
		if m.list == l && m.element > 0 {
			n++
		}
	}
	return n
}

// commit applies all micro-operations of w's transaction in one atomic step.
func (s *sim) commit(w *worker) {
	missed := s.miss(w)
	for _, m := range w.mops {
		if m.element > 0 {
			m.elements = append(m.elements, m.element)
		}
	}
	w.op.Value = w.value(func(l *list, own int) any {
		n := len(l.elements) - w.appends(l) + own
		if missed != nil && own == 0 {
			n -= missed(l)
		}
		if n == 0 {
			return nil
		}
		return l.elements[:n:n]
	})
	s.latest, s.latestAt = slices.Clone(w.mops), s.now
	if s.due("G1a") && w.op.Type == history.OK && slices.ContainsFunc(w.mops, func(m mop) bool { return m.element > 0 }) {
		w.op.Type, s.planted = history.Fail, true
	}
}

// miss tries to plant an anomaly by hiding the last committed transaction's appends from w's reads.
// It returns a function giving the number of hidden elements per list, or nil if nothing was
// planted.
func (s *sim) miss(w *worker) func(*list) int {
	if s.latestAt < w.inv || w.op.Type != history.OK || s.planted || !s.due(s.o.Anomaly) {
		return nil
	}
	latest := worker{mops: s.latest}
	updated := func(by *worker, l *list) bool { // reads l first, and then appends to it
		i := slices.IndexFunc(by.mops, func(m mop) bool { return m.list == l })
		return by.mops[i].element == 0 && by.appends(l) > 0
	}
	var saw, missed, overwrote, both bool // what w does with the lists that the latest transaction used
	for i, m := range w.mops {
		first := slices.IndexFunc(w.mops, func(x mop) bool { return x.list == m.list }) == i
		used := slices.ContainsFunc(latest.mops, func(x mop) bool { return x.list == m.list })
		if !first || !used {
			continue
		}
		theirs := latest.appends(m.list) > 0
		both = both || theirs && updated(w, m.list) && updated(&latest, m.list)
		overwrote = overwrote || theirs && w.appends(m.list) > 0
		missed = missed || theirs && m.element == 0
		saw = saw || !theirs && w.appends(m.list) > 0
	}
	if s.o.Anomaly == "lost-update" && both || s.o.Anomaly == "G2-item" && missed && saw && !overwrote {
		s.planted = true
		return latest.appends
	}
	return nil
}
