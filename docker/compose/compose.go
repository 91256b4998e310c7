// Package compose reads Compose files with compose-go, and turns their services into nodes and
// jobs. It refuses what could reach beyond a run's own containers. It starts and writes nothing.
package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/options"
)

// maxNodes is the size of the largest cluster.
const maxNodes = 9

// Project is a system as its Compose files describe it.
type Project struct {
	// Services are sorted by name.
	Services []*Service
	// Notes has one line for each thing that a run ignores or changes. Warnings has those that can affect any result,
	// and DiskWarnings those that matter only for disk faults.
	Notes, Warnings, DiskWarnings []string
	// Differences has the same notes, with what they mean for the suite of a deployment.
	Differences conffile.Differences
	// Password is the one for Compose.SetPassword, or "".
	Password string
	// Secrets has the values that must not appear in results.
	Secrets *secrets.Set

	variables map[string]string // the values that came from outside the Compose files
}

// Service is a service that a run starts.
type Service struct {
	Name string
	// Role is the name by which faults select the service.
	Role string
	// Nodes has a name for each replica. It is nil for a job.
	Nodes []string
	// Job is true if the service runs once, to its end.
	Job bool
	// Beside is the service whose network a job shares, or "".
	Beside string
	// MayBeJob is true if nothing shows that the service is meant to keep running.
	MayBeJob bool
	// Backend is true if clients do not connect to the service.
	Backend bool

	Image string
	Build *Build // replaces Image if it is set
	// Entrypoint and Command replace those of the image if they are set.
	Entrypoint, Command []string
	Env                 map[string]string
	User, WorkingDir    string
	ShmSize             int64
	isAmended           bool

	Hostname string
	Aliases  []string
	Ports    []int // the TCP ports that the file lists
	// Addresses are the fixed ones. inExtraHosts is true if some service has one of them in its /etc/hosts.
	Addresses    []string
	inExtraHosts bool
	// containerNames has the name that Compose would give the container of each node.
	containerNames map[string]string

	Volumes []Volume
	Copies  []Copy
	Tmpfs   map[string]string // path → options

	// Needs has the services that must start first. The value is true if they must also be healthy.
	Needs  map[string]bool
	Health Health

	// source is the file that defines the service, and at the line where it does.
	source conffile.File
	at     conffile.Line
}

// Build describes how to build the image of a service.
type Build struct {
	Context, Target string
	// Dockerfile is an absolute path. Inline replaces it if it is set.
	Dockerfile, Inline string
	Args               map[string]*string
}

// Health is a health check. Zero fields leave the choice to the image.
type Health struct {
	Test                           []string // as in Docker's API
	Interval, Timeout, StartPeriod time.Duration
	Retries                        int
}

// Load reads a system's Compose files. values are the system's options, which override variables
// of the environment. port is the port to which clients connect, or 0 if no services are to be
// chosen for them.
func Load(ctx context.Context, c clients.Compose, values map[string]string, port int) (*Project, error) {
	src, err := read(ctx, c, values)
	if err != nil {
		return nil, err
	}
	p := &Project{Secrets: src.secrets, variables: src.variables}
	var refused []error
	for _, name := range src.ServiceNames() {
		s, err := src.service(src.Services[name], c)
		if err != nil {
			refused = append(refused, fmt.Errorf("%s: service %s: %w", src.position(name), name, err))
			continue
		}
		p.Services = append(p.Services, s)
	}
	src.hideAll(src.variables)
	for _, s := range p.Services {
		src.hide(s)
	}
	if refused != nil {
		return nil, p.Secrets.Error(errors.Join(refused...))
	}
	p.link(src)
	p.assignVolumes(&src.diskNotes)
	p.protectReadOnly(&src.notes)
	if err = cmp.Or(p.checkNodes(), p.checkAddresses()); err == nil && port != 0 {
		err = p.chooseClients(c.Clients, port)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", src.name, err)
	}
	p.Password = src.variable(c.PasswordEnv, p.clientServices())
	if first := p.clientServices(); c.PasswordEnv == "" && c.SetPassword != nil && len(first) > 0 {
		p.Password = p.Named(first[0]).redisPassword()
	}
	src.noteUnused(c.Clients)
	p.Warnings, p.DiskWarnings = src.notes.report(p, src.name), src.diskNotes.report(p, src.name)
	p.Notes = slices.Concat(p.Warnings, p.DiskWarnings, src.routineNotes.report(p, src.name))
	return p, nil
}

// AwaitsHealth reports whether some service starts only when s is healthy.
func (p *Project) AwaitsHealth(s *Service) bool {
	return slices.ContainsFunc(p.Services, func(other *Service) bool { return other.Needs[s.Name] })
}

// clientServices returns the names of the services to which clients connect.
func (p *Project) clientServices() (names []string) {
	for _, s := range p.Services {
		if !s.Job && !s.Backend {
			names = append(names, s.Name)
		}
	}
	return names
}

