// Package cluster defines what a test needs from the environment in which the nodes run. Every
// environment (local processes, containers, the simulator) implements Cluster, which starts and
// stops the nodes. It may also implement optional interfaces for faults and measurements, such as
// Killer and Network.
package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
)

// Clients is the name that represents all clients as one end of a Link, as in "n1>clients".
const Clients = "clients"

// Node is one node of the system under test. Its fields never change, even if the node's
// process is killed and started again.
type Node struct {
	Name string // n1, n2, ...
	// Host is the name or address at which the other nodes reach this node.
	Host string
	// Ports are the addresses to which clients connect: port name → host:port.
	Ports map[string]string
	// Role is the node's service if the nodes come from a Compose file, and otherwise "".
	Role string
	// Backend is true if clients do not connect to the node.
	Backend bool
	// Home is that of the node's Pod.
	Home *Home
}

// Cluster is a set of nodes. Its methods are safe for concurrent use.
type Cluster interface {
	// Nodes returns the nodes. It must be called after Up, and always returns the same slice.
	Nodes() []Node
	// Up creates and starts the nodes; it does not wait until they respond. If Up fails or ctx
	// ends, Up removes everything that it has created.
	Up(ctx context.Context) error
	// Down reverts all faults, and stops and removes everything. It may be called at any
	// time, and more than once.
	Down(ctx context.Context) error
}

// Watcher detects that a cluster can no longer be controlled, for example because the
// container engine hangs. Callers then stop waiting for the cluster.
type Watcher interface {
	// Watch waits until the cluster can no longer be controlled and returns the reason. It returns
	// nil when ctx ends. It may be called before Up.
	Watch(ctx context.Context) error
}

// Killer kills a node's processes, as kill -9 does, and restarts them with their data. Killing a
// dead node and starting a running one have no effect.
type Killer interface {
	Kill(ctx context.Context, node string) error
	Start(ctx context.Context, node string) error
}

// ErrEnded means that Killer.Start started the processes, but they exited immediately.
var ErrEnded = errors.New("exited immediately after its start")

// Pauser stops a node's processes, as SIGSTOP does, until they are resumed. Repeated calls have no
// effect.
type Pauser interface {
	Pause(ctx context.Context, node string) error
	Resume(ctx context.Context, node string) error
}

// State is the state of a node's processes.
type State string

// The states of processes.
const (
	Running State = "running"
	Paused  State = "paused"
	Dead    State = "dead"
)

// Observer reports the state of a node's processes, as the operating system or the container engine
// sees it.
type Observer interface {
	State(ctx context.Context, node string) (State, error)
}

// Link is one direction of the connection between two nodes, or between Clients and a node.
type Link struct {
	From, To string
}

// String returns the link as "n1>n2".
func (l Link) String() string { return l.From + ">" + l.To }

// Network cuts links. Each fault has an ID, so several faults can affect the same link at once. The
// link works normally again only after all of them are reverted.
type Network interface {
	// Cut silently drops everything on the links until the fault is reverted. A second Cut with the
	// same id replaces the first.
	Cut(ctx context.Context, id string, links []Link) error
	// Mend reverts the Cut or Shape call with the given id. It does nothing if id is unknown.
	Mend(ctx context.Context, id string) error
	// Heal reverts all network faults.
	Heal(ctx context.Context) error
	// Reach measures which links work, by sending data over each link. The result does not depend
	// on whether the nodes' processes run.
	Reach(ctx context.Context, links []Link) (map[Link]bool, error)
}

// Traffic is implemented by environments whose system may not use the links, so that a fault of the
// links does not affect it.
type Traffic interface {
	// Idle returns for how long the system has sent nothing over any of the links. Probes do not count,
	// and data that a fault holds back does. advice says how the system must connect to use the links.
	// With an error, d covers the links that could be measured.
	Idle(ctx context.Context, links []Link) (d time.Duration, advice string, err error)
}

