package shards

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/reports/render"
)

// Summary contains the merged results of all shards.
type Summary struct { //nolint:recvcheck // Merge adds the cases
	Results    int           `json:"results"` // number of results that were merged
	Runs       int           `json:"runs"`
	Operations int           `json:"operations"`   // counted only for seed sweeps
	Simulated  time.Duration `json:"simulated_ns"` // virtual time
	Duration   time.Duration `json:"duration_ns"`  // summed over all machines
	Cases      []Case        `json:"cases"`
	// Format is the number of the JSON format. A summary without it has format 1.
	Format int `json:"format,omitempty"`
}

const summaryFormat = 4

// Case is an entry of the summary: a test with many seeds, a case of a suite, or an error message
// about missing shards.
type Case struct {
	Suite string       `json:"suite"` // "seeds" for a test with many seeds
	Name  string       `json:"name"`
	State suites.State `json:"state"`
	// Canary is true if the runs have a planted bug, which they are expected to find.
	Canary bool `json:"canary,omitempty"`
	// Seeds is a range of seeds without gaps, such as "1..1000".
	Seeds  string         `json:"seeds,omitempty"`
	Runs   int            `json:"runs"`
	Groups []Group        `json:"groups"` // the runs that failed; the largest group comes first
	Why    []string       `json:"why"`    // the reasons why the state is not Expected
	Test   faultline.Test `json:"test"`
	Took   time.Duration  `json:"took_ns"`
	// Limits has what limits the verdicts of the runs. Of a case that is split by workload, the first part has all.
	Limits render.Statements `json:"limits,omitempty"`

	knownBugs []string
	// isInvalid is set if a run has had the expected result, and that was an anomaly.
	isInvalid bool
}

// seedsSuite is the value of Case.Suite for tests with many seeds.
const seedsSuite = "seeds"

// set holds the results of one seed sweep or suite, keyed by shard index.
type set struct {
	total int
	parts map[int]part
}

// Merge returns the merged results. If results of some shards are missing, the summary contains a
// Case that lists these shards, and likewise for damaged results. If a shard has two results, Merge
// returns an error.
func (m *Merger) Merge() (Summary, error) {
	if len(m.parts) == 0 {
		return Summary{}, fmt.Errorf("no results of shards%s; %s", m.incomplete(), wanted)
	}
	sound := slices.ContainsFunc(m.parts, func(p part) bool { return p.sweep != nil && p.sweep.Test.Bug == "" })
	sets, canaries := map[string]*set{}, map[string]*set{}
	for i, p := range m.parts {
		key := p.key()
		if sound && p.sweep != nil && p.sweep.Test.Bug != "" {
			if canaries[key] == nil {
				canaries[key] = &set{p.Total, map[int]part{}}
			}
			canaries[key].parts[i] = p // canaries may have missing or duplicate shards
			continue
		}
		if sets[key] == nil {
			sets[key] = &set{p.Total, map[int]part{}}
		}
		if err := sets[key].add(p); err != nil {
			return Summary{}, err
		}
	}
	s := Summary{Results: len(m.parts), Cases: []Case{}, Format: summaryFormat}
	for _, key := range slices.Sorted(maps.Keys(sets)) {
		s.add(sets[key], false)
		if missing := sets[key].missing(canaries); missing != "" {
			suite, name := sets[key].name()
			s.Cases = append(s.Cases, Case{
				Suite: suite, Name: "missing shards", State: suites.Skipped, Groups: []Group{},
				Why: []string{fmt.Sprintf("%s: no result of %s%s", name, missing, m.incomplete())},
			})
		}
	}
	for _, key := range slices.Sorted(maps.Keys(canaries)) {
		s.add(canaries[key], true)
	}
	if len(m.damaged) > 0 {
		s.Cases = append(s.Cases, Case{
			Suite: seedsSuite, Name: "damaged results", State: suites.Skipped, Groups: []Group{},
			Why: []string{"results that are cut off or mixed with other text may contain anomalies; repair or remove them: " + few(m.damaged)},
		})
	}
	if m.Canary && len(canaries) == 0 {
		s.Cases = append(s.Cases, Case{
			Suite: seedsSuite, Name: "missing canary", State: suites.Skipped, Groups: []Group{},
			Why: []string{"--canary needs results of at least one run with a planted bug (--bug), but there are none" + m.incomplete()},
		})
	}
	return s, nil
}

