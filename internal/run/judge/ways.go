package judge

import (
	"cmp"
	"context"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/checker/faults/nodestates"
	"github.com/faultline-dev/faultline/checker/transfers"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/internal/run/judge/paths"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// addWays adds the ways that have occurred in a run, and those across which it has tested its workload. It has the time
// limit of a checker.
func addWays(ctx context.Context, e Evidence, lines paths.Lines, res *rundir.Results) {
	run := transfers.Run{History: e.History, Logged: loggedWays(e.Test, lines)}
	for _, round := range e.Test.Rounds {
		if round.Interrupted != "" {
			run.Interrupts = append(run.Interrupts, transfers.Line{Node: round.Interrupted, At: round.End})
		}
	}
	switch {
	case e.Test.SystemFile != "" || e.Test.Client != "":
		run.Answers = transfers.ByAnyNode
	case e.Test.About.Forwards:
		run.Answers = transfers.ByLeader
	}
	r := check(ctx, checker.Func("ways", func(ctx context.Context, h *history.History) checker.Result {
		run.Nodes = nodestates.Of(h, e.Test.Nodes, electionsOf(e.Test, lines))
		return checker.Result{Detail: rundir.Results{Ways: run.Tested(ctx), Occurred: run.Occurred()}}
	}), e.History, e.Test.Check.Timeout)
	found, _ := r.Detail.(rundir.Results)
	res.Ways, res.Occurred = found.Ways, found.Occurred
}

// loggedWays returns the lines for each way that the logs can show.
func loggedWays(t rundir.Test, lines paths.Lines) map[string][]transfers.Line {
	all := map[string][]transfers.Line{}
	for _, p := range t.Paths {
		own, timed := lines[p.Name]
		if !timed || p.Way == "" {
			continue
		}
		logged := all[p.Way]
		for _, line := range own {
			logged = append(logged, transfers.Line{Node: line.Node, At: line.At})
		}
		all[p.Way] = logged
	}
	return all
}

// electionsOf returns the elections in the logs, in order. It returns nil, rather than none, if the logs cannot tell.
func electionsOf(t rundir.Test, lines paths.Lines) []replication.Election {
	logged, canTell := loggedWays(t, lines)[way.Election]
	if !canTell {
		return nil
	}
	all := []replication.Election{}
	for _, line := range logged {
		all = append(all, replication.Election{Node: line.Node, At: line.At})
	}
	slices.SortStableFunc(all, func(a, b replication.Election) int { return cmp.Compare(a.At, b.At) })
	return all
}
