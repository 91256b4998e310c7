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
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/faultlinetest/internal/objects"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/gotest"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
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

// Check runs a test, and fails exactly if `faultline run` would exit with another code than 0. A failure has the
// story of the first anomaly, the command that repeats the test, and the path of the report. A pass logs the
// operations, the faults and the seed, and what the run has left untested. Its report remains only with
// `go test -artifacts`.
//
// Without test.Seed, each call has a new seed, unless the environment variable FAULTLINE_SEED gives one.
func Check(tb testing.TB, lab faultline.Lab, test faultline.Test) faultline.Run {
	tb.Helper()
	run := perform(tb, lab, test)
	report(tb, run)
	return run
}

// perform runs a test. If that ends without a result, so does the Go test.
func perform(tb testing.TB, lab faultline.Lab, test faultline.Test) faultline.Run {
	tb.Helper()
	if !spec.HasSeed(test) {
		test = test.WithSeed(gotest.Seed(tb))
	}
	repeat := gotest.CommandWithSeed(tb, test.Seed)
	lab.Folder = gotest.Folder(tb)
	// Only the test can repeat the run. In the reports, the run's flags become a comment.
	lab.Program = cmp.Or(lab.Program, repeat+" #")
	if lab.Warn == nil {
		lab.Warn = logOnce(tb)
	}
	run, err := lab.Run(tb.Context(), test)
	switch {
	case err == nil:
	case run.Verdict == checker.Invalid: // the anomaly matters more, and must still be reported
		tb.Errorf("%s", withoutFlags(err.Error()))
	default:
		tb.Fatalf("%s\nRepeat: %s", withoutFlags(err.Error()), repeat)
	}
	return run
}

// logOnce returns a function that logs each warning once, since all workloads of a run find the same problems.
func logOnce(tb testing.TB) func(warning string) {
	tb.Helper()
	var logged sync.Map
	return func(warning string) {
		if _, isRepeated := logged.LoadOrStore(warning, true); !isRepeated {
			tb.Logf("warning: %s", withoutFlags(warning))
		}
	}
}

// report passes or fails the test.
func report(tb testing.TB, run faultline.Run) {
	tb.Helper()
	source, repeat := sourceOf(run), gotest.CommandWithSeed(tb, run.Seed)
	page := "Report: " + filepath.Join(run.Folder, rundir.IndexFile)
	isValid := verdict.OfRun(run.Results).ExitCode == exit.Valid
	head := render.Document{render.Paragraph(passLine(run))}
	if !isValid {
		f := reports.FailureOf(source)
		f.Repeat = ""
		if slices.Contains(run.Warnings, objects.SharingAdvice) {
			f.Advice += " " + objects.SharingAdvice
		}
		head = f.Document()
	}
	limits := reports.Limits(run.Results, run.Folder).Beside(head.Text(render.Screen{}))
	text := withoutFlags(render.Document{head, limits}.Text(render.Screen{})) + "Repeat: " + repeat
	switch {
	case !isValid:
		tb.Errorf("%s\n%s", text, page)
	case gotest.KeepsPasses():
		tb.Logf("%s\n%s", text, page)
	default:
		tb.Logf("%s", text)
	}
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
