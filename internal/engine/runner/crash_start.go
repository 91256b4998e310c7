package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/crashfs"
)

const (
	// crashStarts is how often nodes are started before they count as broken.
	crashStarts = 2
	// The pause between two attempts to reach a node is this share of the time since its start, since some
	// servers need milliseconds, and others seconds. It is between probePause and readyPause.
	probeShare = 8
	probePause = time.Millisecond
	// exitPause is the pause between two looks at whether a program has exited.
	exitPause = 25 * time.Millisecond
	// A setup that a crash has interrupted may hang when it is repeated. It gets setupTime, and
	// setupFactor times as long as the first one took. So does a start in haste.
	setupTime   = 3 * time.Second
	setupFactor = 2
	// lastLinesKept is the number of log lines that explain why a node has not recovered.
	lastLinesKept = 12
)

// exitedError means that a program has exited by itself.
type exitedError struct {
	node, output string
}

func (e *exitedError) Error() string { return e.node + " does not respond: " + errEnded.Error() }

// silentError means that a node runs, but has not responded in time.
type silentError struct {
	node string
	last error
}

func (e *silentError) Error() string { return fmt.Sprintf("%s does not respond: %v", e.node, e.last) }

// comeBack records a crash, starts all nodes, and reports whether they respond. trees has the content of
// the data folders; with nil they stay as a kill leaves them. The history says why nodes have not responded.
func (r *run) comeBack(ctx context.Context, fault string, facts map[string]any, trees []*crashfs.Tree) (up bool, err error) {
	if err := r.starts.keepOutput(ctx); err != nil {
		return false, err
	}
	felt, end := r.beginFault(fault, nodesOf(r.Cluster), facts)
	began := r.Runtime.Now()
	setUp := trees != nil && r.Crash.InSetup && r.System.Init != nil
	record := trees != nil && r.starts.record
	var failures []error
	for len(failures) < crashStarts && !up {
		if err := r.launch(ctx, trees, record); err != nil {
			return false, err
		}
		if len(failures) == 0 {
			felt()
			end(true)
		}
		launched := r.Runtime.Now()
		failed := r.awaitNodes(ctx, setUp)
		r.starts.took = r.Runtime.Now() - launched
		if ctx.Err() != nil {
			return false, nil //nolint:nilerr // the history says that the run was interrupted
		}
		if _, exited := errors.AsType[*exitedError](failed); failed != nil && setUp && !exited {
			r.problems.add("the crash has interrupted faultline's setup, which could not be repeated: " + oneLine(failed))
			return false, r.starts.keepOutput(ctx)
		}
		if up = failed == nil; !up {
			failures, trees, record = append(failures, failed), nil, false
		}
	}
	if record {
		r.starts.recoveries, err = recorded(ctx, r.starts.disks)
	}
	if failures != nil {
		r.lane().Record(recoveryOf(failures, up, r.Runtime.Now()-began).Event())
	}
	if !up {
		err = r.starts.keepOutput(ctx)
	}
	return up, err
}

// recoveryOf describes the node that has kept the last failed start from succeeding.
func recoveryOf(failures []error, back bool, waited time.Duration) faults.Recovery {
	last := failures[len(failures)-1]
	f := faults.Recovery{Back: back, Waited: waited, Starts: crashStarts, State: string(cluster.Running)}
	if silent, ok := errors.AsType[*silentError](last); ok {
		f.Node, f.Error = silent.node, oneLine(silent.last)
	}
	if exited, ok := errors.AsType[*exitedError](last); ok {
		f.Node, f.State, f.Error = exited.node, string(cluster.Dead), errEnded.Error()
		f.Log = tail(strings.NewReader(exited.output), lastLinesKept)
	}
	for _, err := range failures {
		if exited, ok := errors.AsType[*exitedError](err); ok && exited.node == f.Node {
			f.Ended++
		}
	}
	return f
}

// launch kills all programs, and starts them again. No new program may meet an old one.
func (r *run) launch(ctx context.Context, trees []*crashfs.Tree, record bool) error {
	disks := r.starts.disks
	folders := disks.DataFolders()
	if err := r.starts.keepOutput(ctx); err != nil {
		return err
	}
	if len(folders) > 1 {
		if err := haltAll(ctx, disks); err != nil {
			return err
		}
	}
	r.starts.running = true
	return eachFolder(folders, func(i int, d crashfs.Disk) error {
		start := crashfs.Start{Record: record}
		if trees != nil {
			start.Tree = trees[i]
		}
		return disks.Launch(ctx, d, start)
	})
}

func haltAll(ctx context.Context, disks crashfs.Disks) error {
	return eachFolder(disks.DataFolders(), func(_ int, d crashfs.Disk) error { return disks.Halt(ctx, d) })
}

func eachFolder(folders []crashfs.Disk, f func(i int, d crashfs.Disk) error) error {
	return wait.All(len(folders), func(i int) error { return f(i, folders[i]) })
}

// awaitNodes waits until all nodes respond. It returns an *exitedError or a *silentError, or with setUp
// the error of the system's setup.
func (r *run) awaitNodes(ctx context.Context, setUp bool) error {
	limit := r.settle()
	if setUp || r.starts.hasty {
		limit = setupTime + setupFactor*time.Duration(r.boot.Load())
	}
	ctx, cancel := r.Runtime.WithTimeout(ctx, limit)
	var exited *exitedError
	watched := r.Runtime.Go(func() {
		if exited = r.awaitExit(ctx); exited != nil {
			cancel()
		}
	})
	var err error
	if setUp {
		err = r.System.Init(ctx, r.Cluster, r.Options)
	}
	nodes := r.Cluster.Nodes()
	silent := make([]error, len(nodes))
	if err == nil && r.System.Ready != nil {
		_ = wait.All(len(nodes), func(i int) error {
			silent[i] = r.probeSoon(ctx, nodes[i])
			return nil
		})
	}
	cancel()
	watched()
	if i := slices.IndexFunc(silent, func(err error) bool { return err != nil }); i >= 0 {
		err = &silentError{nodes[i].Name, silent[i]}
	}
	if exited != nil {
		return exited
	}
	return err
}

// awaitExit returns the first program that exits, or nil when ctx ends.
func (r *run) awaitExit(ctx context.Context) *exitedError {
	disks := r.starts.disks
	for r.Runtime.Sleep(ctx, exitPause) == nil {
		for _, d := range disks.DataFolders() {
			// A canceled request would close the connection to the node's agent.
			ask, cancel := r.Runtime.WithTimeout(context.WithoutCancel(ctx), statusTimeout)
			ended, _, output, err := disks.Ended(ask, d)
			cancel()
			if err == nil && ended {
				return &exitedError{d.Node, output}
			}
		}
	}
	return nil
}

// probeSoon waits until a node responds. It returns the error of the last attempt that had its full time.
func (r *run) probeSoon(ctx context.Context, n cluster.Node) (last error) {
	began := r.Runtime.Now()
	_ = r.Runtime.Sleep(ctx, r.starts.quiet) // the first attempt notices if ctx has ended
	for {
		waited := r.Runtime.Now() - began
		err := r.tryReady(ctx, n, int(waited/readyTry))
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		if r.Runtime.Sleep(ctx, min(max(probePause, waited/probeShare), readyPause)) != nil {
			return last
		}
	}
}
