package txn

import (
	"fmt"

	"github.com/faultline-dev/faultline/history"
)

// scan finds the anomalies that need no cycle search. It checks each transaction for internal
// consistency, and against the transactions whose writes it read or overwrote.
type scan struct {
	*table

	mine     []int32            // per key: the current transaction's first read of another transaction's write
	saw      []int32            // per key: the state seen by that read, excluding the transaction's own appends
	updated  []int32            // per state: 1 + the transaction that read it and then wrote the key
	next     []int32            // per state: the next write of the same transaction to the key, or 0
	last     map[[2]int32]int32 // per transaction and key: the last write; only for long transactions
	compared []int32            // per transaction: 1 + the last transaction with which it was compared
	late     lates
	steps    int // steps since the last check of the time limit
}

// manyMops is the number of micro-operations after which scan checks the time limit again.
const manyMops = 1 << 16

// scan returns the orderings that follow from atomic reads. It passes their number to stop.
func (t *table) scan(stop func(late int) error) ([]late, error) {
	s := &scan{
		table: t, mine: make([]int32, len(t.x.Keys)), saw: make([]int32, len(t.x.Keys)),
		updated: make([]int32, len(t.order)), next: make([]int32, len(t.order)),
		compared: make([]int32, len(t.live)),
	}
	for k := range s.mine {
		s.mine[k] = none
	}
	s.writes()
	for i := range int32(len(t.live)) {
		if s.steps++; !t.live[i] {
			continue
		}
		for m := t.x.From[i]; m < t.x.From[i+1]; m++ {
			if t.x.Kind[m] == history.KindRead {
				s.read(i, m)
			} else {
				s.write(i, m)
			}
		}
		for m := t.x.From[i]; m < t.x.From[i+1]; m++ {
			if t.at[m] != none && t.x.Kind[m] == history.KindRead {
				s.source(i, m)
			}
			if s.steps > manyMops {
				s.steps = 0
				if err := stop(len(s.late.all)); err != nil {
					return nil, err
				}
			}
		}
	}
	return s.late.all, nil
}

// read compares read m with the transaction's previous reads and writes to the same key.
func (s *scan) read(i, m int32) {
	at, k := s.at[m], s.x.Key[m]
	if at == none {
		return
	}
	if saw := s.withoutOwn(i, m); saw != none && s.mine[k] < s.x.From[i] {
		s.mine[k], s.saw[k] = m, saw
	}
	p := s.prev[m]
	if p == none || s.at[p] == none {
		return
	}
	contradicts := s.at[p] != at
	for ; !contradicts && s.x.Kind[p] == history.KindAppend; p = s.prev[p] {
		q := s.prev[p]
		if q == none || s.at[q] == none {
			break
		}
		contradicts = s.at[q] != s.at[p]-1
	}
	if !contradicts {
		return
	}
	if a := s.found.add(Internal, k, i); a != nil {
		a.Explain = fmt.Sprintf("%s read %s from %s, although it had %s before.", s.call(i), s.content(m), a.Key, s.did(p))
	}
}

// shownBy returns the transaction whose read shows the order of list k, or none.
func (t *table) shownBy(k int32) int32 {
	if t.top[k] == none {
		return none
	}
	return t.op[t.top[k]]
}

// pred returns the state that write m replaced, or none if it is unknown.
func (t *table) pred(m int32) int32 {
	s := t.at[m]
	if s <= 0 || t.step[s] != tree {
		return s - 1
	}
	if p := t.prev[m]; p != none {
		return t.at[p]
	}
	return none
}

// write compares write m with the transaction's previous operations on the same key. It also checks
// whether another transaction updated the same state.
func (s *scan) write(i, m int32) {
	at, k := s.at[m], s.x.Key[m]
	p := s.prev[m]
	if p != none && s.x.Kind[p] == history.KindRead && s.at[p] != none && s.order[s.at[p]] != i {
		switch other := s.updated[s.at[p]] - 1; {
		case other == none:
			s.updated[s.at[p]] = i + 1
		case other != i:
			if a := s.found.add(LostUpdate, k, other, i); a != nil {
				a.Explain = fmt.Sprintf("%s and %s both read %s from %s and then wrote it. One of them did not see the other's write.",
					s.call(other), s.call(i), s.content(p), a.Key)
			}
		}
	}
	follows := !s.regs[k] || s.step[at] == sure || s.step[at] == tree
	if f := s.pred(m); follows && f != none && s.order[f] != none && !s.live[s.order[f]] {
		if a := s.found.add(DirtyUpdate, k, s.order[f], i, s.shownBy(k)); a != nil {
			a.Explain = fmt.Sprintf("%s %s to %s right after a write of %s. That transaction was aborted.",
				s.call(i), s.put(m), a.Key, s.name(s.order[f]))
		}
	}
	for ; p != none; p = s.prev[p] {
		if s.x.Kind[p] != history.KindRead {
			if s.x.Kind[p] == history.KindAppend && s.at[p] > at {
				if a := s.found.add(IncompatibleOrder, k, i, s.shownBy(k)); a != nil {
					a.Explain = fmt.Sprintf("%s appended %s to %s before %s, but reads show them in the other order.",
						s.call(i), s.text(s.x.Value[p]), a.Key, s.text(s.x.Value[m]))
				}
			}
			break
		}
		if s.at[p] >= at && s.x.Kind[m] == history.KindAppend {
			s.future(p, m)
		}
	}
}

