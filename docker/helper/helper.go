// Package helper builds the program that faultline needs in containers, within the module of a running Go test.
// The whole command would take minutes there, and the module usually lacks its libraries.
package helper

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"time"
)

// The packages that Build can build. A package that names one must import it in a file with the build tag
// "vendored". Then `go mod tidy` and `go mod vendor` keep its libraries, which no test compiles.
const (
	// Agents has the processes that inject faults beside a container.
	Agents = "github.com/faultline-dev/faultline/docker/helper/agents"
	// Janitor adds the processes that only faultline's own containers need, such as the janitor that removes them after
	// a crash. The janitor needs the client of Docker, which takes longer to compile than all agents.
	Janitor = "github.com/faultline-dev/faultline/docker/helper/janitor"
)

// BinaryEnv is an environment variable with the path of a static faultline for Linux, which makes a build unnecessary.
const BinaryEnv = "FAULTLINE_BIN"

// buildTimeout allows for an empty build cache on a busy machine.
const buildTimeout = 10 * time.Minute

// testFolder is in the user's module. A test may change the working directory later.
var testFolder, _ = os.Getwd() //nolint:gochecknoglobals // it describes this process

// Build writes a main package as a static program for Linux and an architecture, such as amd64.
func Build(ctx context.Context, pkg, arch, file string) error {
	ctx, cancel := context.WithTimeout(ctx, buildTimeout)
	defer cancel()
	// No flag may change how packages are compiled, as -trimpath would. So go reuses those that it has compiled for the test.
	build := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-race=false", "-ldflags=-s -w", "-o", file, pkg)
	build.Dir, build.WaitDelay = testFolder, 5*time.Second
	build.Env = append(build.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+arch)
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot build the program for the containers: %w: %s\n"+
			"Run `go mod tidy` and `go test` in the test's module, or set %s to a static faultline for linux/%s",
			err, bytes.TrimSpace(out), BinaryEnv, arch)
	}
	return nil
}
