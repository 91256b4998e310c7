// Package course follows the key of an anomaly through a history. A witness has only the operations that prove the
// anomaly. A reader also needs to know when the key was still right, what has touched it since, and when its lease or
// its time to live ended.
package course

import (
	"cmp"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/answers"
	"github.com/faultline-dev/faultline/checker/cachedstores"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/sessions"
	"github.com/faultline-dev/faultline/checker/watches/revisions"
	"github.com/faultline-dev/faultline/history"
)

// None stands for an operation that a course does not have.
const None = answers.None

// A Course is what has happened to the key of an anomaly. Operations are given by their positions in the history.
type Course struct {
	// Steps has all operations of the course, in the order of their invocations.
	Steps []int
	// Touches are those of the steps that are only background, so that a long story can omit them.
	Touches []int

	// Wrong has the wrong answer, and Change has made the state that this answer contradicts.
	Wrong, Change int
	// LastGood has seen that state. FirstBad has already missed it before Wrong.
	LastGood, FirstBad int
	// Old has set an earlier value of a cache's key, whose time to live a server may have kept. OldEnd has deleted or
	// replaced that value.
	Old, OldEnd int
	// Past has the steps that are there only for the sake of that earlier value.
	Past []int

	// The damage has happened between From and To. The damaged state has existed from Since on.
	Since, From, To time.Duration
	// Deadlines are the ends of the leases and times to live that the steps were given.
	Deadlines []Deadline
	// Event is what Change has done in a store with revisions. Its revision is 0 in other stores.
	Event Event
	// Form is that of the anomaly.
	Form string
}

// A Deadline is the end of the lease or the time to live that an operation was given.
type Deadline struct {
	Op int
	At time.Duration
}

// follower builds a course.
type follower struct {
	Course

	h       *history.History
	anomaly checker.Anomaly
}

// Of returns the course of an anomaly. It has no steps if no operation shows the anomaly.
func Of(h *history.History, a checker.Anomaly) Course {
	f := &follower{h: h, anomaly: a}
	f.Course = Course{Change: None, LastGood: None, FirstBad: None, Old: None, OldEnd: None, Form: a.Form}
	f.Wrong, f.Steps = answers.Wrong(h, a), slices.Clone(answers.Course(h, a))
	if refused := refusedReply(h, a); refused != None {
		f.Wrong, f.Steps = refused, []int{refused}
	}
	if len(f.Steps) == 0 {
		return f.Course
	}
	f.bound()
	f.shorten()
	has := func(kind string) bool { return slices.Contains(h.Fs(), kind) }
	switch {
	case has(locks.Acquire):
		f.followLock()
	case f.Wrong == None, has(cachedstores.Load):
	case has(sessions.Open):
		f.followSession()
	case has(revisions.Watch):
		f.followRevisions()
	case has(caches.Set):
		f.followEntry()
	default:
		f.followValue()
	}
	slices.Sort(f.Steps)
	return f.Course
}

// impossibleReply is the anomaly that a client finds in a single reply.
const impossibleReply = "impossible-reply"

// refusedReply returns the operation whose client has refused the reply as impossible, or None. The runner records
// that anomaly directly after the operation's error.
func refusedReply(h *history.History, a checker.Anomaly) int {
	last := None
	if a.Name != impossibleReply || len(a.Ops) > 0 {
		return None
	}
	for i := 0; i < h.Len() && h.Invoke(i) <= a.Time; i++ {
		if h.Type(i) != history.OK && h.Done(i) <= a.Time && (last == None || h.Done(i) > h.Done(last)) {
			last = i
		}
	}
	return last
}

// end returns when an operation has returned or, if its outcome is unknown, when it was invoked.
func (f *follower) end(i int) time.Duration {
	if f.h.Return(i) == history.Forever {
		return f.h.Invoke(i)
	}
	return f.h.Return(i)
}

// bound sets the times of a course about which only the witness is known.
func (f *follower) bound() {
	f.From = history.Forever
	for _, i := range f.Steps {
		f.From, f.To = min(f.From, f.h.Invoke(i)), max(f.To, f.end(i))
	}
	if f.Wrong != None {
		f.To = f.end(f.Wrong)
	}
	f.Since = f.From
}

// Four operations show a lost update. A cycle of transactions makes sense only as a whole, and most have fewer than six.
const (
	maxProof = 4
	maxCycle = 6
)

