package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods"
	"github.com/faultline-dev/faultline/internal/base/subprocess"
	"github.com/faultline-dev/faultline/internal/env/kubernetes/api"
	"github.com/faultline-dev/faultline/internal/env/local"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// Needed reports whether t must be sent to a pod: it uses Kubernetes, and this process is not in a
// harness pod.
func Needed(t faultline.Test) bool {
	return (t.On == "kubernetes" || t.Target != "") && !api.Inside()
}

// RunFor is like Run, but also sends the files and environment variables that the test t reads.
func RunFor(ctx context.Context, t faultline.Test, c Command) (Result, error) {
	files, err := systemFiles(t)
	if err != nil {
		return Result{}, exit.Usagef("%w", err)
	}
	c.Files = append(slices.Concat(c.Files, files), t.FaultFile)
	if !strings.HasPrefix(t.Plan, "{") {
		c.Files = append(c.Files, t.Plan)
	}
	if t.Target != "" { // other tests have no options for connecting
		for _, name := range []string{"password-file", "tls-ca", "tls-cert", "tls-key"} {
			c.Files = append(c.Files, t.Options[name])
		}
		c.Env = strings.Fields(t.Options["password-env"])
	}
	c.Files = slices.DeleteFunc(c.Files, func(path string) bool { return path == "" })
	if startup, err := time.ParseDuration(t.Options["startup"]); err == nil { // the harness reports a bad value
		c.Startup = startup
	}
	return Run(ctx, c)
}

// systemFiles returns the system file of a test, if any, and the files to copy into its containers.
func systemFiles(t faultline.Test) ([]string, error) {
	if !clients.IsSystemFile(t.System) {
		return nil, nil
	}
	files := []string{t.System}
	s, err := systemfile.Open(t.System)
	if err != nil || s.Pod == nil || t.Target != "" {
		return files, err
	}
	defaults, _ := options.Resolve(s.Options, nil) // the folder does not depend on options
	specs, err := pods.Specs(s.Pod, s.Ports, cluster.Launch{Nodes: local.Names(cmp.Or(t.Nodes, 3)), Options: defaults})
	if err != nil || specs[0].Containers[0].Files == "" {
		return files, err
	}
	err = pods.Walk(specs[0].Containers[0].Files, func(path string, info fs.FileInfo) error {
		if info.Mode().IsRegular() {
			files = append(files, path)
		}
		return nil
	})
	return files, err
}

// Delegate is the function for clients.Environment.Remote.
func Delegate(ctx context.Context, c clients.RemoteCommand) (folder string, err error) {
	var t faultline.Test
	if err := t.UnmarshalJSON(c.Test); err != nil {
		return "", err
	}
	return runQuietly(ctx, t, Command{Args: c.Args, Runs: c.Runs, Files: []string{c.Recorded}})
}

// runQuietly is like RunFor, but prints nothing. If the command fails, the error has its message and
// its exit code.
func runQuietly(ctx context.Context, t faultline.Test, c Command) (folder string, err error) {
	var complaints subprocess.Tail
	c.Args, c.Stdout, c.Stderr = slices.Concat(c.Args, []string{"--runs", c.Runs, "--json"}), io.Discard, &complaints
	result, err := RunFor(ctx, t, c)
	if result.Code > exit.Unknown {
		err = errors.Join(err, &exit.Error{Code: result.Code, Err: fmt.Errorf("exit code %d: %s", result.Code, complaints.String())})
	}
	return result.Folder, err
}
