package random

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/history/traits/survival"
	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

// planner writes the schedule of one run.
type planner struct {
	rng    *rand.Rand
	t      spec.Test
	faults []nemesis.Fault
	menu   []string // the faults that the run may use; a repeated one is more likely
	named  bool     // the user has chosen the menu
	own    []string // the faults for which the workload was made
	disks  bool     // the nodes' file operations can be seen
	leader bool
	plan   nemesis.Plan

	tasks  []cluster.Task
	names  []string // of the nodes, in a random order
	victim string   // the first of them
	roles  []clients.Service
	// crash is the fault with which the run crashes nodes. With one kind in a run, a bug that any power cut
	// shows does not hide those of kills.
	crash string
	stop  string        // the graceful stop, or a kill if the user has declared another fault of that name
	boot  time.Duration // from the start of a node until it responds
	lease time.Duration
	// In a slow store, a fault lasts at least shortestFault, and a node takes the time downtime to return.
	shortestFault, downtime time.Duration
}

const (
	kill      = search.Kill
	stop      = "stop"
	erase     = "erase"
	powerCut  = search.PowerCut
	torn      = search.Torn
	slowDisk  = search.SlowDisk
	partition = search.Partition
	// brief is the longest time for which a node stays down if only its crash matters.
	brief = time.Second
	calm  = search.Calm
)

// planner begins a schedule that is long enough for a shape.
func (s *Tests) planner(rng *rand.Rand, j job.Job, g group, shape shape, k *Knowledge) (*planner, error) {
	demands, err := j.Demands()
	if err != nil {
		return nil, err
	}
	system, values := j.System()
	p := &planner{rng: rng, t: j.Test(), menu: s.faults, named: s.faults != nil, disks: s.on.Images, leader: system.NamesLeader()}
	_, p.faults = j.Plan()
	p.tasks, p.boot = system.Admin.Tasks, cmp.Or(k.usual(Trial.bootOfThree), time.Second)
	p.shortestFault, p.downtime = s.speed.FaultTime(len(g)), s.speed.Downtime()
	nodes := j.Record().Nodes
	for _, i := range rng.Perm(p.t.Nodes) {
		p.names = append(p.names, nodes[i])
	}
	if roles := system.Services(); roles != nil {
		p.castRoles(roles, shape, k)
	} else if system.Leader.Failover != nil && system.Leader.Failover(values) == 0 { // no operation would succeed without the first node
		p.names = append(slices.DeleteFunc(p.names, func(name string) bool { return name == "n1" }), "n1")
	}
	p.victim, p.crash, p.lease = p.names[0], s.crash(rng, g), demands.Lease
	if p.roles != nil && !p.roleOf(p.victim).Data {
		p.crash = kill
	}
	p.stop = kill
	if f, _ := nemesis.Find(p.faults, stop); f.Signals {
		p.stop = stop
	}
	if !p.named {
		p.menu = p.withData(tolerated(s.on.Images, g, p.stop))
		p.menu = slices.DeleteFunc(p.menu, func(fault string) bool { return !s.survives(fault) })
		if !system.Linked(values) {
			p.menu = slices.DeleteFunc(p.menu, func(fault string) bool { return survival.Is(fault, survival.Partition) })
		}
		if s.trustsServers() {
			p.menu = slices.DeleteFunc(p.menu, actsOnDisk)
		}
		if s.base.Client != "" {
			p.menu = append(p.menu, "client:cut", "client:cut", "client:kill", "partition:clients")
		}
		p.own = spec.Names(g.faults())
		for range len(p.menu) * min(1, len(p.own)) {
			p.menu = append(p.menu, oneOf(rng, p.own...))
		}
	}
	lasts := max(shape.lasts, calm+time.Duration(shape.cycles)*p.cycle(), 4*demands.Lease)
	lasts = max(lasts, startsPerRun*k.usual(Trial.startup)) // otherwise the hunt would mostly start nodes
	if system.Leader.Failover != nil && p.t.Nodes > 1 {
		lasts = max(lasts, 3*system.Leader.Failover(values))
	}
	if shape.sprint {
		lasts = k.sprintTime(g, demands.Lease)
	}
	if p.t.Time = s.base.Time; p.t.Time == 0 {
		lasts = min(longest, lasts+time.Duration(rng.Int64N(int64(lasts/5))))
		p.t.Time = max(lasts, s.shortestRun(g, !shape.sprint)).Round(time.Second)
	}
	p.plan = nemesis.Plan{Format: 1, Time: p.t.Time}
	return p, nil
}

