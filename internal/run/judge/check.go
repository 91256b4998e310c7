// Package judge decides the verdict of a run from its evidence: the settings, the history and the nodes' logs.
// It starts nothing, so it checks a stored run in the same way as a run that has just ended.
package judge

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/failover/safeguards"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/health/logs"
	"github.com/faultline-dev/faultline/checker/health/recovery"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/stats"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/run/judge/classify"
	"github.com/faultline-dev/faultline/internal/run/judge/paths"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
	"github.com/faultline-dev/faultline/workloads"
)

// Evidence is everything on which the verdict of a run depends.
type Evidence struct {
	// Test is the configuration of the run, as stored in test.json.
	Test rundir.Test
	// History contains the clients' operations, and the faults as executed.
	History *history.History
	// Logs are the nodes' logs. LogBytes contains the size of each log, with "node/file" as the
	// key.
	Logs     []logs.Log
	LogBytes map[string]int64
	// Failovers has the lines in which the logs show a fail-over; nil if they cannot tell.
	Failovers []paths.Line
	// Exchanges is the transcript of a scenario.
	Exchanges []rundir.Exchange

	unbounded string // why the bounds of the exceptions are unknown, or ""
}

// missingLogs returns the logs that were stored with the run, but are now missing or shorter.
func (e Evidence) missingLogs() []string {
	if !e.Test.Logs {
		return nil
	}
	missing := slices.DeleteFunc(slices.Clone(e.Test.Nodes), func(node string) bool {
		return slices.ContainsFunc(e.Logs, func(l logs.Log) bool { return l.Node == node })
	})
	for _, name := range slices.Sorted(maps.Keys(e.Test.LogBytes)) {
		node, _, _ := strings.Cut(name, "/")
		if e.LogBytes[name] != e.Test.LogBytes[name] && !slices.Contains(missing, node) {
			missing = append(missing, name)
		}
	}
	return missing
}

// Check decides whether the system kept its consistency promise in a run. It is called at the end
// of a run, and when a run's folder is checked again.
//
// If a checker panics, its result is unknown, and the other checkers still run.
func Check(ctx context.Context, w workloads.Workload, e Evidence) (rundir.Results, error) {
	return checkWithDetails(ctx, w, e.withNames().withClockSkew(ctx, w).withExceptionsInTime(ctx), details{})
}

// withNames returns evidence in whose explanations the checkers call the clients as all reports do.
func (e Evidence) withNames() Evidence {
	if run := (rundir.Results{Concurrency: e.Test.Concurrency, Exchanges: e.Exchanges}); run.Concurrency > 0 {
		e.History = e.History.WithNames(run.Names().Name)
	}
	return e
}

// IgnoredTTL is the warning about a cache that makes no use of the ttl of set.
const IgnoredTTL = `Expiry was not checked, because the cache does not use the ttl that set is given. ` +
	`If that is intended, declare expiry = "none".`

// details has the Result.Detail of each checker that has run, by the checker's name.
type details map[string]any

