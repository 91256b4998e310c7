package guarantees

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/engine/scenario"
	"github.com/faultline-dev/faultline/internal/engine/scenariorun"
	"github.com/faultline-dev/faultline/rundir"
)

const (
	// Scenarios mostly wait for leases, so many play at once. Their programs may take startupBudget to start,
	// and there are at most maxPrograms of them, which servers and laptops still bear.
	startupBudget = 20 * time.Second
	maxPrograms   = 48
	minLanes      = 3
	// progressEvery is the time between two lines of progress.
	progressEvery = 5 * time.Second
)

// A stage is a kind of points.
type stage string

const (
	noFaults      stage = "scenarios without faults"
	singleFaults  stage = "single faults"
	afterFaults   stage = "faults at requests that follow only a fault, such as retries"
	pairsOfFaults stage = "pairs of faults"
	nodeFaults    stage = "faults of servers"
	replayed      stage = "replays"
)

// A result is a point, and what its run has shown.
type result struct {
	point
	scenariorun.Played

	stage         stage
	played, hasty bool
	violations    []violation
	replays       []*result
}

// decided reports whether the point was tested.
func (r *result) decided() bool {
	return r.played && (r.Verdict != checker.Unknown || r.violations != nil)
}

func (r *result) hasMistake() bool {
	return slices.ContainsFunc(r.violations, func(v violation) bool { return v.answer == Mistake })
}

// violation returns the run's first violation of a guarantee with this answer, or nil.
func (r *result) violation(g row, answer Answer) *violation {
	for i, v := range r.violations {
		if v.row == g && v.answer == answer {
			return &r.violations[i]
		}
	}
	return nil
}

// repeats counts the replays that show a mistake again.
func (r *result) repeats(g row) (n int) {
	for _, again := range r.replays {
		if again.violation(g, Mistake) != nil {
			n++
		}
	}
	return n
}

// showing returns the runs that prove a violation of a guarantee, the clearest first.
func (s *search) showing(g row, answer Answer) (all []*result) {
	for _, r := range s.results {
		if r.stage != replayed && r.violation(g, answer) != nil && (!r.hasty || !g.needsPatience()) {
			all = append(all, r)
		}
	}
	return all
}

// mistakes counts the guarantees that a mistake has violated.
func (s *search) mistakes() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range s.rows() {
		n += min(1, len(s.showing(g, Mistake)))
	}
	return n
}

// lanes returns the number of scenarios at the same time, if one's programs take this long to start.
func (s *search) lanes(startup time.Duration) int {
	programs, _ := scenario.Workers(s.workload)
	affordable := int(startupBudget / max(startup, time.Millisecond))
	return cmp.Or(s.Parallel, max(minLanes, min(affordable, maxPrograms/programs)))
}

func (s *search) hire(lanes int) {
	for len(s.teams) < lanes {
		s.teams = append(s.teams, s.host.NewClientPool())
	}
}

// replace gives a lane new programs.
func (s *search) replace(lane int) error {
	old := s.teams[lane]
	s.teams[lane] = s.host.NewClientPool()
	return old.Close()
}

// dismiss ends all programs.
func (s *search) dismiss() (err error) {
	for lane := range s.teams {
		err = errors.Join(err, s.replace(lane))
	}
	return err
}

// fail ends the search, unless err is nil.
func (s *search) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failed = cmp.Or(s.failed, err)
}

// try plays points until the search has lasted for some time. It returns a result for each, played or not.
func (s *search) try(ctx context.Context, stage stage, points []point, until time.Duration) []*result {
	results := make([]*result, len(points))
	for i, p := range points {
		results[i] = &result{point: p, stage: stage}
	}
	s.results = append(s.results, results...)
	// Quick faults come first, so that a short search has reached every request.
	order := slices.Clone(results)
	slices.SortStableFunc(order, func(a, b *result) int { return cmp.Compare(a.waits(), b.waits()) })
	s.playAll(ctx, order, func() bool {
		elapsed, mistakes := time.Since(s.began), s.mistakes()
		satisfied := s.Mistakes > 0 && mistakes >= s.Mistakes || s.Enough > 0 && mistakes > 0 && elapsed >= s.Enough
		return elapsed < until && !satisfied
	})
	return results
}

