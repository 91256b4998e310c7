// Package program is the main function of the programs that package helper builds.
package program

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/faultline-dev/faultline/docker/pods/agent/netd"
	"github.com/faultline-dev/faultline/docker/pods/disk/diskd"
	"github.com/faultline-dev/faultline/docker/tunnel"
)

// Main calls run with the arguments of this process, and exits.
func Main(run func(ctx context.Context, args []string) (code int, err error)) {
	code, err := run(context.Background(), os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "faultline:", err)
		code = 255
	}
	os.Exit(code) //nolint:forbidigo // this is main
}

// Agents performs the subcommands of `faultline agent` that run beside the containers of a test.
func Agents(ctx context.Context, args []string) (code int, err error) {
	switch {
	case slices.Equal(args, []string{"agent"}):
		signal.Ignore(syscall.SIGPIPE) // the faults must be reverted even if the test dies during an answer
		return 0, netd.Run(ctx, os.Stdin, os.Stdout, nil)
	case slices.Equal(args, []string{"agent", "tunnel"}):
		return 0, tunnel.Serve(ctx, os.Stdin, os.Stdout)
	case len(args) > 5 && args[1] == "disk": // agent disk ADDRESS FOLDER -- PROGRAM…
		return diskd.Run(ctx, diskd.ConfigOfProcess(args[2], args[3], args[5:]))
	}
	return 0, fmt.Errorf("unknown arguments %q", args)
}
