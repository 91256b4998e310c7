package linear

import (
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

	memory *[]entry // from spareEntries
}

// effect corrects the effect that a model gave operation i, if it returned after event v.cut. Then a
// write may have taken effect, and a read proves nothing, because its result is not known yet.
func (v view) effect(i int, op model.Op, f model.Effect) model.Effect {
	switch {
	case f != model.Must || v.typ(i) != history.Info:
		return f
	case op.Pure:
		return model.Drop
	}
	return model.May
}

const entryBytes = 48

// newProblem decodes the operations of v for a model. O(n).
func newProblem(v view, spec model.Spec) (*problem, error) {
	memory, _ := spareEntries.Get().(*[]entry)
	*memory = slices.Grow(*memory, v.len())
	p := &problem{v: v, m: spec.New(v.h), must: (*memory)[:0:v.len()], memory: memory}
	for k := range v.len() {
		if err := p.add(v.at(k)); err != nil {
			return nil, err
		}
	}
	p.shrink()
	return p, nil
}

// spareEntries pools the memory of problem.must. Each key and each attempt at a smaller witness needs a new problem.
var spareEntries = sync.Pool{New: func() any { return new([]entry) }} //nolint:gochecknoglobals // holds no state

// release lets other problems use the memory of p, which must not be used afterwards. Calling it is optional.
func (p *problem) release() {
	p.must = nil
	spareEntries.Put(p.memory)
}

// add decodes operation i and appends it to p.must or p.may.
func (p *problem) add(i int) error {
	h := p.v.h
	op, effect, err := p.m.Decode(i)
	if err != nil {
		return err
	}
	if h.Type(i) == history.Info || h.Ret(i) > p.v.cut {
		effect = p.v.effect(i, op, effect)
	}
	id, inv := int32(i), int64(h.Invoke(i)) //nolint:gosec // fewer than 2^31 operations
	switch effect {
	case model.Must:
		p.must = p.must[:len(p.must)+1]
		e := &p.must[len(p.must)-1] // field by field, which is faster than a literal
		e.inv, e.ret, e.op, e.id = inv, int64(h.Done(i)), op, id
	case model.May:
		p.may = append(p.may, entry{inv, forever, op, id})
	case model.Drop:
	}
	return nil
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
	for i := range p.must {
		if p.must[i].op.Code == model.CodeNot {
			return // any write could explain why a compare-and-set failed
		}
	}
	unwanted := map[history.Value][]model.Op{} // the operations that give each value
	var filter uint64                          // has the bit of each such value, which saves most lookups
	for _, e := range p.may {
		if v, ok := k.Gives(e.op); ok {
			filter |= filterBit(v)
			unwanted[v] = append(unwanted[v], e.op)
		}
	}
	var needed []model.Op
	initial := p.m.Init()
	want := func(op model.Op) {
		if v, some, _ := k.Wants(initial, op); some && filter&filterBit(v) != 0 && unwanted[v] != nil {
			needed = append(needed, unwanted[v]...)
			delete(unwanted, v)
		}
	}
	for i := 0; i < len(p.must) && len(unwanted) > 0; i++ {
		want(p.must[i].op)
	}
	for i := 0; i < len(needed); i++ { //nolint:intrange // needed grows
		want(needed[i])
	}
	p.may = slices.DeleteFunc(p.may, func(e entry) bool {
		v, gives := k.Gives(e.op)
		return gives && unwanted[v] != nil
	})
}

// filterBit returns one of 64 bits for a value. It ignores the two lowest bits, which give the value's type.
func filterBit(v history.Value) uint64 { return 1 << (v >> 2 & 63) }
