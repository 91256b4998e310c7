// Package sessions checks histories of sessions that own entries, such as etcd's leases and
// ZooKeeper's ephemeral znodes.
//
// Each list of a key's entries has a version, and shows the state at this version, however old.
// Entries have unique names, and only the end of their session deletes them. So a list that lacks
// an entry from an earlier version proves that the session has ended.
package sessions

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
)

// Kinds of operations, with the fields of their values. A completion repeats the fields of its
// invocation. If the system says that the session has ended, the operation fails with an
// observed value.
const (
	Open   = "open-session"  // session, ttl_ns → id, lease_ns
	Renew  = "renew-session" // session → lease_ns
	Close  = "close-session" // session, racing
	Create = "create-entry"  // session, entry → version
	List   = "list-entries"  // session or current or neither → version, entries (name → id of the owner)
	// Use sends a request that needs the session, mostly after its end. A refusal is a result, and no failure.
	Use = "use-session" // session, request, current (if it is linearizable) → accepted, version, left_ns, entries
	// Move continues a session at another node, and then writes over its former connection.
	Move = "move-session" // session → from (the former node, if it has reacted), accepted
)

// Racing is the field of a Close that lists the entries which the session has tried to create meanwhile.
const Racing = "racing"

// RacingEntries returns the field Racing of an operation's value, or nil.
func RacingEntries(value map[string]any) (names []string) {
	for _, name := range field[[]any](value, Racing) {
		names = append(names, fmt.Sprint(name))
	}
	return names
}

// Names of anomalies.
const (
	EarlyExpiry       = "early-expiry"
	LateExpiry        = "late-expiry"
	PartialExpiry     = "partial-expiry"
	Outlived          = "outlived-session"
	DeadSession       = "dead-session"
	MovedSession      = "moved-session"
	WrongOwner        = "wrong-owner"
	Regression        = "session-regression"
	StaleRead         = "stale-read"
	PhantomRead       = "phantom-read"
	AbortedRead       = "aborted-read"
	VersionRegression = "version-regression"
	DuplicateID       = "duplicate-id"
)

// New returns the checker "sessions". It takes O(n log n) time for n listed entries.
func New() checker.Checker {
	return checker.Func("sessions", func(ctx context.Context, h *history.History) checker.Result {
		found, ok := checker.Find(ctx, h, "", 0)
		if !ok {
			return found.Done()
		}
		c := &check{Findings: found, h: h, named: map[string]*session{}, entries: map[string]*entry{}, spans: faults.Spans(h), reported: map[[2]string]bool{}}
		c.read()
		c.contents()
		c.ends()
		c.freshness()
		c.lifetimes()
		c.refusals()
		c.coverage()
		return c.Done()
	})
}

// op is an operation of the workload.
type op struct {
	i            int // index in the history
	f, key, node string
	outcome      history.Type
	invoke, done time.Duration
	session      *session // nil for a list outside a session
	entry        string
	racing       []string // of a Close
	id           string
	lasts        time.Duration
	version      int64
	current      bool
	ended        bool
	owners       map[string]any // of a list, by the name of the entry
	names        []string       // the keys of owners, in order
	// The remaining fields belong to a Use or a Move.
	request, from string
	accepted      bool
	left          time.Duration
}

type session struct {
	name    string
	open    *op   // nil unless it was acknowledged
	ops     []*op // all but the uses, which neither keep it alive nor prove its end
	entries []*entry
	// gone is a list with the lowest version that lacks an entry of the session, which is `lacked`.
	gone   *op
	lacked *entry
	// missed is the list that returned first among those that lack an entry of the session.
	missed      *op
	missedEntry *entry
	closed      *op // the acknowledged close
}

type entry struct {
	create *op
	// born is the operation with the lowest version that shows that the entry exists, or nil.
	born *op
}

type check struct {
	*checker.Findings

	h        *history.History
	spans    []faults.Span
	ops      []*op
	lists    []*op // acknowledged lists
	sessions []*session
	named    map[string]*session
	entries  map[string]*entry
	reported map[[2]string]bool // anomaly and session
}

func field[T any](v map[string]any, name string) T {
	x, _ := v[name].(T)
	return x
}

