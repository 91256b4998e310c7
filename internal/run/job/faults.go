package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/nemesis"
)

// askTimeout is the timeout of the sessions in which faults ask a node for its state.
const askTimeout = time.Second

// fittedFaults returns the faults as they apply to the system with its options.
func (s setting) fittedFaults() []nemesis.Fault {
	subject := nemesis.Subject{
		System: s.system.Name, Options: s.sysOpts, Nodes: len(s.nodes), Foreign: s.on.Addressed || s.on.Shared,
		Commands: s.system.Admin.Commands, Tasks: s.system.Concealing(s.system.File.Secrets).Admin.Tasks, Erasable: s.system.Promises.Erasable,
	}
	if d := s.system.Config.Deployment; d != nil && (d.EmptyDisk.Fault != "" || d.Reboot.Fault != "") {
		subject.Erasable, subject.Unpromised = 1, true // a hunt erases no node, but a schedule may
	}
	target := func(c cluster.Cluster, n cluster.Node) clients.Target {
		return clients.Target{Node: n, Cluster: c, Options: s.realOptions(), Timeout: askTimeout}
	}
	if readmit := s.system.Admin.Readmit; readmit != nil {
		subject.Readmit = func(ctx context.Context, c cluster.Cluster, rt cluster.Runtime, node string) error {
			i := slices.IndexFunc(c.Nodes(), func(n cluster.Node) bool { return n.Name == node })
			return readmit(ctx, target(c, c.Nodes()[i]), rt)
		}
	}
	if version, ready := s.system.Versions.Running, s.system.Ready; version != nil && ready != nil && len(s.system.Versions.Known) > 0 {
		subject.DefaultVersion = s.system.Versions.Known[0]
		subject.Version = func(ctx context.Context, c cluster.Cluster, n cluster.Node) (string, error) {
			v, err := version(ctx, target(c, n))
			return fmt.Sprintf("%.100s", v), err
		}
		subject.Ready = func(ctx context.Context, c cluster.Cluster, n cluster.Node) error { return ready(ctx, target(c, n)) }
	}
	faults := slices.Clone(s.faults)
	for i, f := range faults {
		if f.For != nil {
			faults[i] = f.For(subject)
		}
		faults[i] = faults[i].WithRoles(s.roleNames())
	}
	return faults
}

// drawable returns the faults among which a seed may choose.
func drawable(faults []nemesis.Fault) []nemesis.Fault {
	return slices.DeleteFunc(slices.Clone(faults), func(f nemesis.Fault) bool { return f.PerNode || f.Programs || f.Erases })
}

// upgrade is the name of the fault that changes versions. UpgradeOption is its option for the new one.
const (
	upgrade       = "upgrade"
	UpgradeOption = "upgrade.to"
)

// UnlistedUpgrades returns the versions to which a schedule moves nodes and which the system does not
// list, separated by commas. The user must confirm them for a replay, since they could name any code.
func UnlistedUpgrades(s clients.System, p nemesis.Plan) string {
	var all []string
	for _, step := range p.Steps {
		if to := step.Opts["to"]; step.Fault == upgrade && to != "" && !slices.Contains(s.Versions.Known, to) && !slices.Contains(all, to) {
			all = append(all, to)
		}
	}
	return strings.Join(all, ",")
}

// Upgrades returns the versions to which the schedule moves nodes. It returns an error if that cannot
// work.
func (j Job) Upgrades() (versions []string, err error) {
	from := j.test.Version
	for _, step := range j.plan.Steps {
		if step.Fault != upgrade || slices.Contains(j.declared, upgrade) {
			continue
		}
		if err := j.canUpgrade(); err != nil {
			return nil, fmt.Errorf("upgrade is not possible: %w", err)
		}
		to := cmp.Or(step.Opts["to"], j.system.Versions.Known[0])
		switch {
		case to == from && versions == nil:
			return nil, fmt.Errorf("upgrade: the nodes already begin with %s %s; give the old version with --version, and the new one with --opt %s=VERSION", j.system.Name, to, UpgradeOption)
		case to == from:
			continue
		case j.system.Versions.Upgrade != nil:
			if err := j.system.Versions.Upgrade(from, to); err != nil {
				return nil, fmt.Errorf("upgrade from %s to %s is not possible: %w; choose other versions with --version and --opt %s", from, to, err, UpgradeOption)
			}
		}
		versions, from = append(versions, to), to
	}
	return versions, nil
}

// canUpgrade returns an error if no node of this test can change its version.
func (j Job) canUpgrade() error {
	recreating := slices.IndexFunc(j.faults, func(f nemesis.Fault) bool {
		return (f.Members || f.Erases) && slices.ContainsFunc(j.plan.Steps, func(s nemesis.Step) bool { return s.Fault == f.Name })
	})
	switch {
	case len(j.system.Versions.Known) == 0 || j.system.Versions.Running == nil || j.system.Startup.Composed:
		return fmt.Errorf("%s has no versions that its nodes report", j.system.Name)
	case !j.on.Images:
		return fmt.Errorf("the %s environment cannot change the version of a node; use --on docker", j.on.Name)
	case j.test.Binary != "":
		return errors.New("--binary has only one version; use --version instead")
	case j.test.Image != "":
		return errors.New("--image has only one version; use --version instead")
	case recreating >= 0:
		return fmt.Errorf("the fault %s recreates nodes with their first version; use one of the two faults", j.faults[recreating].Name)
	}
	return nil
}
