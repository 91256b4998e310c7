// Package checkertest helps to test checkers. It reads histories from text files, generates random
// histories, and contains a checker for linearizability that simply tries all orders.
package checkertest

import (
	"math/rand/v2"
	"sort"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/internal/object"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// Row is an operation that tests can change. History creates a history from rows.
type Row struct {
	Invoke, Return int64 // Return has no meaning if Type is Info
	Type           history.Type
	F, Key         string
	In, Out        any
	Observed       *history.Seen
	Version        int64
}

// Config configures random histories.
type Config struct {
	Model     string // register, cas-register, excluding-register, mutex, owner-mutex, kv, set, counter, queue
	Ops       int
	Processes int
	Values    int     // number of different values that are written; 0 makes all values different
	Info      float64 // share of writing operations that have an unknown outcome
	Ties      bool    // events may have equal times
	Observe   bool    // failed compare-and-sets record the value that they saw
}

// Random simulates clients that use an object, and returns their operations. Each operation takes
// effect at a random time between its invocation and its return, so the history is correct.
func Random(r *rand.Rand, c Config) []Row {
	s := sim{r: r, c: c}
	type running struct {
		row     int
		applied bool
	}
	procs := make([]*running, max(1, c.Processes))
	for len(s.rows) < c.Ops || s.open > 0 {
		if !c.Ties || r.IntN(3) > 0 {
			s.now++
		}
		p := r.IntN(len(procs))
		switch run := procs[p]; {
		case run == nil && len(s.rows) < c.Ops:
			s.rows = append(s.rows, s.invoke(p))
			s.open++
			procs[p] = &running{row: len(s.rows) - 1}
		case run == nil:
		case !run.applied:
			row := &s.rows[run.row]
			run.applied = true
			if row.Type == history.Info && r.IntN(2) == 0 {
				break // the operation never takes effect
			}
			s.apply(row)
		default:
			row := &s.rows[run.row]
			if row.Type != history.Info || r.IntN(2) == 0 {
				row.Return = s.now
			}
			procs[p] = nil
			s.open--
		}
	}
	return s.rows
}

type sim struct {
	r     *rand.Rand
	c     Config
	rows  []Row
	now   int64
	open  int
	next  int64
	state object.State
}

func (s *sim) value() any {
	if s.c.Values > 0 {
		return int64(1 + s.r.IntN(s.c.Values))
	}
	s.next++
	return s.next
}

// recent returns the current value, or sometimes another recent value.
func (s *sim) recent() any {
	if s.c.Values > 0 {
		return s.value()
	}
	if s.r.IntN(4) > 0 {
		return s.state.Value
	}
	return max(1, s.next-int64(s.r.IntN(3)))
}

func (s *sim) invoke(p int) Row {
	row := Row{Invoke: s.now, Type: history.OK, Key: "x"}
	pick := s.r.IntN(10)
	switch s.c.Model {
	case "register", "cas-register", "excluding-register":
		switch {
		case pick < 4:
			row.F = "read"
		case pick < 7 || s.c.Model == "register":
			row.F, row.In = "write", s.value()
		default:
			row.F, row.In = "cas", []any{s.recent(), s.value()}
		}
	case "kv":
		row.F = []string{"get", "put", "append", "delete"}[s.r.IntN(4)]
		if row.F == "put" || row.F == "append" {
			row.In = string(rune('a' + s.r.IntN(3)))
		}
	case "mutex", "owner-mutex":
		row.F = []string{"acquire", "release"}[pick%2]
		row.In = map[string]any{"owner": int64(p)}
	case "set":
		row.F, row.In = []string{"add", "contains", "remove", "contains"}[pick%4], int64(s.r.IntN(4))
		if pick == 9 {
			row.F, row.In = "read", nil
		}
	case "counter":
		row.F, row.In = "add", int64(1+s.r.IntN(3))
		if pick < 5 {
			row.F, row.In = "read", nil
		}
	case "queue":
		if row.F = "dequeue"; pick < 5 {
			row.F, row.In = "enqueue", s.value()
		}
	}
	if s.r.Float64() < s.c.Info {
		row.Type = history.Info
	}
	return row
}

func (s *sim) apply(row *Row) {
	in := row.In
	if m, isLock := in.(map[string]any); isLock {
		if in = m["owner"]; s.c.Model == "mutex" {
			in = "anybody"
		}
	}
	var ok bool
	if row.Out, ok = s.state.Apply(s.c.Model, row.F, in); ok || row.Type == history.Info {
		return
	}
	row.Type = history.Fail
	if s.c.Observe && row.F == "cas" {
		row.Observed = &history.Seen{Value: s.state.Value}
	}
}

// Mutate makes one random change: it changes a result, a time or an outcome. The history may still
// be correct.
func Mutate(r *rand.Rand, rows []Row) {
	if len(rows) == 0 {
		return
	}
	a := &rows[r.IntN(len(rows))]
	b := &rows[r.IntN(len(rows))]
	switch r.IntN(7) {
	case 0, 1: // a read returns a value that another operation read or wrote
		for range 8 {
			if a.Out != nil || a.F == "read" || a.F == "get" {
				break
			}
			a = &rows[r.IntN(len(rows))]
		}
		if a.Out == nil && a.F != "read" && a.F != "get" && a.F != "dequeue" {
			return
		}
		switch b.F {
		case a.F:
			if b.Out != nil || a.F != "contains" { // contains always returns true or false
				a.Out = b.Out
			}
		case "write", "put", "enqueue":
			a.Out = b.In
		}
	case 2: // the operation happens later
		d := int64(1 + r.IntN(6))
		a.Invoke += d
		a.Return += d
	case 3: // the operation takes less time
		if a.Return > a.Invoke+1 {
			a.Invoke++
		}
		if a.Return > a.Invoke+1 && r.IntN(2) == 0 {
			a.Return--
		}
	case 4: // the operation has another outcome
		if a.F == "cas" || a.F == "acquire" || a.F == "release" {
			a.Type = []history.Type{history.OK, history.Fail, history.Info}[r.IntN(3)]
			a.Observed = nil
		}
	case 5: // the operation happens earlier
		d := min(a.Invoke, int64(1+r.IntN(6)))
		a.Invoke -= d
		a.Return -= d
	case 6: // a compare-and-set copies the expected value of another one
		if p, ok := a.In.([]any); ok {
			if q, ok := b.In.([]any); ok {
				a.In = []any{q[0], p[1]}
			}
		}
	}
}

// Rows returns the operations of h as rows that can be changed.
func Rows(h *history.History) []Row {
	rows := make([]Row, h.Len())
	for i := range rows {
		o := h.Operation(i)
		rows[i] = Row{
			Invoke: int64(o.Invoke), Return: int64(o.Done), Type: o.Type, F: o.F, Key: o.Key,
			In: o.In, Out: o.Out, Observed: o.Observed, Version: o.Version,
		}
	}
	return rows
}

// History creates a history from rows. It assigns each operation to a process that has no other
// operation in progress.
func History(rows []Row) *history.History {
	type event struct {
		at    int64
		row   int
		typ   history.Type
		order int
	}
	rows = append([]Row(nil), rows...)
	sort.SliceStable(rows, func(i, j int) bool { return rows[i].Invoke < rows[j].Invoke })
	proc, until := make([]history.Process, len(rows)), []int64{}
	var events []event
	for i, row := range rows {
		ret := max(row.Return, row.Invoke+1)
		if row.Type == history.Info {
			ret = 1 << 60
		}
		p := 0
		for p < len(until) && until[p] >= row.Invoke {
			p++
		}
		if p == len(until) {
			until = append(until, 0)
		}
		until[p], proc[i] = ret, history.Process(p)
		events = append(events, event{row.Invoke, i, history.Invoke, 0})
		if row.Type != history.Info {
			events = append(events, event{ret, i, row.Type, 1})
		}
	}
	sort.SliceStable(events, func(i, j int) bool {
		if events[i].at != events[j].at {
			return events[i].at < events[j].at
		}
		return (events[i].row*7+events[i].order*3)%5 < (events[j].row*7+events[j].order*3)%5
	})
	var b history.Builder
	for n, e := range events {
		row := rows[e.row]
		op := history.Event{Index: n, Time: time.Duration(e.at), Process: proc[e.row], Type: e.typ, F: row.F, Key: row.Key, Value: row.In}
		if e.typ != history.Invoke {
			op.Version = row.Version
			op.Observed = row.Observed
			if row.Out != nil || row.F == "read" || row.F == "get" || row.F == "dequeue" {
				op.Value = row.Out
			}
		}
		if err := b.Add(op); err != nil {
			panic(err) // this function made an invalid history
		}
	}
	return b.History(true)
}

// Brute decides whether h is linearizable by trying all orders of its operations. It ignores keys
// and treats all operations as acting on one object. It is slow, but too simple to be wrong. Use it
// for up to about ten operations.
func Brute(h *history.History, spec model.Spec) (checker.Verdict, error) {
	m := spec.New(h)
	var b brute
	b.m = m
	for i := range h.Len() {
		op, effect, err := m.Decode(i)
		if err != nil {
			return checker.Unknown, err
		}
		if effect == model.Drop {
			continue
		}
		ret := history.Forever
		if effect == model.Must {
			ret = h.Done(i)
			b.musts++
		}
		b.ops = append(b.ops, bruteOp{op, h.Invoke(i), ret, effect == model.Must})
	}
	b.used = make([]bool, len(b.ops))
	if b.try(m.Init(), b.musts) {
		return checker.Valid, nil
	}
	return checker.Invalid, nil
}

type bruteOp struct {
	op       model.Op
	inv, ret time.Duration
	must     bool
}

type brute struct {
	m     model.Machine
	ops   []bruteOp
	used  []bool
	musts int
}

// try tries each operation that can come next. An operation cannot come next if another remaining
// one returned before it was invoked.
func (b *brute) try(s model.State, left int) bool {
	if left == 0 {
		return true
	}
	minRet := history.Forever
	for i, o := range b.ops {
		if !b.used[i] && o.must {
			minRet = min(minRet, o.ret)
		}
	}
	for i, o := range b.ops {
		if b.used[i] || o.inv > minRet {
			continue
		}
		to, ok := b.m.Step(s, o.op)
		if !ok {
			continue
		}
		n := left
		if o.must {
			n--
		}
		b.used[i] = true
		if b.try(to, n) {
			return true
		}
		b.used[i] = false
	}
	return false
}
