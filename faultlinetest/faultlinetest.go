// Package faultlinetest runs faultline from `go test`, against a store that the test has started:
//
//	func TestMyStore(t *testing.T) {
//		faultlinetest.Run(t, mystore.System(), register.Workload(), "127.0.0.1:7001", "127.0.0.1:7002")
//	}
package faultlinetest

import (
	"os"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/workloads"
)

// Run tests a system for 2 seconds without faults. The nodes must already run at the given
// addresses. They may contain data, since each test uses its own keys. The system s needs only the
// fields Name, Methods and Open.
func Run(tb testing.TB, s clients.System, w workloads.Workload, addrs ...string) faultline.Run {
	tb.Helper()
	lab := faultline.Lab{Systems: []clients.System{s}, Workloads: []workloads.Workload{w}, Environments: []clients.Environment{clients.Running(addrs...)}}
	return Check(tb, lab, faultline.Test{
		System: s.Name, Workload: w.Name, Nemesis: "none", Time: 2 * time.Second, Nodes: len(addrs), Concurrency: "5", Keys: 5,
	})
}

// Check runs a test and reports each anomaly with tb.Errorf. An unknown verdict also fails the
// test. After a failure, Check keeps the run's folder and logs its path.
func Check(tb testing.TB, lab faultline.Lab, test faultline.Test) faultline.Run {
	tb.Helper()
	dir, err := os.MkdirTemp("", "faultline-*") //nolint:usetesting // the folder must remain after a failure
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if tb.Failed() {
			tb.Logf("the run's folder is %s", dir)
			return
		}
		_ = os.RemoveAll(dir) // an error does not matter, since this is a temporary folder
	})
	lab.Folder = dir
	run, err := lab.Run(tb.Context(), test)
	if err != nil {
		tb.Fatal(err)
	}
	for _, a := range run.Anomalies {
		tb.Errorf("%s on %s: %s", a.Name, a.Key, a.Explain)
	}
	if run.Verdict == checker.Unknown {
		tb.Errorf("inconclusive: %s", run.Why())
	}
	return run
}
