// Package requests is the search that tests a client program. It records the requests of a few short scenarios,
// and then plays them again with each fault at each request. It knows no command and no bug: the checkers and
// package classify decide.
//
// Package gateway relays the connections, wire names their requests, and intercept stops those that a trigger
// names. Package scenariorun performs each scenario as an ordinary run, and culprit names the request that did the damage.
//
// When a caller gives up, the held message arrives after the operation has returned, or after 200 ms if the driver
// ignores the cancellation. The client and its connection stay in use.
package requests

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenariorun"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
	"github.com/faultline-dev/faultline/workloads"
)

// Name is that of the search in the ledger.
const Name = "scenario"

// Options are the limits of the search. All times count from the start of the hunt.
type Options struct {
	// Until is the time from which no scenario begins. SecondFaults is how long it may try second faults.
	Until, SecondFaults time.Duration
	// Brief leaves out the second faults once a bug is found that is not accepted.
	Brief bool
	// Parallel is the number of scenarios at the same time; 0 lets the programs' start-up time decide.
	Parallel int
	// Waits, if not nil, is called when the single faults have shown no bug. The rest of the search mostly waits, so other
	// turns can begin. It is not called if the programs are slow to start.
	Waits func()
}

// programSearch is the state of Search.
type programSearch struct {
	Options
	program

	core     *search.Core
	job      job.Job
	cluster  *scenariorun.Cluster
	servers  rundir.About
	workload *workloads.Instance
	timeout  time.Duration // of an operation
	began    time.Duration // in the time of the hunt
	renews   bool
	cancels  bool                // the caller of the program's operations can give up
	noHits   bool                // see Report
	pools    []*scenariorun.Pool // by worker
	// stopStarting ends the start of the pools' programs in the background.
	stopStarting func()
	// usual has the messages of each scenario without faults.
	usual map[string][]intercept.Entry
	// schedules lists the decisions that interleave two clients.
	schedules *schedules
	// attempts has all cases but the replays, the clearest first.
	attempts []*attempt
	omitted  []string // what was not tried, and need not be
	// impossible has the situations that this cluster does not allow, each with the reason.
	impossible map[string]string
	replays    int
	// lengthy has the scenarios that play beside the other cases.
	lengthy []*sideRun
	// startup is how long the programs of one scenario take to start.
	startup time.Duration

	// The core's lock protects these.
	progress time.Time
	// endless is set once a stuck lock or a cache that stays stale is proved. Further ones with the same cause are only
	// counted, and are not worth the long wait for a proof.
	endless bool
}

// Search tries the client program of a job. If ctx is canceled, it returns what it has found so far. The report
// is nil if the program could not be tried at all.
func Search(ctx context.Context, core *search.Core, j job.Job, o Options) (_ *Report, err error) {
	s := &programSearch{Options: o, core: core, job: j, usual: map[string][]intercept.Entry{}}
	s.schedules, s.impossible = newSchedules(), map[string]string{}
	s.stopStarting = func() {}
	s.timeout = spec.Subset(spec.RunOptions(), j.Test().Options).Duration("timeout")
	if s.cluster, err = scenariorun.StartCluster(ctx, core.Session, j); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.replacePrograms(), s.cluster.Close(ctx)) }()
	s.workload, s.servers = s.cluster.Settings().Workload, s.cluster.About()
	s.program, s.cancels = program(s.workload.Name), j.Driver().Declaration().Cancels
	if !s.cancels {
		s.omitted = append(s.omitted, "a caller that gives up, since the program cannot cancel an operation")
	}
	s.began = core.Elapsed()
	if err := core.Add(search.Entry{Repeat: Name}); err != nil {
		return nil, err
	}
	defer core.KeepReporting(ctx, func() string { return "waiting for the scenarios in progress" })()
	baselines, err := s.record(ctx)
	if errors.Is(err, badinput.Err) {
		s.stopStarting()
		return nil, err
	}
	if err == nil && !s.noHits {
		err = s.tryFaults(ctx, baselines)
	}
	s.stopStarting()
	err = errors.Join(err, s.stopLengthy(ctx))
	core.Lock()
	defer core.Unlock()
	report := s.report(core.Elapsed() - s.began)
	return report, errors.Join(err, core.Add(search.Entry{Rows: s.rows(), At: core.Elapsed()}), s.removeRuns())
}

