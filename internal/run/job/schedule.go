package job

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history/traits/survival"
	"github.com/faultline-dev/faultline/internal/run/job/swarm"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/planfile"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// schedule contains the faults of a job.
type schedule struct {
	plan nemesis.Plan
	// specs are the requested faults, of which a random plan may omit some. nemesis has their names.
	specs   []nemesis.Spec
	nemesis []string
	time    time.Duration // duration of the main phase; without --time, it depends on the faults
}

// following returns the schedule that consists of the steps of p.
func following(p nemesis.Plan, lasts time.Duration) schedule {
	s := schedule{plan: p, nemesis: p.Faults(), time: lasts}
	for _, step := range p.Possible() {
		s.specs = append(s.specs, step.Spec())
	}
	return s
}

// briefly is how long the faults in Workload.Brief last.
const briefly = "300ms"

// planFaults creates the schedule of faults, or reads it from --plan.
func (s setting) planFaults(given spec.Test, lease, behind time.Duration) (p schedule, err error) {
	t := s.test
	if t.Plan != "" {
		return s.readPlan(given)
	}
	if s.own.String("plan") == spec.RoundsPlan && given.Nemesis != "none" {
		return s.drawRounds(given)
	}
	if s.own.String("plan") == spec.CutsPlan && given.Nemesis != "none" {
		return s.drawAllCuts(given)
	}
	if given.Nemesis == "" {
		t.Nemesis = s.possibleFaults()
	}
	p = schedule{nemesis: []string{}, time: t.Time}
	opts, _ := nemesis.Split(t.Options)
	if p.specs, err = nemesis.Parse(s.faults, t.Nemesis, s.nodes, opts); err != nil {
		return p, fmt.Errorf("--nemesis %s: %w", t.Nemesis, err)
	}
	for i, f := range p.specs {
		p.nemesis = append(p.nemesis, f.String())
		if f.Options["for"] == "" && slices.ContainsFunc(s.workload.Brief, func(name string) bool { return name == f.Fault || name == f.String() }) {
			p.specs[i].Options = maps.Clone(f.Options)
			p.specs[i].Options["for"] = briefly
		}
	}
	draw := nemesis.NewPlan
	inTurns := slices.Contains([]string{spec.DensePlan, spec.TurnsPlan}, s.own.String("plan"))
	if !inTurns {
		draw = nemesis.RandomPlan
	}
	request := nemesis.Request{
		Faults: s.faults, Specs: p.specs, Nodes: len(s.nodes), Leader: s.system.NamesLeader(),
		Seed: t.Seed, Time: t.Time, Interval: t.Interval, Vary: s.own.String("plan") == spec.VariedPlan, Given: opts,
	}
	if s.system.Leader.Failover != nil && len(s.nodes) > 1 {
		request.Failover = s.system.Leader.Failover(s.sysOpts)
	}
	if !s.on.Simulated { // seeds choose the lease and the times of faults independently
		request.Lease = max(lease, behind/2) // faults last two leases
	}
	if given.Time == 0 {
		p.time = max(p.time, request.TwoRounds())
		request.Time = p.time
	}
	if s.isDense(p.specs, opts) {
		return s.densely(p, request, given.Time != 0), nil
	}
	if !s.on.Simulated && repeatsOneCut(p.specs) { // one long cut leaves a node behind on a machine that is half as fast
		request.Lease = max(lease, behind)
	}
	if p.plan, err = draw(request); err != nil {
		return p, fmt.Errorf("--nemesis %s: %w", t.Nemesis, err)
	}
	if s.on.Simulated {
		swarm.KeepToModel(t, s.nodes, p.specs, p.plan.Steps)
	}
	if s.workload.Tours && inTurns && t.Interval == 0 && len(opts) == 0 {
		p.plan = p.plan.Tour(s.faults)
		p.time = p.plan.Time
	}
	if s.workload.Tours {
		p.plan = p.plan.InBursts()
	}
	if s.on.Patient && inTurns {
		p.plan.Patience = patience
	}
	return p, nil
}

// patience is how much longer than planned a Go test may take on a slow machine. With its start and its check, it then
// still ends within the ten minutes that `go test` allows.
const patience = 4 * time.Minute

// repeatsOneCut reports whether the only fault is one variant of a partition, with its default times.
func repeatsOneCut(specs []nemesis.Spec) bool {
	if len(specs) != 1 {
		return false
	}
	f := specs[0]
	return f.Fault == "partition" && f.Arg != "" && f.Options.Duration("for") == 0 && f.Options.Duration("interval") == 0
}

// possibleFaults filters the default faults down to those that work with this cluster.
func (s setting) possibleFaults() string {
	if s.on.Addressed { // most faults cannot be injected into nodes that are already running
		possible := s.declared
		if s.test.Options["ssh"] != "" && len(s.nodes) > 1 {
			possible = append([]string{"partition"}, possible...)
		}
		return cmp.Or(strings.Join(possible, ","), "none")
	}
	left := slices.DeleteFunc(strings.Split(cmp.Or(s.workload.Nemesis, s.test.Nemesis), ","), func(name string) bool {
		return !survival.Covers(s.system.Promises.Survives, name) || slices.ContainsFunc(s.faults, func(f nemesis.Fault) bool {
			return f.Name == name && f.Deck != nil && len(f.Deck(len(s.nodes), false)) == 0
		})
	})
	return cmp.Or(strings.Join(left, ","), "none")
}

