package checker_test

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/counters"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/queues"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history"
)

// mutationTarget is a checker under test. rate is the minimum fraction of invalid mutants that it
// must detect. Brute force decides which mutants are invalid.
type mutationTarget struct {
	name, model string
	checker     checker.Checker
	cache       bool // operations are renamed to set and get
	rate        float64
}

func mutationTargets() []mutationTarget {
	var js []mutationTarget
	for _, spec := range model.All() {
		js = append(js, mutationTarget{name: "linear", model: spec.Name, checker: linear.New(linear.Options{Model: spec}), rate: 1})
	}
	return append(js,
		mutationTarget{name: "set-full", model: "set", checker: sets.New(sets.Options{}), rate: 0.8},
		mutationTarget{name: "counter-bounds", model: "counter", checker: counters.New(counters.Options{}), rate: 0.8},
		mutationTarget{name: "queue-total", model: "queue", checker: queues.New(queues.Options{}), rate: 0.8},
		mutationTarget{name: "lock", model: "owner-mutex", checker: locks.New(locks.Options{}), rate: 0.9},
		mutationTarget{name: "cache", model: "register", checker: caches.New(caches.Options{Budget: checker.Budget{Time: time.Minute}}), cache: true, rate: 0.9})
}

// TestMutations mutates correct histories in five ways. Brute force determines which
// mutants are impossible. Exact checkers must detect all of these, the others at least
// their rate, and no checker may report a possible one.
func TestMutations(t *testing.T) {
	t.Parallel()
	n := 400
	if !testing.Short() {
		n = 5000
	}
	for _, j := range mutationTargets() {
		t.Run(j.name+" of "+j.model, func(t *testing.T) {
			t.Parallel()
			spec, err := model.Named(j.model)
			if err != nil {
				t.Fatal(err)
			}
			all, caught := 0, 0
			for _, m := range mutations() {
				mutants, possible, bad, hit := 0, 0, 0, 0
				for seed := range uint64(n) { //nolint:gosec // small
					r := rand.New(rand.NewPCG(seed, 17))
					c := checkertest.Config{Model: j.model, Ops: 6 + r.IntN(4), Processes: 1 + r.IntN(3), Info: 0.1 * float64(r.IntN(2))}
					if j.name == "lock" {
						c.Info = 0 // for the lock checker, an unknown outcome ends the session; here owners continue
					}
					rows := m.mutate(r, checkertest.Random(r, c))
					if j.name == "lock" {
						rows = holds(rows)
					}
					if len(rows) == 0 || j.name == "lock" && !sequential(rows) {
						continue
					}
					mutants++
					h := checkertest.History(rows)
					want, err := checkertest.Brute(h, spec)
					if err != nil {
						t.Fatal(err)
					}
					if j.cache {
						h = checkertest.History(cached(rows))
					}
					got := j.checker.Check(context.Background(), h)
					switch {
					case want == checker.Valid && got.Verdict == checker.Invalid:
						t.Fatalf("%s, seed %d: a false alarm: %v", m.name, seed, got.Anomalies)
					case want == checker.Valid:
						possible++
					case got.Verdict == checker.Invalid:
						hit++
						fallthrough
					default:
						bad++
					}
				}
				t.Logf("%-10s %5d mutants: %5d impossible, %5d of them caught; %5d missed, as they are possible", m.name, mutants, bad, hit, possible)
				all, caught = all+bad, caught+hit
			}
			if all == 0 || float64(caught) < j.rate*float64(all) {
				t.Errorf("caught %d of %d, less than %v", caught, all, j.rate)
			}
			t.Logf("caught %.1f %% of what is impossible", 100*float64(caught)/float64(max(1, all)))
		})
	}
}

// holds returns only the rows of holds that were released, because the lock checker checks
// nothing else. If these are impossible, so are all rows.
func holds(rows []checkertest.Row) []checkertest.Row {
	slices.SortStableFunc(rows, func(a, b checkertest.Row) int { return cmp.Compare(a.Invoke, b.Invoke) })
	held := map[any]checkertest.Row{}
	var kept []checkertest.Row
	for _, w := range rows {
		m, _ := w.In.(map[string]any)
		a, holds := held[m["owner"]]
		switch {
		case w.Type != history.OK:
		case w.F == "acquire":
			held[m["owner"]] = w
		case holds:
			kept = append(kept, a, w)
			delete(held, m["owner"])
		}
	}
	return kept
}

