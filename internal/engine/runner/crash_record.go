package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/crashfs"
	"github.com/faultline-dev/faultline/rundir"
)

// clockSamples is how often the nodes' clock is compared with that of the history, before and after the rounds.
const clockSamples = 8

// Record lets the clients work in short bursts, between and during maintenance. In a cluster, one follower is
// cut off for a while. Record must be called once, before the first crash state is tried.
func (c *CrashHost) Record(ctx context.Context) (*Recording, error) {
	r, err := c.newRun(c.job, nil)
	if err != nil {
		return nil, err
	}
	rec := &Recording{Folders: c.disks.DataFolders()}
	r.instead = func(ctx context.Context, clock func() time.Duration) error {
		before, err := compareClocks(ctx, c.disks, clock)
		if err != nil {
			return err
		}
		r.playRounds(ctx, clock, &silence{disks: c.disks})
		after, err := compareClocks(ctx, c.disks, clock)
		rec.ahead = span{min(before.least, after.least), max(before.most, after.most)}
		return err
	}
	if err := errors.Join(r.record(ctx), ctx.Err()); err != nil {
		return nil, err
	}
	if rec.Files, err = recorded(ctx, c.disks); err != nil {
		return nil, err
	}
	h := r.kept.History(true)
	rec.index(slices.Collect(h.Events()), r.Workload.Pure)
	return rec, r.reviewRecording(ctx, rec, h)
}

// reviewRecording returns an error if the states of a recording cannot tell anything about crashes.
func (r *run) reviewRecording(ctx context.Context, rec *Recording, h *history.History) error {
	if rundir.CountOps(h).OK == 0 || len(rec.writes) <= nextWrites {
		return errors.New("too few writes succeeded in the recording")
	}
	for _, c := range r.Workload.Checkers(promiseOf(r.Record), budgetOf(r.Record)) {
		if found := check(ctx, c, h, r.Record.Check.Timeout); found.Verdict == checker.Invalid && found.Anomalies != nil {
			return fmt.Errorf("the recording shows %s without any crash", found.Anomalies[0].Name)
		}
	}
	return nil
}

// recorded returns the recordings of all data folders.
func recorded(ctx context.Context, disks crashfs.Disks) ([]*crashfs.Recording, error) {
	folders := disks.DataFolders()
	all := make([]*crashfs.Recording, len(folders))
	err := eachFolder(folders, func(i int, d crashfs.Disk) (err error) {
		all[i], err = disks.Recorded(ctx, d)
		return err
	})
	return all, err
}

// compareClocks returns how far the clock of the file operations is ahead. All containers share that clock.
func compareClocks(ctx context.Context, disks crashfs.Disks, clock func() time.Duration) (span, error) {
	ahead := span{-history.Forever, history.Forever}
	for range clockSamples {
		sent := clock()
		there, err := disks.Clock(ctx, disks.DataFolders()[0])
		if err != nil {
			return ahead, err
		}
		ahead.least = max(ahead.least, there-clock())
		ahead.most = min(ahead.most, there-sent)
	}
	return span{min(ahead.least, ahead.most), max(ahead.least, ahead.most)}, nil // a remote clock can drift
}
