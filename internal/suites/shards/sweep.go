package shards

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	// maxListed is the maximum number of entries in Sweep.Failed and Sweep.Unknown.
	maxListed = 10_000
	// maxSoonest is the maximum number of runs that a Group lists.
	maxSoonest = 5
	// sweepFormat is the newest format of a Sweep in JSON.
	sweepFormat = 5
)

// Sweep contains the results of a test with many seeds. `faultline run --seeds --json` prints it.
type Sweep struct {
	Shard string `json:"shard"` // such as "2/4"
	// Test is the test without its seed.
	Test faultline.Test `json:"test"`
	// Range is the full range of seeds across all shards, such as "1..1000".
	Range string `json:"range"`
	Seeds int    `json:"seeds"` // number of runs
	Last  uint64 `json:"last"`  // seed of the last run
	// Interrupted is true if a signal ended the sweep.
	Interrupted bool `json:"interrupted,omitempty"`
	// Failed lists the runs that failed, and Unknown the seeds with an unknown verdict. Both lists end
	// after 10,000 entries.
	Failed  []Result `json:"failed"`
	Unknown []uint64 `json:"unknown"`
	// Groups counts all runs that failed, by their anomalies.
	Groups []Group `json:"groups"`
	// Undecided is the number of runs with an unknown verdict, and Reason explains the first one. A
	// run that merely lacks coverage does not set Reason, because coverage is evaluated across all
	// runs.
	Undecided int             `json:"undecided"`
	Reason    string          `json:"reason,omitempty"`
	Coverage  []coverage.Rule `json:"coverage"`
	// Explained counts anomalies that even a correct store may have, because the run had faults
	// outside the failure model.
	Explained  map[string]int `json:"explained,omitempty"`
	Operations int            `json:"operations"`
	Simulated  time.Duration  `json:"simulated_ns"` // virtual time of all runs
	Duration   time.Duration  `json:"duration_ns"`
	// Limits sums up what limits the verdicts of the runs, and Paths what they have exercised.
	Limits render.Tally       `json:"limits,omitempty"`
	Paths  []rundir.PathCount `json:"paths,omitempty"`
	// Format is the number of the JSON format. A sweep without it has format 1.
	Format int `json:"format,omitempty"`
}

// Result is the result of one run.
type Result struct {
	Seed      uint64          `json:"seed"`
	Workload  string          `json:"workload"`
	Verdict   checker.Verdict `json:"verdict"`
	Anomalies []string        `json:"anomalies"`
	// After is the time from the start of the run until the first anomaly.
	After   time.Duration `json:"after_ns,omitempty"`
	Problem string        `json:"problem,omitempty"`
	Run     string        `json:"run,omitempty"` // the run's folder
}

// Group contains runs that failed with the same workload and the same anomalies. If Anomalies is
// empty, these runs could not be performed.
type Group struct {
	Workload  string   `json:"workload"`
	Anomalies []string `json:"anomalies"`
	Count     int      `json:"count"`
	// Soonest lists the 5 runs that failed fastest.
	Soonest []Result `json:"soonest"`
	// Shrunk is the folder of a smaller run with the same anomalies; see Summary.Shrink.
	Shrunk string `json:"shrunk,omitempty"`
}

// NewSweep returns a Sweep without runs. The range contains the seeds of all shards.
func NewSweep(t faultline.Test, seeds faultline.SeedRange, s Shard) *Sweep {
	t = spec.WithoutSeed(t)
	return &Sweep{
		Shard: s.String(), Test: t, Range: seeds.String(), Format: sweepFormat,
		Failed: []Result{}, Unknown: []uint64{}, Groups: []Group{}, Coverage: []coverage.Rule{}, Explained: map[string]int{},
	}
}

// Add records a run, or the error that prevented it. The run counts as failed if it had anomalies,
// returned an error, or left real nodes unhealthy.
func (s *Sweep) Add(run faultline.Run, err error) (r Result, failed bool) {
	s.Seeds++
	s.Last = run.Test.Seed
	s.Operations += run.Ops.Total
	s.Simulated += run.Simulated
	paths := run.Paths
	if run.Simulated > 0 { // only the few that are stored count their paths, so a sum would miss what the others did
		paths = nil
	}
	s.addLimits(render.TallyOf(reports.Limits(run.Results, run.Folder)), paths)
	r = Result{
		Seed: run.Test.Seed, Workload: run.Test.Workload, Verdict: run.Verdict,
		Anomalies: slices.Sorted(maps.Keys(run.AnomalyCounts())), Run: filepath.ToSlash(run.Folder),
	}
	rules, checked := run.Power.Rules, verdicts(run.Results)
	// excused is true if an unknown verdict of this run need not make the whole sweep inconclusive.
	excused := run.Reason == ""
	if run.Simulated > 0 {
		rules = append(checked, rules...)
		if s.Test.Workload == "" { // there may be only a few runs of each workload
			rules = []coverage.Rule{{Rule: "some runs have a verdict", Met: run.Verdict != checker.Unknown, Missing: run.Why()}}
		}
	} else {
		r.Problem = run.Unhealthy()
		excused = excused && len(coverage.Missing(checked)) == 0 && len(coverage.Missing(rules)) > 0
	}
	s.Coverage = coverage.Together(s.Coverage, rules)
	if err != nil {
		r.Problem = err.Error()
	}
	switch {
	case r.Problem != "" || run.Verdict == checker.Invalid && !run.Explained:
		r.After = soonest(run)
		if len(s.Failed) < maxListed {
			s.Failed = append(s.Failed, r)
		}
		s.Groups = addResult(s.Groups, r)
		return r, true
	case run.Explained:
		for _, name := range r.Anomalies {
			s.Explained[name]++
		}
		if run.Verdict == checker.Unknown {
			s.Explained["unknown"]++
		}
	case run.Verdict == checker.Unknown:
		r.Problem = run.Why()
		if s.Undecided++; len(s.Unknown) < maxListed {
			s.Unknown = append(s.Unknown, r.Seed)
		}
		if s.Reason == "" && !excused {
			s.Reason = fmt.Sprintf("seed %d: %s", r.Seed, r.Problem)
		}
	}
	return r, false
}

