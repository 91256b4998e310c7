package checkertest

import (
	"bufio"
	"context"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/uses"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase/phrasetest"
)

// Run tests a checker against the text histories in directory dir. A file contains cases like this:
//
//	check
//	p0 write 1 |--|
//	p1 read 1      |--|
//	----
//	valid
//
// The first line is a command. Run passes it to the checkers callback, which returns the checker to
// test. The next lines are the history, in the format of Parse. The expected result comes after
// "----". Run `go test -rewrite` to replace it with the actual result.
//
// Run also renames the processes and keys of each history, which must not change the verdict. Each
// prefix of a valid history must be valid too.
func Run(t *testing.T, dir string, checkers func(command string) checker.Checker) {
	t.Helper()
	eachCase(t, dir, func(t *testing.T, command, input string) string {
		t.Helper()
		h, err := Parse(input)
		if err != nil {
			return "error: " + err.Error() + "\n"
		}
		c := checkers(command)
		if c == nil {
			t.Fatalf("unknown command %q", command)
		}
		r := c.Check(context.Background(), h)
		metamorphic(t, c, h, r)
		for _, a := range r.Anomalies {
			phrasetest.Check(t, a.Explain)
		}
		return Format(h, r)
	})
}

// Format returns a result in the format of the test files.
func Format(h *history.History, r checker.Result) string {
	var b strings.Builder
	b.WriteString(r.Verdict.String())
	if r.Engine != "" {
		b.WriteString(" by " + r.Engine)
	}
	b.WriteString("\n")
	if r.Reason != "" {
		b.WriteString("because " + r.Reason + "\n")
	}
	for _, a := range r.Anomalies {
		fmt.Fprintf(&b, "%s at %v, events %v: %s\n", a.Name, a.Time, a.Ops, a.Explain)
	}
	return b.String()
}

// metamorphic renames the processes and keys of h, which must not change the verdict. If h is
// valid, each prefix of h must be valid too.
func metamorphic(t *testing.T, c checker.Checker, h *history.History, want checker.Result) {
	t.Helper()
	events := Events(h)
	for i := range events {
		if events[i].Process != history.Nemesis {
			events[i].Process = 3*events[i].Process + 5
			events[i].Key += "'"
		}
	}
	renamed, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Check(context.Background(), renamed); got.Verdict != want.Verdict {
		t.Errorf("renaming processes and keys changed the verdict from %v to %v (%s)", want.Verdict, got.Verdict, got.Reason)
	}
	for n := 1; n < len(events) && want.Verdict == checker.Valid; n++ {
		if events[n].Time == events[n-1].Time {
			continue // events with equal times have no order, so they stay together
		}
		short, err := history.Of(events[:n]...)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Check(context.Background(), short); got.Verdict == checker.Invalid {
			t.Errorf("the whole history is valid, but its first %d events are not: %v", n, got.Anomalies)
		}
	}
}

// Events returns the events of h.
func Events(h *history.History) []history.Event {
	events := append([]history.Event(nil), h.Faults...)
	for i := range h.Len() {
		o := h.Operation(i)
		events = append(events, history.Event{
			Index: o.Index, Time: o.Invoke, Process: o.Process, Type: history.Invoke, F: o.F, Key: o.Key, Value: o.In, Node: o.Node,
		})
		if o.Ret >= 0 {
			events = append(events, history.Event{
				Index: o.Ret, Time: o.Done, Process: o.Process, Type: o.Type, F: o.F, Key: o.Key, Value: o.Out, Node: o.Node, Server: o.Server,
				Observed: o.Observed, Error: o.Error, Version: o.Version, Form: o.Form,
			})
		}
	}
	sort.SliceStable(events, func(i, j int) bool { return events[i].Index < events[j].Index })
	return events
}

// Parse reads a history in which each line is an operation:
//
//	p1 n2 write 17 |---|      process 1 writes 17 at node n2
//	p2 read nil      |--|     nil is a missing value
//	p3 cas 1 2        |--!    ! means that it failed
//	p3 cas 1 2 saw 5    |--!  it failed because the value was 5
//	p4 write 3        |--?    ? means that the outcome is unknown
//	p1 k7: read 3 v4     |-|  the key is k7, and the returned version 4
//	p1 acquire owner=a token=1 lease=50 |-|  the value has these fields
//
// The first bar is the invocation, the last character the return. Each column stands for one
// millisecond. The earliest invocation is at time 0. The fields lease, ttl, until, lost and resumed
// are numbers of milliseconds.
func Parse(text string) (*history.History, error) {
	var rows []parsed
	base := -1
	in := bufio.NewScanner(strings.NewReader(text))
	for in.Scan() {
		line := strings.TrimRight(in.Text(), " ")
		if line == "" {
			continue
		}
		from := strings.IndexByte(line, '|')
		if from < 0 {
			return nil, fmt.Errorf("the line %q has no interval like |--|", line)
		}
		if base < 0 || from < base {
			base = from
		}
		p, err := parseLine(line[:from])
		if err != nil {
			return nil, err
		}
		p.inv, p.ret, p.typ = from, len(line)-1, history.OK
		switch line[len(line)-1] {
		case '!':
			p.typ = history.Fail
		case '?':
			p.typ = history.Info
		}
		rows = append(rows, p)
	}
	return build(rows, base)
}

