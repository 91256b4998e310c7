package clients

import (
	"context"
	"errors"

	"github.com/faultline-dev/faultline/internal/facts/conffile"
	"github.com/faultline-dev/faultline/internal/facts/evidence"
	"github.com/faultline-dev/faultline/options"
)

// ConfigFiles are the files of --config.
type ConfigFiles = conffile.Request

// A Deployment is what a system knows about servers that an operator has configured.
type Deployment = conffile.Deployment

// System.ServerSettings returns LogHidden for LogSetting if a node's log lacks the lines of System.Paths.
const (
	LogSetting = "log"
	LogHidden  = "hidden"
)

// ErrMisconfigured means that the answers of the servers prove that their settings are wrong, so waiting does not help.
var ErrMisconfigured = errors.New(evidence.Misconfigured)

// An Original is a built-in system as it applies to the services of a Compose file that run its server.
type Original struct {
	// System has what Protocol.Client has, and also what needs the server's own commands or logs. Its further Ports
	// are those of services behind the clients' nodes.
	System System
	// Timers are options of System with the values that the services have. The length of a lease can depend on them.
	Timers []options.Option
	// DataFolder returns the folder in which a node keeps its data, or "" if that is unknown.
	DataFolder func(context.Context, Target, Service) string
	// Amend returns the arguments that give a service the lines of the option config. It is nil if none can.
	Amend func(s Service, config string) []string
}
