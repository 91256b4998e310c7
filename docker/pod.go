package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	tc "github.com/testcontainers/testcontainers-go"
	tcnet "github.com/testcontainers/testcontainers-go/network"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/pods"
	"github.com/faultline-dev/faultline/pods/agent"
	"github.com/faultline-dev/faultline/pods/disk"
	"github.com/faultline-dev/faultline/pods/links"
)

// pod is a node with the IDs of its containers.
type pod struct {
	*pods.Node
	agent string // ID of the agent's container

	mu    sync.Mutex
	names []string // names of the system's containers, the main one first
	past  []past   // replaced containers, which are kept for their logs

	ids    sync.Mutex // guards system
	system map[string]string
}

// id returns the ID of the system's container with the given name, or "" if this container does not
// exist yet.
func (p *pod) id(name string) string {
	p.ids.Lock()
	defer p.ids.Unlock()
	return p.system[name]
}

func (p *pod) setID(name, id string) {
	p.ids.Lock()
	defer p.ids.Unlock()
	p.system[name] = id
}

func newNetwork(ctx context.Context, labels map[string]string) (*tc.DockerNetwork, error) {
	n, err := tcnet.New(ctx, tcnet.WithLabels(labels))
	if err != nil {
		if strings.Contains(err.Error(), "address pool") {
			err = fmt.Errorf("%w; Docker has no addresses left for another network: remove unused networks with `docker network prune`", err)
		}
		return nil, fmt.Errorf("docker: cannot create a network: %w", err)
	}
	return n, nil
}

// name returns the name of one of the run's containers or volumes, for example
// "faultline-RUN-n1-db".
func (c *Cluster) name(parts ...string) string {
	return "faultline-" + c.cfg.RunID + "-" + strings.Join(parts, "-")
}

// startJanitor starts the janitor, a container that removes everything if this process dies. The
// janitor notices this because its standard input ends.
func (c *Cluster) startJanitor(ctx context.Context, image string) error {
	ctr, err := tc.Run(ctx, image,
		tc.WithName(c.name("janitor")),
		tc.WithLabels(c.owner.labels(c.cfg.RunID, roleJanitor, "")),
		tc.WithEnv(map[string]string{"DOCKER_HOST": "unix:///var/run/docker.sock"}),
		tc.WithCmd("janitor", "--run", c.cfg.RunID),
		tc.WithConfigModifier(openStdin(true)),
		tc.WithHostConfigModifier(func(h *container.HostConfig) {
			h.AutoRemove = true
			h.NetworkMode = "none"
			h.CapDrop = []string{"ALL"}
			h.Mounts = []mount.Mount{{Type: mount.TypeBind, Source: socket(c.engine), Target: "/var/run/docker.sock"}}
		}))
	if err != nil {
		return fmt.Errorf("docker: cannot start the cleanup container: %w", err)
	}
	j, err := attach(ctx, c.engine, ctr.GetContainerID(), false)
	if err == nil {
		_, err = j.Write([]byte(hello + "\n"))
	}
	if err != nil {
		return fmt.Errorf("docker: cannot attach to the cleanup container: %w", err)
	}
	c.janitor = j
	return nil
}

// socket returns the path of the engine's socket on the machine on which the engine runs.
func socket(c *client.Client) string {
	if s := os.Getenv("TESTCONTAINERS_DOCKER_SOCKET_OVERRIDE"); s != "" {
		return s
	}
	if path, ok := strings.CutPrefix(c.DaemonHost(), "unix://"); ok && runtime.GOOS == "linux" {
		return path
	}
	return "/var/run/docker.sock" // on other systems, the engine runs in a virtual machine
}

func openStdin(once bool) func(*container.Config) {
	return func(cfg *container.Config) { cfg.OpenStdin, cfg.AttachStdin, cfg.StdinOnce = true, true, once }
}

