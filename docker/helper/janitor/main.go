// Command janitor has the subcommands of faultline that the environment docker starts in containers.
package main

import (
	"context"
	"os"

	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/docker/helper/program"
	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/docker/pods/clock/clockd"
	"github.com/faultline-dev/faultline/docker/pods/disk"
	"github.com/faultline-dev/faultline/docker/pods/disk/diskd"
)

func main() { program.Main(run) }

func run(ctx context.Context, args []string) (code int, err error) {
	switch {
	case len(args) == 3 && args[0] == "janitor": // janitor --run ID
		return 0, docker.Janitor(ctx, args[2], os.Stdin)
	case len(args) == 4 && args[0] == "janitor": // janitor --run ID --check
		return 0, docker.FindRun(ctx, args[2])
	case len(args) == 3 && args[1] == "clock": // agent clock ADDRESS
		return 0, clockd.Run(ctx, args[2], agent.TakeKey())
	case len(args) > 3 && args[1] == "confine": // agent confine -- PROGRAM…
		return diskd.RunBeside(diskd.Config{Command: args[3:], User: os.Getenv(disk.UserEnv)})
	}
	return program.Agents(ctx, args)
}
