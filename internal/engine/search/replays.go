package search

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/engine/findings"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/rundir"
)

// A recipe is what a replay performs.
type recipe struct {
	test spec.Test
	plan nemesis.Plan
	from rundir.Results // of the run that it repeats
	// crash is nil if the nodes start empty.
	crash *job.Crash
}

func (s stored) recipe() recipe {
	plan, _ := s.job.Plan()
	return recipe{s.job.Test(), plan, s.Results, s.job.Crash()}
}

// controlTime is long enough for a valid verdict, and short beside the start of a cluster.
const controlTime = 8 * time.Second

// control returns a recipe for replays that are to show an absence. Only those with a verdict
// count, so a run that was shrunk too far for one goes on for a while after its faults.
func (r recipe) control() recipe {
	if len(r.from.Power.Missing) > 0 && r.plan.Scenario == "" && len(r.plan.Rounds) == 0 && r.test.Time < controlTime {
		r.test.Time, r.plan.Time = controlTime, controlTime
	}
	return r
}

// WithPlan returns a test whose flags contain the whole schedule. Only the flags reach a harness on Kubernetes.
func WithPlan(t spec.Test, plan nemesis.Plan) (spec.Test, error) {
	text, err := json.Marshal(plan)
	t.Plan, t.Nemesis = string(text), ""
	_, t.Options = nemesis.Split(t.Options)
	return t, err
}

// prepare lets a series perform a recipe.
func (c *Core) prepare(s *series, r recipe) error {
	t, err := WithPlan(r.test, r.plan)
	if err != nil {
		return err
	}
	s.from = r.from
	s.job, err = job.Resolve(c.Parts, t)
	s.job = s.job.After(r.crash)
	return err
}

// A series is the replays of one job.
type series struct {
	findings.Recurrence

	job   job.Job
	from  rundir.Results
	label string // for the progress
	// done reports whether the replays so far are enough.
	done func(findings.Recurrence) bool
	// keep is the folder of the hunt for the first replay that shows the finding; "" for none.
	keep string
	// faults has the kinds of the faults before the latest hit.
	faults []string
}

// replay performs the job of a series until it is done, and counts the runs that show f.
func (c *Core) replay(ctx context.Context, f *Finding, s *series) error {
	for !s.done(s.Recurrence) {
		o, failed := c.Perform(ctx, c.Runs(), s.job, func(string) {})
		if ctx.Err() != nil {
			return errors.Join(ctx.Err(), os.RemoveAll(o.Folder))
		}
		var surprises []Case
		if s.job.Test().Version == c.Subject.Version {
			surprises = c.Record.Surprises(*f, occurrences(o.Results, o.Folder))
		}
		var err error
		if s.count(f, o, failed) && s.Hits() == 1 && s.keep != "" {
			err = c.move(o.Folder, s.keep)
		} else if o.Verdict == checker.Valid && failed == nil && s.job.Test().Version == c.Subject.Version {
			_, err = c.LearnLogs(ctx, o.Folder)
		}
		if err := errors.Join(err, c.noteSurprises(surprises), os.RemoveAll(o.Folder)); err != nil {
			return err
		}
		c.Say("%s %s: %v", f.Anomaly, s.label, s.Recurrence)
	}
	return nil
}

// noteSurprises is like Note, but the time of a replay is no time of the search.
func (c *Core) noteSurprises(cases []Case) error {
	if len(cases) == 0 {
		return nil
	}
	return c.Add(Entry{Cases: cases})
}

// count adds a replay to the series, and reports whether it is a hit.
func (s *series) count(f *Finding, o runner.Outcome, failed error) bool {
	s.Tries++
	for name := range s.With {
		s.With[name] += min(1, o.AnomalyCounts()[name])
	}
	shown := occurrences(o.Results, o.Folder)
	i := slices.IndexFunc(shown, func(x Occurrence) bool { // every form of a known bug repeats it
		return f.Is(x) || f.Class == anomaly.KnownBug && findings.Compare(*f, x) == findings.Same
	})
	hasSymptom := func(x Occurrence) bool { return anomaly.Symptom(x.Anomaly) == f.Signature.Symptom }
	switch {
	case i >= 0:
		s.Shown++
		s.faults = shown[i].Faults
	case slices.ContainsFunc(shown, hasSymptom):
		s.Shown++
		s.Unlike++
	case failed != nil, o.Verdict == checker.Unknown && !s.asThorough(o.Results), o.AnomalyCounts()[f.Anomaly] > 0:
		s.Unknown++ // a documented weakness could hide the anomaly
	}
	return i >= 0
}

// coverageCheck is the name of the checker that asks whether a run could have missed a bug.
const coverageCheck = "power"

// asThorough reports whether an unknown replay had as good a chance as the run that it repeats. A
// shrunk run may lack coverage however long it lasts. Then its replay must lack nothing but
// coverage, have the same faults take effect, and half as many successful operations.
func (s *series) asThorough(r rundir.Results) bool {
	undecided := func(c rundir.Check) bool { return c.Checker != coverageCheck && c.Verdict == checker.Unknown }
	if len(s.from.Power.Missing) == 0 || r.Error != "" || slices.ContainsFunc(r.Checks, undecided) {
		return false
	}
	plan, _ := s.job.Plan()
	missed := func(step nemesis.Step) bool { return faultOf(s.from, step.ID).Bit && !faultOf(r, step.ID).Bit }
	return r.Ops.OK > 0 && 2*r.Ops.OK >= s.from.Ops.OK && !slices.ContainsFunc(plan.Steps, missed)
}
