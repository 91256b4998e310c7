package faultlinetest

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/porcupine/drawing"
	"github.com/faultline-dev/faultline/faultlinetest/internal/ownmodel"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/gotest"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/base/testfaults"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// modelTimeout limits the search of Linearizable.
const modelTimeout = time.Minute

// Linearizable fails the test unless the recorded operations are linearizable. The model gets the values
// that were passed to Invoke and Return as its input and output, so do not change them afterwards.
//
// The model never sees an operation with a [history.Definite] error, or one named "read" or "get" with any
// error. Other operations with an error may take effect at any later time, or never. Their output is the
// value passed to Return; nil stands for the zero value.
func Linearizable(tb testing.TB, rec *history.Recorder, model porcupine.Model) {
	tb.Helper()
	operations := rec.Operations()
	result := ownmodel.Check(model, operations, modelTimeout)
	if result.Verdict == checker.Valid {
		tb.Logf("PASS linearizable: %s, %s",
			phrase.Plural(len(operations), "operation"), phrase.Plural(len(testfaults.Of(tb)), "fault"))
		return
	}
	lines := []string{"inconclusive: " + result.Explain}
	if result.Verdict == checker.Invalid {
		lines[0] = "not linearizable: " + result.Explain
	}
	if result.Drawing != nil {
		lines = append(lines, faultLines(tb, rec, result.Time)...)
	}
	lines = append(lines, "Repeat: "+gotest.Command(tb))
	if result.Drawing != nil {
		lines = append(lines, draw(tb, rec, *result.Drawing))
	}
	tb.Errorf("%s", strings.Join(lines, "\n"))
}

// shownFaults limits the faults of a failure, so that its lines fit on a screen.
const shownFaults = 5

// faultLines lists the last faults that the test has started before a time of the recorder.
func faultLines(tb testing.TB, rec *history.Recorder, before time.Duration) []string {
	tb.Helper()
	began := time.Now().Add(-rec.Elapsed())
	var lines []string
	for _, f := range testfaults.Of(tb) {
		start := f.Start.Sub(began)
		if start > before {
			break
		}
		end := "not reverted"
		if !f.End.IsZero() {
			end = checker.At(max(0, f.End.Sub(began)))
		}
		lines = append(lines, fmt.Sprintf("  %s  %s – %s", f.What, checker.At(max(0, start)), end))
	}
	if lines == nil {
		return nil
	}
	return append([]string{"The last faults until then:"}, lines[max(0, len(lines)-shownFaults):]...)
}

// draw writes Porcupine's page with the test's faults, and returns a line with its path.
func draw(tb testing.TB, rec *history.Recorder, d drawing.Drawing) string {
	tb.Helper()
	elapsed := rec.Elapsed()
	began := time.Now().Add(-elapsed)
	for _, f := range testfaults.Of(tb) {
		fault := drawing.Fault{Text: f.What, Start: max(0, f.Start.Sub(began)), End: elapsed}
		if !f.End.IsZero() {
			fault.End = max(0, f.End.Sub(began))
		}
		d.Faults = append(d.Faults, fault)
	}
	folder := rundir.Folder{Path: gotest.Folder(tb)}
	err := folder.WriteFile(rundir.IndexFile, func(w io.Writer) error { return drawing.Write(w, d) })
	if err != nil {
		return fmt.Sprint("Cannot write the report: ", err)
	}
	return "Report: " + filepath.Join(folder.Path, rundir.IndexFile)
}
