// Package guarantees finds out what a client program guarantees. It records the requests of a few short
// scenarios, and then plays them again with each fault at each request. It knows no command and no mistake:
// the checkers decide.
package guarantees

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/engine/intercept"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/engine/scenario"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/workloads"
)

// Options are the limits of a search.
type Options struct {
	// Folder gets the runs that show something.
	Folder string
	// For is how long the search starts new scenarios. Deeper is how much of this it may spend on second faults.
	For, Deeper time.Duration
	// Enough, if not 0, replaces For once a mistake is known. Second faults are then left out.
	Enough time.Duration
	// Mistakes ends the search when it has found this many; 0 means no limit.
	Mistakes int
	// Replays is how often each mistake is repeated.
	Replays int
	// Parallel is the number of scenarios at the same time; 0 lets the programs' start-up time decide.
	Parallel int
	Log      func(format string, args ...any)
}

type search struct {
	Options

	job      job.Job
	host     *runner.SharedCluster
	workload *workloads.Instance
	timeout  time.Duration // of an operation
	began    time.Time
	renews   bool
	teams    []*runner.ClientPool
	// usual has the messages of each scenario without faults.
	usual map[string][]intercept.Entry

	mu       sync.Mutex
	results  []*result
	omitted  []string // sentences on what was not tried
	progress time.Time
	failed   error
}

// Search tries the client program of a job. If ctx is canceled, it returns what it has found so far.
func Search(ctx context.Context, session runner.Session, j job.Job, o Options) (_ Report, err error) {
	s := &search{Options: o, job: j, usual: map[string][]intercept.Entry{}}
	s.timeout = spec.Subset(spec.RunOptions(), j.Test().Options).Duration("timeout")
	if s.host, err = session.StartCluster(ctx, j); err != nil {
		return Report{}, err
	}
	defer func() { err = errors.Join(err, s.dismiss(), s.host.Close(ctx)) }()
	s.workload, s.began = s.host.Workload(), time.Now()
	baselines, err := s.record(ctx)
	if err != nil {
		return Report{}, err
	}
	singles := s.try(ctx, singleFaults, s.singles(baselines), s.For)
	retries, pairs := s.seconds(singles)
	elapsed := time.Since(s.began)
	deadline := elapsed + min(s.Deeper, (s.For-elapsed)/2) // the faults of nodes need time too
	if s.mistakes() > 0 && s.Enough > 0 {
		deadline = 0
	}
	s.try(ctx, afterFaults, retries, deadline)
	s.try(ctx, pairsOfFaults, pairs, deadline)
	s.confirm(ctx)
	// Faults of nodes come last, since a cluster may behave strangely for a while after them.
	s.tryNodes(ctx, baselines)
	s.confirm(ctx)
	report := s.report()
	return report, errors.Join(s.failed, s.tidy(report))
}

func (s *search) isLock() bool { return s.workload.Name == "lock" }

// record plays each scenario without faults, and returns those in which nothing went wrong.
func (s *search) record(ctx context.Context) (sound []*result, err error) {
	var points []point
	for _, x := range scenario.All(s.workload) {
		points = append(points, point{scenario: x})
	}
	s.hire(1)
	baselines := s.try(ctx, noFaults, points[:1], s.For)
	first := baselines[0]
	if first.Broken != nil && ctx.Err() == nil {
		return nil, badinput.Errorf("%w; its standard error is in %s", first.Broken, first.Folder)
	}
	s.renews = first.Renews
	s.hire(s.lanes(first.Startup))
	baselines = append(baselines, s.try(ctx, noFaults, points[1:], s.For)...)
	var wrong []string
	for _, r := range baselines {
		var omitted int
		s.usual[r.scenario.Name], omitted = targets(r.scenario, r.Messages)
		switch {
		case r.hasMistake() && r.Verdict == checker.Invalid:
			wrong = append(wrong, r.scenario.Name)
		case r.decided():
			sound = append(sound, r)
		}
		if omitted > 0 {
			s.omit("%d requests in the scenario %s that repeat a command more than %d times", omitted, r.scenario.Name, namesTried)
		}
	}
	if wrong != nil {
		s.omit("faults in the scenarios that go wrong without them (%s)", strings.Join(wrong, ", "))
	}
	return sound, s.failed
}

func (s *search) omit(format string, args ...any) {
	s.omitted = append(s.omitted, fmt.Sprintf(format, args...))
}

// messages returns what faults strike in a scenario: the requests that no other one has, and a holder.
func (s *search) messages(x scenario.Scenario) []intercept.Entry {
	all := slices.Clone(s.usual[x.Name])
	for _, other := range x.Like {
		all = unlike(all, s.usual[other])
	}
	if x.Holds {
		all = slices.Insert(all, 0, intercept.Entry{})
	}
	return all
}

// singles returns each fault at each request.
func (s *search) singles(baselines []*result) (all []point) {
	var again []point // their diagrams are the longest, so they come last
	for _, v := range s.variants() {
		for _, b := range baselines {
			points := b.with([]variant{v}, s.messages(b.scenario))
			if b.scenario.Again {
				again = append(again, points...)
			} else {
				all = append(all, points...)
			}
		}
	}
	return append(all, again...)
}

// seconds returns the points with a second fault, after a first one that did no harm. retries are those at
// requests that appear only after a fault; each such request counts once. Both are in a random order.
func (s *search) seconds(singles []*result) (retries, pairs []point) {
	known := map[string][]place{}
	for name, messages := range s.usual {
		for _, m := range messages {
			known[name] = append(known[name], placeOf(m))
		}
	}
	for _, r := range singles {
		if !r.decided() || r.violations != nil || r.scenario.Again {
			continue
		}
		messages, _ := targets(r.scenario, r.Messages)
		struck := slices.IndexFunc(messages, func(m intercept.Entry) bool { return m.Note != "" })
		if struck < 0 {
			continue
		}
		for _, m := range messages[struck+1:] {
			points := r.with(s.variants(), []intercept.Entry{m})
			if name := r.scenario.Name; slices.Contains(known[name], placeOf(m)) {
				pairs = append(pairs, points...)
			} else {
				known[name] = append(known[name], placeOf(m))
				retries = append(retries, points...)
			}
		}
	}
	rng := rand.New(rand.NewPCG(s.job.Test().Seed, 0))
	for _, points := range [][]point{retries, pairs} {
		rng.Shuffle(len(points), func(i, j int) { points[i], points[j] = points[j], points[i] })
	}
	return retries, pairs
}

// candidatesTried limits the runs of one mistake that are replayed in search of one that always repeats.
const candidatesTried = 3

// confirm replays a run of each mistake with new programs. A mistake that never repeats may have been caused
// by an earlier scenario, or by a machine too busy to renew a lease.
func (s *search) confirm(ctx context.Context) {
	for _, row := range s.rows() {
		candidates := s.showing(row, Mistake)
		for _, r := range candidates[:min(len(candidates), candidatesTried)] {
			if r.replays == nil && s.Replays > 0 {
				s.replay(ctx, r)
			}
			if r.repeats(row) == len(r.replays) {
				break
			}
		}
	}
}

func (s *search) replay(ctx context.Context, r *result) {
	s.Log("replaying: %v", r.point)
	s.fail(s.dismiss())
	again := make([]*result, s.Replays)
	for i := range again {
		again[i] = &result{point: r.point, stage: replayed}
	}
	s.playAll(ctx, again, func() bool { return true })
	if ctx.Err() == nil {
		r.replays = again
	}
	s.results = append(s.results, again...)
}
