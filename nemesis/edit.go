package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// The methods in this file return changed copies of a schedule. They are needed to replay a run,
// and to find the smallest schedule that still causes an anomaly.

// Planned returns the schedule without the results of its steps, as it was before the run.
func (p Plan) Planned() Plan {
	return p.each(func(s *Step) bool {
		s.Done = nil
		return true
	})
}

// Pinned returns the schedule with each step pinned to the nodes that it hit in the run, so that a
// replay hits the same nodes. Steps that never started keep their original targets.
func (p Plan) Pinned() Plan {
	return p.each(func(s *Step) bool {
		if s.Done != nil && len(s.Done.Targets) > 0 && s.pinnable() {
			s.Targets = slices.Clone(s.Done.Targets)
		}
		s.Done = nil
		return true
	})
}

// pinnable reports whether the targets of a step are nodes, not the clients of the test. The event
// of a trigger can happen at another node in a replay.
func (s Step) pinnable() bool {
	return s.When == nil && !slices.Contains(s.Done.Targets, "clients")
}

// Unpinned returns the schedule without targets, so that the faults choose them when they start.
func (p Plan) Unpinned() Plan {
	return p.each(func(s *Step) bool {
		s.Targets = nil
		return true
	})
}

// Only returns the schedule with only the given step.
func (p Plan) Only(id string) Plan {
	return p.each(func(s *Step) bool { return s.ID == id })
}

// Earlier returns the schedule with all steps moved earlier by the given duration. Start times are
// clamped to 0.
func (p Plan) Earlier(by time.Duration) Plan {
	return p.each(func(s *Step) bool {
		s.At = max(0, s.At-by)
		return true
	})
}

// Without returns the schedule without the given steps.
func (p Plan) Without(ids ...string) Plan {
	return p.each(func(s *Step) bool { return !slices.Contains(ids, s.ID) })
}

// Shortened returns the schedule with one step shortened to the given duration.
func (p Plan) Shortened(id string, to time.Duration) Plan {
	return p.each(func(s *Step) bool {
		if s.ID == id {
			s.For = min(s.For, to)
		}
		return true
	})
}

// Lasting returns the schedule with one step extended to last at least until the given time.
func (p Plan) Lasting(id string, until time.Duration) Plan {
	return p.each(func(s *Step) bool {
		if s.ID == id {
			s.For = max(s.For, until-s.At)
		}
		return true
	})
}

// Until returns the schedule for a run that lasts no longer than d. Steps that start later are
// removed, and steps that end later are shortened.
func (p Plan) Until(d time.Duration) Plan {
	q := p.each(func(s *Step) bool {
		s.For = min(s.For, d-s.At)
		return s.At < d && s.For > 0
	})
	q.Time = min(p.Time, d)
	return q
}

func (p Plan) each(f func(*Step) bool) Plan {
	steps := make([]Step, 0, len(p.Steps))
	for _, s := range p.Steps {
		if f(&s) && len(p.Rounds) == 0 { // rounds make their own steps
			steps = append(steps, s)
		}
	}
	removed := func(id string) bool {
		return id != "" && !slices.ContainsFunc(steps, func(o Step) bool { return o.ID == id })
	}
	for i, s := range steps { // a step that has waited for a removed one starts or ends at its time
		if removed(s.When.step()) {
			steps[i].When = nil
		}
		if removed(s.Until.step()) {
			steps[i].Until = nil
		}
	}
	p.Steps, p.Pace, p.Patience = steps, nil, 0
	return p
}

// Check returns an error if the schedule cannot be executed with these faults and nodes. The error
// names the step.
func (p Plan) Check(faults []Fault, nodes []string) error {
	seen := map[string]bool{}
	if len(p.Steps) > StepsMax {
		return fmt.Errorf("the schedule has %d steps; at most %d are allowed", len(p.Steps), StepsMax)
	}
	for i, s := range p.Steps {
		if s.ID == "" || seen[s.ID] {
			return fmt.Errorf("step %d: the id %q is empty or repeated", i+1, s.ID)
		}
		seen[s.ID] = true
		if _, err := s.Check(faults, nodes); err != nil {
			return fmt.Errorf("step %s: %w", s.ID, err)
		}
	}
	return cmp.Or(p.CheckTriggers(), p.checkRounds(faults, nodes))
}

// CheckLeader returns an error if some step needs to know the leader. It is called for systems that
// cannot tell which node is the leader.
func (p Plan) CheckLeader(system string) error {
	for _, s := range p.Steps {
		if t := s.When; t != nil && (t.Leader || Spec{Arg: t.Node}.NeedsLeader()) {
			return fmt.Errorf("the trigger of %s is not possible: %s cannot name its leader", s.ID, system)
		}
		if len(s.Targets) == 0 && s.Spec().NeedsLeader() {
			return fmt.Errorf("%s is not possible: %s cannot name its leader; use another variant, such as \"one\"", s.Spec(), system)
		}
	}
	return nil
}

// Check validates the step and returns its options, with defaults filled in.
func (s Step) Check(faults []Fault, nodes []string) (options.Values, error) {
	f, err := Find(faults, s.Fault)
	if err != nil {
		return nil, err
	}
	if err := f.checkArg(s.Arg, nodes); err != nil {
		return nil, err
	}
	if s.At < 0 || s.For <= 0 {
		return nil, fmt.Errorf("\"at\" is %v and \"for\" is %v; expected \"at\" >= 0 and \"for\" > 0", s.At, s.For)
	}
	if s.After != "" && !slices.Contains(cluster.AllMoments(), s.After) {
		return nil, fmt.Errorf("\"after\" is %q; expected one of %v", s.After, cluster.AllMoments())
	}
	if err := s.checkTrigger(f, nodes); err != nil {
		return nil, err
	}
	for _, t := range s.Targets {
		if !slices.Contains(nodes, t) {
			return nil, fmt.Errorf("unknown target %q; the nodes are: %v", t, nodes)
		}
	}
	o, err := options.Resolve(f.Options, s.Opts)
	if err != nil {
		return nil, err
	}
	return o, f.refuses(s.Arg, len(nodes), o)
}