// playAll plays points on all lanes while goOn returns true. Either all have the same fault of nodes, or none.
func (s *search) playAll(ctx context.Context, all []*result, goOn func() bool) {
	proceed := func() bool {
		s.mu.Lock()
		failed := s.failed
		s.mu.Unlock()
		return failed == nil && ctx.Err() == nil && goOn()
	}
	if len(all) > 0 && all[0].nodes != "" {
		for wave := range slices.Chunk(all, len(s.teams)) {
			if proceed() {
				s.fail(s.playWave(ctx, wave))
			}
		}
		return
	}
	var next atomic.Int64
	var lanes sync.WaitGroup
	for lane := range s.teams[:min(len(s.teams), len(all))] {
		lanes.Go(func() {
			for i := int(next.Add(1)) - 1; i < len(all) && proceed(); i = int(next.Add(1)) - 1 {
				r := all[i]
				s.fail(s.play(ctx, r, lane, nil))
				if !r.decided() && r.stage == singleFaults && proceed() { // a program's requests can vary
					s.fail(errors.Join(os.RemoveAll(r.Folder), s.play(ctx, r, lane, nil)))
				}
			}
		})
	}
	lanes.Wait()
}

func (s *search) playWave(ctx context.Context, all []*result) error {
	j, err := s.job.WithPlan(all[0].plan())
	if err != nil {
		return err
	}
	plan, _ := j.Plan()
	wave := scenariorun.NewSharedFault(s.host.FaultEnv(), len(all), plan)
	var lanes sync.WaitGroup
	for lane, r := range all {
		lanes.Go(func() { s.fail(s.play(ctx, r, lane, wave)) })
	}
	lanes.Wait()
	return wave.Close(ctx)
}

// play plays one point. Programs that may be confused afterwards are replaced.
func (s *search) play(ctx context.Context, r *result, lane int, wave *scenariorun.SharedFault) error {
	j, err := s.job.WithPlan(r.plan())
	if err != nil {
		return err
	}
	guest := scenariorun.RunOptions{Clients: s.teams[lane], SharedFault: wave}
	guest.ShortTimeouts = r.stage != replayed && s.knowsEndlessWait()
	played, err := scenariorun.Play(ctx, s.host, j, s.Folder, guest)
	if ctx.Err() != nil {
		return os.RemoveAll(played.Folder) // an interrupted run shows nothing
	}
	if err != nil {
		return err
	}
	folder, err := rundir.Open(played.Folder)
	if err != nil {
		return err
	}
	h, err := folder.History()
	if err != nil {
		return err
	}
	violations, err := s.classify(ctx, r.point, played, h)
	if s.isCache() {
		played.Stale = max(played.Stale, staleness(h))
	}
	s.mu.Lock()
	r.Played, r.violations, r.played, r.hasty = played, violations, true, guest.ShortTimeouts
	s.announce(r)
	s.mu.Unlock()
	if r.decided() && violations == nil {
		return errors.Join(err, os.RemoveAll(r.Folder))
	}
	if r.hasMistake() || r.Reason != "" {
		return errors.Join(err, s.replace(lane))
	}
	return err
}

// knowsEndlessWait reports whether a stuck lock or a stale cache is proved. More of them are only counted, and
// are not worth the long wait for a proof.
func (s *search) knowsEndlessWait() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.rows(), func(g row) bool { return g.needsPatience() && s.showing(g, Mistake) != nil })
}

// announce prints the first sign of each mistake, and now and then the progress.
func (s *search) announce(r *result) {
	elapsed := time.Since(s.began).Round(time.Second)
	for _, g := range s.rows() {
		if slices.Equal(s.showing(g, Mistake), []*result{r}) {
			s.Log("%6v  %s: %v", elapsed, r.violation(g, Mistake).anomaly.Name, r.point)
		}
	}
	if r.stage != replayed && r.stage != noFaults && time.Since(s.progress) >= progressEvery {
		s.progress = time.Now()
		c := s.count(r.stage)
		s.Log("%6v  tried %d of %d %s", elapsed, c.Tried, c.Of, r.stage)
	}
}
