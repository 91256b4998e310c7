package faultlinetest

import (
	"context"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/faultlinetest/internal/ownmodel"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/gotest"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/base/testfaults"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A TimeLimit is how long [Linearizable] or [CheckOperations] may search before the test fails without a verdict, such as
// TimeLimit(5 * time.Minute). The default is one minute. As in Porcupine, 0 means no limit.
type TimeLimit time.Duration

// Linearizable fails the test unless the recorded operations are linearizable. The model gets the values
// that were passed to Invoke and Return as its input and output, so do not change them afterwards.
//
// The model never sees an operation with a [history.Definite] error, or one named "read" or "get" with any
// error. Other operations with an error may take effect at any later time, or never. Their output is the
// value passed to Return; nil stands for the zero value.
func Linearizable(tb testing.TB, rec *history.Recorder, model porcupine.Model, limit ...TimeLimit) {
	tb.Helper()
	recording, err := ownmodel.OfRecorder(model, rec)
	checkRecording(tb, recording, err, limit)
}

// CheckOperations is porcupine.CheckOperations with faultline's search and report. It fails the test unless the
// operations are linearizable. The report takes their times for nanoseconds.
func CheckOperations(tb testing.TB, model porcupine.Model, operations []porcupine.Operation, limit ...TimeLimit) {
	tb.Helper()
	recording, err := ownmodel.OfOperations(model, operations)
	checkRecording(tb, recording, err, limit)
}

// checkRecording passes or fails the test. `unfit` says why the recording cannot be checked.
func checkRecording(tb testing.TB, recording ownmodel.Recording, unfit error, limits []TimeLimit) {
	tb.Helper()
	if unfit != nil {
		tb.Errorf("no verdict: %v", unfit)
		return
	}
	recording.Faults = testfaults.Of(tb)
	limit := time.Minute
	for _, given := range limits {
		limit = time.Duration(given)
	}
	began := time.Now()
	checked := recording.Check(context.Background(), limit) // that of the test has ended if this is a Cleanup
	if checked.Verdict() != checker.Valid {
		isOutOfTime := checked.Verdict() == checker.Unknown && limit > 0 && time.Since(began) >= limit
		lines, page := writeReport(tb, checked)
		if isOutOfTime {
			lines = append(lines, "To search for longer than "+limit.String()+", pass a faultlinetest.TimeLimit.")
		}
		tb.Errorf("%s\nRepeat: %s\n%s", strings.Join(lines, "\n"), gotest.Command(tb), page)
		return
	}
	line := "PASS linearizable: " + phrase.Plural(recording.Len(), "operation") + ", " + phrase.Plural(len(recording.Faults), "fault")
	if gotest.KeepsPasses() {
		_, page := writeReport(tb, checked)
		line += "\n" + page
	}
	tb.Logf("%s", line)
}

// writeReport returns the explanation of a result, and a line with the path of its report.
func writeReport(tb testing.TB, checked ownmodel.Checked) (lines []string, page string) {
	tb.Helper()
	e, err := checked.Explain(context.Background(), tb.Name())
	folder := rundir.Folder{Path: gotest.Folder(tb)}
	if err == nil {
		err = folder.WriteFile(rundir.IndexFile, func(w io.Writer) error { return reports.WriteHTML(w, e.Source) })
	}
	if e.Lines == nil {
		e.Lines = []string{"the verdict is " + checked.Verdict().String()}
	}
	if err != nil {
		return e.Lines, "Cannot write the report: " + err.Error()
	}
	return e.Lines, "Report: " + filepath.Join(folder.Path, rundir.IndexFile)
}
