package rollback

import (
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// withoutReturned narrows the windows of a rollback by what the surviving node has returned. A primary syncs and
// replicates its writes in order. So if one of them has survived, so have all before it.
//
// testimony has the operations whose answers count. A write counts if it was invoked before the time `before`.
func (e Evidence) withoutReturned(r Rollback, testimony Window, before time.Duration) []Window {
	h, origins := e.History, e.origins()
	windows := slices.Clone(r.Windows)
	for op := range h.Len() {
		within := h.Invoke(op) > testimony.From && h.Done(op) < testimony.To
		if !within || h.Type(op) != history.OK || Source(h, op) != testimony.Node {
			continue
		}
		for _, value := range returned(h, op) {
			write, known := origins[datum{h.KeyID(op), model.HashAny(value)}]
			if !known || write == ambiguous || h.Type(write) != history.OK || h.Invoke(write) >= before {
				continue
			}
			for i, w := range windows {
				if contains(w, h, write) {
					windows[i].From = max(w.From, h.Invoke(write))
				}
			}
		}
	}
	return windows
}

// A datum is a value of a key.
type datum struct {
	key  int
	hash uint64
}

// ambiguous stands for several writes of one datum.
const ambiguous = -1

// originsOf returns the operation that has written each datum.
func originsOf(h *history.History) map[datum]int {
	origins := map[datum]int{}
	for op := range h.Len() {
		value := written(h, op)
		if value == nil {
			continue
		}
		d := datum{h.KeyID(op), model.HashAny(value)}
		_, twice := origins[d]
		origins[d] = op
		if twice {
			origins[d] = ambiguous
		}
	}
	return origins
}

// written returns the value that an operation may have put into a register, a cache, a set or a queue, or nil.
// An element stands in a list of its own, so that the sum of a counter is never taken for one of its amounts.
func written(h *history.History, op int) any {
	if h.Type(op) == history.Fail {
		return nil
	}
	switch in := h.In(op); h.F(op) {
	case "write", "enqueue":
		return h.Go(in)
	case "add":
		return []any{h.Go(in)}
	case "set":
		fields, _ := h.Go(in).(map[string]any)
		return fields["v"]
	case "cas":
		if in.IsPair() {
			_, next := h.Pair(in)
			return h.Go(next)
		}
	}
	return nil
}

// returned returns the values that a successful operation has found, in the form that written has.
func returned(h *history.History, op int) (values []any) {
	switch h.F(op) {
	case "contains":
		if h.Out(op) == history.True {
			return []any{[]any{h.Go(h.In(op))}}
		}
	case "read", "get", "dequeue":
		elements, isSet := h.Go(h.Out(op)).([]any)
		if !isSet {
			return []any{h.Go(h.Out(op))}
		}
		for _, element := range elements {
			values = append(values, []any{element})
		}
	}
	return values
}
