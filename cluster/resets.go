package cluster

import (
	"context"
	"errors"
)

// ErrNoAborts means that a Resetter can only refuse packets. CutAndReset still works, but an open connection is
// reset only at the side that sends on it, and only when it does.
var ErrNoAborts = errors.New("the kernel cannot abort connections, so each ends only when a node sends on it")

// Resetter is a Network that can reset connections. A node notices a reset at once, while it
// notices dropped packets only after a timeout.
type Resetter interface {
	// Resets returns an error if this machine cannot reset connections, or ErrNoAborts if it can only in part.
	Resets(ctx context.Context) error
	// CutAndReset is like Network.Cut for links between nodes. It also resets the TCP connections
	// over the links, and refuses new ones.
	CutAndReset(ctx context.Context, id string, links []Link) error
}

// A MessageTrap selects one of the first messages on a new connection between two nodes.
// In a container, a message is a TCP segment with data.
type MessageTrap struct {
	// Count selects the n-th message of a connection. Both directions count.
	Count int `json:"count"`
	// Half lets only the first half of that message arrive.
	Half bool `json:"half,omitempty"`
	// Port limits the trap to the connections to this port; 0 means any.
	Port int `json:"port,omitempty"`
}

// MessageTraps is a Network that can cut a node off from all others right after a certain message.
type MessageTraps interface {
	// TrapMessage sets a trap at a node. Network.Mend removes the trap, and the cut if it has sprung.
	TrapMessage(ctx context.Context, id, node string, t MessageTrap) error
	// Trapped describes the message at which the trap has sprung, or returns "".
	Trapped(ctx context.Context, id, node string) (string, error)
}
