package command

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/cmd/faultline/recorded"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

func (f *checkFlags) render(j *recorded.Checked, err error) outcome {
	var r checker.Result
	switch {
	case errors.Is(err, rundir.ErrDeadline):
		r.Reason, r.Duration = rundir.ErrDeadline.Error()+"; use a longer --timeout", f.timeout
	case errors.Is(err, history.ErrMemory):
		r.Reason = "the memory limit was reached while reading the history; use more than --memory " + f.memory
	}
	if r.Reason != "" {
		j = &recorded.Checked{Path: j.Path, Model: "-", Result: r, Run: &rundir.Results{Verdict: r.Verdict, Reason: r.Reason}}
		err = nil
	}
	if err != nil {
		return outcome{err: err}
	}
	var b bytes.Buffer
	switch {
	case f.json:
		for _, own := range j.Histories() {
			err = errors.Join(err, writeResultsJSON(&b, &own))
		}
	case f.text.Width > 0:
		err = f.writeText(&b, j)
	default:
		for _, own := range j.Histories() {
			writeLine(&b, &own)
		}
	}
	return outcome{verdict: j.Result.Verdict, text: b.Bytes(), err: err}
}

// writeText prints a result for a terminal.
func (f *checkFlags) writeText(w io.Writer, j *recorded.Checked) error {
	s, err := j.Source()
	if err != nil {
		return err
	}
	if f.several {
		say(w, "\n%s\n", j.Path)
	}
	for _, own := range j.Histories() {
		if own.Weaker != nil && own.Path != j.Path {
			say(w, "%s\n", own.Model)
		}
		writeModels(w, &own)
		if own.Run != nil && own.Run.Power.Newer != "" && !slices.Contains(s.Results.Notes, own.Run.Power.Newer) {
			s.Results.Notes = append(s.Results.Notes, own.Run.Power.Newer)
		}
	}
	o := f.text
	o.Report = f.page // a run's own report is not named, since that may be about another level
	return reports.WriteText(w, s, o)
}

// writeModels prints the weaker models of a history, if they were checked.
func writeModels(w io.Writer, j *recorded.Checked) {
	writeLadder(w, j.Weaker, j.History != nil && j.History.HasTimes())
	if j.Weaker != nil && j.Run != nil {
		writeByClient(w, j.Run.Consistency)
	}
}

func writeResultsJSON(w io.Writer, j *recorded.Checked) error {
	r, err := j.Results()
	if err != nil {
		return err
	}
	var b bytes.Buffer
	if err = r.Encode(&b); err != nil {
		return err
	}
	var line bytes.Buffer
	if err = json.Compact(&line, b.Bytes()); err != nil {
		return err
	}
	_, err = w.Write(append(line.Bytes(), '\n'))
	return err
}

// writePage writes the HTML report of a history or a run.
func writePage(path string, j *recorded.Checked) error {
	s, err := j.Source()
	if err != nil {
		return err
	}
	return writeFile(path, func(w io.Writer) error { return reports.WriteHTML(w, s) })
}

// say prints a formatted line. It removes line breaks and control characters from the arguments,
// since they can come from an untrusted history.
func say(w io.Writer, format string, args ...any) {
	for i, a := range args {
		if s, ok := a.(string); ok {
			args[i] = plain.Clean(s)
		}
	}
	_, _ = io.WriteString(w, plain.NoCommands(fmt.Sprintf(format, args...))) // errors are ignored, as with fmt.Printf
}

// maxEdges is the maximum number of dependencies between transactions that are printed for an
// anomaly.
const maxEdges = 20

// notesOnRun says what the verdict of a run covers, and who is to blame. r is nil for a plain history.
func notesOnRun(r *rundir.Results) []string {
	if r == nil {
		return nil
	}
	notes := []string{r.Power.Newer}
	if c := r.Consistency; c != nil && (c.Level.Weak() || c.Level.Until != "") {
		notes = append(notes, "checked "+c.Level.String())
	}
	_, limits := reports.Limits(*r, "").Split(render.Note) // the notes on the history follow the anomalies
	notes = append(notes, render.Document{limits}.Lines(render.Screen{})...)
	if blame := verdict.Blame(*r); blame != "" {
		notes = append(notes, fmt.Sprintf("anomalies found: %s. %s", phrase.Thousands(r.Found()), blame))
	}
	return slices.DeleteFunc(notes, func(note string) bool { return note == "" })
}