// incomplete returns a suffix for error messages that lists the inputs with no complete result.
func (m *Merger) incomplete() string {
	inputs := slices.Concat(m.damaged, m.empty)
	if len(inputs) == 0 {
		return ""
	}
	return " (no complete result in " + few(inputs) + ")"
}

func few(names []string) string { return strings.Join(names[:min(5, len(names))], ", ") }

// key returns the same text for all shards of one sweep or suite.
func (p part) key() string {
	if p.suite != nil {
		return fmt.Sprintf("suite %q %d", p.suite.Name, p.Total)
	}
	test, _ := json.Marshal(p.sweep.Test) // cannot fail for this type
	return fmt.Sprintf("seeds %s %s %d", test, p.sweep.Range, p.Total)
}

// add adds the result of a shard. If a shard was interrupted and then repeated, the new result
// replaces the interrupted one, unless only the interrupted one has found a problem.
func (s *set) add(p part) error {
	old, repeated := s.parts[p.Index]
	switch {
	case !repeated:
	case !old.interrupted() && !p.interrupted():
		return fmt.Errorf("shard %v has two results, in %s and %s; remove one of them", p.Shard, old.at, p.at)
	case old.failed() && !p.failed(), old.failed() == p.failed() && p.interrupted():
		return nil
	}
	s.parts[p.Index] = p
	return nil
}

// failed reports whether the shard has found anomalies that were not expected.
func (p part) failed() bool {
	if p.sweep != nil {
		return p.sweep.State() == suites.Unexpected
	}
	return slices.ContainsFunc(p.suite.Cases, func(c suites.CaseReport) bool {
		return c.State == suites.Unexpected || !c.State.Allowed() && len(suiteCase("", c).Groups) > 0
	})
}

func (p part) interrupted() bool {
	return p.sweep != nil && p.sweep.Interrupted || p.suite != nil && p.suite.State == suites.Skipped
}

// missing describes which shards have no result. A canary shard, which ran with a planted bug,
// counts as present.
func (s *set) missing(canaries map[string]*set) string {
	present := maps.Clone(s.parts)
	for _, c := range canaries {
		for _, p := range c.parts {
			if p.Total == s.total {
				present[p.Index] = p
			}
		}
	}
	var missing []string
	for i := 1; i <= s.total; i++ {
		if _, ok := present[i]; !ok {
			missing = append(missing, strconv.Itoa(i))
		}
	}
	const most = 20
	switch n := len(missing); {
	case n == 0:
		return ""
	case n == 1:
		return fmt.Sprintf("shard %s/%d", missing[0], s.total)
	case n > most:
		return fmt.Sprintf("%d of %d shards: %s, …", n, s.total, strings.Join(missing[:most], ", "))
	}
	return fmt.Sprintf("%d of %d shards: %s", len(missing), s.total, strings.Join(missing, ", "))
}

// sorted returns the results in the order of their shards.
func (s *set) sorted() []part {
	var all []part
	for _, i := range slices.Sorted(maps.Keys(s.parts)) {
		all = append(all, s.parts[i])
	}
	return all
}

// name returns the name of the suite, as in Case.Suite, and a description of the set.
func (s *set) name() (suite, name string) {
	p := s.sorted()[0]
	if p.suite != nil {
		return p.suite.Name, "suite " + p.suite.Name
	}
	return seedsSuite, describe(p.sweep.Test) + ", seeds " + p.sweep.Range
}

// describe returns the name of a test with many seeds: "raft (sim) --nemesis kill".
func describe(t faultline.Test) string {
	name := fmt.Sprintf("%s (%s)", t.System, t.On)
	t.System, t.On = "", ""
	flags := t.Args()
	return strings.Join(append([]string{name}, flags[1:len(flags)-2]...), " ")
}

// add adds the cases of a set.
func (s *Summary) add(all *set, canary bool) {
	parts := all.sorted()
	if parts[0].suite == nil {
		s.addSweep(parts, canary)
		return
	}
	for _, p := range parts {
		for _, c := range p.suite.Cases {
			whole := suiteCase(p.suite.Name, c)
			s.Cases = append(s.Cases, whole.split(c.Workloads)...)
			s.Runs += len(c.Runs)
			s.Duration += whole.Took
		}
	}
}

