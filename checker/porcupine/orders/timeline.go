package orders

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"
)

// A timeline has the calls of a problem as the search needs them.
type timeline struct {
	// certain has the calls that must take effect, in the order of their returns. A position in it is a rank.
	certain []certainCall
	// optional has the other calls, in the order of their invocations.
	optional []optionalCall
	// twins has the positions of the optional calls, grouped by what they do.
	twins [][]int32
	// slots is about the most certain calls that are in progress at once.
	slots int
	// hasLate is set if any optional call is late.
	hasLate bool
}

type certainCall struct {
	Span

	call int32 // its position in Problem.Spans
	// slot differs from that of each call that overlaps with this one.
	slot uint32
	// earlier is the next rank whose call was invoked before this one.
	earlier int32
	// invoked counts the optional calls that were invoked by the time that this one returns.
	invoked int32
}

type optionalCall struct {
	from time.Duration
	call int32
	// kind is the position of the call's twins in timeline.twins, and earlierTwins is its own position among them.
	kind, earlierTwins int32
	// nextTwin is the position of the next call of this kind, or the length of timeline.optional.
	nextTwin int32
	// isLate is set for a call that is optional only for the search; see late.go.
	isLate bool
}

// spareTimelines pools their memory, since a history may have thousands of short keys.
var spareTimelines = sync.Pool{New: func() any { return new(timeline) }} //nolint:gochecknoglobals // holds no state

// newTimeline arranges the calls. Those in `required`, which is sorted, never count as late.
func newTimeline(p Problem, required []int) *timeline {
	t, _ := spareTimelines.Get().(*timeline)
	t.certain, t.optional = slices.Grow(t.certain[:0], len(p.Spans)), t.optional[:0]
	lastInvocation := time.Duration(math.MinInt64)
	for _, span := range p.Spans {
		lastInvocation = max(lastInvocation, span.From)
	}
	var last []certainCall // these are sorted apart, since each long one would slow down sortByReturn
	for i, span := range p.Spans {
		switch {
		case span.Optional():
			t.optional = append(t.optional, optionalCall{from: span.From, call: int32(i)})
		case span.To >= lastInvocation:
			last = append(last, certainCall{Span: span, call: int32(i)})
		default:
			t.certain = append(t.certain, certainCall{Span: span, call: int32(i)})
		}
	}
	sortByReturn(t.certain)
	sortByReturn(last)
	unknown := len(t.optional)
	t.addLastCalls(last, required)
	t.hasLate = len(t.optional) > unknown
	slices.SortStableFunc(t.optional, func(a, b optionalCall) int { return cmp.Compare(a.from, b.from) })
	t.findTwins(p.AreTwins)
	t.assignSlots()
	t.linkEarlier()
	t.countInvoked()
	return t
}

func (t *timeline) release() { spareTimelines.Put(t) }

// sortByReturn sorts by insertion while that is cheap. It is for most histories, since they are sorted by one of their
// two times, and only a few calls overlap.
func sortByReturn(calls []certainCall) {
	const movesPerCall = 16 // about what a general sort costs
	left := movesPerCall * len(calls)
	for i := 1; i < len(calls); i++ {
		moved, place := calls[i], i
		for ; place > 0 && calls[place-1].To > moved.To; place-- {
			calls[place] = calls[place-1]
		}
		calls[place] = moved
		if left -= i - place; left < 0 {
			slices.SortFunc(calls, func(a, b certainCall) int { return cmp.Or(cmp.Compare(a.To, b.To), cmp.Compare(a.call, b.call)) })
			return
		}
	}
}

// mostKinds limits the comparisons for each optional call. If calls are of more kinds, few of them have twins.
const mostKinds = 256

func (t *timeline) findTwins(areTwins func(a, b int) bool) {
	t.twins = nil
	for i := range t.optional {
		o := &t.optional[i]
		kind := slices.IndexFunc(t.twins[:min(len(t.twins), mostKinds)], func(twins []int32) bool {
			return areTwins != nil && areTwins(int(t.optional[twins[0]].call), int(o.call))
		})
		if kind < 0 {
			kind, t.twins = len(t.twins), append(t.twins, nil)
		}
		o.kind, o.earlierTwins = int32(kind), int32(len(t.twins[kind]))
		o.nextTwin = int32(len(t.optional))
		if o.earlierTwins > 0 {
			previous := t.twins[kind][o.earlierTwins-1]
			t.optional[previous].nextTwin = int32(i)
		}
		t.twins[kind] = append(t.twins[kind], int32(i))
	}
}

// assignSlots gives each call the first slot whose previous call has returned before its invocation.
func (t *timeline) assignSlots() {
	takenUntil := make([]time.Duration, 0, wordBits)
	for i := range t.certain {
		c := &t.certain[i]
		slot := 0
		for slot < len(takenUntil) && takenUntil[slot] >= c.From {
			slot++
		}
		if slot == len(takenUntil) {
			takenUntil = append(takenUntil, 0)
		}
		c.slot, takenUntil[slot] = uint32(slot), c.To
	}
	t.slots = len(takenUntil)
}

func (t *timeline) linkEarlier() {
	for rank := t.end() - 1; rank >= 0; rank-- {
		next := rank + 1
		for next < t.end() && t.certain[next].From >= t.certain[rank].From {
			next = t.certain[next].earlier
		}
		t.certain[rank].earlier = next
	}
}

func (t *timeline) countInvoked() {
	invoked := 0
	for i := range t.certain {
		c := &t.certain[i]
		for invoked < len(t.optional) && t.optional[invoked].from <= c.To {
			invoked++
		}
		c.invoked = int32(invoked)
	}
}

// end returns the rank after the last one.
func (t *timeline) end() int32 { return int32(len(t.certain)) }

// nextOpen returns the first rank after the given one whose call is in progress when that of `level` returns, or end.
func (t *timeline) nextOpen(rank, level int32) int32 {
	now := t.certain[level].To
	rank++
	for rank < t.end() && t.certain[rank].From > now {
		rank = t.certain[rank].earlier
	}
	return rank
}

// invokedOptional returns how many optional calls were invoked by the time that the call of `level` returns.
func (t *timeline) invokedOptional(level int32) int { return int(t.certain[level].invoked) }
