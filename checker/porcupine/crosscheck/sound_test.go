package crosscheck

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cachedstores"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

func rounds() int {
	if testing.Short() {
		return 500
	}
	return 4000
}

// compare checks a history of one key, whose true verdict is known:
//   - Porcupine's verdict on the whole is the true one;
//   - if the history is valid, then all parts are legal, whatever the witness;
//   - each anomaly has an illegal part.
func compare(t *testing.T, rng *rand.Rand, s Subject, truth checker.Verdict, anomalies []checker.Anomaly) {
	t.Helper()
	fail := func(format string, args ...any) {
		t.Helper()
		t.Fatalf("%s; the promise is %+v, and the history:\n%s", fmt.Sprintf(format, args...), s.Promise, lines(s.History))
	}
	all, err := s.keys(t.Context(), truth == checker.Invalid)
	if err != nil {
		fail("%v", err)
	}
	k, err := all.make(0)
	if err != nil {
		fail("%v", err)
	}
	if truth == checker.Invalid {
		k.excuses = nil // a violation may need two cached reads, which its part has, but no excuse
	}
	if got := k.check(t.Context(), hardBytes); got != truth {
		fail("Porcupine finds the whole %v, but it is %v", got, truth)
	}
	for i := 0; i < 8 && k.whole.check(t.Context(), hardBytes) == checker.Valid; i++ {
		w := witness{}
		for range 1 + rng.IntN(5) {
			w[rng.IntN(s.History.Len())] = true
		}
		for _, part := range k.parts(w) {
			if part.check(t.Context(), hardBytes) != checker.Valid {
				fail("the part %v of the witness %v is not sound", part.Calls, w)
			}
		}
	}
	o := s.Ask(t.Context(), Findings{Anomalies: anomalies})
	if len(o.Violations) != min(len(anomalies), maxViolations) {
		fail("Porcupine confirms only %v of %v", o.Violations, anomalies)
	}
}

func lines(h *history.History) (text string) {
	for op := range h.Operations() {
		text += fmt.Sprintf("%+v\n", op)
	}
	return text
}

// both fails unless the random histories have had both verdicts often.
func both(t *testing.T, seen map[checker.Verdict]int) {
	t.Helper()
	if least := rounds() / 25; seen[checker.Valid] < least || seen[checker.Invalid] < least {
		t.Errorf("the histories had the verdicts %v, expected at least %d of each", seen, least)
	}
}

func TestModelsAgainstBruteForce(t *testing.T) {
	t.Parallel()
	for _, spec := range model.All() {
		t.Run(spec.Name, func(t *testing.T) {
			t.Parallel()
			rng, seen := rand.New(rand.NewPCG(1, 2)), map[checker.Verdict]int{}
			for range rounds() {
				rows := checkertest.Random(rng, checkertest.Config{
					Model: spec.Name, Ops: 3 + rng.IntN(6), Processes: 3, Values: rng.IntN(4), Info: 0.25,
					Ties: rng.IntN(2) == 0, Observe: rng.IntN(2) == 0,
				})
				for range rng.IntN(30) {
					checkertest.Mutate(rng, rows)
				}
				h := checkertest.History(rows)
				truth, err := checkertest.Brute(h, spec)
				if err != nil {
					t.Fatal(err)
				}
				seen[truth]++
				compare(t, rng, Subject{History: h, Model: spec.Name}, truth, linear.Check(t.Context(), h, spec).Anomalies)
			}
			both(t, seen)
		})
	}
}

// script collects operations with random times, of which many are equal.
type script struct {
	rng    *rand.Rand
	events []history.Event
}

// add adds an operation that begins at a time in milliseconds, and returns its end.
func (s *script) add(process, at int, f string, in, out any, outcome history.Type) int {
	end := at + 1 + s.rng.IntN(3)
	e := history.Event{Time: time.Duration(at) * time.Millisecond, Process: history.Process(process), F: f, Key: "x", Value: in}
	s.events = append(s.events, e)
	e.Time, e.Type, e.Value = time.Duration(end)*time.Millisecond, outcome, out
	s.events = append(s.events, e)
	return end
}

func (s *script) outcome() history.Type {
	return []history.Type{history.OK, history.OK, history.OK, history.OK, history.Fail, history.Info}[s.rng.IntN(6)]
}