// Roles returns the services that keep running.
func (p *Project) Roles() (roles []clients.Service) {
	for _, s := range p.Services {
		if !s.Job {
			role := s.role()
			role.Erasable = role.Data && !p.hasPreparedData(s)
			roles = append(roles, role)
		}
	}
	return roles
}

func (s *Service) role() clients.Service {
	hosts := map[string][]string{}
	for _, node := range s.Nodes {
		hosts[node] = slices.Concat(s.Home(node).Names, s.Addresses)
	}
	return clients.Service{
		Name: s.Role, Nodes: s.Nodes, Backend: s.Backend, Data: s.DataVolumes() != nil, Image: s.Image,
		Command: slices.Concat(s.Entrypoint, s.Command), Env: s.Env, Ports: s.Ports, Tmpfs: slices.Sorted(maps.Keys(s.Tmpfs)),
		Files: s.mountedSettings(), Hosts: hosts, Source: s.source, At: s.at,
	}
}

// Variables returns the values that came from outside the Compose files, by their names.
func (p *Project) Variables() map[string]string { return p.variables }

// Inputs returns the files and folders of this machine that a run copies, or builds images from.
func (p *Project) Inputs() (paths []string) {
	for _, s := range p.Services {
		for _, v := range s.Volumes {
			paths = append(paths, v.Seed)
		}
		for _, c := range s.Copies {
			paths = append(paths, c.Path)
		}
		if s.Build != nil {
			paths = append(paths, s.Build.Context, s.Build.Dockerfile)
		}
	}
	return slices.DeleteFunc(paths, func(path string) bool { return path == "" })
}

// Nodes returns the names of all nodes.
func (p *Project) Nodes() (names []string) {
	for _, s := range p.Services {
		names = append(names, s.Nodes...)
	}
	return names
}

// Of returns the service of a node, or nil if there is no such node or no project.
func (p *Project) Of(node string) *Service {
	if p == nil {
		return nil
	}
	return p.find(func(s *Service) bool { return slices.Contains(s.Nodes, node) })
}

// Named returns the service with a name, or nil.
func (p *Project) Named(name string) *Service {
	return p.find(func(s *Service) bool { return s.Name == name })
}

func (p *Project) find(is func(*Service) bool) *Service {
	if i := slices.IndexFunc(p.Services, is); i >= 0 {
		return p.Services[i]
	}
	return nil
}

// link adds to each service what the others say about it.
func (p *Project) link(src *source) {
	for _, s := range p.Services {
		for _, link := range src.Services[s.Name].Links {
			name, alias, _ := strings.Cut(link, ":")
			if to := p.Named(name); to != nil && alias != "" {
				to.Aliases = append(to.Aliases, alias)
			}
		}
		p.linkExtraHosts(src, s)
		name, shares := strings.CutPrefix(src.Services[s.Name].NetworkMode, types.ServicePrefix)
		if host := p.Named(name); shares && host != nil && !host.Job {
			s.Beside = name
		}
		for name, healthy := range s.Needs {
			needed := p.Named(name)
			needed.MayBeJob = needed.MayBeJob && !healthy
		}
	}
}

func (p *Project) checkNodes() error {
	nodes := p.Nodes()
	switch {
	case len(nodes) == 0:
		return errors.New("no service keeps running; if the services have profiles, name them under compose.profiles or in COMPOSE_PROFILES")
	case len(nodes) > maxNodes:
		return fmt.Errorf("the services have %d containers (%.300s), but a cluster has at most %d nodes; "+
			"list those that the test does not need under compose.omit, and those that end under compose.jobs",
			len(nodes), strings.Join(nodes, ", "), maxNodes)
	}
	owners := map[string]*Service{}
	for _, s := range p.Services {
		for _, name := range append([]string{s.Role}, s.Nodes...) {
			if other := owners[name]; other != nil && other != s {
				return fmt.Errorf("the services %s and %s would both have a node named %s; rename one", other.Name, s.Name, name)
			}
			owners[name] = s
		}
	}
	return nil
}

// chooseClients marks the services to which clients do not connect.
func (p *Project) chooseClients(names []string, port int) error {
	var running, listing []string
	for _, s := range p.Services {
		if s.Job {
			continue
		}
		if running = append(running, s.Name); slices.Contains(s.Ports, port) {
			listing = append(listing, s.Name)
		}
	}
	switch {
	case names != nil:
	case len(running) == 1:
		names = running
	case listing == nil:
		return fmt.Errorf("no service lists the port %d; name those to which clients connect under client.services: %s",
			port, strings.Join(running, ", "))
	default:
		names = listing
	}
	for _, name := range names {
		if !slices.Contains(running, name) {
			return fmt.Errorf("client.services: %w", options.Unknown("service", name, running))
		}
	}
	for _, s := range p.Services {
		s.Backend = !slices.Contains(names, s.Name)
		s.MayBeJob = s.MayBeJob && s.Backend
	}
	return nil
}

