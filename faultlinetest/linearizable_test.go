package faultlinetest_test

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/faultlinetest"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/testfaults"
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
		"stale":               {[]step{put, maybe("get"), get(0), get(1)}, `^not lin.*process 2[^\n]*← cannot come next`},
		"wrong at once":       {[]step{get(7)}, "^not linearizable"},
		"unknown, late":       {[]step{put, maybe("put"), get(1), get(2)}, "^$"},
		"unknown, never":      {[]step{put, maybe("add"), get(1)}, "^$"},
		"unknown, undone":     {[]step{put, maybe("put"), get(2), get(1)}, "^not linearizable"},
		"unknown output":      {[]step{put, maybe("add"), get(3)}, "^inconclusive.*may have done"},
		"refused but visible": {[]step{put, refused, get(2)}, "^not linearizable"},
		"nothing succeeded":   {[]step{maybe("put")}, "^inconclusive"},
		"wrong type":          {[]step{{put.in, "text", nil}}, "^inconclusive: the model panics"},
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
		restart := testfaults.Begin(t, "kill of n1")
		time.Sleep(time.Second)
		restart()
		acquire("bob", true)
		time.Sleep(time.Second)
		testfaults.Begin(t, "pause of n2")
		r := &recorder{TB: t}
		faultlinetest.Linearizable(r, rec, lock)
		got := strings.Join(r.errors, "\n")
		want := `(?s)ann → true[^\n]*← since this one.*….*bob → true[^\n]*← cannot come next\n.*state before it: ann\n` +
			`.*kill of n1  11.000 s – 12.000 s\nRepeat: go test .*Report: `
		if !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("got:\n%s\nwant %s", got, want)
		}
	})
}
