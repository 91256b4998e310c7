//go:build !linux

package diskd

import (
	"context"
	"errors"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// Config describes the program to supervise.
type Config struct {
	Folder, Mount, Address string
	Key                    agent.Key
	User                   string
	Command, Folders       []string
	Record                 bool
}

// Run returns an error, since disk faults work only on Linux.
func Run(context.Context, Config) (int, error) {
	return 0, errors.New("disk: disk faults work on Linux only")
}

// RunBeside returns the same error as Run.
func RunBeside(cfg Config) (int, error) { return Run(context.Background(), cfg) }
