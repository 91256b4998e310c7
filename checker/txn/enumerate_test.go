package txn

import (
	"bytes"
	"slices"
)

// event is a micro-operation in an exhaustive test: on key x or y it appends an element, or returns
// the first elements of the key's final list.
type event struct {
	read  bool
	key   byte
	count int
}

// element identifies an element of a list by the event that appended it: a transaction and the
// position of the event in it.
type element struct{ txn, at byte }

// shapes returns the sequences of at most n events, without results, in the order of their texts.
func shapes(n int) [][]event {
	all := [][]event{nil}
	for from := 0; n > 0; n-- {
		to := len(all)
		for _, s := range all[from:to] {
			for _, e := range []event{{false, 0, 0}, {false, 1, 0}, {true, 0, 0}, {true, 1, 0}} {
				all = append(all, append(slices.Clone(s), e))
			}
		}
		from = to
	}
	text := func(events []event) []byte {
		return (&world{txns: [][]event{events}}).shape(nil, relabeling{order: []byte{0}})
	}
	slices.SortFunc(all, func(a, b []event) int { return bytes.Compare(text(a), text(b)) })
	return all[1:]
}

// orders returns all permutations of the numbers 0 to n-1, the ascending one first.
func orders(n int) [][]byte {
	if n == 0 {
		return [][]byte{nil}
	}
	var all [][]byte
	for _, o := range orders(n - 1) {
		for i := range n {
			all = append(all, slices.Insert(slices.Clone(o), n-1-i, byte(n-1)))
		}
	}
	return all
}

// world is a history without times and outcomes.
type world struct {
	txns  [][]event
	final [2][]element
}

// relabeling takes the transactions of a world in another order, and may swap the keys.
type relabeling struct {
	order []byte
	swap  byte
}

// shape describes the transactions without the results of reads.
func (w *world) shape(into []byte, r relabeling) []byte {
	into = into[:0]
	for _, t := range r.order {
		for _, e := range w.txns[t] {
			c := 1 + (e.key ^ r.swap)
			if e.read {
				c += 2
			}
			into = append(into, c)
		}
		into = append(into, 0)
	}
	return into
}

// results describes the results of reads.
func (w *world) results(into []byte, r relabeling) []byte {
	var place [8]byte
	for i, t := range r.order {
		place[t] = byte(i)
	}
	into = into[:0]
	for _, t := range r.order {
		for _, e := range w.txns[t] {
			if e.read {
				for _, x := range w.final[e.key][:e.count] {
					into = append(into, 1+8*place[x.txn]+x.at)
				}
				into = append(into, 0)
			}
		}
	}
	return into
}

// symmetries returns the relabelings that keep the shape. It returns false if one leads to a smaller
// shape, so that another world represents this one.
func (w *world) symmetries() (same []relabeling, first bool) {
	perms := orders(len(w.txns))
	own := w.shape(nil, relabeling{order: perms[0]})
	var other []byte
	for i, p := range perms {
		for swap := range byte(2) {
			r := relabeling{p, swap}
			other = w.shape(other, r)
			switch c := bytes.Compare(other, own); {
			case c < 0:
				return nil, false
			case c == 0 && (i > 0 || swap > 0):
				same = append(same, r)
			}
		}
	}
	return same, true
}

// enumerate calls f for all histories in which the first transaction has the shape all[first], and
// the others have the same or a later shape. Of the histories that differ only in the order of
// transactions or the names of keys, it visits one.
func enumerate(all [][]event, first, txns int, f func(*world)) {
	w := &world{txns: make([][]event, txns)}
	var same []relabeling
	var own, other []byte
	original := relabeling{order: orders(txns)[0]}
	emit := func() {
		if len(same) > 0 {
			own = w.results(own, original)
		}
		for _, r := range same {
			if other = w.results(other, r); bytes.Compare(other, own) < 0 {
				return
			}
		}
		f(w)
	}
	var least [2]int // the order of later elements does not matter if nobody read them, so it must be ascending
	var reads func(t, e int, shown [2]int)
	reads = func(t, e int, shown [2]int) {
		switch {
		case t == txns:
			if shown[0] >= least[0] && shown[1] >= least[1] {
				emit()
			}
		case e == len(w.txns[t]):
			reads(t+1, 0, shown)
		case !w.txns[t][e].read:
			reads(t, e+1, shown)
		default:
			k := w.txns[t][e].key
			for n := range len(w.final[k]) + 1 {
				w.txns[t][e].count = n
				more := shown
				more[k] = max(more[k], n)
				reads(t, e+1, more)
			}
			w.txns[t][e].count = 0
		}
	}
	var choose func(t, from int)
	choose = func(t, from int) {
		if t < txns {
			for i := from; i < len(all) && (t > 0 || i == first); i++ {
				w.txns[t] = slices.Clone(all[i])
				choose(t+1, i)
			}
			return
		}
		var represents bool
		if same, represents = w.symmetries(); !represents {
			return
		}
		var wrote [2][]element
		for i, t := range w.txns {
			for j, e := range t {
				if !e.read {
					wrote[e.key] = append(wrote[e.key], element{byte(i), byte(j)})
				}
			}
		}
		ys := orders(len(wrote[1]))
		for _, x := range orders(len(wrote[0])) {
			w.final[0], least[0] = arrange(wrote[0], x)
			for _, y := range ys {
				w.final[1], least[1] = arrange(wrote[1], y)
				reads(0, 0, [2]int{})
			}
		}
	}
	choose(0, first)
}

// arrange permutes elements. It also returns the index where the permutation's ascending suffix
// starts.
func arrange(all []element, order []byte) (list []element, least int) {
	for n, i := range order {
		list = append(list, all[i])
		if n > 0 && i < order[n-1] {
			least = n
		}
	}
	return list, least
}
