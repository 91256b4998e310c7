package locks

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// grant is a decoded operation on a lock or on the data that it guards.
type grant struct { //nolint:recvcheck // only the method that decodes a grant needs a pointer
	op    int
	f     string
	typ   history.Type
	owner string
	token int64
	lease time.Duration
	inv   time.Duration
	ret   time.Duration // ret is history.Forever if the operation may still take effect
	saw   bool          // it failed because another client held the lock
	// These times are 0 if the event did not happen. until is when the holder stopped relying on
	// its lease. lost is when it learned that it had lost the lock. resumed is when it sent this
	// update after a stall.
	until, lost, resumed time.Duration
	// before and after are the old and new value of an update. knows is true if both were recorded.
	before, after string
	knows         bool
	// reader is a later update that read this update's value. It is set only if this update's
	// outcome is unknown.
	reader *grant
	// final is Probe or Spare for an acquire after the last fault. Then patience is set too.
	final         string
	ttl, patience time.Duration
	// waiting is set if the client refused this acquire, since it still worked on an operation of this owner.
	waiting string
	// shared is set for a reader. renews is set if a scenario relies on renewals of the lease.
	shared, renews bool
	raised, visits bool // see Raised and Visits
}

// read decodes all operations.
func (j *job) read() {
	h := j.h
	j.ends = map[history.Process]moment{}
	j.ops = make([]grant, h.Len())
	for i := range h.Len() {
		if j.Findings != nil { // nil when called from Holds
			j.Step()
		}
		g := grant{op: i, f: h.F(i), typ: h.Type(i), inv: h.Invoke(i), ret: h.Return(i), saw: h.Observed(i) != history.None}
		g.fields(h, i)
		j.ops[i] = g
		end := h.Done(i)
		if end == history.Forever {
			continue // no completion, so the client may already have lost its lock
		}
		if e, ok := j.ends[h.Process(i)]; !ok || end >= e.at {
			j.ends[h.Process(i)] = moment{end, i}
		}
	}
}

// fields decodes an operation's owner, token and other fields. Values in the completion override
// those in the invocation.
func (g *grant) fields(h *history.History, i int) {
	g.owner = model.Owner(h, i)
	known := 0
	for _, v := range []history.Value{h.In(i), h.Out(i)} {
		m, ok := h.Go(v).(map[string]any)
		if !ok {
			continue
		}
		if n, ok := m["token"].(int64); ok {
			g.token = n
		}
		if final, ok := m["final"].(string); ok {
			g.final, g.patience = final, duration(m, "patience_ns", 0)
		}
		if owner, ok := m["waiting"].(string); ok {
			g.waiting = owner
		}
		g.shared = g.shared || m[Shared] == true
		g.renews = g.renews || m["renews"] == true
		g.raised = g.raised || m[Raised] == true
		g.visits = g.visits || m[Visits] == true
		g.ttl = duration(m, "ttl_ns", g.ttl)
		g.lease = duration(m, "lease_ns", g.lease)
		g.until = duration(m, "until_ns", g.until)
		g.lost = duration(m, "lost_ns", g.lost)
		g.resumed = duration(m, "resumed_ns", g.resumed)
		if x, ok := m["read"]; ok {
			g.before = text(x)
			known |= 1
		}
		if x, ok := m["write"]; ok {
			g.after = text(x)
		}
		if x, ok := m["wrote"]; ok {
			g.after = text(x)
			known |= 2
		}
	}
	g.knows = known == 3
}

// duration returns the field of m with the given name, or d if it is missing.
func duration(m map[string]any, name string, d time.Duration) time.Duration {
	if n, ok := m[name].(int64); ok {
		return time.Duration(n)
	}
	return d
}

// nothing is the text for a missing value.
const nothing = "nothing"

// text formats v. Distinct values yield distinct strings.
func text(v any) string {
	switch v := v.(type) {
	case nil:
		return nothing
	case string:
		return strconv.Quote(v)
	}
	return fmt.Sprint(v)
}

// hold is a period in which a client certainly held a lock.
type hold struct {
	grant
	end   ending
	bound time.Duration // when the lease expired by the holder's clock; history.Forever if there was no lease
}

// ending is the last time at which a lock is known to have been held. op is the operation that
// proves it.
type ending struct {
	at  time.Duration
	op  int
	why string
}

// promisedEnd returns when the lock's guarantee p stops covering this hold.
func (x hold) promisedEnd(p Promise) time.Duration {
	if p == WithinLease {
		return min(x.end.at, x.bound)
	}
	return x.end.at
}

// Hold is a period in which a client certainly relied on a lock. It starts when the acquire
// returned.
type Hold struct {
	Acquire int // index of the acquire in the history
	Until   time.Duration
	Ended   bool // the history shows how the hold ended
}

// Holds returns all holds in h, grouped by key.
func Holds(h *history.History) []Hold {
	j := job{h: h, stop: func() error { return nil }}
	j.read()
	var all []Hold
	for _, ops := range j.byKey() {
		for _, x := range j.holds(ops) {
			all = append(all, Hold{Acquire: x.op, Until: max(x.ret, x.end.at), Ended: x.end.why != lastHeard})
		}
	}
	return all
}