// sprintTime returns how long a sprint lasts. A slow system or machine gets more time.
func (k *Knowledge) sprintTime(g group, lease time.Duration) time.Duration {
	manyKinds := g.any(func(w workloads.Workload) bool { return traits.OfWorkload(w.Name).ManyKinds })
	if lease > 0 || manyKinds { // each kind of operation must succeed often enough
		return max(usualRun, 4*lease)
	}
	return min(slowSprint, max(sprintRun, k.usual(Trial.sprintTime)))
}

// crash returns a kind of crash for a run.
func (s *Tests) crash(rng *rand.Rand, g group) string {
	switch {
	case g.faults() == powerCut:
		return powerCut
	case !s.on.Images || !s.survives(powerCut):
		return kill
	}
	return oneOf(rng, crashKinds()...)
}

// cycle returns the time from one crash of a node to the next, in which it starts and serves its clients.
func (p *planner) cycle() time.Duration {
	return (max(brief, p.shortestFault) + brief/4 + max(p.boot*3/4, p.downtime)).Round(time.Millisecond)
}

// test returns the test with the schedule.
func (p *planner) test() (spec.Test, error) {
	for _, s := range p.plan.Steps {
		// A trigger may never fire. A step at a fixed time lets the run test the same fault anyway.
		certain := func(o nemesis.Step) bool { return !uncertain(o) && o.Spec().String() == s.Spec().String() }
		if !slices.ContainsFunc(p.plan.Steps, certain) {
			same := p.timed(s.Spec().String(), brief/3)
			if same.At = p.window() - same.For; s.Arg != "leader" {
				same.Targets = []string{p.victim}
			}
			p.add(same)
		}
	}
	return spec.WithPlan(p.t, p.plan)
}

// uncertain reports whether a step waits for a file operation.
func uncertain(s nemesis.Step) bool {
	_, file := s.When.Trap()
	return file
}

// until lets a step of the schedule end at an event.
func (p *planner) until(s nemesis.Step, event nemesis.Trigger) {
	p.plan.Steps[slices.IndexFunc(p.plan.Steps, func(o nemesis.Step) bool { return o.ID == s.ID })].Until = &event
}

// during returns a step that lasts from one time until another.
func (p *planner) during(fault string, from, until time.Duration, targets ...string) nemesis.Step {
	s := p.timed(fault, brief)
	s.At, s.For, s.Targets = from, until-from, targets
	return s
}

// add gives a step an ID and the user's options, and appends it.
func (p *planner) add(s nemesis.Step) nemesis.Step {
	for n := 1; s.ID == "" || slices.ContainsFunc(p.plan.Steps, func(o nemesis.Step) bool { return o.ID == s.ID }); n++ {
		s.ID = fmt.Sprint(s.Fault, "-", n)
	}
	for name, value := range p.t.Options {
		if own, ok := strings.CutPrefix(name, s.Fault+"."); ok && own != "for" && own != "interval" {
			s.Opts[own] = value
		}
	}
	s = p.fitRoles(s)
	s.Seed = p.rng.Uint64N(seeds.Limit)
	p.plan.Steps = append(p.plan.Steps, s)
	return s
}

