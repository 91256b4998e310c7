// Package nemesis injects faults into a cluster while a test runs. A Plan is a schedule that says
// which fault starts when. Each fault is started, and a measurement shows whether it has taken
// effect. Later it is reverted, and another measurement shows whether the effect has ended.
//
// Each subfolder implements one fault or several similar faults. The package nemesis/all lists all
// faults. A fault changes the cluster only through the interfaces of package cluster. To work in
// the simulator, it must use Env.Runtime for time and concurrency, and the step's seed for
// randomness.
package nemesis

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/options"
)

// Fault describes a kind of fault, such as a partition. A running instance of it is an Active.
type Fault struct {
	Name string
	Doc  string
	// Method tells readers of reports how the fault is injected, if they could doubt it. It may be "".
	Method string
	// Args lists the possible arguments. They follow the name, as in partition:leader.
	Args []Arg
	// If Names is set, the argument can also consist of node names, such as n1+n2. If Groups is
	// set, it can also consist of groups of node names, such as n1+n2|n3.
	Names, Groups bool
	// Deck returns the arguments to cycle through if the user gives none. `leader` is true if the
	// system can report its leader. Deck is nil if the fault takes no arguments.
	Deck    func(nodes int, leader bool) []string
	Options []options.Option
	// Color is the CSS color of the fault in plots.
	Color string
	// Least is the shortest useful duration of the fault; 0 means no minimum.
	Least time.Duration
	// Members is set if the fault needs membership changes. Disks is set if it needs data
	// directories that support fault injection.
	Members, Disks bool
	// Pods is set if the fault needs a cluster.Orchestrator. Such faults are never chosen at random.
	Pods bool
	// Signals is set if the fault needs a cluster.Stopper. Seeds never choose such faults.
	Signals bool
	// Erases is set if the fault removes the data of a node. Seeds never choose such faults.
	Erases bool
	// Calls is set if the fault acts on the file operation that its trigger holds, and clears that trap.
	Calls bool
	// Programs is set if the fault acts on client programs. Such faults are never chosen at random.
	Programs bool
	// Requests is set if the fault acts on the message that its trigger has stopped. It then works with
	// built-in clients too.
	Requests bool
	// Commands is set if the fault's arguments name administrative commands of the system.
	Commands bool
	// Background is set if the fault does not take turns with the others. By default it is active
	// during the whole schedule, so that it overlaps with them.
	Background bool
	// PerNode is set if each step changes one node for good. A schedule then has one step for each
	// node. Such faults are never chosen at random.
	PerNode bool
	// Effect is what the fault does to its targets: history.Silences, history.Restarts, or "" if
	// they keep responding.
	Effect string
	// Away reports whether the fault, with this argument, keeps its targets away from the other nodes until it
	// is reverted. If Away is nil, every fault with an Effect does.
	Away func(arg string) bool

	// For returns the fault as it applies to one system. It is nil if that makes no difference.
	For func(Subject) Fault
	// Check returns an error if the argument is impossible with this number of nodes. It may be
	// nil.
	Check func(arg string, nodes int) error
	// Refuse returns an error if the options make no sense with this argument and number of nodes.
	// It may be nil.
	Refuse func(arg string, nodes int, o options.Values) error
	// Needs returns an error if the cluster does not support the fault. It may be nil.
	Needs func(c cluster.Cluster, arg string, o options.Values) error
	// Start injects the fault. It must pass step.ID to the methods of env, so that the fault can be
	// reverted even if Start fails halfway.
	Start func(ctx context.Context, env *Env, step Step) (Active, error)

	roles []string // those that take turns; see WithRoles
}

// TakesAway reports whether nodes can leave a round through the fault with this argument.
func (f Fault) TakesAway(arg string) bool {
	if f.Away != nil {
		return f.Away(arg)
	}
	return f.Effect != ""
}

// NeverAway is Fault.Away for a fault whose targets return before it is reverted.
func NeverAway(string) bool { return false }

// Subject describes the system under test to Fault.For.
type Subject struct {
	System  string
	Options options.Values // options of the system
	Nodes   int
	// Foreign is set if the test has not started the nodes, so they may contain other data.
	Foreign  bool
	Commands map[string][]string
	Tasks    []cluster.Task
	// Erasable is how many nodes may lose their data.
	Erasable int
	// Unpromised is set if the test asks what the loss of data does, although no vendor promises to survive it.
	// All nodes may then lose theirs together.
	Unpromised bool
	// Readmit is clients.System.Admin.Readmit, or nil.
	Readmit func(ctx context.Context, c cluster.Cluster, rt cluster.Runtime, node string) error
	// DefaultVersion is the system's default version. Version asks a node which one it runs, and Ready
	// returns nil if the node responds. All three are zero if the system has no versions.
	DefaultVersion string
	Version        func(context.Context, cluster.Cluster, cluster.Node) (string, error)
	Ready          func(context.Context, cluster.Cluster, cluster.Node) error
}

// Arg is an argument that a fault accepts.
type Arg struct {
	Name string `json:"name"`
	Doc  string `json:"doc"`
}

