package judge

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/rundir"
)

// Limits of the second opinion. One key may take opinionPerKey, or else its share of the remaining time.
const (
	opinionTime   = 2 * time.Second
	opinionPerKey = opinionTime / 4
	opinionMemory = 256 << 20
)

// SecondOpinion lets Porcupine check as many keys as it can in opinionTime, and records the result. If
// Porcupine disagrees, the verdict on linearizability becomes unknown.
func SecondOpinion(ctx context.Context, t rundir.Test, h *history.History, res *rundir.Results) {
	if res.Consistency != nil && t.Promise.Checked.Until != "" {
		t.Promise.Checked = res.Consistency.Level
	}
	spec, err := model.Named(t.Model)
	if err != nil || !job.Linear(t.Model, t.Promise) || t.Engine == linear.Porcupine || len(res.Checks) == 0 || res.Checks[0].Verdict == checker.Unknown {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, opinionTime)
	defer cancel()
	deadline, _ := ctx.Deadline()
	keys := make([][]int32, len(h.Keys()))
	for i := range h.Len() {
		keys[h.KeyID(i)] = append(keys[h.KeyID(i)], int32(i)) //nolint:gosec // fewer than 2^31 operations
	}
	ours, o := verdictsByKey(res), &rundir.SecondOpinion{Keys: len(keys)}
	for k, name := range h.Keys() {
		if ours(name) == checker.Unknown || ctx.Err() != nil {
			continue
		}
		key, cancel := context.WithTimeout(ctx, max(opinionPerKey, time.Until(deadline)/time.Duration(len(keys)-k)))
		theirs, _ := linear.RunPorcupineWithin(key, h, keys[k], spec, opinionMemory) // after an error, the verdict is unknown
		cancel()
		if theirs == ours(name) {
			o.Agreed++
		} else if theirs != checker.Unknown {
			o.Disagreed = append(o.Disagreed, name)
		}
	}
	if res.Porcupine = o; len(o.Disagreed) == 0 {
		return
	}
	res.Reason = "internal error: Porcupine disagrees with faultline's checker on " + checker.Short(phrase.List(o.Disagreed)) + "; please report this bug with the run's folder"
	res.Checks[0].Verdict, res.Checks[0].Reason = checker.Unknown, res.Reason
	if !slices.ContainsFunc(res.Checks, func(c rundir.Check) bool { return c.Verdict == checker.Invalid }) {
		res.Verdict = checker.Unknown
	}
}

// verdictsByKey returns what the first checker of a run has decided for each key.
func verdictsByKey(res *rundir.Results) func(key string) checker.Verdict {
	c, invalid := res.Checks[0], map[string]bool{}
	for _, a := range res.Anomalies {
		if a.Checker == c.Checker {
			invalid[a.Key] = true
		}
	}
	complete := c.Verdict == checker.Valid || c.Reason == "" && int(c.Figures["keys_invalid"]) == len(invalid)
	return func(key string) checker.Verdict {
		switch {
		case invalid[key]:
			return checker.Invalid
		case complete:
			return checker.Valid
		}
		return checker.Unknown
	}
}
