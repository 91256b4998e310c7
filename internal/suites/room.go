package suites

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/cluster/usage"
	"github.com/faultline-dev/faultline/internal/base/machineload"
	"github.com/faultline-dev/faultline/internal/run/runner"
)

// AsManyAsFit is a value of Options.Parallel. With it, a further run starts whenever the machine has idle processors.
const AsManyAsFit = -1

const (
	// lookEvery is the length of one measurement of the idle processors.
	lookEvery = 500 * time.Millisecond
	// looksAveraged measurements outlast an election, in which a run needs almost no processor time.
	looksAveraged = 8
	// A run is expected to need baseNeed processors for its containers, and one more for each ratePerProcessor
	// operations a second. That fits etcd. The estimate counts only until the run has been measured.
	baseNeed         = 0.25
	ratePerProcessor = 1000
	// fullSpeedNeed is that of a run without a limit on its rate: one processor for its clients, and one for its servers.
	fullSpeedNeed = 2
	// spare processors must stay idle. On a machine with two, tasks would otherwise wait for a processor so often that
	// the runs count as overloaded.
	spare = 0.3
)

// A room decides when a further run may start beside those in progress.
type room struct {
	parallel int
	look     func(context.Context) load
	// left wakes the caller of enter when a run has ended.
	left chan struct{}
	// seated counts the runs in progress, and is also held until close is called. alone lets one run work after that.
	seated sync.WaitGroup
	alone  chan struct{}

	mu    sync.Mutex
	seats map[*seat]bool
	// looks has the latest numbers of idle processors.
	looks    []float64
	crowding crowding
	// most is how many clusters the machine holds. It is 0 until the first cluster has started, which may have to
	// build an image.
	most int
}

// A load is one measurement of the machine.
type load struct {
	// idle is a number of processors, and waiting the share of the time in which some task waited for a processor.
	idle, waiting float64
}

func measureLoad(ctx context.Context) load {
	waiting := machineload.Waiting()
	idle := machineload.Idle(ctx, lookEvery)
	return load{idle: idle, waiting: waiting()}
}

// A seat is the place of one run in a room.
type seat struct {
	room *room
	// need is the result of needOf.
	need float64
	// isInTurn is set if no earlier run was waiting when this one started.
	isInTurn bool
	// isUp is set once the run's nodes serve. looks counts the measurements since then.
	isUp  bool
	looks int
	// isCrowded is set if another run was in progress at the same time.
	isCrowded bool
	isAlone   bool
}

// newRoom returns a room, which the caller must close when no further run will enter.
func newRoom(parallel int) *room {
	r := &room{parallel: parallel, look: measureLoad, seats: map[*seat]bool{}}
	r.left, r.alone = make(chan struct{}, 1), make(chan struct{}, 1)
	r.seated.Add(1)
	return r
}

func (r *room) close() { r.seated.Done() }

// needOf estimates how many processors a run of the case uses.
func needOf(c Case) float64 {
	if c.Test.Rate <= 0 {
		return fullSpeedNeed
	}
	return min(fullSpeedNeed, baseNeed+c.Test.Rate/ratePerProcessor)
}

// enter waits until one of the waiting runs may start, and returns its index. needs has their results of needOf, in
// the order of the suite. The seat is nil if ctx ends first. Only one task may call enter.
func (r *room) enter(ctx context.Context, needs []float64) (int, *seat) {
	for ctx.Err() == nil {
		if i, s := r.admit(needs); s != nil {
			return i, s
		}
		r.awaitChange(ctx)
	}
	return 0, nil
}

// admit gives a seat to the next run, or returns nil.
func (r *room) admit(needs []float64) (int, *seat) {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := r.next(needs)
	if i < 0 {
		return 0, nil
	}
	s := &seat{room: r, need: needs[i], isInTurn: i == 0}
	for other := range r.seats {
		other.isCrowded, s.isCrowded = true, true
	}
	r.seats[s] = true
	r.seated.Add(1)
	return i, s
}

