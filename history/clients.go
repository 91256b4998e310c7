package history

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/history/internal/guess"
	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// client is a process of an input.
type client struct {
	name    string               // in the file
	number  int32                // in the History; below Nemesis until finishProcesses finds a free one
	open    int32                // its operation in progress plus 1, or 0
	f       string               // of that operation, before it was renamed
	invoked *guess.OperationName // the name of that operation, unless its line was as faultline writes it
	group   string               // the independent test of that operation, if it is a transaction
	unknown bool                 // the outcome of its last operation is unknown
	once    bool                 // the file names no process, so the client has only this operation
}

func (c *client) String() string { return strings.TrimPrefix(c.name, byID) }

// byID begins the name of a client that is known only by the id of its operation.
const byID = "\x00"

// clients pairs invocations with completions.
type clients struct {
	low     []*client // by number
	named   map[string]*client
	waiting []*client // the clients without name and id that have an operation in progress
	nemesis client
	spare   *client

	taken      map[int32]bool // the numbers of the processes of all inputs
	unnumbered int32
	free       int32     // no number from here on was given out by freeNumber
	renumbered []*client // the first few whose number is not their name
	resumed    bool      // a process went on after an unknown outcome

	returns bool // a record of a whole operation had a return time
	endless int  // operations without one, whose outcome is taken as unknown
}

// lowProcesses is the number of processes that are found without a map.
const lowProcesses = 1 << 16

// maxRenumbered limits the processes that a note lists.
const maxRenumbered = 6

func (s *clients) nextInput() { s.low, s.named, s.waiting = nil, nil, nil }

// numbered returns the client with a number that a Process can hold.
func (l *loader) numbered(n int) *client {
	s := &l.clients
	if n < len(s.low) && s.low[n] != nil {
		return s.low[n]
	}
	if n >= lowProcesses {
		return l.named(strconv.AppendInt(l.values.text[:0], int64(n), 10), n)
	}
	s.low = append(s.low, make([]*client, max(0, n+1-len(s.low)))...)
	s.low[n] = l.newClient(strconv.Itoa(n), n)
	return s.low[n]
}

// named returns the client with a name. If it is new, it gets the number n, unless that is taken or -1.
func (l *loader) named(name []byte, n int) *client {
	s := &l.clients
	c := s.named[string(name)]
	if c == nil {
		if s.named == nil {
			s.named = map[string]*client{}
		}
		if digits := len(strings.TrimRight(string(name), "0123456789")); n < 0 && len(name) <= 24 && len(name)-digits <= 4 {
			if suffix, err := strconv.Atoi(string(name[digits:])); err == nil {
				n = suffix // client-3 is process 3
			}
		}
		c = l.newClient(strings.ToValidUTF8(string(name), "?"), n)
		s.named[string(name)] = c
	}
	return c
}

func (l *loader) newClient(name string, n int) *client {
	s := &l.clients
	c := &client{name: name, number: int32(n)} //nolint:gosec // the callers check the range
	if n < 0 || s.taken[c.number] {
		c.number = s.provisional()
	} else {
		if s.taken == nil {
			s.taken = map[int32]bool{}
		}
		s.taken[c.number] = true
	}
	if name != strconv.Itoa(int(c.number)) && len(s.renumbered) < maxRenumbered {
		shown := &client{name: name, number: c.number}
		if l.joined && name != l.name {
			shown.name += " of " + l.name
		}
		s.renumbered = append(s.renumbered, shown)
	}
	l.held += 160 + 2*int64(len(name))
	return c
}

func (s *clients) provisional() int32 {
	s.unnumbered++
	return int32(Nemesis) - s.unnumbered
}

// clientOf returns the client of the record, or nil if the record does not identify it.
func (l *loader) clientOf(t *syntax.Tape, typ Type) (*client, error) {
	s := &l.clients
	at := l.fields.Take(t, guess.RoleProcess)
	if at == 0 {
		return l.unnamed(t, typ), nil
	}
	switch n := t.Nodes[at]; {
	case n.Kind == syntax.Int && n.N == int64(Nemesis):
		return &s.nemesis, nil
	case n.Kind == syntax.Int && n.N >= 0 && n.N <= math.MaxInt32:
		return l.numbered(int(n.N)), nil
	case n.Kind == syntax.True || n.Kind == syntax.False:
		return nil, errors.New("the process must be a number or a name")
	}
	name := t.Name(at)
	if name == nil {
		name = []byte(syntax.Spell(l.fields.Lenient(at)))
	}
	if c := s.named[string(name)]; c != nil {
		return c, nil
	}
	if n, err := strconv.ParseInt(string(name), 10, 32); err == nil && n >= 0 {
		return l.numbered(int(n)), nil
	}
	if string(name) == "-1" || strings.Contains(strings.ToLower(string(name)), "nemesis") {
		return &s.nemesis, nil
	}
	return l.named(name, -1), nil
}