// withoutOwn returns the state that read m observed, excluding transaction i's own trailing
// appends. For a register, it returns none if i itself wrote the value.
func (t *table) withoutOwn(i, m int32) int32 {
	s := t.at[m]
	if t.order[s] == i && t.regs[t.x.Key[m]] {
		return none
	}
	for t.order[s] == i {
		s--
	}
	return s
}

// A transaction counts as long if it has more micro-operations than this.
const long = 64

func (t *table) size(i int32) int32 { return t.x.From[i+1] - t.x.From[i] }

// writes finds, for each write, the next write of the same transaction to the same key. For long
// transactions, it also stores the last write to each key.
func (s *scan) writes() {
	for m, i := range s.op {
		if !s.live[i] || s.x.Kind[m] == history.KindRead {
			continue
		}
		p := s.prev[m]
		for p != none && s.x.Kind[p] == history.KindRead {
			p = s.prev[p]
		}
		if p != none {
			s.next[s.at[p]] = int32(m)
		}
		if s.size(i) > long {
			if s.last == nil {
				s.last = map[[2]int32]int32{}
			}
			s.last[[2]int32{i, s.x.Key[m]}] = int32(m)
		}
	}
}

// source finds the transaction whose write was observed by read m. It checks that the reader,
// transaction i, saw that transaction's other writes too.
func (s *scan) source(i, m int32) {
	at := s.withoutOwn(i, m)
	if at == none {
		return
	}
	k, w := s.x.Key[m], s.order[at]
	if w == none || w == i || !s.live[w] {
		return
	}
	if next := s.next[at]; next != 0 {
		if a := s.found.add(G1b, k, w, i); a != nil {
			a.Explain = fmt.Sprintf("%s read %s from %s, without %s, which %s also wrote to it.",
				s.call(i), s.content(m), a.Key, s.text(s.x.Value[next]), s.name(w))
		}
	}
	if s.compared[w] != i+1 {
		s.compared[w] = i + 1
		s.compare(i, w, k)
	}
}

// compare checks that transaction i saw all writes of transaction w, given that it saw w's write to
// key k. It loops over the shorter of the two transactions.
func (s *scan) compare(i, w, k int32) {
	if size := s.size(i); s.size(w) > max(long, size) {
		s.steps += int(size)
		for m := s.x.From[i]; m < s.x.From[i+1]; m++ {
			if y := s.x.Key[m]; s.mine[y] == m {
				if j, ok := s.last[[2]int32{w, y}]; ok {
					s.fractured(i, j, k)
				}
			}
		}
		return
	}
	s.steps += int(s.size(w))
	begin, mine := s.x.From[i], s.mine
	for j, end := s.x.From[w], s.x.From[w+1]; j < end; j++ {
		// The rarest condition comes first, since the processor can predict it.
		if mine[s.x.Key[j]] >= begin && s.x.Kind[j] != history.KindRead && s.next[s.at[j]] == 0 {
			s.fractured(i, j, k)
		}
	}
}

// fractured checks for a fractured read: transaction i saw another transaction's write to key k,
// but missed its write j.
func (s *scan) fractured(i, j, k int32) {
	w, y := s.op[j], s.x.Key[j]
	switch saw := s.saw[y]; {
	case y == k, s.order[saw] == w:
	case s.fork[y] && s.regs[y] && s.order[saw] != none:
		s.late.add(late{w, s.order[saw], s.mine[y]})
	case saw < s.at[j]:
		if a := s.found.add(FracturedRead, y, w, i); a != nil {
			a.Explain = fmt.Sprintf("%s %s to %s. %s saw its write of %s, but read %s from %s.",
				s.call(w), s.put(j), a.Key, s.call(i), s.x.Keys[k], s.content(s.mine[y]), a.Key)
		}
	}
}
