package txn

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

// setting is a choice of processes, times and outcomes.
type setting struct {
	txns []sketch         // without micro-operations
	h    *history.History // the same transactions as a history
	txn  []int            // by operation of h: the index of its transaction in txns
}

// settings returns random settings.
func settings(txns, n int) []setting {
	all := make([]setting, n)
	for seed := range all {
		r := rand.New(rand.NewPCG(uint64(seed), 2))
		s := setting{txns: make([]sketch, txns)}
		now, last := [3]int{}, 0
		for _, i := range r.Perm(txns) {
			t := &s.txns[i]
			t.process = r.IntN(3)
			last = max(last+r.IntN(3), now[t.process])
			t.invoke, t.finish = last, last+1+r.IntN(5)
			now[t.process] = t.finish + 1
			switch dice := r.IntN(20); {
			case dice == 0:
				t.typ = history.Fail
			case dice < 3:
				t.typ = history.Info
				t.process += 10 * (i + 1) // its own process, because no operation may follow an unknown outcome
			default:
				t.typ = history.OK
			}
		}
		s.h = build(s.txns)
		for i := range txns {
			s.txn = append(s.txn, s.find(i))
		}
		all[seed] = s
	}
	return all
}

// find returns the transaction that is operation i.
func (s *setting) find(i int) int {
	return slices.IndexFunc(s.txns, func(t sketch) bool {
		return history.Process(t.process) == s.h.Process(i) && time.Duration(t.invoke)*time.Millisecond == s.h.Invoke(i)
	})
}

// sketches converts a history to the type that the other tests use.
func (w *world) sketches(s *setting) []sketch {
	all := slices.Clone(s.txns)
	for i, events := range w.txns {
		for at, e := range events {
			m := history.Mop{F: history.MopAppend, Key: string('x' + rune(e.key)), Value: int64(name(element{byte(i), byte(at)}))}
			if e.read {
				m.F, m.Value = history.MopRead, nil
				list := make([]any, e.count)
				for n, x := range w.final[e.key][:e.count] {
					list[n] = int64(name(x))
				}
				if e.count > 0 {
					m.Value = list
				}
			}
			all[i].mops = append(all[i].mops, m)
		}
	}
	return all
}

// name returns the value of an element.
func name(e element) int { return 10*int(e.txn) + int(e.at) }

// examiner checks many small histories quickly: it fills in the columns of the checker and of the
// reference implementation directly, and leaves out the explanations.
type examiner struct {
	x     history.Txns
	all   small
	some  small
	final [2][]int
	twin  ordering
}

func (e *examiner) load(w *world, s *setting) {
	x := &e.x
	x.Keys, x.Lists = []string{"x", "y"}, append(x.Lists[:0], nil, nil)
	x.From, x.Kind, x.Key, x.Value, x.List, x.Length = x.From[:0], x.Kind[:0], x.Key[:0], x.Value[:0], x.List[:0], x.Length[:0]
	for k, list := range w.final {
		e.final[k] = e.final[k][:0]
		for _, el := range list {
			e.final[k], x.Lists[k] = append(e.final[k], name(el)), append(x.Lists[k], history.Int(int64(name(el))))
		}
	}
	for _, i := range s.txn {
		x.From = append(x.From, int32(len(x.Kind)))
		for at, ev := range w.txns[i] {
			kind, value, list, length := history.KindAppend, history.Int(int64(name(element{byte(i), byte(at)}))), int32(-1), 0
			switch {
			case !ev.read:
			case s.txns[i].typ != history.OK:
				kind, value = history.KindRead, history.None
			case ev.count == 0:
				kind, value = history.KindRead, history.Nil
			default:
				kind, value, list, length = history.KindRead, history.None, int32(ev.key), ev.count
			}
			x.Kind, x.Key, x.Value = append(x.Kind, kind), append(x.Key, int32(ev.key)), append(x.Value, value)
			x.List, x.Length = append(x.List, list), append(x.Length, int32(length))
		}
	}
	x.From = append(x.From, int32(len(x.Kind)))
	e.all = slices.Grow(e.all[:0], len(w.txns))[:len(w.txns)]
	for i, events := range w.txns {
		ops := e.all[i].ops[:0]
		for at, ev := range events {
			switch {
			case !ev.read:
				ops = append(ops, smallOp{key: int(ev.key), elem: name(element{byte(i), byte(at)})})
			case s.txns[i].typ == history.OK:
				ops = append(ops, smallOp{read: true, key: int(ev.key), list: e.final[ev.key][:ev.count]})
			}
		}
		e.all[i] = s.txns[i].small()
		e.all[i].ops = ops
	}
}

// check compares the checker with the definitions, and returns its verdicts, and what is wrong.
func (e *examiner) check(ctx context.Context, w *world, s *setting) (got [levels]checker.Verdict, wrong string) {
	e.load(w, s)
	want := e.twin.satisfied(e.all, strict)
	c := check{ctx: ctx, terse: true}
	c.txns(s.h, &e.x, Options{})
	incompatible := 0
	if c.t != nil {
		incompatible = c.t.found.count(IncompatibleOrder)
	}
	for l, o := range c.outcomes() {
		got[l] = o.Verdict
		if o.Verdict == checker.Unknown && o.Reason != "no transaction committed" || disagree(o.Verdict, want[l], level(l), incompatible) {
			return got, fmt.Sprintf("%v is %v %v, expected %v", level(l), o.Verdict, o.Anomaly, want[l])
		}
	}
	if c.t == nil {
		return got, ""
	}
	for _, a := range c.t.found.all {
		l, holds := weakest(a.Name), want
		if len(a.Ops) < len(e.all) {
			holds = e.twin.satisfied(e.witness(s, a), l)
		}
		if holds[l] {
			return got, fmt.Sprintf("the witness of %v does not violate %v", a, l)
		}
	}
	return got, ""
}