// Shape describes how a link is degraded. The zero value does nothing.
type Shape struct {
	Delay     time.Duration // added to each frame or packet
	Jitter    time.Duration // standard deviation of the delay
	Loss      float64       // probability, 0 to 1
	Duplicate float64       // probability
	Reorder   float64       // probability that later frames overtake this one
	Corrupt   float64       // probability of a flipped bit
	Rate      int64         // bits per second, 0 for no limit
}

// Shaper degrades links without cutting them. Use Network.Mend to revert a call to Shape.
type Shaper interface {
	// Shapes returns an error if the environment does not support s.
	Shapes(s Shape) error
	Shape(ctx context.Context, id string, links []Link, s Shape) error
}

// Probes configures a link measurement: how many test packets to send (Count), their size in bytes
// (Size), and the interval between them (Every).
type Probes struct {
	Count int
	Size  int
	Every time.Duration
}

// Quality is the result of sending probes over a link.
type Quality struct {
	Sent       int           `json:"sent"`
	Received   int           `json:"received"` // distinct probes, including corrupted ones
	Duplicated int           `json:"duplicated,omitempty"`
	Reordered  int           `json:"reordered,omitempty"` // probes that arrived after a later probe
	Corrupted  int           `json:"corrupted,omitempty"`
	Delay      time.Duration `json:"delay_ns"`     // median delay of the received probes
	DelayP95   time.Duration `json:"delay_p95_ns"` // 95th percentile
	Rate       int64         `json:"rate_bps,omitempty"`
}

// Meter measures the quality of links, on the same path that the system's own traffic takes.
type Meter interface {
	Measure(ctx context.Context, links []Link, p Probes) (map[Link]Quality, error)
}

// Skew describes how a node's clock deviates from the harness' clock.
type Skew struct {
	Offset time.Duration // how far the clock is ahead when the skew is set
	Rate   float64       // how fast the clock runs; 0 means 1, the normal rate
}

// Clock is one of the clocks that a node's processes read.
type Clock string

// The clocks.
const (
	RealTime  Clock = "realtime"  // the time of day
	Monotonic Clock = "monotonic" // only differences are meaningful
)

// Decision is a decision that a system makes by reading a clock, for example whether a key has
// expired.
type Decision struct {
	Clock Clock
	What  string // for reports: "elections", "expiry of keys", …
	// Shared is true if the decision compares timestamps from different nodes.
	Shared bool
}

// Clocks changes the nodes' clocks. A skew persists when the node's processes restart.
type Clocks interface {
	// Moves returns the clocks that the skew s changes.
	Moves(s Skew) []Clock
	// Skew sets the node's skew. It replaces the previous one.
	Skew(ctx context.Context, node string, s Skew) error
	// Reset removes all skew.
	Reset(ctx context.Context, node string) error
	// Offsets returns how far the nodes' clocks are ahead of the harness' clock. Dead and
	// paused nodes are left out.
	Offsets(ctx context.Context, nodes []string) (map[string]time.Duration, error)
}

// DriftKeeper marks an environment in which Reset restores the rate of a monotonic clock, but not
// its value. The accumulated drift remains until the node's process exits.
type DriftKeeper interface{ KeepsDrift() }

// ErrArchitecture is the reason why a machine with another processor refuses clock faults.
var ErrArchitecture = errors.New("clocks can be changed on amd64 only")

// ClockRefuser is implemented by environments whose support for clock faults depends on the host.
type ClockRefuser interface {
	// ClockFaults returns an error if clocks cannot be changed on this machine.
	ClockFaults() error
}

// DiskFault is a kind of disk fault.
type DiskFault string

