package caches

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
)

// call is a set, delete or get.
type call struct {
	op       int
	inv, ret time.Duration // ret is history.Forever if the operation may still take effect
	value    history.Value // value set or returned
	ttl      time.Duration
	failed   bool          // the operation certainly had no effect
	end      time.Duration // for a set: when its value is known to be in the cache
	reader   int           // a get that returned the value before the set returned, or -1
	earliest time.Duration // the window in which the value expires
	latest   time.Duration
	skewed   bool // clock faults widened the window
	wide     bool // the window is too long to check the expiry
}

// object holds the operations on one key.
type object struct {
	j    *job
	name string
	sets []call
	// byValue maps each value to its index in sets.
	byValue map[history.Value]int
	deletes []call
	gets    []call
}

// read groups the operations by key.
func (j *job) read() ([]*object, error) {
	h := j.h
	keys := make([]*object, len(h.Keys()))
	for k, name := range h.Keys() {
		keys[k] = &object{j: j, name: name, byValue: map[history.Value]int{}}
	}
	for i := range h.Len() {
		j.Step()
		k := keys[h.KeyID(i)]
		c := call{op: i, inv: h.Invoke(i), ret: h.Return(i), failed: h.Type(i) == history.Fail, reader: -1}
		switch f := h.F(i); f {
		case Set:
			if err := k.set(c); err != nil {
				return nil, err
			}
		case Delete:
			if !c.failed {
				k.deletes = append(k.deletes, c)
			}
		case Get:
			if h.Type(i) == history.OK {
				c.value = h.Out(i)
				k.gets = append(k.gets, c)
			}
		default:
			return nil, fmt.Errorf("unknown operation %q: a cache supports set, get and delete", f)
		}
	}
	for _, k := range keys {
		k.windows()
	}
	return keys, nil
}

// set records a "set" operation. Its value has the form {"v": …, "ttl_ns": …}.
func (k *object) set(c call) error {
	h := k.j.h
	m, ok := h.Go(h.In(c.op)).(map[string]any)
	n, isInt := m["v"].(int64)
	if !ok || !isInt {
		return fmt.Errorf("event %d: the value of a set operation needs the integer fields \"v\" and \"ttl_ns\"", h.Index(c.op))
	}
	c.value = history.Int(n)
	if ttl, ok := m["ttl_ns"].(int64); ok {
		c.ttl = time.Duration(ttl)
	}
	if _, twice := k.byValue[c.value]; twice {
		return fmt.Errorf("event %d: the value %d was set before; each set of a key must write a different value", h.Index(c.op), n)
	}
	k.byValue[c.value] = len(k.sets)
	k.sets = append(k.sets, c)
	return nil
}

// windows computes, for each set, when its value was known to be in the cache, and when it expires.
func (k *object) windows() {
	for i := range k.sets {
		k.sets[i].end = k.sets[i].ret
	}
	for _, g := range k.gets {
		if i, ok := k.byValue[g.value]; ok && g.ret < k.sets[i].end {
			k.sets[i].end, k.sets[i].reader = g.ret, g.op
		}
	}
	for i := range k.sets {
		k.j.Step()
		k.sets[i].expiry(k.j)
	}
}

// expiry computes the window in which a value expires.
func (s *call) expiry(j *job) {
	s.earliest, s.latest = s.inv, history.Forever
	if s.ttl <= 0 {
		s.earliest = history.Forever
		return
	}
	earliest := max(s.inv, j.clocks.reached(j.clocks.lowest(s.inv, s.end)+s.ttl-j.o.Tolerance, s.inv))
	latest := history.Forever
	if s.end < history.Forever {
		latest = j.clocks.passed(j.clocks.highest(s.end) + s.ttl + j.o.Tolerance)
	}
	measured := latest < j.clocks.unmeasured || j.clocks.unmeasured == history.Forever
	early, late := s.inv+s.ttl-j.o.Tolerance-earliest, latest-(s.end+s.ttl+j.o.Tolerance) // how far clock faults widen the window at each end
	s.skewed = early > 0 || late > 0
	s.wide = !measured || s.skewed && (j.o.Earliest && early >= s.ttl-j.o.Tolerance || j.o.Latest && late >= s.ttl)
	if s.end < history.Forever && (j.o.Earliest || j.o.Latest) {
		j.Figures[expiring]++
		if s.wide || j.o.Earliest && s.ttl <= j.o.Tolerance { // the value may expire at once
			j.Figures[uncheckedExpiry]++
		}
	}
	if measured && j.o.Earliest {
		s.earliest = earliest
	}
	if measured && j.o.Latest {
		s.latest = latest
	}
}

