package spec

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

// Parts are the things that a Test can name.
type Parts struct {
	Systems      []clients.System
	Workloads    []workloads.Workload
	Faults       []nemesis.Fault
	Environments []clients.Environment
	// ImageVersion is the version in the image that the test names, or "" if that is not known.
	ImageVersion string
	// Examined is what a preflight has shown about the system, or nil.
	Examined *Examined
}

// System returns the system with this name.
func (p Parts) System(name string) (clients.System, error) {
	return find("system", name, p.Systems, func(s clients.System) string { return s.Name })
}

// Workload returns the workload with this name.
func (p Parts) Workload(name string) (workloads.Workload, error) {
	w, err := find("workload", name, p.Workloads, func(w workloads.Workload) string { return w.Name })
	if err != nil && name == appdata.Workload {
		return ownOperations(), nil
	}
	return w, err
}

// Environment returns the environment with this name.
func (p Parts) Environment(name string) (clients.Environment, error) {
	return find("environment", name, p.Environments, func(e clients.Environment) string { return e.Name })
}

// Bug returns the bug with this name. If system is "", it may be a bug of any system.
func (p Parts) Bug(system, name string) (clients.Bug, error) {
	var bugs []clients.Bug
	for _, s := range p.Systems {
		if system == "" || s.Name == system {
			bugs = append(bugs, s.SelfTest.Bugs...)
		}
	}
	return find("bug", name, bugs, func(b clients.Bug) string { return b.Name })
}

// Simulated reports whether the environment with this name runs in virtual time.
func (p Parts) Simulated(name string) bool {
	return slices.ContainsFunc(p.Environments, func(e clients.Environment) bool { return e.Simulated && e.Name == name })
}

// find returns the element with the given name, or an error that lists all names.
func find[T any](kind, name string, all []T, nameOf func(T) string) (T, error) {
	var names []string
	for _, x := range all {
		if nameOf(x) == name {
			return x, nil
		}
		names = append(names, nameOf(x))
	}
	slices.Sort(names)
	var none T
	return none, options.Unknown(kind, name, slices.Compact(names))
}

// Supports returns nil if a system can run a workload with these options. Otherwise the error says
// why it cannot.
func Supports(s clients.System, w workloads.Workload, given map[string]string) error {
	p := workloads.Params{Options: Subset(w.Options, given), System: Subset(s.Options, given), Keys: 1, Concurrency: 1, Nodes: []string{"n1"}}
	if s.Config.Check != nil {
		if err := s.Config.Check(p.System); err != nil {
			return err
		}
	}
	if s.Methods != nil {
		p.Opened = s.Methods()
	}
	if varied, ok := p.Opened.(workloads.Varied); ok { // the client of a system file
		var err error
		if p.Opened, err = varied.For(w.Name); err != nil {
			return err
		}
	}
	_, err := w.New(p)
	return err
}

// FitNodes returns the number of nodes that is closest to n among those that the system supports with
// these options.
func FitNodes(s clients.System, given map[string]string, n int) int {
	if s.Startup.Nodes == nil {
		return n
	}
	least, most := s.Startup.Nodes(Subset(s.Options, given))
	return min(max(n, least), most)
}

// Finds returns what a run without faults may find with these values of the options: the name of an
// anomaly, "any", or "" for nothing.
func Finds(of []options.Option, values map[string]string) string {
	for _, o := range of {
		if finds := o.Finds[values[o.Name]]; finds != "" {
			return finds
		}
	}
	return ""
}

// OpenSystem reads a system file. It starts nothing.
func (p Parts) OpenSystem(path string) (clients.System, error) {
	for _, on := range p.Environments {
		if on.OpenFile != nil {
			return on.OpenFile(path, p.Systems...)
		}
	}
	return clients.System{}, fmt.Errorf("%s is a system file, which no environment of this Lab runs; use all.Lab()", path)
}
