package faultlinetest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/faultlinetest/internal/inprocess"
	"github.com/faultline-dev/faultline/faultlinetest/internal/objects"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/kill"
	"github.com/faultline-dev/faultline/nemesis/partition"
	"github.com/faultline-dev/faultline/nemesis/restart"
	"github.com/faultline-dev/faultline/workloads"
)

// Cluster is a cluster whose faults are plain functions, such as one inside the test's process. The
// functions get elements of Addrs. They are called one at a time, and only to change something: a link is
// never cut twice. Clients run meanwhile.
type Cluster struct {
	// Addrs has an address or any other unique name for each node. A client finds that of its node in
	// Target.Node.Host.
	Addrs []string
	// Cut drops the messages in one direction, until Heal is called. They enable the fault partition.
	Cut, Heal func(from, to string)
	// Stop ends a node, and Start starts it with its data. They enable the faults kill, restart and rolling.
	Stop, Start func(addr string) error
	// Reaches, if set, tries whether a message passes. Otherwise only clients can show that partitions take
	// effect, by an error. So a store that stays available needs Reaches.
	Reaches func(from, to string) bool
}

// Check runs a workload under random faults, and reports like the function [Check]. The system s needs the
// fields Name, Methods and Open, and Ready if its nodes take time to recover.
//
// All fields of test are optional. The default faults are partition and kill, as far as c enables them.
func (c Cluster) Check(tb testing.TB, s clients.System, w workloads.Workload, test faultline.Test) faultline.Run {
	tb.Helper()
	on, err := inprocess.Environment(inprocess.Functions(c))
	if err != nil {
		tb.Fatalf("faultlinetest.Cluster: %v", err)
	}
	lab := faultline.Lab{
		Systems: []clients.System{s}, Workloads: []workloads.Workload{w}, Environments: []clients.Environment{on},
	}
	var defaults []string
	if c.Cut != nil && len(c.Addrs) > 1 {
		lab.Faults = append(lab.Faults, partition.Fault())
		defaults = append(defaults, "partition")
	}
	if c.Stop != nil {
		lab.Faults = slices.Concat(lab.Faults, []nemesis.Fault{kill.Fault()}, restart.Faults())
		defaults = append(defaults, "kill")
	}
	test.System, test.Workload, test.Nodes = s.Name, w.Name, len(c.Addrs)
	if test.Plan == "" {
		test.Nemesis = cmp.Or(test.Nemesis, strings.Join(defaults, ","), "none")
	}
	run := perform(tb, lab, test)
	if run.Verdict == checker.Valid {
		err = c.felt(run)
	}
	if err != nil {
		run.Verdict, run.Reason = checker.Unknown, err.Error()
	}
	report(tb, run)
	return run
}

// felt returns an error unless clients have noticed each kind of fault. The functions might do nothing.
func (c Cluster) felt(run faultline.Run) error {
	h, err := historyOf(run)
	if err != nil {
		return err
	}
	noticed := map[string]bool{"partition": c.Reaches != nil}
	usual := map[string]bool{} // errors that need no fault, such as conflicts
	for i := 0; i < h.Len() && len(run.Faults) > 0 && h.Done(i) < run.Faults[0].Start; i++ {
		usual[h.Error(i)] = true
	}
	for _, f := range run.Faults {
		for i := 0; i < h.Len() && !noticed[f.Fault]; i++ {
			op := h.Operation(i)
			if objects.IsGiveUp(op.Error) {
				continue
			}
			refused := op.Type == history.Fail && op.F != "cas" && !usual[op.Error] // a compare-and-set also fails without faults
			noticed[f.Fault] = (refused || op.Type == history.Info) && op.Invoke <= f.End && op.Done >= f.Start
		}
	}
	for _, f := range run.Faults {
		if !noticed[f.Fault] {
			return fmt.Errorf("no operation failed during any %s, so nothing shows that it took effect; "+
				"check the functions of the Cluster, or set Reaches for partitions", f.Fault)
		}
	}
	return nil
}