// check applies the rules to every get.
func (k *object) check() {
	index := newIndexes(k)
	for _, g := range k.gets {
		k.j.Step()
		if g.value == history.Nil {
			k.j.Figures["misses"]++
			k.miss(g, index)
		} else {
			k.j.Figures["hits"]++
			k.hit(g, index)
		}
	}
}

// hit checks a get that returned a value.
func (k *object) hit(g call, x *indexes) {
	j := k.j
	v := j.h.Go(g.value)
	i, ok := k.byValue[g.value]
	if !ok {
		j.add(k.name, PhantomRead, g.ret, []int{g.op}, fmt.Sprintf("the get from %s to %s found %v, but nobody had set that value.", checker.At(g.inv), checker.At(g.ret), v))
		return
	}
	s := k.sets[i]
	j.noteFound(s)
	switch {
	case s.failed:
		j.add(k.name, AbortedRead, g.ret, []int{s.op, g.op}, fmt.Sprintf("the get from %s to %s found %v, but the operation that set it had failed.", checker.At(g.inv), checker.At(g.ret), v))
		return
	case g.ret < s.inv:
		j.add(k.name, FutureRead, g.ret, []int{s.op, g.op}, fmt.Sprintf("the get returned %v at %s, but the operation that set it was invoked only at %s.", v, checker.At(g.ret), checker.At(s.inv)))
		return
	case g.inv > s.latest:
		j.Figures["expired_reads"]++
		j.add(k.name, ExpiredRead, g.inv, k.witness(s, g.op), fmt.Sprintf("%v was set at %s with %s to live, so it had to expire by %s%s. The get invoked at %s still found it, %s later.",
			v, checker.At(s.end), checker.At(s.ttl), checker.At(s.latest), j.accuracy(s), checker.At(g.inv), checker.At(g.inv-s.latest)))
		return
	}
	k.checkRemaining(g, s)
	if d, ok := x.deletes.find(s.end, g.inv); ok {
		j.noteMissed(d, g)
		was := fmt.Sprintf("%v was set at %s and deleted from %s to %s;", v, checker.At(s.end), checker.At(d.inv), checker.At(d.ret))
		if o := x.lastOther(g.value); o.ret > g.inv {
			j.add(k.name, StaleRead, g.inv, k.witness(s, d.op, g.op, o.op), fmt.Sprintf("%s the get invoked at %s still found it, but the one from %s to %s did not.",
				was, checker.At(g.inv), checker.At(o.inv), checker.At(o.ret)))
			return
		}
		j.add(k.name, Resurrected, g.inv, k.witness(s, d.op, g.op), fmt.Sprintf("%s the get invoked at %s found it again, and so did every later one.", was, checker.At(g.inv)))
		return
	}
	if n, ok := x.misses.find(s.end, g.inv); ok {
		j.add(k.name, StaleRead, g.inv, k.witness(s, n.op, g.op), fmt.Sprintf("%v was set only once, at %s; the get from %s to %s found nothing, but the get invoked at %s found it: one of the two gets is stale.",
			v, checker.At(s.end), checker.At(n.inv), checker.At(n.ret), checker.At(g.inv)))
		return
	}
	if o, ok := x.sets.find(s.end, g.inv); ok {
		j.noteMissed(o, g)
		j.add(k.name, StaleRead, g.inv, k.witness(s, o.op, g.op), fmt.Sprintf("%v was set at %s and replaced with %v, which was set from %s to %s. But the get invoked at %s still found %v.",
			v, checker.At(s.end), j.h.Go(o.value), checker.At(o.inv), checker.At(o.ret), checker.At(g.inv), v))
	}
}

// witness appends the set operation s to ops. If a get saw the value before s returned, that get is
// appended too.
func (k *object) witness(s call, ops ...int) []int {
	ops = append(ops, s.op)
	if s.reader >= 0 {
		ops = append(ops, s.reader)
	}
	return ops
}

// accuracy describes the tolerance that was used for the expiry of a value, such as " (with a
// tolerance of 10.000 ms)".
func (j *job) accuracy(s call) string {
	switch {
	case s.skewed:
		return fmt.Sprintf(" (with a tolerance of %s, and with the measured offsets of the nodes' clocks)", checker.At(j.o.Tolerance))
	case j.o.Tolerance == 0:
		return ""
	}
	return fmt.Sprintf(" (with a tolerance of %s)", checker.At(j.o.Tolerance))
}

// WithTTL is the form of an early eviction whose value had a time to live. See checker.Anomaly.
const WithTTL = "with a TTL"

