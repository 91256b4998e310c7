package suites

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/suites/deployment"
	"github.com/faultline-dev/faultline/options"
)

// A survey is what the suite of a deployment has beside its cases.
type survey struct {
	// situations also has those that cannot be tested.
	situations []deployment.Situation
	known      deployment.Known
	subject    deployment.Subject
}

// acceptance is the expectation of a case in such a suite.
type acceptance struct {
	situation deployment.Situation
	known     deployment.Known
}

// judged returns an outcome with its state, and with its row if the case is a situation of a deployment.
func (e Expect) judged(o Outcome) Outcome {
	if e.acceptance == nil {
		o.State = stateOf(e, o.Results, o.failure())
		if o = e.withWorkloads(o); e.Documented {
			o.State = o.worstState()
		}
		return o
	}
	o.row = e.acceptance.situation.Judge(o.Results, o.Folder)
	switch {
	case o.row.Has(conffile.NoStart),
		len(e.acceptance.known.New(o.row.Risks...)) > 0 && (o.Error == "" || o.Results.Verdict == checker.Invalid):
		o.State = Unexpected
	case o.Error != "" && (o.row.Suspected == nil || !o.Results.Overloaded() && !o.row.LacksSettings):
		o.State = Untested
	case o.row.Doubt != "":
		o.State = Undecided
	case o.row.Risks != nil:
		o.State = Known
	default:
		o.State = Expected
	}
	return o
}

// secondChance says why a failed run must be repeated before it counts, or returns "".
func (a *acceptance) secondChance(o Outcome) string {
	if a == nil || o.State != Unexpected || slices.ContainsFunc(o.Tries, Try.lackedFailover) {
		return ""
	}
	return a.situation.SecondChance(o.row, a.known)
}

// why returns the reason why the run of a situation has not passed.
func (a *acceptance) why(o Outcome) string {
	if o.State == Undecided {
		return "No verdict: " + o.row.Doubt + "."
	}
	risk := a.known.New(o.row.Risks...)[0]
	if risk.Damage == conffile.LostData && o.row.Loss.Writes > 0 {
		return "It lost " + o.row.Loss.String() + "."
	}
	return risk.Note
}

// neverServes reports whether a deployment has not started, or takes no writes although nothing fails. The other
// situations could then only show the same.
func (s Suite) neverServes(o Outcome) bool {
	if s.survey == nil || s.Cases[o.Case].Name != deployment.Calm {
		return o.row.Has(conffile.NoStart)
	}
	hasNotStarted := o.Error != "" && o.Results.Ops.Total == 0 || o.State == Untested || o.row.Has(conffile.NoStart)
	return hasNotStarted || !o.State.Allowed() && o.row.Outage.Ending == deployment.Never
}

// Tolerance is what an operator accepts in a deployment.
type Tolerance struct {
	// Known is a file of accepted risks, or "".
	Known string
	// MaxOutage is the longest time without a successful write; by default 45 s. MaxLoss is how many seconds of
	// writes a fault may lose, if the servers' settings explain the loss.
	MaxOutage, MaxLoss time.Duration
	// Accept names the kinds of differences from the files in spite of which a situation may pass.
	Accept []string
}

// ForDeployment returns the suite that tries what happens in production on an operator's deployment. t names the system
// with its Config, or a system file whose Compose services run Redis, ZooKeeper or etcd. Those services are started once,
// to measure their fail-over. If dry is true, nothing starts, and the suite is only to be shown.
func ForDeployment(ctx context.Context, lab faultline.Lab, t faultline.Test, tolerance Tolerance, dry bool) (Suite, error) {
	about := &survey{}
	var err error
	if tolerance.Known != "" {
		if about.known, err = deployment.ReadKnown(tolerance.Known); err != nil {
			return Suite{}, badinput.Mark(err)
		}
	}
	subject, name, err := subjectOf(ctx, lab, job.WithoutSecrets(partsOf(lab), t), dry)
	if err != nil {
		return Suite{}, err
	}
	subject.Tolerance = deployment.Tolerance{Outage: tolerance.MaxOutage, Loss: tolerance.MaxLoss}
	for _, name := range tolerance.Accept {
		subject.Tolerance.Differences = append(subject.Tolerance.Differences, conffile.Kind(name))
	}
	about.situations, about.subject = subject.Situations(), subject
	s := Suite{Name: name, File: name, Description: "What this deployment loses in each situation.", survey: about}
	s.Warnings = slices.Concat(about.differences(), subject.About.Alarms(), about.known.Warnings())
	for _, situation := range about.situations {
		if situation.Impossible != "" {
			continue
		}
		expect := Expect{Verdict: checker.Valid, acceptance: &acceptance{situation, about.known}}
		c := Case{Name: situation.Name, Pos: name, Test: situation.Test, Of: 1, Need: 1, Expect: expect}
		if len(subject.Open(situation.Name)) == 0 { // otherwise a second run could not pass either
			c.Retries = 1
		}
		s.Cases = append(s.Cases, c)
	}
	return s, nil
}

