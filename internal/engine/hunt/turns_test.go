package hunt

import (
	"slices"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/engine/spec"
)

func TestAnUnknownRunTestsNoPromiseAndCostsTurns(t *testing.T) {
	t.Parallel()
	k, promise := newKnowledge(header{}), []Promise{{Setting: "sync=always"}}
	test := spec.Test{Workload: "set", Options: map[string]string{"sync": "always"}}
	k.learn(entry{Promises: promise})
	k.learn(entry{Run: &trial{Test: test, Shape: "barrage", Verdict: checker.Unknown, Promises: promise}})
	if got := k.promises(); !slices.Equal(got, promise) || k.turns["sync=always"] != 1+wastedTurns {
		t.Errorf("%+v, %v", got, k.turns)
	}
	for _, fault := range []string{kill, stop} {
		test.Plan = `{"format": 1, "steps": [{"fault": "` + fault + `"}]}`
		k.learn(entry{Run: &trial{Test: test, Verdict: checker.Valid, Promises: promise}})
	}
	if got := k.promises()[0]; got.Runs != 2 || got.Crashed != 1 {
		t.Errorf("%+v", got)
	}
}
