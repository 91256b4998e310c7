package judge

import (
	"context"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/checkers/safeguards"
	"github.com/faultline-dev/faultline/internal/checkers/ways"
	"github.com/faultline-dev/faultline/internal/engine/paths"
	"github.com/faultline-dev/faultline/rundir"
)

// testedWays returns the ways across which a run has tested its workload. It has the time limit of a checker.
func testedWays(ctx context.Context, e Evidence, lines paths.Lines, checks []rundir.Check) []rundir.Way {
	run := ways.Run{History: e.History, Faults: faults.Spans(e.History), Logged: map[string][]ways.Line{}}
	run.Unprovoked = slices.ContainsFunc(checks, func(c rundir.Check) bool {
		return c.Checker == safeguards.Name && c.Figures[safeguards.Tested] == 0
	})
	for _, p := range e.Test.Paths {
		own, timed := lines[p.Name]
		if !timed || p.Way == "" {
			continue
		}
		logged := run.Logged[p.Way]
		for _, line := range own {
			logged = append(logged, ways.Line{Node: line.Node, At: line.At})
		}
		run.Logged[p.Way] = logged
	}
	r := check(ctx, checker.Func("ways", func(ctx context.Context, _ *history.History) checker.Result {
		return checker.Result{Detail: run.Tested(ctx)}
	}), e.History, e.Test.Check.Timeout)
	tested, _ := r.Detail.([]rundir.Way)
	return tested
}
