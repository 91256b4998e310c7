package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/docker/containers"
	"github.com/faultline-dev/faultline/internal/base/badinput"
)

// socketEnv is an environment variable with the path of the engine's socket on the engine's machine.
const socketEnv = "TESTCONTAINERS_DOCKER_SOCKET_OVERRIDE"

// janitorEnv is an environment variable that turns the janitor off, for engines that give no container their socket.
const janitorEnv = "FAULTLINE_JANITOR"

// startJanitor starts the janitor, a container that removes everything if this process dies. The
// janitor notices this because its standard input ends.
func (c *Cluster) startJanitor(ctx context.Context) error {
	switch value := os.Getenv(janitorEnv); value {
	case "", "on":
	case "off":
		// The container never starts. It exists because fillSupervisor copies faultline's binary from it.
		o := c.own(c.name(roleJanitor), roleJanitor, "", "janitor")
		o.HostConfig.NetworkMode = "none"
		if _, err := c.engine.ContainerCreate(ctx, o); err != nil {
			return fmt.Errorf("docker: cannot create a container: %w", err)
		}
		return nil
	default:
		return badinput.Errorf("%s=%.40q: expected on or off", janitorEnv, value)
	}
	paths := c.socketPaths(ctx)
	var id string
	var errs []error
	for _, path := range paths {
		var err error
		if id, err = c.tryJanitor(ctx, path, len(paths) > 1); err == nil {
			break
		}
		errs = append(errs, fmt.Errorf("with the socket %s: %w", path, err), c.removeLeftover(ctx, c.name(roleJanitor)))
	}
	if id == "" {
		return fmt.Errorf("docker: cannot start the cleanup container; if the engine's socket has another path on its own machine, set %s to it. "+
			"If the engine gives no container its socket, set %s=off:\n%w", socketEnv, janitorEnv, errors.Join(errs...))
	}
	j, err := containers.Attach(ctx, c.engine, id, false)
	if err == nil {
		c.janitor = j
		_, err = j.Write([]byte(hello + "\n"))
	}
	if err != nil {
		return fmt.Errorf("docker: cannot attach to the cleanup container: %w", err)
	}
	return nil
}

// tryJanitor starts the janitor with a socket of the engine's machine, and returns its ID. With verify
// it checks that the socket leads to this engine.
func (c *Cluster) tryJanitor(ctx context.Context, socket string, verify bool) (string, error) {
	o := c.own(c.name(roleJanitor), roleJanitor, "", "janitor", "--run", c.cfg.RunID)
	containers.OpenStdin(o.Config)
	o.Config.Env = []string{client.EnvOverrideHost + "=unix://" + defaultSocket}
	h := o.HostConfig
	h.AutoRemove, h.NetworkMode = true, "none"
	h.SecurityOpt = []string{"label=disable"} // SELinux forbids containers to use the socket
	h.Mounts = []mount.Mount{{Type: mount.TypeBind, Source: socket, Target: defaultSocket}}
	id, err := containers.Run(ctx, c.engine, o, nil)
	if err != nil || !verify {
		return id, err
	}
	command := []string{selfPath, "janitor", "--run", c.cfg.RunID, "--check"}
	if output, err := c.exec(ctx, id, client.ExecCreateOptions{Cmd: command, AttachStdout: true, AttachStderr: true}); err != nil {
		return "", fmt.Errorf("%w: %s", err, strings.TrimSpace(string(output)))
	}
	return id, nil
}

// socketPaths returns the paths that the engine's socket may have on the engine's own machine, the most
// likely one first. That machine can be virtual or remote, and this process can be in a container.
func (c *Cluster) socketPaths(ctx context.Context) []string {
	if path := os.Getenv(socketEnv); path != "" {
		return []string{path}
	}
	host := c.line.Load().host
	if host == "unix://"+defaultSocket && !c.podman {
		return []string{defaultSocket}
	}
	paths := []string{defaultSocket, podmanSocket}
	if c.podman {
		slices.Reverse(paths)
	}
	named := ""
	if path, ok := strings.CutPrefix(host, "unix://"); ok && runtime.GOOS == "linux" {
		// Docker Desktop would ask the user to share this path with its virtual machine.
		if in, err := c.engine.Info(ctx, client.InfoOptions{}); err != nil || in.Info.OperatingSystem != "Docker Desktop" {
			named = path
		}
	} else if machine, ok := strings.CutPrefix(host, "ssh://"); ok {
		if _, path, _ := strings.Cut(machine, "/"); path != "" {
			named = "/" + path
		}
	}
	if named != "" {
		paths = slices.Insert(slices.DeleteFunc(paths, func(p string) bool { return p == named }), 0, named)
	}
	return paths
}
