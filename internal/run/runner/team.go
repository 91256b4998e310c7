package runner

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/internal/run/probes"
	"github.com/faultline-dev/faultline/internal/run/probes/service"
	"github.com/faultline-dev/faultline/internal/run/spec/speed"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/live"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// A team is the clients of one workload. It implements Clients and Script.
type team struct {
	probes.Site

	workload    *workloads.Instance
	prefix      string // of the keys in the store
	concurrency int
	plan        nemesis.Plan
	required    Requirements
	need        coverage.Options
	speed       speed.Profile
	finalLimit  time.Duration
	timers      time.Duration  // see Workload.timers
	folder      *rundir.Folder // gets what programs have written to standard error; may be nil

	clients clientSource
	pool    *intercept.Pool // nil unless requests are intercepted
	prober  *service.Prober // of a user's store, or nil

	recording *recording
	progress  *progress
	allowFor  func(work time.Duration) time.Duration // see deadline.allowFor
	// longerFinal is what the final phase needs in addition, if the servers grant longer leases than were planned.
	longerFinal time.Duration
	// workloads is how many teams share the store. onBroken is called when this team's program turns out not to work.
	workloads int
	onBroken  func()

	finalOps  func(keys []string) generator.Generator // Workload.Final, unless a procedure has replaced it
	rng       *rand.Rand
	source    *source
	workers   []*worker
	shared    []*sharedClient
	processes []atomic.Int64 // how many process IDs of each series are used; see renew
	sites     int            // number of nodes to which the workers are connected at the same time
	onlyAt    []string       // the only nodes whose workers get operations; nil for all
	stall     stall
	active    activeFaults
	clocks    clocks
}

// runStream is the runner's PCG stream. It keeps the runner's random numbers independent of other
// components that use the same seed.
const runStream = 0x6661756c74

func newTeam(m *member, r *run) *team {
	s, t, w := &m.settings, m.test, m.asked
	rng := rand.New(rand.NewPCG(w.Record.Seed, runStream))
	required := m.learned.required
	required.Eager = r.first().learned.required.Eager
	return &team{
		Site: s.Site, workload: s.Workload, prefix: s.Prefix, concurrency: s.Concurrency, plan: s.Plan, required: required,
		need: s.Coverage, speed: s.Speed, finalLimit: t.Limits.Final, timers: w.timers(), folder: s.Folder,
		clients: &builtIn{s.Site, w.Clients}, pool: w.Clients, prober: r.health.Service(),
		recording: m.recording, progress: m.progress, allowFor: r.deadline.allowFor,
		longerFinal: max(0, s.Workload.FinalFor-w.Instance.FinalFor),
		workloads:   len(r.members), onBroken: func() { r.goOnWithout(m) },
		finalOps: s.Workload.Final, rng: rng, source: newSource(generator.Concat(), rng),
	}
}

// prepare lets the team continue what its history begins with.
func (t *team) prepare() {
	t.source.inform(t.workload.Observe, t.progress.isShown())
	t.processes = make([]atomic.Int64, t.concurrency)
	t.continueEarlier(t.recording.earlierEvents())
}

// Begin implements Clients.
func (t *team) Begin(workers int) {
	t.addWorkers(workers)
	t.progress.enter(StageRun)
}

// Work implements Clients.
func (t *team) Work(ctx context.Context, g generator.Generator) {
	t.assign(g)
	t.work(ctx)
}

// ReplaceFinal implements Clients.
func (t *team) ReplaceFinal(final func(keys []string) generator.Generator) { t.finalOps = final }

// assign lets a generator choose the next operations.
func (t *team) assign(g generator.Generator) { t.source.restart(g) }

// keys returns the keys that the clients have used.
func (t *team) keys() []string { return t.source.keys() }

// Rand implements Clients.
func (t *team) Rand() *rand.Rand { return t.rng }

// count adds the team's operations to a snapshot. The first team also shows its errors, and the active faults.
func (t *team) count(s *live.Snapshot, isFirst bool) {
	if isFirst {
		s.Faults = t.active.names()
		t.source.watch(s)
		return
	}
	ok, fail, info := t.source.counts()
	s.OK, s.Fail, s.Info = s.OK+ok, s.Fail+fail, s.Info+info
}

func (t *team) succeeded() int {
	ok, _, _ := t.source.counts()
	return ok
}

func (t *team) servedBy(node string) int { return t.source.servedBy(node) }

// workUntil moves the end of the main phase to a time of the history.
func (t *team) workUntil(end time.Duration) { t.source.extend(end) }

// noteFault tells the team about an event of the nemesis, as its history has recorded it.
func (t *team) noteFault(op history.Event) {
	t.active.see(op)
	t.clocks.see(op)
	t.source.fault(op.Time)
	t.clients.NoteFault(op.Time)
}

// ExpectErrors implements Clients.
func (t *team) ExpectErrors() { t.clients.NoteFault(t.recording.Now()) }

// pausable returns the workers, for the faults that pause them.
func (t *team) pausable() nemesis.Staller { return &t.stall }

func (t *team) pauses() []rundir.Pause { return t.stall.noted() }

// clientPool returns nil unless requests are intercepted.
func (t *team) clientPool() *intercept.Pool { return t.pool }

func (t *team) clientSource() clientSource { return t.clients }

// connect says where the workers get their clients. pool is nil unless their requests are intercepted.
func (t *team) connect(source clientSource, pool *intercept.Pool) { t.clients, t.pool = source, pool }