// The kinds of disk faults.
const (
	// LoseUnsynced loses unsynced data when the node's processes are killed.
	LoseUnsynced DiskFault = "lose-unsynced"
	// TornWrites loses only a part of the unsynced data, such as the end of the last write.
	TornWrites DiskFault = "torn"
	// FailIO makes writes and syncs fail.
	FailIO DiskFault = "eio"
	// Full makes writes fail because the disk is full.
	Full DiskFault = "enospc"
	// FlipBits flips bits of written data.
	FlipBits DiskFault = "bitflip"
	// SlowSync makes syncs take longer.
	SlowSync DiskFault = "slow"
)

// Disk describes a disk fault. The fault affects each operation with probability P; 0 means every
// operation. SlowSync delays the operations by Delay.
type Disk struct {
	Fault DiskFault
	P     float64
	Delay time.Duration
	// Sectors lets TornWrites end an append between any two sectors. ext4 and XFS end it only between pages.
	Sectors bool
	// Names lets LoseUnsynced undo each change of a folder until that folder is synced. On ext4 and XFS, the sync of a
	// file often saves such a change too.
	Names bool
}

// Damage counts the effects of faults on a node's disk since Up.
type Damage struct {
	Lost    int `json:"lost,omitempty"` // unsynced records, blocks or bytes
	Torn    int `json:"torn,omitempty"`
	Flipped int `json:"flipped,omitempty"`
	Failed  int `json:"failed,omitempty"` // operations
	Slowed  int `json:"slowed,omitempty"` // operations
	// Cut counts the simulated power failures that hit the node while it was writing, whether or
	// not data was lost.
	Cut int `json:"cut,omitempty"`
	// These count the power failures that lost data, by the mildest file system that can leave the same files:
	// default ext4, XFS, or one that keeps only what POSIX promises. The simulator's disks set none of them.
	NeedExt4  int `json:"need_ext4,omitempty"`
	NeedXFS   int `json:"need_xfs,omitempty"`
	NeedPOSIX int `json:"need_posix,omitempty"`
}

// Plus returns the sum of d and o.
func (d Damage) Plus(o Damage) Damage { return d.add(1, o) }

// Minus returns the difference of d and the earlier value o.
func (d Damage) Minus(o Damage) Damage { return d.add(-1, o) }

func (d Damage) add(sign int, o Damage) Damage {
	d.Lost += sign * o.Lost
	d.Torn += sign * o.Torn
	d.Flipped += sign * o.Flipped
	d.Failed += sign * o.Failed
	d.Slowed += sign * o.Slowed
	d.Cut += sign * o.Cut
	d.NeedExt4 += sign * o.NeedExt4
	d.NeedXFS += sign * o.NeedXFS
	d.NeedPOSIX += sign * o.NeedPOSIX
	return d
}

// InUse is how long a node still counts as writing after its last write. See Damage.Cut.
const InUse = time.Second

// Disks injects disk faults. Each fault has an ID and is reverted separately.
type Disks interface {
	// DiskFaults returns an error if the environment does not support f.
	DiskFaults(f DiskFault) error
	Break(ctx context.Context, id, node string, d Disk) error
	// Repair reverts the fault with the given id, if there is one. Damaged data stays damaged.
	Repair(ctx context.Context, id, node string) error
	Damage(ctx context.Context, node string) (Damage, error)
}

// DiskSyncer is a cluster whose disks can lose what was not synced.
type DiskSyncer interface {
	// SyncDisks makes all that the nodes have written so far durable, as the command sync does. It ignores nodes
	// whose disks cannot fail.
	SyncDisks(ctx context.Context) error
}

// Members changes the membership of a running system with the system's own protocol.
// clients.System.Admin.Members creates it.
//
// Each method makes one attempt and respects the deadline of ctx. After an error, the outcome is
// unknown: the change may have been applied fully, partly or not at all, or may still be applied
// later. Calls are safe to retry.
type Members interface {
	// Members returns the names of the current voting nodes, sorted, as the system reports them. It
	// does not include uncommitted changes.
	Members(ctx context.Context) ([]string, error)
	// Remove removes nodes from the membership and returns when this change is committed. Whether
	// the removed nodes exit depends on the system.
	Remove(ctx context.Context, nodes []string) error
	// Add makes removed nodes members again and returns when the change is committed. It restarts
	// nodes that exited on removal. It does not restart nodes killed by a fault.
	Add(ctx context.Context, nodes []string) error
}

