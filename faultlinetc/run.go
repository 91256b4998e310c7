package faultlinetc

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/faultlinetest"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Run lets the clients of a [Lock], a [Cache] or a [CacheAside] work once under the faults of test, as
// `faultline run --client` does. It reports like [faultlinetest.Check], and uses the containers like [Hunt]. All fields
// of test are optional.
//
// A restart of the servers outlasts an ordinary lease, which hides the loss of a lock. So Run repeats such a restart in a
// short second run, while a client holds a lock with a long lease. It returns the second run only if that fails.
func Run(tb testing.TB, p Program, test faultline.Test, stores ...Store) faultline.Run {
	tb.Helper()
	s := newSetup(tb, p, stores)
	defer s.release()
	if s.hasOperations() {
		tb.Fatal("faultlinetc: Operations have no random runs; call Hunt")
	}
	test = s.complete(tb, test)
	if test.Nemesis == "" && test.Plan == "" {
		test.Nemesis = defaultFaults(s.nodes > 1 && s.system.Linked(test.Options))
	}
	return checkWithRestart(tb, s.lab(), test, s.nodes)
}

// checkWithRestart is like [faultlinetest.Check] for a lab with one system on this many nodes. For a lock, it adds the
// second run that [Run] explains.
func checkWithRestart(tb testing.TB, lab faultline.Lab, test faultline.Test, nodes int) faultline.Run {
	tb.Helper()
	if !traits.OfWorkload(test.Workload).Locks {
		return faultlinetest.Check(tb, lab, test)
	}
	run := faultlinetest.Check(tb, lab, spec.WithShortHolds(test))
	plan := planOfRestart(run.Faults, lab.Systems[0], nodes)
	if run.Verdict != checker.Valid || plan == "" {
		return run
	}
	test.Plan, test.Nemesis, test.Time, test.Interval = plan, "", 0, 0
	_, test.Options = nemesis.Split(test.Options)
	test.Options["ttl"] = cmp.Or(test.Options["ttl"], scenario.RestartLease.String())
	if held := faultlinetest.Check(tb, lab, test.WithSeed(run.Seed)); held.Verdict != checker.Valid {
		return held
	}
	return run
}

// planOfRestart returns a schedule that repeats the worst restart among some faults during a hold. It returns "" if
// a majority of the servers has always kept running.
func planOfRestart(faults []rundir.Fault, system clients.System, nodes int) (plan string) {
	var sentinels []string
	if roles := system.Startup.Roles; roles != nil {
		sentinels = roles[len(roles)-1].Nodes
	}
	worst := 0
	for _, f := range faults {
		does := evidence.Traits(f.Fault, "", f.Evidence)
		servers := slices.DeleteFunc(slices.Clone(f.Targets), func(n string) bool { return slices.Contains(sentinels, n) })
		if !f.Bit || !does.Has(traits.Down) || 2*len(servers) < nodes-len(sentinels) {
			continue
		}
		fault, lasts, harm := "kill", 10*time.Millisecond, len(servers) // the servers start again at once
		switch {
		case does.Has(traits.PowerCut):
			fault, harm = "disk:lose-unsynced", harm+nodes
		case does.Has(traits.InTurn):
			fault, lasts, harm = f.Fault, f.End-f.Start, 1
		}
		if harm > worst {
			const format = "{scenario: %s, steps: [{fault: %q, targets: [%s], when: {holder: true}, for: %v}]}"
			worst, plan = harm, fmt.Sprintf(format, scenario.AcrossRestart().Name, fault, strings.Join(f.Targets, ", "), lasts)
		}
	}
	return plan
}
