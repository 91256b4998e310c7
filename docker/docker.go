// Package docker runs clusters of unmodified systems in containers and injects faults from outside
// of these containers.
//
// Each node is a pod (see package pods). The agent's container keeps the node's address and ports
// when the system's containers are killed and restarted.
// A janitor container removes everything if the harness dies.
//
// The package needs a container engine that speaks Docker's API. It uses no privileged
// containers and changes nothing on the host.
//
// Faultline uses testcontainers-go with a provider of its own. So it starts no Ryuk, and changes no setting of a
// program that uses that library too. The agent cuts links with nf_tables, and degrades them with netem or else in user
// space. The engine's freezer pauses a node, or SIGSTOP if the node has disk faults.
package docker

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/storeimage"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/compose"
	"github.com/faultline-dev/faultline/docker/containers"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/docker/pods"
	"github.com/faultline-dev/faultline/docker/tunnel"
	"github.com/faultline-dev/faultline/internal/base/secrets"
)

// Config describes the cluster to run.
type Config struct {
	// RunID identifies the run in the labels of everything that the cluster creates; "" means a
	// random one.
	RunID string
	// Owner is the ID of the process that owns the cluster; 0 means this process.
	Owner int
	// Nodes are the nodes' names, n1, n2, ...
	Nodes []string
	// Ports are the ports on which every node listens. All except Peer ports can be reached from
	// this machine.
	Ports []cluster.Port
	// Pod returns the containers of a node (clients.System.Pod).
	Pod func(cluster.Launch) (cluster.Pod, error)
	// Images are the images that faultline can build for the containers (clients.System.Startup.Images).
	Images []clients.Image
	// Options, Version, Bug and Seed are passed to Pod.
	Options map[string]string
	Version string
	Bug     string
	Seed    uint64
	// Image, if set, replaces the images that faultline builds for the system.
	Image string
	// Progress, if set, receives messages about slow steps.
	Progress func(text string)
	// Bare starts only the agents, without a system, to find out which faults the engine's kernel
	// supports. Pod may be nil then.
	Bare bool
	// Disks enables disk faults. This requires /dev/fuse, and gives containers with data the
	// capability SYS_ADMIN.
	Disks bool
	// Record makes the nodes record their file operations from their first start on. It implies Disks.
	Record bool
	// Cache is the folder in which images are built; "" means the user's cache folder.
	Cache string

	project  *compose.Project // if set, it takes the place of Pod
	composed clients.System   // the system of project
	// foreign is true if the user supplies the servers. Only those can have the Antithesis SDK.
	foreign bool
	// keepsLeftovers is set if the cluster must not remove what ended runs have left.
	keepsLeftovers bool
	login          clients.Access
	secrets        *secrets.Set // see clients.System.File.Secrets
}

const (
	roleNode    = "node"
	roleAgent   = "agent"
	roleJanitor = "janitor"

	// downTimeout is the time limit for the cleanup, which continues even if the caller's context
	// is canceled.
	downTimeout = 60 * time.Second
	// maxNodes is the maximum size of a cluster.
	maxNodes = 9
)

// Cluster is a cluster in containers.
type Cluster struct {
	cfg       Config
	owner     Owner
	hangLimit time.Duration        // see Watch
	line      atomic.Pointer[line] // connection to the engine, from Prepare until Down
	// tunnel leads to the nodes from Up until Down; it is nil if their ports are published.
	tunnel atomic.Pointer[tunnel.Tunnel]
	// direct has the result of DirectAddresses. Clients cannot wait for mu, which a build of an image may hold.
	direct atomic.Pointer[map[string]string]

	mu      sync.Mutex     // guards the fields that Up and Down change
	engine  *client.Client // same as line.engine
	self    string         // faultline's own image
	arch    string         // the engine's architecture
	specs   []cluster.Pod  // the nodes' containers; nil before prepare
	up      bool
	spurned int // number of networks that the cluster has created, but does not use
	nodes   []cluster.Node
	pods    map[string]*pod
	podman  bool          // whether the engine is Podman
	ahead   time.Duration // how far the engine's clock is ahead of ours
	janitor *containers.Attached
	clients int       // number of client programs that were started
	since   time.Time // Logs returns lines from this time on; zero means from the nodes' first start
	// stopChecks ends the health checks that run in the background. It is nil if there are none.
	stopChecks func()

	filling sync.Mutex              // guards filled
	filled  map[string]func() error // by the volume of a service: fills it, but only once

	*pods.Group
}

