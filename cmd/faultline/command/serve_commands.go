package command

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/internal/base/bounded"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// childCommands implements serve.Commands with faultline's own commands, for the runs in the served folder.
type childCommands struct{ served string }

// Check runs `faultline check`. It writes no files.
func (childCommands) Check(ctx context.Context, run, modelName, engine string) (rundir.Results, error) {
	out, err := inChild(ctx, "check", "--json", "--model="+cmp.Or(modelName, "auto"), "--engine="+cmp.Or(engine, linear.Auto), "--", run)
	if err != nil {
		return rundir.Results{}, err
	}
	var all []rundir.Results // check prints the results of each workload
	for d := json.NewDecoder(bytes.NewReader(out)); len(all) == 0 || d.More(); {
		var own rundir.Results
		if err := d.Decode(&own); err != nil {
			return own, err
		}
		all = append(all, own)
	}
	test, _ := (&rundir.Folder{Path: run}).Test() // a lone history has none, and check has needed it for several workloads
	return judge.Combine(test, all), nil
}

// Report runs `faultline report`.
func (childCommands) Report(ctx context.Context, run string) error {
	_, err := inChild(ctx, "report", "--quiet", "--", run)
	return err
}

// Page runs `faultline report --html`.
func (childCommands) Page(ctx context.Context, run string) ([]byte, error) {
	return pageOfChild(ctx, []string{"report", "--quiet"}, run)
}

// Compare runs `faultline compare --html`.
func (c childCommands) Compare(ctx context.Context, runs []string) ([]byte, error) {
	return pageOfChild(ctx, []string{"compare", "--served", c.served}, runs...)
}

// maxPage limits the bytes of a page that the server holds in memory. The report of a million operations has 20 MB.
const maxPage = 64 << 20

// pageOfChild runs a command for some runs, and returns the page that it writes for --html.
func pageOfChild(ctx context.Context, command []string, runs ...string) (_ []byte, err error) {
	dir, err := os.MkdirTemp("", "faultline-serve-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	path := filepath.Join(dir, rundir.IndexFile)
	if _, err := inChild(ctx, slices.Concat(command, []string{"--html", path, "--"}, runs)...); err != nil {
		return nil, err
	}
	page, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer page.Close()
	return bounded.ReadAll(page, maxPage)
}

// inChild runs a faultline command in a child process and returns its output. This keeps the server
// alive if a malicious run folder causes a crash or exceeds the resource limits.
func inChild(ctx context.Context, args ...string) ([]byte, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, self, args...)
	cmd.Args[0] = os.Args[0]
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // the child stops its own children
	cmd.WaitDelay = 2 * time.Second
	out, err := cmd.Output()
	if e, ok := errors.AsType[*exec.ExitError](err); ok {
		if e.ExitCode() == exit.Anomalies || e.ExitCode() == exit.Unknown {
			return out, nil
		}
		return nil, fmt.Errorf("%s (%w)", bytes.TrimSpace(e.Stderr), err)
	}
	return out, err
}
