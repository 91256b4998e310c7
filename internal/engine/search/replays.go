package search

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/rundir"
)

// Recurrence counts the replays of a finding: all, those that show it, and those that could not have.
type Recurrence struct {
	Tries   int `json:"tries"`
	Shown   int `json:"shown"`
	Unknown int `json:"unknown,omitempty"`
	// Unlike counts those that show its symptom only in other forms, which may have other causes.
	Unlike int `json:"unlike,omitempty"`
	// With counts, on another version, those that show each other anomaly of the run. It may have a cause of its own.
	With map[string]int `json:"with,omitempty"`
	// Answer is Present, Absent or Undecided for another version, and otherwise "". Needed is the
	// number of replays without the anomaly that Absent needs; 0 if no number would do.
	Answer string `json:"answer,omitempty"`
	Needed int    `json:"needed,omitempty"`
}

// The answers to whether another version has a finding, and to whether a finding needs something.
const (
	Present     = "present"
	Absent      = "absent"
	Necessary   = "necessary"
	Unnecessary = "unnecessary"
	Undecided   = "undecided"
)

func (r Recurrence) String() string {
	text := fmt.Sprintf("%d of %d replays", r.Shown, r.Tries)
	if r.Unknown > 0 {
		text += fmt.Sprintf(" (%d unknown)", r.Unknown)
	}
	if r.Unlike > 0 {
		text += fmt.Sprintf(", %d of them only in another form", r.Unlike)
	}
	var others []string
	for _, name := range slices.Sorted(maps.Keys(r.With)) {
		if n := r.With[name]; n != r.Shown {
			others = append(others, fmt.Sprintf("%s in %d", name, n))
		}
	}
	if others != nil {
		text += ", but " + strings.Join(others, ", ")
	}
	return text
}

// hits counts the replays that show the anomaly in the same form.
func (r Recurrence) hits() int { return r.Shown - r.Unlike }

// misses counts the replays that could have shown the anomaly, and do not in any form.
func (r Recurrence) misses() int { return r.Tries - r.Shown - r.Unknown }

func (r Recurrence) share() float64 { return float64(r.hits()) / float64(max(1, r.Tries)) }

const (
	// missChance is the greatest chance that replays miss a bug which is then called absent.
	missChance = 0.05
	// controlsMax limits the replays that are spent on showing an absence.
	controlsMax = 20
)

// missesNeeded returns how many replays must miss an anomaly with the measured rate r before it counts
// as absent: 3 after 3 of 3 hits, 5 after 2 of 3, and 12 after 1 of 3. A few replays measure a rate
// only roughly, so the chance of each further miss comes from Laplace's rule of succession. The
// result is 0 if r has no hit, or if the rate is too low for controlsMax.
func (r Recurrence) missesNeeded() int {
	if r.hits() <= 0 {
		return 0
	}
	chance := 1.0
	for n := 1; n <= controlsMax; n++ {
		chance *= float64(r.Tries-r.hits()+n) / float64(r.Tries+n+1)
		if chance < missChance+1e-9 { // it may be equal, apart from rounding
			return n
		}
	}
	return 0
}

// absent reports whether the replays r exclude an anomaly that otherwise shows at a rate.
func (r Recurrence) absent(rate Recurrence) bool {
	needed := rate.missesNeeded()
	return r.Shown == 0 && needed > 0 && r.misses() >= needed
}

// settled reports whether more replays cannot, or are unlikely to, decide whether an anomaly with a
// rate is absent. As many replays as are needed may end unknown.
func (r Recurrence) settled(rate Recurrence) bool {
	needed := rate.missesNeeded()
	return r.hits() > 0 || r.Tries-r.Unknown >= needed || r.Unknown >= needed
}

// decide returns the replays on other versions with their answers.
func decide(against map[string]Recurrence, rate Recurrence) map[string]Recurrence {
	against = maps.Clone(against)
	for version, r := range against {
		r.Answer, r.Needed = Undecided, rate.missesNeeded()
		if r.hits() > 0 {
			r.Answer = Present
		} else if r.absent(rate) {
			r.Answer = Absent
		}
		against[version] = r
	}
	return against
}

// OnOthers describes the decided replays on each of some versions.
func OnOthers(against map[string]Recurrence) (parts []string) {
	for _, version := range slices.Sorted(maps.Keys(against)) {
		r := against[version]
		answer, why := "undecided on", ""
		switch {
		case r.Answer == Present:
			answer = "also on"
		case r.Answer == Absent:
			answer = "not on"
		case r.Shown > 0:
		case r.Needed > 0:
			why = fmt.Sprintf(", and its rate needs %d without it", r.Needed)
		default:
			why = ", and it recurs too rarely to tell"
		}
		parts = append(parts, fmt.Sprintf("%s %s: %v%s", answer, version, r, why))
	}
	return parts
}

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
	if len(r.from.Power.Missing) > 0 && r.plan.Scenario == "" && r.test.Time < controlTime {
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
	Recurrence

	job   job.Job
	from  rundir.Results
	label string // for the progress
	// done reports whether the replays so far are enough.
	done func(Recurrence) bool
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
		var err error
		if s.count(f, o, failed) && s.hits() == 1 && s.keep != "" {
			err = c.move(o.Folder, s.keep)
		} else if o.Verdict == checker.Valid && failed == nil && s.job.Test().Version == c.Subject.Version {
			err = c.LearnLogs(ctx, o.Folder)
		}
		if err := errors.Join(err, os.RemoveAll(o.Folder)); err != nil {
			return err
		}
		c.Say("%s %s: %v", f.Anomaly, s.label, s.Recurrence)
	}
	return nil
}

// count adds a replay to the series, and reports whether it is a hit.
func (s *series) count(f *Finding, o runner.Outcome, failed error) bool {
	s.Tries++
	for name := range s.With {
		s.With[name] += min(1, o.AnomalyCounts()[name])
	}
	shown := occurrences(o.Results, o.Folder)
	i := slices.IndexFunc(shown, f.repeatedBy)
	switch {
	case i >= 0:
		s.Shown++
		s.faults = shown[i].Faults
	case slices.ContainsFunc(shown, f.resembles):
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
