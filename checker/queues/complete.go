package queues

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// Incomplete returns why this package's checker could have missed a violation in h, which it must
// have found valid. It returns "" if the history is certainly linearizable. It takes O(n log n).
//
// It guesses what the operations with unknown outcomes did. With all outcomes known, a history is
// linearizable unless two elements are in the wrong order, or a dequeue found nothing while some
// element was certainly in the queue at each moment (Bouajjani, Emmi, Enea and Hamza, "On reducing
// linearizability to state reachability", ICALP 2015).
func Incomplete(h *history.History) string {
	keys, err := read(h, func() {})
	if err != nil {
		return err.Error()
	}
	for _, k := range keys {
		stays := k.complete(h)
		switch {
		case overtaken(stays):
			return "a dequeue with an unknown outcome may have taken any element"
		case occupied(stays, k.empty):
			return "dequeues found the queue empty"
		}
	}
	return ""
}

// stay holds the enqueue and the dequeue of an element.
type stay struct{ in, out call }

// complete returns the elements that entered the queue, sorted by the return of their enqueues. The
// earliest dequeues with an unknown outcome take the earliest missing elements. The other missing
// elements stay forever, unless the outcome of their enqueue is unknown.
func (k *object) complete(h *history.History) []stay {
	for i, t := range k.taken {
		k.of[model.HashValue(h, t.value)].out = &k.taken[i].call
	}
	slices.SortFunc(k.elems, func(a, b *element) int { return cmp.Compare(a.in.ret, b.in.ret) })
	var stays []stay
	for _, e := range k.elems {
		switch {
		case e.out != nil:
			stays = append(stays, stay{e.in, *e.out})
		case e.in.failed || e.in.ret == history.Forever:
		case len(k.unknown) > 0:
			stays, k.unknown = append(stays, stay{e.in, k.unknown[0]}), k.unknown[1:]
		default:
			stays = append(stays, stay{e.in, call{inv: history.Forever, ret: history.Forever}})
		}
	}
	return stays
}

// overtaken reports whether an element has left before another one that had entered before it.
// Equal times count as ordered.
func overtaken(stays []stay) bool {
	latest := lastLeaving(stays)
	return slices.ContainsFunc(stays, func(b stay) bool {
		before := sort.Search(len(stays), func(i int) bool { return stays[i].in.ret > b.in.inv })
		return before > 0 && b.out.ret != history.Forever && b.out.ret <= latest[before-1]
	})
}

// lastLeaving returns, for each element, the last invocation of its or an earlier element's dequeue.
func lastLeaving(stays []stay) []time.Duration {
	latest := make([]time.Duration, len(stays))
	for i, s := range stays {
		latest[i] = max(s.out.inv, latest[max(i-1, 0)])
	}
	return latest
}

// occupied reports whether the queue certainly held some element during the whole of a call.
func occupied(stays []stay, calls []call) bool {
	type period struct{ from, to time.Duration }
	var full []period
	for _, s := range stays {
		switch last := len(full) - 1; {
		case s.out.inv < s.in.ret:
		case last >= 0 && s.in.ret <= full[last].to:
			full[last].to = max(full[last].to, s.out.inv)
		default:
			full = append(full, period{s.in.ret, s.out.inv})
		}
	}
	return slices.ContainsFunc(calls, func(c call) bool {
		n := sort.Search(len(full), func(i int) bool { return full[i].from > c.inv })
		return n > 0 && c.ret <= full[n-1].to
	})
}
