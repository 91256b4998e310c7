package random

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history/traits/survival"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/run/spec/speed"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

// Tests contains the tests among which a hunt chooses. What the user has set in base is the same in all.
type Tests struct {
	parts   spec.Parts
	base    spec.Test
	system  clients.System
	version string
	on      clients.Environment
	uses    []use
	offered []Promise // those of all uses
	// faults are those that the user has named, or nil.
	faults []string
	// speed is explained at Speed. The core's lock protects it.
	speed speed.Profile
}

// A use is a workload with all modes in which the system promises that it is correct.
type use struct {
	workload  workloads.Workload
	modes     []mode
	alone     bool // it cannot share a cluster
	leases    bool // its clients hold locks or sessions that expire
	readsBack bool // rounds can compare the nodes by it
}

// A mode has a value for each option that decides what the system promises.
type mode struct {
	values map[string]string
	most   int // the nodes that it allows
}

// allowing returns the workloads and modes that allow a number of nodes, or more.
func (g group) allowing(nodes int) group {
	return g.where(func(_ use, m mode) bool { return m.most >= nodes })
}

// NewTests returns an error if no test is possible.
func NewTests(parts spec.Parts, base spec.Test) (s *Tests, err error) {
	if base.Plan != "" || base.Addresses != "" || base.Target != "" {
		return s, badinput.Errorf("a hunt starts its own nodes and chooses its own schedules; omit --plan, --target and the addresses of --nodes")
	}
	s = &Tests{parts: parts, base: base.Clone(), speed: parts.Examined.Speed()}
	s.base.Nemesis = "none"
	if base.Client != "" && base.Nemesis == "" { // the search of the program's requests holds a lock across a restart
		s.base = spec.WithShortHolds(s.base)
	}
	if i := slices.IndexFunc(parts.Environments, func(e clients.Environment) bool { return e.Images }); i >= 0 && base.On == "" {
		// Only containers show crash points.
		if _, err := job.Resolve(parts, spec.Test{System: base.System, On: parts.Environments[i].Name, Nemesis: "none"}); err == nil {
			s.base.On = parts.Environments[i].Name
		}
	}
	named := spec.Names(base.Workload)
	if _, unknown := parts.Workload(base.Workload); base.Workload == spec.AllWorkloads && unknown != nil {
		named, base.Workload = nil, ""
	}
	for _, name := range named {
		if _, err := parts.Workload(name); err != nil {
			return s, badinput.Mark(err)
		}
	}
	var refused error
	for _, w := range parts.Workloads {
		if named != nil && !slices.Contains(named, w.Name) {
			continue
		}
		if e := parts.Examined; e != nil && e.Workloads != nil && !slices.Contains(e.Workloads, w.Name) && named == nil {
			continue
		}
		u, err := s.useOf(w)
		if u.modes == nil && named != nil {
			return s, badinput.Mark(err)
		}
		if u.modes != nil {
			s.uses = append(s.uses, u)
		} else if refused == nil || w.Name == spec.WithDefaults(base).Workload {
			refused = err
		}
	}
	if sound := slices.DeleteFunc(slices.Clone(s.uses), func(u use) bool { return u.workload.Fragile }); len(sound) > 0 && named == nil {
		s.uses = sound
	}
	if s.uses == nil {
		_, missing := parts.Workload(spec.WithDefaults(base).Workload)
		return s, badinput.Mark(errors.Join(missing, refused))
	}
	if s.system.Services() != nil {
		s.base.Nodes = spec.FitNodes(s.system, s.base.Options, 1) // the Compose file allows one size
	}
	if s.on.Simulated {
		return s, badinput.Errorf("the simulator has its own search; use faultline run --on sim --seeds 1.. --for 10m")
	}
	if base.Nemesis != "" {
		s.faults = strings.Split(base.Nemesis, ",")
		t := s.test(s.uses[0], s.uses[0].modes[0].values)
		t.Nemesis = base.Nemesis
		_, err = job.Resolve(parts, t)
	}
	return s, err
}

// Subject returns what all tests have in common.
func (s *Tests) Subject() search.Subject {
	t := s.base
	t.On = s.on.Name
	return search.Subject{Test: t, System: s.system, Version: s.version}
}

