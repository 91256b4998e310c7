package hunt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history/traits/survival"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/preflight"
	"github.com/faultline-dev/faultline/internal/run/probes/leaders"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// If no node says who leads, there may be no fail-over at all. The wait for one then takes at most one of
// failoverShare parts of the hunt's time, or shortestFailoverWait.
const (
	failoverShare        = 8
	shortestFailoverWait = 3 * time.Second
)

// examine performs the preflight of a user's system once for all runs, and lets the tests follow its results.
func (h *hunt) examine(ctx context.Context, base spec.Test) error {
	e, err := h.experiment(ctx, base)
	if errors.Is(err, clients.ErrApart) && h.allowsOneNode(base) {
		base.Nodes = 1
		e, err = h.experimentAlone(ctx, base, e, err)
	}
	if e == nil {
		return err
	}
	if stored := h.core.Add(search.Entry{Preflight: &e.Preflight}); err != nil || stored != nil {
		return cmp.Or(err, stored)
	}
	for _, x := range e.Experiments {
		h.core.Say("  %-12s %v", x.Name, x)
	}
	if e.Failover > 0 { // the header keeps the user's test, by which --resume and merge recognize the hunt
		base = spec.WithFailover(base, e.Failover)
	}
	h.unreported = &unreported{examined: *e, perform: h.core.Perform}
	h.core.Parts.Examined, h.core.Perform = e.WithoutAnomalies(), h.unreported.performWith
	h.core.Subject, err = h.prepare(ctx, h.core.Parts, base)
	return err
}

func (h *hunt) allowsOneNode(base spec.Test) bool {
	system := h.core.Subject.System
	return base.Nodes == 0 && system.Startup.Compose == nil && spec.FitNodes(system, base.Options, 1) == 1
}

// experimentAlone lets the hunt go on with one node after the nodes have not formed a cluster. It can then find the
// bugs of that node, but cannot be valid.
func (h *hunt) experimentAlone(ctx context.Context, base spec.Test, of *spec.Examined, apart error) (*spec.Examined, error) {
	why, _, _ := strings.Cut(apart.Error(), "\n")
	why = strings.TrimPrefix(why, "cannot test "+h.core.Subject.System.Name+": ")
	h.core.Say("%s; hunting in one node instead", why)
	subject, err := h.prepare(ctx, h.core.Parts, base)
	if err != nil {
		return of, apart
	}
	h.core.Subject = subject
	e, err := h.experiment(ctx, base)
	if err != nil {
		return of, apart
	}
	e.Note(rundir.Experiment{
		Name: rundir.ExperimentCluster, Gap: true, Result: why + ", so the hunt has only one node",
		Remedy: "If these are separate servers, write \"count: 1\" under \"nodes\"; otherwise join them with nodes.others or setup",
	})
	h.gaps = append(h.gaps, verdict.Gap{Part: "a cluster", Why: why})
	return e, nil
}

// experiment returns nil if the hunt needs no preflight.
func (h *hunt) experiment(ctx context.Context, base spec.Test) (*spec.Examined, error) {
	subject, session := h.core.Subject, h.core.Session
	session.Folder = h.core.Runs()
	if base.Client != "" { // such a hunt does not test the servers
		if !spec.ListsWorkloads(base) {
			return nil, nil //nolint:nilnil // see above
		}
		e, _, err := preflight.Survey{Session: session, Parts: h.core.Parts, Test: subject.Test}.Run(ctx)
		return e, cmp.Or(ctx.Err(), err)
	}
	failover, limit := h.failoverJob(base.Nemesis)
	if subject.System.File.Path == "" {
		if limit == 0 {
			return nil, nil //nolint:nilnil // see above
		}
		e, _, _ := preflight.Run(ctx, session, failover, preflight.Plan{Failover: limit}) // the runs report errors
		return e, nil
	}
	injects := func(kind string) bool {
		return base.Nemesis == "" || slices.ContainsFunc(spec.Names(base.Nemesis), func(f string) bool { return survival.Is(f, kind) })
	}
	plan := preflight.Plan{
		Partitions: injects(survival.Partition) && h.options.Stage != StageCrashes,
		Restart:    injects(survival.Kill), Failover: limit, Reuse: h.options.Stage != StageCrashes,
	}
	h.core.Say("preflight: trying what the hunt of %s depends on", subject.System.Name)
	e, o, err := preflight.Survey{Session: session, Parts: h.core.Parts, Test: subject.Test, Plan: plan}.Run(ctx)
	if err != nil && o.Folder != "" {
		err = fmt.Errorf("cannot test %s: %w\nThe nodes' logs are in %s", subject.System.Name, err, o.Folder)
	}
	return e, cmp.Or(ctx.Err(), err)
}

// failoverJob returns a job with the faults of the hunt, and how long to wait for a fail-over. That is 0 if its
// duration is known, or does not matter. faults are those that the user has named.
func (h *hunt) failoverJob(faults string) (job.Job, time.Duration) {
	if h.options.Stage == StageCrashes {
		return job.Job{}, 0
	}
	t := h.core.Subject.Test
	t.Nemesis = cmp.Or(faults, search.Partition)
	names := []string{t.Workload}
	for _, w := range h.core.Parts.Workloads {
		names = append(names, w.Name)
	}
	for _, t.Workload = range names { // any workload of the system will do
		j, err := job.Resolve(h.core.Parts, t)
		if err != nil {
			continue
		}
		if leaders.Visible(h.core.Subject.System) {
			return j, j.FailoverLimit()
		}
		return j, min(j.FailoverLimit(), max(shortestFailoverWait, h.core.For/failoverShare))
	}
	return job.Job{}, 0
}

// unreported hands the anomalies of the preflight to one run at a time, until one of these has become a finding.
type unreported struct {
	perform func(context.Context, string, job.Job, func(string)) (runner.Outcome, error)

	mu       sync.Mutex
	examined spec.Examined
}

func (u *unreported) performWith(ctx context.Context, runs string, j job.Job, stage func(string)) (runner.Outcome, error) {
	u.mu.Lock()
	examined := u.examined
	u.examined.Anomalies = nil
	u.mu.Unlock()
	o, err := u.perform(ctx, runs, j.WithExamined(&examined), stage)
	if outcome, _ := verdict.OutcomeOf(o.Results); outcome != verdict.Violated && examined.Anomalies != nil {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.examined.Anomalies = examined.Anomalies
	}
	return o, err
}

// noteGaps keeps a hunt from being valid if an experiment has failed that concerns all runs, or if no run has had the
// fault after which the preflight saw an anomaly.
func (h *hunt) noteGaps() error {
	gaps := h.gaps
	if u := h.unreported; u != nil && len(u.examined.Anomalies) > 0 && h.record.Bugs() == 0 {
		a := u.examined.Anomalies[0]
		gaps = append(gaps, verdict.Gap{Part: "the anomaly " + a.Name + " of the preflight", Why: strings.TrimSuffix(a.Explain, ".")})
	}
	if gaps == nil {
		return nil
	}
	return h.core.Note(findings.Case{Case: verdict.Case{Search: "preflight", Outcome: verdict.Passed, Gaps: gaps}})
}
