package faultlinetest_test

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/faultlinetest"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/testfaults"
	"github.com/faultline-dev/faultline/internal/tests/usermodels"
)

type (
	input struct {
		f, key string
		value  int
	}
	output struct{ value int }
)

// counters is a model with types of its own. "put" sets a counter; all else adds to it and returns the sum.
var counters = porcupine.Model{
	Init: func() any { return 0 },
	Step: func(state, in, out any) (bool, any) {
		given, got := in.(input), out.(output)
		if given.f == "put" {
			return true, given.value
		}
		sum := state.(int) + given.value
		return got.value == sum, sum
	},
	PartitionEvent: func(events []porcupine.Event) [][]porcupine.Event {
		keys, parts := map[int]string{}, map[string][]porcupine.Event{}
		for _, e := range events {
			if e.Kind == porcupine.CallEvent {
				keys[e.Id] = e.Value.(input).key
			}
			parts[keys[e.Id]] = append(parts[keys[e.Id]], e)
		}
		return slices.Collect(maps.Values(parts))
	},
}

func TestLinearizable(t *testing.T) {
	type step struct {
		in  input
		out any
		err error
	}
	timeout := errors.New("timeout")
	put := step{input{"put", "x", 1}, output{}, nil}
	get := func(value int) step { return step{input{"get", "x", 0}, output{value}, nil} }
	maybe := func(f string) step { return step{input{f, "x", 2}, nil, timeout} }
	refused := step{input{"put", "x", 2}, nil, history.Definite(timeout)}
	for name, test := range map[string]struct {
		steps []step
		want  string
	}{
		"two keys":            {[]step{put, {input{"get", "y", 0}, output{0}, nil}, get(1)}, "^$"},
		"stale":               {[]step{put, maybe("get"), get(0), get(1)}, `^not lin.*client 2[^\n]*← cannot come next`},
		"wrong at once":       {[]step{get(7)}, "^not linearizable"},
		"unknown, late":       {[]step{put, maybe("put"), get(1), get(2)}, "^$"},
		"unknown, never":      {[]step{put, maybe("add"), get(1)}, "^$"},
		"unknown, undone":     {[]step{put, maybe("put"), get(2), get(1)}, "^not linearizable"},
		"unknown output":      {[]step{put, maybe("add"), get(3)}, "^no verdict.*may have done"},
		"refused but visible": {[]step{put, refused, get(2)}, "^not linearizable"},
		"nothing succeeded":   {[]step{maybe("put")}, "^no verdict"},
		"wrong type":          {[]step{{put.in, "text", nil}}, "^no verdict: the model panics"},
	} {
		synctest.Test(t, func(t *testing.T) {
			rec := history.NewRecorder()
			for worker, s := range test.steps {
				rec.Invoke(worker, s.in.f, s.in.key, s.in).Return(s.out, s.err)
				time.Sleep(time.Millisecond)
			}
			r := &recorder{TB: t}
			faultlinetest.Linearizable(r, rec, counters)
			if got := strings.Join(r.errors, "\n"); !regexp.MustCompile("(?s)" + test.want).MatchString(got) {
				t.Errorf("%s: got %q, want %s", name, got, test.want)
			}
		})
	}
}

func TestAFailureShowsTheHolderTheStateAndTheFault(t *testing.T) {
	lock := porcupine.Model{ // the state is the holder
		Init: func() any { return "" },
		Step: func(holder, client, acquired any) (bool, any) {
			if acquired == true {
				return holder == "", client
			}
			return holder != "", holder
		},
	}
	synctest.Test(t, func(t *testing.T) {
		rec := history.NewRecorder()
		acquire := func(client string, acquired bool) {
			time.Sleep(time.Second)
			rec.Invoke(0, "acquire", "", client).Return(acquired, nil)
		}
		acquire("ann", true)
		for range 10 {
			acquire("bob", false)
		}
		restart := testfaults.Begin(t, "kill", "n1")
		time.Sleep(time.Second)
		restart()
		acquire("bob", true)
		time.Sleep(time.Second)
		testfaults.Begin(t, "pause", "n2")
		r := &recorder{TB: t}
		faultlinetest.Linearizable(r, rec, lock)
		got := strings.Join(r.errors, "\n")
		want := `(?s)does not allow in the state ann\..*\n  client 0  acquire ann → true[^\n]*\n[^\n]*bob → true[^\n]*← cannot come next\n` +
			`.*kill of n1  11.000 s – 12.000 s\nRepeat: go test .*Report: `
		if !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("got:\n%s\nwant %s", got, want)
		}
	})
}

func failureOf(t *testing.T, check func(testing.TB)) string {
	t.Helper()
	r := &recorder{TB: t}
	check(r)
	return strings.Join(r.errors, "\n")
}