// value returns one of the first n values, or nil.
func (s *script) value(n int64) any {
	if v := s.rng.Int64N(n + 1); v > 0 {
		return v
	}
	return nil
}

func (s *script) history(t *testing.T) *history.History {
	t.Helper()
	slices.SortStableFunc(s.events, func(a, b history.Event) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(min(a.Type, 1), min(b.Type, 1)))
	})
	h, err := history.Of(s.events...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// against compares Porcupine with one of faultline's checkers, whose own tests compare it with brute force.
func against(t *testing.T, modelName string, draw func(*script) (checker.Promise, checker.Checker)) {
	t.Helper()
	rng, seen := rand.New(rand.NewPCG(3, 4)), map[checker.Verdict]int{}
	for range rounds() {
		s := &script{rng: rng}
		promise, c := draw(s)
		h := s.history(t)
		ours := c.Check(t.Context(), h)
		if seen[ours.Verdict]++; ours.Verdict != checker.Unknown {
			compare(t, rng, Subject{History: h, Model: modelName, Promise: promise}, ours.Verdict, ours.Anomalies)
		}
	}
	both(t, seen)
}

func TestCachesAgainstTheirChecker(t *testing.T) {
	t.Parallel()
	against(t, cacheModel, func(s *script) (checker.Promise, checker.Checker) {
		written := int64(0)
		for p := range 3 + s.rng.IntN(6) {
			switch at := s.rng.IntN(24); s.rng.IntN(5) {
			case 0, 1:
				written++
				v := map[string]any{"v": written, "ttl_ns": []int64{0, 2, 6, 9}[s.rng.IntN(4)] * int64(time.Millisecond)}
				s.add(p, at, caches.Set, v, v, s.outcome())
			case 2:
				s.add(p, at, caches.Delete, nil, nil, s.outcome())
			default:
				s.add(p, at, caches.Get, nil, s.value(written), history.OK)
			}
		}
		p := checker.Promise{NotEarly: s.rng.IntN(3) > 0, NotLate: s.rng.IntN(3) > 0, Tolerance: time.Millisecond}
		return p, caches.New(caches.Options{Earliest: p.NotEarly, Latest: p.NotLate, Tolerance: p.Tolerance})
	})
}

func TestCacheAsideAgainstItsChecker(t *testing.T) {
	t.Parallel()
	against(t, cacheAsideModel, func(s *script) (checker.Promise, checker.Checker) {
		written := int64(0)
		for p := range 3 + s.rng.IntN(5) {
			at := s.rng.IntN(9)
			if s.rng.IntN(8) < 3 {
				written++
				s.add(p, at, cachedstores.Write, written, written, s.outcome())
			} else {
				s.add(p, at, []string{cachedstores.Read, cachedstores.Load}[s.rng.IntN(2)], nil, s.value(written), history.OK)
			}
		}
		return checker.Promise{}, cachedstores.New(cachedstores.Options{})
	})
}

func TestLocksAgainstTheirChecker(t *testing.T) {
	t.Parallel()
	against(t, lockModel, func(s *script) (checker.Promise, checker.Checker) {
		p := checker.Promise{Lock: string([]locks.Promise{locks.Exclusion, locks.WithinLease}[s.rng.IntN(2)]), Permits: s.rng.IntN(3)}
		for process := range 2 + s.rng.IntN(4) {
			v := map[string]any{
				"owner": fmt.Sprint("o", process), "lease_ns": s.rng.Int64N(10) * int64(time.Millisecond),
				locks.Shared: p.Permits < 2 && s.rng.IntN(4) == 0,
			}
			outcome := s.outcome()
			end := s.add(process, s.rng.IntN(14), locks.Acquire, v, v, outcome)
			if outcome == history.OK {
				s.add(process, end+1+s.rng.IntN(5), locks.Release, v, v, s.outcome())
			}
		}
		return p, locks.New(locks.OptionsOf(p))
	})
}

// The updates come from a store that sometimes returns an old value, which loses an update.
func TestGuardedDataAgainstItsChecker(t *testing.T) {
	t.Parallel()
	against(t, lockModel, func(s *script) (checker.Promise, checker.Checker) {
		owner := map[string]any{"owner": "a"}
		s.add(0, 0, locks.Acquire, owner, owner, history.OK)
		stored := []any{nil}
		for p := 1; p < 7; p++ {
			read := stored[len(stored)-1]
			outcome := s.outcome()
			if outcome == history.OK && s.rng.IntN(8) == 0 && len(stored) > 1 && s.events[len(s.events)-1].Type == history.OK {
				read = stored[len(stored)-2]
			}
			in := map[string]any{"write": int64(p)}
			s.add(p, 2*p, locks.Update, in, map[string]any{"read": read, "wrote": int64(p)}, outcome)
			if outcome == history.OK || outcome == history.Info && s.rng.IntN(2) == 0 {
				stored = append(stored, int64(p))
			}
		}
		p := checker.Promise{Lock: string(locks.FencedData)}
		return p, locks.New(locks.OptionsOf(p))
	})
}

// Each add with an unknown outcome doubles the orders that Porcupine must refute in the whole set.
func TestPartDecidesWhatTheWholeCannot(t *testing.T) {
	t.Parallel()
	s := &script{rng: rand.New(rand.NewPCG(5, 6))}
	var seen []any
	for p := range 40 {
		seen = append(seen, int64(p))
		s.add(p, p, "add", int64(p), int64(p), history.Info)
	}
	s.add(40, 50, "add", int64(99), int64(99), history.OK)
	s.add(41, 60, "read", nil, seen, history.OK)
	subject := Subject{History: s.history(t), Model: "set"}
	if o := subject.Ask(briefly(t), Findings{Verdict: func(string) checker.Verdict { return checker.Invalid }}); o.Legal+o.Illegal > 0 {
		t.Fatalf("Porcupine has decided the whole set, so this test proves nothing: %v", o)
	}
	ours := linear.Check(t.Context(), subject.History, model.Set())
	o := subject.Ask(t.Context(), Findings{Anomalies: ours.Anomalies, Verdict: VerdictsOf(ours)})
	if o.Illegal != 1 || o.Agreed != 1 || len(o.Violations) != 1 {
		t.Errorf("got %+v, expected a confirmed violation", o)
	}
}

func briefly(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	t.Cleanup(cancel)
	return ctx
}

// Each of these deletes and expiries may have taken effect just before a set, where nobody sees it. So each would double
// the orders that Porcupine must refute. TestCachesAgainstTheirChecker shows that the shortcuts keep the verdict.
func TestACacheWithManyTimeoutsIsRefutedWithoutAHint(t *testing.T) {
	t.Parallel()
	const timeouts = 40
	s := &script{rng: rand.New(rand.NewPCG(7, 8))}
	for n := range timeouts {
		v := map[string]any{"v": int64(n), "ttl_ns": int64(2 * time.Millisecond)}
		s.add(n+1, 10*n, caches.Delete, nil, nil, history.Info)
		s.add(0, 10*n, caches.Set, v, v, history.OK)
	}
	s.add(0, 10*timeouts, caches.Get, nil, int64(1), history.OK)
	subject := Subject{History: s.history(t), Model: cacheModel, Promise: checker.Promise{NotEarly: true}}
	k, _ := subject.Inquire(t.Context(), false).key(t.Context(), 0)
	if got := k.check(t.Context(), EasyBytes); got != checker.Invalid {
		t.Errorf("got %v", got)
	}
}

// Porcupine would have to try each subset of the concurrent sets to refute the whole key.
func TestAHardCacheIsRefutedAlthoughTheRunHasNoAnomaly(t *testing.T) {
	t.Parallel()
	const concurrent = 40
	s := &script{rng: rand.New(rand.NewPCG(7, 8))}
	for n := range concurrent + 1 {
		v := map[string]any{"v": int64(n), "ttl_ns": int64(0)}
		s.add(n, 10*(n/concurrent), caches.Set, v, v, history.OK)
	}
	s.add(0, 20, caches.Get, nil, int64(1), history.OK)
	subject := Subject{History: s.history(t), Model: cacheModel}
	if a := subject.Ask(t.Context(), Findings{Quick: true}); a.Verdict() != checker.Unknown {
		t.Fatalf("Porcupine has decided the whole key, so this test proves nothing: %+v", a)
	}
	if a := subject.Ask(t.Context(), Findings{}); a.Illegal != 1 {
		t.Errorf("got %+v", a)
	}
}
