package nemesis

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
)

// Plan is a schedule of faults. It can be generated from a seed, written by hand, or taken from an
// earlier run.
type Plan struct {
	Format int
	Seed   uint64
	Time   time.Duration // duration of the part of the run in which faults are possible
	Steps  []Step        // sorted by At
	// Scenario names a script of operations that replaces the random ones. Time then limits its duration.
	Scenario string
	// Rounds replace the steps, and wait for the system instead of the clock. Steps then only records what
	// a run has injected. If Time is not 0, no round begins after it.
	Rounds []Round
	// Leader is the node that should lead before the first round, or "". Some systems elect by the
	// nodes' names, so a replay must begin with the same leader.
	Leader string
	// Pace is nil unless the schedule is dense. It is not stored, and an edit of the schedule removes it.
	Pace *Pace
	// Patience, if set, lets each fault wait until the nodes and the clients have recovered from the one before. It is
	// how much longer than Time the schedule may then take. Like Pace, it is not stored.
	Patience time.Duration
}

// Step is one fault in a schedule.
type Step struct {
	// ID is unique within a schedule.
	ID    string
	Fault string
	Arg   string
	// At is the fault's start time, relative to the start of the schedule. For is its duration.
	At, For time.Duration
	// After optionally names a cluster event, such as an election, that triggers the step. The step
	// waits for the event for at most Step.For. Single-node faults then often target the node where
	// the event occurred.
	After cluster.Moment
	// When, if set, makes the step wait for an event. Unless the step or its argument chooses other
	// nodes, the fault then affects those at which the event happened.
	When *Trigger
	// Until, if set, reverts the fault at an event of another step. The fault still lasts at most For.
	Until *Trigger
	// Targets lists the nodes to affect. If it is empty, the fault chooses nodes at random when it
	// starts. Seed determines these random choices.
	Targets []string
	Opts    map[string]string
	Seed    uint64
	// Done is the result of the step, or nil if the step was not executed.
	Done *Report

	// inTour is set for the steps of a Tour, and isLongCut for its last one. Neither is stored.
	inTour, isLongCut bool
}

// Rand returns a new random number generator seeded with s.Seed.
func (s Step) Rand() *rand.Rand { return rand.New(rand.NewPCG(s.Seed, 0)) }

// Spec returns the fault of the step, as in the flag --nemesis.
func (s Step) Spec() Spec { return Spec{Fault: s.Fault, Arg: s.Arg, Options: s.Opts} }

// Report is the result of a step.
type Report struct {
	ID      string        `json:"id"`
	Fault   string        `json:"fault"`
	Arg     string        `json:"arg,omitempty"`
	Targets []string      `json:"targets"`
	Start   time.Duration `json:"start_ns"` // when the fault had started, by the clock of the run
	End     time.Duration `json:"end_ns"`   // when the fault had been reverted
	Bit     bool          `json:"bit"`
	// Relevant points to false if the fault took effect but cannot influence the system, such as
	// skew of an unused clock. Otherwise it is nil.
	Relevant *bool  `json:"relevant,omitempty"`
	Healed   bool   `json:"healed"`
	Evidence any    `json:"evidence"`
	Gone     any    `json:"gone,omitempty"` // what was measured after the fault was reverted
	Error    string `json:"error,omitempty"`
	// Event is the file or the log line that has fired the step's trigger.
	Event string `json:"event,omitempty"`
}

