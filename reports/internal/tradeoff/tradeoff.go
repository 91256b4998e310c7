// Package tradeoff compares configurations by what they give up in a partition: availability or
// consistency. It states the answer in sentences and in a table, and draws it as a lattice of consistency
// models, a chart of latency against staleness, and timelines of both sides of the partitions. Package
// verdict decides which models held.
package tradeoff

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Config is a configuration of a system, with its runs.
type Config struct {
	Name string // already shortened for a table
	Runs []Run
}

// Run is one run of a configuration.
type Run struct {
	rundir.Results
	// Elsewhere is set if the same configuration had stale reads or lost writes in another workload.
	Elsewhere bool
	// Page is the address of the run's report; "" for none.
	Page string
	// Timeline is nil if the history was not read.
	Timeline *Timeline
	// Cite adds a witness from the run to the comparison's page, and returns its address there. It returns "" if the
	// page is full. It is nil if there is no page.
	Cite func(rundir.Anomaly) string
	// Violations returns an anomaly for each model that the run violates. It is nil if Cite is.
	Violations func() map[string]checker.Anomaly
}

// Section returns the address of a section of the run's report.
func (r Run) Section(id string) string {
	if r.Page == "" || id == "" || id == "ladder" && r.Consistency == nil && len(r.Ladder) == 0 {
		return r.Page
	}
	if strings.HasPrefix(r.Page, "#") { // the comparison's own page holds the report, but not its charts over time
		return r.Page + "/" + strings.Replace(id, "time", "availability", 1)
	}
	return r.Page + "#" + id
}

// Staleness returns how long ago the value of the stalest read had been replaced.
func (r Run) Staleness() (d time.Duration, measured bool) {
	for _, c := range r.Checks {
		if ms, ok := c.Figures["stale_ms_max"]; ok {
			return time.Duration(min(max(ms, 0), 1e12) * float64(time.Millisecond)), true
		}
	}
	return 0, false
}

func (r Run) staleReads() int { return r.DamageCounts()[reads.Stale] }

// lostWrites returns a lower bound for the number of acknowledged writes that were lost. The history of an older run
// can prove losses that its results lack.
func (r Run) lostWrites() int { return cmp.Or(r.DamageCounts()[reads.Lost], r.losses().Count) }

func (r Run) losses() consistency.Losses {
	if r.Timeline != nil && len(r.Timeline.partitions) > 0 {
		return r.Timeline.lost
	}
	return Losses(nil, r.Results)
}

// Picture is the comparison of configurations that ran the same workload.
type Picture struct {
	configs  []*profile
	byClient bool // whether the models are those by client
	reads    bool // whether latency is that of reads, or else of all operations
}

// profile summarizes the runs of a configuration.
type profile struct {
	Config
	No, Color int
	results   []rundir.Results // of Runs
	calm      []Run            // those of Runs in which the machine was not overloaded
	worst     Run              // the run that timelines show

	// These come only from the calm runs.
	available                  availability
	outage, latency, staleness spread
	possibleOutage             time.Duration // the longest one that the runs do not rule out

	// performed counts the runs. One that was repeated because of the machine's load counts once.
	performed int

	// Anomalies come from all runs. Each figure is that of the worst one.
	stale, lost int
	stalest     time.Duration

	byClient, byConnection      verdict.Standing
	kept, fresh, durable, clean verdict.Claim
}

// colors is the number of colors in the style sheet.
const colors = 6

// New compares the configurations, and numbers them from the safest to the least safe.
func New(configs []Config) *Picture {
	p := &Picture{reads: true}
	var systems []string
	for _, c := range configs {
		if len(c.Runs) == 0 {
			continue
		}
		if !slices.Contains(systems, c.Runs[0].System) {
			systems = append(systems, c.Runs[0].System)
		}
		x := profileOf(c)
		x.Color = slices.Index(systems, c.Runs[0].System) % colors
		p.configs = append(p.configs, x)
		timed := func(r Run) bool { return r.Timeline != nil && r.Timeline.readLatency > 0 }
		p.reads = p.reads && (len(x.calm) == 0 || slices.ContainsFunc(x.calm, timed))
		p.byClient = p.byClient || len(x.byClient.Claims) > 0
	}
	slices.SortStableFunc(p.configs, func(a, b *profile) int { return cmp.Compare(p.tier(a), p.tier(b)) })
	for i, c := range p.configs {
		c.No = i + 1
		p.measure(c)
	}
	return p
}