// Rebuilder replaces a node by a new one without data. The new node has the same name, address and
// ports, but may have other arguments. Active faults on the old node also affect the new node.
type Rebuilder interface {
	// Wanted returns the state the node should be in, given the active faults: for example, Paused
	// during a pause fault.
	Wanted(node string) State
	Rebuild(ctx context.Context, node string, change func(*Pod)) error
}

// Moment is an event in a cluster, such as the election of a leader. Faults injected right after
// such events are more likely to expose bugs.
type Moment string

// The kinds of moments.
const (
	NewLeader  Moment = "leader"   // a node has become leader
	NewMembers Moment = "members"  // a node has learned that the membership has changed
	Snapshot   Moment = "snapshot" // a node replaces its log on disk
	Restart    Moment = "restart"  // a node has started again
	Sync       Moment = "sync"     // a node begins to sync its disk
)

// AllMoments returns all kinds of moments.
func AllMoments() []Moment { return []Moment{NewLeader, NewMembers, Snapshot, Restart, Sync} }

// Moments waits for events in a cluster.
type Moments interface {
	// Await waits for the next event of kind m and returns the node where it occurred. It returns
	// "" if no such event occurs within the time limit.
	Await(ctx context.Context, m Moment, limit time.Duration) (node string)
}

// Logs provides the nodes' logs, even after a node has died.
type Logs interface {
	// Logs opens the log files of a node: file name → content. The caller closes them.
	Logs(ctx context.Context, node string) (map[string]io.ReadCloser, error)
}

// Describer is a cluster that knows how its nodes were started.
type Describer interface {
	// Describe returns the programs that run on a node. A local process is represented as a
	// Container with an empty Image.
	Describe(node string) Pod
}

// Archiver is a cluster that can copy the data of its nodes.
type Archiver interface {
	// Archive returns one tar stream for each data folder of the node, keyed by program name. The
	// caller must close the streams.
	Archive(ctx context.Context, node string) (map[string]io.ReadCloser, error)
}

// Executor runs programs on nodes.
type Executor interface {
	// Exec runs a program in the node's main container and returns the beginning of its output. It
	// returns an error unless the program exits with 0. If ctx ends first, the program may continue.
	Exec(ctx context.Context, node string, command []string) (output string, err error)
}

// Auditor is a cluster that checks invariants of its nodes.
type Auditor interface {
	// Violations returns all violations since the nodes started, in order of time.
	Violations() []Violation
}

// Violation is a violated invariant, such as two leaders in one term.
type Violation struct {
	Name    string
	Nodes   []string
	Time    time.Duration // when it occurred, from Runtime.Now
	Explain string
}

// Message is a message between two nodes. From and To are indices of Cluster.Nodes. Sent and
// Received are timestamps from Runtime.Now.
type Message struct {
	From, To int
	Sent     time.Duration
	Received time.Duration // 0 if the message never arrived
	Label    string
}

// Tracer is a cluster that has recorded the messages between its nodes.
type Tracer interface {
	// Messages returns the messages that were in transit at any time in the given interval.
	Messages(from, to time.Duration) []Message
}

// ErrNotSent means that a Caller's request was certainly not delivered.
var ErrNotSent = errors.New("not sent")

// Caller sends a request to a node's client port and returns the HTTP status and the answer. After
// any error except ErrNotSent, the outcome of the request is unknown.
type Caller interface {
	Call(ctx context.Context, node, path string, body []byte) (status int, answer []byte, err error)
}

// Port is a port that a node listens on.
type Port struct {
	Name   string // client, peer, ...
	Number int    // number of the port inside a container
	// Peer is true if only other nodes connect to the port, not clients.
	Peer bool
	// Shared is true if both other nodes and clients connect to the port.
	Shared bool
}