// newPod starts a node's agent, whose container has the node's name, address and ports.
func (c *Cluster) newPod(ctx context.Context, image, node string) (*pod, error) {
	p := &pod{Node: pods.NewNode(node), system: map[string]string{}}
	probePort := fmt.Sprintf("%d/udp", agent.Port)
	publish := []string{probePort}
	for _, q := range c.cfg.Ports {
		if !q.Peer {
			publish = append(publish, fmt.Sprintf("%d/tcp", q.Number))
		}
	}
	ctr, err := tc.Run(ctx, image,
		tc.WithName(c.name(node)),
		tc.WithLabels(c.owner.labels(c.cfg.RunID, roleAgent, node)),
		tc.WithCmd("agent"),
		tc.WithExposedPorts(publish...),
		tcnet.WithNetwork([]string{node}, c.network),
		tc.WithConfigModifier(func(cfg *container.Config) {
			cfg.Hostname = node
			openStdin(true)(cfg)
		}),
		tc.WithHostConfigModifier(func(h *container.HostConfig) {
			h.CapDrop, h.CapAdd = []string{"ALL"}, []string{"NET_ADMIN", "NET_RAW"} // NET_RAW is needed to duplicate packets
			h.PortBindings = onLoopback(publish)
			h.LogConfig = jsonLogs()
			limitOwn(h)
			if c.cfg.Disks {
				h.Mounts = []mount.Mount{c.supervisor(node, false)}
			}
		}))
	if err != nil {
		return p, fmt.Errorf("docker: cannot start the agent of %s: %w", node, withLog(ctx, c.engine, ctr, err))
	}
	p.agent = ctr.GetContainerID()
	if c.cfg.Disks {
		if err := c.fillSupervisor(ctx, p.agent); err != nil {
			return p, err
		}
	}
	conn, err := attach(ctx, c.engine, p.agent, true)
	if err != nil {
		return p, fmt.Errorf("docker: cannot attach to the agent of %s: %w", node, err)
	}
	p.Wire = links.NewWire(node, conn)
	return p, c.address(ctx, p, probePort)
}

// address stores the addresses at which the other nodes and this process reach the pod.
func (c *Cluster) address(ctx context.Context, p *pod, probePort string) error {
	in, err := c.engine.ContainerInspect(ctx, p.agent, client.ContainerInspectOptions{})
	if err != nil {
		return fmt.Errorf("docker: cannot inspect the agent of %s: %w", p.Name, err)
	}
	settings := in.Container.NetworkSettings
	end := settings.Networks[c.network.Name]
	if end == nil {
		return fmt.Errorf("docker: the agent of %s has no network address; its log ends with:\n%s",
			p.Name, logTail(ctx, c.engine, p.agent))
	}
	p.Addr = end.IPAddress.String()
	published := func(port string) (string, error) {
		for _, b := range settings.Ports[network.MustParsePort(port)] {
			return net.JoinHostPort("127.0.0.1", b.HostPort), nil
		}
		return "", fmt.Errorf("docker: port %s of %s was not published", port, p.Name)
	}
	for _, q := range c.cfg.Ports {
		if q.Peer {
			continue
		}
		if p.Ports[q.Name], err = published(fmt.Sprintf("%d/tcp", q.Number)); err != nil {
			return err
		}
	}
	probe, err := published(probePort)
	if err != nil {
		return err
	}
	to, err := net.ResolveUDPAddr("udp4", probe)
	if err != nil {
		return err
	}
	if p.UDP, err = net.DialUDP("udp4", nil, to); err == nil {
		_, err = p.UDP.Write(agent.Datagram{}.Encode(0)) // lets the agent learn our address
	}
	return err
}

func onLoopback(ports []string) network.PortMap {
	m := network.PortMap{}
	for _, p := range ports {
		m[network.MustParsePort(p)] = []network.PortBinding{{HostIP: netip.MustParseAddr("127.0.0.1"), HostPort: "0"}}
	}
	return m
}