// profileOf decides what the runs of a configuration have shown.
func profileOf(config Config) *profile {
	c := &profile{Config: config, available: availabilityOf(config.Runs)}
	for _, r := range c.Runs {
		results := r.Results
		if r.lostWrites() > 0 {
			results.Totals = maps.Clone(r.Count())
			results.Totals["lost-write"] = checker.Total{Count: r.lostWrites()}
		}
		c.results = append(c.results, results)
		age, _ := r.Staleness()
		c.stale, c.lost, c.stalest = max(c.stale, r.staleReads()), max(c.lost, r.lostWrites()), max(c.stalest, age)
		if !r.Overloaded() {
			c.calm = append(c.calm, r)
		}
	}
	for i, last := range LastAttempts(c.results) {
		if i == last {
			c.performed++
		}
	}
	c.byClient = verdict.StandingOf(c.results, checker.PerClient)
	c.byConnection = verdict.StandingOf(c.results, checker.PerConnection)
	c.kept, c.clean = verdict.PromiseClaim(c.results), verdict.NoAnomalyClaim(c.results)
	c.fresh, c.durable = verdict.FreshReadsClaim(c.results), verdict.DurabilityClaim(c.results)
	c.worst = slices.MaxFunc(c.Runs, func(a, b Run) int {
		return cmp.Or(lists.TrueFirst(b.drawable(), a.drawable()), a.lostWrites()-b.lostWrites(), a.staleReads()-b.staleReads())
	})
	return c
}

// LastAttempts returns, for each of some runs in the order of time, the position of its last attempt. That is its own
// position, unless the machine was overloaded and a later run has the same command, which includes the seed.
func LastAttempts(runs []rundir.Results) []int {
	last, next := make([]int, len(runs)), map[string]int{}
	for i := range slices.Backward(runs) {
		r := &runs[i]
		last[i] = i
		if repeat, found := next[r.Reproduce]; found && r.Reproduce != "" && r.Overloaded() {
			last[i] = repeat
		}
		next[r.Reproduce] = last[i]
	}
	return last
}

// drawable reports whether the timelines may show the run.
func (r Run) drawable() bool {
	return !r.Overloaded() && r.Timeline != nil && len(r.Timeline.partitions) > 0
}

// measure sets the durations of a configuration.
func (p *Picture) measure(c *profile) {
	var outages, latencies, ages []time.Duration
	for _, r := range c.calm {
		if r.Outages != nil {
			outages = append(outages, r.Outages.Worst().Length())
			c.possibleOutage = max(c.possibleOutage, r.Outages.AtMost)
		}
		latency := p.latencyOf(r)
		if latency > 0 {
			latencies = append(latencies, latency)
		}
		age, measured := r.Staleness()
		if measured {
			ages = append(ages, age)
		}
	}
	c.outage, c.latency, c.staleness = spreadOf(outages), spreadOf(latencies), spreadOf(ages)
}

func (p *Picture) latencyOf(r Run) time.Duration {
	switch {
	case !p.reads:
		return r.Availability.Latency.P50
	case r.Timeline == nil:
		return 0
	}
	return r.Timeline.readLatency
}

func (p *Picture) latencyName() string {
	if p.reads {
		return "median latency of reads"
	}
	return "median latency"
}

func (p *Picture) where(keep func(*profile) bool) []*profile {
	return slices.DeleteFunc(slices.Clone(p.configs), func(c *profile) bool { return !keep(c) })
}

// scope returns for whom the picture's models hold: checker.PerClient or checker.PerConnection.
func (p *Picture) scope() string {
	if p.byClient {
		return checker.PerClient
	}
	return checker.PerConnection
}

// standing returns the place at which the picture shows a configuration.
func (p *Picture) standing(c *profile) verdict.Standing {
	if p.byClient {
		return c.byClient
	}
	return c.byConnection
}

// witness returns a run of the configuration that violates as many models as any other.
func (p *Picture) witness(c *profile) Run {
	worst, most := c.Runs[0], 0
	for i, r := range c.Runs {
		violated := len(verdict.StandingOf(c.results[i:i+1], p.scope()).With(checker.Invalid))
		if violated > most {
			worst, most = r, violated
		}
	}
	return worst
}
