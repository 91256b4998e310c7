package linear

import (
	"math"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/history"
)

// Codes of operations in columns.code.
const (
	dropped  uint8 = 0
	reading  uint8 = 1
	writing  uint8 = 2
	swapping uint8 = 4  // a compare-and-set that succeeded or has an unknown outcome
	failing  uint8 = 8  // a compare-and-set that failed because the register had another value
	alien    uint8 = 16 // an operation that registers do not have
	open     uint8 = 32 // flag added to a code if the outcome is unknown
)

// never is the value of columns.ret for operations that did not return.
const never = math.MaxInt32

// columns holds operations on registers, with one slice per field. inv and ret are the positions of
// the invocation and the return in the order of all events. Operation a returned before b was
// invoked if and only if ret[a] < inv[b].
type columns struct {
	inv, ret []int32
	code     []uint8
	// read holds the value of each read, and written the value of each other operation. The two
	// slices may alias.
	read, written []history.Value
	// from holds the value u of each compare-and-set u→v. It is nil if there are no
	// compare-and-sets.
	from []history.Value
}

const columnBytes = 4 + 4 + 1 + 8

// value returns the value that operation k read or wrote. For a failed compare-and-set u→v, it
// returns u.
func (c *columns) value(k int) history.Value {
	value, seen := c.written[k], c.read[k] // with both at hand, choosing needs no branch
	if c.code[k] == reading {
		value = seen
	}
	return value
}

// part returns the columns of the operations in [lo, hi).
func (c *columns) part(lo, hi int) columns {
	p := columns{inv: c.inv[lo:hi:hi], ret: c.ret[lo:hi:hi], code: c.code[lo:hi:hi], read: c.read[lo:hi:hi], written: c.written[lo:hi:hi]}
	if c.from != nil {
		p.from = c.from[lo:hi:hi]
	}
	return p
}

// ownColumns creates columns that share the history's slices where possible, to avoid copying. This
// works only if all operations are reads and writes of one key and all events have different times.
// O(n).
func ownColumns(h *history.History, codes [][4]uint8, b *budget) (columns, error) {
	from, n := h.Columns(), h.Len()
	if err := b.grow(int64(n)); err != nil {
		return columns{}, err
	}
	c := columns{inv: from.Index, ret: from.Ret, code: make([]uint8, n), read: from.Out, written: from.In}
	all := uint8(0)
	for i, kind := range from.Kind {
		code := codes[kind][from.Type[i]&3]
		c.code[i] = code
		all |= code
	}
	if all&open == 0 {
		return c, nil
	}
	if err := b.grow(4 * int64(n)); err != nil {
		return columns{}, err
	}
	c.ret = slices.Clone(c.ret)
	for i, code := range c.code {
		if code&open != 0 {
			c.ret[i] = never
		}
	}
	return c, nil
}

// newColumns creates the columns of all operations of h, grouped by key. O(n).
func newColumns(h *history.History, stretches []stretch, excluding bool, b *budget) (columns, error) {
	n, byKey := h.Len(), len(h.Keys()) > 1
	codes, swaps := codesOf(h)
	if !swaps && !byKey && !h.Tied() {
		return ownColumns(h, codes, b)
	}
	bytes := int64(n) * columnBytes
	if swaps {
		bytes += int64(n) * 8
	}
	if err := b.grow(bytes); err != nil {
		return columns{}, err
	}
	var c columns
	var stamps []int32
	var err error
	jobs := []func(){ // clearing so much memory takes a while
		func() { stamps, err = stampsOf(h, excluding && byKey, b) },
		func() { c.inv, c.ret, c.code = make([]int32, n), make([]int32, n), make([]uint8, n) },
		func() { c.read = make([]history.Value, n) },
	}
	if swaps {
		jobs = append(jobs, func() { c.from = make([]history.Value, n) })
	}
	inParallel(len(stretches), len(jobs), func(i int) { jobs[i]() })
	if err != nil {
		return columns{}, err
	}
	c.written = c.read
	inParallel(len(stretches), len(stretches), func(i int) { c.fill(h, stretches[i], stamps, codes, excluding) })
	_ = b.grow(-4 * int64(len(stamps)))
	return c, nil
}

