package runner

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker/uses"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/live"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// aftermath is how long after a fault the progress still expects errors. Nodes restart and elect a leader meanwhile.
const aftermath = 10 * time.Second

// source distributes operations to the workers, and counts their results.
type source struct {
	mu      sync.Mutex
	g       generator.Generator
	observe func(history.Event, time.Duration) // see workloads.Instance.Observe
	rng     *rand.Rand
	seen    map[string]bool
	order   []string // keys, in the order of first use
	tally   tally
	good    map[string]int // kind of operation → number of successes
	served  map[string]int // node → number of its successful answers; nil until servedBy is first called
	// faulted is the time at which a fault last began or ended. The map `successes` counts the
	// successful operations of each kind since this time.
	faulted   time.Duration
	successes map[string]int
}

func newSource(g generator.Generator, rng *rand.Rand) *source {
	return &source{g: g, rng: rng, seen: map[string]bool{}, good: map[string]int{}}
}

// next returns the next operation for a worker. The worker must perform it.
func (s *source) next(c generator.Context) generator.Step {
	s.mu.Lock()
	defer s.mu.Unlock()
	c.Rand = s.rng
	step, g := s.g.Next(c)
	s.g = g
	if step.Kind != generator.Do {
		return step
	}
	step.Op.Process, step.Op.Type = c.Process, history.Invoke
	s.noteKeys(&step.Op)
	s.g = s.g.Update(c, step.Op)
	return step
}

// noteKeys records the keys that an operation uses. For a transaction, these are the keys of its
// parts.
func (s *source) noteKeys(op *history.Event) {
	mops := []history.Mop{{Key: op.Key}}
	if _, list := op.Value.([]any); op.Key == "" && (list || op.F == uses.Txn) {
		if parts, err := history.MopsIn(make([]history.Mop, 0, 20), op.Value); err == nil {
			mops = parts
		}
	}
	for _, m := range mops {
		if !s.seen[m.Key] {
			s.seen[m.Key] = true
			s.order = append(s.order, m.Key)
		}
	}
}

// complete reports an operation's outcome and duration to the generator. duringFault is set if a fault is active.
func (s *source) complete(c generator.Context, done history.Event, took time.Duration, duringFault bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c.Rand = s.rng
	s.g = s.g.Update(c, done)
	if s.observe != nil {
		s.observe(done, done.Time-took)
	}
	afterFault := s.faulted > 0 && done.Time-took < s.faulted+aftermath
	s.tally.add(&done, took, duringFault || afterFault)
	kind := uses.Kind(done)
	if done.Type == history.OK {
		s.good[kind]++
	}
	if s.served != nil && done.Type == history.OK {
		s.served[cmp.Or(done.Server, done.Node)]++
	}
	if s.successes != nil && (done.Type == history.OK || done.Observed != nil) && done.Time-took >= s.faulted {
		s.successes[kind]++
	}
}

// servedBy returns how many operations have succeeded at a node since the first call.
func (s *source) servedBy(node string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.served == nil {
		s.served = map[string]int{}
	}
	return s.served[node]
}

// fault records that a fault began or ended at the given time of the history.
func (s *source) fault(at time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faulted, s.successes = max(s.faulted, at), map[string]int{}
}

// recovered reports whether each kind of operation has succeeded at least minTotal times overall
// and minSinceFault times since the last fault. It returns true if there were no faults.
func (s *source) recovered(kinds []string, minTotal, minSinceFault int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.successes == nil || !slices.ContainsFunc(kinds, func(f string) bool { return s.good[f] < minTotal || s.successes[f] < minSinceFault })
}

// extend lets the main phase's generator continue until a later time.
func (s *source) extend(until time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.g = generator.Extend(s.g, until)
}

// restart replaces the generator, but keeps all counts.
func (s *source) restart(g generator.Generator) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.g = g
}

// watch copies the counts into a snapshot for the progress display.
func (s *source) watch(into *live.Snapshot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tally.fill(into)
}

func (s *source) counts() (ok, fail, info int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tally.ok, s.tally.fail, s.tally.info
}

func (s *source) keys() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.order
}

// inform lets the source report each outcome to the workload. Errors are grouped only if a display shows them.
func (s *source) inform(observe func(history.Event, time.Duration), isShown bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.observe, s.tally.unseen = observe, !isShown
}
