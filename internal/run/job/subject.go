package job

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/storeimage"
	"github.com/faultline-dev/faultline/internal/base/release"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/custom"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/api/dataapi"
)

// subject contains the things that a test names.
type subject struct {
	system   clients.System
	file     string // path of the system file as the user gave it, if any
	workload workloads.Workload
	others   []workloads.Workload // they run at the same time
	on       clients.Environment
	found    []string // names of the nodes of --target, or of a Compose file
	faults   []nemesis.Fault
	declared []string // names of the faults that the user's files declare
}

// systemFile is the name under which a run's folder stores a copy of the user's system definition.
const systemFile = "system.yaml"

// laterNames returns the built-in systems and faults that the first release lacked. Users' files may have
// these names already, and then replace the built-in ones.
func laterNames() []string { return []string{"valkey", "call", "upgrade", "client", "request"} }

// declare reads the file that defines the system, if t names one. It returns the parts with this
// system, and t with the system's name instead of the path.
func declare(p spec.Parts, t spec.Test) (_ spec.Parts, _ spec.Test, path string, _ error) {
	if path = t.System; !clients.IsSystemFile(path) {
		return p, t, "", nil
	}
	s, err := p.OpenSystem(path)
	if err != nil {
		return p, t, "", err
	}
	if p.Examined != nil && p.Examined.HidesLeader {
		s.Leader.Leads = nil
	}
	s.Leader.Shown = p.Examined != nil && p.Examined.ShowsLeader
	if slices.Contains(laterNames(), s.Name) {
		p.Systems = slices.DeleteFunc(slices.Clone(p.Systems), func(b clients.System) bool { return b.Name == s.Name })
	}
	if _, err := p.System(s.Name); err == nil {
		return p, t, "", fmt.Errorf("%s: faultline already has a built-in system named %s; choose another name", path, s.Name)
	}
	p.Systems, t.System = append(slices.Clip(p.Systems), s), s.Name
	return p, t, path, nil
}

// choose looks up what t names. It returns t with its environment and version. nodes is the number of
// nodes that the user gave, or 0.
func choose(p spec.Parts, t spec.Test, nodes int) (s subject, _ spec.Test, err error) {
	if s.system, err = p.System(t.System); err != nil {
		return s, t, fmt.Errorf("%w. To test your own store, give the path of its system file, like ./mystore.yaml", err)
	}
	if err := checkRisks(s.system); err != nil {
		return s, t, err
	}
	if s.workload, err = p.Workload(t.Workload); err != nil {
		return s, t, err
	}
	if s, err = s.withOthers(p, t); err != nil {
		return s, t, err
	}
	if s.on, err = environment(p, t, s.system); err != nil {
		return s, t, err
	}
	if t.On = s.on.Name; t.Target != "" {
		if s.on, s.found, err = target(s.on, t, nodes); err != nil {
			return s, t, err
		}
	}
	if err := s.on.Runs(s.system); err != nil {
		return s, t, fmt.Errorf("%w; choose another environment with --on", err)
	}
	if err := s.accepts(t); err != nil {
		return s, t, err
	}
	if err := s.acceptsBinary(t); err != nil {
		return s, t, err
	}
	if s.system, err = s.deployed(p, t, nodes); err != nil {
		return s, t, err
	}
	if s, err = s.withRoles(t, nodes); err != nil {
		return s, t, err
	}
	if spec.OwnBuild(t) != "" && !s.system.Startup.Composed || s.on.Addressed {
		t.Version = p.ImageVersion // if it is empty, the nodes will report their version
	} else if t.Version == "" && len(s.system.Versions.Known) > 0 {
		t.Version = s.system.Versions.Known[0]
	}
	s.faults, s.declared, err = withOwnFaults(p.Faults, t.FaultFile, s.system)
	return s, t, err
}

// environment returns the environment that t names, or else the first one that fits.
func environment(p spec.Parts, t spec.Test, system clients.System) (clients.Environment, error) {
	if t.On != "" {
		return p.Environment(t.On)
	}
	i := slices.IndexFunc(p.Environments, func(e clients.Environment) bool {
		if t.Target != "" {
			return e.Targets != nil
		}
		return e.Runs(system) == nil && e.Addressed == (t.Addresses != "")
	})
	if i < 0 && system.Startup.Program != "" && len(p.Environments) > 0 {
		if err := p.Environments[0].Runs(system); err != nil { // the program is missing
			return clients.Environment{}, err
		}
	}
	if i < 0 { // only running nodes can be tested; accepts will ask for their addresses
		i = slices.IndexFunc(p.Environments, func(e clients.Environment) bool { return e.Runs(system) == nil })
	}
	if i < 0 {
		return clients.Environment{}, fmt.Errorf("this program contains no environment in which %s can run", system.Name)
	}
	return p.Environments[i], nil
}

// target returns the environment for --target, and the names of the nodes that it finds.
func target(on clients.Environment, t spec.Test, nodes int) (clients.Environment, []string, error) {
	switch {
	case on.Targets == nil:
		return on, nil, fmt.Errorf("--target needs --on kubernetes, not --on %s", t.On)
	case t.Addresses != "" || t.Image != "":
		return on, nil, fmt.Errorf("--target %s determines the nodes; omit --nodes and --image", t.Target)
	}
	found, err := on.Targets.Find(t.Target)
	if err != nil {
		return on, nil, environmentError{fmt.Errorf("--target %s: %w", t.Target, err)}
	}
	if nodes != 0 && nodes != len(found) {
		return on, nil, fmt.Errorf("the test is for %d nodes, but %s has %d pods; omit --nodes", nodes, t.Target, len(found))
	}
	return *on.Targets, found, nil
}