var _ pods.Cluster = (*Cluster)(nil)

// New returns a cluster that is not running yet, or an error if cfg is invalid. It does not connect
// to the container engine.
func New(cfg Config) (*Cluster, error) {
	cfg.Disks = cfg.Disks || cfg.Record
	if n := len(cfg.Nodes); n < 1 || n > maxNodes {
		return nil, fmt.Errorf("docker: the cluster has %d nodes; expected 1 to %d", n, maxNodes)
	}
	if cfg.Pod == nil && cfg.project == nil && !cfg.Bare {
		return nil, errors.New("docker: this system does not run in containers; use --on sim or --on local")
	}
	if cfg.Progress == nil {
		cfg.Progress = func(string) {}
	}
	if cfg.RunID == "" {
		b := make([]byte, 6)
		_, _ = rand.Read(b)
		cfg.RunID = hex.EncodeToString(b)
	}
	if cfg.Owner == 0 {
		cfg.Owner = os.Getpid()
	}
	c := &Cluster{cfg: cfg, owner: process(cfg.Owner), hangLimit: hangLimit, pods: map[string]*pod{}}
	c.Group = pods.NewGroup(pods.Config{Idle: c.askKernel})
	return c, nil
}

// askKernel starts a temporary agent and returns the kernel features that it reports.
func (c *Cluster) askKernel(ctx context.Context) (map[string]string, error) {
	bare, err := New(Config{Nodes: c.cfg.Nodes[:1], Bare: true, Cache: c.cfg.Cache})
	if err != nil {
		return nil, err
	}
	if err := bare.Up(ctx); err != nil {
		return nil, err
	}
	known, err := bare.Features(ctx)
	return known, errors.Join(err, bare.Down(ctx))
}

// Prepare connects to the engine, removes resources left behind by earlier runs, and builds missing
// images. Up calls Prepare if necessary.
func (c *Cluster) Prepare(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	watching, stop := context.WithCancel(ctx)
	defer stop()
	hung := make(chan error, 1)
	go func() { hung <- c.Watch(watching) }()
	err := c.prepare(ctx)
	stop()
	return cmp.Or(<-hung, err)
}

func (c *Cluster) prepare(ctx context.Context) (err error) {
	if c.specs != nil {
		return nil
	}
	specs, err := c.askForPods()
	if err != nil {
		return err
	}
	if c.engine == nil {
		l, err := openLine(ctx)
		if err != nil {
			return err
		}
		c.engine = l.engine
		c.line.Store(l)
	}
	v, err := c.engine.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return noEngine(err)
	}
	c.arch, c.podman = v.Arch, isPodman(v)
	if !c.cfg.Bare && !c.cfg.keepsLeftovers { // a bare cluster only examines the engine
		c.sweepDead(ctx)
	}
	if c.self, err = c.ensureImages(ctx, specs); err != nil {
		return err
	}
	if c.cfg.project != nil {
		if specs, err = c.servicePods(ctx); err != nil {
			return err
		}
	}
	c.specs = specs
	return nil
}

// sweepDead removes the containers, networks and volumes that dead runs left behind.
func (c *Cluster) sweepDead(ctx context.Context) {
	swept, err := Sweep(ctx, c.engine)
	if err != nil {
		c.cfg.Progress("cannot remove leftovers of ended runs: " + err.Error())
	} else if len(swept) > 0 {
		c.cfg.Progress(fmt.Sprintf("removed %d leftovers of ended runs from Docker", len(swept)))
	}
}

