package usermodel_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/tickets"
)

// answering is a program in this process.
type answering func(ctx context.Context, f string, value json.RawMessage) (any, error)

func (answering) Close() error { return nil }

func (a answering) Call(ctx context.Context, f string, value any) (json.RawMessage, error) {
	text, _ := json.Marshal(value)
	answer, err := a(ctx, f, text)
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}

func programOf(check string, a answering) declared.Program {
	return declared.Program{
		Declaration: declared.Declaration{Check: check, ByKey: true, Reads: []string{tickets.Last}, Initial: []byte("0")},
		Start:       func(context.Context) (declared.Process, error) { return a, nil },
	}
}

func modelOf(step func(state int64, f string, argument int64) (next, result int64)) declared.Program {
	return programOf(declared.ByModel, func(_ context.Context, _ string, value json.RawMessage) (any, error) {
		var questions [][]any
		_ = json.Unmarshal(value, &questions)
		var answers [][2]int64
		for _, q := range questions {
			argument, _ := q[2].(float64)
			next, result := step(int64(q[0].(float64)), q[1].(string), int64(argument))
			answers = append(answers, [2]int64{next, result})
		}
		return answers, nil
	})
}

func check(t *testing.T, p declared.Program, b checker.Budget, h *history.History) (checker.Result, usermodel.Detail) {
	t.Helper()
	r := usermodel.New(p, b).Check(t.Context(), h)
	d, _ := r.Detail.(usermodel.Detail)
	return r, d
}

// isLegal tries every order of some operations. Those in `optional` may be left out.
func isLegal(h *history.History, state int64, left []int, optional func(int) bool) bool {
	if !slices.ContainsFunc(left, func(i int) bool { return !optional(i) }) {
		return true
	}
	for n, i := range left {
		precedes := func(other int) bool { return !optional(other) && h.Done(other) < h.Invoke(i) }
		argument, _ := h.Go(h.In(i)).(int64)
		next, result := tickets.Step(state, h.F(i), argument)
		fits := h.Type(i) == history.Info || h.Go(h.Out(i)) == result
		if fits && !slices.ContainsFunc(left, precedes) && isLegal(h, next, slices.Concat(left[:n], left[n+1:]), optional) {
			return true
		}
	}
	return false
}

func TestVerdictsAndWitnessesAgreeWithBruteForce(t *testing.T) {
	counts := map[checker.Verdict]int{}
	for seed := range uint64(2000) {
		shape := tickets.Shape{Ops: 10, Keys: 1, Clients: 3, Unknown: 0.1 * float64(seed%7), Wrong: 0.08}
		h := tickets.History(rand.New(rand.NewPCG(seed, 0)), shape)
		var all []int
		for i := range h.Len() {
			if h.Type(i) != history.Fail {
				all = append(all, i)
			}
		}
		r, d := check(t, modelOf(tickets.Step), checker.Budget{}, h)
		counts[r.Verdict]++
		legal := isLegal(h, 0, all, func(i int) bool { return h.Type(i) == history.Info })
		if r.Verdict == checker.Unknown || legal != (r.Verdict == checker.Valid) {
			t.Fatalf("seed %d: legal is %v, but got\n%s", seed, legal, checkertest.Format(h, r))
		}
		if legal {
			continue
		}
		trace := d.Violations[0].Trace
		var drawn []int
		for _, index := range trace.Calls {
			drawn = append(drawn, h.At(index))
		}
		var first int64
		_, _ = fmt.Sscan(trace.States[0], &first)
		if isLegal(h, first, drawn, func(i int) bool { return slices.Contains(trace.Optional, h.Index(i)) }) {
			t.Fatalf("seed %d: the witness %+v is legal in\n%s", seed, trace, checkertest.Format(h, r))
		}
	}
	if counts[checker.Valid] < 500 || counts[checker.Invalid] < 500 {
		t.Errorf("the histories had the verdicts %v; want many of both", counts)
	}
}