func TestAWorkerKeepsItsNumberAfterATimeout(t *testing.T) {
	rec := history.NewRecorder()
	rec.Invoke(5, "put", "k", 1).Return(0, errors.New("timeout"))
	rec.Invoke(5, "take", "k", 1).Return(9, nil)
	model := porcupine.Model{Init: func() any { return 0 }, Step: func(s, _, out any) (bool, any) { return out != 9, s }}
	got := failureOf(t, func(tb testing.TB) { tb.Helper(); faultlinetest.Linearizable(tb, rec, model) })
	if want := `(?s)^not linearizable: client 5 .*client 5  put 1 \(outcome unknown\).*client 5  take 1 → 9`; !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("got:\n%s\nwant %s", got, want)
	}
}

// The model takes the zero output of the timeout for a swap that has failed. But the swap may have succeeded.
func TestAnEmptyOutputThatMeansFailureProvesNothing(t *testing.T) {
	swaps := porcupine.Model{Init: func() any { return 0 }, Step: func(state, from, swapped any) (bool, any) {
		if swapped == true {
			return state == from, from.(int) + 1
		}
		return true, state
	}}
	synctest.Test(t, func(t *testing.T) {
		rec := history.NewRecorder()
		for from, err := range []error{nil, errors.New("timeout"), nil} {
			rec.Invoke(0, "swap", "", from).Return(err == nil, err)
			time.Sleep(time.Millisecond)
		}
		got := failureOf(t, func(tb testing.TB) { tb.Helper(); faultlinetest.Linearizable(tb, rec, swaps) })
		if !strings.HasPrefix(got, "no verdict") || !strings.Contains(got, "what 1 may have done") {
			t.Errorf("got %s", got)
		}
	})
}

func TestCheckOperationsAgreesWithPorcupine(t *testing.T) {
	for _, s := range usermodels.All() {
		for seed := range uint64(6) {
			shape := usermodels.Shape{Operations: 200, Clients: 4, Seed: seed, Wrong: seed%2 == 1}
			if s.UnknownOutput != nil && seed >= 2 {
				shape.Unknown = 0.02
			}
			ops := s.History(shape)
			got := failureOf(t, func(tb testing.TB) { tb.Helper(); faultlinetest.CheckOperations(tb, s.Model, ops) })
			want := `^$`
			if !porcupine.CheckOperations(s.Model, ops) {
				want = `(?s)^not linearizable: client \d+ performed .*← cannot come next.*Report: \S+index.html$`
			}
			if !regexp.MustCompile(want).MatchString(got) {
				t.Errorf("%s, %+v: got\n%s\nwant %s", s.Name, shape, got, want)
			}
		}
	}
}

func TestUnfitOperationsAndModelsAreInconclusive(t *testing.T) {
	var ops []porcupine.Operation
	for i := range int64(20) {
		ops = append(ops, porcupine.Operation{Input: int(i), Call: 2 * i, Return: 2*i + 1})
	}
	stepping := func(init func() any, step func(state any, in int) any) porcupine.Model {
		return porcupine.Model{Init: init, Step: func(state, in, _ any) (bool, any) { return true, step(state, in.(int)) }}
	}
	inPlace := stepping(func() any { return map[int]bool{} }, func(state any, in int) any {
		state.(map[int]bool)[in] = true
		return state
	})
	appending := stepping(func() any { return []int{} }, func(state any, in int) any { return append(state.([]int), in) })
	dropping := counters
	dropping.Partition = func([]porcupine.Operation) [][]porcupine.Operation { return nil }
	for _, test := range []struct {
		model porcupine.Model
		ops   []porcupine.Operation
		want  string
	}{
		{inPlace, ops, "copy a map or a slice"},
		{appending, ops, "copy a map or a slice"},
		{dropping, ops, "Partition has left none of the 20 operations"},
		{counters, ops, "panics in Partition"},
		{porcupine.Model{}, ops, "needs the functions Init and Step"},
		{counters, []porcupine.Operation{{Call: 5}}, "operation 0 has the Return 0, which is before its Call 5"},
	} {
		got := failureOf(t, func(tb testing.TB) { tb.Helper(); faultlinetest.CheckOperations(tb, test.model, test.ops) })
		if !strings.HasPrefix(got, "no verdict: ") || !strings.Contains(got, test.want) {
			t.Errorf("got %q; want %q", got, test.want)
		}
	}
}

func TestAModelThatHangsEndsAtTheTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		defer close(release)
		hanging := porcupine.Model{Init: func() any { return 0 }, Step: func(state, _, _ any) (bool, any) {
			<-release
			return true, state
		}}
		got := failureOf(t, func(tb testing.TB) {
			tb.Helper()
			faultlinetest.CheckOperations(tb, hanging, []porcupine.Operation{{}})
		})
		if !strings.HasPrefix(got, "no verdict: ") || !strings.Contains(got, checker.TimeLimit) {
			t.Errorf("got %q", got)
		}
	})
}

