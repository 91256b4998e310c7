package linear

import (
	"errors"
	"math"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// view is a subset of a history's operations, in invocation order. It shows them as they were at a
// cutoff event and ignores everything later.
type view struct {
	h *history.History
	// ops holds the indexes of the selected operations, ascending; nil selects all of them.
	ops []int32
	// cut is the index of the last event in the view. Operations that returned later have an
	// unknown outcome, and operations invoked later are missing.
	cut int
}

func (v view) len() int {
	if v.ops != nil {
		return len(v.ops)
	}
	return v.h.Len()
}

func (v view) at(k int) int {
	if v.ops != nil {
		return int(v.ops[k])
	}
	return k
}

// typ returns the outcome of operation i. It is history.Info if the operation returned after event
// v.cut.
func (v view) typ(i int) history.Type {
	if v.h.Ret(i) > v.cut {
		return history.Info
	}
	return v.h.Type(i)
}

func (v view) ret(i int) time.Duration {
	if v.typ(i) == history.Info {
		return history.Forever
	}
	return v.h.Done(i)
}

// asOf returns the view without the events after index cut.
func (v view) asOf(cut int) view {
	n := v.len()
	k := sort.Search(n, func(k int) bool { return v.h.Index(v.at(k)) > cut })
	w := view{h: v.h, ops: v.ops, cut: cut}
	if k < n {
		if v.ops == nil {
			w.ops = make([]int32, k)
			for j := range w.ops {
				w.ops[j] = int32(j) //nolint:gosec // fewer than 2^31 operations
			}
		} else {
			w.ops = v.ops[:k]
		}
	}
	return w
}

// last returns the time of the last event in the view.
func (v view) last() time.Duration {
	at, last := -1, time.Duration(0)
	for k := v.len() - 1; k >= 0 && at < v.cut; k-- {
		i := v.at(k)
		if e := v.h.Index(i); e > at && e <= v.cut {
			at, last = e, v.h.Invoke(i)
		}
		if e := v.h.Ret(i); e > at && e <= v.cut {
			at, last = e, v.h.Done(i)
		}
	}
	return last
}

// subview returns a view of the given operations.
func (v view) subview(ops []int32) view { return view{h: v.h, ops: ops, cut: v.cut} }

const forever = int64(math.MaxInt64)

// entry is an operation to be linearized.
type entry struct {
	inv, ret int64 // ret is forever if the outcome is unknown
	op       model.Op
	id       int32 // index of the operation in the history
}

// problem is the input of the search: the decoded operations of a view.
type problem struct {
	v    view
	m    model.Machine
	must []entry // operations that certainly took effect, in invocation order
	may  []entry // operations with an unknown outcome, in invocation order
}

// decode decodes operation i for the model m. If the operation returned after event v.cut, its
// outcome is unknown.
func (v view) decode(m model.Machine, i int) (model.Op, model.Effect, error) {
	op, f, err := m.Decode(i)
	if f == model.Must && v.typ(i) == history.Info {
		// The operation returned after the view's cutoff. A write may have taken effect; a read
		// proves nothing, because its result is not known yet.
		if op.Pure {
			f = model.Drop
		} else {
			f = model.May
		}
	}
	return op, f, err
}

const entryBytes = 48

// newProblem decodes the operations of v for a model. O(n).
func newProblem(v view, spec model.Spec) (*problem, error) {
	p := &problem{v: v, m: spec.New(v.h)}
	n := 0
	for k := range v.len() {
		if v.h.Type(v.at(k)) != history.Fail {
			n++
		}
	}
	p.must = make([]entry, 0, n)
	for k := range v.len() {
		if err := p.add(v.at(k)); err != nil {
			return nil, err
		}
	}
	p.shrink()
	return p, nil
}

// add decodes operation i and appends it to p.must or p.may.
func (p *problem) add(i int) error {
	op, effect, err := p.v.decode(p.m, i)
	if err != nil || effect == model.Drop {
		return err
	}
	inv := int64(p.v.h.Invoke(i))
	if effect == model.May {
		p.may = append(p.may, entry{inv, forever, op, int32(i)}) //nolint:gosec // fewer than 2^31 operations
	} else {
		p.must = append(p.must, entry{inv, int64(p.v.h.Done(i)), op, int32(i)}) //nolint:gosec // fewer than 2^31 operations
	}
	return nil
}

// problems decodes all operations of h into one problem per key. The caller must call shrink on
// each problem. Every worker reads the whole history in order, because reading it key by key would
// be slower.
func problems(h *history.History, parts []part, spec model.Spec, workers int) ([]*problem, error) {
	ps := make([]*problem, len(parts))
	var wg sync.WaitGroup
	errs := make([]error, workers)
	for w := range workers {
		wg.Go(func() {
			mine := make([]bool, len(parts)) // a lookup is faster than computing k%workers for every operation
			for k := w; k < len(parts); k += workers {
				mine[k] = true
				ps[k] = &problem{v: parts[k].v, m: spec.New(h), must: make([]entry, 0, parts[k].v.len())}
			}
			for i := 0; i < h.Len() && errs[w] == nil; i++ {
				if k := h.KeyID(i); mine[k] {
					errs[w] = ps[k].add(i)
				}
			}
		})
	}
	wg.Wait()
	return ps, errors.Join(errs...)
}

// shrink removes a write with an unknown outcome if no operation depends on its value. Example: a
// write of 7 timed out, and no read returned 7 and no compare-and-set expected it. Then removing
// this write does not change whether the history is linearizable.
//
// This is correct because in any legal order the next operation after the write of 7 must be
// another write: everything else would need the value 7. So the order stays legal without the write
// of 7.
//
// A compare-and-set 7→8 with an unknown outcome also needs the value 7, but matters only if some
// operation needs 8. So the loop starts with the values that the operations in p.must need, and
// follows such chains backwards.
func (p *problem) shrink() {
	if len(p.may) == 0 {
		return
	}
	p.shrinkLine()
	k, ok := p.m.(model.Keyed)
	if !ok {
		return
	}
	wanted := map[history.Value]bool{}
	want := func(e entry) bool {
		v, some, _ := k.Wants(p.m.Init(), e.op)
		if some {
			wanted[v] = true
		}
		return e.op.Code == model.CodeNot
	}
	if slices.ContainsFunc(p.must, want) {
		return // any write could explain why a compare-and-set failed
	}
	gives := map[history.Value][]int{}
	for i, e := range p.may {
		if v, ok := k.Gives(e.op); ok {
			gives[v] = append(gives[v], i)
		}
	}
	queue := make([]history.Value, 0, len(wanted))
	for v := range wanted {
		queue = append(queue, v)
	}
	keep := make([]bool, len(p.may))
	for len(queue) > 0 {
		v := queue[len(queue)-1]
		queue = queue[:len(queue)-1]
		for _, i := range gives[v] {
			keep[i] = true
			if u, some, _ := k.Wants(p.m.Init(), p.may[i].op); some && !wanted[u] {
				wanted[u] = true
				queue = append(queue, u)
			}
		}
	}
	kept := p.may[:0]
	for i, e := range p.may {
		if _, gives := k.Gives(e.op); keep[i] || !gives {
			kept = append(kept, e)
		}
	}
	p.may = kept
}

// indexed is the fast path of problem.events: it reuses the history's event order. It returns false
// if it does not apply, for example because timestamps are tied or most events belong to other
// keys.
func (p *problem) indexed(visit func(node int32)) bool {
	h := p.v.h
	if _, lined := p.m.(model.Lined); lined || h.Tied() || h.EventCount() > 4*len(p.must) { // see shrinkLine
		return false
	}
	nodes := make([]int32, h.EventCount()) // per event: 1 + the node, or 0
	for k, e := range p.must {
		call, ret := h.Index(int(e.id)), h.Ret(int(e.id))
		if ret < 0 {
			return false
		}
		nodes[call], nodes[ret] = int32(2*k+1), int32(2*k+2) //nolint:gosec // fewer than 2^31 events
	}
	for _, n := range nodes {
		if n > 0 {
			visit(n - 1)
		}
	}
	return true
}

// events visits the calls (2k) and returns (2k+1) of the operations in p.must, in chronological
// order. Calls come before returns with the same time, because such operations count as concurrent.
func (p *problem) events(visit func(node int32)) {
	if p.indexed(visit) {
		return
	}
	var open []int32
	less := func(a, b int32) bool { return p.must[a].ret < p.must[b].ret }
	pop := func() int32 {
		top := open[0]
		last := len(open) - 1
		open[0] = open[last]
		open = open[:last]
		for i := 0; ; {
			c := 2*i + 1
			if c >= last {
				break
			}
			if c+1 < last && less(open[c+1], open[c]) {
				c++
			}
			if !less(open[c], open[i]) {
				break
			}
			open[c], open[i] = open[i], open[c]
			i = c
		}
		return top
	}
	for k := range p.must {
		for len(open) > 0 && p.must[open[0]].ret < p.must[k].inv {
			visit(2*pop() + 1)
		}
		visit(int32(2 * k))           //nolint:gosec // fewer than 2^31 events
		open = append(open, int32(k)) //nolint:gosec // fewer than 2^31 events
		for i := len(open) - 1; i > 0 && less(open[i], open[(i-1)/2]); i = (i - 1) / 2 {
			open[i], open[(i-1)/2] = open[(i-1)/2], open[i]
		}
	}
	for len(open) > 0 {
		visit(2*pop() + 1)
	}
}