// RunID returns the ID of the run. Everything that this cluster creates in the engine has this ID
// as its label "faultline".
func (c *Cluster) RunID() string { return c.cfg.RunID }

// Login implements clients.LoggedIn.
func (c *Cluster) Login() clients.Access { return c.cfg.login }

// Since makes Logs skip lines before t, so that runs that share a cluster get only their own logs.
func (c *Cluster) Since(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.since = t
}

// Nodes returns the cluster's nodes. The slice is valid only after Up.
func (c *Cluster) Nodes() []cluster.Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes
}

// Up builds missing images, then creates and starts the nodes.
func (c *Cluster) Up(ctx context.Context) error { return c.upSome(ctx, len(c.cfg.Nodes)) }

// upSome creates all nodes, and starts the system on the first ones.
func (c *Cluster) upSome(ctx context.Context, started int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.up {
		return errors.New("docker: the cluster is already running")
	}
	c.filled = map[string]func() error{}
	err := c.cfg.secrets.Error(c.make(ctx, started))
	if err == nil {
		c.up = true
		return nil
	}
	c.nodes = nil
	if down := c.down(ctx); down != nil {
		err = errors.Join(err, down)
	}
	return err
}

func (c *Cluster) make(ctx context.Context, started int) error {
	if err := c.prepare(ctx); err != nil {
		return err
	}
	specs := c.specs
	err := pods.Parallel(2, func(i int) error {
		if i == 0 {
			return c.startJanitor(ctx)
		}
		return c.newNetwork(ctx)
	})
	if err != nil {
		return err
	}
	all, nodes := make([]*pod, len(specs)), make([]*pods.Node, len(specs))
	err = pods.Parallel(len(specs), func(i int) (err error) {
		all[i], err = c.newPod(ctx, c.cfg.Nodes[i], specs[i].Home)
		return err
	})
	for i, p := range all { // even after an error, so that down can close them
		c.pods[p.Name], nodes[i] = p, p.Node
	}
	if err != nil {
		return err
	}
	c.noteDirectAddresses()
	if err := c.Introduce(ctx, nodes); err != nil {
		return err
	}
	if err := c.settle(ctx, all); err != nil {
		return err
	}
	if c.cfg.project != nil {
		err = c.startServices(ctx)
	} else {
		err = pods.Parallel(started, func(i int) error { return c.startSystem(ctx, all[i], specs[i]) })
	}
	if err != nil {
		return err
	}
	c.nodes = nil
	for _, p := range nodes {
		c.nodes = append(c.nodes, p.Node)
	}
	return c.diedAtOnce(ctx, c.cfg.Nodes[:started])
}

// Same reports whether two prepared clusters have the same nodes, ports and containers, so that one
// can be used instead of the other.
func (c *Cluster) Same(as cluster.Cluster) bool {
	other, ok := as.(*Cluster)
	return ok && c.cfg.Disks == other.cfg.Disks && c.cfg.Record == other.cfg.Record &&
		slices.Equal(c.cfg.Nodes, other.cfg.Nodes) &&
		slices.Equal(c.cfg.Ports, other.cfg.Ports) && reflect.DeepEqual(c.specs, other.specs) &&
		reflect.DeepEqual(c.cfg.project, other.cfg.project)
}

// askForPods returns the containers of every node, as the system defines them. Those of a Compose
// file are empty until servicePods has their images.
func (c *Cluster) askForPods() ([]cluster.Pod, error) {
	if c.cfg.Bare || c.cfg.project != nil {
		return make([]cluster.Pod, len(c.cfg.Nodes)), nil
	}
	out, err := pods.Specs(c.cfg.Pod, c.cfg.Ports, cluster.Launch{
		Nodes: c.cfg.Nodes, Options: c.cfg.Options, Version: c.cfg.Version, Bug: c.cfg.Bug, Seed: c.cfg.Seed,
	})
	for _, p := range out {
		for i := range p.Containers {
			switch image := &p.Containers[i].Image; {
			case *image == "":
				*image = images.Self
			case c.cfg.Image != "" && images.Ours(*image):
				*image = cmp.Or(storeimage.Instead(*image, c.cfg.Image), *image)
			}
		}
	}
	if c.cfg.foreign {
		withAssertions(out)
	}
	return out, err
}

