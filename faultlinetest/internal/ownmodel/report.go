package ownmodel

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/drawings"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Explanation is a result for people.
type Explanation struct {
	// Lines say why the verdict is not valid.
	Lines  []string
	Source reports.Source
}

// Explain describes the result under a title. If it is invalid, the report has only the operations around the violation.
func (c Checked) Explain(ctx context.Context, title string) (e Explanation, _ error) {
	illegal := c.FirstIllegal()
	var shown []*porcupine.Operation
	where := "the first %s operations"
	if illegal == nil {
		shown = c.beginning()
	} else {
		c.Parts, c.Hanging = []*usermodel.Part{illegal}, 0
		shown, where = around(illegal), "the %s operations around the violation"
	}
	x, err := c.excerptOf(shown)
	if err != nil {
		return e, err
	}
	found := c.Describe(ctx, x.History, func(part *usermodel.Part, call int) int { return x.positions[&part.Operations[call]] })
	r := rundir.Results{
		Run: title, Concurrency: x.names.Clients, Reason: found.Reason, Ops: rundir.CountOps(x.History), Faults: rundir.FaultsOf(x.History),
	}
	if err := r.Add(found); err != nil {
		return e, err
	}
	if len(shown) < c.Len() {
		r.Notes = []string{fmt.Sprintf("this page has "+where+", of %s in all", phrase.Thousands(len(shown)), phrase.Thousands(c.Len()))}
	}
	e.Source = reports.Source{Results: r, History: x.History}
	if found.Verdict != checker.Invalid {
		e.Lines = []string{"no verdict: " + found.Reason}
		return e, nil
	}
	detail, _ := found.Detail.(usermodel.Detail)
	// The other parts were not all searched, so Porcupine's sentence counts only the illegal ones.
	detail.Keys = max(1, detail.Illegal)
	opinion := rundir.OpinionOfUserModel(detail)
	subject := crosscheck.Subject{History: x.History, Model: declared.Workload, Names: x.names}
	e.Source.Results.Porcupine, e.Source.Drawable = opinion, &drawings.Drawable{Subject: subject, Violations: opinion.Violations}
	e.Lines = slices.Concat([]string{"not linearizable: " + plain.Clean(found.Anomalies[0].Explain)},
		c.witnessLines(illegal), c.faultLines(found.Anomalies[0].Time))
	return e, nil
}

// beginning returns the operations for a report without a violation.
func (r Recording) beginning() (operations []*porcupine.Operation) {
	const most = 100_000 // their page takes about a second
	for i := range r.operations[:min(len(r.operations), most)] {
		operations = append(operations, &r.operations[i])
	}
	return operations
}

// witnessLines lists the operations of a witness. If the culprit is wrong by itself, a few earlier ones show where it is.
func (c Checked) witnessLines(part *usermodel.Part) (lines []string) {
	const earlier = 3
	w := part.Witness()
	calls := w.Shown()
	if len(calls) == 1 {
		for call := max(0, w.Culprit-earlier); call < w.Culprit; call++ {
			calls = append(calls, call)
		}
	}
	slices.SortFunc(calls, func(a, b int) int { return cmp.Compare(part.Operations[a].Call, part.Operations[b].Call) })
	for _, call := range calls {
		line := c.line(part.Operations[call])
		if call == w.Culprit {
			line += "  ← cannot come next"
		}
		lines = append(lines, plain.Clean(line))
	}
	return lines
}

func (c Checked) line(op porcupine.Operation) string {
	text, returned := c.model.Label(op), c.time(op.Return)
	if given, isRecorded := op.Metadata.(*history.Given); isRecorded && c.model.DescribeOperation == nil {
		text = given.F + " " + text
	}
	if op.Return == usermodel.Never {
		text, returned = text+" (outcome unknown)", "?"
	}
	return fmt.Sprintf("  client %d  %s  %s – %s", op.ClientId, text, c.time(op.Call), returned)
}

// time returns a time of the operations as the user knows it.
func (c Checked) time(t int64) string {
	if c.began.IsZero() {
		return strconv.FormatInt(t, 10)
	}
	return checker.At(time.Duration(t))
}

// shownFaults limits the faults of a failure, so that its lines fit on a screen.
const shownFaults = 5

// faultLines lists the last faults that the test has started before a time.
func (c Checked) faultLines(before time.Duration) (lines []string) {
	for _, f := range c.timedFaults() {
		if c.since(f.Start) > before {
			break
		}
		end := "not reverted"
		if !f.End.IsZero() {
			end = checker.At(c.since(f.End))
		}
		lines = append(lines, fmt.Sprintf("  %s of %s  %s – %s", f.Kind, strings.Join(f.Nodes, ", "), checker.At(c.since(f.Start)), end))
	}
	if lines == nil {
		return nil
	}
	return append([]string{"The last faults until then:"}, lines[max(0, len(lines)-shownFaults):]...)
}
