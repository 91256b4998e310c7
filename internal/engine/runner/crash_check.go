package runner

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/logs"
	"github.com/faultline-dev/faultline/generator"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/crashfs"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/facts/evidence"
)

// afterCrash checks a crash state: it starts the nodes on it, reads, writes, restarts them, and reads again.
// Some damage shows only at the second start.
func (r *run) afterCrash(ctx context.Context, clock func() time.Duration) (err error) {
	if r.starts.disks, err = r.dataFolders(); err != nil {
		return badinput.Mark(err)
	}
	trees, err := r.crashedTrees()
	if err != nil {
		return err
	}
	r.enter(StageRun)
	r.programs.fault(clock())
	facts := evidence.Facts{Disk: strings.TrimPrefix(strings.TrimPrefix(r.Crash.Fault, "kill"), "disk:")}.Into(nil)
	facts["needs"] = r.Crash.Need.String()
	if up, err := r.comeBack(ctx, r.Crash.Fault, facts, trees); !up || err != nil {
		return err
	}
	if err := r.final(ctx, clock); err != nil {
		return err
	}
	r.source.restart(&writes{ops: r.Crash.Next})
	r.work(ctx, clock)
	r.closeClients()
	if up, err := r.comeBack(ctx, "kill", nil, nil); !up || err != nil {
		return err
	}
	if err := r.final(ctx, clock); err != nil {
		return err
	}
	r.compareDigests(ctx)
	return r.starts.keepOutput(ctx)
}

// crashedTrees returns the content of each data folder of the cluster.
func (r *run) crashedTrees() (trees []*crashfs.Tree, _ error) {
	for _, d := range r.starts.disks.DataFolders() {
		i := slices.IndexFunc(r.Crash.Folders, func(f job.Folder) bool {
			return f.Node == d.Node && f.Container == d.Container
		})
		if i < 0 {
			return nil, badinput.Errorf("the crash state has no folder for %s of %s; replay it with the nodes and options of its run",
				d.Container, d.Node)
		}
		trees = append(trees, r.Crash.Folders[i].Tree)
	}
	return trees, nil
}

// writes performs operations in turn, so that the history shows their order. It changes in place.
type writes struct {
	ops []history.Event
}

// Next implements generator.Generator.
func (w *writes) Next(c generator.Context) (step generator.Step, _ generator.Generator) {
	if len(w.ops) == 0 || c.Worker > 0 {
		return step, w
	}
	op := w.ops[0]
	w.ops = w.ops[1:]
	return generator.Step{Kind: generator.Do, At: c.Now, Op: history.Event{F: op.F, Key: op.Key, Value: op.Value}}, w
}

// Update implements generator.Generator.
func (w *writes) Update(generator.Context, history.Event) generator.Generator { return w }

// starts is what a run that checks a crash state knows about its nodes' starts.
type starts struct {
	disks      crashfs.Disks
	record     bool // the first start
	hasty      bool // see hurry
	gaveUp     bool // haste has ended some reads early
	recoveries []*crashfs.Recording
	// quiet is how long the nodes start undisturbed by probes. took is how long their latest start has taken.
	quiet, took time.Duration

	mu      sync.Mutex
	running bool                    // the run has started the nodes, and has not kept their output yet
	output  map[crashfs.Disk]string // of all earlier starts
}

// keepOutput adds what the programs have printed since their latest start.
func (c *starts) keepOutput(ctx context.Context) error {
	if !c.running {
		return nil
	}
	c.running = false
	return eachFolder(c.disks.DataFolders(), func(_ int, d crashfs.Disk) error {
		_, _, output, err := c.disks.Ended(ctx, d)
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.output == nil {
			c.output = map[crashfs.Disk]string{}
		}
		c.output[d] += output
		return err
	})
}

// logs returns the output of all starts. The containers' own logs also have that of other crash states.
func (c *starts) logs() (all []logs.Log) {
	byName := func(a, b crashfs.Disk) int { return strings.Compare(a.Node+a.Container, b.Node+b.Container) }
	for _, d := range slices.SortedFunc(maps.Keys(c.output), byName) {
		all = append(all, logs.Log{Node: d.Node, Name: d.Container + ".log", Reader: strings.NewReader(c.output[d])})
	}
	return all
}

// Logs implements cluster.Logs.
func (c *starts) Logs(_ context.Context, node string) (map[string]io.ReadCloser, error) {
	files := map[string]io.ReadCloser{}
	for _, l := range c.logs() {
		if l.Node == node {
			files[l.Name] = io.NopCloser(l.Reader)
		}
	}
	return files, nil
}

// crashCoverage replaces the coverage rules for a crash state. A few operations are enough for it, but
// those of each step must have succeeded.
func crashCoverage() checker.Checker {
	return checker.Func(coverage.New(coverage.Options{}).Name(), func(_ context.Context, h *history.History) checker.Result {
		var starts []time.Duration
		for _, s := range faults.Spans(h) {
			if s.Effect == history.Restarts {
				starts = append(starts, s.Start)
			}
		}
		var d coverage.Detail
		for i, name := range []string{"the crash", "the restart"} {
			from, to := history.Forever, history.Forever
			if i < len(starts) {
				from = starts[i]
			}
			if i+1 < len(starts) {
				to = starts[i+1]
			}
			rule := coverage.Rule{Rule: "operations succeed after " + name}
			done, open := answered(h, from, to)
			rule.Got, rule.Met = fmt.Sprintf("%d, and %d keys without an answer", done, open), done > 0 && open == 0
			if !rule.Met {
				rule.Missing = "not all operations were answered after " + name
			}
			d.Rules = append(d.Rules, rule)
		}
		d.Missing = coverage.Missing(d.Rules)
		d.Enough = d.Missing == nil
		r := checker.Result{Ops: h.Len(), Detail: d, Reason: strings.Join(d.Missing, "; ")}
		if d.Enough {
			r.Verdict = checker.Valid
		}
		return r
	})
}

// answered counts the successful operations that were invoked in a period, and the keys on which all have
// failed.
func answered(h *history.History, from, to time.Duration) (done, open int) {
	keys := map[string]bool{}
	for op := range h.Len() {
		if h.Invoke(op) < from || h.Invoke(op) >= to {
			continue
		}
		key := h.Keys()[h.KeyID(op)]
		ok := h.Type(op) == history.OK
		if keys[key] = keys[key] || ok; ok {
			done++
		}
	}
	for _, ok := range keys {
		if !ok {
			open++
		}
	}
	return done, open
}