// fill copies a stretch of h into the columns.
func (c *columns) fill(h *history.History, s stretch, stamps []int32, codes [][4]uint8, excluding bool) {
	from, next := h.Columns(), slices.Clone(s.starts)
	for i := s.from; i < s.to; i++ {
		key := from.Key[i]
		k := int(next[key])
		next[key]++
		inv := from.Index[i]
		ret := from.Ret[i]
		if stamps != nil {
			inv = stamps[inv]
			if ret >= 0 {
				ret = stamps[ret]
			}
		}
		code := codes[from.Kind[i]][from.Type[i]&3]
		val, out := from.In[i], from.Out[i]
		if code == reading {
			val = out
		}
		if code >= open {
			ret = never
		}
		c.inv[k], c.ret[k], c.code[k], c.read[k] = inv, ret, code, val
		if code&(swapping|failing) != 0 {
			c.swap(h, i, k, excluding)
		}
	}
}

// codesOf returns a lookup table of operation codes, indexed as codes[kind][outcome]. swaps is true
// if h has compare-and-sets.
func codesOf(h *history.History) (codes [][4]uint8, swaps bool) {
	codes = make([][4]uint8, len(h.Fs()))
	for f, name := range h.Fs() {
		switch name {
		case "read":
			codes[f] = [4]uint8{history.OK: reading}
		case "write":
			codes[f] = [4]uint8{history.OK: writing, history.Info: writing | open}
		case "cas":
			codes[f] = [4]uint8{history.OK: swapping, history.Info: swapping | open, history.Fail: failing}
			swaps = true
		default:
			codes[f] = [4]uint8{history.OK: alien, history.Info: alien, history.Fail: alien}
		}
	}
	return codes, swaps
}

// swap copies compare-and-set i of the history to position k. A failed compare-and-set that
// returned the actual value is a read of that value. Other failed compare-and-sets are used only if
// excluding is set: they prove that the register did not have the expected value.
func (c *columns) swap(h *history.History, i, k int, excluding bool) {
	if !c.read[k].IsPair() {
		c.code[k] = alien
		return
	}
	from, to := h.Pair(c.read[k])
	c.read[k], c.from[k] = to, from
	if c.code[k] != failing {
		return
	}
	switch o := h.Observed(i); {
	case o != history.None:
		c.code[k], c.read[k] = reading, o
	case excluding && h.Error(i) == "":
		c.read[k] = from
	default:
		c.code[k] = dropped
	}
}

// stampsOf returns, for each event of h, its position in chronological order. If byKey is set, the
// events of each key are numbered separately. It returns nil if each position equals the index of
// the event. O(n).
func stampsOf(h *history.History, byKey bool, b *budget) ([]int32, error) {
	if !h.Tied() && !byKey {
		return nil, nil
	}
	if err := b.grow(4 * int64(h.EventCount())); err != nil {
		return nil, err
	}
	if !h.Tied() {
		return stampsByKey(h), nil
	}
	const nobody = math.MinInt32
	s := make([]int32, h.EventCount()) // per event: initially i if it invokes operation i, ^i if it completes it; then overwritten with its position
	for e := range s {
		s[e] = nobody
	}
	for i := range h.Len() {
		s[h.Index(i)] = int32(i) //nolint:gosec // fewer than 2^31 events
		if r := h.Ret(i); r >= 0 {
			s[r] = ^int32(i) //nolint:gosec // fewer than 2^31 events
		}
	}
	when := func(who int32) time.Duration {
		if who >= 0 {
			return h.Invoke(int(who))
		}
		return h.Done(int(^who))
	}
	next := make([]int32, len(h.Keys())) // per key: the next position
	stamp := func(i int32) int32 {
		k := 0
		if byKey {
			k = h.KeyID(int(i))
		}
		next[k]++
		return next[k] - 1
	}
	for from := 0; from < len(s); {
		if s[from] == nobody {
			from++
			continue
		}
		at, to := when(s[from]), from+1
		for to < len(s) && (s[to] == nobody || when(s[to]) == at) {
			to++
		}
		for e := from; e < to; e++ { // at equal times, invocations come first
			if s[e] >= 0 {
				s[e] = stamp(s[e])
			}
		}
		for e := from; e < to; e++ {
			if s[e] < 0 && s[e] != nobody {
				s[e] = stamp(^s[e])
			}
		}
		from = to
	}
	return s, nil
}

// stampsByKey is the fast path of stampsOf, for a history whose events are in chronological order.
func stampsByKey(h *history.History) []int32 {
	from := h.Columns()
	s := make([]int32, h.EventCount()) // per event: initially 1 + its key, or 0 for a fault
	for i, key := range from.Key {
		s[from.Index[i]] = key + 1
		if r := from.Ret[i]; r >= 0 {
			s[r] = key + 1
		}
	}
	next := make([]int32, len(h.Keys())+1)
	for e, key := range s {
		s[e] = next[key]
		next[key]++
	}
	return s
}