// tryFaults tries all single faults, and as many second ones as there is time for. Faults of the servers come last,
// since a cluster may behave strangely for a while after them.
func (s *programSearch) tryFaults(ctx context.Context, baselines []*attempt) error {
	singles := s.add(singleFaults, s.singles(baselines))
	ofServers := s.serverFaults(baselines)
	basic := slices.Concat(singles, slices.Concat(ofServers...))
	if err := errors.Join(s.require(basic), s.adopt(basic)); err != nil {
		return err
	}
	handshakes := s.add(afterFaults, s.handshakes(baselines))
	if err := s.trySingles(ctx, slices.Concat(singles, handshakes)); err != nil {
		return err
	}
	if !slices.ContainsFunc(handshakes, func(a *attempt) bool { return a.outcome().Decided() }) {
		s.omitted = append(s.omitted, "a late or lost reply in the handshake of a connection")
	}
	hasBug := s.core.Record.Bugs() > 0
	if s.Waits != nil && s.startup <= lightStartup && !hasBug {
		s.Waits()
	}
	if err := s.trySecondFaults(ctx, singles, s.Brief && hasBug); err != nil {
		return err
	}
	s.stopStarting() // a program could not connect while the servers restart
	if err := s.finishLengthy(ctx); err != nil {
		return err
	}
	if err := s.confirm(ctx); err != nil {
		return err
	}
	for _, alike := range ofServers {
		if err := s.tryTogether(ctx, alike); err != nil {
			return err
		}
	}
	if err := s.confirm(ctx); err != nil {
		return err
	}
	return s.tryLosses(ctx, baselines)
}

// add returns an attempt for each case.
func (s *programSearch) add(stage stage, cases []faultCase) (added []*attempt) {
	for _, c := range cases {
		a := &attempt{faultCase: c, stage: stage, id: c.plan()}
		s.attempts, added = append(s.attempts, a), append(added, a)
	}
	return added
}

// require records some cases as pending, before any of them is tried. So a search that ends early, for
// whatever reason, is never valid.
func (s *programSearch) require(all []*attempt) error {
	e := search.Entry{Rows: s.rows()}
	for _, a := range all {
		pending := verdict.Case{Search: Name, Outcome: verdict.Pending, Required: true, Tests: s.tests(a)}
		pending.Why = "the search ended before them"
		e.Cases = append(e.Cases, findings.Case{Case: pending, ID: a.id})
		if fault := a.mainFault(); fault != "" && !slices.Contains(e.Requires, fault) {
			e.Requires = append(e.Requires, fault)
		}
	}
	return s.core.Add(e)
}

// adopt takes over the results that earlier parts of a resumed hunt have for some cases.
func (s *programSearch) adopt(all []*attempt) error {
	var proved []findings.Case
	for _, a := range all {
		c, found := s.core.Record.Proved(a.id)
		if found && !slices.ContainsFunc(a.injections, injection.pausesHolder) { // the rows need these runs
			a.result.Case, proved = c, append(proved, c)
		}
	}
	if len(proved) > 0 {
		s.omitted = append(s.omitted, "second faults after the single faults of earlier parts of this hunt")
	}
	return s.core.Note(proved...)
}

// record plays each scenario without faults, and returns those in which nothing went wrong.
func (s *programSearch) record(ctx context.Context) (sound []*attempt, _ error) {
	var cases []faultCase
	for _, x := range scenario.All(s.workload) {
		if !x.Restarts { // tryLosses plays that one
			cases = append(cases, faultCase{scenario: x})
		}
	}
	baselines := s.add(noFaults, cases)
	first := baselines[0]
	s.pools = []*scenariorun.Pool{s.cluster.NewPool()}
	if err := errors.Join(s.require(baselines), s.try(ctx, baselines[:1], s.Until)); err != nil {
		return nil, err
	}
	if first.Broken != nil && ctx.Err() == nil {
		broken := badinput.Errorf("%w; its standard error is in %s", first.Broken, first.Folder)
		return nil, s.job.Driver().WithNetworkHint(broken)
	}
	if s.noHits = first.NoHits; s.noHits {
		return nil, s.endWithoutHits(baselines[1:])
	}
	s.renews, s.startup = first.Renews, first.Startup
	baselines = s.startLengthy(ctx, baselines)
	s.addWorkers(ctx, s.workers(first.Startup))
	if err := s.try(ctx, baselines[1:], s.Until); err != nil {
		return nil, err
	}
	var untestable []findings.Case
	for _, a := range baselines {
		sends := s.noteRequests(a)
		switch {
		case a.outcome() == verdict.Violated && a.scenario.Kills: // the other scenarios have the same requests
		case a.outcome() == verdict.Violated && !a.onlyFails():
			untestable = append(untestable, s.untestable("the program already goes wrong there without a fault"))
		case a == first && a.outcome().Decided() && !sends:
			untestable = append(untestable, s.untestable("the program sent no request to the nodes; it must use the addresses that it is given"))
		case a.outcome().Decided():
			sound = append(sound, a)
		}
	}
	return sound, s.core.Note(untestable...)
}

