package history

import (
	"errors"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/history/internal/guess"
	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// The values of LoadOptions.Order.
const (
	byTime = "time"
	byFile = "file"
)

// survey compares the times of the clients' events with the order of the file. Events are named by
// their indexes, or -1.
type survey struct {
	timed, untimed int // numbers of events
	firstUntimed   int
	backs          int // events whose time is before that of the previous one
	firstBack      int
	// broken is an event that is before the previous one of its own process.
	broken int
	// contradiction completes an operation before one that stands above it in the file was invoked. A
	// program that logs each event as it happens cannot write that.
	contradiction int
	// The file shows overlapped invocations as concurrent with another operation, and late ones as
	// after an operation that their times overlap.
	overlapped, late int
	processes        int
}

func (l *loader) survey(codes []int32) survey {
	h := l.h
	s := survey{firstUntimed: -1, firstBack: -1, broken: -1, contradiction: -1}
	first := func(event *int, index int, found bool) {
		if found && *event < 0 {
			*event = index
		}
	}
	var previous openOperations
	last, invoked, done, open := int64(noTime), int64(noTime), int64(noTime), 0
	for index, code := range codes {
		if code == 0 {
			continue
		}
		i, at := h.event(code)
		if code < 0 {
			open--
		} else if s.overlapped += min(open, 1); h.retIdx[i] >= 0 {
			open++
		}
		if first(&s.firstUntimed, index, *at == int64(noTime)); *at == int64(noTime) {
			s.untimed++
			continue
		}
		if first(&s.firstBack, index, *at < last); *at < last {
			s.backs++
		}
		if s.timed, last = s.timed+1, *at; code < 0 {
			first(&s.broken, index, *at < h.invoke[i])
			done = max(done, *at)
			continue
		}
		before := previous.of(h.Process(i))
		if *before == 0 {
			s.processes++
		} else {
			first(&s.broken, index, isTime(h.done[*before-1]) && *at < h.done[*before-1])
		}
		first(&s.contradiction, h.Ret(i), isTime(h.done[i]) && h.done[i] < invoked)
		// Jepsen reads its clock a moment before it appends an event.
		if *at < done && (l.fields.Syntax != syntax.EDN || !isTime(h.done[i]) || done-*at > (h.done[i]-*at)/10) {
			s.late++
		}
		*before, invoked = code, max(invoked, *at)
	}
	return s
}

// event returns the operation and the time of an event of a client; see eventCodes.
func (h *History) event(code int32) (i int, at *int64) {
	if code > 0 {
		return int(code - 1), &h.invoke[code-1]
	}
	return int(-code - 1), &h.done[-code-1]
}

// finishOrder puts the events in their real order, and gives them times that rise.
func (l *loader) finishOrder() error {
	h, t := l.h, &l.times
	switch {
	case h.origin.uninvoked:
		l.usePositions()
		return nil
	case l.whole && l.Order == byFile:
		return &Error{l.name, 1, errors.New("the order of the lines cannot show which operations were concurrent, since each line is a whole operation; omit --order file")}
	case t.steady:
		return nil
	}
	codes := h.eventCodes()
	if t.rising {
		first, last := h.timeRange()
		if first == last && l.format != guess.FormatOwn && l.Order != byTime && !l.whole && !l.joined {
			l.note("all events have the same time, so the order of the lines is their order")
			l.usePositions()
			return nil
		}
		l.breakTies(codes, l.Order == byFile || l.Order != byTime && l.fields.Syntax == syntax.EDN && !l.whole && !l.joined)
		return nil
	}
	if l.Order == byFile {
		l.usePositions()
		return nil
	}
	if l.whole {
		return l.sortByTime(codes, false)
	}
	s := l.survey(codes)
	if s.untimed > 0 {
		return l.withoutTimes(s)
	}
	return l.chooseOrder(codes, s)
}

// withoutTimes orders a history in which some events have no time.
func (l *loader) withoutTimes(s survey) error {
	h := l.h
	at, cause := s.firstUntimed, errors.New("the event has no time")
	if l.times.unreadable != nil {
		at, cause = l.times.unreadableAt, l.times.unreadable
	}
	switch {
	case l.joined || l.Order == byTime:
		return h.ErrorAt(at, fmt.Errorf("%w; every event needs one to be ordered by time", cause))
	case s.contradiction >= 0 || l.times.unreadable != nil && l.fields.Syntax == syntax.CSV:
		return h.ErrorAt(at, fmt.Errorf("%w; correct that, or pass --order file if the lines are in the real order", cause))
	case s.timed > 0 || l.times.unreadable != nil:
		l.note("the order of the lines is the order of the events, because of %s: %v", l.where(at), cause)
	case l.fields.Syntax != syntax.Log:
		l.note("the events have no times, so the order of the lines is their order")
	}
	l.usePositions()
	return nil
}

// chooseOrder decides between times that go backwards and the order of the file.
func (l *loader) chooseOrder(codes []int32, s survey) error {
	h := l.h
	sorted := l.joined || l.Order == byTime
	live := s.overlapped > 0 && s.overlapped >= h.Len()/4 // the file looks written while the events happened
	switch {
	case s.broken >= 0 && !sorted && (live || s.processes == 1 || s.contradiction < 0 && s.late == 0):
		l.note("the clock of a process goes backwards in %s, so the times are ignored, and the order of the lines is the order of the events", l.where(s.broken))
		l.usePositions()
		return nil
	case s.broken >= 0:
		return h.ErrorAt(s.broken, errors.New("the time is before that of the previous event of the same process; use a monotonic clock, or pass --order file if the lines are in the real order"))
	case sorted:
	case s.backs == 0: // only the nemesis is out of order
		return l.sortByTime(codes, l.fields.Syntax == syntax.EDN)
	case s.contradiction < 0 && s.late <= s.overlapped:
		l.note("the time goes back a little in %s; the order of the lines is the order of the events, unless you pass --order time", l.where(s.firstBack))
		l.breakTies(codes, true)
		return nil
	case s.contradiction >= 0 && live && s.backs > max(8, h.Len()/20):
		return h.ErrorAt(s.contradiction, errors.New("the operation returns before one in an earlier line is invoked; pass --order time if all times are from one clock, or --order file if the lines are in the real order"))
	default:
		l.note("the time goes backwards in %s, so the events are sorted by time; all times must be from one clock, or pass --order file", l.where(s.firstBack))
	}
	return l.sortByTime(codes, false)
}

// usePositions makes the index of each event its time.
func (l *loader) usePositions() {
	h := l.h
	for i := range h.Len() {
		if h.invoke[i] = int64(h.invIdx[i]); h.retIdx[i] >= 0 {
			h.done[i] = int64(h.retIdx[i])
		}
	}
	for i := range h.Faults {
		h.Faults[i].Time = time.Duration(h.Faults[i].Index)
	}
	h.origin.untimed, l.times.unused = true, true
}

// breakTies settles the order of events with equal times: they are concurrent, or in the order of
// the file. In that order, it also moves an event whose time goes back.
func (l *loader) breakTies(codes []int32, inFileOrder bool) {
	h := l.h
	var c clock
	faults, invoked, decided := h.Faults, 0, -1
	now, returned, by := int64(-1), int64(noTime), int32(0)
	for index, code := range codes {
		var i int
		var at *int64
		if code == 0 {
			at, faults = (*int64)(&faults[0].Time), faults[1:]
			*at = max(*at, int64(c.last))
		} else {
			i, at = h.event(code)
		}
		if inFileOrder {
			if code < 0 {
				returned, by = *at, h.process[i]
			} else if code > 0 && *at == returned && by != h.process[i] && decided < 0 {
				decided = index
			}
			now = max(*at, now+1)
			*at = now
			continue
		}
		switch c.tick(time.Duration(*at), invoked); {
		case code == 0:
			*at = int64(c.start)
		case code > 0:
			*at = int64(c.invoke(h, h.Process(i), i))
			if invoked++; h.tied && decided < 0 {
				decided = index
			}
		default:
			*at = int64(c.now)
			c.complete(h, -code-1)
		}
	}
	switch {
	case decided < 0 || l.endLine || l.Order == byFile || l.Order == byTime:
	case inFileOrder:
		l.note("events with equal times, as in %s, are in the order of the lines; with --order time they are concurrent", l.where(decided))
	default:
		l.note("events with equal times, as in %s, are concurrent", l.where(decided))
	}
}