// WhyUntested returns why a deployment has no case for a situation with a text in its name, or "".
func (s Suite) WhyUntested(text string) string {
	if s.survey == nil {
		return ""
	}
	for _, situation := range s.survey.situations {
		if situation.Impossible != "" && strings.Contains(situation.Name, text) {
			return fmt.Sprintf("%q cannot be tested: %s", situation.Name, situation.Impossible)
		}
	}
	return ""
}

func partsOf(lab faultline.Lab) spec.Parts {
	return spec.Parts{Systems: lab.Systems, Workloads: lab.Workloads, Faults: lab.Faults, Environments: lab.Environments}
}

// subjectOf finds out what the situations depend on. It also returns the system's name.
func subjectOf(ctx context.Context, lab faultline.Lab, t faultline.Test, dry bool) (s deployment.Subject, name string, _ error) {
	calm := t.Clone()
	calm.On, calm.Nemesis, calm.Options = "docker", "none", nil
	j, err := job.Resolve(partsOf(lab), calm)
	if err != nil {
		return s, "", err
	}
	system, values := j.System()
	if system.Config.Deployment == nil {
		return s, "", badinput.Errorf("%s: the images and commands of the services are not those of Redis, ZooKeeper or etcd", t.System)
	}
	s = deployment.Subject{Test: t, About: *system.Config.Deployment, Servers: j.Record().Serving(), Workloads: deployment.Workloads()}
	s.Release = j.Test().Version
	if t.Version+t.Image+t.Binary != "" {
		s.About.Differences = s.About.Differences.Where(func(k conffile.Kind) bool { return k != conffile.OtherRelease })
	}
	if system.Startup.Compose != nil {
		s.About.Differences = system.Startup.Compose.Differences
	}
	switch s.Services = system.Services(); {
	case system.Startup.Compose == nil:
		s.Failover = system.Leader.Failover(values)
	case dry:
		s.Unmeasured = true
	default:
		calm.Options = optionsOfStart(t, system)
		if err := measure(ctx, lab, calm, &s); err != nil {
			return s, "", err
		}
	}
	if given, err := time.ParseDuration(t.Options[spec.FailoverOption]); err == nil {
		s.Failover = given
	}
	return s, system.Name, nil
}

// optionsOfStart returns those of the user's options that decide how the services start, and how long they may take.
func optionsOfStart(t faultline.Test, system clients.System) map[string]string {
	given := maps.Clone(t.Options)
	maps.DeleteFunc(given, func(name, _ string) bool {
		return name != "startup" && !slices.ContainsFunc(system.Options, func(o options.Option) bool { return o.Name == name })
	})
	return given
}

// measure starts the services of a Compose file, to learn their workloads and the time of their fail-over.
func measure(ctx context.Context, lab faultline.Lab, calm faultline.Test, s *deployment.Subject) error {
	if lab.Log != nil {
		lab.Log("starting the services once, to measure their fail-over")
	}
	found, err := lab.Preflight(ctx, calm)
	s.Failover = found.Failover
	if found.Workloads != nil {
		s.Workloads = slices.DeleteFunc(s.Workloads, func(name string) bool { return !slices.Contains(found.Workloads, name) })
	}
	return err
}