func (s *Sweep) addLimits(limits render.Tally, paths []rundir.PathCount) {
	s.Limits, s.Paths = s.Limits.With(limits), rundir.SumPaths(s.Paths, paths)
}

// Statements returns what limits the verdicts of all runs together.
func (s *Sweep) Statements() render.Statements {
	return append(s.Limits.Statements(), reports.Unexercised(s.Paths)...).Grouped()
}

// verdicts returns one coverage rule per checker, which requires a verdict in at least one run. A
// checker may time out in the other runs.
func verdicts(r rundir.Results) []coverage.Rule {
	var rules []coverage.Rule
	for _, c := range r.Checks {
		if c.Checker != "power" {
			rules = append(rules, coverage.Rule{Rule: c.Checker + " reaches a verdict", Met: c.Verdict != checker.Unknown, Missing: c.Checker + ": " + c.Reason})
		}
	}
	return rules
}

// soonest returns the time of the first anomaly. If no anomaly has a time, it returns the length of the
// run.
func soonest(run faultline.Run) time.Duration {
	after := cmp.Or(run.Simulated, run.Test.Time)
	for _, a := range run.Anomalies {
		if a.Time > 0 {
			after = min(after, a.Time)
		}
	}
	return after
}

// addResult adds a failed run to the group with its workload and anomalies, or to a new group.
func addResult(all []Group, r Result) []Group {
	g := Group{Workload: r.Workload, Anomalies: r.Anomalies, Count: 1, Soonest: []Result{r}}
	i := slices.IndexFunc(all, func(old Group) bool {
		return old.Workload == g.Workload && slices.Equal(old.Anomalies, g.Anomalies)
	})
	if i < 0 {
		return append(all, g)
	}
	all[i] = all[i].with(g)
	return all
}

// mergeGroups merges groups with the same workload and anomalies. Unlike repeated calls to
// addResult, it takes linear time, which matters for huge untrusted inputs.
func mergeGroups(groups []Group) []Group {
	merged, index := []Group{}, map[string]int{}
	for _, g := range groups {
		key := fmt.Sprintf("%q", append([]string{g.Workload}, g.Anomalies...))
		if i, ok := index[key]; ok {
			merged[i] = merged[i].with(g)
			continue
		}
		index[key] = len(merged)
		merged = append(merged, g)
	}
	return merged
}

// with returns the result of merging two groups.
func (g Group) with(other Group) Group {
	g.Count += other.Count
	g.Soonest = slices.Concat(g.Soonest, other.Soonest)
	slices.SortStableFunc(g.Soonest, func(a, b Result) int { return cmp.Or(cmp.Compare(a.After, b.After), cmp.Compare(a.Seed, b.Seed)) })
	g.Soonest = g.Soonest[:min(len(g.Soonest), maxSoonest)]
	return g
}

// Failures returns the number of runs that failed.
func (s *Sweep) Failures() int {
	n := 0
	for _, g := range s.Groups {
		n += g.Count
	}
	return n
}

// Missing returns the reasons why the sweep could have missed a bug, for example too few
// operations.
func (s *Sweep) Missing() []string {
	switch {
	case s.Seeds == 0:
		return []string{"no seed was run"}
	case s.Interrupted:
		return []string{fmt.Sprintf("interrupted after seed %d", s.Last)}
	case s.Reason != "":
		return []string{s.Reason}
	}
	return coverage.Missing(s.Coverage)
}

// State returns the sweep's overall state: Unexpected if there are anomalies, Untested if a run
// ended with an error, Undecided if the sweep could have missed a bug, and Expected otherwise.
func (s *Sweep) State() suites.State {
	switch {
	case slices.ContainsFunc(s.Groups, func(g Group) bool { return len(g.Anomalies) > 0 }):
		return suites.Unexpected
	case len(s.Groups) > 0:
		return suites.Untested
	case len(s.Missing()) > 0:
		return suites.Undecided
	}
	return suites.Expected
}
