// Package znodes checks ZooKeeper's standard watches. Each reply has the zxid of its server, and lists
// the events that came before it. So a watch must have fired before the first reply whose zxid
// includes a change after the watch was set. No rule depends on how long an event takes.
//
// The checker sorts the acknowledged changes of each znode, and then follows all sessions in one pass.
// It looks at a watch only when the watch begins and ends.
//
// Several changes may cause one event, and an expired session gets none. After a reconnect, events come in any order, a
// recreated znode is "changed", and one with two watches is "deleted" twice.
package znodes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage/advice"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/notify"
)

// Names of anomalies.
const (
	// Lost means that a watch did not fire, although its session saw a state after a change.
	Lost = "lost-event"
	// Late means that the event came only after such a state.
	Late = "late-event"
	// Reordered means that the events on one connection do not have the order of their changes.
	Reordered = "reordered-event"
	// Duplicate means that a watch fired twice.
	Duplicate = "duplicate-event"
	// Unexpected means that an event came without a watch, or without a change.
	Unexpected = "unexpected-event"
	// Wrong means that the type of an event is not that of its change.
	Wrong = "wrong-event"
	// Regression means that a session saw an older state than before.
	Regression = "session-regression"
)

// New returns the "znodes" checker.
func New() checker.Checker {
	return checker.Func("znodes", func(ctx context.Context, h *history.History) checker.Result {
		found, ok := checker.Find(ctx, h, "zxids", 0)
		if !ok {
			return found.Done()
		}
		c := &check{Findings: found, h: h, keys: map[string]int{}}
		c.collect()
		sessions := map[history.Process]*session{}
		for i := range h.Len() {
			if c.Step(); h.Type(i) != history.OK {
				continue
			}
			s := sessions[h.Process(i)]
			if s == nil {
				s = &session{watches: map[slot]watch{}}
				sessions[h.Process(i)] = s
			}
			c.reply(s, i)
		}
		for _, p := range slices.Sorted(maps.Keys(sessions)) {
			c.endSession(sessions[p])
		}
		c.coverage()
		return c.Done()
	})
}

type check struct {
	*checker.Findings

	h      *history.History
	keys   map[string]int
	znodes []znode

	// What the run has exercised.
	existsEvents, dataEvents, childEvents, restoredEvents, moves int
}

// slot is the place of a watch. Setting a watch again before it has fired changes nothing.
type slot struct{ key, table int }

type watch struct {
	op      int   // the read that set it
	zxid    int64 // every change above this zxid must end the watch
	existed bool
	shown   int // the first read that showed a newer state of the znode, or -1
	fired   int // the operation that received the event, or -1
	// excused is true if the watch replaced one whose event was missing, and may still come.
	excused bool
}

// seen is a reply.
type seen struct {
	op   int
	zxid int64
}

// event is an event whose change has at least the given zxid.
type event struct {
	change
	key, got int // got is the operation that received it
}

type session struct {
	watches map[slot]watch
	replies []seen
	highest seen
	newest  event // of this connection
	// restoring is true between Disconnected and Reconnected.
	restoring bool
	// twice has the keys with two watches, for which a server that restores them sends two deletions.
	twice []int
	// absent has the keys with a watch for their creation, unless they never change again.
	absent map[int]bool
}

// reply processes operation i: first what came before its reply, and then the reply.
func (c *check) reply(s *session, i int) {
	out, zxid, ok := c.result(i)
	if !ok {
		c.Unknown(fmt.Sprintf("the result of event %d has no zxid, so the workload watch did not record it", c.h.Ret(i)))
		return
	}
	events, _ := out[eventsField].([]any)
	for _, e := range events {
		c.Step()
		text, _ := e.(string)
		c.notice(s, i, text)
	}
	if n := len(s.replies); n > 0 && c.h.ServerID(s.replies[n-1].op) != c.h.ServerID(i) {
		c.moves++
	}
	if zxid < s.highest.zxid {
		c.olderServer(s, i, zxid)
	}
	s.replies = append(s.replies, seen{i, zxid})
	if f := c.h.F(i); f == Exists || f == GetData || f == GetChildren {
		c.read(s, i, out, zxid)
	}
	if zxid > s.highest.zxid {
		s.highest = seen{i, zxid}
	}
}

// notice processes one element of the events of operation i.
func (c *check) notice(s *session, i int, text string) {
	switch kind, rest, _ := strings.Cut(text, " "); kind {
	case notify.Disconnected:
		s.restoring, s.newest = true, event{}
	case notify.Reconnected:
		zxid, _ := strconv.ParseInt(rest, 10, 64)
		c.reconnected(s, i, zxid)
	case notify.Expired:
		c.endSession(s)
		*s = session{watches: map[slot]watch{}}
	default:
		c.event(s, i, kind, rest)
	}
}

// reconnected lets the watches for a creation begin again. They miss a znode that was created and
// deleted without a connection.
func (c *check) reconnected(s *session, i int, zxid int64) {
	s.restoring, s.twice = false, nil
	for key := range s.absent {
		c.Step()
		at := slot{key, dataTable}
		w := s.watches[at]
		last := c.znodes[key].upTo(dataTable, zxid)
		exists := last.zxid > w.zxid && last.kind != notify.Deleted && c.certain(key, i)
		if !exists && !c.overdue(s, at, w) {
			w.zxid = max(w.zxid, zxid)
			s.watches[at] = w
		}
		if c.znodes[key].after(dataTable, zxid).op < 0 {
			delete(s.absent, key)
		}
	}
}

