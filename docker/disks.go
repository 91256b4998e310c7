package docker

import (
	"archive/tar"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/pods/agent"
	"github.com/faultline-dev/faultline/pods/disk"
)

var _ cluster.Disks = (*Cluster)(nil)

const (
	roleDisk = "disk"
	// selfPath is the path of faultline's binary in its own image.
	selfPath = "/faultline"
	// supervisorDir contains a copy of faultline's binary in containers whose disks can fail.
	supervisorDir = "/.faultline-supervisor"
	fuse          = "/dev/fuse"
	// diskTimeout is the time limit for an answer of a supervisor, and for the end of a container.
	diskTimeout = 30 * time.Second
	diskPause   = 10 * time.Millisecond
)

// disks controls the disks of a node's containers. Containers without a data folder are not
// included.
type disks struct {
	names  []string // names of the containers
	ids    []string // IDs of the faults, in order of arrival
	faults map[string]cluster.Disk
	past   cluster.Damage // damage to the disks of containers that were replaced
}

// list returns the faults in order of arrival.
func (d *disks) list() []cluster.Disk {
	var out []cluster.Disk
	for _, id := range d.ids {
		out = append(out, d.faults[id])
	}
	return out
}

// DiskFaults returns an error if the fault cannot be injected here.
func (c *Cluster) DiskFaults(f cluster.DiskFault) error {
	if !c.cfg.Disks && !c.cfg.Bare {
		return errors.New("docker: disk faults must be requested before the cluster starts: use --nemesis disk")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.engine != nil && fuseReason(c.engine.DaemonHost()) != "" {
		return fmt.Errorf("docker: disk:%s: %s", f, fuseReason(c.engine.DaemonHost()))
	}
	return nil
}

// fuseReason returns why disk faults cannot be injected on this machine, or "". If the container
// engine is remote, it returns "" without a check.
func fuseReason(host string) string {
	if !strings.HasPrefix(host, "unix://") || runtime.GOOS != "linux" {
		return ""
	}
	if _, err := os.Stat(fuse); err != nil {
		return "disk faults require " + fuse + ", which is missing; try `modprobe fuse`"
	}
	return ""
}

// underDisk changes a container's spec for disk faults: the first process is a supervisor, which
// starts the system with its data in a file system that can fail.
func (c *Cluster) underDisk(ctx context.Context, p *pod, s *cluster.Container) error {
	program, err := c.program(ctx, *s)
	if err != nil {
		return err
	}
	s.Entrypoint = []string{supervisorDir + selfPath}
	s.Args = append([]string{"agent", "disk", agent.SideName(roleDisk, s.Name), s.Data, "--"}, program...)
	s.Env = maps.Clone(s.Env)
	if s.Env == nil {
		s.Env = map[string]string{}
	}
	s.Env[agent.KeyEnv] = string(c.key)
	if !slices.Contains(p.disks.names, s.Name) {
		p.disks.names = append(p.disks.names, s.Name)
	}
	return nil
}

// supervisor returns the mount of the volume that contains the supervisor's binary. Only the
// agent's container can write to this volume.
func (c *Cluster) supervisor(node string, readOnly bool) mount.Mount {
	return mount.Mount{
		Type: mount.TypeVolume, Source: c.name(node, "supervisor"), Target: supervisorDir, ReadOnly: readOnly,
		VolumeOptions: &mount.VolumeOptions{NoCopy: true, Labels: c.owner.labels(c.cfg.RunID, roleNode, node)},
	}
}

// fillSupervisor copies faultline's binary from the janitor's container, through the agent's
// container, into the supervisor's volume.
func (c *Cluster) fillSupervisor(ctx context.Context, agent string) error {
	r, err := c.engine.CopyFromContainer(ctx, c.name(roleJanitor), client.CopyFromContainerOptions{SourcePath: selfPath})
	if err == nil {
		defer r.Content.Close()
		_, err = c.engine.CopyToContainer(ctx, agent, client.CopyToContainerOptions{DestinationPath: supervisorDir, Content: r.Content})
	}
	if err != nil {
		return fmt.Errorf("docker: cannot copy the supervisor: %w", err)
	}
	return nil
}

// checkMounts returns an error if the path of a mount contains a symbolic link. With such a link,
// an image could replace the supervisor by its own program.
func (c *Cluster) checkMounts(ctx context.Context, id string) error {
	if !c.cfg.Disks {
		return nil
	}
	in, err := c.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return err
	}
	paths := []string{"/etc/hosts", "/etc/hostname", "/etc/resolv.conf"} // mounted by the engine itself
	for _, m := range in.Container.Mounts {
		paths = append(paths, m.Destination)
	}
	seen := map[string]bool{"/": true}
	for _, mounted := range paths {
		for dir := path.Clean(mounted); !seen[dir]; dir = path.Dir(dir) {
			seen[dir] = true
			r, err := c.engine.ContainerStatPath(ctx, id, client.ContainerStatPathOptions{Path: dir})
			if err != nil && !errdefs.IsNotFound(err) {
				return err
			}
			if r.Stat.Mode&os.ModeSymlink != 0 {
				return fmt.Errorf("%s is a symbolic link in the image, in the path of the mount %s; --nemesis disk does not support such images", dir, mounted)
			}
		}
	}
	return nil
}