// readPlan reads the schedule of faults from --plan. The value is a file name or, if it begins with
// a brace, the schedule itself. Without --time, the schedule also determines the duration of the
// run.
func (s setting) readPlan(given spec.Test) (schedule, error) {
	path, lasts := s.test.Plan, s.test.Time
	if given.Nemesis != "" {
		return schedule{}, fmt.Errorf("--plan %s determines the faults; omit --nemesis", path)
	}
	name, text := "schedule", io.Reader(strings.NewReader(path))
	if !strings.HasPrefix(path, "{") {
		file, err := rundir.OpenFile(path)
		if err != nil {
			return schedule{}, fmt.Errorf("--plan: %w", err)
		}
		defer file.Close()
		name, text = path, file
	}
	on := planfile.Cluster{Faults: s.faults, Nodes: s.nodes, InRounds: s.RoundNodes(), Tolerates: s.RoundChoices().Away}
	plan, err := on.Read(name, text)
	if err != nil {
		return schedule{}, fmt.Errorf("--plan: %w", err)
	}
	if given.Time == 0 && plan.Time > 0 {
		lasts = plan.Time
	}
	if n := len(plan.Steps); n > 0 && plan.Steps[n-1].At >= lasts {
		last := plan.Steps[n-1]
		return schedule{}, fmt.Errorf("--plan %s: the fault %s starts at %v, but the run ends after %v; use a longer --time or omit --time", path, last.ID, last.At, lasts)
	}
	return following(plan, lasts), nil
}

// Fits returns an error if the cluster lacks something that the job needs.
func (j Job) Fits(c cluster.Cluster) error {
	if _, ok := c.(cluster.Archiver); j.test.KeepData && !ok {
		return fmt.Errorf("%w; omit --keep-data", cluster.Missing(c, "copy the data of nodes"))
	}
	if err := j.checkTriggers(c); err != nil {
		return err
	}
	for _, s := range j.specs {
		f, err := nemesis.Find(j.faults, s.Fault)
		if err == nil {
			err = nemesis.Available(f, c, s.Arg, s.Options)
		}
		if err == nil && f.Members {
			err = j.checkMembers(c)
		}
		if err == nil && f.Commands {
			err = j.checkCommands(f, s.Arg)
		}
		if err != nil && j.test.Addresses != "" && !j.on.Adopted {
			err = fmt.Errorf("%w; for network faults, add --opt ssh=USER; for other faults, define your own commands with --faults FILE", err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkTriggers returns an error if a step needs a trigger, or the cluster cannot see its event.
func (j Job) checkTriggers(c cluster.Cluster) error {
	_, traps := c.(cluster.Traps)
	_, logs := c.(cluster.Logs)
	for _, s := range j.plan.Possible() {
		_, file := s.When.Trap()
		switch f, _ := nemesis.Find(j.faults, s.Fault); {
		case f.Calls && s.When == nil:
			_, err := s.Check(j.faults, j.nodes)
			return err
		case file && !traps:
			return fmt.Errorf("the trigger of %s is not possible here: %w", s.ID, cluster.Missing(c, "see the file operations of nodes"))
		case s.When != nil && s.When.Log != "" && (!logs || j.on.Simulated):
			return fmt.Errorf("the trigger of %s is not possible here: %w", s.ID, cluster.Missing(c, "follow the logs of nodes"))
		}
	}
	return nil
}

// checkCommands returns an error if the system lacks an administrative command that the fault uses.
// Without an argument, the fault uses all of them.
func (j Job) checkCommands(f nemesis.Fault, arg string) error {
	for _, a := range f.Args {
		if (arg == "" || arg == a.Name) && j.system.Admin.Commands[a.Name] == nil {
			return fmt.Errorf("%s:%s is not possible, because %s has no such command", f.Name, a.Name, j.system.Name)
		}
	}
	return nil
}

// checkMembers returns an error if the system cannot change its membership in this environment.
func (j Job) checkMembers(c cluster.Cluster) error {
	if j.system.Admin.Members == nil && j.system.File.Path != "" {
		return fmt.Errorf(`the fault "member" needs to know how a node leaves and joins; add the field "members" to %s, `+
			"as docs/reference/system-files.md#members shows", j.system.File.Path)
	}
	if j.system.Admin.Members == nil {
		return fmt.Errorf("the fault \"member\" is not possible, because %s cannot change its members while it runs", j.system.Name)
	}
	if _, err := j.system.Admin.Members(c, nil, j.realOptions()); err != nil {
		return fmt.Errorf("the fault member is not possible here: %w", err)
	}
	return nil
}
