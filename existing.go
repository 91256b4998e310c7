package faultline

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/exit"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/custom"
)

// runningReady limits how long a test waits for the first response of nodes that it did not start
// itself.
const runningReady = 10 * time.Second

// checkAddresses validates the flags for testing existing nodes. Such tests need addresses; tests
// that start their own nodes must not have any.
func (j *job) checkAddresses() error {
	t := &j.test
	switch {
	case j.on.Addressed && t.Addresses == "" && t.Target == "":
		return exit.Usagef("--on %s needs the addresses of the nodes, for example --nodes n1=10.0.0.1:6379,n2=10.0.0.2:6379", t.On)
	case !j.on.Addressed && t.Addresses != "":
		return exit.Usagef("--on %s starts the nodes itself; give only their number with --nodes, or use --on existing", t.On)
	case !j.on.Addressed:
		return nil
	case t.Bug != "":
		return exit.Usagef("--bug %s: the nodes are already running; omit --bug here, and start the nodes with the bug", t.Bug)
	case t.Version != "":
		return exit.Usagef("--version %s: the nodes are already running, and report their version; omit --version", t.Version)
	}
	return nil
}

// findTarget looks up the nodes that --target names.
func (j *job) findTarget() (err error) {
	t := &j.test
	switch {
	case t.Target == "":
		return nil
	case j.on.Targets == nil:
		return exit.Usagef("--target needs --on kubernetes, not --on %s", t.On)
	case t.Addresses != "" || t.Image != "":
		return exit.Usagef("--target %s determines the nodes; omit --nodes and --image", t.Target)
	}
	j.on = *j.on.Targets
	if j.found, err = j.on.Find(t.Target); err != nil {
		return fmt.Errorf("--target %s: %w", t.Target, err)
	}
	if n := j.given.Nodes; n != 0 && n != len(j.found) {
		return exit.Usagef("the test is for %d nodes, but %s has %d pods; omit --nodes", n, t.Target, len(j.found))
	}
	return nil
}

// addFaults adds the faults that the user's files declare.
func (j *job) addFaults() error {
	var own []nemesis.Fault
	if path := j.test.FaultFile; path != "" {
		all, err := custom.Read(path)
		if err != nil {
			return exit.Usagef("--faults: %w", err)
		}
		own = all
	}
	if j.system.Source != "" {
		all, err := custom.OfSystem(j.system.Source, j.system.File)
		if err != nil {
			return exit.Usagef("%w", err)
		}
		own = append(own, all...)
	}
	known := slices.Clone(j.lab.Faults)
	for _, f := range own {
		if slices.ContainsFunc(known, func(k nemesis.Fault) bool { return k.Name == f.Name }) {
			return exit.Usagef("%s: a fault named %s exists already; choose another name", cmp.Or(j.test.FaultFile, j.system.File), f.Name)
		}
		known, j.declared = append(known, f), append(j.declared, f.Name)
	}
	j.lab.Faults = known
	return nil
}

// names returns the names of the nodes. If the user has not given any, the names are n1, n2 and so
// on.
func (t Test) names() []string {
	all := make([]string, t.Nodes)
	for i := range all {
		all[i] = fmt.Sprintf("n%d", i+1)
	}
	if named, err := clients.ParseAddresses(t.Addresses); err == nil {
		for i, a := range named {
			all[i] = a.Name
		}
	}
	return all
}

// elsewhere returns a hint if one of the given options exists only in another environment.
func (j *job) elsewhere(given map[string]string) string {
	for _, e := range j.lab.Environments {
		for _, o := range e.Options {
			if _, ok := given[o.Name]; ok && e.Name != j.on.Name {
				return fmt.Sprintf("; %s works only with --on %s", o.Name, e.Name)
			}
		}
	}
	return ""
}