// checkWithDetails is like Check, and adds the checkers' details to found. The evidence must come from
// withExceptions.
func checkWithDetails(ctx context.Context, w workloads.Workload, e Evidence, found details) (rundir.Results, error) {
	res := describe(e.Test)
	res.Ops = rundir.CountOps(e.History)
	res.Faults = rundir.FaultsOf(e.History)
	res.Duration = faults.Last(e.History)
	res.Consistency = levelsOf(w, e.Test.Promise)
	checkers := slices.Concat(e.checkers(w),
		[]checker.Checker{faults.Observed(), recovery.New(), coverageOf(w, e.Test), logs.New(e.Logs, LogPatterns(e.Test)...)})
	var err error
	for i, c := range checkers {
		r := check(ctx, c, e.History, e.Test.Check.Timeout)
		if i == 0 && isForPorcupine(e.Test) {
			r = e.byPorcupine(ctx, r, &res)
		}
		if r.Checker == usermodel.Name && r.Verdict == checker.Unknown && e.Test.Client == "" {
			res.Reason = r.Reason // only a Go test knows what its errors mean, so gaps of the coverage follow from this
		}
		found[r.Checker] = r.Detail
		res.Warnings = append(res.Warnings, r.Notes...)
		res.Guarded = res.Guarded || r.Checker == safeguards.Name && r.Figures[safeguards.Tested] > 0
		if slices.Contains(faults.Problems(e.History), faults.Interrupted) {
			r = blamingInterruption(r)
		}
		err = errors.Join(err, res.Add(r))
	}
	if own, isOwn := found[usermodel.Name].(usermodel.Detail); isOwn {
		res.Porcupine = rundir.OpinionOfUserModel(own)
		if own.Err != nil && ctx.Err() == nil {
			err = errors.Join(err, badinput.Mark(own.Err))
		}
	}
	res.Doubt = doubtOf(ctx, w, e, res)
	err = errors.Join(err, addOutages(ctx, e, &res))
	err = errors.Join(err, addPreflightAnomalies(e.Test, &res))
	res.Warnings = append(res.Warnings, e.Test.About.Unhonoured...)
	res.Warnings = append(res.Warnings, sparedRoles(e.Test, res)...)
	res.Warnings = append(res.Warnings, missingResets(e.History)...)
	if e.Test.IgnoresTTL {
		res.Warnings = slices.Insert(res.Warnings, 0, IgnoredTTL) // a brief text shows only the first ones
	}
	res.Exchanges = e.Exchanges
	err = errors.Join(err, classified(w, e).Anomalies(ctx, &res))
	if isForPorcupine(e.Test) {
		res.Porcupine.Weaker = len(res.Limitations) > 0 && len(res.Anomalies) == 0
		res.NoteOtherRules()
	}
	e.addRollbacks(&res)
	problems := faults.Problems(e.History)
	if e.unbounded != "" {
		problems = append(problems, e.unbounded)
	}
	if !e.History.Ended {
		problems = append(problems, "the run was cut off before its end: the last line of its history is missing")
	}
	if missing := e.missingLogs(); len(missing) > 0 && e.History.Ended {
		problems = append(problems, fmt.Sprintf("the logs of %s are missing or incomplete, so this run could have missed a panic or corruption", strings.Join(missing, ", ")))
	}
	if b := e.Test.Replays; b != nil && len(res.Anomalies) == 0 {
		problems = append(problems, notRepeated(*b))
	}
	if len(problems) > 0 {
		res.Verdict = checker.Merge(res.Verdict, checker.Unknown)
		res.Reason = evidence.WithoutLogs(strings.Join(problems, "\n")) // older releases have recorded logs in problems
	}
	if res.Verdict == checker.Invalid && len(problems) == 0 {
		res.Reason = ""
	}
	if len(res.Rounds) > 0 && res.Verdict == checker.Valid { // the time may end before some rounds are played
		res.Nemesis = faults.Effective(e.History, res.RequestedFaults())
	}
	return res, err
}

// notRepeated says why the replay of an invalid simulated run of another build proves nothing.
func notRepeated(by rundir.Build) string {
	return fmt.Sprintf("the recorded run was invalid, but another build of faultline (%s, commit %s) recorded it, "+
		"and the same seed gives another history here; replay it with that build, "+
		"or look at it with `faultline check` and `faultline report`", by.Version, by.Commit)
}

// classified returns what is needed to give the anomalies of a run their classes.
func classified(w workloads.Workload, e Evidence) classify.Run {
	run := classify.Run{Test: e.Test, History: e.History}
	run.Check = func(ctx context.Context, p checker.Promise) (all []checker.Result) {
		other := e
		other.Test.Promise = p
		for _, c := range other.checkers(w) {
			all = append(all, check(ctx, c, e.History, e.Test.Check.Timeout))
		}
		return all
	}
	run.Remaining = func(ctx context.Context) checker.Result { return e.remaining(ctx, w) }
	if e.Failovers != nil {
		run.Failovers = []time.Duration{}
	}
	for _, line := range e.Failovers {
		run.Failovers = append(run.Failovers, line.At)
	}
	return run
}

// FirstAnomaly runs only the workload's checkers, without the coverage rules. It returns the name of the first
// anomaly that makes the history invalid, or "".
func FirstAnomaly(ctx context.Context, w workloads.Workload, e Evidence) string {
	for _, c := range e.withClockSkew(ctx, w).withExceptions().checkers(w) {
		r := check(ctx, c, e.History, e.Test.Check.Timeout)
		if r.Verdict == checker.Invalid && r.Anomalies != nil {
			return r.Anomalies[0].Name
		}
	}
	return ""
}

// measure adds results that do not affect the verdict: availability, latencies, and which weaker
// consistency models hold. The evidence must come from withExceptions.
func measure(ctx context.Context, w workloads.Workload, e Evidence, res *rundir.Results, found details) error {
	res.Availability = rundir.Measure(e.History, res.Faults)
	measures := []checker.Checker{stats.New()}
	if w.Measure != nil {
		measures = append(measures, w.Measure(BudgetOf(e.Test))...)
	}
	var err error
	decided := res.Verdict
	for _, c := range measures {
		r := check(ctx, c, e.History, e.Test.Check.Timeout)
		found[r.Checker] = r.Detail
		err = errors.Join(err, res.Add(r))
	}
	res.Verdict = decided
	survey(ctx, w, e, res, found)
	classify.BeyondPromise(e.Test, w.Options, res)
	*res = verdict.Reconciled(*res)
	if damage := res.Violations(); len(damage) > 0 {
		res.Damage = damage
	}
	res.Located = nil
	return err
}

// BudgetOf returns the limits of each checker of a run.
func BudgetOf(t rundir.Test) checker.Budget {
	if isForPorcupine(t) {
		t.Engine = "" // the workload's checker only explains what Porcupine finds; see byPorcupine
	}
	return checker.Budget{Time: t.Check.Timeout, Memory: t.Check.Memory, Engine: t.Engine}
}

