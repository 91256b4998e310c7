package suites

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/explain/examine"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/suites/deployment"
)

// advisedAtOnce is the number of experiments at the same time. Their clusters mostly wait for timers.
const advisedAtOnce = 3

// advise finds the setting for each situation with a new risk, within lab.Shrinking.Limit.
func (m Summary) advise(ctx context.Context, lab faultline.Lab) {
	until := time.Now().Add(lab.Shrinking.Limit)
	experiments := examine.Lab{Parts: partsOf(lab), Say: lab.Log}
	experiments.Perform = func(ctx context.Context, runs string, j job.Job) (runner.Outcome, error) {
		own := lab
		own.Folder, own.Keep, own.Progress, own.Log, own.Warn, own.NoSecondOpinion = runs, nil, nil, nil, nil, true
		run, err := own.Run(ctx, j.Given())
		return runner.Outcome{Results: run.Results, Folder: run.Folder}, err
	}
	for _, c := range m.casesToAdvise() {
		left := time.Until(until)
		if ctx.Err() != nil || left < shortestExamination {
			return
		}
		if lab.Log != nil {
			lab.Log(fmt.Sprintf("looking for the setting that helps in the situation %q", c.Name))
		}
		err := c.advise(ctx, experiments, deployment.Limits{Time: left, AtOnce: advisedAtOnce})
		if err != nil && lab.Warn != nil {
			lab.Warn(fmt.Sprintf("the experiments for the situation %q have failed: %v", c.Name, err))
		}
	}
}

func (c CaseSummary) advise(ctx context.Context, lab examine.Lab, limits deployment.Limits) error {
	o := c.Runs[0]
	c.Test = c.Test.WithSeed(o.Seed)
	j, err := job.Resolve(lab.Parts, c.Test)
	if err != nil {
		return err
	}
	from := runner.Outcome{Results: o.Results, Folder: o.Folder}
	own := c.Expect.acceptance
	failed := deployment.Case{Judge: own.situation.Judge, Rehearse: own.situation.Rehearse, Job: j, From: from, Known: own.known}
	record, err := deployment.Advise(ctx, lab, failed, limits)
	if err != nil {
		return err
	}
	return record.Write(o.Folder)
}

// casesToAdvise returns the cases with a new risk, and the calm one if its servers did not start. A case whose risks an
// earlier one has too, or that has no verdict, comes last, since the time may not be enough for all.
func (m Summary) casesToAdvise() []CaseSummary {
	var first, others []CaseSummary
	var seen []deployment.Risk
	for _, c := range m.Cases {
		if len(c.Runs) == 0 || c.Runs[0].Folder == "" || c.Runs[0].row.LacksSettings {
			continue
		}
		fresh := c.freshRisks()
		isFirst := func(risk deployment.Risk) bool {
			return risk.Cause == "" || !slices.ContainsFunc(seen, func(other deployment.Risk) bool { return other.Cause == risk.Cause })
		}
		switch {
		case c.State == Untested && c.Name == deployment.Calm, c.State == Unexpected && slices.ContainsFunc(fresh, isFirst):
			first, seen = append(first, c), append(seen, fresh...)
		case c.State == Unexpected, c.State == Undecided && len(fresh) > 0:
			others = append(others, c)
		}
	}
	return slices.Concat(first, others)
}