// accepts returns an error if a flag of t does not apply to the system or the environment.
func (s subject) accepts(t spec.Test) error {
	switch {
	case s.on.Addressed && t.Addresses == "" && t.Target == "":
		return fmt.Errorf("--on %s needs the addresses of the nodes, for example --nodes n1=10.0.0.1:6379,n2=10.0.0.2:6379", t.On)
	case !s.on.Addressed && t.Addresses != "":
		return fmt.Errorf("--on %s starts the nodes itself; give only their number with --nodes, or use --on existing", t.On)
	case s.on.Addressed && t.Bug != "":
		return fmt.Errorf("--bug %s: the nodes are already running; omit --bug here, and start the nodes with the bug", t.Bug)
	case s.on.Addressed && t.Version != "":
		return fmt.Errorf("--version %s: the nodes are already running, and report their version; omit --version", t.Version)
	case t.Image != "" && !s.on.Images:
		return errors.New("--image needs --on docker")
	case t.Image != "" && s.system.File.Path != "":
		return fmt.Errorf("--image does not apply to your own systems; set the image in %s", s.system.File.Path)
	case t.Image != "" && s.system.Process != nil:
		return fmt.Errorf("--image: %s is part of faultline and always uses faultline's own image; omit --image", s.system.Name)
	case s.system.Startup.Composed:
		return s.acceptsForEachStore(t)
	case strings.Contains(t.Image+t.Version, "="):
		return fmt.Errorf("%s has only one store; give --version or --image without the store's name", s.system.Name)
	case t.Version != "" && len(s.system.Versions.Known) == 0:
		return fmt.Errorf("%s has no selectable versions; omit --version", s.system.Name)
	}
	return nil
}

// acceptsForEachStore checks --version and --image for a system of several stores.
func (s subject) acceptsForEachStore(t spec.Test) error {
	var stores []string
	for _, image := range s.system.Startup.Images {
		stores = append(stores, image.Name)
	}
	if err := storeimage.Check(t.Version, stores); err != nil {
		return fmt.Errorf("--version %s: %s has several stores; %w", t.Version, s.system.Name, err)
	}
	if err := storeimage.Check(t.Image, stores); err != nil {
		return fmt.Errorf("--image %s: %s uses several images; %w", t.Image, s.system.Name, err)
	}
	return nil
}

// has returns an error if the nodes of t cannot be given a value for the option o.
func (s subject) has(t spec.Test, o options.Option) error {
	switch {
	case o.Server && (s.on.Addressed || t.Target != ""):
		return errors.New("the nodes are already running; omit the option, and change their configuration yourself")
	case o.Name == dataapi.BesideOption && s.spared(o) != nil:
		return fmt.Errorf("its requests could disturb the workload %s; omit the option", s.spared(o)[0])
	case o.Name == options.ValueSize && len(s.spared(o)) > len(s.others):
		return fmt.Errorf("%s does not pad the values of the workload %s; omit the option, or use one of %s", s.system.Name, s.workload.Name, strings.Join(o.Only, ", "))
	case release.Before(t.Version, o.Since):
		return fmt.Errorf("%s has this setting only since version %s; omit the option", s.system.Name, o.Since)
	}
	return nil
}

// withDefaults returns t with the values that the system's options have for its workloads. It leaves out
// those that the version in a user's image may lack.
func (s subject) withDefaults(t spec.Test) spec.Test {
	t = t.Clone()
	for _, w := range s.workloads() {
		for _, o := range s.system.Options {
			value, special := o.For[w.Name]
			_, given := t.Options[o.Name]
			if special && !given && s.has(t, o) == nil && (o.Since == "" || t.Version != "") {
				t.Options[o.Name] = value
			}
		}
	}
	return t
}

// withOwnFaults returns the known faults followed by those that the user's files declare, and the
// names of the latter.
func withOwnFaults(known []nemesis.Fault, path string, system clients.System) (_ []nemesis.Fault, declared []string, err error) {
	var own []nemesis.Fault
	var reader custom.Reader
	if len(system.Ports) > 0 {
		reader.Port = system.Ports[0].Name
	}
	if path != "" {
		if own, err = reader.Read(path); err != nil {
			return nil, nil, fmt.Errorf("--faults: %w", err)
		}
	}
	if system.File.Source != "" {
		more, err := reader.OfSystem(system.File.Source, system.File.Path)
		if err != nil {
			return nil, nil, err
		}
		own = append(own, more...)
	}
	known = slices.DeleteFunc(slices.Clone(known), func(k nemesis.Fault) bool {
		return slices.Contains(laterNames(), k.Name) && slices.ContainsFunc(own, func(f nemesis.Fault) bool { return f.Name == k.Name })
	})
	for _, f := range own {
		if slices.ContainsFunc(known, func(k nemesis.Fault) bool { return k.Name == f.Name }) {
			return nil, nil, fmt.Errorf("%s: a fault named %s exists already; choose another name", cmp.Or(path, system.File.Path), f.Name)
		}
		known, declared = append(slices.Clip(known), f), append(declared, f.Name)
	}
	return known, declared, nil
}