func writeLine(w io.Writer, j *recorded.Checked) {
	r := j.Result
	engine := cmp.Or(r.Engine, "-")
	say(w, "%s\t%v\t%s\t%s\t%d\t%.3f\n", j.Path, r.Verdict, j.Model, engine, r.Ops, float64(r.Duration.Microseconds())/1000)
	if r.Reason != "" {
		say(w, "  unknown: %s\n", r.Reason)
	}
	for _, note := range notesOnRun(j.Run) {
		say(w, "  note: %s\n", note)
	}
	for _, a := range r.Anomalies {
		say(w, "  %s%s: %s\n", a.Name, onKey(a.Key), a.Explain)
		for _, e := range a.Edges[:min(len(a.Edges), maxEdges)] {
			say(w, "    %s\n", e.Explain)
		}
		if n := len(a.Edges) - maxEdges; n > 0 {
			say(w, "    and %d more dependencies; --json prints all\n", n)
		}
	}
	for _, note := range r.Notes {
		say(w, "  note: %s\n", note)
	}
	writeModels(w, j)
	if d, ok := r.Detail.(*linear.Detail); ok {
		for why, n := range d.Why {
			if r.Engine != linear.Fast && r.Verdict != checker.Valid {
				say(w, "  the fast algorithm does not support %d of the keys: %s\n", n, why)
			}
		}
	}
}

// writeLadder prints which consistency models or isolation levels hold, and how stale the reads
// were.
func writeLadder(w io.Writer, r *checker.Result, timed bool) {
	if r == nil {
		return
	}
	if l, ok := r.Detail.(txn.Results); ok {
		for _, n := range slices.Backward(txn.Levels()) {
			o := l.Levels[n]
			if o.Anomaly != nil {
				o.Reason = o.Anomaly.Name + onKey(o.Anomaly.Key)
			}
			writeOutcome(w, 33, n, o.Verdict, o.Reason)
		}
		return
	}
	l, ok := r.Detail.(consistency.Results)
	if !ok {
		return
	}
	for _, n := range slices.Insert(consistency.Names(), 1, "unordered") {
		o, checked := l.Models[n]
		if !checked {
			continue
		}
		if o.Anomaly != nil && n != consistency.Linearizable {
			o.Reason = o.Anomaly.Explain
		}
		writeOutcome(w, 20, n, o.Verdict, o.Reason)
	}
	if _, register := l.Models[consistency.Sequential]; !register {
		return
	}
	s := l.Staleness.All
	if !timed {
		say(w, "  stale reads          %d of %d; behind by (median, p99, max) %d, %d, %d versions\n", s.Behind, s.Reads, s.Versions.Median, s.Versions.P99, s.Versions.Max)
		return
	}
	say(w, "  stale reads          %d of %d; behind by (median, p99, max) %d, %d, %d versions and %v, %v, %v\n", s.Behind, s.Reads,
		s.Versions.Median, s.Versions.P99, s.Versions.Max, s.Time.Median, s.Time.P99, s.Time.Max)
}

// writeByClient prints the models that a run has kept for clients across their reconnects.
func writeByClient(w io.Writer, c *rundir.Consistency) {
	if c == nil || c.ByClient == nil {
		return
	}
	say(w, "  the models above are for each connection; for each client, across its reconnects:\n")
	for _, n := range consistency.Names()[1:] {
		o := c.ByClient[n]
		if o.Anomaly != nil {
			o.Reason = o.Anomaly.Explain
		}
		writeOutcome(w, 20, n, o.Verdict, o.Reason)
	}
	if c.Lost.Verdict != checker.Unknown {
		say(w, "  lost writes          %d\n", c.Lost.Count)
	}
}

func writeOutcome(w io.Writer, width int, name string, v checker.Verdict, reason string) {
	say(w, "  %-*s %v", width, name, v)
	if reason != "" && v != checker.Valid {
		say(w, ": %s", reason)
	}
	say(w, "\n")
}

func onKey(k string) string {
	if k == "" {
		return ""
	}
	return " on " + k
}