// holds returns the holds of one key, in order of start time. ops are the operations on this key.
func (j *job) holds(ops []grant) []hold {
	owners := map[string]*owner{}
	for _, g := range ops {
		if owners[g.owner] == nil {
			owners[g.owner] = &owner{}
		}
		owners[g.owner].add(g)
	}
	var holds []hold
	for _, g := range ops {
		if g.f != Acquire || g.typ != history.OK {
			continue
		}
		if j.stop() != nil {
			break
		}
		x := hold{grant: g, end: j.endOf(g, owners[g.owner].around(j.h, g))}
		if x.bound = g.until; g.until == 0 {
			x.bound = j.o.Deadline(g.inv, g.lease)
		}
		holds = append(holds, x)
	}
	slices.SortStableFunc(holds, func(a, b hold) int { return cmp.Compare(a.ret, b.ret) })
	return holds
}

// owner holds the operations of one owner on one lock.
type owner struct {
	ops []grant // in invocation order
	// released[i] is the index of the release in ops[:i+1] that returned last, or -1.
	released []int
}

func (o *owner) add(g grant) {
	n, last := len(o.ops), -1
	if n > 0 {
		last = o.released[n-1]
	}
	if g.f == Release && g.typ != history.Fail && (last < 0 || g.ret >= o.ops[last].ret) {
		last = n
	}
	o.ops, o.released = append(o.ops, g), append(o.released, last)
}

// around returns the operations that may have ended the hold begun by acquire g: those from g up to
// the owner's next acquire. If another process of the same owner released the lock while g was in
// progress, the list starts with that release.
func (o *owner) around(h *history.History, g grant) []grant {
	from, _ := slices.BinarySearchFunc(o.ops, g.op, func(x grant, op int) int { return cmp.Compare(x.op, op) })
	for from > 0 && o.ops[from-1].inv == g.inv {
		from--
	}
	to := from
	for to < len(o.ops) && (o.ops[to].inv < g.ret || o.ops[to].f != Acquire || o.ops[to].typ == history.Fail || o.ops[to].op == g.op) {
		to++
	}
	for next := to; to < len(o.ops) && o.ops[to].inv == o.ops[next].inv; {
		to++
	}
	until, _ := slices.BinarySearchFunc(o.ops, g.ret+1, func(x grant, at time.Duration) int { return cmp.Compare(x.inv, at) })
	for i := until - 1; i >= 0; i-- {
		if i = o.released[i]; i < 0 || o.ops[i].ret < g.inv {
			break
		}
		if h.Process(o.ops[i].op) != h.Process(g.op) {
			return o.ops[i:max(i+1, to)]
		}
	}
	return o.ops[from:to]
}

// lastHeard is the default reason for the end of a hold.
const lastHeard = "when its last operation ended"

// endOf returns the last time the holder is known to have relied on the lock acquired by g. own
// lists the same owner's operations.
func (j *job) endOf(g grant, own []grant) ending {
	for _, x := range own {
		if x.f == Release && x.typ != history.Fail && x.inv <= g.ret && x.ret >= g.inv && j.h.Process(x.op) != j.h.Process(g.op) {
			return ending{g.ret, x.op, "when another release by its owner may have taken effect"}
		}
	}
	again := history.Forever // when the owner next invoked an acquire; later releases do not belong to g
	for _, x := range own {
		if x.f == Acquire && x.op != g.op && x.typ != history.Fail && x.inv >= g.inv {
			again = min(again, x.inv)
		}
	}
	last := j.ends[j.h.Process(g.op)]
	end, said, released := ending{last.at, last.op, lastHeard}, false, false
	for k := len(own) - 1; k >= 0 && !released; k-- {
		if x := own[k]; x.f == Release && x.typ == history.OK && x.inv >= g.ret && x.inv <= again {
			// Any process of the owner may release the lock.
			end, said, released = ending{x.inv, x.op, "when it invoked the release"}, true, true
		}
	}
	for _, x := range own {
		if x.op == g.op || x.inv < g.ret || x.inv > end.at {
			continue
		}
		switch {
		case x.f == Lost:
			end, said = ending{x.inv, x.op, "when it learned that it had lost the lock"}, false
		case x.f == Acquire:
			end, said = ending{x.inv, x.op, "when it invoked acquire again"}, true
		case (x.f == NestedAcquire || x.f == NestedRelease) && x.typ != history.OK:
			end, said = ending{x.inv, x.op, "when it invoked a nested operation that did not succeed"}, true
		case x.f == Release && (!released || x.typ == history.Fail && x.saw):
			end, said = ending{x.inv, x.op, "when it invoked the release"}, true
		}
	}
	return shorten(g, end, said, own)
}

// shorten ends a hold earlier if the holder stopped relying on the lock: when its lease had expired
// by its own clock, or when it learned that it had lost the lock. A later update by the holder
// proves that it still relied on the lock. If nothing else is known, the hold ends with its lease.
func shorten(g grant, end ending, said bool, own []grant) ending {
	last, until := end.at, g.until
	if until == 0 && !said && g.lease > 0 {
		until = g.inv + g.lease
	}
	if until > 0 && until < end.at {
		end.at, end.why = max(g.ret, until), "when its lease expired by its own clock"
	}
	for _, x := range own {
		if x.inv >= g.ret && x.lost > 0 && x.lost < end.at {
			end = ending{max(g.ret, x.lost), x.op, "when it learned that it had lost the lock"}
		}
	}
	for _, x := range own {
		if at := x.sent(); x.f == Update && x.inv >= g.ret && x.inv <= last && at > end.at {
			end = ending{at, x.op, "when it sent an update"}
		}
	}
	return end
}

// sent returns the earliest time at which an update may have been sent, or 0 if it may never have
// been sent.
func (g grant) sent() time.Duration {
	if g.resumed == 0 && g.typ == history.OK {
		return g.inv
	}
	return g.resumed
}