// letMount gives a container the rights that the supervisor needs to mount its file system.
func letMount(h *container.HostConfig) {
	h.CapAdd = append(h.CapAdd, "SYS_ADMIN")
	h.Devices = append(h.Devices, container.DeviceMapping{PathOnHost: fuse, PathInContainer: fuse, CgroupPermissions: "rwm"})
	h.SecurityOpt = append(h.SecurityOpt, "apparmor=unconfined") // Docker's profile forbids mounts
}

// program returns a container's command: the one in its spec, or else the one of its image.
func (c *Cluster) program(ctx context.Context, s cluster.Container) ([]string, error) {
	entry, args := s.Entrypoint, s.Args
	if len(entry) == 0 || len(args) == 0 {
		in, err := c.engine.ImageInspect(ctx, s.Image)
		if err != nil {
			return nil, fmt.Errorf("docker: cannot inspect %s: %w", s.Image, err)
		}
		if in.Config != nil && len(entry) == 0 {
			entry = in.Config.Entrypoint
			if len(args) == 0 {
				args = in.Config.Cmd
			}
		}
	}
	program := slices.Concat(entry, args)
	if len(program) == 0 {
		return nil, fmt.Errorf("docker: the image %s has neither an entrypoint nor a command", s.Image)
	}
	return program, nil
}

// Break injects a disk fault until Repair is called, even if the node's processes are restarted.
// Some faults lose data, but only when the processes are killed.
func (c *Cluster) Break(ctx context.Context, id, node string, d cluster.Disk) error {
	if err := c.DiskFaults(d.Fault); err != nil {
		return err
	}
	return c.changeDisks(ctx, node, func(all *disks) bool {
		if _, ok := all.faults[id]; !ok {
			all.ids = append(all.ids, id)
		}
		if all.faults == nil {
			all.faults = map[string]cluster.Disk{}
		}
		all.faults[id] = d
		return true
	})
}

// Repair reverts a disk fault.
func (c *Cluster) Repair(ctx context.Context, id, node string) error {
	return c.changeDisks(ctx, node, func(all *disks) bool {
		_, ok := all.faults[id]
		delete(all.faults, id)
		all.ids = slices.DeleteFunc(all.ids, func(s string) bool { return s == id })
		return ok
	})
}

// changeDisks changes a node's disk faults and sends them to the running supervisors. Supervisors
// that start later receive the faults when they start.
func (c *Cluster) changeDisks(ctx context.Context, node string, change func(*disks) bool) error {
	p, err := c.lockPod(node)
	if err != nil {
		return err
	}
	defer p.mu.Unlock()
	if len(p.disks.names) == 0 && !c.cfg.Disks {
		return nil // nothing has changed
	}
	if len(p.disks.names) == 0 {
		return fmt.Errorf("docker: disk faults need a data volume, but no container of %s has one", node)
	}
	if !change(&p.disks) {
		return nil
	}
	_, err = c.askDisks(ctx, p, disk.Request{Op: disk.OpFaults, Faults: p.disks.list()})
	return err
}

// restoreDisks sends the current faults to restarted supervisors.
func (c *Cluster) restoreDisks(ctx context.Context, p *pod) error {
	if len(p.disks.ids) == 0 {
		return nil
	}
	_, err := c.askDisks(ctx, p, disk.Request{Op: disk.OpFaults, Faults: p.disks.list()})
	return err
}

