package clients

import (
	"context"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// Startup has what the nodes need, besides System.Process or System.Pod, to start and to form a cluster.
type Startup struct {
	// Nodes returns the minimum and maximum number of nodes that the options allow.
	Nodes func(options.Values) (least, most int)

	// Program is the executable that must be installed to run nodes as local processes. It is "" if
	// the faultline binary is enough.
	Program string
	// Framed is true if nodes send each other one-way messages with a length prefix. The local
	// environment can then lose, duplicate and reorder these messages.
	Framed bool
	// CatchUpPort names the port over which a node gets the data that it lacks, if nodes also talk over others.
	CatchUpPort string

	// Images are the images that faultline itself builds for the containers of System.Pod.
	Images []Image
	// Composed is true if a node runs programs of several systems, for example a cache and a
	// database. Then users cannot replace the node's image.
	Composed bool
	// Login returns the credentials for the nodes of System.Pod, if these need some.
	Login func(options.Values) Access
	// Compose, if set, takes the place of System.Pod and System.Process.
	Compose *Compose
	// Roles are those of running nodes that are not all alike, such as servers and sentinels.
	Roles []Service

	// Joins is set if the other nodes are started with arguments that the first one lacks. InOrder is set if they
	// are known to need a running first node.
	Joins, InOrder bool
	// Init joins the nodes into a cluster. It is called once, after all nodes were started.
	Init func(context.Context, cluster.Cluster, options.Values) error
	// Formed returns nil if the nodes form one cluster. If faultline has started them, the cluster must
	// also have no other members. If the answers show anything else, the error wraps ErrApart. Formed is
	// called repeatedly before the first operation, but not for a single node or in the simulator.
	Formed func(ctx context.Context, nodes []Target) error
}
