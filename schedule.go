package faultline

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/exit"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/planfile"
	"github.com/faultline-dev/faultline/rundir"
)

// planFaults creates the schedule of faults, or reads it from --plan.
func (j *job) planFaults() error {
	r := &j.record
	if j.test.Plan != "" {
		return j.readPlan()
	}
	if j.given.Nemesis == "" {
		j.test.Nemesis = j.possibleFaults(j.test.Nemesis)
	}
	given, _ := nemesis.Split(r.Options)
	specs, err := nemesis.Parse(j.lab.Faults, j.test.Nemesis, r.Nodes, given)
	if err != nil {
		return exit.Usagef("--nemesis %s: %w", j.test.Nemesis, err)
	}
	r.Nemesis = []string{}
	for _, s := range specs {
		r.Nemesis = append(r.Nemesis, s.String())
	}
	draw := nemesis.NewPlan
	if j.own.String("plan") != turnsPlan {
		draw = nemesis.RandomPlan
	}
	request := nemesis.Request{
		Faults: j.lab.Faults, Specs: specs, Nodes: len(r.Nodes), Leader: j.system.Leader != nil,
		Seed: r.Seed, Time: r.Time, Interval: r.Interval, Vary: j.own.String("plan") == variedPlan, Given: given,
	}
	if j.system.Failover != nil && len(r.Nodes) > 1 {
		request.Failover = j.system.Failover(j.sysOpts)
	}
	if j.given.Time == 0 {
		r.Time = max(r.Time, request.TwoRounds())
		request.Time = r.Time
	}
	if j.plan, err = draw(request); err != nil {
		return exit.Usagef("--nemesis %s: %w", j.test.Nemesis, err)
	}
	j.specs = specs
	j.keepToModel()
	return nil
}

// possibleFaults filters the default faults down to those that work with this cluster.
func (j *job) possibleFaults(faults string) string {
	if j.on.Addressed { // most faults cannot be injected into nodes that are already running
		possible := j.declared
		if j.test.Options["ssh"] != "" && len(j.record.Nodes) > 1 {
			possible = append([]string{"partition"}, possible...)
		}
		return cmp.Or(strings.Join(possible, ","), "none")
	}
	left := slices.DeleteFunc(strings.Split(faults, ","), func(name string) bool {
		return slices.ContainsFunc(j.lab.Faults, func(f nemesis.Fault) bool {
			return f.Name == name && f.Deck != nil && len(f.Deck(len(j.record.Nodes), false)) == 0
		})
	})
	return cmp.Or(strings.Join(left, ","), "none")
}

// readPlan reads the schedule of faults from --plan. The value is a file name or, if it begins with
// a brace, the schedule itself. Without --time, the schedule also determines the duration of the
// run.
func (j *job) readPlan() error {
	r, path := &j.record, j.test.Plan
	if j.given.Nemesis != "" {
		return exit.Usagef("--plan %s determines the faults; omit --nemesis", path)
	}
	name, text := "schedule", io.Reader(strings.NewReader(path))
	if !strings.HasPrefix(path, "{") {
		file, err := rundir.OpenFile(path)
		if err != nil {
			return exit.Usagef("--plan: %w", err)
		}
		defer file.Close()
		name, text = path, file
	}
	var err error
	if j.plan, err = planfile.Read(name, text, j.lab.Faults, r.Nodes); err != nil {
		return exit.Usagef("--plan: %w", err)
	}
	if j.given.Time == 0 && j.plan.Time > 0 {
		r.Time = j.plan.Time
	}
	if n := len(j.plan.Steps); n > 0 && j.plan.Steps[n-1].At >= r.Time {
		last := j.plan.Steps[n-1]
		return exit.Usagef("--plan %s: the fault %s starts at %v, but the run ends after %v; use a longer --time or omit --time", path, last.ID, last.At, r.Time)
	}
	r.Plan, r.Nemesis = path, j.plan.Faults()
	j.follow(j.plan)
	j.fixed = false // the command that repeats the run can name the file again
	return nil
}

// follow makes the run use the given schedule of faults.
func (j *job) follow(p nemesis.Plan) {
	j.plan, j.fixed, j.specs = p, true, nil
	for _, s := range p.Steps {
		j.specs = append(j.specs, s.Spec())
	}
}
