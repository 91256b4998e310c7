package linear

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// Stream checks registers during the run, key by key, so that a run can stop at the first
// violation. It needs memory only for the operations that are in progress or have an unknown
// outcome.
//
// The algorithm is Lowe's just-in-time linearization ("Testing for linearizability", 2017, §4). For
// each key, it keeps all configurations that are still possible. A configuration is the value of
// the register and the set of open operations that have already taken effect. Example: the value is
// 1 and "write 2" is in progress. Then there is one configuration, in which the write has not taken
// effect yet. If a read now returns 2, the write must have taken effect, and the only configuration
// left has the value 2. If the read returns 3, no configuration is left: this is a violation.
//
// An event is processed when all earlier operations have an outcome. So a violation can be reported
// a little late.
//
// Create a Stream with NewStream. It is not safe for concurrent use.
type Stream struct {
	open   map[history.Process]*streamOp
	queue  []streamEvent // events not processed yet, because an earlier operation has no outcome yet
	keys   map[string]*frontier
	limit  int
	found  *checker.Anomaly
	gaveUp string
	ending bool
	index  int
}

type streamEvent struct {
	op   *streamOp
	call bool
}

// streamOp is an operation that was invoked.
type streamOp struct {
	inv, done      history.Event
	known, dropped bool
	may            bool
	op             streamStep
	slot           int
}

// streamStep is what an operation does to a register. a and b are values decoded from JSON.
type streamStep struct {
	code uint8
	a, b any
}

// NewStream returns a Stream for registers. It stops checking a key that has more than maxConfigs
// possible configurations; 0 means 10,000. A failed compare-and-set is assumed to have had no
// effect.
func NewStream(maxConfigs int) *Stream {
	if maxConfigs <= 0 {
		maxConfigs = 10_000
	}
	return &Stream{open: map[history.Process]*streamOp{}, keys: map[string]*frontier{}, limit: maxConfigs}
}

// Add processes the next event. It returns the first violation found so far, or nil.
func (s *Stream) Add(e history.Event) *checker.Anomaly {
	index := s.index
	s.index++
	if e.Process == history.Nemesis || s.found != nil {
		return s.found
	}
	e.Index = index
	if e.Type == history.Invoke {
		o := &streamOp{inv: e, slot: -1}
		s.open[e.Process] = o
		s.queue = append(s.queue, streamEvent{o, true})
		return nil
	}
	o := s.open[e.Process]
	if o == nil {
		return nil
	}
	delete(s.open, e.Process)
	o.done, o.known = e, true
	o.decode()
	s.queue = append(s.queue, streamEvent{o, false})
	s.drain()
	return s.found
}

// End finishes the check. It returns the verdict, along with the violation if Invalid or the reason
// if Unknown. Operations without a reply get an unknown outcome. The verdict is Unknown if the
// check of some key was stopped.
func (s *Stream) End() (checker.Verdict, *checker.Anomaly, string) {
	for _, o := range s.open {
		o.done.Type, o.known = history.Info, true
		o.decode()
	}
	s.ending = true
	s.drain()
	switch {
	case s.found != nil:
		return checker.Invalid, s.found, ""
	case s.gaveUp != "":
		return checker.Unknown, nil, s.gaveUp
	}
	return checker.Valid, nil, ""
}

// Waiting returns the number of events that were added but not processed yet.
func (s *Stream) Waiting() int { return len(s.queue) }

func (o *streamOp) decode() {
	t := o.done.Type
	switch o.inv.F {
	case "read":
		o.op, o.dropped = streamStep{code: model.CodeRead, a: o.done.Value}, t != history.OK
	case "write":
		o.op, o.dropped, o.may = streamStep{code: model.CodeWrite, a: o.inv.Value}, t == history.Fail, t == history.Info
	case "cas":
		p, ok := o.inv.Value.([]any)
		switch {
		case t == history.Fail && o.done.Observed != nil:
			o.op = streamStep{code: model.CodeRead, a: o.done.Observed.Value}
		case t == history.Fail || !ok || len(p) != 2:
			o.dropped = true
		default:
			o.op, o.may = streamStep{code: model.CodeCAS, a: p[0], b: p[1]}, t == history.Info
		}
	default:
		o.dropped = true
	}
}

