// Package suites runs lists of tests with expected results. It reads them from YAML files, expands
// their matrices, performs the runs with a given function, and summarizes the outcomes.
package suites

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/flagadvice"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// maxRuns is the maximum number of runs in a suite, including repetitions.
const maxRuns = 10_000

// Suite is a list of cases with expected results.
type Suite struct {
	Name, Description string
	File              string
	// Budget is the time after which no further run starts; 0 means no limit.
	Budget time.Duration
	// Seed determines the seeds of all runs. If it is 0, the caller chooses one.
	Seed  uint64
	Cases []Case
	// Compare makes the suite's page a comparison of its cases, like that of `faultline compare`.
	Compare bool
	// Part identifies the shard: "2/4" is the second of four. See Shard.
	Part string
	// Warnings describe likely mistakes in the file, each with its position.
	Warnings []string

	promises []promise
	notes    []string // for the table of a comparison
	parallel int
	// survey is nil unless the suite comes from ForDeployment.
	survey *survey
}

// Case is a test that is run once or several times, with the expected result.
type Case struct {
	Name string
	// Pos is the position of the case in the suite's file, as file:line:column.
	Pos  string
	Test faultline.Test
	// A case is run Of times, and passes if at least Need runs have the expected result.
	Of, Need int
	// Retries is how often a run may be retried after an unexpected verdict of "unknown".
	Retries int
	Expect  Expect

	// standard is set if the case has the schedule and the clients of a comparison. See comparisonDefaults.
	standard bool
	// WithOptions sets these: the user's flags that the case has taken, and sentences on the others.
	taken, declined []string
	// changed has those of the taken options, as name=value, that the case's name may contradict.
	changed []string
	// usual is the test before With and WithOptions have changed it, or nil if they have not.
	usual *faultline.Test
}

// Expect is the expected result of a run.
type Expect struct {
	// If Any is true, a run may be valid or invalid. A run without a verdict never passes.
	Any     bool
	Verdict checker.Verdict
	// Documented lets a run show documented behaviour instead of being valid, if the system has kept its promise.
	Documented bool
	// Anomalies contains lists of names. From each list, at least one anomaly must be found.
	Anomalies [][]string
	// Ladder contains the expected verdicts on consistency models.
	Ladder map[string]checker.Verdict
	// KnownBugs says which known bugs a run may show instead of being valid: "", UnfixedBugs or AllBugs.
	KnownBugs string
	// MaxOutage becomes the limit of the case's test. It is 0 if the expectation sets none.
	MaxOutage time.Duration

	// duties are what the case must test. promises are all those of its suite.
	duties   []duty
	promises []promise
	// acceptance is nil unless the case is a situation of a deployment.
	acceptance *acceptance
}

// String returns the expectation as text: "invalid with stale-read".
func (e Expect) String() string {
	s := e.verdictName()
	var names []string
	for _, a := range e.Anomalies {
		names = append(names, strings.Join(a, " or "))
	}
	if len(names) > 0 {
		s += " with " + strings.Join(names, ", ")
	}
	words := []string{s}
	for _, model := range slices.Sorted(maps.Keys(e.Ladder)) {
		words = append(words, model+" "+e.Ladder[model].String())
	}
	return strings.Join(words, ", ")
}

func (e Expect) verdictName() string {
	switch {
	case e.Any:
		return "any verdict"
	case e.Documented:
		return string(Documented)
	}
	return e.Verdict.String()
}

// Met reports whether the results are as expected, and whether the run has tested each model that is to be valid.
func (e Expect) Met(r rundir.Results) bool { return e.fits(r) && e.untested(r) == "" }

// fits reports whether the verdicts and the anomalies are as expected.
func (e Expect) fits(r rundir.Results) bool {
	accepted := e.Any && r.Verdict != checker.Unknown || !e.Any && r.Verdict == e.Verdict || e.tolerates(r)
	if r.Error != "" || !accepted || e.breaksPromise(r) {
		return false
	}
	counts, damage := r.AnomalyCounts(), r.Violations()
	for _, alternatives := range e.Anomalies {
		if !slices.ContainsFunc(alternatives, func(name string) bool { return counts[name]+damage[name].Count > 0 }) {
			return false
		}
	}
	for model, want := range e.Ladder {
		if r.Ladder[model] != want {
			return false
		}
	}
	return true
}

