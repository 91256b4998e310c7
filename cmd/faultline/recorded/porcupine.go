package recorded

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/auto"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/reports/drawings"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// within applies Options.Timeout, where 0 means no limit.
func within(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, timeout)
}

// askAboutRun adds Porcupine's result to that of a run.
func (c *Checked) askAboutRun(ctx context.Context, t rundir.Test, res *rundir.Results, o Options) {
	ctx, cancel := within(ctx, o.Timeout)
	defer cancel()
	judge.SecondOpinion(ctx, t, c.History, res)
	if res.Porcupine != nil {
		c.drawable = o.drawable(rundir.SubjectOf(t, *res, c.History), *res.Porcupine)
	}
}

// drawable returns what Porcupine needs to draw the violations that it has confirmed.
func (o Options) drawable(subject crosscheck.Subject, found rundir.SecondOpinion) *drawings.Drawable {
	return &drawings.Drawable{Subject: subject, Violations: slices.Clone(found.Violations), Timeout: o.Timeout}
}

// askAboutOperations lets Porcupine check a plain history, if its verdict is one on linearizability.
func (c *Checked) askAboutOperations(ctx context.Context, o Options) {
	ctx, cancel := within(ctx, o.Timeout)
	defer cancel()
	l, err := auto.Linearize(ctx, c.History, o.Options)
	reason := ""
	switch {
	case errors.Is(err, auto.ErrNotLinear):
		return
	case err != nil:
		reason = checker.Short(err.Error())
	case c.Result.Verdict == checker.Unknown || l.Result.Verdict == checker.Unknown:
		reason = "faultline's own checker has no verdict to compare with"
	case l.Result.Verdict != c.Result.Verdict:
		reason = "the verdict depends on replies or options that its model lacks"
	}
	if reason != "" {
		c.opinion = &rundir.SecondOpinion{Answer: crosscheck.Answer{NotRun: reason}}
		return
	}
	subject := crosscheck.Subject{History: l.History, Model: l.Model}
	ours := crosscheck.Findings{Anomalies: l.Result.Anomalies, Verdict: crosscheck.VerdictsOf(l.Result)}
	found := rundir.SecondOpinion{Answer: subject.Ask(ctx, ours)}
	c.opinion, c.drawable = &found, o.drawable(subject, found)
	for i, v := range found.Violations {
		found.Violations[i].Ops = l.Original(v.Ops)
	}
	if len(found.Disagreed) > 0 && !found.Confirms(l.Result.Anomalies) {
		c.Result.Verdict, c.Result.Reason = checker.Unknown, found.Disagreement()
	}
}
