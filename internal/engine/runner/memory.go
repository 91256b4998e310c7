package runner

import (
	"context"
	"errors"
	"io"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/engine/judge"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/rundir"
)

// Tried is the result of a run that was kept in memory.
type Tried struct {
	rundir.Results

	History *history.History
	// Plan is the schedule of faults as executed.
	Plan nemesis.Plan
}

// Try runs the test like Run, but keeps the history in memory. It needs no Folder and writes no
// reports. It is for simulated runs, which can be repeated exactly.
func Try(ctx context.Context, t Test) (Tried, error) {
	t.Folder = nil
	if err := t.defaults(); err != nil {
		return Tried{}, err
	}
	r := newRun(t)
	err := r.performWithDeadline(ctx)
	tried := Tried{Plan: r.executed}
	if err != nil {
		return tried, err
	}
	tried.History = r.kept.History(true)
	e := judge.Evidence{Test: r.Record, History: tried.History}
	tried.Results, err = judge.Check(context.WithoutCancel(ctx), t.Workload.Workload, e)
	return tried, err
}

// journal creates the history's file. If the run has no folder, the history is only kept in memory.
func (r *run) journal() (to io.Writer, closed func() error, err error) {
	if r.Folder == nil {
		return io.Discard, func() error { return nil }, nil
	}
	file, err := r.Folder.CreateHistory()
	if err != nil {
		return nil, nil, err
	}
	return file, func() error { return errors.Join(file.Sync(), file.Close()) }, nil
}

// keep adds an event to the history in memory.
func (r *run) keep(op history.Event) {
	if err := r.kept.Add(op); err != nil {
		r.problems.add("the history cannot be written: " + err.Error())
	}
}
