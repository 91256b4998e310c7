package cluster

import (
	"context"
	"time"
)

// Placement describes the pod in which a node runs. Its fields are empty while there is no pod.
type Placement struct {
	// ID changes when the pod is replaced.
	ID      string `json:"uid,omitempty"`
	Machine string `json:"machine,omitempty"`
	Address string `json:"address,omitempty"`
	// Running is true if all containers run, and the pod is not being deleted.
	Running bool `json:"-"`
	// Restarts counts the restarts of the pod's containers, including those caused by failed
	// liveness probes.
	Restarts int `json:"restarts"`
	// Delay is how long the containers took to start again after the last kill or deletion, or 0 if
	// that is not known.
	Delay time.Duration `json:"-"`
}

// Orchestrator is a cluster in which Kubernetes, not faultline, restarts nodes and replaces their
// pods. That can take minutes.
type Orchestrator interface {
	// Placement returns the latest known placement of a node.
	Placement(node string) Placement
	// DeletePod begins to delete a node's pod. Its processes are killed after the grace period; 0
	// means the pod's own period.
	DeletePod(ctx context.Context, node string, grace time.Duration) error
	// Evict is like DeletePod, but returns false if a disruption budget forbids the deletion.
	Evict(ctx context.Context, node string) (bool, error)
	// Cordon prevents the cluster's pods from being scheduled on a machine until Uncordon is called
	// with the same id.
	Cordon(ctx context.Context, id, machine string) error
	Uncordon(ctx context.Context, id string) error
}

// Locator is a cluster whose nodes have other names and addresses besides Node.Host.
type Locator interface {
	// Locate returns the name of the node that has this host name or address now, or "". An address may have a port.
	Locate(host string) string
}