// CheckFolder checks a stored run without modifying its folder. The folder may be untrusted, so the
// given limits override the ones stored in it. A level other than "" replaces that of the run.
// Only runs that lack their system's promise need systems.
func CheckFolder(ctx context.Context, w workloads.Workload, f *rundir.Folder, limits rundir.CheckBudget, level string, systems ...clients.System) (rundir.Results, *history.History, error) {
	t, err := f.Test()
	if err != nil {
		return rundir.Results{}, nil, err
	}
	t.Check = limits
	if limits.Engine != "" && limits.Engine != linear.Auto {
		t.Engine = limits.Engine
	}
	h, err := f.History()
	if err != nil {
		return describe(t), nil, err
	}
	if t, err = upgraded(t, w, h, level, systems); err != nil {
		return describe(t), h, fmt.Errorf("%s: %w", f.Name(), err)
	}
	if level != "" {
		if t, err = atLevel(t, level); err != nil {
			return describe(t), h, err
		}
	}
	e := Evidence{Test: t, History: h, LogBytes: map[string]int64{}}
	files, err := f.NodeLogs()
	defer func() {
		for _, l := range files {
			_ = l.Close() // opened only for reading, so errors do not matter
		}
	}()
	if err != nil {
		return describe(t), h, err
	}
	for _, l := range files {
		e.Logs = append(e.Logs, logs.Log{Node: l.Node, Name: l.Name, Reader: timedLog{l, clockOf(t, l.Node+"/"+l.Name)}})
		if fi, err := l.Stat(); err == nil {
			e.LogBytes[l.Node+"/"+l.Name] = fi.Size()
		}
	}
	counts, times := countPaths(ctx, e, files)
	elections := electionsOf(e.Test, times)
	if e.Failovers = times[string(cause.Failover)]; e.Failovers == nil {
		e.Failovers = failoversAmong(elections, h)
	}
	e.Test.Rounds, e.Test.About.Risks = withCatchUps(t, times), withTraces(e.Test, times)
	if e.Exchanges, err = f.Exchanges(); err != nil {
		return describe(t), h, err
	}
	found := details{}
	e = e.withNames().withClockSkew(ctx, w).withExceptionsInTime(ctx)
	res, err := checkWithDetails(ctx, w, e, found)
	res.Paths = slices.Concat(counts, programPaths(t, h), t.Assertions)
	res.Elections = elections
	addWays(ctx, e, times, &res)
	return res, h, errors.Join(err, measure(ctx, w, e, &res, found))
}

// describe returns results that contain only the configuration of the test.
func describe(t rundir.Test) rundir.Results {
	return rundir.Results{
		System: t.System, Version: t.Version, Client: t.Client, Bug: t.Bug, BugDoc: t.BugDoc, Workload: t.Workload, Nemesis: t.Nemesis, Drawn: t.Drawn, Options: t.Options,
		On: t.On, Seed: t.Seed, Nodes: len(t.Nodes), Concurrency: t.Concurrency, Started: t.Started, Settings: t.About.Modes,
		CrashState: t.CrashState, Load: t.Load, Failover: t.About.Failover, Failovers: t.Failovers,
		Assumed: t.About.Assumed, FirstStart: t.FirstStart, Rounds: t.Rounds, Preflight: t.Preflight,
		Image: t.Image, Binary: t.Binary, NoHits: t.NoHits, IgnoresTTL: t.IgnoresTTL,
	}
}

// Unchecked returns the results of a run that failed and has no history to check.
func Unchecked(t rundir.Test, runErr error) rundir.Results {
	res := describe(t)
	res.Verdict, res.Error, res.Reason = checker.Unknown, runErr.Error(), runErr.Error()
	return res
}

// grace is the extra time that a checker gets to return after its timeout expires.
const grace = time.Second

// check runs one checker. The result is unknown if the checker panics, or if it has not returned
// within the time limit plus grace. After a timeout, check does not wait for the checker to return.
func check(ctx context.Context, c checker.Checker, h *history.History, limit time.Duration) checker.Result {
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	start := time.Now()
	done := make(chan checker.Result, 1)
	go func() {
		r := checker.Result{Checker: c.Name()}
		defer func() {
			if p := recover(); p != nil {
				r.Reason = fmt.Sprintf("the checker crashed: %v\n%s", p, debug.Stack())
			}
			done <- r
		}()
		r = c.Check(ctx, h)
		r.TimedOut = r.Verdict == checker.Unknown && (ctx.Err() != nil || r.Reason == checker.TimeLimit)
	}()
	select {
	case r := <-done:
		return r
	case <-ctx.Done():
	}
	select {
	case r := <-done:
		return r
	case <-time.After(grace):
		return checker.Result{Checker: c.Name(), Reason: checker.TimeLimit, TimedOut: true, Duration: time.Since(start)}
	}
}
