package felt_test

import (
	"errors"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/options"
)

// TestIntegrationHuntedSettings starts the built-in systems with each value that a hunt can give a setting. A server
// refuses to start with a wrong name, unit or form of a value.
//
// Without FAULTLINE_LONG, it performs one start of a system whose image other tests need too.
func TestIntegrationHuntedSettings(t *testing.T) {
	dockertest.Need(t)
	long := os.Getenv("FAULTLINE_LONG") != ""
	for _, s := range testlab.Lab().Systems {
		if !long && s.Name != "etcd" {
			continue
		}
		t.Run(s.Name, func(t *testing.T) {
			starts := coveringStarts(t, s)
			if !long {
				starts = starts[:1]
			}
			for _, start := range starts {
				mustServe(t, start)
			}
		})
	}
}

// mustServe performs a run, in which the servers must answer correctly.
func mustServe(t *testing.T, start faultline.Test) {
	t.Helper()
	t.Log(start.Workload, start.Options)
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	run, err := lab.Run(t.Context(), start)
	if err != nil {
		t.Error(err)
	} else if run.Verdict == checker.Invalid || run.Ops.OK == 0 {
		t.Errorf("got %v after %d successful operations: %s", run.Verdict, run.Ops.OK, run.Reason)
	}
}

// huntedValues returns the values of an option that a hunt can draw. Of a range it returns both ends and a value
// between them, which often has a fraction. It leaves out what Vary has for the options of clients.
func huntedValues(o options.Option) []string {
	if o.Hunt != nil || !o.Server {
		o.Vary = o.Hunt
	}
	values := slices.Concat(o.Promises, o.Vary)
	const draws = 20 // half of the draws from a range are one of its ends
	random := options.Source(1, o.Name)
	for i := 0; i < draws && o.Vary != nil; i++ {
		drawn := o.Random(random)
		if !slices.Contains(values, drawn) {
			return append(values, drawn)
		}
	}
	return values
}

// coveringStarts returns a few short runs that together have all hunted values of a system. Each run is the one that
// has the most values which no earlier run has.
func coveringStarts(t *testing.T, s clients.System) (starts []faultline.Test) {
	t.Helper()
	missing := map[string][]string{}
	for _, o := range s.Options {
		if values := huntedValues(o); values != nil {
			missing[o.Name] = values
		}
	}
	if len(missing) == 0 {
		return nil
	}
	plain := plainRuns(s)
	for len(missing) > 0 {
		var best faultline.Test
		var covered []string
		for _, run := range plain {
			filled, names := withMissingValues(run, s, missing)
			if len(names) > len(covered) {
				best, covered = filled, names
			}
			if len(covered) == len(missing) {
				break
			}
		}
		if covered == nil {
			t.Fatalf("%s: no run accepts %v", s.Name, missing)
		}
		for _, name := range covered {
			missing[name] = slices.DeleteFunc(missing[name], func(value string) bool { return value == best.Options[name] })
		}
		maps.DeleteFunc(missing, func(_ string, values []string) bool { return len(values) == 0 })
		starts = append(starts, best)
	}
	return starts
}

// plainRuns returns a run without faults for each workload of a system, in the default mode and in each other one.
func plainRuns(s clients.System) (runs []faultline.Test) {
	modes := []map[string]string{{}}
	for _, o := range s.Options {
		for _, value := range o.Values {
			if o.Mode && value != o.Default && o.Finds[value] == "" {
				modes = append(modes, map[string]string{o.Name: value})
			}
		}
	}
	for _, mode := range modes {
		for _, w := range testlab.Lab().Workloads {
			run := faultline.Test{System: s.Name, Workload: w.Name, Nemesis: "none", Time: 2 * time.Second, Rate: 50}.WithSeed(0)
			run.Options = maps.Clone(mode)
			run.Options["level"] = "promised"
			if !accepted(run) {
				delete(run.Options, "level") // the workload has no levels
			}
			if accepted(run) {
				runs = append(runs, run)
			}
		}
	}
	return runs
}

// withMissingValues gives as many options as possible one of their missing values, and returns the names of these
// options.
func withMissingValues(
	run faultline.Test, s clients.System, missing map[string][]string,
) (_ faultline.Test, names []string) {
	for _, o := range s.Options {
		for _, value := range missing[o.Name] {
			changed := run.Clone()
			changed.Options[o.Name] = value
			if o.Affects(run.Workload) && accepted(changed) {
				run, names = changed, append(names, o.Name)
				break
			}
		}
	}
	return run, names
}

// accepted reports whether faultline would start the nodes of a run.
func accepted(run faultline.Test) bool {
	j, err := resolve(run)
	if err != nil {
		return false
	}
	system, values := j.System()
	nodes := j.Record().Nodes
	_, err = system.Pod(cluster.Launch{Node: nodes[0], Nodes: nodes, Options: values, Version: j.Test().Version})
	return !errors.Is(err, badinput.Err) // other errors come from the missing addresses
}
