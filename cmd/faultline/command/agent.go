//go:build !faultline_demo

package command

import (
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/clients/gateway/inside"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/docker/pods/agent/netd"
	"github.com/faultline-dev/faultline/docker/pods/clock/clockd"
	"github.com/faultline-dev/faultline/docker/pods/disk"
	"github.com/faultline-dev/faultline/docker/pods/disk/diskd"
	"github.com/faultline-dev/faultline/docker/pods/supervisor"
	"github.com/faultline-dev/faultline/docker/tunnel"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// containerCommands returns the subcommands that need Docker or Kubernetes.
func containerCommands(env *Env) []*cobra.Command {
	return []*cobra.Command{newDoctorCmd(env), newImagesCmd(env), newAgentCmd(env), newJanitorCmd(env)}
}

// newAgentCmd returns the command that controls the network of a node that runs in containers.
func newAgentCmd(env *Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "The network agent inside a node's container",
		Long: `The network agent runs in a container that shares the network of a node. It reads
requests as JSON lines from standard input, cuts and degrades links with the kernel's
packet filter, and measures them with numbered datagrams. When standard input ends, it
reverts everything and exits. Internal; started by 'faultline run'.`,
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := netd.Run(cmd.Context(), env.Stdin, plain.Raw(env.Stdout), nil); err != nil {
				return exit.Brokenf("%w", err)
			}
			return nil
		},
	}
	cmd.AddCommand(newMachineCmd(env), newClockCmd(), newDiskCmd(), newConfineCmd(), newInstallCmd(), newSupervisorCmd(env), newTunnelCmd(env), newEncloseCmd())
	cmd.AddCommand(podCommands(env)...)
	return cmd
}

// newMachineCmd returns the command that controls the network of a user's machine.
func newMachineCmd(env *Env) *cobra.Command {
	return &cobra.Command{
		Use:   "machine PORT",
		Short: "The network agent on your own machine",
		Long: `This is the network agent for --opt ssh. It changes only its own table of the packet
filter, and never blocks PORT, the SSH server's port. It reverts everything and exits
when standard input ends, or after 30 s without a request. Internal; started by 'faultline run'.`,
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			port, err := strconv.ParseUint(args[0], 10, 16)
			if err != nil {
				return exit.Usagef("%q is not the port of the SSH server", args[0])
			}
			signal.Ignore(syscall.SIGPIPE) // the faults must be reverted even if the connection ends during an answer
			if err := netd.Run(cmd.Context(), env.Stdin, plain.Raw(env.Stdout), &netd.Machine{SSH: uint16(port)}); err != nil {
				return exit.Brokenf("%w", err)
			}
			return nil
		},
	}
}

// newTunnelCmd returns the command that connects the harness to nodes without published ports.
func newTunnelCmd(env *Env) *cobra.Command {
	return &cobra.Command{
		Use:   "tunnel",
		Short: "Pass connections from standard input and output to the nodes",
		Long: `This process runs in a container in the nodes' network if the container engine is on
another machine. It exits when standard input ends. Internal; started by 'faultline run'.`,
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return exitLike(0, tunnel.Serve(cmd.Context(), env.Stdin, plain.Raw(env.Stdout)))
		},
	}
}

// newEncloseCmd returns the command that runs a client program in a private network.
func newEncloseCmd() *cobra.Command {
	return &cobra.Command{
		Use:    "enclose -- HOSTS PROGRAM…",
		Short:  "Run a client program in a network that contains only the nodes",
		Hidden: true,
		RunE:   func(_ *cobra.Command, args []string) error { return exit.Brokenf("%w", inside.Enter(args)) },
	}
}

// newClockCmd returns the command that changes the clocks of a node's processes. It runs in a
// container that shares the node's process namespace.
func newClockCmd() *cobra.Command {
	return &cobra.Command{
		Use:   "clock ADDRESS",
		Short: "Set the clocks of the other processes in this process namespace",
		Long: `This process runs in the process namespace of a node's container and patches the
node's processes, so that they see a different time. It receives requests from the
node's network agent. Internal; started by 'faultline run'.`,
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := clockd.Run(cmd.Context(), args[0], agent.TakeKey()); err != nil {
				return exit.Brokenf("%w", err)
			}
			return nil
		},
	}
}