// askDisks sends a request to the node's running supervisors and returns the total damage. If a
// container is stopped or paused, askDisks reads the damage from the supervisor's file.
func (c *Cluster) askDisks(ctx context.Context, p *pod, q disk.Request) (sum cluster.Damage, err error) {
	for _, name := range p.disks.names {
		d, err := c.askDisk(ctx, p, name, q)
		if err != nil {
			return sum, fmt.Errorf("docker: cannot change or read the disk faults of %s: %w", p.node.Name, err)
		}
		sum = sum.Plus(d)
	}
	return sum, nil
}

func (c *Cluster) askDisk(ctx context.Context, p *pod, name string, q disk.Request) (d cluster.Damage, err error) {
	ctx, cancel := context.WithTimeout(ctx, diskTimeout)
	defer cancel()
	id := p.id(name)
	for {
		in, err := c.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
		if err != nil {
			return d, err
		}
		if s := in.Container.State; !s.Running || s.Paused {
			return c.damageFile(ctx, id)
		}
		err = c.askSide(ctx, p, roleDisk, name, q, &d)
		if err == nil || !absent(err) {
			return d, err
		}
		select { // the supervisor is starting or ending
		case <-ctx.Done():
			return d, err
		case <-time.After(diskPause):
		}
	}
}

// damageFile returns the damage that a supervisor recorded in disk.StateFile.
func (c *Cluster) damageFile(ctx context.Context, id string) (d cluster.Damage, err error) {
	r, err := c.engine.CopyFromContainer(ctx, id, client.CopyFromContainerOptions{SourcePath: disk.StateFile})
	if err != nil {
		if strings.Contains(err.Error(), "Could not find the file") || strings.Contains(err.Error(), "no such file") {
			return d, nil // no damage yet
		}
		return d, err
	}
	defer r.Content.Close()
	t := tar.NewReader(r.Content)
	if _, err := t.Next(); err != nil {
		return d, err
	}
	return d, json.NewDecoder(t).Decode(&d)
}

// Damage returns what the faults did to the node's disk.
func (c *Cluster) Damage(ctx context.Context, node string) (cluster.Damage, error) {
	p, err := c.lockPod(node)
	if err != nil {
		return cluster.Damage{}, err
	}
	defer p.mu.Unlock()
	d, err := c.askDisks(ctx, p, disk.Request{Op: disk.OpDamage})
	return d.Plus(p.disks.past), err
}

// powerRequest returns the request that kills the node's processes. If a fault such as
// cluster.LoseUnsynced is active, the request also simulates a power failure.
func (p *pod) powerRequest() disk.Request {
	q := disk.Request{Op: disk.OpKill}
	for _, d := range p.disks.list() {
		switch d.Fault {
		case cluster.LoseUnsynced:
			return disk.Request{Op: disk.OpPower}
		case cluster.TornWrites:
			q = disk.Request{Op: disk.OpPower, Torn: true}
		case cluster.FailIO, cluster.Full, cluster.FlipBits, cluster.SlowSync:
		}
	}
	return q
}

// killDisks makes a node's supervisors kill its processes, and waits until the supervisors have
// ended. If the engine killed the containers, the processes could see errors of the file system
// before they die.
func (c *Cluster) killDisks(ctx context.Context, p *pod) error {
	q := p.powerRequest()
	return parallel(len(p.disks.names), func(i int) error { return c.killDisk(ctx, p, p.disks.names[i], q) })
}

// killDisk is like killDisks, but for one container.
func (c *Cluster) killDisk(ctx context.Context, p *pod, name string, q disk.Request) error {
	id := p.id(name)
	in, err := c.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return fmt.Errorf("docker: cannot inspect %s: %w", p.node.Name, err)
	}
	if !in.Container.State.Running {
		return nil
	}
	if in.Container.State.Paused {
		if _, err := c.engine.ContainerUnpause(ctx, id, client.ContainerUnpauseOptions{}); err != nil {
			return fmt.Errorf("docker: cannot resume %s: %w", p.node.Name, err)
		}
	}
	if _, err := c.askDisk(ctx, p, name, q); err != nil {
		return fmt.Errorf("docker: cannot discard unsynced data of %s: %w", p.node.Name, err)
	}
	return c.waitDead(ctx, id)
}

func (c *Cluster) waitDead(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, diskTimeout)
	defer cancel()
	for {
		if runs, err := c.runs(ctx, id); err != nil || !runs {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(diskPause):
		}
	}
}
