package history

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/history/internal/guess"
	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// noTime is the time of an event that has none.
const noTime = time.Duration(math.MinInt64)

// times reads the times of events. The unit of plain numbers is known only at the end. Until then,
// the History holds them as they are or, once one has a fraction, as (time - base) × scale.
type times struct {
	base, scale  int64 // scale is 0 while all times are whole
	known        bool  // some time had a unit, and is stored in nanoseconds
	bare         bool  // some time had none
	dates        bool
	parser       guess.DateParser
	unreadable   error // the first time that was not understood
	unreadableAt int   // its event
	grouping     guess.Grouping
	unused       bool // the order of the lines counts instead

	last           time.Duration
	rising, steady bool // no time is before, or not after, that of the previous event
}

// timeOf returns the time in the first of two fields that the record has, or noTime.
func (l *loader) timeOf(t *syntax.Tape, r, other guess.Role) time.Duration {
	f := l.fields
	if f.At[r] == 0 && (l.fields.Syntax != syntax.EDN || l.fields.Shape == guess.Intervals) {
		r = other
	}
	at := f.Take(t, r)
	if at == 0 {
		return noTime
	}
	f.WatchNumber(&l.times.grouping, t, r)
	unit := f.From[r].Unit
	if l.TimeUnit != 0 {
		unit = l.TimeUnit
	}
	when := noTime
	if n := &t.Nodes[at]; n.Kind == syntax.Int {
		when = l.stamp(n.N, 0, unit)
	} else if n.Kind == syntax.Number || n.Kind == syntax.String {
		text := bytes.TrimSpace(t.Text(at))
		if r == guess.RoleReturn && guess.Never(text) {
			return noTime
		}
		when = l.parseTime(text, unit)
	}
	if when == noTime && l.times.unreadable == nil {
		l.times.unreadable = f.UnreadableTime(t, r)
		l.times.unreadableAt = l.h.events
	}
	return when
}

func (l *loader) parseTime(text []byte, unit time.Duration) time.Duration {
	if len(text) > guess.MaxName {
		return noTime
	}
	if whole, nanos, ok := guess.DecimalTime(text); ok {
		return l.stamp(whole, nanos, unit)
	}
	if date, ok := l.times.parser.ParseBytes(text); ok {
		l.times.dates = true
		return l.stamp(date.UnixNano(), 0, time.Nanosecond)
	}
	s := string(text)
	if d, err := time.ParseDuration(strings.ReplaceAll(s, " ", "")); err == nil {
		return l.stamp(int64(d), 0, time.Nanosecond)
	}
	if whole, nanos, ok := guess.DecimalTime(guess.Ungrouped(text)); ok {
		return l.stamp(whole, nanos, unit)
	}
	if x, _, err := syntax.ParseNumber(s); err == nil { // 1.5e-3, 7/2, 12N
		if f, ok := x.(float64); ok {
			x = strconv.FormatFloat(f, 'f', -1, 64)
		}
		if whole, nanos, ok := guess.DecimalTime(fmt.Append(nil, x)); ok {
			return l.stamp(whole, nanos, unit)
		}
	}
	return noTime
}

// roomy is the size up to which times can be subtracted without an overflow.
const roomy = 1 << 62

// stamp returns the stored form of whole + nanos/1e9 units, or noTime. unit is 0 if it is unknown.
func (l *loader) stamp(whole, nanos int64, unit time.Duration) time.Duration {
	t := &l.times
	if unit != 0 {
		if t.bare || l.plain && l.TimeUnit == 0 || max(whole, -whole) >= roomy/int64(unit) {
			return noTime
		}
		t.known = true
		return time.Duration(whole)*unit + unit/time.Second*time.Duration(nanos) + unit%time.Second*time.Duration(nanos)/time.Second
	}
	if t.known {
		return noTime
	}
	if t.bare = true; nanos == 0 && t.scale == 0 {
		return time.Duration(whole)
	}
	if max(whole, -whole) >= roomy/2 {
		return noTime
	}
	if t.scale == 0 {
		first, last := l.h.timeRange()
		if first <= last && max(last, -first) >= roomy/2 {
			return noTime
		}
		far := int64(0)
		if first <= last {
			far = max(last-whole, whole-first)
		}
		for t.base, t.scale = whole, 1; t.scale < 1e9 && far < roomy/20/t.scale; {
			t.scale *= 10
		}
		l.mapTimes(func(x int64) int64 { return (x - t.base) * t.scale })
	}
	whole -= t.base
	for t.scale > 1 && max(whole, -whole) >= roomy/2/t.scale {
		t.scale, t.steady = t.scale/10, false
		l.mapTimes(func(x int64) int64 { return floorDiv(x, 10) })
	}
	return time.Duration(whole*t.scale + nanos/(1e9/t.scale))
}

