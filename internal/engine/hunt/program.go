package hunt

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/scenario"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/engine/search/random"
	"github.com/faultline-dev/faultline/internal/engine/search/requests"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/internal/facts/appdata"
	"github.com/faultline-dev/faultline/workloads"
)

// Without Options.For, the hunt of a client program is short. It tries all single faults, and second faults
// for briefDeeper. Random runs begin until both searches together have had briefHunt. After a bug it leaves out both.
const (
	briefDeeper = 10 * time.Second
	briefHunt   = 50 * time.Second
	// oneRun is enough to begin one random run. Only that has programs that work for long on a fresh cluster.
	oneRun = time.Second
)

// workloadOf starts a test's client program, and returns the workload that its operations are made for.
func workloadOf(ctx context.Context, parts spec.Parts, t spec.Test) (string, error) {
	// A program may also have the operations of a later one, such as those of the store behind its cache.
	names := []string{"lock", "election", "cache", "cache-aside", "counter", "set", "queue", "append", "register"}
	t.Nemesis = "none"
	var refused error
	for _, t.Workload = range names {
		j, err := job.Resolve(parts, t)
		if err != nil { // the user's options may belong to another workload
			refused = cmp.Or(refused, err)
			continue
		}
		if j.Driver().InContainer() {
			return "", badinput.Errorf("a hunt cannot ask a client in a container for its workload; add --workload")
		}
		system, values := j.System()
		if err := system.Learn(ctx, values); err != nil {
			return "", badinput.Mark(err)
		}
		program, _ := system.Methods().(workloads.Varied)
		for _, name := range append(names, appdata.Workload) {
			if _, err := program.For(name); err == nil {
				return name, nil
			}
		}
		return "", badinput.Errorf("the operations of the client program fit no workload; add --workload to see which are missing")
	}
	return "", refused
}

// programJob returns the job whose requests the hunt can try one by one, or why there is none.
func (h *hunt) programJob(ctx context.Context) (_ job.Job, why string, err error) {
	if spec.ListsWorkloads(h.tests.Base()) {
		return job.Job{}, "--workload names several workloads", nil
	}
	j, err := job.Resolve(h.core.Parts, h.tests.Base())
	if err != nil {
		return j, "", err
	}
	if h.tests.NamesFaults() {
		return j, "--nemesis names the faults", nil
	}
	if h.options.Shard > 1 {
		return j, "the first shard does that", nil
	}
	if why := j.CanIntercept(); why != nil {
		return j, why.Error(), nil //nolint:nilerr // the random runs are still possible
	}
	system, values := j.System()
	if err := system.Learn(ctx, values); err != nil {
		return j, "", badinput.Mark(err)
	}
	w, err := j.Workload()
	if err == nil && scenario.All(w) == nil {
		why = "only locks with up to 10 permits, caches, counters and registers have scenarios"
	}
	return j, why, err
}

// searchProgramWithRun is searchProgram with the first random run beside it. It also decides how much time a brief
// hunt has for further runs.
func (h *hunt) searchProgramWithRun(ctx context.Context, runs *random.Search) error {
	var beside func() error
	if h.brief && h.options.Parallel <= 0 {
		beside = func() error { return runs.StartEarly(ctx) }
	}
	err := h.searchProgram(ctx, beside)
	if h.program == nil {
		return err
	}
	runs.Violates = requests.RowsOfRun
	needed, interrupt := context.WithCancel(ctx)
	defer interrupt()
	if err != nil || h.record.Bugs() > 0 {
		interrupt()
	}
	overlap, failed := runs.FinishEarly(needed)
	switch {
	case !h.brief:
	case h.record.Bugs() > 0:
		h.core.For = 0
	case overlap > 0: // that time has served both searches
		h.core.For = briefHunt - overlap
	default:
		h.core.For = max(briefHunt, h.core.Elapsed()+oneRun)
	}
	return errors.Join(err, failed)
}

// searchProgram tries each fault at each request of a client program, unless an earlier part of the hunt has.
// requests.Options explains beside.
func (h *hunt) searchProgram(ctx context.Context, beside func() error) error {
	unfinished := h.program == nil || !h.program.Ended && !h.core.Over(search.Budget{Until: h.core.For})
	if h.record.Test.Client == "" || !unfinished {
		return nil
	}
	j, why, err := h.programJob(ctx)
	if err != nil {
		return err
	}
	if why != "" {
		h.untried = why
		h.core.Say("not trying the program's requests one by one: %s", why)
		return nil
	}
	o := requests.Options{Until: h.core.For, SecondFaults: h.core.For / 2, Parallel: max(0, h.options.Parallel), Beside: beside}
	if h.brief {
		o.SecondFaults, o.Brief = briefDeeper, true
	}
	h.core.Say("trying each fault at each request of the %s in %s", j.Test().Workload, j.Test().Client)
	report, err := requests.Search(ctx, h.core, j, o)
	if report == nil {
		return err
	}
	h.learnReports(report, nil)
	return errors.Join(err, h.core.Journal.Append(requests.Entry{Program: report}))
}

// extraRunsMax lets the runs with a verdict outnumber two without.
const extraRunsMax = 4

// makeUpForUnknownRuns adds runs to the brief hunt of a program. It may have had only one, and a random schedule does
// not always get a verdict.
func (h *hunt) makeUpForUnknownRuns(ctx context.Context, runs *random.Search) error {
	for range extraRunsMax {
		if !h.brief || h.program == nil || h.record.Bugs() > 0 || !h.runs.MostlyUnknown() {
			break
		}
		h.core.For = h.core.Elapsed() + oneRun
		if err := h.core.TakeTurns(ctx, runs); err != nil {
			return err
		}
	}
	return nil
}
