package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A deadline ends a run that hangs.
type deadline struct {
	runtime cluster.Runtime
	limits  Limits
	planned time.Duration  // the length of the main phase
	folder  *rundir.Folder // gets the stack traces of a run that hangs; may be nil
	// recoveryLimit replaces limits.Settle once the start has shown how slow the nodes are.
	recoveryLimit func() time.Duration
	stage         func() string

	overtime atomic.Int64
}

func newDeadline(t *Test, overtime time.Duration, recoveryLimit func() time.Duration, stage func() string) *deadline {
	overtime += t.Plan.Patience
	if pace := t.Plan.Pace; pace != nil {
		overtime += pace.Longest
	}
	return &deadline{
		runtime: t.Runtime, limits: t.Limits, planned: t.first().Record.Time + overtime, folder: t.first().Folder,
		recoveryLimit: recoveryLimit, stage: stage,
	}
}

// allowFor extends the deadline by the time that some further work needs, and returns that time.
func (d *deadline) allowFor(work time.Duration) time.Duration {
	d.overtime.Add(int64(work))
	return work
}

// enforce calls work, and cancels it at the deadline. If it does not end soon after that, enforce returns errHangs and
// no longer waits. A panic becomes an error.
func (d *deadline) enforce(ctx context.Context, work func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var over atomic.Bool
	var err error
	rt := d.runtime
	wait := rt.Go(func() {
		defer over.Store(true)
		defer func() {
			if p := recover(); p != nil {
				err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
			}
		}()
		err = work(ctx)
	})
	end := rt.Now() + d.limits.total(d.planned)
	always := context.WithoutCancel(ctx)
	for poll := 5 * time.Millisecond; !over.Load(); poll = min(2*poll, 50*time.Millisecond) {
		_ = rt.Sleep(always, poll)
		switch now := rt.Now(); {
		case over.Load() || now < end+d.extension():
		case ctx.Err() == nil:
			d.dump()
			cancel()
			end = now + d.limits.Down
		default:
			return fmt.Errorf("%w; it hangs in stage %q%s", errHangs, d.stage(), d.dumped())
		}
	}
	wait()
	return err
}

// extension returns how much more time the run needs than it had planned, because its store is slow.
func (d *deadline) extension() time.Duration {
	return settlings*(d.recoveryLimit()-d.limits.Settle) + time.Duration(d.overtime.Load())
}

var errHangs = errors.New("the run did not end within its time limits")

const goroutinesFile = "goroutines.txt"

func (d *deadline) dumped() string {
	if d.folder == nil {
		return ""
	}
	return "; stack traces: " + filepath.Join(d.folder.Path, goroutinesFile)
}

// dump writes the stack traces of all goroutines to the folder.
func (d *deadline) dump() {
	if d.folder == nil {
		return
	}
	buf := make([]byte, 4<<20)
	buf = buf[:runtime.Stack(buf, true)]
	_ = os.WriteFile(filepath.Join(d.folder.Path, goroutinesFile), buf, 0o600)
}