func floorDiv(a, b int64) int64 {
	if a < 0 {
		a -= b - 1
	}
	return a / b
}

func isTime(x int64) bool { return x != int64(noTime) && x != int64(Forever) }

// mapTimes changes all times with a function that keeps their order.
func (l *loader) mapTimes(f func(int64) int64) {
	change := func(x *int64) {
		if isTime(*x) {
			*x = f(*x)
		}
	}
	h := l.h
	for i := range h.Len() {
		change(&h.invoke[i])
		change(&h.done[i])
	}
	for i := range h.Faults {
		change((*int64)(&h.Faults[i].Time))
	}
	change((*int64)(&l.times.last))
}

// timeRange returns the first and the last time. first is above last if there is none.
func (h *History) timeRange() (first, last int64) {
	first, last = math.MaxInt64, math.MinInt64
	faults := make([]int64, len(h.Faults))
	for i, e := range h.Faults {
		faults[i] = int64(e.Time)
	}
	for _, column := range [][]int64{h.invoke, h.done, faults} {
		for _, x := range column {
			if isTime(x) {
				first, last = min(first, x), max(last, x)
			}
		}
	}
	return first, last
}

// finishTimes converts the times to nanoseconds since the start.
func (l *loader) finishTimes() {
	t, h := &l.times, l.h
	if l.endLine && t.rising && t.scale == 0 && !t.known && l.plain {
		return
	}
	first, last := h.timeRange()
	if first > last {
		return
	}
	scale, unit, rebase := max(t.scale, 1), time.Nanosecond, t.dates || first < 0 && t.scale == 0
	start := float64(t.base) + float64(first)/float64(scale)
	gap := (float64(last) - float64(first)) / float64(scale) / float64(max(h.events-1, 1))
	unitName := map[time.Duration]string{time.Nanosecond: "nanoseconds", time.Microsecond: "microseconds", time.Millisecond: "milliseconds", time.Second: "seconds"}
	switch epoch := guess.SinceEpoch(start, gap); {
	case t.known:
		rebase = rebase || epoch == time.Nanosecond
	case t.scale == 0 && (l.literal || l.endLine):
	case epoch != 0:
		unit, rebase = epoch, true
		l.note("the times are taken as %s since 1970, and shown from the first event on; --time-unit changes the unit", unitName[unit])
	case t.scale != 0:
		unit = time.Second
		l.note("the times have fractions, and are taken as seconds; --time-unit changes that")
	case gap < 100 && h.events > 1:
		h.origin.untimed = true
		if last > first {
			l.note("the times are too close for nanoseconds, so they only order the events; --time-unit gives their unit")
		}
	case gap < 10_000 && l.format != guess.FormatOwn && l.fields.Syntax != syntax.EDN:
		l.note("the times are taken as nanoseconds; --time-unit changes that")
	}
	if rebase = rebase || start < 0; !rebase && scale == 1 && unit == 1 && t.base == 0 {
		return
	}
	offset := 0.0
	if !rebase {
		offset = start * float64(unit)
	}
	span := float64(last) - float64(first)
	switch {
	case span >= roomy:
		l.mapTimes(func(x int64) int64 { return x/4 - first/4 })
		h.origin.untimed, t.steady = true, false
	case offset+span/float64(scale)*float64(unit) >= roomy:
		l.mapTimes(func(x int64) int64 { return x - first })
		h.origin.untimed = true
	case int64(unit) >= scale:
		l.mapTimes(func(x int64) int64 { return int64(math.Round(offset)) + (x-first)*(int64(unit)/scale) })
	default:
		l.mapTimes(func(x int64) int64 { return int64(offset) + (x-first)/(scale/int64(unit)) })
		t.steady = false
	}
}