// Faults returns the schedule's distinct faults in --nemesis syntax, such as "partition:leader".
// The result is never nil.
func (p Plan) Faults() []string {
	names := []string{}
	for _, s := range p.Possible() {
		if name := s.Spec().String(); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// Reports returns the results of all steps that the run has reached, including skipped steps.
func (p Plan) Reports() []Report {
	var r []Report
	for _, s := range p.Steps {
		if s.Done != nil {
			r = append(r, *s.Done)
		}
	}
	return r
}

// Request contains the arguments of NewPlan and RandomPlan.
type Request struct {
	Faults []Fault
	Specs  []Spec // from Parse
	Nodes  int
	// Leader is set if the system can report its leader.
	Leader bool
	Seed   uint64
	Time   time.Duration
	// Interval is the time between the starts of two faults of the same kind; 5 s by default.
	// Per-fault options such as partition.interval override it.
	Interval time.Duration
	// Failover is how long the system needs to replace a failed node; 0 if unknown. Unless an
	// interval is set, faults last longer than this, and so do the pauses between them.
	Failover time.Duration
	// Lease is how long a lock stays with a client that has stopped; 0 for none. Unless an interval is
	// set, faults that stop clients or nodes last at least twice as long.
	Lease time.Duration
	// If Vary is set, RandomPlan also randomizes the fault options that are not in Given. It also
	// makes some faults start right after a cluster event, such as an election.
	Vary  bool
	Given map[string]string
}

// StepsMax is the maximum number of steps in a schedule.
const StepsMax = 10_000

// NewPlan creates a schedule in which each fault starts at regular intervals, and at least once.
// The run begins and ends with a fault-free period. The same request always gives the same
// schedule.
func NewPlan(r Request) (Plan, error) {
	p := Plan{Format: 1, Seed: r.Seed, Time: r.Time}
	if len(r.Specs) == 0 {
		return p, nil
	}
	if r.Time <= 0 {
		return p, fmt.Errorf("a run of %v is too short for faults; use a longer --time", r.Time)
	}
	turns := r.takingTurns()
	for _, s := range r.Specs {
		f, err := Find(r.Faults, s.Fault)
		if err != nil {
			return p, err
		}
		steps, err := turns.steps(f, s, slices.IndexFunc(turns.Specs, func(o Spec) bool { return o.String() == s.String() }))
		if err != nil {
			return p, err
		}
		p.Steps = append(p.Steps, steps...)
	}
	slices.SortStableFunc(numbered(p.Steps), byStart)
	if len(p.Steps) > StepsMax {
		return p, fmt.Errorf("the schedule has %d faults in %v; at most %d are allowed: use a longer --interval", len(p.Steps), r.Time, StepsMax)
	}
	return p, nil
}

func byStart(a, b Step) int { return cmp.Compare(a.At, b.At) }

// takingTurns returns the request without its background faults.
func (r Request) takingTurns() Request {
	r.Specs = slices.DeleteFunc(slices.Clone(r.Specs), func(s Spec) bool {
		f, err := Find(r.Faults, s.Fault)
		return err == nil && f.Background
	})
	return r
}

const defaultInterval = 5 * time.Second

// CausesFailover reports whether a fault can make other nodes take over from the node that it affects.
func CausesFailover(known []Fault, s Spec) bool {
	f, err := Find(known, s.Fault)
	return err == nil && (f.Effect != "" || f.Disks) && s.Arg != cluster.Clients
}

// failoverRound returns the length of one cycle through all faults. Each fault gets 3 × r.Failover:
// half to be active, and half for recovery. The result is 0 if the user has set an interval, or if
// no fault causes a fail-over.
func (r Request) failoverRound() time.Duration {
	causesFailover := func(s Spec) bool { return CausesFailover(r.Faults, s) }
	if r.Failover == 0 || r.Interval > 0 || !slices.ContainsFunc(r.Specs, causesFailover) {
		return 0
	}
	return max(defaultInterval, 3*r.Failover*time.Duration(len(r.Specs)))
}

// cycle is like failoverRound, but longer if the faults would otherwise be too short to end a lease.
// Twice the lease leaves time for the system to notice, and for another client to take the lock.
func (r Request) cycle() time.Duration {
	silences := func(s Spec) bool {
		f, err := Find(r.Faults, s.Fault)
		return err == nil && f.Effect != ""
	}
	cycle, n := r.failoverRound(), len(r.Specs)
	if r.Interval > 0 || !slices.ContainsFunc(r.Specs, silences) {
		return cycle
	}
	if lasts := cmp.Or(cycle/time.Duration(2*n), min(defaultInterval/2, defaultInterval/time.Duration(n)*4/5)); lasts < 2*r.Lease {
		return max(defaultInterval, 4*r.Lease*time.Duration(n))
	}
	return cycle
}

// TwoRounds returns how long a run must be for each fault to cause two fail-overs, or to end leases
// twice, or to reach every node (see Fault.PerNode). It returns 0 if none of these affects the schedule.
func (r Request) TwoRounds() time.Duration {
	const quiet = 3 * time.Second // total fault-free time at the start and end of a run
	cycle := r.takingTurns().cycle()
	rounds := max(2*cycle, r.rolesTime())
	for _, s := range r.Specs {
		if f, err := Find(r.Faults, s.Fault); err == nil && f.PerNode {
			rounds = max(rounds, time.Duration(r.Nodes)*max(defaultInterval, 2*r.Failover))
		}
	}
	if rounds > 0 {
		return (rounds + quiet).Round(time.Second)
	}
	return 0
}

// rhythm is the timing of a fault that starts repeatedly.
type rhythm struct {
	first, last time.Duration // earliest start of the first fault, and latest end of the last fault
	interval    time.Duration
	lasts       time.Duration
	slack       time.Duration // maximum random delay of a start
}

// quietStart returns the length of the period without faults at the beginning of a run.
func quietStart(phase time.Duration) time.Duration { return min(time.Second, phase/10) }

// quietEnd returns the length of the period without faults at the end of a run.
func quietEnd(phase time.Duration) time.Duration { return min(2*time.Second, phase/10) }

// rhythm returns the timing of the fault in r.Specs[i]. By default, the faults take turns, so they
// rarely overlap.
func (r Request) rhythm(f Fault, s Spec, i int) rhythm {
	k := rhythm{first: quietStart(r.Time), last: r.Time - quietEnd(r.Time)}
	window := k.last - k.first
	own, cycle := s.Options.Duration("interval"), r.cycle()
	k.interval = cmp.Or(own, r.Interval, cycle, defaultInterval)
	// In a short run, each fault gets a shorter turn, so that all of them fit.
	turn := min(k.interval, window) / time.Duration(len(r.Specs))
	k.lasts = min(k.interval/2, turn*4/5)
	k.slack = turn / 5
	if own == 0 && cycle > 0 {
		k.slack /= 2
		k.lasts = min(k.lasts, cycle/time.Duration(2*len(r.Specs)))
	}
	k.lasts = max(k.lasts, min(f.Least, window))
	if own := s.Options.Duration("for"); own > 0 {
		k.lasts = min(own, window)
	}
	k.first = min(k.first+time.Duration(i)*turn, k.last-k.lasts)
	k.slack = min(k.slack, k.last-k.lasts-k.first)
	return k
}

// backgroundRhythm returns the timing of a background fault. Its steps follow each other without a
// pause, and each of its variants gets at least one step.
func (r Request) backgroundRhythm(s Spec, variants int) rhythm {
	k := rhythm{first: quietStart(r.Time), last: r.Time - quietEnd(r.Time)}
	window := k.last - k.first
	steps := time.Duration(max(1, variants, int(window/defaultInterval)))
	own, lasts := s.Options.Duration("interval"), s.Options.Duration("for")
	k.interval = cmp.Or(own, max(1, window/steps))
	k.lasts = min(cmp.Or(lasts, k.interval), window)
	return k
}

// steps returns the steps of one fault.
func (r Request) steps(f Fault, s Spec, i int) ([]Step, error) {
	rng := rand.New(rand.NewPCG(r.Seed, hash(s.String())))
	var deck []string
	if s.Arg == "" && f.Deck != nil {
		if deck = f.deck(r.Nodes, r.Leader, s.Options); len(deck) == 0 {
			return nil, fmt.Errorf("%s is not possible with --nodes %d; use more nodes", f.Name, r.Nodes)
		}
		// Shuffle all variants but the first, which is the most likely to find bugs.
		rng.Shuffle(len(deck)-1, func(a, b int) { deck[a+1], deck[b+1] = deck[b+1], deck[a+1] })
		deck = f.rolesFirst(deck)
	}
	var k rhythm
	most := StepsMax + 1
	switch {
	case f.Background:
		k = r.backgroundRhythm(s, len(deck))
	case f.PerNode:
		window := r.Time - quietEnd(r.Time) - quietStart(r.Time)
		r.Interval = max(1, window/time.Duration(max(1, r.Nodes)))
		k, most = r.rhythm(f, s, i), r.Nodes
	default:
		k = r.rhythm(f, s, i)
	}
	var steps []Step
	for at := k.first; len(steps) < most; {
		late := at + time.Duration(rng.Int64N(int64(k.slack)+1))
		if late+k.lasts > k.last {
			break
		}
		step := Step{Fault: f.Name, Arg: s.Arg, At: round(late), For: round(k.lasts), Opts: maps.Clone(s.Options), Seed: rng.Uint64() >> 11}
		delete(step.Opts, "interval")
		delete(step.Opts, "for")
		if deck != nil {
			step.Arg = deck[len(steps)%len(deck)]
		}
		steps = append(steps, step)
		at += max(k.interval, k.lasts+k.slack)
	}
	return steps, nil
}

// round truncates a duration, so that schedules are easy to read.
func round(d time.Duration) time.Duration {
	if d >= time.Second {
		return d.Truncate(time.Millisecond)
	}
	return d.Truncate(time.Microsecond)
}

func hash(s string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(s))
	return h.Sum64()
}