// drain processes the events at the front of the queue until it finds an operation whose outcome is
// not known yet. At equal times, invocations come before returns, because such operations count as
// concurrent.
func (s *Stream) drain() {
	for len(s.queue) > 0 && s.found == nil {
		n := s.ties()
		if n == 0 {
			break
		}
		batch := s.queue[:n]
		for _, call := range []bool{true, false} {
			for _, e := range batch {
				if e.call == call && !e.op.dropped {
					s.take(e)
				}
			}
		}
		s.queue = s.queue[n:]
	}
	if len(s.queue) == 0 {
		s.queue = nil
	}
}

// ties returns the number of events with the same time at the front of the queue. It returns 0 if
// they cannot be processed yet.
func (s *Stream) ties() int {
	at := s.queue[0].at()
	for n, e := range s.queue {
		if e.at() != at {
			return n
		}
		if !e.op.known {
			return 0
		}
	}
	if !s.ending {
		return 0 // the next event may have the same time
	}
	return len(s.queue)
}

func (e streamEvent) at() time.Duration {
	if e.call {
		return e.op.inv.Time
	}
	return e.op.done.Time
}

func (s *Stream) take(e streamEvent) {
	f := s.keys[e.op.inv.Key]
	if f == nil {
		f = &frontier{configs: []config{{}}}
		s.keys[e.op.inv.Key] = f
	}
	switch {
	case f.lost:
	case e.call:
		f.call(e.op)
	case !e.op.may:
		if !f.ret(e.op, s.limit) {
			s.gaveUp = fmt.Sprintf("the check during the run stopped at event %[2]d for key %[1]q: more than %[3]d states were possible", e.op.inv.Key, e.op.done.Index, s.limit)
			f.lost = true
			f.configs = nil
		} else if len(f.configs) == 0 {
			o := e.op
			s.found = &checker.Anomaly{
				Name: "nonlinearizable", Key: o.inv.Key, Ops: []int{o.inv.Index}, Time: o.done.Time,
				Explain: fmt.Sprintf("process %d's %s from %s to %s cannot be explained by any order of the operations up to then.",
					o.inv.Process, o.inv.F, ms(o.inv.Time), ms(o.done.Time)),
			}
		}
	}
}

// frontier holds the possible configurations of one key; see Stream.
type frontier struct {
	configs []config
	slots   []*streamOp // open operations that will succeed
	mays    []*streamOp // all operations with an unknown outcome
	lost    bool
}

// config is a possible state of one key: its value, and the operations that have taken effect.
type config struct {
	state any
	set   string // the slots whose operations took effect, one bit each
	used  string // sorted indexes into frontier.mays of the operations that took effect, two bytes each
}

func (f *frontier) call(o *streamOp) {
	if o.may {
		f.mays = append(f.mays, o)
		return
	}
	for i, p := range f.slots {
		if p == nil {
			f.slots[i], o.slot = o, i
			return
		}
	}
	o.slot = len(f.slots)
	f.slots = append(f.slots, o)
}

func has(set string, slot int) bool { return slot/8 < len(set) && set[slot/8]>>(slot%8)&1 == 1 }

func with(set string, slot int, on bool) string {
	b := []byte(set)
	for len(b) <= slot/8 {
		b = append(b, 0)
	}
	b[slot/8] &^= 1 << (slot % 8)
	if on {
		b[slot/8] |= 1 << (slot % 8)
	}
	for len(b) > 0 && b[len(b)-1] == 0 {
		b = b[:len(b)-1]
	}
	return string(b)
}

// same compares values decoded from JSON.
func same(a, b any) bool {
	if l, ok := a.([]any); ok {
		m, ok := b.([]any)
		return ok && slices.EqualFunc(l, m, same)
	}
	switch b.(type) {
	case []any, map[string]any:
		return false
	}
	if _, ok := a.(map[string]any); ok {
		return false
	}
	return a == b
}

func step(state any, s streamStep) (any, bool) {
	switch s.code {
	case model.CodeRead:
		return state, same(state, s.a)
	case model.CodeWrite:
		return s.a, true
	default:
		return s.b, same(state, s.a)
	}
}

