package auto

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/banks"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/txn"
)

func TestCheckersStop(t *testing.T) {
	t.Parallel()
	const last = 4999
	checkertest.Stops(t, UniqueIDs(), func(i int64) (string, any, any) { return "generate", nil, i })
	checkertest.Stops(t, banks.NewJepsen(txn.Serializable, nil), func(i int64) (string, any, any) {
		return "read", nil, map[string]any{"a": i, "b": last - i}
	})
	checkertest.Stops(t, eventualOf(counter), func(i int64) (string, any, any) {
		if i == last {
			return "read", nil, i
		}
		return "add", int64(1), int64(1)
	})
	checkertest.Stops(t, eventualOf(set), func(i int64) (string, any, any) {
		if i == last {
			return "read", nil, []any{int64(0), int64(1), int64(2)}
		}
		return "add", i % 3, i % 3
	})
}

func TestRewritingKeepsTheBudget(t *testing.T) {
	t.Parallel()
	h := checkertest.Long(t, func(int64) (string, any, any) { return "incr", nil, nil })
	for want, o := range map[string]linear.Options{"memory limit": {Memory: 1000}, checker.TimeLimit: {Timeout: 1}} {
		if r, _, err := Check(t.Context(), h, Options{Options: o}); err != nil || r.Verdict != checker.Unknown || !strings.Contains(r.Reason, want) {
			t.Errorf("got %v and %v, expected %q", r, err, want)
		}
	}
}

func eventualOf(name string) checker.Checker {
	j := job{kind: kindOf(name)}
	return j.subject(checker.Guarantee{Model: eventual}).Checker()
}