// Launch holds the information needed to build a node's command line or containers.
type Launch struct {
	Node  string   // name of the node to start
	Nodes []string // names of all nodes, in order
	Dir   string   // folder for the node's data; it exists, and is kept when the node restarts
	// Listen contains the addresses on which the node must listen: port name → address.
	Listen map[string]string
	// Dial contains the addresses at which this node reaches the ports of the others: node name →
	// port name → address. The node itself may be included.
	Dial map[string]map[string]string
	// Options are the system's options, including defaults.
	Options map[string]string
	Version string
	Bug     string
	Seed    uint64
}

// Command is the command that runs a node as a local process.
type Command struct {
	// Path is the executable; "" means faultline itself.
	Path string
	Args []string
	Env  []string // added to the environment of the harness
	Dir  string   // working directory; "" means the folder of the node's logs
	// Configs and ErasedArgs are those of Container.
	Configs    map[string]string
	ErasedArgs []string
}

// Container is one container of a Pod.
type Container struct {
	Name string // unique within the pod, for example "db" or "sentinel"
	// Image is the name of the image; "" means the image of faultline itself.
	Image string
	// Entrypoint and Args replace those of the image if they are set.
	Entrypoint, Args []string
	Env              map[string]string
	// Data is the path of a folder in the container that survives restarts, or "" if there is none.
	Data string
	// Files, if set, is a folder of this machine. The container gets a copy of the folder and runs
	// its command there.
	Files string
	// Configs are files that the container gets before its first start: absolute path → content. Only root
	// can change them. A path that ends with a slash is a folder.
	Configs map[string]string
	// Links are symbolic links that it gets with them: absolute path → target. Dir replaces the image's working
	// directory, and AsRoot its user. Only Docker supports these three.
	Links  map[string]string `json:"-"`
	Dir    string            `json:"-"`
	AsRoot bool              `json:"-"`
	// StopSignal is the signal that shuts the program down, such as "SIGINT". "" means the image's stop
	// signal, or else SIGTERM.
	StopSignal string `json:",omitempty"`
	// ErasedArgs, unless it is nil, replaces Args once Erase has removed the node's data. ErasedEnv and ErasedConfigs
	// then replace Env and Configs, unless ErasedEnv is nil.
	ErasedArgs               []string          `json:"-"`
	ErasedEnv, ErasedConfigs map[string]string `json:"-"`
}

// Pod describes a node that runs in containers. The containers share one network namespace. The
// node's address, name and published ports remain the same when the containers restart.
type Pod struct {
	Containers []Container
	// Home is nil unless the user's files say where the node is. Only Docker supports it.
	Home *Home `json:"-"`
}

// Runtime provides real or simulated time and goroutines. The runner, generators, faults and
// workloads must use it instead of the packages time and context.
type Runtime interface {
	// Now returns the time since the start of the run, by a monotonic clock.
	Now() time.Duration
	// Sleep waits for d. If ctx is done earlier, it returns ctx.Err().
	Sleep(ctx context.Context, d time.Duration) error
	// WithTimeout is like context.WithTimeout, but uses the clock of the Runtime.
	WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc)
	// Go runs f concurrently. The returned function waits until f has returned.
	Go(f func()) (wait func())
}

// Restricted is a cluster that can tell its user why it lacks capabilities.
type Restricted interface {
	Restriction() string
}

// Missing returns an error which says that the environment of c lacks a capability, for example
// "the sim environment cannot recreate a node".
func Missing(c Cluster, capability string) error {
	if r, ok := c.(Restricted); ok {
		return errors.New(r.Restriction())
	}
	environment, _, _ := strings.Cut(strings.TrimPrefix(fmt.Sprintf("%T", c), "*"), ".")
	return fmt.Errorf("the %s environment cannot %s", environment, capability)
}
