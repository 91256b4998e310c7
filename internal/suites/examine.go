package suites

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
)

// ownTest returns the case's test as it was before the user's build or settings changed it.
func (c Case) ownTest() *faultline.Test { return cmp.Or(c.usual, new(c.Test.Clone())) }

// shortestExamination is the least time that is worth giving to a further case. A simulation needs a few seconds.
const shortestExamination = 10 * time.Second

// Examine finds out what the failures of an execution need, with faultline.Lab.Examine. lab.Shrinking.Limit is the
// time for all of them. The first failure takes as much as it needs, since one bug often fails many cases. For a deployment, the
// experiments find the settings that prevent its new risks.
//
// Examine returns the summary with the results, and writes it to j.Dir again. No case changes its state. An
// examination that cannot be performed is only a warning, so that it never hides the failure.
func (j *Journal) Examine(ctx context.Context, lab faultline.Lab, m Summary) (Summary, error) {
	begun := time.Now().Add(-m.Took)
	until := time.Now().Add(lab.Shrinking.Limit)
	var outcomes []Outcome
	for _, c := range m.Cases {
		outcomes = append(outcomes, c.Runs...)
	}
	if m.Suite.survey != nil {
		m.advise(ctx, lab)
		return j.summarize(outcomes, begun)
	}
	isFirst := true
	for _, c := range m.Cases {
		o, examinable := c.runToExamine()
		if !isFirst {
			lab.Shrinking.Limit = time.Until(until).Round(time.Second)
		}
		if !examinable || ctx.Err() != nil || !isFirst && lab.Shrinking.Limit < shortestExamination {
			continue
		}
		isFirst = false
		if lab.Log != nil {
			lab.Log(fmt.Sprintf("looking for the cause of the case %q", c.Name))
		}
		c.Test = c.Test.WithSeed(o.Seed)
		_, err := lab.Examine(ctx, o.Folder, c.Test, *c.ownTest())
		if err != nil && lab.Warn != nil {
			lab.Warn(fmt.Sprintf("the experiments for the case %q have failed: %v", c.Name, err))
		}
	}
	return j.summarize(outcomes, begun)
}

// runToExamine returns the run that a case's Failure describes, if an anomaly has failed it.
func (c CaseSummary) runToExamine() (_ Outcome, examinable bool) {
	i := slices.IndexFunc(c.Runs, func(o Outcome) bool { return o.State == Unexpected })
	if c.State != Unexpected || i < 0 || c.Expect.needsFlaw() {
		return Outcome{}, false
	}
	o := c.Runs[i]
	return o, o.Folder != "" && o.Results.Verdict == checker.Invalid && len(o.Results.Anomalies) > 0
}
