package batches_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/batches"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/history"
)

// step is an operation that is invoked at the given second and lasts one second.
type step struct {
	at      int
	f       string
	in, out any
	outcome history.Type
}

func add(at int, element int64, outcome history.Type) step {
	return step{at, batches.Add, element, element, outcome}
}

func read(at int, tables ...any) step {
	return step{at, batches.Read, nil, tables, history.OK}
}

func TestHistories(t *testing.T) {
	none, one := []any{}, []any{int64(1)}
	acknowledged, unknown := add(0, 1, history.OK), add(0, 1, history.Info)
	for name, c := range map[string]struct {
		steps []step
		want  string
	}{
		"complete":               {[]step{acknowledged, read(2, one, one)}, "valid"},
		"a concurrent read":      {[]step{acknowledged, read(1, one, none), read(3, one, one)}, "valid"},
		"lost":                   {[]step{acknowledged, read(2, one, one), read(4, none, none)}, "invalid lost"},
		"half lost":              {[]step{acknowledged, read(2, none, one)}, "invalid partial-batch"},
		"missed once":            {[]step{acknowledged, read(2, one, none), read(4, one, one)}, "invalid stale-read"},
		"never applied":          {[]step{unknown, read(2, none, none), read(60, none, none)}, "valid"},
		"completed later":        {[]step{unknown, read(2, one, none), read(60, one, one)}, "valid"},
		"seen, then lost":        {[]step{unknown, read(2, one, one), read(4, none, none)}, "invalid lost"},
		"never completed":        {[]step{unknown, read(2, one, none), read(48, one, none)}, "invalid partial-batch"},
		"not completed yet":      {[]step{unknown, read(2, one, none), read(47, one, none)}, "unknown"},
		"begun late":             {[]step{unknown, read(2, none, none), read(60, one, none)}, "unknown"},
		"the system was in use":  {[]step{unknown, read(2, one, none), add(30, 2, history.Info), read(60, one, none)}, "unknown"},
		"failed":                 {[]step{add(0, 1, history.Fail), read(2, one, none), read(4, one, one)}, "invalid phantom"},
		"never added":            {[]step{read(0, one, one)}, "invalid phantom"},
		"added later":            {[]step{read(0, one, one), add(2, 1, history.OK)}, "invalid phantom"},
		"added twice":            {[]step{acknowledged, add(2, 1, history.Fail), read(4, one, one)}, "unknown"},
		"three tables":           {[]step{acknowledged, read(2, one, one, one)}, "unknown"},
		"an element of bad type": {[]step{acknowledged, read(2, one, []any{"1"})}, "unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			var b history.Builder
			for i, s := range c.steps {
				e := history.Event{Index: 2 * i, Time: time.Duration(s.at) * time.Second, Process: history.Process(i), F: s.f, Key: "k", Value: s.in}
				done := e
				done.Index, done.Time, done.Type, done.Value = e.Index+1, e.Time+time.Second, s.outcome, s.out
				for _, e := range []history.Event{e, done} {
					if err := b.Add(e); err != nil {
						t.Fatal(err)
					}
				}
			}
			r := batches.New().Check(t.Context(), b.History(true))
			got := []string{fmt.Sprint(r.Verdict)}
			for _, a := range r.Anomalies {
				got = append(got, a.Name)
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got %+v, want %s", r, c.want)
			}
		})
	}
}

// A read that finds both tables proves as much as the acknowledgement, even if it returns first.
func TestSeenBeforeTheAcknowledgement(t *testing.T) {
	none, one := []any{}, []any{int64(1)}
	h, err := history.Of(
		history.Event{Time: 1, F: batches.Add, Value: int64(1)},
		history.Event{Time: 2, Process: 1, F: batches.Read},
		history.Event{Time: 3, Process: 1, F: batches.Read, Type: history.OK, Value: []any{one, one}},
		history.Event{Time: 4, Process: 1, F: batches.Read},
		history.Event{Time: 5, Process: 1, F: batches.Read, Type: history.OK, Value: []any{none, none}},
		history.Event{Time: 6, F: batches.Add, Type: history.OK, Value: int64(1)},
	)
	if err != nil {
		t.Fatal(err)
	}
	if r := batches.New().Check(t.Context(), h); r.Verdict != checker.Invalid {
		t.Error(r)
	}
}

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, batches.New(), func(i int64) (f string, in, out any) { return batches.Add, i, i })
}