// jsonLogs makes the engine store logs as JSON files. With the default log driver of some engines,
// logs cannot be read back.
func jsonLogs() container.LogConfig {
	return container.LogConfig{Type: "json-file", Config: map[string]string{"max-size": "1g", "max-file": "1"}}
}

// processesMost limits the processes in each container of a system.
const processesMost = 4096

func limit(h *container.HostConfig) {
	processes := int64(processesMost)
	h.Memory, h.PidsLimit = pods.SystemMemory, &processes
	h.Ulimits = []*container.Ulimit{{Name: "core"}} // a core dump of the supervisor would contain its key
}

// limitOwn limits the memory of a container that runs faultline's own program, since this program
// processes untrusted data from the system under test.
func limitOwn(h *container.HostConfig) { h.Memory = pods.OwnMemory }

// startSystem starts the system's containers on a node. The data of each container is in a volume,
// so the data remains if the container is killed.
func (c *Cluster) startSystem(ctx context.Context, p *pod, spec cluster.Pod) error {
	for _, s := range spec.Containers {
		if err := c.startContainer(ctx, p, s, c.name(p.Name, s.Name)); err != nil {
			return err
		}
		p.Add(&system{c: c, p: p, name: s.Name}, s, s.Data != "" && c.cfg.Disks)
		p.mu.Lock()
		p.names = append(p.names, s.Name)
		p.mu.Unlock()
	}
	return nil
}

// startContainer starts one of the system's containers. If the container has data, the data is
// stored in a volume with the given name.
func (c *Cluster) startContainer(ctx context.Context, p *pod, s cluster.Container, volume string) error {
	labels := c.owner.labels(c.cfg.RunID, roleNode, p.Name)
	var (
		mounts []mount.Mount
		data   = mount.Mount{Type: mount.TypeVolume, Source: volume, Target: s.Data}
		failed = s.Data != "" && c.cfg.Disks // true if disk faults are possible
	)
	if failed {
		if err := c.underDisk(ctx, p, &s); err != nil {
			return err
		}
		data.Target, data.VolumeOptions = disk.Folder, &mount.VolumeOptions{NoCopy: true} // the engine must not copy files of the image into the volume
		mounts = append(mounts, c.supervisor(p.Name, true))
	}
	if s.Data != "" {
		if _, err := c.engine.VolumeCreate(ctx, client.VolumeCreateOptions{Name: volume, Labels: labels}); err != nil {
			return fmt.Errorf("docker: cannot create a volume for %s: %w", p.Name, err)
		}
		mounts = append(mounts, data)
	}
	ctr, err := tc.Run(ctx, s.Image,
		tc.WithName(c.name(p.Name, s.Name)),
		tc.WithLabels(labels),
		tc.WithEnv(s.Env),
		tc.WithEntrypoint(s.Entrypoint...),
		tc.WithCmd(s.Args...),
		tc.WithConfigModifier(func(cfg *container.Config) {
			// Disable the image's health check, which would run with the rights of the supervisor.
			cfg.Healthcheck = &container.HealthConfig{Test: []string{"NONE"}}
			if s.Files != "" {
				cfg.WorkingDir = pods.FilesDir
			}
		}),
		tc.WithHostConfigModifier(func(h *container.HostConfig) {
			h.NetworkMode = container.NetworkMode("container:" + p.agent)
			h.Mounts = mounts
			h.LogConfig = jsonLogs()
			h.CapDrop = []string{"NET_RAW"} // with NET_RAW, the system could read packets that a partition drops
			limit(h)
			if failed {
				letMount(h)
			}
		}),
		tc.WithAdditionalLifecycleHooks(tc.ContainerLifecycleHooks{PreStarts: []tc.ContainerHook{
			func(ctx context.Context, ctr tc.Container) error {
				return errors.Join(c.copyConfigs(ctx, ctr.GetContainerID(), s.Configs), c.copyFiles(ctx, ctr.GetContainerID(), s.Files))
			},
			func(ctx context.Context, ctr tc.Container) error { return c.checkMounts(ctx, ctr.GetContainerID()) },
		}}))
	if err != nil {
		return fmt.Errorf("docker: cannot start %s of %s: %w", s.Name, p.Name, withLog(ctx, c.engine, ctr, err))
	}
	p.setID(s.Name, ctr.GetContainerID())
	return nil
}