// sequential reports whether every owner runs one operation at a time.
func sequential(rows []checkertest.Row) bool {
	for i, a := range rows {
		for _, b := range rows[:i] {
			x, _ := a.In.(map[string]any)
			y, _ := b.In.(map[string]any)
			if x["owner"] == y["owner"] && a.Invoke <= b.Return && b.Invoke <= a.Return {
				return false
			}
		}
	}
	return true
}

type mutation struct {
	name   string
	mutate func(r *rand.Rand, rows []checkertest.Row) []checkertest.Row // returns nil if the mutation does not apply
}

func mutations() []mutation {
	return []mutation{
		{"stale", func(r *rand.Rand, rows []checkertest.Row) []checkertest.Row {
			return change(r, rows, func(a, b *checkertest.Row) bool {
				old := a.Out
				a.Out = b.Out
				return b.Return < a.Invoke && !equal(old, a.Out)
			})
		}},
		{"lost", func(r *rand.Rand, rows []checkertest.Row) []checkertest.Row {
			if i := pick(r, rows, effect); i >= 0 { // forget an operation that had an effect
				return slices.Delete(rows, i, i+1)
			}
			return nil
		}},
		{"duplicated", func(r *rand.Rand, rows []checkertest.Row) []checkertest.Row {
			i := pick(r, rows, func(w checkertest.Row) bool { return effect(w) && w.F != "release" })
			if i < 0 {
				return nil
			}
			again := rows[i]
			again.Invoke, again.Return = again.Return+1, again.Return+2
			if m, ok := again.In.(map[string]any); ok && m["owner"] != nil { // another owner holds it at the same time
				again.In = map[string]any{"owner": fmt.Sprint("another of ", m["owner"])}
			}
			if again.F == "acquire" {
				done := again
				done.F, done.Invoke, done.Return = "release", again.Return+1, again.Return+2
				rows = append(rows, done)
			}
			return append(rows, again)
		}},
		{"swapped", func(r *rand.Rand, rows []checkertest.Row) []checkertest.Row {
			return change(r, rows, func(a, b *checkertest.Row) bool {
				a.Out, b.Out = b.Out, a.Out
				return !equal(a.Out, b.Out)
			})
		}},
		{"future", func(r *rand.Rand, rows []checkertest.Row) []checkertest.Row {
			i := pick(r, rows, func(w checkertest.Row) bool { return w.Type == history.OK && w.Invoke > 8 })
			if i < 0 {
				return nil
			}
			d := 4 + r.Int64N(rows[i].Invoke-4)
			rows[i].Invoke -= d
			rows[i].Return -= d
			return rows
		}},
	}
}

// effect reports whether a row has an effect that others can see.
func effect(w checkertest.Row) bool {
	return w.Type == history.OK && (!tells(w) || w.F == "dequeue" && w.Out != nil)
}

// tells reports whether a row's result depends on the object's state.
func tells(w checkertest.Row) bool {
	return w.Type == history.OK && slices.Contains([]string{"read", "get", "contains", "dequeue"}, w.F)
}

func equal(a, b any) bool {
	l, ok := a.([]any)
	m, also := b.([]any)
	if ok || also {
		return ok && also && slices.Equal(l, m)
	}
	return a == b
}

// pick returns the index of a random row that fits, or -1.
func pick(r *rand.Rand, rows []checkertest.Row, fits func(checkertest.Row) bool) int {
	for _, i := range r.Perm(len(rows)) {
		if fits(rows[i]) {
			return i
		}
	}
	return -1
}

// change changes the results of two rows of the same kind. For locks, which have no reads,
// it grants an acquire that was refused.
func change(r *rand.Rand, rows []checkertest.Row, with func(a, b *checkertest.Row) bool) []checkertest.Row {
	if i := pick(r, rows, func(w checkertest.Row) bool { return w.F == "acquire" && w.Type == history.Fail }); i >= 0 {
		rows[i].Type = history.OK
		return rows
	}
	for range 20 {
		i, j := pick(r, rows, tells), pick(r, rows, tells)
		if i < 0 || i == j || rows[i].F != rows[j].F {
			continue
		}
		a, b := rows[i], rows[j]
		if with(&a, &b) {
			rows[i], rows[j] = a, b
			return rows
		}
	}
	return nil
}

// cached converts operations on a register to those of a cache whose entries do not
// expire.
func cached(rows []checkertest.Row) []checkertest.Row {
	rows = slices.Clone(rows)
	for i := range rows {
		switch w := &rows[i]; w.F {
		case "write":
			w.F, w.In = "set", map[string]any{"v": w.In}
		case "read":
			w.F = "get"
		}
	}
	return rows
}
