package cluster

import (
	"context"
	"math/rand/v2"
	"time"
)

// Task is a maintenance task of a system, such as a compaction. The fault "admin" repeats it while
// clients work.
type Task struct {
	Name, Doc string
	Scope     Scope
	// Executes is set if the task needs a cluster that is an Executor.
	Executes bool
	// Every is the mean pause between two attempts; 1 s by default.
	Every time.Duration
	// Check returns an error if the task is impossible with these options of the system and this
	// number of nodes. It may be nil.
	Check func(options map[string]string, nodes int) error
	// Run performs the task once. It returns nil only if it has measured that the task did its
	// work, and returns the measurements. A history.Definite error means that nothing happened.
	// Attempts at different nodes may run concurrently.
	Run func(context.Context, Attempt) (measured map[string]any, err error)
	// Finish completes the work that failed attempts have left half done. It is called when the fault ends,
	// and again until it returns nil. It gets no Rand and no Announce. It may be nil. If it is set,
	// no two calls of Run and Finish overlap.
	Finish func(context.Context, Attempt) error
}

// Scope says to which nodes a task is sent.
type Scope string

// The scopes of tasks.
const (
	// OwnNode tasks affect only the node that performs them. Users choose these nodes.
	OwnNode Scope = ""
	// ThroughAny tasks affect all nodes, and any node accepts them.
	ThroughAny Scope = "any"
	// ThroughLeader tasks affect all nodes, and only the leader accepts them.
	ThroughLeader Scope = "leader"
)

// Attempt is one attempt to perform a Task at a node.
type Attempt struct {
	Node    Node
	Cluster Cluster
	Options map[string]string // options of the system
	Rand    *rand.Rand
	// Previous contains the measurements of a recent successful attempt, or nil.
	Previous map[string]any
	// Announce records in the history that the request is about to be sent, with its arguments,
	// which may be nil. So the history shows them even if the outcome is unknown.
	Announce func(arguments map[string]any)
}
