package clients

import (
	"context"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// Config says how faultline checks the settings of a system's servers, reads them, and takes them from an operator's files.
type Config struct {
	// Check returns an error for an invalid combination of options. Check is nil if all
	// combinations are valid.
	Check func(options.Values) error
	// Settings returns what one node is known to run with: the options with options.Option.Describes or Inherits, other
	// settings on which Guide.Risks, Guide.Safeguards or Promises.Consistency depend, and those that the constants below
	// name. It leaves out what it cannot know, and returns "" for a setting that has no effect. If the node has refused a
	// question, Settings returns the other values together with the error. It is called once all nodes respond.
	Settings func(context.Context, Target) (options.Values, error)
	// Layout asks running servers how they are connected, and returns the options that say so. It also returns the
	// nodes with only those ports that they use, and marks the backends. It is nil if the default options fit.
	Layout func(ctx context.Context, nodes []Target) (options.Values, []cluster.Node, error)

	// Deploy returns the system whose servers have no other settings than those in the operator's files.
	Deploy func(conffile.Request) (System, error)
	// Amend does at a running node what Deployment.Steps says before the node's files change.
	Amend func(context.Context, Target, conffile.Edit) error
	// Recognize returns the system with all that a built-in one knows, if its Compose services run that server.
	Recognize func(System) System
	// Deployment is set in the results of Deploy and Recognize.
	Deployment *conffile.Deployment
}

// These names in the answer of Config.Settings mean the same for all systems.
const (
	// LogSetting has the value LogHidden if the node's log lacks the lines of Logs.Paths.
	LogSetting = "log"
	LogHidden  = "hidden"
	// GrantedLease is the duration that the node grants for a session, or for its shortest lease. The workload is then
	// created with this option.
	GrantedLease = "granted-lease"
	// Voters is the number of servers of which a majority must agree to a write. It has the value UnknownQuorum if
	// another rule may apply, such as one with groups or weights.
	Voters        = "voters"
	UnknownQuorum = "unknown"
	// Votes has the value "no" if the node is no voter, such as an observer or a learner.
	Votes = "votes"
	// EvictedKeys is the number of keys that the node has removed to free memory since it started. A run keeps asking
	// for it if an eviction could explain a loss.
	EvictedKeys = "evicted-keys"
)
