package clockd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/docker/pods/clock"
)

// watchEvery is the interval at which the changer looks for new processes, to change their clocks
// as well.
const watchEvery = 20 * time.Millisecond

// changer changes the clocks of all processes in its pid namespace except its own.
type changer struct {
	mu    sync.Mutex
	skew  *clock.Skew // nil before the first change
	known map[int]*held
}

// held is a process with the skew that was applied to it.
type held struct {
	*process
	skew clock.Skew
}

// newChanger returns an error if clocks cannot be changed on this machine.
func newChanger() (*changer, error) {
	if err := supported(); err != nil {
		return nil, err
	}
	return &changer{known: map[int]*held{}}, nil
}

// Run handles requests at address until ctx is done.
func Run(ctx context.Context, address string, key agent.Key) error {
	h, err := newChanger()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { h.watch(ctx) })
	err = agent.ServeSide(ctx, address, key, h.answer)
	cancel()
	watching.Wait()
	return err
}

// watch changes the clocks of new processes until ctx is done.
func (h *changer) watch(ctx context.Context) {
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			h.mu.Lock()
			_ = h.apply() // after an error, the next tick tries again
			h.mu.Unlock()
		}
	}
}

// answer handles a request.
func (h *changer) answer(_ context.Context, body json.RawMessage) (any, error) {
	var q clock.Request
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, fmt.Errorf("clock: cannot parse the request: %w", err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	var a clock.Answer
	if q.Skew != nil {
		s := *q.Skew
		if s.Rate <= 0 {
			return nil, fmt.Errorf("clock: the rate is %v; it must be greater than 0", s.Rate)
		}
		if s.Since == 0 {
			s.Since = realtime()
		}
		a.Since, h.skew = s.Since, &s
		if err := h.apply(); err != nil {
			return nil, err
		}
	}
	var err error
	a.Readings, err = h.read()
	return a, err
}

// otherProcesses returns the IDs of all processes except this one and the supervisor that started it.
func otherProcesses() ([]int, error) {
	all, err := numericNames("/proc")
	all = slices.DeleteFunc(all, func(pid int) bool { return pid == os.Getpid() || pid == os.Getppid() })
	slices.Sort(all)
	return all, err
}

// apply applies the requested skew to every process that does not have it yet. Paused processes are
// skipped; watch retries them later.
func (h *changer) apply() error {
	if h.skew == nil {
		return nil
	}
	pids, err := otherProcesses()
	if err != nil {
		return err
	}
	seen := map[int]*held{}
	var errs []error
	for _, pid := range pids {
		p := h.known[pid]
		if p != nil && p.skew == *h.skew && p.hasStub() {
			seen[pid] = p
			continue
		}
		p, err := h.change(pid)
		if err != nil && alive(pid) {
			errs = append(errs, err)
		}
		if p != nil {
			seen[pid] = p
		}
	}
	h.known = seen
	return errors.Join(errs...)
}

// errFrozen means that the container engine has paused the process. Its clocks can be changed when
// it continues.
var errFrozen = errors.New("the process is paused")

// change changes the clocks of a process if necessary.
func (h *changer) change(pid int) (*held, error) {
	p, err := find(pid)
	if err != nil {
		return nil, err
	}
	if !p.patched() && h.skew.IsNeutral() {
		return nil, nil
	}
	if err := p.set(*h.skew); err != nil {
		if errors.Is(err, errFrozen) {
			err = nil
		}
		return nil, err
	}
	return &held{process: p, skew: *h.skew}, nil
}

// alive reports whether a process exists and is neither a zombie nor a kernel thread.
func alive(pid int) bool {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	return err == nil && len(b) > 0
}

// read returns the clocks of all processes.
func (h *changer) read() ([]clock.Reading, error) {
	pids, err := otherProcesses()
	if err != nil {
		return nil, err
	}
	return readClocks(pids, find)
}

// readClocks skips a process that it may not inspect, such as the engine's own during a health check.
// If it may inspect none, it returns an error.
func readClocks(pids []int, find func(pid int) (*process, error)) ([]clock.Reading, error) {
	var out []clock.Reading
	var denied error
	for _, pid := range pids {
		p, err := find(pid)
		var ahead int64
		if err == nil {
			ahead, err = p.ahead()
		}
		switch {
		case err == nil:
			out = append(out, clock.Reading{PID: pid, Ahead: ahead})
		case alive(pid):
			return nil, err
		case errors.Is(err, os.ErrPermission):
			denied = err
		}
	}
	if len(out) == 0 && denied != nil {
		return nil, fmt.Errorf("clock: the host forbids tracing the container's processes, as AppArmor can: %w", denied)
	}
	return out, nil
}