// Given returns the fields of the test that the suite sets, as name=value.
func (c Case) Given() []string {
	var all []string
	for _, f := range c.Test.Fields() {
		if s := f.String(); s != "" {
			all = append(all, f.Name+"="+s)
		}
	}
	for _, k := range slices.Sorted(maps.Keys(c.Test.Options)) {
		all = append(all, "opt="+k+"="+c.Test.Options[k])
	}
	return all
}

// Time returns an estimate of how long the case takes. This includes the time for starting the
// nodes, for their recovery, and for the checks.
func (c Case) Time() time.Duration {
	const around, simulated = 3 * time.Second, time.Second
	if c.Test.On == "sim" {
		return time.Duration(c.Of) * simulated // simulated runs are much faster than real time
	}
	return time.Duration(c.Of) * (cmp.Or(c.Test.Time, timeOfPlan(c.Test.Plan), 10*time.Second) + around)
}

// timeOfPlan estimates how long a schedule takes. It returns 0 for the name of a file.
func timeOfPlan(plan string) time.Duration {
	const usualRound = 500 * time.Millisecond
	var fields struct {
		Time   time.Duration
		Rounds []struct{ For, Quiet time.Duration }
	}
	_ = yaml.Unmarshal([]byte(plan), &fields) // the run reports a wrong schedule
	for _, r := range fields.Rounds {
		fields.Time += usualRound + r.For + r.Quiet
	}
	return fields.Time
}

// Parallel returns how many runs the suite's file wants at the same time, or AsManyAsFit.
func (s Suite) Parallel() int { return cmp.Or(s.parallel, 1) }

// Runs returns the number of runs in the suite.
func (s Suite) Runs() int {
	n := 0
	for _, c := range s.Cases {
		n += c.Of
	}
	return n
}

// Shard divides the suite into n parts that take about the same time, and returns part i. The first
// part is 1.
func (s Suite) Shard(i, n int) Suite {
	order := make([]int, len(s.Cases))
	for k := range order {
		order[k] = k
	}
	slices.SortStableFunc(order, func(a, b int) int { return int(s.Cases[b].Time() - s.Cases[a].Time()) })
	load := make([]time.Duration, n)
	mine := map[int]bool{}
	for _, k := range order {
		least := 0
		for j := range load {
			if load[j] < load[least] {
				least = j
			}
		}
		load[least] += s.Cases[k].Time()
		mine[k] = least == i-1
	}
	part := s
	part.Cases, part.Part = nil, fmt.Sprintf("%d/%d", i, n)
	for k, c := range s.Cases {
		if mine[k] {
			part.Cases = append(part.Cases, c)
		}
	}
	return part
}

// Validate returns an error for the first case that lab cannot run. It starts nothing.
func (s Suite) Validate(lab faultline.Lab) error {
	for _, c := range s.Cases {
		_, err := job.Resolve(partsOf(lab), c.Test) // unlike lab.Resolve, it always uses the same seed
		if err != nil && c.standard && worksWithoutSchedule(lab, c.Test) {
			err = fmt.Errorf("%w%s", err, comparisonHint)
		}
		if err != nil {
			return badinput.Errorf("%s: %s: %s", c.Pos, c.Name, flagadvice.AsFields(err.Error()))
		}
	}
	return nil
}

// A Release selects what a suite tests, in place of the same fields of its cases. Empty fields change nothing.
type Release struct{ Version, Image, Bug, Binary string }

// With returns the suite for another release of its system. It fails if the suite tests several systems.
func (s Suite) With(r Release) (Suite, error) {
	if r == (Release{}) {
		return s, nil
	}
	var systems []string
	s.Cases = slices.Clone(s.Cases)
	for i := range s.Cases {
		s.Cases[i].usual = s.Cases[i].ownTest()
		t := &s.Cases[i].Test
		systems = append(systems, cmp.Or(t.System, spec.DefaultSystem))
		if r.Version != "" || r.Image != "" || r.Binary != "" { // a case's own image would hide the version
			t.Version, t.Image, t.Binary = r.Version, r.Image, r.Binary
		}
		t.Bug = cmp.Or(r.Bug, t.Bug)
	}
	slices.Sort(systems)
	systems = slices.Compact(systems)
	if len(systems) > 1 {
		return Suite{}, fmt.Errorf("%s: --version, --image, --binary and --bug need a suite of one system, but this one tests %s; choose one with --case",
			s.File, phrase.List(systems))
	}
	return s, nil
}