// miss checks a get that returned nothing. Only the newest value before the get matters, because it
// may have replaced all older values.
func (k *object) miss(g call, x *indexes) {
	if !k.j.o.Earliest {
		return
	}
	s, ok := x.lastBefore(g.inv)
	if !ok || s.failed || s.earliest <= g.ret {
		return
	}
	for _, d := range k.deletes {
		k.j.Step()
		if d.ret >= s.inv && d.inv <= g.ret {
			return // this delete may have removed the value
		}
	}
	for _, o := range k.sets {
		k.j.Step()
		if !o.failed && o.ret >= s.inv && o.inv <= g.ret && o.earliest <= g.ret {
			return // this set may have replaced the value, and then expired
		}
	}
	a := checker.Anomaly{Name: EarlyEviction, Key: k.name, Time: g.ret}
	lives := "without a time to live"
	if s.ttl > 0 {
		a.Form = WithTTL
		lives = fmt.Sprintf("with %s to live, so it had to last until %s at least%s", checker.At(s.ttl), checker.At(s.earliest), k.j.accuracy(s))
	}
	k.j.Figures["early_evictions"]++
	k.j.noteMissed(s, g)
	a.Explain = fmt.Sprintf("%v was set at %s %s; the get from %s to %s found nothing, and nobody had deleted it.",
		k.j.h.Go(s.value), checker.At(s.end), lives, checker.At(g.inv), checker.At(g.ret))
	k.j.Add(a, k.witness(s, g.op)...)
}

// indexes supports looking up a key's operations by time.
type indexes struct {
	deletes, misses, sets spans
	byEnd                 []call // the sets, sorted by the time when their value was known to be in the cache
	last                  []int  // last[n] is the set that was invoked last among byEnd[:n+1]
	// newest[0] is the last get. newest[1] is the last get that returned a different value from
	// newest[0].
	newest [2]call
}

// lastOther returns the last get that did not return v.
func (x *indexes) lastOther(v history.Value) call {
	if x.newest[0].value != v {
		return x.newest[0]
	}
	return x.newest[1]
}

func newIndexes(k *object) *indexes {
	x := &indexes{deletes: newSpans(k.deletes)}
	for i := range x.newest {
		for _, g := range k.gets {
			if g.ret > x.newest[i].ret && (i == 0 || g.value != x.newest[0].value) {
				x.newest[i] = g
			}
		}
	}
	var misses, sets []call
	for _, g := range k.gets {
		if g.value == history.Nil {
			misses = append(misses, g)
		}
	}
	for _, s := range k.sets {
		if !s.failed {
			sets = append(sets, s)
			x.byEnd = append(x.byEnd, s)
		}
	}
	x.misses, x.sets = newSpans(misses), newSpans(sets)
	slices.SortStableFunc(x.byEnd, func(a, b call) int { return cmp.Compare(a.end, b.end) })
	for i, s := range x.byEnd {
		best := i
		if i > 0 && x.byEnd[x.last[i-1]].inv >= s.inv {
			best = x.last[i-1]
		}
		x.last = append(x.last, best)
	}
	return x
}

// lastBefore returns the latest set whose value was known to be in the cache before t.
func (x *indexes) lastBefore(t time.Duration) (call, bool) {
	n, _ := slices.BinarySearchFunc(x.byEnd, t, func(s call, t time.Duration) int { return cmp.Compare(s.end, t) })
	if n == 0 {
		return call{}, false
	}
	return x.byEnd[x.last[n-1]], true
}

// spans holds calls in invocation order. first[i] is the index of the call that returned first
// among calls[i:].
type spans struct {
	calls []call
	first []int
}

func newSpans(calls []call) spans {
	s := spans{calls: slices.Clone(calls), first: make([]int, len(calls))}
	slices.SortStableFunc(s.calls, func(a, b call) int { return cmp.Compare(a.inv, b.inv) })
	for i := len(s.calls) - 1; i >= 0; i-- {
		s.first[i] = i
		if i+1 < len(s.calls) && s.calls[s.first[i+1]].ret < s.calls[i].ret {
			s.first[i] = s.first[i+1]
		}
	}
	return s
}

// find returns a call that was invoked and returned between the two given times.
func (s spans) find(a, b time.Duration) (call, bool) {
	n, _ := slices.BinarySearchFunc(s.calls, a, func(c call, a time.Duration) int {
		if c.inv <= a {
			return -1
		}
		return 1
	})
	if n >= len(s.calls) {
		return call{}, false
	}
	c := s.calls[s.first[n]]
	return c, c.ret < b
}
