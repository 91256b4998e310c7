package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/cluster/local"
	"github.com/faultline-dev/faultline/internal/exit"
	"github.com/faultline-dev/faultline/kubernetes/api"
	"github.com/faultline-dev/faultline/kubernetes/remote"
	"github.com/faultline-dev/faultline/kubernetes/target/nodeagent"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/pods"
	"github.com/faultline-dev/faultline/reports/plain"
)

// onKubernetes is the name of the environment.
const onKubernetes = "kubernetes"

// needsPod reports whether a test runs in Kubernetes, but this process does not.
func needsPod(t faultline.Test) bool {
	return (t.On == onKubernetes || t.Target != "") && !api.Inside()
}

// inPod runs a command in a pod, with the files and environment variables that its test reads.
func inPod(ctx context.Context, t faultline.Test, c remote.Command) (remote.Result, error) {
	files, err := systemFiles(t)
	if err != nil {
		return remote.Result{}, exit.Usagef("%w", err)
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
	return remote.Run(ctx, c)
}

// systemFiles returns the system file of a test, if any, and the files that its containers get.
func systemFiles(t faultline.Test) ([]string, error) {
	if !systemfile.Is(t.System) {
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

// delegate runs a command in a pod in place of this process.
func (env *Env) delegate(ctx context.Context, t faultline.Test, c remote.Command) error {
	c.Stdout, c.Stderr = env.Stdout, env.Stderr
	result, err := inPod(ctx, t, c)
	env.code = result.Code
	return err
}

// delegateRun checks the arguments of `faultline run`, and runs the same command in a pod.
func (env *Env) delegateRun(ctx context.Context, v view, t faultline.Test, many seedFlags) error {
	if err := untilSignal(ctx, func() error { _, err := env.Resolve(t); return err }); err != nil {
		return err
	}
	args := env.args
	if many.seeds != "" {
		_, part, err := many.parse(env)
		if err != nil {
			return err
		}
		shard := fmt.Sprintf("%d/%d", part.Index, part.Total) // the pod lacks the variables for --shard auto
		args = replaced(replaced(args, many.shard, shard), "--shard="+many.shard, "--shard="+shard)
	}
	return env.delegate(ctx, t, remote.Command{Args: args, Runs: v.runs})
}

// delegateRecorded runs `faultline replay` or `faultline shrink` in a pod. path is their argument.
func (env *Env) delegateRecorded(ctx context.Context, v view, run faultline.Run, path string) error {
	run.Test.Plan = "" // the folder has the schedule, and must not choose which files are sent
	return env.delegate(ctx, run.Test, remote.Command{Args: replaced(env.args, path, run.Folder), Runs: v.runs, Files: []string{run.Folder}})
}

// replaced returns a copy of args in which the first occurrence of old is replaced.
func replaced(args []string, old, by string) []string {
	args = slices.Clone(args)
	if i := slices.Index(args, old); i >= 0 {
		args[i] = by
	}
	return args
}

// runInPod performs one test of a suite in its own pod.
func runInPod(ctx context.Context, t faultline.Test, runs string) (run faultline.Run, err error) {
	var complaints local.Tail
	result, err := inPod(ctx, t, remote.Command{Args: append(t.Args(), "--runs", runs, "--json"), Runs: runs, Stdout: io.Discard, Stderr: &complaints})
	if result.Folder != "" {
		run, err = faultline.Open(result.Folder)
	}
	if result.Code > exit.Unknown {
		err = errors.Join(err, fmt.Errorf("exit code %d: %s", result.Code, complaints.String()))
	}
	return run, err
}

// podCommands returns the subcommands of `faultline agent` that run in pods of their own.
func podCommands(env *Env) []*cobra.Command {
	return []*cobra.Command{{
		Use:    "harness",
		Short:  "Run the command that arrives on standard input, and send its results back",
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			self, err := os.Executable()
			if err != nil {
				return err
			}
			return remote.Serve(cmd.Context(), self, env.Stdin, plain.Raw(env.Stdout))
		},
	}, {
		Use:    "node POD-UID CONTAINER-ID…",
		Short:  "Inject faults into another pod on this machine, until standard input ends",
		Hidden: true,
		Args:   cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			// Kubernetes can send SIGTERM twice, which must not end the agent before it has reverted its faults.
			signal.Reset(syscall.SIGTERM)
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM)
			defer stop()
			return nodeagent.Run(ctx, args[0], args[1:], env.Stdin, plain.Raw(env.Stdout))
		},
	}, {
		Use:    "cordon",
		Short:  "Wait for a signal, in a pod that keeps other pods off its machine",
		Hidden: true,
		Run:    func(cmd *cobra.Command, _ []string) { <-cmd.Context().Done() },
	}}
}