type parsed struct {
	inv, ret int
	typ      history.Type
	op, done history.Event
}

func parseLine(s string) (parsed, error) {
	words := strings.Fields(s)
	var p parsed
	if len(words) < 2 || words[0][0] != 'p' {
		return p, fmt.Errorf("expected a process and an operation in %q", s)
	}
	n, err := strconv.Atoi(words[0][1:])
	if err != nil {
		return p, fmt.Errorf("expected a process in %q", s)
	}
	p.op.Process = history.Process(n)
	words = words[1:]
	if words[0][0] == 'n' && len(words[0]) == 2 {
		p.op.Node, words = words[0], words[1:]
	}
	p.op.Key = "x"
	if k, ok := strings.CutSuffix(words[0], ":"); ok {
		p.op.Key, words = k, words[1:]
	}
	p.op.F = words[0]
	var vals []any
	for i := 1; i < len(words); i++ {
		if name, v, ok := strings.Cut(words[i], "="); ok {
			p.field(name, parseValue(v))
			continue
		}
		if v, ok := strings.CutPrefix(words[i], "v"); ok {
			if n, err := strconv.ParseInt(v, 10, 64); err == nil {
				p.done.Version = n
				continue
			}
		}
		if words[i] == "saw" && i+1 < len(words) {
			p.done.Observed = &history.Seen{Value: parseValue(words[i+1])}
			i++
			continue
		}
		vals = append(vals, parseValue(words[i]))
	}
	if p.op.Value == nil {
		p.values(vals)
	}
	return p, nil
}

// field adds a field to the argument and to the result of the operation.
func (p *parsed) field(name string, v any) {
	m, ok := p.op.Value.(map[string]any)
	if !ok {
		m = map[string]any{}
		p.op.Value, p.done.Value = m, m
	}
	if n, ok := v.(int64); ok && slices.Contains([]string{"lease", "ttl", "until", "lost", "resumed"}, name) {
		name, v = name+"_ns", n*int64(time.Millisecond)
	}
	m[name] = v
}

func (p *parsed) values(vals []any) {
	var one any
	if len(vals) > 0 {
		one = vals[0]
	}
	switch p.op.F {
	case "read", "load", "get", "dequeue":
		p.done.Value = one
		if _, list := one.([]any); list || p.op.F == "read" && len(vals) > 1 {
			p.done.Value = vals
		}
	case "contains":
		p.op.Value = one
		p.done.Value = len(vals) > 1 && vals[1] == "true"
	case "cas":
		p.op.Value, p.done.Value = vals, vals
	case "acquire", "release":
		p.op.Value = map[string]any{}
		if one != nil {
			p.op.Value = map[string]any{"owner": one}
		}
		p.done.Value = p.op.Value
	default:
		p.op.Value, p.done.Value = one, one
	}
}

func parseValue(w string) any {
	if w == "nil" {
		return nil
	}
	if w == "[]" {
		return []any{}
	}
	if n, err := strconv.ParseInt(w, 10, 64); err == nil {
		return n
	}
	if s, err := strconv.Unquote(w); err == nil {
		return s // the string "1" is not the number 1
	}
	return w
}

func build(rows []parsed, base int) (*history.History, error) {
	type event struct {
		at int
		op history.Event
	}
	var events []event
	for _, p := range rows {
		inv, done := p.op, p.op
		inv.Time = time.Duration(p.inv-base) * time.Millisecond
		done.Type, done.Time = p.typ, time.Duration(p.ret-base)*time.Millisecond
		done.Value, done.Observed, done.Version = p.done.Value, p.done.Observed, p.done.Version
		events = append(events, event{p.inv, inv}, event{p.ret, done})
	}
	sort.SliceStable(events, func(i, j int) bool { return events[i].at < events[j].at })
	ops := make([]history.Event, len(events))
	for i, e := range events {
		ops[i] = e.op
	}
	return history.Of(ops...)
}

// AsTxns converts each read or write of a register to a transaction.
func AsTxns(events []history.Event) []history.Event {
	events = slices.Clone(events)
	for i := range events {
		e := &events[i]
		m := history.Mop{Key: e.Key, Value: e.Value}
		switch e.F {
		case "read":
			m.F = history.MopRead
		case "write":
			m.F = history.MopWrite
		default:
			continue
		}
		if e.Type == history.Invoke && e.F == "read" {
			m.Value = nil
		}
		e.F, e.Key, e.Value = uses.Txn, "", history.MopsValue([]history.Mop{m})
	}
	return events
}
