// Package deployed has what all systems do to run with an operator's files. The containers fit the files, and not the
// other way round, since a change could repair the very line that is wrong.
//
// Read sorts the files. For each node, Input.Node follows its units, manifests and scripts to the commands of its servers.
// The system reads their settings into a Program, which notes each change that cannot be avoided. Machines gives the nodes
// the names and addresses of the files.
package deployed

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/options"
)

// NodesMax is the size of the largest cluster.
const NodesMax = 9

// Count returns the number of nodes: the user's, or that of the pods, or else `usual`, which follows from the settings.
func (in *Input) Count(usual int) (int, error) {
	count := cmp.Or(in.Nodes, in.Pods(), max(usual, in.LastNode()))
	switch {
	case count < in.LastNode():
		return 0, fmt.Errorf("--config has a file for n%d, but --nodes is %d", in.LastNode(), count)
	case count > NodesMax:
		return 0, fmt.Errorf("the deployment has %d nodes, but a test can have only %d", count, NodesMax)
	case in.Nodes == 0 && in.Described() > 1 && count > in.Described():
		in.AddsMachines(fmt.Sprintf("You gave the files of %d machines. They name %d more, which the test adds.", in.Described(), count-in.Described()),
			fmt.Sprintf("If those are gone, pass --nodes %d. Otherwise pass their files too, or --nodes %d.", in.Described(), count))
	}
	return count, nil
}

// AddsMachines notes that the test has machines which may not exist.
func (in *Input) AddsMachines(text, supply string) {
	in.differences.Add(conffile.Difference{Kind: conffile.Machines, Text: text, Supply: supply})
}

// AreForDifferentNodes returns an error if two files for the same nodes each have their own value of a setting that
// identifies a node. Joined, they would describe a node that does not exist.
func AreForDifferentNodes(lines conffile.Lines) error {
	for i, l := range lines {
		for _, other := range lines[:i] {
			if other.Key == l.Key && other.Value != l.Value && other.Path != l.Path && other.Node == l.Node {
				return fmt.Errorf("%s and %s both set %s, so they are the files of different nodes; pass them as "+
					"--config n1=%s --config n2=%s", other.Place(), l.Place(), l.Key, other.Path, l.Path)
			}
		}
	}
	return nil
}

// System returns a built-in system for some files. It loses all options that configure its servers, except config and
// those in `needed`, without which a workload could not run.
func System(s clients.System, d conffile.Deployment, needed ...string) clients.System {
	s.Config.Deployment, s.Config.Deploy, s.Guide.Changed, s.Guide.Avoids, s.SelfTest.Conformance = &d, nil, nil, nil, nil
	s.Startup.Nodes = func(options.Values) (least, most int) { return len(d.Nodes), len(d.Nodes) }
	s.Options = slices.DeleteFunc(slices.Clone(s.Options), func(o options.Option) bool {
		return (o.Server || o.Describes) && o.Name != options.Config && !slices.Contains(needed, o.Name)
	})
	s.Options = append(s.Options, options.Option{
		Name: conffile.OmitOption, Kind: options.String, Server: true,
		Doc:   "lines of --config that the servers do not get, such as redis.conf:12#hz, separated by commas",
		Fixed: "only experiments need it",
	})
	s.Versions.Known = Releases(s, d)
	return s
}

// Releases returns the versions of a system, beginning with that which the files name. Otherwise the default stays first.
func Releases(s clients.System, d conffile.Deployment) []string {
	first := cmp.Or(d.Release, s.Versions.Known[0])
	return append([]string{first}, slices.DeleteFunc(slices.Clone(s.Versions.Known), func(v string) bool { return v == first })...)
}

// SetDefault changes the default of an option for all workloads.
func SetDefault(s clients.System, name, value string) *options.Option {
	o := &s.Options[slices.IndexFunc(s.Options, func(o options.Option) bool { return o.Name == name })]
	o.Default, o.For, o.Vary, o.Hunt, o.Promises = value, nil, nil, nil, nil
	o.Fixed = "it must fit the files"
	return o
}

// FillTask names the maintenance task that fills a server's memory or quota.
const FillTask = "fill"

// NeedsLimit implements cluster.Task.Check for FillTask. An operator's own limit can be gigabytes, so the option config
// must have a lower one, such as `line`.
func NeedsLimit(line string) func(map[string]string, int) error {
	return func(o map[string]string, _ int) error {
		key := strings.TrimRight(line, "0123456789")
		if !strings.Contains(o[options.Config], key) {
			return fmt.Errorf("the task needs a low limit; add --opt 'config=%s'", line)
		}
		return nil
	}
}
