package clients

import (
	"errors"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/cluster"
)

// Compose says that Compose files describe the nodes of a system. See docs/reference/system-files.md#compose-files.
type Compose struct {
	// Files are the paths of the Compose files. Later ones override earlier ones.
	Files    []string
	Profiles []string
	// Clients are the services to which clients connect. If it is empty, they are the services that
	// list the system's first port.
	Clients []string
	// Jobs are services that only initialize the system, and Omit those that are not started.
	Jobs, Omit []string
	// Data names the data folders of services, if their volumes do not tell: service → paths.
	Data map[string][]string

	// PasswordEnv is the variable with the clients' password, if this process lacks it. Environment.Compose then looks
	// for it in the project, and passes its value to SetPassword. If only SetPassword is set, that gets the password
	// in the settings of a Redis server.
	PasswordEnv string
	SetPassword func(string)

	// Environment.Compose sets the next four fields. Variables has the values that the files take from the environment
	// and from files of variables, some of which are secret. Inputs are the files and folders that a run copies or builds.
	Services  []Service
	Variables map[string]string
	Inputs    []string
	// Differences lists all that a run ignores or changes.
	Differences conffile.Differences
	// Amend returns what gives a service the lines of the option config, or why nothing does. It may be nil.
	Amend func(s Service, config string) (Amendment, error)
}

// Of returns the service of a node, or the zero value.
func (c *Compose) Of(node string) Service {
	if i := slices.IndexFunc(c.Services, func(s Service) bool { return slices.Contains(s.Nodes, node) }); i >= 0 {
		return c.Services[i]
	}
	return Service{}
}

// An Amendment has further arguments and variables for a service.
type Amendment struct {
	Args []string
	Env  map[string]string
}

// ErrUnchanged means that a line of the option config does not reach the server of a Compose file's service, or may not.
var ErrUnchanged = errors.New("faultline cannot change the settings of these services")

// Service is a role in a system: the replicas of one service of a Compose file.
type Service struct {
	Name  string
	Nodes []string
	// Backend is true if clients do not connect to these nodes.
	Backend bool
	// Data is true if the nodes have a data folder, which disk faults can reach.
	Data bool
	// Erasable is true if they can start with a new data folder, since no job prepares it.
	Erasable bool
	// Image, Command, Env and Ports are those in the Compose file. Command includes the entry point.
	Image   string
	Command []string
	Env     map[string]string
	Ports   []int
	// Tmpfs lists the folders whose files a restart removes.
	Tmpfs []string
	// Files has the texts of the mounted files with settings, by their paths in the container.
	Files map[string]string
	// Hosts has the names and the fixed addresses of each node, its host name first.
	Hosts map[string][]string
	// Source is the Compose file that defines the service, and At the line where it does.
	Source conffile.File
	At     conffile.Line
	// Port is the number that System.PortOf has in this service, if that is not the usual one. Otherwise it is 0.
	Port int
}

// PortOf returns the port at which faultline connects to a service. A further port belongs to the services without clients.
func (s System) PortOf(service Service) cluster.Port {
	if service.Backend {
		return s.Ports[len(s.Ports)-1]
	}
	return s.Ports[0]
}

// Services returns the roles of the nodes, or nil if all nodes are alike.
func (s System) Services() []Service {
	switch {
	case s.Startup.Compose != nil:
		return s.Startup.Compose.Services
	case s.Config.Deployment == nil || s.Config.Deployment.Backends == nil:
		return s.Startup.Roles
	}
	servers := Service{Name: "server", Data: true}
	for i := range s.Config.Deployment.Nodes {
		if name := fmt.Sprint("n", i+1); !slices.Contains(s.Config.Deployment.Backends, name) {
			servers.Nodes = append(servers.Nodes, name)
		}
	}
	return []Service{servers, {Name: "sentinel", Nodes: s.Config.Deployment.Backends, Backend: true, Data: true}}
}