// withLog adds the last lines of a container's log to err.
func withLog(ctx context.Context, e *client.Client, ctr *tc.DockerContainer, err error) error {
	if ctr == nil || ctr.GetContainerID() == "" {
		return err
	}
	if t := logTail(ctx, e, ctr.GetContainerID()); t != "" {
		return fmt.Errorf("%w; its log ends with:\n%s", err, t)
	}
	return err
}

const (
	tailLines   = 15
	tailTimeout = 5 * time.Second
)

// logTail returns the end of a container's log, indented. If the log cannot be read, it returns the
// reason.
func logTail(ctx context.Context, e *client.Client, id string) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), tailTimeout)
	defer cancel()
	r, err := e.ContainerLogs(ctx, id, client.ContainerLogsOptions{
		ShowStdout: true, ShowStderr: true, Tail: strconv.Itoa(tailLines),
	})
	if err != nil {
		return "  (no log: " + err.Error() + ")"
	}
	var b bytes.Buffer
	_, err = stdcopy.StdCopy(&b, &b, r)
	err = errors.Join(err, r.Close())
	text := strings.TrimRight(b.String(), "\n")
	switch {
	case err != nil:
		return "  (no log: " + err.Error() + ")"
	case text == "":
		return "  (nothing)"
	}
	return "  " + strings.ReplaceAll(text, "\n", "\n  ")
}

// Tail returns the end of the logs of a node's system, for error messages.
func (c *Cluster) Tail(ctx context.Context, node string) string {
	p, err := c.pod(node)
	if err != nil {
		return "  (" + err.Error() + ")"
	}
	return c.tail(ctx, p)
}

// tail returns the end of the logs of a node's system.
func (c *Cluster) tail(ctx context.Context, p *pod) string {
	var out []string
	for _, name := range p.names {
		out = append(out, logTail(ctx, c.engine, p.id(name)))
	}
	return strings.Join(out, "\n")
}

// Logs opens the logs of a node's containers, from the time that was set with Since, or else from
// the beginning.
func (c *Cluster) Logs(ctx context.Context, node string) (map[string]io.ReadCloser, error) {
	p, err := c.pod(node)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	from := map[string]string{roleAgent: p.agent}
	for _, name := range p.names {
		from[name] = p.id(name)
	}
	for _, old := range p.past {
		from[old.name] = old.id
	}
	p.mu.Unlock()
	c.mu.Lock()
	since := ""
	if !c.since.IsZero() {
		since = c.since.Format(time.RFC3339Nano)
	}
	c.mu.Unlock()
	out := map[string]io.ReadCloser{}
	for name, id := range from {
		r, err := c.engine.ContainerLogs(ctx, id, client.ContainerLogsOptions{
			ShowStdout: name != roleAgent, ShowStderr: true, Timestamps: true, Since: since,
		})
		if err != nil {
			for _, open := range out {
				_ = open.Close()
			}
			return nil, fmt.Errorf("docker: cannot read the logs of %s: %w", node, err)
		}
		out[name+".log"] = demultiplex(r)
	}
	return out, nil
}

// plain is a log stream without the engine's headers.
type plain struct {
	*io.PipeReader
	raw io.Closer
}

func (p plain) Close() error { return errors.Join(p.raw.Close(), p.PipeReader.Close()) }

func demultiplex(r io.ReadCloser) io.ReadCloser {
	pr, pw := io.Pipe()
	go func() { // ends at the end of the log, or when the reader is closed
		_, err := stdcopy.StdCopy(pw, pw, r)
		pw.CloseWithError(err)
	}()
	return plain{pr, r}
}
