package crosscheck

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
)

func TestAWindowIsSmallAndLegalAndSpansItsPeriod(t *testing.T) {
	t.Parallel()
	const rounds, roundMillis = 200, 10
	for modelName, round := range map[string]func(s *script, n int){
		"cas-register": func(s *script, n int) {
			s.add(0, n*roundMillis, "write", int64(n), int64(n), history.OK)
			s.add(1, n*roundMillis+5, "read", nil, int64(n), history.OK)
		},
		lockModel: func(s *script, n int) {
			owner := map[string]any{"owner": []string{"a", "b", "c"}[n%3]}
			s.add(n%3, n*roundMillis, locks.Acquire, owner, owner, history.OK)
			s.add(n%3, n*roundMillis+5, locks.Release, owner, owner, history.OK)
		},
	} {
		s := &script{rng: rand.New(rand.NewPCG(1, 2))}
		for n := range rounds {
			round(s, n)
		}
		q := Subject{History: s.history(t), Model: modelName}.Inquire(t.Context(), false)
		afterTheEnd, inside := Period{time.Second, time.Hour}, Period{502 * time.Millisecond, 1502 * time.Millisecond}
		if _, found := q.Window(t.Context(), []Period{afterTheEnd}); found {
			t.Errorf("%s: a window spans a period after which nothing happened", modelName)
		}
		w, found := q.Window(t.Context(), []Period{afterTheEnd, inside})
		if !found || w.Period != 1 || len(w.Calls) > 5*margin || w.check(t.Context(), EasyBytes) != checker.Valid {
			t.Fatalf("%s: got %+v, %v", modelName, w, found)
		}
		before := slices.ContainsFunc(w.Calls, func(c Call) bool { return c.To < inside.From })
		if !before || w.Calls[len(w.Calls)-1].From < inside.To {
			t.Errorf("%s: the calls %v do not span %v", modelName, w.Calls, inside)
		}
	}
}

func TestAnIllegalKeyHasNoWindow(t *testing.T) {
	t.Parallel()
	s := &script{rng: rand.New(rand.NewPCG(1, 2))}
	for n := range 20 {
		s.add(0, 10*n, "write", int64(n), int64(n), history.OK)
	}
	s.add(1, 300, "read", nil, int64(1), history.OK)
	q := Subject{History: s.history(t), Model: "register"}.Inquire(t.Context(), false)
	if w, found := q.Window(t.Context(), []Period{{30 * time.Millisecond, 50 * time.Millisecond}}); found {
		t.Errorf("got %+v", w)
	}
}
