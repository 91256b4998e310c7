package linear

import (
	"cmp"
	"slices"
	"sort"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/history"
)

// writeCount returns how many of the operations in progress during the given period may have
// written v.
type writeCount func(v history.Value, from, until int64) int

// weaken relaxes a witness so that its violation cannot be an artifact of the operations it omits.
// Example: the witness contains a read of 7 and one write of 7, but the history has a second write
// of 7. Then the read proves nothing, because the second write may explain it. So weaken removes
// the read.
//
// In detail, the result of an operation counts only if the witness contains every write that can
// explain it. If not, a read is removed, and a compare-and-set becomes a plain write. Writes that
// were certainly replaced before the operation began cannot explain its result. The witness must
// contain at least one write of each value that was written, so that the report shows where the
// value came from.
//
// If no order explains the remaining operations, no order explains the whole history. Proof: take a
// legal order of the whole history and remove the same operations. Each remaining result is
// explained by the last write before it. That write is in the witness, so the shorter order is
// legal too.
func (p *problem) weaken(all writeCount) {
	if all == nil {
		return
	}
	own := p.writes()
	replaced := p.replacing()
	bound := func(e entry) bool {
		_, saw, _, _ := reads.Decode(p.v.h, int(e.id))
		id := reads.Identity(p.v.h, saw)
		if id != uint64(history.Nil) && own(saw, 0, e.ret) == 0 && all(saw, 0, e.ret) > 0 {
			return false
		}
		from := replaced(id, e.inv)
		return own(saw, from, e.ret) == all(saw, from, e.ret)
	}
	must := make([]entry, 0, len(p.must))
	for _, e := range p.must {
		switch {
		case e.op.Code == model.CodeNot || e.op.Code == model.CodeRead && !bound(e):
			continue
		case e.op.Code == model.CodeCAS && !bound(e):
			e.op = model.Op{Code: model.CodeWrite, A: e.op.B}
		}
		must = append(must, e)
	}
	for i, e := range p.may {
		if e.op.Code == model.CodeCAS && !bound(e) {
			p.may[i].op = model.Op{Code: model.CodeWrite, A: e.op.B}
		}
	}
	p.must = must
}

// replacing returns a function that computes a cutoff time from a value and an invocation time inv.
// Any write of that value that returned before the cutoff had been overwritten by time inv.
// Example: a write of 8 ran from 2 s to 3 s. For the value 7 and inv = 4 s, the result is 2 s.
func (p *problem) replacing() func(id uint64, inv int64) int64 {
	type latest struct {
		ret       int64
		inv       int64 // latest invocation of this write and those that returned before it
		id        uint64
		otherwise int64 // like inv, but ignoring writes of the value identified by id
	}
	var ws []latest
	for _, e := range p.must {
		if _, _, left, _ := reads.Decode(p.v.h, int(e.id)); left != history.None {
			ws = append(ws, latest{ret: e.ret, inv: e.inv, id: reads.Identity(p.v.h, left)})
		}
	}
	slices.SortFunc(ws, func(a, b latest) int { return cmp.Compare(a.ret, b.ret) })
	for n := 1; n < len(ws); n++ {
		was, w := ws[n-1], &ws[n]
		switch {
		case w.id == was.id:
			w.inv, w.otherwise = max(w.inv, was.inv), was.otherwise
		case w.inv >= was.inv:
			w.otherwise = was.inv
		default:
			w.otherwise = max(w.inv, was.otherwise)
			w.inv, w.id = was.inv, was.id
		}
	}
	return func(id uint64, inv int64) int64 {
		n := sort.Search(len(ws), func(n int) bool { return ws[n].ret >= inv })
		switch {
		case n == 0:
			return 0
		case ws[n-1].id == id:
			return ws[n-1].otherwise
		}
		return ws[n-1].inv
	}
}

// writes returns a function that counts the writes in the problem.
func (p *problem) writes() writeCount {
	c := newCounts(p.v.h)
	for _, es := range [][]entry{p.must, p.may} {
		for _, e := range es {
			c.add(int(e.id), e.inv, e.ret)
		}
	}
	return c.count
}

// writesIn returns a function that counts the writes in v. If ops is not nil, it counts only the
// writes of values that these operations read or wrote.
func writesIn(v view, ops []int32) writeCount {
	c := newCounts(v.h)
	if ops != nil {
		c.only = []uint64{}
	}
	for _, i := range ops {
		for _, x := range seenOrLeft(v.h, int(i)) {
			c.only = append(c.only, reads.Identity(v.h, x))
		}
	}
	slices.Sort(c.only)
	for k := range v.len() {
		i := v.at(k)
		c.add(i, int64(v.h.Invoke(i)), int64(v.ret(i)))
	}
	return c.count
}

func seenOrLeft(h *history.History, i int) []history.Value {
	_, saw, left, _ := reads.Decode(h, i)
	return slices.DeleteFunc([]history.Value{saw, left}, func(x history.Value) bool { return x == history.None })
}

// counts holds the writes of each value, in invocation order.
type counts struct {
	h    *history.History
	of   map[uint64]*written
	only []uint64 // the values of a witness, ascending; nil for all values
}

type written struct {
	inv    []int64
	ret    []int64
	latest []int64 // latest[n] is the latest return of the writes 0 to n
	open   []int64 // invocations of writes without a return
}

func newCounts(h *history.History) counts { return counts{h: h, of: map[uint64]*written{}} }

func (c counts) add(i int, inv, ret int64) {
	_, _, left, _ := reads.Decode(c.h, i)
	if left == history.None {
		return
	}
	id := reads.Identity(c.h, left)
	if _, wanted := slices.BinarySearch(c.only, id); c.only != nil && !wanted {
		return
	}
	w := c.of[id]
	if w == nil {
		w = &written{}
		c.of[id] = w
	}
	if ret == forever {
		w.open = append(w.open, inv)
		return
	}
	last := ret
	if n := len(w.latest); n > 0 {
		last = max(last, w.latest[n-1])
	}
	w.inv, w.ret, w.latest = append(w.inv, inv), append(w.ret, ret), append(w.latest, last)
}

func (c counts) count(v history.Value, from, until int64) int {
	w := c.of[reads.Identity(c.h, v)]
	if w == nil {
		return 0
	}
	upTo := func(invs []int64) int { return sort.Search(len(invs), func(n int) bool { return invs[n] > until }) }
	n, total := upTo(w.inv), upTo(w.open)
	for n--; n >= 0 && w.latest[n] >= from; n-- {
		if w.ret[n] >= from {
			total++
		}
	}
	return total
}