// shorten keeps of a long witness the first operation, the wrong one, and the last ones before that.
func (f *follower) shorten() {
	room := maxProof
	if len(f.anomaly.Edges) > 0 {
		room = maxCycle
	}
	slices.SortStableFunc(f.Steps, func(a, b int) int { return cmp.Compare(f.end(a), f.end(b)) })
	last := slices.Index(f.Steps, f.Wrong)
	if last < 0 && f.anomaly.Name == "nonlinearizable" { // its time is the first return that no order explains
		last = slices.IndexFunc(f.Steps, func(i int) bool { return f.h.Done(i) == f.anomaly.Time })
	}
	if last < 0 {
		last = len(f.Steps) - 1
	}
	f.Steps = f.Steps[:min(len(f.Steps), max(last+1, room))]
	if extra := len(f.Steps) - room; extra > 0 {
		f.Steps = slices.Delete(f.Steps, 1, 1+extra)
	}
}

// add makes an operation a step, unless it is None.
func (f *follower) add(i int) {
	if i != None && !slices.Contains(f.Steps, i) {
		f.Steps = append(f.Steps, i)
	}
}

// maxTouches keeps a busy key from filling the story.
const maxTouches = 3

// addTouches adds the last operations that match, and have ended between two times.
func (f *follower) addTouches(from, to time.Duration, matches func(history.Operation) bool) {
	for range maxTouches {
		i := f.last(func(i int, o history.Operation) bool {
			isWithin := from < f.end(i) && f.end(i) < to
			return isWithin && o.Type != history.Fail && !slices.Contains(f.Steps, i) && matches(o)
		})
		if i != None {
			f.Steps, f.Touches = append(f.Steps, i), append(f.Touches, i)
		}
	}
}

// maxSearched limits the operations on the key that one search decodes. Most keys have about a hundred.
const maxSearched = 3000

// last returns the last operation on the key that matches, and was invoked before the course ended. It may return None.
func (f *follower) last(matches func(int, history.Operation) bool) int {
	anchor := f.Wrong
	if anchor == None {
		anchor = f.Steps[0]
	}
	start := anchor
	for start+1 < f.h.Len() && f.h.Invoke(start+1) < f.To {
		start++
	}
	left := maxSearched
	for i := start; i >= 0 && left > 0; i-- {
		if f.h.KeyID(i) != f.h.KeyID(anchor) {
			continue
		}
		if left--; matches(i, f.h.Operation(i)) {
			return i
		}
	}
	return None
}

// lastStep returns the last of the steps that matches, apart from the wrong one. It may return None.
func (f *follower) lastStep(matches func(history.Operation) bool) int {
	last := None
	for _, i := range f.Steps {
		if i != f.Wrong && f.h.Invoke(i) < f.To && matches(f.h.Operation(i)) {
			last = max(last, i)
		}
	}
	return last
}

// setChange names the operation whose effect is damaged.
func (f *follower) setChange(i int) {
	if i != None {
		f.add(i)
		f.Change, f.Since, f.From = i, f.h.Invoke(i), f.h.Invoke(i)
	}
}

// findLastGood adds the last answer that shows the change. Only an answer of the wrong node proves that this node has
// ever had the change, so no other answer narrows the time of the damage.
func (f *follower) findLastGood(shows func(history.Operation) bool) {
	wrong, change := f.h.Operation(f.Wrong), f.h.Operation(f.Change)
	isGood := func(i int, o history.Operation) bool {
		return o.Type == history.OK && i > f.Change && o.Return < wrong.Invoke && o.Return > change.Invoke && shows(o)
	}
	f.LastGood = f.last(func(i int, o history.Operation) bool { return o.At() == wrong.At() && isGood(i, o) })
	if f.LastGood != None {
		f.From = f.h.Invoke(f.LastGood)
	} else if f.lastStep(func(o history.Operation) bool { return isGood(f.h.At(o.Index), o) }) == None {
		f.LastGood = f.last(isGood)
	}
	f.add(f.LastGood)
}

// addDeadline notes when the lease of a successful operation ends. A field of its result has the length.
func (f *follower) addDeadline(i int, field string) {
	if i == None || f.h.Type(i) != history.OK {
		return
	}
	fields, _ := f.h.Operation(i).Out.(map[string]any)
	if length, _ := fields[field].(int64); length > 0 {
		f.Deadlines = append(f.Deadlines, Deadline{i, f.h.Return(i) + time.Duration(length)})
	}
}

// Deadline returns the end of the lease or the time to live of an operation.
func (c Course) Deadline(op int) (at time.Duration, has bool) {
	for _, d := range c.Deadlines {
		if d.Op == op {
			return d.At, true
		}
	}
	return 0, false
}
