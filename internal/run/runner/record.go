package runner

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/internal/run/probes/copies"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// observations are what the parts of a run have returned about one workload, after its nodes had started.
//
// Only the task of Execute may change them. A part that works in the background keeps what it sees until it is stopped,
// and returns it then. So the record can be assembled at any time without a lock, as it is after each round.
type observations struct {
	opening *opening // nil until the history begins
	load    *rundir.Load
	time    time.Duration // of the main phase, if a dense schedule has decided it
	// logSizes says how the logs have grown, and logs how large they were in the end.
	logSizes map[string][]rundir.LogSize
	logs     storedLogs

	noHits      bool
	ignoresTTL  bool
	clientNotes []string
	pauses      []rundir.Pause

	calls       []rundir.Calls
	failovers   *int
	replication *replication.Observed
	elsewhere   map[string]time.Duration
	evictions   []cause.Evicted
	comparisons []copies.Result

	// A procedure notes the following. Its preflight replaces that of the start, and includes the comparisons.
	rounds    []rundir.Round
	scenario  *rundir.ScenarioOutcome
	preflight *rundir.Preflight
}

// noteElsewhere notes when something has happened outside the workload's history. Only the first time counts.
func (o *observations) noteElsewhere(event string, at time.Duration) {
	if o.elsewhere == nil {
		o.elsewhere = map[string]time.Duration{}
	}
	if earlier, known := o.elsewhere[event]; !known || at < earlier {
		o.elsewhere[event] = at
	}
}

// assemble returns the content of test.json. It changes none of its arguments.
func assemble(planned rundir.Test, l learned, o observations) rundir.Test {
	r := planned
	r.Concurrency = l.workers
	r.Version, r.About, r.Promise, r.Coverage = l.servers.version, l.servers.about, l.servers.promise, l.servers.coverage
	if l.servers.origin != "" {
		r.Versions = map[string]string{"the image": l.servers.origin}
	}
	if l.servers.hidesLog { // no line would prove that a fail-over has not happened
		r.Paths, r.Roles = nil, nil
	}
	r.Preflight = cmp.Or(o.preflight, withComparisons(l.start.Preflight, o.comparisons))

	if o.opening != nil {
		r = withOpening(r, *o.opening)
	}
	r.Time = cmp.Or(o.time, r.Time)
	r.Load, r.LogSizes = o.load, o.logSizes
	r.LogBytes, r.Assertions = o.logs.bytes, o.logs.assertions

	r.NoHits = o.noHits
	if o.ignoresTTL {
		r.IgnoresTTL, r.Promise.NotLate = true, false
	}
	r.About.Client = slices.Concat(r.About.Client, o.clientNotes)
	r.Pauses = o.pauses

	r.Calls, r.Failovers = o.calls, o.failovers
	r.Replication = cmp.Or(o.replication, r.Replication)
	r.About.Elsewhere, r.About.Evictions = maps.Clone(o.elsewhere), o.evictions
	r.Rounds, r.ScenarioOutcome = o.rounds, o.scenario
	return r
}

func withOpening(r rundir.Test, o opening) rundir.Test {
	r.Nodes, r.Logs, r.LogStart = o.nodes, o.hasLogs, o.logStart
	if o.hasNoPaths {
		r.Paths = nil
	}
	if o.hasNoRoles {
		r.Roles = nil
	}
	switch {
	case o.logOrigin != nil:
		r.Started, r.LogOrigin = r.Started.Add(*o.logOrigin), o.logOrigin
	case !o.started.IsZero():
		r.Started = o.started
	}
	return r
}

func withComparisons(p *rundir.Preflight, all []copies.Result) *rundir.Preflight {
	for _, c := range all {
		p = p.Clone()
		p.Note(rundir.Experiment{Name: rundir.ExperimentReplicas, Result: c.Text + " (" + c.By + ")", Gap: c.IsGap})
		if !c.IsGap {
			p.ComparedBy = c.By
		}
	}
	return p
}