// witness returns the transactions of an anomaly. For each value that they read from others, it
// adds a transaction that wrote it.
func (e *examiner) witness(s *setting, a checker.Anomaly) small {
	e.some = e.some[:0]
	for _, index := range a.Ops {
		e.some = append(e.some, e.all[s.txn[s.h.At(index)]])
	}
	for i := range len(a.Ops) {
		for _, op := range e.some[i].ops {
			for _, elem := range op.list {
				if e.some.writer(op.key, elem) < 0 {
					e.some = append(e.some, smallTxn{typ: history.OK, process: 1000 + len(e.some), finish: 1 << 30, ops: []smallOp{{key: op.key, elem: elem}}})
				}
			}
		}
	}
	return e.some
}

// TestExhaustive compares the checker with the definitions on all small histories over two keys in
// which each read returns a prefix of its key's final list, with random times and outcomes. Each
// subtest has the histories whose first transaction has the same shape. FAULTLINE_SHARE=i/n checks
// the i-th of n parts, which together contain all histories.
func TestExhaustive(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for _, size := range []struct{ txns, length, short, long int }{{3, 2, 1, 1}, {4, 2, 0, 1}, {3, 3, 0, 100}} {
		part, of := 1, size.long
		if testing.Short() {
			of = size.short
		}
		if s := os.Getenv("FAULTLINE_SHARE"); s != "" {
			if _, err := fmt.Sscanf(s, "%d/%d", &part, &of); err != nil || part < 1 || part > of {
				t.Fatalf("FAULTLINE_SHARE=%s: expected i/n", s)
			}
		}
		if of == 0 {
			continue
		}
		t.Run(fmt.Sprintf("%d transactions of %d", size.txns, size.length), func(t *testing.T) {
			t.Parallel()
			all, choices := shapes(size.length), settings(size.txns, 10_000)
			var mu sync.Mutex
			var count [levels][3]int
			total := 0
			t.Cleanup(func() {
				t.Logf("%d histories, checked part %d of %d", total, part, of)
				report(t, count)
			})
			for first := range all {
				t.Run(fmt.Sprint(first), func(t *testing.T) {
					t.Parallel()
					n, verdicts := exhaust(t, all, first, size.txns, func(n int) bool { return n%of == part-1 }, choices)
					mu.Lock()
					defer mu.Unlock()
					total += n
					for l := range verdicts {
						for v := range verdicts[l] {
							count[l][v] += verdicts[l][v]
						}
					}
				})
			}
		})
	}
}

// exhaust checks the histories that belong to a part, and a few of them with explanations. It returns
// how many histories there are, and the verdicts.
func exhaust(t *testing.T, all [][]event, first, txns int, part func(int) bool, choices []setting) (n int, count [levels][3]int) {
	t.Helper()
	const described = 500 // sampling interval
	var e examiner
	checked := 0
	enumerate(all, first, txns, func(w *world) {
		if n++; !part(n) || t.Failed() {
			return
		}
		s := choose(choices, n)
		got, wrong := e.check(t.Context(), w, s)
		for l, v := range got {
			count[l][v]++
		}
		if wrong != "" {
			t.Errorf("history %d: %s\n%s", n, wrong, describe(w.sketches(s)))
		}
		if checked++; checked%described == 0 {
			if full := compare(t, fmt.Sprint("history ", n), w.sketches(s), wanted); full != got {
				t.Errorf("history %d: %v with explanations, %v without\n%s", n, full, got, describe(w.sketches(s)))
			}
		}
	})
	return n, count
}

func choose(all []setting, n int) *setting {
	return &all[uint64(n)*0x9e3779b97f4a7c15>>32%uint64(len(all))]
}

// TestDefinitions shows that a history which satisfies a level also satisfies, by their own definitions,
// the levels that it implies.
func TestDefinitions(t *testing.T) {
	t.Parallel()
	var e examiner
	all, choices, n := shapes(2), settings(3, 1000), 0
	for first := range all {
		enumerate(all, first, 3, func(w *world) {
			n++
			s := choose(choices, n)
			e.load(w, s)
			e.twin.commits(e.all, func() {
				var got [levels]bool
				for l := range level(levels) {
					got[l] = e.twin.holds(l)
					for m := range l {
						if got[l] && l.implies(m) && !got[m] {
							t.Errorf("%v holds, but not %v\n%s", l, m, describe(w.sketches(s)))
						}
					}
				}
			})
		})
	}
	if n != 14_233 { // as many as without shortcuts in enumerate
		t.Errorf("%d histories", n)
	}
}

func report(t *testing.T, count [levels][3]int) {
	t.Helper()
	for l := range level(levels) {
		t.Logf("%-34v %d unknown, %d valid, %d invalid", l, count[l][checker.Unknown], count[l][checker.Valid], count[l][checker.Invalid])
	}
}