// newDiskCmd returns the command that runs a node's program on a fault-injecting file system.
func newDiskCmd() *cobra.Command {
	return &cobra.Command{
		Use:   "disk ADDRESS FOLDER -- PROGRAM…",
		Short: "Run a program on a disk that can fail",
		Long: `This process is the first one in a node's container. It mounts its own file system
over the data folder, runs the program, and receives requests from the node's network
agent. Internal; started by 'faultline run'.`,
		Hidden: true,
		Args:   cobra.MinimumNArgs(3),
		RunE: func(cmd *cobra.Command, args []string) error {
			return exitLike(diskd.Run(cmd.Context(), diskd.ConfigOfProcess(args[0], args[1], args[2:])))
		},
	}
}

// newConfineCmd returns the command that runs a program without the extra privileges that
// containers need for disk faults.
func newConfineCmd() *cobra.Command {
	return &cobra.Command{
		Use:    "confine -- PROGRAM…",
		Short:  "Run a program without the extra privileges needed for disk faults",
		Hidden: true,
		Args:   cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return exitLike(diskd.RunBeside(diskd.Config{Command: args, User: os.Getenv(disk.UserEnv)}))
		},
	}
}

// exitLike returns an error that makes faultline exit with a child program's exit code.
func exitLike(code int, err error) error {
	switch {
	case err != nil:
		return exit.Brokenf("%w", err)
	case code != 0:
		return &exit.Error{Code: code, Err: fmt.Errorf("the program exited with code %d", code)}
	}
	return nil
}

// newInstallCmd returns the command that gives the system's containers a copy of this program.
func newInstallCmd() *cobra.Command {
	return &cobra.Command{
		Use:   "install FILE",
		Short: "Copy this program to a file",
		Long: `This process runs in the init container of a node's pod, and copies faultline into a
volume of the system's containers. Internal; started by 'faultline run'.`,
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			program, err := os.ReadFile("/proc/self/exe")
			if err == nil {
				err = os.WriteFile(args[0], program, 0o755)
			}
			if err != nil {
				return exit.Brokenf("%w", err)
			}
			return nil
		},
	}
}

// newSupervisorCmd returns the command that starts, kills and pauses the system in a container.
func newSupervisorCmd(env *Env) *cobra.Command {
	return &cobra.Command{
		Use:   "supervisor CONTAINER FOLDER",
		Short: "Start, kill and pause the system in this container",
		Long: `This process is the first one in a system's container on Kubernetes. It receives
requests from the node's network agent, and keeps the system's log in FOLDER. Internal;
started by 'faultline run'.`,
		Hidden: true,
		Args:   cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg := supervisor.Config{Container: args[0], Folder: args[1], Key: agent.TakeKey()}
			if err := supervisor.Run(cmd.Context(), cfg, plain.Raw(env.Stdout)); err != nil {
				return exit.Brokenf("%w", err)
			}
			return nil
		},
	}
}

// newJanitorCmd returns the command that removes a run's containers if the process that created
// them dies.
func newJanitorCmd(env *Env) *cobra.Command {
	var run string
	var check bool
	cmd := &cobra.Command{
		Use:   "janitor --run ID",
		Short: "Remove a run's containers, networks and volumes when standard input ends",
		Long: `This process waits in its own container until standard input ends, which happens at the
latest when faultline dies. Then it removes everything with the run's label from Docker.
Internal; started by 'faultline run'.`,
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if run == "" {
				return exit.Usagef("--run is missing; expected the id of the run to clean up")
			}
			if check {
				return exitLike(0, docker.FindRun(cmd.Context(), run))
			}
			if err := docker.Janitor(cmd.Context(), run, env.Stdin); err != nil {
				return exit.Brokenf("%w", err)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&run, "run", "", "id of the run to clean up")
	cmd.Flags().BoolVar(&check, "check", false, "only check that the engine responds and has the run")
	return cmd
}
