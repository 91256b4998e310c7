// Package reports shows runs: as an HTML page, as text for the terminal, as Markdown and JUnit XML
// for CI services, and in comparisons. Reports depend only on the run's folder, so they can be
// written again at any time:
//
//	folder, err := rundir.Open("runs/latest")
//	...
//	err = reports.Render(folder) // writes index.html, junit.xml and summary.md
//	...
//	run, err := reports.Read(folder)
//	...
//	err = reports.WriteText(os.Stdout, run, reports.TextOptions{})
//
// Every output treats a run as a list of workloads (workloads.go). The workload that has decided the verdict comes
// first, and supplies the story, the faults and the logs. statements.go turns the results into statements, each with a
// kind and a rank. Whatever sums up runs carries all statements that limit a verdict, and an output without room for
// all keeps the highest ranks.
//
// Only the timeline and Porcupine's drawings need JavaScript. A page holds the drawings packed, in a sandboxed frame.
package reports

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/fileformat"
	"github.com/faultline-dev/faultline/reports/drawings"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Source is the input of the reports.
type Source struct {
	Results rundir.Results
	Test    *rundir.Test     // nil if missing
	History *history.History // nil if missing
	Dir     string           // the run's folder, to read the nodes' logs; "" for none
	// Workloads has the runs of the workloads that Results lists, as far as they are known. Only these have a history.
	Workloads []Source
	// Drawable has the violations of Results.Porcupine in the history that Porcupine has checked. It may be nil if
	// that is the history of a run.
	Drawable *drawings.Drawable

	excerpt bool // see Enclosure
}

// errNoFolder means that a path is a history file and not a run's folder.
var errNoFolder = errors.New("cannot write reports for a single history file; expected a run's folder")

// Render writes index.html, junit.xml and summary.md from the content of the folder. If one of them
// cannot be written, Render still writes the others. An error does not affect the verdict.
func Render(f *rundir.Folder) error {
	if f.Path == "" {
		return errNoFolder
	}
	s, err := Read(f)
	if s.Results.Format == 0 {
		return err // there are no results to report
	}
	return errors.Join(err, RenderSource(f, s))
}

// RenderSource is like Render, but takes a run that has already been read.
func RenderSource(f *rundir.Folder, s Source) error {
	if f.Path == "" {
		return errNoFolder
	}
	return errors.Join(
		f.WriteFile(rundir.IndexFile, func(w io.Writer) error { return WriteHTML(w, s) }),
		f.WriteFile(rundir.JUnitFile, func(w io.Writer) error { return guard(func() error { return writeJUnit(w, s) }) }),
		f.WriteFile(rundir.SummaryFile, func(w io.Writer) error { return guard(func() error { return writeSummary(w, s) }) }),
	)
}

// guard calls f, which writes a report. If f panics, guard returns an error, so that the other
// reports are still written.
func guard(f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("cannot write the report: %v", p)
		}
	}()
	return f()
}

// Read reads a run for its reports. If test.json or the history is missing, the reports show less.
// If one of them is invalid, Read returns an error together with the other data.
// If a newer faultline wrote a file of the run, Read returns only an error.
func Read(f *rundir.Folder) (Source, error) {
	r, err := f.Results()
	if err != nil {
		return Source{}, err
	}
	s, err := readBeside(f, r)
	if errors.Is(err, fileformat.ErrNewer) {
		return Source{}, err
	}
	err = errors.Join(err, s.readWorkloads(f))
	s.upgrade(f)
	return s, err
}

// readBeside reads the files of a folder that belong to the given results.
func readBeside(f *rundir.Folder, r rundir.Results) (Source, error) {
	s := Source{Results: r, Dir: f.Path}
	t, err := f.Test()
	// The reports read these files later, and can do without them.
	_, planErr := f.Plan()
	_, traceErr := f.Trace()
	_, experimentsErr := readExperiments(f)
	for _, e := range []error{err, planErr, traceErr, experimentsErr} {
		if errors.Is(e, fileformat.ErrNewer) {
			return Source{}, e
		}
	}
	switch {
	case err == nil:
		s.Test = &t
	case errors.Is(err, fs.ErrNotExist):
		err = nil
	}
	h, broken := f.History()
	if !errors.Is(broken, fs.ErrNotExist) {
		s.History, err = h, errors.Join(err, broken)
	}
	return s, err
}
