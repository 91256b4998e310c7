package job

import (
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/options"
)

// ToAskVersion returns the smallest job that starts the image of a test. It has no setting that some
// versions lack. ok is false if there is no image that this process can ask.
func ToAskVersion(parts spec.Parts, t spec.Test) (_ Job, ok bool) {
	system, err := parts.System(t.System)
	if spec.OwnBuild(t) == "" && !NamesSeries(parts, t) || err != nil || system.Versions.Running == nil {
		return Job{}, false
	}
	if plan, err := os.Stat(t.Plan); err == nil && !plan.Mode().IsRegular() {
		return Job{}, false // the test could not be resolved again, since a pipe can be read only once
	}
	on, err := environment(parts, t, system)
	if err != nil || on.Remote != nil {
		return Job{}, false
	}
	plain := spec.Test{System: t.System, Image: t.Image, Binary: t.Binary, On: t.On, Nemesis: "none"}
	if spec.OwnBuild(t) == "" {
		plain.Version = t.Version
	}
	plain.Options = map[string]string{spec.VaryOption: "false"}
	for name, value := range t.Options {
		ofEnvironment := slices.ContainsFunc(on.Options, func(o options.Option) bool { return o.Name == name })
		if ofEnvironment || name == "mode" || name == "startup" {
			plain.Options[name] = value
		}
	}
	plain.Nodes = spec.FitNodes(system, plain.Options, 1)
	for _, w := range parts.Workloads { // it is never performed, but the system must support it
		plain.Workload = w.Name
		if j, err := Resolve(parts, plain); err == nil {
			return j, true
		}
	}
	return Job{}, false
}

// NamesSeries reports whether the test's version is one such as Redis 8, for which a package manager or a
// registry chooses the release.
func NamesSeries(parts spec.Parts, t spec.Test) bool {
	system, err := parts.System(t.System)
	if err != nil || t.Version == "" || spec.OwnBuild(t) != "" || len(system.Startup.Images) != 1 {
		return false
	}
	image := system.Startup.Images[0]
	isMoreExact := func(listed string) bool { return strings.Count(listed, ".") > strings.Count(t.Version, ".") }
	return image.Release != nil && slices.ContainsFunc(image.Versions, isMoreExact) && !slices.Contains(image.Versions, t.Version)
}

// Launches reports whether the system can describe the job's nodes for a version. It may refuse one
// for which faultline's own image lacks a program, although the user's image has it.
func (j Job) Launches(version string) bool {
	_, err := j.system.Pod(cluster.Launch{Node: j.nodes[0], Nodes: j.nodes, Options: j.sysOpts, Version: version})
	return err == nil
}

// acceptsBinary returns an error if the test has a --binary from which the nodes cannot run.
func (s subject) acceptsBinary(t spec.Test) error {
	switch {
	case t.Binary == "":
		return nil
	case t.Image != "":
		return errors.New("give either --binary or --image")
	case s.on.Build == nil:
		return errors.New("--binary needs --on docker")
	}
	_, err := s.on.Build(s.system, t.Binary)
	return err
}