// between returns a duration whose logarithm is uniformly distributed.
func (p *planner) between(least, most time.Duration) time.Duration {
	return time.Duration(float64(least) * math.Pow(float64(most)/float64(least), p.rng.Float64())).Round(time.Millisecond)
}

// window returns how long faults may last. The clients go on working while the last node returns.
func (p *planner) window() time.Duration {
	return p.plan.Time - min(calm, p.plan.Time/5) - min(p.downtime, p.plan.Time/downtimesPerRun)
}

// share returns a random part of the window, between two fractions of it.
func (p *planner) share(least, most float64) time.Duration {
	return time.Duration((least + (most-least)*p.rng.Float64()) * float64(p.window())).Round(time.Millisecond)
}

// timed returns a step at a random time, which lasts at most for the given duration.
func (p *planner) timed(fault string, most time.Duration) nemesis.Step {
	s := nemesis.Step{Opts: map[string]string{}}
	s.Fault, s.Arg, _ = strings.Cut(fault, ":")
	f, _ := nemesis.Find(p.faults, s.Fault)
	// Only a client whose lease has ended can do harm. During any long fault, the others may have to wait for
	// that lease before one of their operations can succeed.
	if traits.Of(fault).Has(traits.Clients) || most > brief {
		f.Least = max(f.Least, 2*p.lease)
	}
	first := p.window() / 20
	s.For = min(max(f.Least, p.shortestFault, p.between(most/12, most)), p.window()-first)
	s.At = (first + time.Duration(p.rng.Int64N(int64(p.window()-first-s.For)+1))).Round(time.Millisecond)
	return s
}

// varied chooses the variant of a step, and some of its options. Most variants leave a majority working.
func (p *planner) varied(s nemesis.Step) nemesis.Step {
	f, _ := nemesis.Find(p.faults, s.Fault)
	variants := slices.DeleteFunc(f.Possible(p.t.Nodes, p.leader), func(v string) bool { return v == cluster.Clients })
	if f.Deck != nil && p.rng.IntN(5) > 0 {
		variants = f.Deck(p.t.Nodes, p.leader)
	}
	if p.t.Nodes == 1 && slices.Contains(f.Possible(1, p.leader), "all") { // its variants mean the same, but each would have to meet operations of its own
		variants = []string{"all"}
	}
	if p.leader { // a bridge may cut only the link between two followers, which they do not use
		variants = slices.DeleteFunc(variants, func(v string) bool { return traits.ChoiceOf(v).Has(traits.Bridges) })
	}
	if s.Arg == "" && len(variants) > 0 {
		s.Arg = oneOf(p.rng, variants...)
	}
	for _, o := range f.Options {
		if len(o.Vary) > 0 && o.Kind != options.String && p.rng.IntN(3) == 0 {
			s.Opts[o.Name] = o.Random(p.rng)
		}
	}
	return s
}

// background lets a share of the system's maintenance run all the time. It begins before any node is down. A
// task of single nodes runs at `node`, or with "" at random ones.
func (p *planner) background(node string, share float64) {
	for _, f := range p.faults {
		if !f.Background || f.Deck == nil || p.named && !slices.Contains(p.menu, f.Name) {
			continue
		}
		for _, task := range f.Deck(p.t.Nodes, p.leader) {
			is := func(fits func(cluster.Task) bool) bool {
				return slices.ContainsFunc(p.tasks, func(t cluster.Task) bool { return t.Name == task && fits(t) })
			}
			// A task that starts a program takes much of the nodes' processor time.
			if p.rng.Float64() < share && (p.named || !is(func(t cluster.Task) bool { return t.Executes }) || p.rng.IntN(3) == 0) {
				s := p.varied(nemesis.Step{Fault: f.Name, Arg: task, Opts: map[string]string{}})
				s.At, s.For = p.window()/50, p.window()-p.window()/50
				if node != "" && is(func(t cluster.Task) bool { return t.Scope == cluster.OwnNode }) {
					s.Targets = []string{node}
				}
				p.add(s)
			}
		}
	}
}