// noteRequests remembers the requests of a scenario without faults, and reports whether it has any.
func (s *programSearch) noteRequests(a *attempt) bool {
	worth, omitted := targets(a.scenario, a.Messages)
	s.usual[a.scenario.Name] = worth
	if omitted > 0 {
		const format = "%d requests in the scenario %s that repeat a command more than %d times"
		s.omitted = append(s.omitted, fmt.Sprintf(format, omitted, a.scenario.Name, namesTried))
	}
	return len(worth) > 0
}

// untestable returns a case for the faults of a scenario that cannot be tried. Without them, no row with faults
// is safe.
func (s *programSearch) untestable(why string) findings.Case {
	c := verdict.Case{Search: Name, Outcome: verdict.Pending, Required: true, Uncounted: true, Why: why}
	for _, row := range s.rows() {
		if !slices.Contains(s.tests(&attempt{}), row.Name) { // a case without faults tests the others
			c.Tests = append(c.Tests, row.Name)
		}
	}
	return findings.Case{Case: c}
}

// messages returns where faults are injected in a scenario: at the requests that no other scenario has, and at
// a holder.
func (s *programSearch) messages(x scenario.Scenario) []intercept.Entry {
	all := slices.Clone(s.usual[x.Name])
	for _, other := range x.Like {
		all = unlike(all, s.usual[other])
	}
	if x.Holds {
		all = slices.Insert(all, 0, intercept.Entry{})
	}
	return all
}

// singles returns each fault at each request.
func (s *programSearch) singles(baselines []*attempt) (all []faultCase) {
	all = s.schedules.singles(baselines)
	var again []faultCase // their diagrams are the longest, so they come last
	for _, v := range s.variants() {
		for _, b := range baselines {
			cases := b.with([]variant{v}, s.messages(b.scenario))
			if b.scenario.Again {
				again = append(again, cases...)
			} else {
				all = append(all, cases...)
			}
		}
	}
	for _, b := range baselines {
		all = append(all, s.delays(b.faultCase)...)
	}
	return append(all, again...)
}

// trySecondFaults uses up to half of the remaining time, since the faults of servers need some too.
func (s *programSearch) trySecondFaults(ctx context.Context, singles []*attempt, skipped bool) error {
	retries, pairs := s.seconds(singles)
	elapsed := s.core.Elapsed()
	until := elapsed + min(s.SecondFaults, (s.Until-elapsed)/2)
	if skipped {
		until = 0
	}
	attempts := s.quickFirst(s.add(afterFaults, retries))
	attempts = append(attempts, s.quickFirst(s.add(pairsOfFaults, pairs))...)
	if err := s.try(ctx, attempts, until); err != nil {
		return err
	}
	s.core.Lock()
	defer s.core.Unlock()
	return s.core.Note(search.Pending(Name, len(untried(attempts)))...)
}

// seconds returns the cases with a second fault, after a first one that did no harm. retries are those at
// requests that appear only after a fault; each such request counts once. Both are in a random order.
func (s *programSearch) seconds(singles []*attempt) (retries, pairs []faultCase) {
	retries, pairs = s.schedules.seconds(singles)
	known := map[string][]place{}
	for name, messages := range s.usual {
		for _, m := range messages {
			known[name] = append(known[name], placeOf(m))
		}
	}
	for _, a := range singles {
		if a.outcome() != verdict.Passed || a.scenario.Again || len(a.schedule) > 0 {
			continue
		}
		messages, _ := targets(a.scenario, a.Messages)
		faulted := slices.IndexFunc(messages, func(m intercept.Entry) bool { return m.Note != "" })
		if faulted < 0 {
			continue
		}
		for _, m := range messages[faulted+1:] {
			cases := a.with(s.variants(), []intercept.Entry{m})
			if name := a.scenario.Name; slices.Contains(known[name], placeOf(m)) {
				pairs = append(pairs, cases...)
			} else {
				known[name] = append(known[name], placeOf(m))
				retries = append(retries, cases...)
			}
		}
	}
	rng := rand.New(rand.NewPCG(s.job.Test().Seed, 0))
	for _, cases := range [][]faultCase{retries, pairs} {
		rng.Shuffle(len(cases), func(i, j int) { cases[i], cases[j] = cases[j], cases[i] })
	}
	return retries, pairs
}
