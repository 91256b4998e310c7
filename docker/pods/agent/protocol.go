// Package agent has the messages between the harness, the network agent of a node, and the helper processes beside
// it. Package netd is the agent itself, so that the harness need not compile the libraries for the packet filter.
package agent

import (
	"encoding/json"
	"time"

	"github.com/faultline-dev/faultline/cluster"
)

// NoHarness is the error of OpPeers if no datagram from the harness has arrived yet.
const NoHarness = "no datagram from faultline has arrived"

// Clients stands for every address that does not belong to a node, such as that of the harness.
const Clients = "clients"

// Port is the port on which agents receive datagrams.
const Port = 65531

// MaxLine is the maximum length of a request in bytes.
const MaxLine = 1 << 20

// Silence is the idle timeout of an agent on a user's machine. When it expires, the agent assumes that the
// connection is broken and exits.
const Silence = 30 * time.Second

// Alive is the keepalive interval that the harness must use for an agent on a user's machine.
const Alive = Silence / 6

// The operations of a Request.
const (
	OpPeers    = "peers"    // set the nodes' addresses to Addrs, and remove the routes to other networks
	OpNames    = "names"    // add Names for Addrs to /etc/hosts, so that programs need no DNS server; spaces separate several
	OpCut      = "cut"      // start a fault with this ID: drop packets from In and packets to Out
	OpShape    = "shape"    // start a fault with this ID: degrade packets from In and packets to Out
	OpMend     = "mend"     // revert the fault with this ID
	OpHeal     = "heal"     // revert all faults
	OpHeld     = "held"     // list the ids of active faults
	OpIdle     = "idle"     // return for how long the system has sent nothing from In or to Out during their faults
	OpSend     = "send"     // send Probes marked Token to each of Addrs
	OpCount    = "count"    // return how many datagrams with Token were received, by sender
	OpFeatures = "features" // return which features this kernel supports
	OpTime     = "time"     // return the time of this machine's clock
	OpForward  = "forward"  // forward Body to the helper process with the address ID (see SideName)

	OpHome   = "home"   // after OpPeers: give the nodes the addresses of Home, and start its relays
	OpHide   = "hide"   // after OpHome: stop resolving the host names of the nodes in Names
	OpReveal = "reveal" // resolve them again

	OpNeighbors = "neighbors" // like OpPeers, but keep the routes, since the container belongs to the user
	OpProcesses = "processes" // pass Body to Machine.Processes

	OpReset   = "reset"   // like OpCut, but also reset the TCP connections with In, and refuse new ones
	OpTrap    = "trap"    // start a fault with this ID: drop all TCP packets from and to In after the message Trap
	OpTrapped = "trapped" // return the message at which the trap with this ID has sprung
)

// Request is one line to the agent. Its response has the same N.
type Request struct {
	N  int    `json:"n"`
	Op string `json:"op"`
	ID string `json:"id,omitempty"`
	// In and Out are addresses, or Clients.
	In    []string `json:"in,omitempty"`
	Out   []string `json:"out,omitempty"`
	Addrs []string `json:"addrs,omitempty"`
	Names []string `json:"names,omitempty"`
	Token string   `json:"token,omitempty"`
	// Probes describes the datagrams that OpSend sends to each of Addrs.
	Probes cluster.Probes      `json:"probes,omitzero"`
	Shape  Shape               `json:"shape,omitzero"`
	Trap   cluster.MessageTrap `json:"trap,omitzero"`
	Home   Home                `json:"home,omitzero"`
	// Body is the request that OpForward forwards.
	Body json.RawMessage `json:"body,omitempty"`
	// Key authenticates the request to the helper process.
	Key Key `json:"key,omitempty"`
}

// Shape describes how a link is degraded.
type Shape struct {
	Delay     time.Duration `json:"delay,omitempty"`
	Jitter    time.Duration `json:"jitter,omitempty"`
	Loss      float64       `json:"loss,omitempty"`
	Duplicate float64       `json:"duplicate,omitempty"`
	Reorder   float64       `json:"reorder,omitempty"`
	Corrupt   float64       `json:"corrupt,omitempty"`
	Rate      int64         `json:"rate,omitempty"` // bits per second
}

// Response is one line from the agent.
type Response struct {
	N     int    `json:"n"`
	Error string `json:"error,omitempty"`
	// Counts describes the received datagrams. The keys are the senders' addresses, or Clients.
	Counts map[string]cluster.Quality `json:"counts,omitempty"`
	// Features maps each feature to "" or the reason why it is not supported.
	Features map[string]string `json:"features,omitempty"`
	// Time is the answer to OpTime, in nanoseconds since 1970.
	Time int64 `json:"time,omitempty"`
	// Idle is the answer to OpIdle.
	Idle time.Duration `json:"idle,omitempty"`
	// Message is the answer to OpTrapped.
	Message string `json:"message,omitempty"`
	// IDs is the answer to OpHeld.
	IDs []string `json:"ids,omitempty"`
	// Body is the answer of the process to which OpForward forwarded the request.
	Body json.RawMessage `json:"body,omitempty"`
}

// The features that OpFeatures probes.
const (
	FeatureCut    = "cut"    // nf_tables
	FeatureLoss   = "loss"   // nf_tables with random numbers
	FeatureQueue  = "queue"  // packets queued to user space: delay, jitter, reorder, rate
	FeatureCopy   = "copy"   // complete packets queued to user space: duplicate, corrupt
	FeatureReset  = "reset"  // nf_tables with reject, and sockets that can be aborted
	FeatureRefuse = "refuse" // nf_tables with reject, which OpReset needs at least
	FeatureNetem  = "netem"  // the kernel's network emulator, which implements every fault except corrupt
)