// Active is a fault that has been started. Its methods are called one at a time, each with a
// deadline.
type Active interface {
	// Targets returns the nodes that the fault affects, always in the same order.
	Targets() []string
	// Probe measures whether the fault has taken effect. The result `evidence` contains the
	// measured values.
	Probe(ctx context.Context) (bit bool, evidence any, err error)
	// Heal reverts the fault. A second call does nothing.
	Heal(ctx context.Context) error
	// Gone measures whether the effect of the fault has ended.
	Gone(ctx context.Context) (healed bool, evidence any, err error)
}

// Driver is implemented by faults that keep acting while they are active, such as a rolling
// restart. Drive returns when the runtime's clock reaches the given time, or when ctx is done.
type Driver interface {
	Drive(ctx context.Context, until time.Duration) error
}

// Aimed is implemented by active faults that can tell whether they matter to the system. For
// example, skewing a clock is irrelevant if the system never reads it.
type Aimed interface {
	Relevant() bool
}

// Staller pauses the clients of the test, for example for longer than the lease of a lock.
type Staller interface {
	// Stall pauses each client at its next call of workloads.Stall.
	Stall(id string)
	// Release ends the pause with this ID. Clients continue unless another fault also pauses them.
	// For an unknown ID, Release does nothing.
	Release(id string)
	// Stalled returns how many clients the fault with this ID pauses now, and how many it has
	// paused so far.
	Stalled(id string) (now, sum int)
}

// Env contains everything that faults need. Copies of an Env share its state. To get a copy with
// its own state, call Prepare.
type Env struct {
	// Faults lists the faults that a schedule may contain.
	Faults  []Fault
	Cluster cluster.Cluster
	// Record adds an event to the history, with the current time. Run never calls it concurrently.
	Record func(history.Event)
	// Leader returns the name of the current leader. It is nil if the system cannot report its
	// leader.
	Leader func(ctx context.Context) (string, error)
	// Members reads and changes the members of the cluster. It is nil if the system cannot do that.
	// Then all nodes are members.
	Members cluster.Members
	// Commands contains the command lines of the system's administrative commands, by name.
	Commands map[string][]string
	// Decisions lists the system's clock-dependent behavior, such as elections. Nil means unknown;
	// an empty slice means that there is none.
	Decisions []cluster.Decision
	// Workers pauses the clients of the test. It is nil if that is not possible.
	Workers Staller
	// Programs kills and cuts off client programs. It is nil if the clients are not programs.
	Programs cluster.Programs
	// Requests stops the messages of clients. It is nil unless the schedule needs that.
	Requests Requests
	// Traffic, if set, tells whether the system uses the links of a fault. If it does not, the fault has
	// not taken effect.
	Traffic cluster.Traffic
	// OnNodeLinks, if set, is called for each fault that has taken effect only on links between nodes. If the nodes
	// exchange their data in another way, it calls discount with that reason, at once or after the schedule.
	OnNodeLinks func(discount func(reason string))
	// Served returns the number of successful operations so far. It may be nil.
	Served func() int
	// Responds reports whether a node is ready for clients. If it is nil, every node is.
	Responds func(ctx context.Context, node string) bool
	// Reactions is needed only for a schedule with a Pace or with Patience. The first also needs Leader and Responds.
	Reactions Reactions
	// Timeout limits each call that starts, measures or reverts a fault; 30 s by default.
	Timeout time.Duration

	// Began is the start time of the schedule on the runtime's clock. If it is 0, the schedule
	// starts when Run is called.
	Began time.Duration

	// Runtime is set by Run.
	Runtime cluster.Runtime

	held *ledger
}

// Prepare returns a copy of e with no active faults, and with default values for missing fields.
// Use it to start faults without Run.
func (e *Env) Prepare(rt cluster.Runtime) *Env {
	p := *e
	return p.prepared(rt)
}

func (e *Env) prepared(rt cluster.Runtime) *Env {
	if e.Timeout <= 0 {
		e.Timeout = 30 * time.Second
	}
	if e.Record == nil {
		e.Record = func(history.Event) {}
	}
	e.Runtime = rt
	e.held = newLedger()
	return e
}

// Nodes returns the names of all nodes, in their order.
func (e *Env) Nodes() []string {
	var names []string
	for _, n := range e.Cluster.Nodes() {
		names = append(names, n.Name)
	}
	return names
}

// Find returns the fault with the given name.
func Find(faults []Fault, name string) (Fault, error) {
	i := slices.IndexFunc(faults, func(f Fault) bool { return f.Name == name })
	if i >= 0 {
		return faults[i], nil
	}
	var names []string
	for _, f := range faults {
		names = append(names, f.Name)
	}
	slices.Sort(names)
	return Fault{}, options.Unknown("fault", name, append(names, "none"))
}

// Available returns an error if the cluster does not support the fault with this argument.
func Available(f Fault, c cluster.Cluster, arg string, o options.Values) error {
	if f.Needs == nil {
		return nil
	}
	if err := f.Needs(c, arg, o); err != nil {
		return fmt.Errorf("%s is not possible here: %w", Spec{Fault: f.Name, Arg: arg}, err)
	}
	return nil
}

// Skip returns an error for a fault that cannot start now, for example because of an option of the
// step. Run does not report it as a failure.
func Skip(step Step, why string) error {
	return &evidence.Skip{Step: step.ID, Why: why}
}

// deadline returns a context that ends after e.Timeout.
func (e *Env) deadline(ctx context.Context) (context.Context, context.CancelFunc) {
	return e.Runtime.WithTimeout(ctx, e.Timeout)
}