// parse returns operation i of h, and the name of its session.
func parse(h *history.History, i int) (*op, string) {
	x := h.Operation(i)
	in, _ := x.In.(map[string]any)
	out, _ := x.Out.(map[string]any)
	o := &op{
		i: i, f: x.F, key: x.Key, node: x.Node, outcome: x.Type, invoke: x.Invoke, done: x.Done,
		entry: field[string](in, "entry"), current: field[bool](in, "current"), ended: x.Type == history.Fail && x.Observed != nil,
	}
	o.racing = RacingEntries(in)
	if x.Type == history.OK {
		o.id, o.lasts, o.version = field[string](out, "id"), time.Duration(field[int64](out, "lease_ns")), field[int64](out, "version")
		o.owners = field[map[string]any](out, "entries")
		o.names = slices.Sorted(maps.Keys(o.owners))
		o.request, o.from = field[string](in, "request"), field[string](out, "from")
		o.accepted, o.left = field[bool](out, "accepted"), time.Duration(field[int64](out, "left_ns"))
	}
	return o, field[string](in, "session")
}

// read groups the operations by session.
func (c *check) read() {
	ids := map[string]*op{}
	for i := range c.h.Len() {
		c.Step()
		o, name := parse(c.h, i)
		c.ops = append(c.ops, o)
		ok := o.outcome == history.OK
		if o.f == List && ok {
			c.lists = append(c.lists, o)
		}
		if name == "" {
			continue
		}
		s := c.named[name]
		if s == nil {
			s = &session{name: name}
			c.named[name], c.sessions = s, append(c.sessions, s)
		}
		if o.session = s; o.f != Use {
			s.ops = append(s.ops, o)
		}
		for _, name := range o.racing { // the outcome of the close says nothing about these entries
			create := &op{i: i, f: Create, key: o.key, node: o.node, outcome: history.Info, invoke: o.invoke, session: s, entry: name}
			c.ops = append(c.ops, create)
			c.addEntry(create)
		}
		switch {
		case o.f == Create:
			c.addEntry(o)
		case o.f == Close && ok:
			s.closed = o
		case o.f == Open && ok:
			if first := ids[o.id]; first != nil && o.id != "" {
				c.report(DuplicateID, name, o, fmt.Sprintf("The sessions %s and %s both got the id %s.", first.session.name, name, o.id), first)
			}
			s.open, ids[o.id] = o, o
		}
	}
}

func (c *check) addEntry(create *op) {
	e := &entry{create: create}
	if create.version > 0 {
		e.born = create
	}
	c.entries[create.entry] = e
	create.session.entries = append(create.session.entries, e)
}

// report adds an anomaly, unless it was already reported for the subject. The culprit is the
// operation with the wrong result. Operations of the witness may be nil.
func (c *check) report(name, subject string, culprit *op, explain string, others ...*op) {
	if c.reported[[2]string{name, subject}] {
		return
	}
	c.reported[[2]string{name, subject}] = true
	ops := []int{culprit.i}
	for _, o := range others {
		if o != nil {
			ops = append(ops, o.i)
		}
	}
	c.Add(checker.Anomaly{Name: name, Key: culprit.key, Time: culprit.done, Explain: explain}, ops...)
}

// contents checks that lists show only entries that were created, with their owners.
func (c *check) contents() {
	for _, l := range c.lists {
		for _, name := range l.names {
			c.Step()
			e := c.entries[name]
			if e == nil || e.create.key != l.key || e.create.invoke > l.done {
				c.report(PhantomRead, name, l, fmt.Sprintf("%s listed the entry %s, which nobody had created under this key.", l.node, name))
				continue
			}
			s, owner := e.create.session, field[string](l.owners, name)
			if e.create.outcome == history.Fail {
				c.report(AbortedRead, name, l, fmt.Sprintf("%s listed the entry %s, although its creation had failed.", l.node, name), e.create)
			}
			if s.open != nil && owner != "" && owner != s.open.id {
				c.report(WrongOwner, s.name, l, fmt.Sprintf("%s said that the entry %s belongs to the session with the id %s, but %s created it, whose id is %s.",
					l.node, name, owner, s.name, s.open.id), s.open, e.create)
			}
			if e.born == nil || l.version < e.born.version {
				e.born = l
			}
		}
	}
}

// shown returns the entries that a list shows and that were created under its key.
func (c *check) shown(l *op) (all []*entry) {
	for _, name := range l.names {
		if e := c.entries[name]; e != nil && e.create.key == l.key {
			all = append(all, e)
		}
	}
	return all
}

func (o *op) shows(e *entry) bool {
	_, ok := o.owners[e.create.entry]
	return ok
}
