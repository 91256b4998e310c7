// Package faultlinetest runs faultline from `go test`, against a store that the test has started:
//
//	func TestMyStore(t *testing.T) {
//		faultlinetest.Run(t, mystore.System(), register.Workload(), "127.0.0.1:7001", "127.0.0.1:7002")
//	}
//
// [Cluster] adds faults to a store inside the test's process, and package faultlinetc to containers.
// [Linearizable] checks the operations of your own goroutines.
package faultlinetest

import (
	"cmp"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/gotest"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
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

// Check runs a test. If the verdict is valid, it logs one line with the operations, the faults and the seed.
// Otherwise it fails the test with the story of the first anomaly and the command that repeats the test, and
// keeps the run's folder.
//
// Without test.Seed, each call has a new seed, unless the environment variable FAULTLINE_SEED gives one.
func Check(tb testing.TB, lab faultline.Lab, test faultline.Test) faultline.Run {
	tb.Helper()
	run := perform(tb, lab, test)
	report(tb, run)
	return run
}

func perform(tb testing.TB, lab faultline.Lab, test faultline.Test) faultline.Run {
	tb.Helper()
	if test.Seed == 0 {
		test = test.WithSeed(gotest.Seed(tb))
	}
	lab.Folder = gotest.Folder(tb)
	// Only the test can repeat the run. In the reports, the run's flags become a comment.
	lab.Program = cmp.Or(lab.Program, gotest.CommandWithSeed(tb, test.Seed)+" #")
	run, err := lab.Run(tb.Context(), test)
	if err != nil {
		tb.Fatalf("%s\nRepeat: %s", withoutFlags(err.Error()), gotest.CommandWithSeed(tb, test.Seed))
	}
	return run
}

// report passes or fails the test.
func report(tb testing.TB, run faultline.Run) {
	tb.Helper()
	if run.Verdict == checker.Valid {
		tb.Logf("%s", passLine(run))
		return
	}
	f := reports.FailureOf(sourceOf(run))
	f.Sentence, f.Cause, f.Advice = withoutFlags(f.Sentence), withoutFlags(f.Cause), withoutFlags(f.Advice)
	f.Repeat = gotest.CommandWithSeed(tb, run.Seed)
	tb.Errorf("%s\nReport: %s", strings.Join(f.Lines(0), "\n"), filepath.Join(run.Folder, rundir.IndexFile))
}

// sourceOf reads what the story of a run needs. A file that cannot be read only shortens the story.
func sourceOf(run faultline.Run) reports.Source {
	var s reports.Source
	folder, err := rundir.Open(run.Folder)
	if err == nil {
		s, _ = reports.Read(folder)
	}
	s.Results = run.Results
	return s
}

func historyOf(run faultline.Run) (*history.History, error) {
	folder, err := rundir.Open(run.Folder)
	if err != nil {
		return nil, err
	}
	return folder.History()
}
