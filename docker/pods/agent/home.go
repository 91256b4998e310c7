package agent

import (
	"net/netip"
	"time"
)

// A Home gives a node and its peers the addresses that the user's files name.
//
// Programs see only these addresses, but no packet on the engine's network has one. The agent replaces each by its
// stand-in when a packet leaves the node, and restores it when a packet arrives. So neither a route nor a NAT rule of the
// engine's machine can take a packet to the machine that really has the address.
type Home struct {
	// Own are the addresses of this node.
	Own []string `json:"own,omitempty"`
	// Aliases has the addresses of all nodes, except those that several nodes share.
	Aliases []Alias `json:"aliases,omitempty"`
	Relays  []Relay `json:"relays,omitempty"`
	// Hosts has the names of all nodes.
	Hosts []Host `json:"hosts,omitempty"`
}

// An Alias is an address from the user's files.
type Alias struct {
	Address string `json:"address"`
	// StandIn is an unused address of the engine's network, and Node is the container's address there.
	StandIn string `json:"stand_in"`
	Node    string `json:"node"`
}

// A Relay accepts TCP connections at one address, and continues them to another.
type Relay struct {
	Listen string `json:"listen"`
	Dial   string `json:"dial"`
}

// NameServer is the address at which the agent of a node with a Home answers for the names of the nodes, and says that no
// other name exists. It takes the place of the user's name servers, and of the engine's, which knows the names of dead nodes too.
const NameServer = "127.0.0.53"

// A Host has the names of a node. The first one is the answer for its address.
type Host struct {
	Node    string     `json:"node"`
	Address netip.Addr `json:"address"`
	Names   []string   `json:"names"`
	// Delay is how long a lookup of these names takes while they are hidden.
	Delay time.Duration `json:"delay,omitempty"`
}