// unnamed returns the client of a record without a process, if its id or its file shows it.
func (l *loader) unnamed(t *syntax.Tape, typ Type) *client {
	s := &l.clients
	if l.joined {
		return l.named([]byte(l.name), len(l.h.origin.files)-1)
	}
	if l.h.origin.anonymous = true; !l.fields.Has(t, guess.RoleID) || l.fields.Shape != guess.Pairs && typ != Invoke {
		return nil
	}
	id := byID + syntax.Spell(l.fields.Lenient(l.fields.Take(t, guess.RoleID)))
	if s.named[id] == nil {
		if s.named == nil {
			s.named = map[string]*client{}
		}
		s.named[id] = &client{name: id, number: s.provisional(), once: true}
		l.held += int64(len(id))
	}
	return s.named[id]
}

// anonymous returns a client for one operation.
func (l *loader) anonymous() *client {
	s := &l.clients
	c := s.spare
	if s.spare = nil; c == nil {
		c = new(client)
	}
	*c = client{number: s.provisional(), once: true}
	s.waiting = append(s.waiting, c)
	return c
}

// caller returns the anonymous client whose operation the record completes.
func (l *loader) caller(t *syntax.Tape, name *guess.OperationName) (*client, error) {
	fit := slices.DeleteFunc(slices.Clone(l.clients.waiting), func(c *client) bool { return name != nil && c.f != name.F })
	if key := l.keyAt(t, l.fields.Take(t, guess.RoleKey)); len(fit) > 1 && key != "" {
		fit = slices.DeleteFunc(fit, func(c *client) bool { return l.h.keys.names[l.h.key[c.open-1]] != key && c.group != key })
	}
	if at := l.fields.Take(t, guess.RoleValue); len(fit) > 1 && at != 0 {
		if mops, group := l.transactionAt(t, at, name); mops != 0 {
			s, ok := l.transaction(t, mops, cmp.Or(l.keyAt(t, group), fit[0].group)).(*steps)
			fit = slices.DeleteFunc(fit, func(c *client) bool {
				_, _, stored := l.h.in[c.open-1].txn()
				return ok && stored && !l.h.txns.repeats(int(c.open-1), s)
			})
		} else if name != nil && (name.Class == guess.Writes || name.Class == guess.Swaps) {
			value := syntax.Spell(l.fields.Plain(at))
			fit = slices.DeleteFunc(fit, func(c *client) bool { return syntax.Spell(l.h.Go(l.h.in[c.open-1])) != value })
		}
	}
	if len(fit) != 1 {
		return nil, fmt.Errorf("%w, and this completion fits %d operations in progress; add \"process\" or \"id\" to each event", l.fields.Missing("process"), len(fit))
	}
	return fit[0], nil
}

// release ends the operation of c.
func (l *loader) release(c *client) {
	s := &l.clients
	if c.open = 0; !c.once {
		return
	}
	if i := slices.Index(s.waiting, c); i >= 0 {
		s.waiting, s.spare = slices.Delete(s.waiting, i, i+1), c
	} else {
		delete(s.named, c.name)
	}
}

// plainEvent stores an event from a line that is as faultline writes it.
func (l *loader) plainEvent(e *Event) error {
	l.plain, l.fields.Shape, l.fields.HasValues, l.fields.HasResults = true, guess.Pairs, true, true
	l.indexes.add(int64(e.Index), l.currentPlace())
	if l.TimeUnit > 1 {
		e.Time = l.stamp(int64(e.Time), 0, l.TimeUnit)
	}
	if e.Process == Nemesis {
		l.held += 1 << 10
		return l.fault(e)
	}
	var c *client
	if low := l.clients.low; int(e.Process) < len(low) && low[e.Process] != nil {
		c = low[e.Process]
	} else {
		c = l.numbered(int(e.Process))
	}
	if e.Type == Invoke {
		c.f, l.keyed = e.F, l.keyed || e.Key != ""
		return l.invoke(c, e)
	}
	if c.open == 0 {
		return notInvoked(e, c.String())
	}
	return l.complete(c, e)
}