func TestAnEmptyHistoryIsLinearizable(t *testing.T) {
	if got := failureOf(t, func(tb testing.TB) { tb.Helper(); faultlinetest.CheckOperations(tb, counters, nil) }); got != "" {
		t.Errorf("got %q", got)
	}
}

func TestAnUndecidedHistorySaysWhereItIsStuckAndWhatHelps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := porcupine.Model{Init: counters.Init, Step: func(sum, in, out any) (bool, any) {
			time.Sleep(time.Millisecond)
			return out != "wrong", sum.(int) + in.(int)
		}}
		ops := []porcupine.Operation{{ClientId: 7, Input: 0, Output: "wrong", Call: 100, Return: 101}}
		for i := range int64(20) {
			ops = append(ops,
				porcupine.Operation{Input: 1 << i, Return: math.MaxInt64},
				porcupine.Operation{Input: 0, Call: 2*i + 1, Return: 2*i + 2})
		}
		began := time.Now()
		got := failureOf(t, func(tb testing.TB) {
			tb.Helper()
			faultlinetest.CheckOperations(tb, slow, ops, faultlinetest.TimeLimit(3*time.Second))
		})
		want := `(?s)^no verdict: .*stuck at 0 → wrong of client 7, after 20 operations and with 20 timeouts open.*fewer clients.*TimeLimit`
		if took := time.Since(began); !regexp.MustCompile(want).MatchString(got) || took > 4*time.Second {
			t.Errorf("after %v, got %q", took, got)
		}
	})
}

// Each of 2^40 sets of timeouts gives the nondeterministic counter another set of states, but there are only 120 sums.
func TestALostWriteIsFoundAmongManyTimeouts(t *testing.T) {
	counter := porcupine.NondeterministicModel{
		Init: func() []any { return []any{0} },
		Step: func(state, in, out any) []any {
			switch sum := state.(int) + in.(int); out {
			case nil:
				return []any{state, sum}
			case sum:
				return []any{sum}
			}
			return nil
		},
	}
	for lost, want := range map[int]string{
		0: `^$`, 1: `(?s)^not linearizable: .*Porcupine confirms the violation.*own search has proved.*older timeouts.*← cannot come next`,
	} {
		var ops []porcupine.Operation
		for i := range 40 {
			ops = append(ops, porcupine.Operation{Input: 1 + i%5, Call: int64(i), Return: math.MaxInt64})
		}
		for i := range 30 {
			ops = append(ops, porcupine.Operation{Input: 1, Output: 60 + i, Call: int64(100 + 2*i), Return: int64(101 + 2*i)})
		}
		ops = append(ops, porcupine.Operation{Input: 0, Output: 89 - lost, Call: 200, Return: 201})
		got := failureOf(t, func(tb testing.TB) { tb.Helper(); faultlinetest.CheckOperations(tb, counter.ToModel(), ops) })
		if !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("got %q, want %s", got, want)
		}
	}
}

// No order of these operations pops from an empty stack, so the model need not expect that.
func TestAModelNeedsOnlyTheStatesThatAnOrderCanReach(t *testing.T) {
	stack := porcupine.Model{Init: func() any { return []int{} }, Step: func(state, in, out any) (bool, any) {
		s := state.([]int)
		if in != nil {
			return true, append(slices.Clone(s), in.(int))
		}
		return out == s[len(s)-1], s[:len(s)-1]
	}}
	for popped, want := range map[int]string{2: "", 3: "not linearizable"} {
		ops := []porcupine.Operation{{Input: 1}, {Input: 2, Call: 1, Return: 1}, {Output: popped, Call: 2, Return: 2}}
		got := failureOf(t, func(tb testing.TB) { tb.Helper(); faultlinetest.CheckOperations(tb, stack, ops) })
		if verdict, _, _ := strings.Cut(got, ":"); verdict != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// Porcupine gives no meaning to the size of a time or of a client's number.
func TestTimesAndClientsOfAnySizeGetAReport(t *testing.T) {
	for _, test := range []struct {
		client      int
		start, late int64
	}{
		{0, 0, 1 << 62}, {1 << 40, 1_700_000_000_000_000_000, math.MaxInt64}, {-7, -1000, math.MaxInt64 - 1},
	} {
		ops := []porcupine.Operation{
			{ClientId: test.client, Input: input{"put", "x", 1}, Output: output{}, Call: test.start, Return: test.late},
			{ClientId: test.client, Input: input{"get", "x", 0}, Output: output{7}, Call: test.start, Return: test.start + 5},
		}
		got := failureOf(t, func(tb testing.TB) { tb.Helper(); faultlinetest.CheckOperations(tb, counters, ops) })
		want := fmt.Sprintf(`(?s)^not linearizable: client %d got .*Report: \S+index.html$`, test.client)
		if !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%+v: got\n%s", test, got)
		}
	}
}