// ret processes the return of o. It keeps the configurations in which o can have taken effect,
// perhaps after other open operations. It returns false if the number of configurations exceeds the
// limit.
func (f *frontier) ret(o *streamOp, limit int) bool {
	seen := map[string]bool{}
	var next []config
	todo := slices.Clone(f.configs)
	for len(todo) > 0 {
		c := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		k := fmt.Sprint(c.state, "\x00") + c.set + "\x00" + c.used
		if seen[k] {
			continue
		}
		seen[k] = true
		if len(seen) > limit {
			return false
		}
		if has(c.set, o.slot) {
			c.set = with(c.set, o.slot, false)
			next = append(next, c)
			continue
		}
		todo = f.expand(c, todo)
	}
	f.slots[o.slot] = nil
	f.configs = minimal(next)
	f.forget()
	return true
}

// expand appends to todo the configurations in which one more operation has taken effect. If a read
// can take effect now, expand tries only this read, because a read changes nothing.
func (f *frontier) expand(c config, todo []config) []config {
	for i, p := range f.slots {
		if p == nil || has(c.set, i) || p.op.code != model.CodeRead {
			continue
		}
		if _, ok := step(c.state, p.op); ok {
			return append(todo, config{c.state, with(c.set, i, true), c.used})
		}
	}
	for i, p := range f.slots {
		if p == nil || has(c.set, i) || p.op.code == model.CodeRead {
			continue
		}
		if to, ok := step(c.state, p.op); ok {
			todo = append(todo, config{to, with(c.set, i, true), c.used})
		}
	}
	for i, p := range f.mays {
		if i >= math.MaxUint16 || uses(c.used, i) || !f.wanted(c, p) {
			continue
		}
		if to, ok := step(c.state, p.op); ok {
			todo = append(todo, config{to, c.set, use(c.used, i)})
		}
	}
	return todo
}

// wanted reports whether any other operation needs the value that p writes. If not, p can be
// ignored.
func (f *frontier) wanted(c config, p *streamOp) bool {
	gives := p.op.a
	if p.op.code == model.CodeCAS {
		gives = p.op.b
	}
	for i, q := range f.slots {
		if q != nil && !has(c.set, i) && q.op.code != model.CodeWrite && same(q.op.a, gives) {
			return true
		}
	}
	for i, q := range f.mays {
		if q != p && q.op.code == model.CodeCAS && !uses(c.used, i) && same(q.op.a, gives) {
			return true
		}
	}
	return false
}

func uses(used string, i int) bool {
	for n := 0; n < len(used); n += 2 {
		if int(used[n])<<8|int(used[n+1]) == i {
			return true
		}
	}
	return false
}

func use(used string, i int) string {
	n := 0
	for n < len(used) && int(used[n])<<8|int(used[n+1]) < i {
		n += 2
	}
	return used[:n] + string([]byte{byte(i >> 8), byte(i)}) + used[n:]
}

// minimal removes redundant configurations. If two differ only in the unknown-outcome writes they
// have used, and one used a subset of the other's, only that one is kept.
func minimal(cs []config) []config {
	var out []config
	for i, c := range cs {
		worse := false
		for j, d := range cs {
			if i != j && same(c.state, d.state) && c.set == d.set && len(d.used) < len(c.used) && subset(d.used, c.used) {
				worse = true
				break
			}
		}
		if !worse {
			out = append(out, c)
		}
	}
	return out
}

func subset(a, b string) bool {
	for n := 0; n < len(a); n += 2 {
		if !uses(b, int(a[n])<<8|int(a[n+1])) {
			return false
		}
	}
	return true
}

// forget removes writes with an unknown outcome that took effect in all configurations.
func (f *frontier) forget() {
	if len(f.mays) == 0 || len(f.configs) == 0 || f.configs[0].used == "" {
		return
	}
	for i := range slices.Backward(f.mays) {
		all := true
		for _, c := range f.configs {
			all = all && uses(c.used, i)
		}
		if !all {
			continue
		}
		f.mays = slices.Delete(f.mays, i, i+1)
		for n := range f.configs {
			f.configs[n].used = without16(f.configs[n].used, i)
		}
	}
}

// without16 removes index i from a list in the format of config.used. Larger indexes decrease by
// one, because frontier.mays has become shorter.
func without16(used string, i int) string {
	var b []byte
	for n := 0; n < len(used); n += 2 {
		x := int(used[n])<<8 | int(used[n+1])
		if x > i {
			x--
		} else if x == i {
			continue
		}
		b = append(b, byte(x>>8), byte(x))
	}
	return string(b)
}