// service converts a service, or returns why it cannot run in a test.
func (src *source) service(in types.ServiceConfig, c clients.Compose) (*Service, error) {
	s := &Service{
		Name: in.Name, Role: roleName(in.Name), Job: slices.Contains(c.Jobs, in.Name) || src.awaited(in.Name),
		Image: in.Image, Build: buildOf(in.Build), Entrypoint: in.Entrypoint, Command: in.Command,
		User: in.User, WorkingDir: in.WorkingDir, ShmSize: int64(in.ShmSize),
		Hostname: in.Hostname, Aliases: aliasesOf(in), Ports: portsOf(in),
		Needs: map[string]bool{}, Health: healthOf(in.HealthCheck),
	}
	s.source, s.at = src.definitionOf(in.Name)
	if reason := refusal(in, s.Job); reason != "" {
		return nil, errors.New(reason + "; change the service, or list it under compose.omit")
	}
	var err error
	if s.Addresses, err = addressesOf(in); err != nil {
		return nil, err
	}
	if in.Entrypoint != nil && strings.Join(in.Entrypoint, "") == "" { // the file removes the image's entry point
		if len(in.Command) == 0 {
			return nil, errors.New("it has an empty entrypoint and no command")
		}
		s.Entrypoint, s.Command = in.Command, nil
	}
	if !s.Job {
		s.Nodes = replicas(s.Role, in.GetScale())
		s.containerNames = src.containerNames(in, s.Nodes)
		s.MayBeJob = s.Ports == nil && s.Health.Test == nil
	}
	if s.Role != s.Name && !s.Job {
		src.notes.add(conffile.Assumed, "faults and reports call it "+s.Role+", since its name has another meaning there", s.Name)
	}
	for name, d := range in.DependsOn {
		if _, started := src.Services[name]; started {
			s.Needs[name] = d.Condition == types.ServiceConditionHealthy
		}
	}
	src.environment(s, in)
	if err := src.noteIgnored(in); err != nil {
		return nil, err
	}
	return s, src.mounts(s, in, c.Data[in.Name])
}

// awaited reports whether some service waits for the end of another.
func (src *source) awaited(name string) bool {
	for _, s := range src.Services {
		if s.DependsOn[name].Condition == types.ServiceConditionCompletedSuccessfully {
			return true
		}
	}
	return false
}

// ownContainers are the names of faultline's own containers.
const ownContainers = "client janitor tunnel"

// roleName returns the name by which faults choose a service. It differs from every other meaning of a variant.
func roleName(service string) string {
	if traits.IsChoice(service) || slices.Contains(strings.Fields(ownContainers), service) {
		return service + "-service"
	}
	return service
}

// replicas returns the names of a role's nodes. Of too many, it returns enough to show that.
func replicas(role string, count int) (nodes []string) {
	if count == 1 {
		return []string{role}
	}
	for i := range min(count, 100*maxNodes) {
		nodes = append(nodes, role+"-"+strconv.Itoa(i+1))
	}
	return nodes
}

// containerNames returns the names PROJECT-SERVICE-1 and so on, by which other containers can reach a service's nodes.
func (src *source) containerNames(in types.ServiceConfig, nodes []string) map[string]string {
	names := map[string]string{}
	for i, node := range nodes {
		names[node] = cmp.Or(in.ContainerName, fmt.Sprintf("%s-%s-%d", src.Name, in.Name, i+1))
	}
	return names
}

func aliasesOf(in types.ServiceConfig) []string {
	names := []string{in.Name, in.ContainerName, in.Hostname}
	for _, name := range slices.Sorted(maps.Keys(in.Networks)) {
		if n := in.Networks[name]; n != nil {
			names = append(names, n.Aliases...)
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

func portsOf(in types.ServiceConfig) (ports []int) {
	for _, p := range in.Ports {
		if p.Protocol != "udp" {
			ports = append(ports, int(p.Target))
		}
	}
	for _, text := range in.Expose {
		ports = append(ports, exposedPorts(text)...)
	}
	return ports
}

// exposedPorts returns the TCP ports in an entry of expose, such as 6379 or 7000-7005/tcp.
func exposedPorts(text string) (ports []int) {
	from, to, isRange := strings.Cut(strings.TrimSuffix(text, "/tcp"), "-")
	if !isRange {
		to = from
	}
	first, badFirst := strconv.ParseUint(from, 10, 16)
	last, badLast := strconv.ParseUint(to, 10, 16)
	if badFirst != nil || badLast != nil {
		return nil
	}
	for port := first; port <= last; port++ {
		ports = append(ports, int(port))
	}
	return ports
}

func healthOf(in *types.HealthCheckConfig) (h Health) {
	if in == nil {
		return h
	}
	if in.Disable {
		return Health{Test: []string{"NONE"}}
	}
	duration := func(d *types.Duration) time.Duration {
		if d == nil {
			return 0
		}
		return time.Duration(*d)
	}
	h = Health{
		Test: in.Test, Interval: duration(in.Interval), Timeout: duration(in.Timeout), StartPeriod: duration(in.StartPeriod),
	}
	if in.Retries != nil {
		h.Retries = int(min(*in.Retries, 1<<20))
	}
	return h
}