// runsBundledStore reports whether a container of a node runs faultline's own image.
func runsBundledStore(p cluster.Pod) bool {
	return slices.ContainsFunc(p.Containers, func(c cluster.Container) bool { return c.Image == images.Self })
}

// ensureImages builds any missing images and updates specs with their full tags. It returns the tag
// of faultline's own image.
func (c *Cluster) ensureImages(ctx context.Context, specs []cluster.Pod) (self string, err error) {
	b := images.Builder{Engine: c.engine, Images: c.cfg.Images, Cache: c.cfg.Cache, Progress: c.cfg.Progress}
	b.OnlyAgents = !slices.ContainsFunc(specs, runsBundledStore)
	if self, err = b.Ensure(ctx, images.Self); err != nil {
		return "", err
	}
	resolved := map[string]string{images.Self: self}
	for i := range specs {
		for j := range specs[i].Containers {
			ref := &specs[i].Containers[j].Image
			if _, ok := resolved[*ref]; !ok {
				if resolved[*ref], err = b.Ensure(ctx, *ref); err != nil {
					return "", err
				}
			}
			*ref = resolved[*ref]
			if err := c.tellCommand(ctx, specs[i].Containers[j]); err != nil {
				return "", err
			}
		}
	}
	return self, nil
}

// diedAtOnce returns an error if a node's processes have already ended, for example because of
// invalid options.
func (c *Cluster) diedAtOnce(ctx context.Context, nodes []string) error {
	for _, name := range nodes {
		s, err := c.State(ctx, name)
		if err != nil {
			return err
		}
		if s == cluster.Dead {
			return fmt.Errorf("docker: node %s %w; its log ends with:\n%s", name, cluster.ErrEnded, c.tail(ctx, c.pods[name]))
		}
	}
	return nil
}

// Down reverts all faults, then stops and removes everything. It continues for up to
// downTimeout if ctx is canceled.
func (c *Cluster) Down(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.down(ctx)
}

func (c *Cluster) down(ctx context.Context) error {
	late := !c.up // if Up failed, the engine may still be creating containers
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), downTimeout)
	defer cancel()
	c.up = false
	c.direct.Store(nil) // another cluster may get these addresses
	if c.stopChecks != nil {
		c.stopChecks()
	}
	for _, p := range c.pods {
		p.Close()
	}
	clear(c.pods)
	c.Forget()
	if t := c.tunnel.Swap(nil); t != nil {
		t.Close()
	}
	if c.engine == nil {
		return nil // nothing was created
	}
	err := c.line.Load().closeReason()
	if err == nil {
		err = sweepRun(ctx, c.engine, c.cfg.RunID, roleJanitor, late)
	}
	if err == nil {
		// The janitor is removed last: if this process is killed before that, the janitor removes
		// the rest.
		err = sweepRun(ctx, c.engine, c.cfg.RunID, "", false)
	}
	if c.janitor != nil {
		_ = c.janitor.Close() // if the janitor still runs, it removes what is left
		c.janitor = nil
	}
	err = errors.Join(err, c.engine.Close())
	c.engine, c.specs = nil, nil
	c.line.Store(nil)
	if err != nil {
		return fmt.Errorf("%w; `faultline doctor` lists leftovers", err)
	}
	return nil
}

// pod returns a running node.
func (c *Cluster) pod(node string) (*pod, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p, ok := c.pods[node]; ok {
		return p, nil
	}
	return nil, fmt.Errorf("docker: unknown node %q; the nodes are: %s", node, strings.Join(c.running(), ", "))
}

func (c *Cluster) running() []string {
	return slices.DeleteFunc(slices.Clone(c.cfg.Nodes), func(n string) bool { return c.pods[n] == nil })
}
