package schedules

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/shirou/gopsutil/v4/mem"

	"github.com/faultline-dev/faultline/cluster/usage"
	"github.com/faultline-dev/faultline/internal/base/machineload"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/hunt/schedules/operations"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/runner"
)

const (
	// The search adds few lanes by itself, since each has its servers and three programs. It goes beyond
	// lanesUsual only if the required schedules would not end in time.
	lanesUsual = 8
	lanesMax   = 16
	// lanesPerProcessor keeps to the processors of a container, whose host may look idle.
	lanesPerProcessor = 4
	// A further lane needs idle processors, or it would only slow the others. It needs the memory of three JVMs.
	idleNeeded   = 0.6
	memoryNeeded = 2 << 30
	// watchFor is how long the load is measured. It outlasts the pauses in which lanes wait for each other.
	watchFor = 2 * time.Second
	// payoff is how many times the start of a lane the remaining work must take, to be worth a further one.
	payoff = 2
	// serverStartup is a usual time. That of the first lane says nothing, since it may have built an image.
	serverStartup = 2 * time.Second
	// surveysPerSearch is how much longer than the survey the required schedules take at least, in the examples.
	surveysPerSearch = 3
)

// A lane is a cluster with its programs. Applications choose their own keys, so no two schedules can share one.
type lane struct {
	cluster *runner.SharedCluster
	tester  *operations.Tester
	// informed is set once the tester knows the survey.
	informed bool
	// startup is how long its servers and programs took to start.
	startup time.Duration
	// scenarios has those of which it has played a required case.
	scenarios map[string]bool
	// task is nil while it has no case.
	task *task
	// prove repeats the anomaly of an attempt, and stores the evidence.
	prove func(context.Context, operations.Attempt) (search.Result, error)
}

// openLanes starts the lanes that the user has asked for, or else one.
func (s *scheduleSearch) openLanes(ctx context.Context) error {
	defer s.joinLanes()
	failures := make([]error, max(1, s.Parallel))
	_ = wait.All(len(failures), func(i int) error {
		failures[i] = s.openLane(ctx)
		return nil
	})
	return cmp.Or(failures...) // they all have the same cause
}

// openLane starts a lane, and passes it to s.opened.
func (s *scheduleSearch) openLane(ctx context.Context) error {
	// A cluster needs a job that could be performed.
	first := operations.Scenario{A: s.job.Driver().Declaration().Operations[0]}
	j, err := s.jobOf(operations.Case{Scenario: first})
	if err != nil {
		return err
	}
	l := &lane{}
	if l.cluster, err = s.core.Session.StartCluster(ctx, j); err != nil {
		return err
	}
	l.prove = func(ctx context.Context, a operations.Attempt) (search.Result, error) { return s.store(ctx, l, a) }
	if err := s.startTester(ctx, l, operations.TargetOf(j, l.cluster.Settings().Cluster)); err != nil {
		return errors.Join(err, l.close(ctx))
	}
	s.opened <- l
	return nil
}

func (s *scheduleSearch) startTester(ctx context.Context, l *lane, target operations.Target) (err error) {
	began := time.Now()
	l.tester, err = operations.Open(ctx, target, &s.runs)
	l.startup, l.scenarios = serverStartup+time.Since(began), map[string]bool{}
	return err
}

// growLanes opens further lanes in the background, until stop is called. One lane rarely uses more than one
// processor, and many programs mostly wait.
func (s *scheduleSearch) growLanes(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	began, startup := time.Now(), s.lanes[0].startup
	most := mostLanes(usage.Of(ctx, s.lanes[0].cluster.Settings().Cluster))
	var grower sync.WaitGroup
	grower.Go(func() {
		for lanes := 1; s.Parallel == 0 && lanes < most && ctx.Err() == nil; {
			room, left := s.watch(ctx, began)
			if !room || !s.needsLane(lanes, left, s.Until-s.core.Elapsed(), startup) {
				continue
			}
			if err := s.openLane(ctx); err != nil && ctx.Err() == nil {
				s.core.Progress("going on without further stores: %v", err)
				return
			}
			lanes++
		}
	})
	return func() {
		cancel()
		grower.Wait()
	}
}

// mostLanes returns the limit of the lanes that the search adds by itself. first is the usage of the first lane's
// servers. They may run in a virtual machine that is far smaller than this one.
func mostLanes(first usage.Usage) int {
	allowed, isAll := machineload.Usable(first.MachineProcessors)
	if isAll {
		return first.Fitting(lanesMax)
	}
	return first.Fitting(min(lanesMax, lanesPerProcessor*allowed))
}

// needsLane reports whether one more lane is worth its start. The required schedules still take the time left, and
// the search still has the time budget.
func (o Options) needsLane(lanes int, left, budget, startup time.Duration) bool {
	if lanes >= lanesUsual {
		return left > budget && budget >= payoff*startup
	}
	if o.Deeper == 0 && !o.RequiredOnly { // the other bounds get all the remaining time
		left = budget
	}
	return left >= payoff*startup
}

// watch reports whether the machine has room for a further lane, and estimates the time that the required
// schedules still take.
func (s *scheduleSearch) watch(ctx context.Context, surveyBegan time.Time) (room bool, left time.Duration) {
	before, _ := s.requiredWork()
	allAtWork := len(s.opened) == 0
	room = machineHasRoom(ctx) && allAtWork
	taken, waiting := s.requiredWork()
	if taken == 0 {
		return room, surveysPerSearch * time.Since(surveyBegan)
	}
	return room, watchFor * time.Duration(waiting) / time.Duration(max(1, taken-before))
}

// requiredWork counts the required cases that are known so far.
func (s *scheduleSearch) requiredWork() (taken, waiting int) {
	s.core.Lock()
	defer s.core.Unlock()
	for b := noSwitch; b.required(); b++ {
		taken, waiting = taken+s.counts[b].Of, waiting+s.waiting(b)
	}
	return taken, waiting
}

// machineHasRoom takes the time watchFor.
func machineHasRoom(ctx context.Context) bool {
	idle := machineload.Idle(ctx, watchFor)
	memory, err := mem.VirtualMemoryWithContext(ctx)
	return err == nil && idle >= idleNeeded && memory.Available >= memoryNeeded
}

// joinLanes puts the new lanes to work. While workers run, the caller must hold the core's lock.
func (s *scheduleSearch) joinLanes() {
	for len(s.opened) > 0 {
		s.lanes = append(s.lanes, <-s.opened)
	}
}

func (s *scheduleSearch) closeLanes(ctx context.Context) error {
	s.joinLanes()
	return wait.All(len(s.lanes), func(i int) error { return s.lanes[i].close(ctx) })
}

func (l *lane) close(ctx context.Context) (err error) {
	if l.tester != nil {
		err = l.tester.Close(ctx)
	}
	if l.cluster != nil {
		err = errors.Join(err, l.cluster.Close(ctx))
	}
	return err
}