// Base returns the user's test, without faults.
func (s *Tests) Base() spec.Test { return s.base }

// NamesFaults reports whether the user has chosen the faults.
func (s *Tests) NamesFaults() bool { return s.faults != nil }

// useOf returns the modes in which a workload runs, or why there are none. It also notes the system and the
// environment.
func (s *Tests) useOf(w workloads.Workload) (u use, refused error) {
	u.workload = w
	for _, values := range s.modes(w) {
		j, err := job.Resolve(s.parts, s.test(u, values))
		if err == nil {
			err = startable(j)
		}
		if err != nil {
			refused = err
			continue
		}
		system, settings := j.System()
		name, level := job.PromisedLevel(system, w, settings)
		if level == "" {
			name, level = j.ProgramLevel()
		}
		if level != "" && s.base.Options[name] == "" {
			values[name] = level
			if j, err = job.Resolve(s.parts, s.test(u, values)); err != nil {
				return use{}, err
			}
		}
		if w.Nemesis != "" && !survival.Covers(system.Promises.Survives, w.Nemesis) {
			return use{}, fmt.Errorf("the workload %s needs the fault %s, which %s is not built to survive", w.Name, w.Nemesis, system.Name)
		}
		s.system = system
		s.on, s.version = j.Environment(), j.Test().Version
		u.modes = append(u.modes, mode{values, spec.FitNodes(s.system, j.Test().Options, nodesMax)})
		u.alone = w.Alone != "" || w.Nemesis != "" || j.Driver() != nil && !s.parts.Examined.Shares(w.Name)
		s.offered = lists.AppendNew(s.offered, offeredBy(j)...)
		if instance, err := j.Workload(); err == nil {
			u.leases, u.readsBack = u.leases || instance.Lease > 0, instance.ReadBack != nil
		}
	}
	return u, refused
}

// modes returns the combinations of the modes and promises that the user has left open. One with a value that
// is known to cause anomalies is checked at the level that the system promises for it, or else omitted.
func (s *Tests) modes(w workloads.Workload) []map[string]string {
	system, _ := s.parts.System(spec.WithDefaults(s.base).System) // a system file has no modes
	all := []map[string]string{{}}
	if s.base.Client != "" { // a program is written for one mode, and makes its own promise
		return all
	}
	for _, o := range slices.Concat(system.Options, w.Options) {
		_, given := s.base.Options[o.Name]
		// A workload with its own faults checks what the default settings still promise under them.
		decides := o.Mode || o.Promises != nil && w.Nemesis == ""
		given = given || o.Describes && s.base.Config != "" // by the user's files
		if given || !decides || !w.AffectedBy(o) || o.For[w.Name] != "" {
			continue
		}
		var more []map[string]string
		for _, m := range all {
			for _, v := range ranked(o) {
				more = append(more, maps.Clone(m))
				more[len(more)-1][o.Name] = v
			}
		}
		all = more
	}
	return slices.DeleteFunc(all, func(mode map[string]string) bool {
		weakens := func(o options.Option) bool { return o.Finds[mode[o.Name]] != "" }
		if slices.ContainsFunc(w.Options, weakens) {
			return true
		}
		return slices.ContainsFunc(system.Options, weakens) && !s.lower(system, w, mode)
	})
}

// The option that chooses a consistency level, and its value for the level that the system documents.
const levelOption, promised = "level", "promised"

// lower sets the level of a weak mode to the one that the system promises. It reports whether there is one.
func (s *Tests) lower(system clients.System, w workloads.Workload, mode map[string]string) bool {
	given := s.test(use{workload: w}, mode).Options
	if w.Data == "" || cmp.Or(given[levelOption], promised) != promised {
		return false
	}
	g, err := job.Documented(system, w.Name, spec.Subset(system.Options, given))
	mode[levelOption] = promised
	return err == nil && (g.Weak() || g.Until != "") && g.Model != "none"
}

func (s *Tests) test(u use, mode map[string]string) spec.Test {
	t := s.base
	t.Workload = u.workload.Name
	t = spec.WithOthers(t, nil)
	maps.Copy(t.Options, mode)
	return t
}