// serial returns a history in which the operations do not overlap. Each line is like "CLIENT F ARGUMENT RESULT".
func serial(t *testing.T, lines ...string) *history.History {
	t.Helper()
	var events []history.Event
	for i, line := range lines {
		e := history.Event{Time: time.Duration(2 * i), Key: "k"}
		var argument, result int64
		_, _ = fmt.Sscan(line, &e.Process, &e.F, &argument, &result)
		e.Value = argument
		events = append(events, e)
		e.Time, e.Type, e.Value = e.Time+1, history.OK, result
		events = append(events, e)
	}
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestAWitnessHasOnlyTheLastChangeAndTheWrongAnswer(t *testing.T) {
	var lines []string
	for i := 1; i <= 50; i++ {
		lines = append(lines, fmt.Sprint(i%3, " take 1 ", i), fmt.Sprint("3 last 0 ", i))
	}
	h := serial(t, append(lines, "4 last 0 49", "1 take 1 51")...)
	r, _ := check(t, modelOf(tickets.Step), checker.Budget{}, h)
	const explained = "where the model returns 50. No order of 2 operations fits the model. " +
		"After 98 earlier operations, the key was in the state 49."
	a := r.Anomalies[0]
	if a.Name != "nonlinearizable" || !slices.Equal(a.Ops, []int{196, 200}) || !strings.HasSuffix(a.Explain, explained) {
		t.Errorf("got %+v", a)
	}
}

func TestOneClientWithoutFaultsBlamesTheModel(t *testing.T) {
	for _, c := range []struct {
		lines      []string
		name, says string
	}{
		{[]string{"0 take 1 0", "1 take 1 1"}, usermodel.Mismatch, "so the model or the adapter is probably wrong"},
		{[]string{"0 take 1 1", "0 last 0 0"}, "nonlinearizable", "Unless the store's reads can be stale"},
		{[]string{"0 take 1 1", "1 take 1 1"}, "nonlinearizable", "in the state 0."},
	} {
		r, _ := check(t, modelOf(tickets.Step), checker.Budget{}, serial(t, c.lines...))
		if r.Verdict != checker.Invalid || r.Anomalies[0].Name != c.name || !strings.Contains(r.Anomalies[0].Explain, c.says) {
			t.Errorf("%q: got %v", c.lines, r)
		}
	}
}

func TestABrokenProgramGivesNoVerdict(t *testing.T) {
	var calls int64
	counting := func(next int64) declared.Program {
		return modelOf(func(int64, string, int64) (int64, int64) { next++; return next, next })
	}
	constant := func(check string, answer any) declared.Program {
		return programOf(check, func(context.Context, string, json.RawMessage) (any, error) { return answer, nil })
	}
	anomaly := func(name string, ops ...int) []any { return []any{map[string]any{"name": name, "ops": ops}} }
	for want, p := range map[string]declared.Program{
		"the model has failed: KeyError": programOf(declared.ByModel, func(context.Context, string, json.RawMessage) (any, error) {
			return nil, errors.New("KeyError")
		}),
		"the model is not deterministic": counting(0),
		"gave the result 10":             counting(100),
		"answered 0 of 1 steps":          constant(declared.ByModel, []int{}),
		"a next state and a result":      constant(declared.ByModel, [][]int{{1}}),
		"expected a list of anomalies":   constant(declared.ByHistory, true),
		"expected one word":              constant(declared.ByHistory, anomaly("<b>", 0)),
		"needs some operations":          constant(declared.ByHistory, anomaly("lost", 2)),
		"history is not deterministic": programOf(declared.ByHistory, func(context.Context, string, json.RawMessage) (any, error) {
			calls++
			return anomaly(fmt.Sprint("a", calls), 0), nil
		}),
	} {
		r, d := check(t, p, checker.Budget{}, serial(t, "0 take 1 1", "1 take 1 2"))
		if r.Verdict != checker.Unknown || r.Anomalies != nil || d.Err == nil || !strings.Contains(r.Reason, want) {
			t.Errorf("got %v; want an error with %q", r, want)
		}
	}
}

func hanging(ctx context.Context, f string, _ json.RawMessage) (any, error) {
	if f != declared.CallRecord {
		<-ctx.Done()
	}
	return 0, ctx.Err()
}

func TestAModelThatHangsIsAnError(t *testing.T) {
	scope.Slow(t)
	r, d := check(t, programOf(declared.ByModel, hanging), checker.Budget{}, serial(t, "0 take 1 1"))
	if r.Verdict != checker.Unknown || d.Err == nil || !strings.Contains(r.Reason, `does it hang in one of these steps? [[0,"take",1,1]]`) {
		t.Errorf("got %v", r)
	}
}

func TestStops(t *testing.T) {
	checkertest.Stops(t, usermodel.New(programOf(declared.ByModel, hanging), checker.Budget{}), nil)
}

func TestBudgetsEndACheck(t *testing.T) {
	long := tickets.History(rand.New(rand.NewPCG(1, 0)), tickets.Shape{Ops: 5000, Keys: 2, Clients: 3})
	for want, c := range map[string]struct {
		program declared.Program
		budget  checker.Budget
	}{
		checker.TimeLimit:         {programOf(declared.ByModel, hanging), checker.Budget{Time: time.Millisecond}},
		"has not returned within": {programOf(declared.ByHistory, hanging), checker.Budget{Time: 200 * time.Millisecond}},
		"memory limit":            {modelOf(tickets.Step), checker.Budget{Memory: 1 << 18}},
		"never starts one":        {declared.Program{}, checker.Budget{}},
	} {
		h := long
		if c.program.Check == declared.ByHistory { // a busy machine would spend the budget on sending a long one
			h = serial(t, "0 take 1 1")
		}
		if r, _ := check(t, c.program, c.budget, h); r.Verdict != checker.Unknown || !strings.Contains(r.Reason, want) {
			t.Errorf("got %v; want %q", r, want)
		}
	}
}

func TestAFunctionNamesItsAnomalies(t *testing.T) {
	var ops []struct{ Index, Result int }
	twice := programOf(declared.ByHistory, func(_ context.Context, f string, value json.RawMessage) (any, error) {
		if f == declared.CallRecord {
			return nil, json.Unmarshal(value, &ops)
		}
		found, first := []any{}, map[int]int{}
		for _, op := range ops {
			if other, seen := first[op.Result]; seen {
				found = append(found, map[string]any{"name": "same-ticket", "explain": "it is there twice", "ops": []int{other, op.Index}})
			}
			first[op.Result] = op.Index
		}
		return found, nil
	})
	if r, _ := check(t, twice, checker.Budget{}, serial(t, "0 take 1 1", "1 take 1 2")); r.Verdict != checker.Valid {
		t.Errorf("got %v", r)
	}
	r, _ := check(t, twice, checker.Budget{}, serial(t, "0 take 1 1", "1 take 1 2", "2 take 1 1"))
	if r.String() != "invalid: same-ticket on k: it is there twice." || !slices.Equal(r.Anomalies[0].Ops, []int{0, 4}) {
		t.Errorf("got %v with %v", r, r.Anomalies)
	}
}
