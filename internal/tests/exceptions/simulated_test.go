// Package exceptions_test injects damage into histories, and checks that no exception to a promise covers it.
package exceptions_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/all"
)

func systems() []clients.System {
	return []clients.System{redis.System(), zookeeper.System(), etcd.System()}
}

// An exception is one risk of a system, under settings to which it applies.
type exception struct {
	rundir.Risk
	name, file string
	// promise is set if the system's promise ends at the risk's cause.
	promise checker.Guarantee
}

// exceptions returns all those of Redis, ZooKeeper, etcd and system files.
func exceptions(t *testing.T) (list []exception) {
	t.Helper()
	for _, s := range systems() {
		for i, r := range s.Guide.Risks {
			values := options.Values{"mode": "replicated"}
			for _, setting := range r.Options {
				name, value, _ := strings.Cut(setting, "=")
				values[name] = value
			}
			r.Affected, r.FileLeft, r.FileLost = nil, clients.DataFile{}, clients.DataFile{} // these choose the runs, not the anomalies
			alone := clients.System{Guide: clients.Guide{Risks: []clients.Risk{r}}}
			x := exception{Risk: job.Risks(alone, "", values, "")[0]}
			x.name = fmt.Sprint(s.Name, " ", i, " ", r.Reference, " ", r.Options)
			if g, _ := job.Documented(s, "register", values); g.Until != "" && !r.IsBug() {
				x.promise = g
			}
			list = append(list, x)
		}
	}
	return append(list, ofSystemFiles(t)...)
}

func ofSystemFiles(t *testing.T) (list []exception) {
	t.Helper()
	for _, until := range []string{"power-cut", "crash", "failover"} {
		g := checker.Guarantee{Model: "linearizable", Until: until}
		for i, r := range job.Admitted(clients.System{}, g, nil) {
			list = append(list, exception{r, fmt.Sprint("until-", until, " ", i), "store.yaml", g})
		}
	}
	fragile := clients.System{Promises: clients.Promises{Survives: []string{}}}
	for _, r := range job.Admitted(fragile, checker.Guarantee{}, []string{"partition", "pause", "kill", "disk", "clock"}) {
		list = append(list, exception{Risk: r, name: "does not survive " + r.Fault, file: "store.yaml"})
	}
	if len(list) != 1+2+3+5 {
		t.Fatalf("system files have %d exceptions", len(list))
	}
	return list
}

func workload(name string) workloads.Workload {
	list := all.All()
	return list[slices.IndexFunc(list, func(w workloads.Workload) bool { return w.Name == name })]
}

func hasClass(r rundir.Results, class anomaly.Class) bool {
	return slices.ContainsFunc(r.Classes, func(c rundir.ClassCount) bool { return c.Class == class })
}

func (x exception) needs(events ...cause.Event) bool {
	return slices.ContainsFunc(x.Needs, func(need cause.Event) bool { return slices.Contains(events, need) })
}

// fault returns the fault that the exception names, or "".
func (x exception) fault() string {
	if len(x.Variants) == 0 {
		return x.Fault
	}
	return x.Fault + ":" + x.Variants[0]
}

// check simulates a run with the exception's cause, and judges it.
func (x exception) check(t *testing.T, c storeConfig, level checker.Guarantee) rundir.Results {
	t.Helper()
	h, seen, err := simulate(c)
	if err != nil {
		t.Fatal(err)
	}
	test := rundir.Test{SystemFile: x.file, Workload: c.Workload, Model: c.Workload, Nodes: storeNodes()}
	test.Replication, test.About.Risks = seen, []rundir.Risk{x.Risk}
	test.Promise = checker.Promise{Checked: level, Documented: x.promise, NotEarly: true}
	if x.needs(cause.OneNode) {
		test.Nodes = test.Nodes[:1]
	}
	r, err := judge.Check(t.Context(), workload(c.Workload), judge.Evidence{Test: test, History: h})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// damages returns the kinds of damage that the exception's evidence can tell from its own effect.
func (x exception) damages(c storeConfig, level checker.Guarantee) []damageKind {
	kinds := []damageKind{longAfter}
	// A counter that is only eventually consistent shows a loss in its last read, after the crash that may lose all.
	if showsTooLate := c.Workload == "counter" && level.Weak() && x.Bound.Within == 0 && !c.Failover; !showsTooLate {
		kinds = append(kinds, beforeCause)
	}
	if x.Bound.Local {
		kinds = append(kinds, elsewhere)
	}
	if x.Bound.Within > 0 || c.Failover {
		kinds = append(kinds, beyondBound)
	}
	if x.Bound.Local && c.Failover && c.Fault != "kill" && !level.Weak() {
		kinds = append(kinds, atOldPrimary)
	}
	return kinds
}

func TestARollbackCoversNoOtherLoss(t *testing.T) {
	t.Parallel()
	tried := map[string]bool{}
	for seed, x := range exceptions(t) {
		form := fmt.Sprint(x.Text, x.Fault, x.Needs, x.Bound) // one bug has an entry for each number of threads
		if !x.Bound.RollsBack || tried[form] {
			continue
		}
		tried[form] = true
		t.Run(x.name, func(t *testing.T) {
			t.Parallel()
			for i, name := range []string{"register", "set", "counter", "cache", "queue"} {
				c := storeConfig{Seed: uint64(seed*10 + i), Workload: name, Fault: cmp.Or(x.fault(), "kill")}
				c.Failover = x.needs(cause.Failover, cause.UnplannedFailover)
				if c.Failover && x.Fault == "" && (seed+i)%3 > 0 {
					c.Fault = "partition"
				}
				for _, level := range slices.Compact([]checker.Guarantee{{}, x.promise}) {
					x.expect(t, c, level)
				}
			}
		})
	}
}

func (x exception) expect(t *testing.T, c storeConfig, level checker.Guarantee) {
	t.Helper()
	c.Damage = undamaged
	r := x.check(t, c, level)
	want := map[bool]checker.Verdict{true: checker.Valid, false: checker.Invalid}[level.Until != ""]
	if hasClass(r, anomaly.Bug) || r.Checks[0].Verdict != want {
		t.Errorf("%+v at %v: got %v with %v", c, level, r.Checks[0], r.Classes)
	}
	for _, c.Damage = range x.damages(c, level) {
		if r := x.check(t, c, level); !hasClass(r, anomaly.Bug) {
			t.Errorf("%+v at %v: got only %v within %+v", c, level, r.Classes, r.Rollbacks)
		}
	}
	warned := strings.Contains(strings.Join(r.Warnings, " "), "have survived was not checked")
	if unbounded := !slices.Contains(x.damages(c, level), beyondBound); warned != unbounded && !x.Bound.Local {
		t.Errorf("%+v at %v: got the warnings %q", c, level, r.Warnings)
	}
}
