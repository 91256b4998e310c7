package judge

import (
	"context"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/rundir"
)

func TestSecondOpinion(t *testing.T) {
	t.Parallel()
	h, err := checkertest.Parse(`
p1 x: write 1 |-|
p2 x: read 1      |-|
p3 y: write 1 |-|
p4 y: read nil    |-|`)
	if err != nil {
		t.Fatal(err)
	}
	right := linear.Check(t.Context(), h, model.CASRegister())
	blamesX := checker.Result{Checker: "linear", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Name: "stale-read", Key: "x"}}}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, c := range map[string]struct {
		ours    checker.Result
		late    bool
		verdict checker.Verdict
		says    string
	}{
		"agreement":          {right, false, checker.Invalid, "Porcupine agrees on 2 of 2 keys."},
		"a missed violation": {checker.Result{Checker: "linear", Verdict: checker.Valid}, false, checker.Unknown, "disagrees on 1 of 2 keys, which is a bug in faultline"},
		"a false alarm":      {blamesX, false, checker.Unknown, "disagrees on 1 of 2 keys"},
		"no time":            {right, true, checker.Invalid, "did not finish any key"},
	} {
		var res rundir.Results
		if err := res.Add(c.ours); err != nil {
			t.Fatal(err)
		}
		SecondOpinion(map[bool]context.Context{false: t.Context(), true: ended}[c.late], rundir.Test{Model: "cas-register"}, h, &res)
		if res.Verdict != c.verdict || res.Porcupine == nil || !strings.Contains(res.Porcupine.String(), c.says) {
			t.Errorf("%s: got %v and %v, expected %v and %q", name, res.Verdict, res.Porcupine, c.verdict, c.says)
		}
	}
}