// event processes an event that operation i received.
func (c *check) event(s *session, i int, kind, name string) {
	key, known := c.keys[name]
	if !known {
		c.unwatched(i, kind, name, -1)
		return
	}
	ended, before, excused := 0, -1, false
	for table := range 2 {
		if kind != notify.Deleted && (kind == notify.Children) != (table == childTable) {
			continue
		}
		at := slot{key, table}
		w, set := s.watches[at]
		switch {
		case !set:
			continue
		case w.fired >= 0:
			before, excused = max(before, w.fired), excused || w.excused
		default:
			ended++
			c.fire(s, i, kind, at, w)
			w.fired = i
			s.watches[at] = w
			if table == dataTable {
				delete(s.absent, key)
			}
		}
	}
	second := slices.Index(s.twice, key)
	switch {
	case ended == 2 && s.restoring:
		s.twice = append(s.twice, key)
	case ended > 0 || excused:
	case kind == notify.Deleted && second >= 0:
		s.twice = slices.Delete(s.twice, second, second+1)
	default:
		c.unwatched(i, kind, name, before)
	}
}

// fire checks an event that ends the watch w.
func (c *check) fire(s *session, i int, kind string, at slot, w watch) {
	switch {
	case at.table == childTable:
		c.childEvents++
	case w.existed:
		c.dataEvents++
	default:
		c.existsEvents++
	}
	cause, certain := c.znodes[at.key].after(at.table, w.zxid), c.certain(at.key, i)
	switch {
	case w.excused:
	case c.overdue(s, at, w):
		c.missed(s, at, w, i)
	case certain && (cause.op < 0 || c.h.Index(cause.op) > c.h.Ret(i)):
		c.causeless(i, kind, at, w)
	case s.restoring && at.table == dataTable && w.existed == (kind == notify.Created):
		c.wrongRestoredType(i, kind, at, w)
	case s.restoring: // the server compares states, in the order of the client's request
		c.restoredEvents++
	case certain && cause.kind != kind:
		c.wrongType(i, kind, at, w, cause)
	case cause.zxid < s.newest.zxid:
		c.reordered(s.newest, event{cause, at.key, i})
	case certain:
		s.newest = event{cause, at.key, i}
	}
}

// overdue reports whether a reply of the session has shown a state in which w must have fired.
func (c *check) overdue(s *session, at slot, w watch) bool {
	return w.shown >= 0 || c.znodes[at.key].after(at.table, w.zxid).zxid <= s.replies[len(s.replies)-1].zxid
}

// read checks the state that a read found, and sets its watch.
func (c *check) read(s *session, i int, out map[string]any, zxid int64) {
	at, field := slot{c.h.KeyID(i), dataTable}, mzxidField
	if c.h.F(i) == GetChildren {
		at.table, field = childTable, pzxidField
	}
	modified, found := out[field].(int64)
	if z := &c.znodes[at.key]; zxid >= s.highest.zxid {
		last := z.upTo(at.table, s.highest.zxid)
		gone := !found && last.op >= 0 && last.kind != notify.Deleted && z.after(at.table, last.zxid).zxid > zxid && c.certain(at.key, i)
		if gone || found && last.zxid > modified {
			c.olderZnode(s, i, last)
		}
	}
	w, set := s.watches[at]
	waits := set && w.fired < 0
	if waits && w.shown < 0 && (found != w.existed || modified > w.zxid) {
		w.shown = i
		s.watches[at] = w
	}
	if c.h.In(i) != history.True || !found && c.h.F(i) != Exists || waits && !c.overdue(s, at, w) {
		return
	}
	if waits {
		c.missed(s, at, w, -1)
	}
	s.watches[at] = watch{op: i, zxid: zxid, existed: found, shown: -1, fired: -1, excused: waits}
	switch {
	case !found && s.absent == nil:
		s.absent = map[int]bool{at.key: true}
	case !found:
		s.absent[at.key] = true
	case at.table == dataTable:
		delete(s.absent, at.key)
	}
}

// endSession reports the watches that should have fired.
func (c *check) endSession(s *session) {
	var lost []slot
	for at, w := range s.watches {
		if c.Step(); w.fired < 0 && c.overdue(s, at, w) {
			lost = append(lost, at)
		}
	}
	slices.SortFunc(lost, func(a, b slot) int { return s.watches[a].op - s.watches[b].op })
	for _, at := range lost {
		c.Step()
		c.missed(s, at, s.watches[at], -1)
	}
}

// coverage makes the verdict unknown if the run has not exercised a part of the rules.
func (c *check) coverage() {
	var missing []string
	for _, x := range []struct {
		figure  string
		n       int
		missing string
	}{
		{"exists_events", c.existsEvents, "no watch on a missing znode fired"},
		{"data_events", c.dataEvents, "no watch on the data of a znode fired"},
		{"child_events", c.childEvents, "no watch on the children of a znode fired"},
		{"restored_events", c.restoredEvents, "no watch fired when its session reconnected"},
	} {
		if c.Figures[x.figure] = float64(x.n); x.n == 0 {
			missing = append(missing, x.missing)
		}
	}
	c.Figures["session_moves"] = float64(c.moves)
	if nodes := slices.DeleteFunc(slices.Clone(c.h.Nodes()), func(n string) bool { return n == "" }); c.moves == 0 && len(nodes) > 1 {
		missing = append(missing, "no session moved to another server")
	}
	if missing != nil && c.Verdict == checker.Valid {
		c.Unknown(strings.Join(missing, "; ") + ": " + advice.Longer(c.h))
	}
}
