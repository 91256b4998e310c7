package linear

import "slices"

// window holds the operations that can come next in an order. Consider the earliest return among
// the operations that are not placed yet: only those invoked before this return can come next. An
// invocation at the same time counts as before it, because such operations are concurrent.
//
// The two fields also say which operations are placed: all of must[:invoked] that are not open.
type window struct {
	must    []entry
	invoked int32
	open    []int32 // indexes in must, in the order of their returns
}

// done reports whether all operations are placed.
func (w *window) done() bool { return len(w.open) == 0 && int(w.invoked) == len(w.must) }

// deadline returns the earliest return of the open operations.
func (w *window) deadline() int64 {
	if len(w.open) == 0 {
		return forever
	}
	return w.must[w.open[0]].ret
}

// before reports whether operation a returned before b. Equal returns are in the order of their
// invocations.
func (w *window) before(a, b int32) bool {
	x, y := w.must[a].ret, w.must[b].ret
	return x < y || x == y && a < b
}

// insert makes operation k open.
func (w *window) insert(k int32) {
	w.open = append(w.open, k)
	open := w.open
	i := len(open) - 1
	for ; i > 0 && w.before(k, open[i-1]); i-- {
		open[i] = open[i-1]
	}
	open[i] = k
}

// remove takes operation k out of the window.
func (w *window) remove(k int32) {
	last := len(w.open) - 1
	for i := slices.Index(w.open, k); i < last; i++ { // for so few, faster than copy
		w.open[i] = w.open[i+1]
	}
	w.open = w.open[:last]
}

// rewind restores the window of an earlier moment. placed lists the operations placed since then.
func (w *window) rewind(invoked int32, placed []int32) {
	kept := w.open[:0]
	for _, k := range w.open {
		if k < invoked {
			kept = append(kept, k)
		}
	}
	w.open, w.invoked = kept, invoked
	for _, k := range placed {
		if k < invoked {
			w.insert(k)
		}
	}
}

// upcoming returns the operations that have not entered the window yet.
func (w *window) upcoming() []entry { return w.must[w.invoked:] }