func suiteCase(suite string, k suites.CaseReport) Case {
	c := Case{Suite: suite, Name: k.Name, State: k.State, Runs: len(k.Runs), Groups: []Group{}, Why: []string{}, Test: k.Test}
	c.knownBugs, c.Limits = k.KnownBugs, k.Limits.Limits().About(c.Title())
	for _, r := range k.Runs {
		c.Took += r.Took
		c.isInvalid = c.isInvalid || r.State.Given(r.Verdict) == suites.ExpectedFailure
		if r.State == suites.Expected || r.State == suites.Documented {
			continue
		}
		if len(r.Anomalies) > 0 {
			c.Groups = addResult(c.Groups, Result{
				Seed: r.Seed, Workload: k.Test.Workload, Verdict: r.Verdict,
				Anomalies: slices.Sorted(maps.Keys(r.Anomalies)), After: r.Took, Run: r.Run,
			})
		}
		c.Why = lists.AppendNew(c.Why, cmp.Or(r.Why, string(r.State)))
	}
	return c
}

// split returns a case for each workload that the suite has judged by itself. The failed runs stay with the first
// workload that has the state of the whole case.
func (c Case) split(workloads []suites.Cell) (all []Case) {
	if len(workloads) == 0 {
		return []Case{c}
	}
	blamed := slices.IndexFunc(workloads, func(w suites.Cell) bool { return w.State == c.State })
	for i, w := range workloads {
		own := c
		own.State, own.Took = w.State, c.Took/time.Duration(len(workloads))
		own.Why = append([]string{w.Outcome}, c.Why...)
		if len(workloads) > 1 {
			own.Name += ": " + w.Workload
		}
		if i != blamed {
			own.Groups, own.Why = []Group{}, []string{w.Outcome}
		}
		all, c.Limits = append(all, own), nil
	}
	return all
}

// addSweep merges the shards of a seed sweep into one Case and adds it to s.
func (s *Summary) addSweep(parts []part, canary bool) {
	var all Sweep
	first, _ := faultline.ParseSeedRange(parts[0].sweep.Range) // already validated by Read
	last := first.Last
	for _, p := range parts {
		all.Seeds += p.sweep.Seeds
		all.Operations += p.sweep.Operations
		all.Simulated += p.sweep.Simulated
		all.Duration += p.sweep.Duration
		all.Coverage = coverage.Together(all.Coverage, p.sweep.Coverage)
		all.Groups = append(all.Groups, p.sweep.Groups...)
		all.addLimits(p.sweep.Limits, p.sweep.Paths)
		if p.sweep.Interrupted || p.sweep.Reason != "" {
			all.Reason = cmp.Or(all.Reason, fmt.Sprintf("shard %v: %s", p.Shard, p.sweep.Missing()[0]))
		}
		if p.sweep.Seeds > 0 {
			last = min(last, p.sweep.Last+uint64(p.Total)-1) //nolint:gosec // not negative
		}
	}
	all.Groups = mergeGroups(all.Groups)
	slices.SortStableFunc(all.Groups, func(a, b Group) int { return b.Count - a.Count })
	t := parts[0].sweep.Test
	c := Case{
		Suite: seedsSuite, Name: describe(t), State: all.State(), Canary: canary, Seeds: fmt.Sprintf("%d..%d", first.First, last),
		Runs: all.Seeds, Groups: all.Groups, Why: []string{}, Test: t, Took: all.Duration,
	}
	c.Limits = all.Statements().About(c.Title())
	switch {
	case t.Bug != "" && c.State != suites.Unexpected:
		c.State = suites.Unexpected
		c.Why = append(c.Why, fmt.Sprintf("no run found the planted bug %s, so runs without anomalies prove nothing", t.Bug))
	case canary:
		c.State = suites.Expected
	case c.State == suites.Undecided:
		c.Why = append(c.Why, all.Missing()...)
	}
	s.Cases = append(s.Cases, c)
	s.Runs += all.Seeds
	s.Operations += all.Operations
	s.Simulated += all.Simulated
	s.Duration += all.Duration
}
