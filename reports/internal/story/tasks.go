package story

import (
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/watches/revisions"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
)

// This file tells each run of a maintenance task by itself. Its fault may last for the whole test, which says nothing.

// compactTask is the task that discards old revisions. The clients of the workload watch may do that too.
const compactTask = revisions.Compact

// A taskRun is one attempt of a maintenance task that may have had an effect.
type taskRun struct {
	node     string
	from, to time.Duration
	revision int64 // up to which it compacts, or 0
	events   []history.Event
}

// runsOf returns the runs of a maintenance task. It returns nil for other faults, and if the history lacks the runs.
func runsOf(f fault) (runs []taskRun) {
	if !f.Traits().Has(traits.Maintenance) || f.Effect == history.Restarts {
		return nil
	}
	began := map[string]history.Event{} // by node
	for _, e := range f.attempts {
		fields, _ := e.Value.(map[string]any)
		node, _ := fields["node"].(string)
		invocation, isKnown := began[node]
		switch {
		case e.Type == history.Invoke:
			began[node] = e
		case isKnown && e.Type != history.Fail && node != "":
			facts, _ := fields["facts"].(map[string]any)
			run := taskRun{node: node, from: invocation.Time, to: e.Time, events: []history.Event{invocation, e}}
			if f.Arg == compactTask {
				run.revision, _ = evidence.JSON(facts["revision"]).(int64)
			}
			runs = append(runs, run)
		}
	}
	return runs
}

// addRuns adds the runs of a maintenance task to the facts.
func (t *teller) addRuns(f fault) {
	for _, run := range f.runs {
		fact := t.runFact(name(f.Arg), run)
		fact.ID, fact.fault = f.ID, f.Spec()
		fact.Source = eventSource(run.events[0].Index)
		fact.Evidence = []string{RawEvent(run.events[0]), RawEvent(run.events[1])}
		t.context = append(t.context, fact)
	}
}

// addClientCompactions adds the compactions that clients have requested during the course.
func (t *teller) addClientCompactions() {
	h := t.History
	kind := slices.Index(h.Fs(), revisions.Compact)
	for i := 0; kind >= 0 && i < h.Len() && h.Invoke(i) < t.Course.To; i++ {
		if h.FID(i) != kind || h.Type(i) == history.Fail || h.Done(i) < t.Course.Since {
			continue
		}
		o := Op{Operation: h.Operation(i)}
		revision, _ := o.In.(int64)
		fact := t.runFact(compactTask, taskRun{node: o.At(), from: o.Invoke, to: o.time(), revision: revision})
		fact.Source, fact.Evidence = eventSource(o.Index), t.rawOperation(o)
		t.context = append(t.context, fact)
	}
}

func (t *teller) runFact(task string, run taskRun) Fact {
	f := Fact{Kind: Fault, At: run.from, Until: run.to, Lanes: []string{run.node}, Label: task}
	f.since, f.task, f.compacts = run.from, task, run.revision
	node := t.described(run.node, run.from, run.from)
	if run.revision == 0 {
		f.Text = fmt.Sprintf("The maintenance task %s runs at %s until %s.", task, node, Clock(run.to))
		return f
	}
	f.Label = fmt.Sprintf("compacts at revision %d", run.revision)
	f.Text = fmt.Sprintf("%s compacts the history at revision %d", node, run.revision)
	if event := t.Course.Event; event.Revision == run.revision {
		f.Text += ", which is exactly the revision of the " + eventWords(event)
	}
	f.Text += "."
	return f
}
