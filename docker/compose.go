package docker

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/compose"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/docker/pods"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/options"
)

// serviceContainer is the name of a service's container within its node.
const serviceContainer = "container"

// runs implements clients.Environment.Runs.
func runs(s clients.System) error {
	if s.Startup.Compose != nil {
		return nil
	}
	return pods.Runs(s)
}

// withRoles implements clients.Environment.Compose.
func withRoles(s clients.System, o options.Values) (clients.System, error) {
	project, err := compose.Load(context.Background(), *s.Startup.Compose, o, s.Ports[0].Number)
	if err != nil {
		return s, err
	}
	loaded := *s.Startup.Compose
	loaded.Services, loaded.Variables, loaded.Inputs = project.Roles(), project.Variables(), project.Inputs()
	loaded.Differences = project.Differences
	s.Startup.Compose, s.File.Secrets = &loaded, project.Secrets
	if project.Password != "" {
		loaded.SetPassword(project.Password)
		s.File.Secrets.Secret("password", project.Password)
	}
	if s.Config.Recognize != nil {
		s = s.Config.Recognize(s)
	}
	return s, nil
}

// projectOf reads the Compose files of a run with its final options. It returns nil if there are none.
func projectOf(ctx context.Context, s clients.Setup) (*compose.Project, error) {
	if s.System.Startup.Compose == nil {
		return nil, nil
	}
	project, err := compose.Load(ctx, *s.System.Startup.Compose, s.Options, s.System.Ports[0].Number)
	if err != nil {
		return nil, badinput.Mark(err)
	}
	if nodes := project.Nodes(); !slices.Equal(nodes, s.Nodes) {
		return nil, badinput.Errorf("%s now has the nodes %s, but the test is for %s; options that vary must not change the nodes",
			s.System.Startup.Compose.Files[0], strings.Join(nodes, ", "), strings.Join(s.Nodes, ", "))
	}
	return project, nil
}

// containerOf describes the container of a service. Its volumes are in the service itself.
func containerOf(s *compose.Service) cluster.Container {
	c := cluster.Container{Name: serviceContainer, Image: s.Image, Entrypoint: s.Entrypoint, Args: s.Command, Env: s.Env}
	if !s.Job {
		c.Data = mountPoint(s)
	}
	return c
}

// servicePods returns the containers of all nodes, and gets the images of the services and jobs.
func (c *Cluster) servicePods(ctx context.Context) (specs []cluster.Pod, err error) {
	b := images.Builder{Engine: c.engine, Images: c.cfg.Images, Cache: c.cfg.Cache, Progress: c.cfg.Progress}
	for _, s := range c.cfg.project.Services {
		if s.Build != nil {
			s.Image, err = b.BuildContext(ctx, images.Context(*s.Build))
		} else {
			s.Image, err = b.Ensure(ctx, s.Image)
		}
		if err != nil {
			return nil, c.cfg.secrets.Error(fmt.Errorf("service %s: %w", s.Name, err))
		}
		if err := c.amend(ctx, s); err != nil {
			return nil, err
		}
		for _, node := range s.Nodes {
			home := homeOf(c.cfg.composed, s, node)
			home.LookupTime = options.Values(c.cfg.Options).Duration(cluster.LookupOption)
			specs = append(specs, cluster.Pod{Containers: []cluster.Container{containerOf(s)}, Home: home})
		}
	}
	return specs, nil
}

// amend gives a service with clients the lines of the option config.
func (c *Cluster) amend(ctx context.Context, s *compose.Service) error {
	settings, lines := c.cfg.composed.Startup.Compose, c.cfg.Options[options.Config]
	if settings.Amend == nil || lines == "" || s.Job || s.Backend {
		return nil
	}
	amendment, err := settings.Amend(settings.Of(s.Nodes[0]), lines)
	if err != nil {
		return badinput.Errorf("%w: %s: %w", clients.ErrUnchanged, s.Name, err)
	}
	image, err := c.engine.ImageInspect(ctx, s.Image)
	if err != nil {
		return fmt.Errorf("docker: cannot inspect %s: %w", s.Image, err)
	}
	var command []string
	if image.Config != nil {
		command = image.Config.Cmd
	}
	s.Amend(amendment, command)
	return nil
}

// homeOf returns the home of a service's node. Clients need a relay to a port that is not the usual one, and to a fixed
// address, since the server may listen only there.
func homeOf(system clients.System, s *compose.Service, node string) *cluster.Home {
	home := s.Home(node)
	role := system.Startup.Compose.Of(node)
	if role.Port == 0 && home.Addresses == nil {
		return home
	}
	host, port := node, system.PortOf(role)
	if home.Addresses != nil {
		host = home.Addresses[0]
	}
	home.Listens = map[string]string{port.Name: net.JoinHostPort(host, strconv.Itoa(cmp.Or(role.Port, port.Number)))}
	return home
}

// identify gives a node the role of its service, and returns the names by which the containers of clients reach it.
func (c *Cluster) identify(p *pod) []string {
	s := c.cfg.project.Of(p.Name)
	if s == nil {
		return []string{p.Name}
	}
	p.Role, p.Backend = s.Role, s.Backend
	return p.Home.Names
}
