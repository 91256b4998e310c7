package runner

import (
	"errors"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/run/spec/speed"
	"github.com/faultline-dev/faultline/internal/run/startup"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/live"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// A Test asks for one run: a cluster, its faults, and the workloads that share them. The run does not change it: each
// part gets a copy of the fields that it uses. Only Cluster and Workloads are required.
type Test struct {
	// Workloads has at least one workload. The nodes are started and probed with the system and the options of the first.
	Workloads []Workload
	Cluster   cluster.Cluster
	// Kept is a cluster that several runs share. If it is not nil, the run uses it instead of Cluster.
	Kept *Kept
	// Runtime provides clocks and tasks; default cluster.Real().
	Runtime cluster.Runtime
	Plan    nemesis.Plan
	// Faults contains the definitions of the faults in Plan.
	Faults []nemesis.Fault
	// Procedure is what the run does once the nodes respond; default: random operations under the faults of Plan.
	Procedure Procedure
	// Experiments, if set, use the nodes of the run too.
	Experiments *Experiments
	// Limits are the time limits of all stages except the main phase.
	Limits Limits
	// Prefix is added to the keys in the store, so that the run does not read data of earlier runs.
	// The history contains the keys without Prefix.
	Prefix string

	// Running is set if somebody else has started and configured the nodes.
	Running bool
	// AsksServers is set if only the nodes know their settings. With ChecksSafeguards, the run then checks the
	// safeguards that they report.
	AsksServers, ChecksSafeguards bool
	// SyncSetup makes the nodes' data folders durable once all nodes are ready.
	SyncSetup bool
	// WatchLeaders counts the fail-overs during random operations. The system must be able to tell its leaders.
	WatchLeaders bool
	// WatchReplication records when they happened, and which writes the replicas had received.
	WatchReplication bool
	// Speed says how quickly the store of a system file starts and answers. Without a preflight, the run measures that.
	Speed speed.Profile
	// Store says how the nodes of a system file are started and probed.
	Store startup.Store

	// KeepData copies the data folders of the nodes into the folder of a workload at the end of the run.
	KeepData bool
	// SecondOpinion lets Porcupine check the keys again after the run. If IsHurried is set too, it checks only
	// an invalid run.
	SecondOpinion, IsHurried bool
	// Progress is called about once a second and when a stage begins; may be nil.
	Progress func(live.Snapshot)
	// Warn receives problems that do not affect the verdict, such as a log that could not be
	// copied; may be nil.
	Warn func(text string)
	// Began, if not nil, is called with Runtime.Now() when recording of the histories starts.
	Began func(start time.Duration)

	sharesCluster bool // the run uses a SharedCluster
}

// A Workload is one workload of a Test, with its own clients, keys, history and verdict. Only Instance, Record and
// System are required.
type Workload struct {
	Instance *workloads.Instance
	// Remake creates the instance again, after System.Drivers.Probe has found that operations are missing, or for the
	// settings that the nodes have reported.
	Remake func(settings options.Values) (*workloads.Instance, error)
	// Record is test.json as it is planned, with the duration and the number of workers. See assemble for the rest.
	Record rundir.Test
	// System has the workload's clients, and Options has the values of its options.
	System  clients.System
	Options options.Values
	// OpTimeout is the timeout of one operation; default: the option "timeout".
	OpTimeout time.Duration
	// Driver is set if the clients are programs. Relays and procedures start further programs with it.
	Driver *clientprogram.Driver
	// Clients, if set, are used instead of new clients. The run does not close them.
	Clients *intercept.Pool
	// DeclaredRisks are those of a system file. They stay if the nodes report other settings.
	DeclaredRisks []rundir.Risk

	// Unchecked is set for a workload that only keeps the cluster busy.
	Unchecked bool
	// Stream receives every recorded event in order during the run; may be nil. If it returns an
	// error, the main phase ends.
	Stream func(history.Event) error
	// Folder is where the history, logs and results are written. Without it, the history stays in memory.
	Folder *rundir.Folder
	// Reproduce is the command that repeats the run, for the reports.
	Reproduce string

	newClients newClients // nil for built-in clients
}

// first returns the workload with whose system and options the nodes are started and probed.
func (t *Test) first() *Workload { return &t.Workloads[0] }

// prefixOf returns the prefix of a workload's keys in the store.
func (t *Test) prefixOf(w *Workload) string {
	if len(t.Workloads) == 1 || w.Driver != nil { // a driver gives its programs their own keys
		return t.Prefix
	}
	return t.Prefix + w.Instance.Name + "-"
}

// NodesDir is the subfolder of a run's folder in which local nodes keep their data. RemoveLeftovers
// deletes folders with this name, so it must not be used for anything else.
const NodesDir = "faultline-nodes"

// Limits are the time limits of a run's stages. They end a run that hangs.
type Limits struct {
	Up    time.Duration // creating and starting the nodes; default: the option "startup"
	Ready time.Duration // until all nodes respond; default: the same
	// Settle is how long the nodes may take to respond after the last fault was reverted; default
	// 30 s. Nodes that started slowly get more time. Nodes that do not respond in time are
	// restarted and then get twice this timeout.
	Settle time.Duration
	Final  time.Duration // the final phase; default 1 min (or the longest FinalFor of a workload) plus half of Time
	Down   time.Duration // stopping the cluster; default 60 s
	Slack  time.Duration // extra time before the whole run counts as hung; default 60 s
}

// settlings is how many times Limits.Settle the wait for the nodes and their restarts may take together.
const settlings = 4

// total returns the time limit of a whole run whose main phase lasts d.
func (l Limits) total(d time.Duration) time.Duration {
	return l.Up + l.Ready + d + settlings*l.Settle + l.Final + 2*l.Down + l.Slack
}

// timers returns for how long the timers of an operator's deployment can hold up an election, and then its locks.
// It is 0 for other systems, whose timers are short.
func (w *Workload) timers() time.Duration {
	if w.System.Config.Deployment == nil {
		return 0
	}
	return max(w.Record.About.Failover, w.System.Config.Deployment.Session)
}

// defaults completes the test. It replaces the list of workloads, so that the caller's list does not change.
func (t *Test) defaults() error {
	if t.Kept != nil {
		t.Cluster, t.Prefix = t.Kept.Cluster, t.Kept.next()
	}
	isIncomplete := func(w Workload) bool { return w.Instance == nil || w.System.Open == nil }
	if t.Cluster == nil || len(t.Workloads) == 0 || slices.ContainsFunc(t.Workloads, isIncomplete) {
		return errors.New("a test needs a system, a cluster and a workload")
	}
	t.Workloads = slices.Clone(t.Workloads)
	final := time.Minute
	for i := range t.Workloads {
		w := &t.Workloads[i]
		set(&w.OpTimeout, w.runOptions().Duration("timeout"))
		w.OpTimeout = w.timeoutAt(t.Speed)
		final = max(final, w.Instance.FinalFor)
	}
	first := t.first()
	forStart := first.runOptions().Duration("startup")
	if !t.hasStartupLimit() {
		forStart = max(forStart, t.Speed.StartLimit())
	}
	set(&t.Limits.Up, forStart)
	set(&t.Limits.Ready, forStart)
	set(&t.Limits.Settle, 30*time.Second+2*first.timers()) // the first election may have no winner
	set(&t.Limits.Final, final+first.Record.Time/2)        // longer runs use more keys, which the final phase reads
	set(&t.Limits.Down, time.Minute)
	set(&t.Limits.Slack, time.Minute)
	if t.Runtime == nil {
		t.Runtime = cluster.Real()
	}
	if t.Warn == nil {
		t.Warn = func(string) {}
	}
	return nil
}

// runOptions returns the options that every run has, with their defaults.
func (w *Workload) runOptions() options.Values {
	return spec.Subset(spec.RunOptions(), w.Record.Options)
}

func set[T comparable](v *T, to T) {
	var zero T
	if *v == zero {
		*v = to
	}
}

// timeoutAt returns the timeout of an operation for a store with this speed. A timeout that the user has chosen stays.
func (w *Workload) timeoutAt(measured speed.Profile) time.Duration {
	if w.Record.Options["timeout"] != "" {
		return w.OpTimeout
	}
	return max(w.OpTimeout, measured.Timeout())
}

// hasStartupLimit reports whether the user has said how long to wait for nodes.
func (t *Test) hasStartupLimit() bool { return t.first().Record.Options["startup"] != "" }