func (l *loader) fault(e *Event) error {
	if err := l.place(e); err != nil {
		return err
	}
	l.b.fault(e)
	return nil
}

func (l *loader) invoke(c *client, e *Event) error {
	h, s := l.h, &l.clients
	if c.open != 0 {
		invoked := l.placeOf(h.Index(int(c.open - 1)))
		return fmt.Errorf("process %s invokes %s before its %s in %v has completed", c, e.F, h.F(int(c.open-1)), invoked)
	}
	if len(s.waiting) > syntax.MaxUnpaired {
		return fmt.Errorf("%w, and more than %d operations are in progress", l.fields.Missing("process"), syntax.MaxUnpaired)
	}
	if len(h.invoke) == cap(h.invoke) {
		l.grow()
	}
	if err := l.place(e); err != nil {
		return err
	}
	s.resumed = s.resumed || c.unknown
	e.Process, c.open = Process(c.number), int32(h.Len()+1) //nolint:gosec // fewer than 2^31 events
	return l.b.invoke(e)
}

// complete stores the completion of the operation that c has in progress.
func (l *loader) complete(c *client, e *Event) error {
	h, i := l.h, c.open-1
	if key := h.keys.names[h.key[i]]; e.F != c.f || e.Key != key && e.Key != "" {
		if e.F != c.f || key != "" {
			invoked := l.placeOf(h.Index(int(i)))
			return fmt.Errorf("process %s completes %s %q, but it invoked %s %q in %v", c, e.F, e.Key, c.f, key, invoked)
		}
		h.key[i], l.keyed, l.values.staleKeys = h.keys.of(e.Key), true, true
	}
	if err := l.place(e); err != nil {
		return err
	}
	if e.F, c.unknown, c.open = h.F(int(i)), e.Type == Info, 0; c.once {
		l.release(c)
	}
	return l.b.complete(e, i)
}

// place gives the event its index, and remembers its line.
func (l *loader) place(e *Event) error {
	h, o, t := l.h, &l.h.origin, &l.times
	if e.Index = h.events; h.events == syntax.MaxEvents {
		return errEvents
	}
	if o.lines == nil && l.line != h.events+1 {
		o.lines = make([]int32, h.events, max(h.events, 2*cap(h.invoke)))
		for i := range o.lines {
			o.lines[i] = int32(i + 1) //nolint:gosec // fewer than 2^31 events
		}
	}
	if h.events++; o.lines != nil {
		o.lines = append(o.lines, int32(min(l.line, math.MaxInt32))) //nolint:gosec // limited here
	}
	if o.inLine != nil {
		o.inLine = append(o.inLine, int32(l.inLine)) //nolint:gosec // fewer than 2^31 events
	}
	if l.joined {
		o.file = append(o.file, uint16(len(o.files)-1)) //nolint:gosec // at most MaxInputs
	}
	if e.Time <= t.last {
		t.steady, t.rising = false, t.rising && e.Time == t.last && e.Time != noTime
	}
	t.last = e.Time
	if l.Memory > 0 && (h.events%256 == 0 || l.offset-l.measured > 1<<16) {
		return l.measure()
	}
	return nil
}

// callOf returns the client of one of Porcupine's events, given the one that it names. Their ids pair
// them, and all may name the same client.
func (l *loader) callOf(t *syntax.Tape, named *client, typ Type) (*client, error) {
	id := l.fields.Label(l.fields.Take(t, guess.RoleID))
	c, open := l.calls[id]
	switch {
	case typ == Invoke && open:
		return nil, fmt.Errorf("two calls in progress have the id %s; give each call its own", id)
	case typ != Invoke && !open:
		return nil, fmt.Errorf("this return has the id %s, which no call in progress has", id)
	case open:
		delete(l.calls, id)
		return c, nil
	case named.open != 0:
		l.h.origin.anonymous = true
		named = &client{name: named.name, number: l.clients.provisional()}
	}
	if l.calls == nil {
		l.calls = map[string]*client{}
	}
	l.calls[id] = named
	l.held += int64(len(id))
	return named, nil
}