// next returns the index of the run that may start now, or -1. If the first one does not fit, a lighter one may
// overtake it. That ends with the runs before the first one, so that it cannot starve.
func (r *room) next(needs []float64) int {
	switch {
	case len(r.seats) == 0, len(r.seats) < r.parallel:
		return 0
	case r.parallel != AsManyAsFit, len(r.seats) >= r.most:
		return -1
	}
	free, seated := r.free(), r.seatedNeed()
	isCalm := func(need float64) bool { return r.crowding.waitingAt(seated+need) <= maxWaiting }
	fits := func(need float64) bool { return need <= free && isCalm(need) }
	isInTurn := func(s *seat) bool { return s.isInTurn }
	switch {
	case fits(needs[0]):
		return 0
	case needs[0] == fullSpeedNeed: // it would overload those that have overtaken it
		return -1
	case slices.ContainsFunc(slices.Collect(maps.Keys(r.seats)), isInTurn):
		return slices.IndexFunc(needs, fits)
	case isCalm(needs[0]):
		return 0
	}
	return -1
}

// seatedNeed adds up the needs of the runs in progress.
func (r *room) seatedNeed() (need float64) {
	for s := range r.seats {
		need += s.need
	}
	return need
}

// free returns how many processors further runs may use. The measurements do not show the whole need of a run that has
// just started. A run at full speed keeps its need, since it takes whatever is left.
func (r *room) free() float64 {
	free := -spare
	for _, idle := range r.looks {
		free += idle / looksAveraged
	}
	for s := range r.seats {
		unmeasured := max(0, 1-float64(s.looks)/looksAveraged)
		if s.need == fullSpeedNeed {
			unmeasured = 1
		}
		free -= s.need * unmeasured
	}
	return free
}

// awaitChange waits for the next measurement or, if the number of runs is fixed, for the end of a run.
func (r *room) awaitChange(ctx context.Context) {
	if r.parallel == AsManyAsFit {
		r.note(r.look(ctx))
		return
	}
	select {
	case <-r.left:
	case <-ctx.Done():
	}
}

// note adds a measurement.
func (r *room) note(l load) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.looks = latest(append(r.looks, l.idle), looksAveraged)
	isAnyUp, hasFullSpeed := false, false
	for s := range r.seats {
		if s.isUp {
			s.looks++
			isAnyUp = true
		}
		hasFullSpeed = hasFullSpeed || s.need == fullSpeedNeed
	}
	// The start of a cluster mostly waits, and a run at full speed fills any machine. Neither says what a run costs.
	if isAnyUp && !hasFullSpeed {
		r.crowding.note(r.seatedNeed(), l.waiting)
	}
}

func latest(values []float64, n int) []float64 { return values[max(0, len(values)-n):] }

// metered returns a context in which the run tells the room that its nodes serve, and what they cost.
func (s *seat) metered(ctx context.Context) context.Context {
	if s.room.parallel != AsManyAsFit {
		return ctx
	}
	return runner.WithMeter(ctx, s.noteStart)
}

func (s *seat) noteStart(cost usage.Usage) {
	most := cost.Clusters()
	processors, isAll := machineload.Usable(cost.MachineProcessors)
	if !isAll { // the idle processors may be out of reach
		most = min(most, processors)
	}
	s.room.mu.Lock()
	defer s.room.mu.Unlock()
	s.isUp, s.room.most = true, most
}

// mayBeDisturbed reports whether the room itself has put other runs beside this one. With a fixed number of runs at a
// time, the user has done that.
func (s *seat) mayBeDisturbed() bool {
	s.room.mu.Lock()
	defer s.room.mu.Unlock()
	return s.room.parallel == AsManyAsFit && s.isCrowded && !s.isAlone
}

// beAlone waits until all other runs have ended, or wait to be alone too. None of those then works until leave is called.
func (s *seat) beAlone() {
	s.leave()
	s.room.seated.Wait()
	s.room.alone <- struct{}{}
	s.isAlone = true
}

func (s *seat) leave() {
	r := s.room
	if s.isAlone {
		<-r.alone
		return
	}
	r.mu.Lock()
	delete(r.seats, s)
	r.mu.Unlock()
	r.seated.Done()
	select {
	case r.left <- struct{}{}:
	default:
	}
}
