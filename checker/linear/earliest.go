package linear

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/history"
)

// maxRecheck is the maximum number of operations that clashingOnly checks again.
const maxRecheck = 10_000

// clashingOnly repeats the check on just the chains involved in conflicts, which speeds up the
// search for the earliest violation. It returns false if this could hide an earlier violation.
func clashingOnly(z *zones, full view, c conflict) (*zones, conflict, bool) {
	if c.kind != kindZones && c.kind != kindChain || len(z.clashing) >= maxPairs || z.swaps && len(z.found) > 0 {
		return nil, c, false
	}
	in := make([]bool, len(z.blocks))
	lo, hi := int32(z.n), int32(-1) //nolint:gosec // fewer than 2^31 events
	for _, pair := range z.clashing {
		for _, b := range pair {
			for more := !in[b]; more; b = z.blocks[b].next {
				x := &z.blocks[b]
				in[b], more = true, x.next != 0
				lo, hi = min(lo, x.first), max(hi, x.last)
			}
		}
	}
	var ops []int32
	var col columns
	for k := lo; k <= hi; k++ {
		code := z.col.code[k]
		if code&(reading|writing|swapping) == 0 {
			continue
		}
		if b, ok := z.block(z.col.value(int(k))); !ok || !in[b] {
			continue
		}
		ops = append(ops, int32(full.at(int(k)))) //nolint:gosec // fewer than 2^31 operations
		col.inv, col.ret, col.code, col.read = append(col.inv, z.col.inv[k]), append(col.ret, z.col.ret[k]), append(col.code, code), append(col.read, z.col.value(int(k)))
		if z.swaps {
			col.from = append(col.from, z.col.from[k])
		}
	}
	if len(ops) > maxRecheck {
		return nil, c, false
	}
	col.written = col.read
	small, k, err := checkZones(full.subview(ops), col, newBudget(context.Background(), 0))
	return small, k, err == nil && (k.kind == kindZones || k.kind == kindChain)
}

// earliest finds the violation that became provable first. Starting from any violation c, it
// truncates the history just before c and checks again, until the prefix is linearizable. After a
// few rounds, it switches to bisection.
func earliest(whole, z *zones, c conflict) (*zones, conflict) {
	m := momentsOf(z.v.h)
	z.v = z.v.asOf(m.last(lastNeeded(z, c)))
	lo := -1 // the history up to this event is linearizable
	for round := 0; ; round++ {
		cut := m.first(z.v.cut) - 1
		if mid := m.last((lo + z.v.cut) / 2); round > 3 && mid < cut {
			cut = mid
		}
		if cut <= lo {
			return z, c
		}
		got, k, err := whole.prefix(cut)
		switch {
		case err != nil:
			return z, c
		case k.kind != kindNone:
			z, c = got, k
			z.v = z.v.asOf(m.last(lastNeeded(z, c)))
		case round <= 3:
			return z, c
		default:
			lo = cut
		}
	}
}

// moments holds the time of each event, to find events with equal times. It is nil if all times
// differ.
type moments []time.Duration

func momentsOf(h *history.History) moments {
	if !h.Tied() {
		return nil
	}
	m := make(moments, h.EventCount())
	for i := range h.Len() {
		m[h.Index(i)] = h.Invoke(i)
		if r := h.Ret(i); r >= 0 {
			m[r] = h.Done(i)
		}
	}
	for e := 1; e < len(m); e++ {
		m[e] = max(m[e], m[e-1]) // nemesis events inherit the time of the previous event
	}
	return m
}

// last returns the last event with the same time as event e.
func (m moments) last(e int) int {
	for e >= 0 && e+1 < len(m) && m[e+1] == m[e] {
		e++
	}
	return e
}

func (m moments) first(e int) int {
	for e > 0 && e < len(m) && m[e-1] == m[e] {
		e--
	}
	return e
}

// lastNeeded returns the index of the last event that is needed to prove violation c.
func lastNeeded(z *zones, c conflict) int {
	v, h := z.v, z.v.h
	last := 0
	add := func(k int32) { // the proof needs operation k to have returned
		if k >= 0 {
			i := v.at(int(k))
			if last = max(last, h.Index(i)); v.typ(i) != history.Info {
				last = max(last, h.Ret(i))
			}
		}
	}
	late := func(k int32) { // the proof needs operation k to have taken effect
		switch {
		case k < 0:
		case z.col.code[k] == reading:
			add(k)
		default:
			last = max(last, h.Index(v.at(int(k))), z.proofOf(k))
		}
	}
	switch c.kind {
	case kindPhantom:
		late(c.a)
	case kindFuture: // when read a returned, its value had not been written yet
		add(c.a)
	case kindChain:
		add(c.a)
		late(c.c)
	case kindZones:
		add(c.a)
		add(c.d)
		late(c.b)
		late(c.c)
	case kindTwice:
		late(c.a)
		late(c.b)
	case kindCycle: // the operations are in c.with
	case kindNone:
		return v.cut
	}
	for _, k := range c.with {
		late(k)
	}
	return min(last, v.cut)
}

// proofOf returns the earliest event proving that the write at position k took effect. This is the
// return of either the write or a read of its value. If there is no such event, it returns the last
// event of the view.
func (z *zones) proofOf(k int32) int {
	h := z.v.h
	at := int(^uint(0) >> 1)
	if z.col.code[k]&open == 0 {
		at = h.Ret(z.v.at(int(k)))
	}
	if b, ok := z.block(z.col.value(int(k))); ok {
		z.readers(b, func(k int32) { at = min(at, h.Ret(z.v.at(int(k)))) })
	}
	return min(at, z.v.cut)
}
