package search

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/facts/actors"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/internal/verdict"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/rundir"
)

// An Occurrence is one form of an anomaly in a case.
type Occurrence struct {
	Anomaly string `json:"anomaly"`
	Form    string `json:"form,omitempty"`
	// Message, Trigger, Bug, Limitation and Operation are explained at Signature.
	Message    string `json:"message,omitempty"`
	Trigger    string `json:"trigger,omitempty"`
	Bug        string `json:"bug,omitempty"`
	Limitation string `json:"limitation,omitempty"`
	Operation  string `json:"operation,omitempty"`
	// Guarantee and Allowed are explained at Finding.
	Guarantee string `json:"guarantee,omitempty"`
	Allowed   bool   `json:"allowed,omitempty"`
	// Faults are the kinds of the faults that came before it. Needs is what is known about them without replays.
	Faults []string `json:"faults,omitempty"`
	Needs  []Need   `json:"needs,omitempty"`
	// Rows names the rows of the tables that it violates.
	Rows []string `json:"rows,omitempty"`

	// Example and Scenario describe it for a finding. They are not in the journal.
	Example  rundir.Anomaly `json:"-"`
	Scenario *Scenario      `json:"-"`

	// run is that of the workload which has shown it, if the case has several.
	run *runner.Outcome
}

// CaseOf returns the case of a stored or an unstored run. failed is the error of the run.
func CaseOf(search string, run runner.Outcome, failed error) Case {
	c := Case{Case: verdict.Case{Search: search}, Shown: occurrences(run.Results, run.Folder)}
	c.Outcome, c.Why = verdict.OutcomeOf(run.Results)
	if failed != nil && run.Verdict != checker.Invalid {
		c.Outcome, c.Why = verdict.Undecided, failed.Error()
	}
	if c.Outcome == verdict.Passed && len(c.Shown) > 0 { // design limitations that the promise allows
		c.Outcome = verdict.Documented
	}
	c.Why, c.Failovers = OneLine(c.Why), run.Failovers
	for _, s := range Executed(run.Folder).Steps {
		relevant := faultOf(run.Results, s.ID).Relevant
		if s.Done == nil || !s.Done.Bit || relevant != nil && !*relevant {
			continue
		}
		c.Faults = append(c.Faults, FaultNames(s)...)
	}
	slices.Sort(c.Faults)
	c.Faults = slices.Compact(c.Faults)
	return c
}

// FaultNames returns the names by which --nemesis can ask for a step, such as "kill:leader" and "kill".
func FaultNames(s nemesis.Step) []string {
	if s.Arg == cluster.Clients { // pause:clients is no pause of the system
		return []string{s.Spec().String()}
	}
	return []string{s.Spec().String(), s.Fault}
}

// OneLine shortens a reason for the journal.
func OneLine(text string) string {
	return fmt.Sprintf("%.300s", strings.Join(strings.Fields(text), " "))
}

// occurrences returns the earliest anomaly of each name, form and cause in a run, the worst first. What a system
// documents is left out, unless a client program is tested. Then it is a design limitation of that.
func occurrences(r rundir.Results, folder string) (all []Occurrence) {
	plan := Executed(folder)
	names := actors.Names{Clients: max(0, r.Concurrency), Letters: plan.Scenario != ""}
	add := func(a rundir.Anomaly, allowed bool) {
		if len(a.Ops) > 0 { // otherwise it may quote a log, in which a process is one of the operating system
			a.Explain = names.Rename(a.Explain)
		}
		o := Occurrence{
			Anomaly: a.Name, Form: a.Form, Message: Message(a.LogLine), Bug: a.Reference, Limitation: a.Cause,
			Guarantee: a.Guarantee, Allowed: allowed, Example: a,
		}
		if len(a.Commands) > 0 {
			o.Trigger = a.Form
		}
		if a.Guarantee == "" { // the faults of a scenario are chosen one by one, and need no further examination
			o.Faults = KindsOf(stepsBefore(plan, r, a.Time))
		}
		all = withEarliest(all, o)
	}
	for _, a := range r.Anomalies {
		if !a.Follows && (!a.Documented || r.Client != "") {
			add(a, false)
		}
	}
	for _, c := range r.Classes {
		described := func(a rundir.Anomaly) bool { return a.Name == c.Anomaly && a.Class == c.Class }
		if c.Class == anomaly.Bug && !slices.ContainsFunc(r.Anomalies, described) { // the checker has only counted it
			add(rundir.Anomaly{Anomaly: checker.Anomaly{Name: c.Anomaly}}, false)
		}
	}
	for _, a := range r.Limitations {
		add(a, true)
	}
	sortWorstFirst(all)
	return all
}

// withEarliest adds an occurrence to a list, unless that has an earlier one in the same form.
func withEarliest(all []Occurrence, o Occurrence) []Occurrence {
	i := slices.IndexFunc(all, o.sameForm)
	switch {
	case i < 0:
		return append(all, o)
	case 0 < o.Example.Time && o.Example.Time < all[i].Example.Time:
		all[i] = o
	}
	return all
}

func sortWorstFirst(all []Occurrence) {
	slices.SortStableFunc(all, func(a, b Occurrence) int {
		return cmp.Or(anomaly.CompareClasses(a.class(), b.class()), anomaly.Compare(a.Anomaly, b.Anomaly))
	})
}

// Undocumented returns the names of a run's anomalies that are bugs, known or not, the worst first.
func Undocumented(r rundir.Results) (names []string) {
	for _, c := range r.Classes {
		isBug := c.Class == anomaly.Bug || c.Class == anomaly.KnownBug
		if isBug && !slices.Contains(names, c.Anomaly) {
			names = append(names, c.Anomaly)
		}
	}
	return names
}

func (o Occurrence) sameForm(other Occurrence) bool {
	sameCause := o.Bug == other.Bug && o.Limitation == other.Limitation && o.Guarantee == other.Guarantee
	return sameCause && o.Anomaly == other.Anomaly && o.Form == other.Form && o.Allowed == other.Allowed
}

func (o Occurrence) class() anomaly.Class {
	switch {
	case o.Limitation != "":
		return anomaly.Documented
	case o.Bug != "":
		return anomaly.KnownBug
	}
	return anomaly.Bug
}

// Observed returns a finding that consists of one occurrence.
func (o Occurrence) Observed() Finding {
	f := Finding{
		Anomaly: o.Anomaly, Form: o.Form, Class: o.class(), Guarantee: o.Guarantee, Allowed: o.Allowed, Needs: o.Needs,
	}
	f.Signature = Signature{Symptom: anomaly.Symptom(o.Anomaly), Message: o.Message, Trigger: o.Trigger}
	f.Signature.Bug, f.Signature.Limitation, f.Signature.Operation = o.Bug, o.Limitation, o.Operation
	f.narrow(o.Faults)
	return f
}

// Executed returns the schedule that a run has stored, with the results of its steps.
func Executed(folder string) (p nemesis.Plan) {
	f, err := rundir.Open(folder)
	if folder == "" || err != nil {
		return p
	}
	if text, err := f.Plan(); err == nil {
		_ = p.UnmarshalJSON(text) // the run has just written it
	}
	return p
}

// startLag is how long a fault may act before its start is recorded.
const startLag = time.Second

// stepsBefore returns the steps of an executed schedule that had acted by a time of the history;
// 0 means its end. Only the results have the steps' times on that clock.
func stepsBefore(plan nemesis.Plan, r rundir.Results, at time.Duration) []nemesis.Step {
	return slices.DeleteFunc(slices.Clone(plan.Steps), func(s nemesis.Step) bool {
		acted := s.Done != nil && (s.Done.Bit || len(s.Done.Targets) > 0)
		return !acted || at > 0 && faultOf(r, s.ID).Start > at+startLag
	})
}

// faultOf returns what the results say about a step, or the zero value.
func faultOf(r rundir.Results, id string) rundir.Fault {
	if i := slices.IndexFunc(r.Faults, func(f rundir.Fault) bool { return f.ID == id }); i >= 0 {
		return r.Faults[i]
	}
	return rundir.Fault{}
}

var (
	// particulars matches what differs between two failures of a server with one cause: asides,
	// the month of a date, and words with digits, with their units.
	particulars = regexp.MustCompile(`\([^)]*\)|\b(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b|\S*\d\S*( (ns|µs|ms|s|min)\b)?|[[:punct:]]`)
	// beforeException matches a log line up to an exception, which several callers may log.
	beforeException = regexp.MustCompile(`^.*? ([\w.$]+Exception\b)`)
)

// messageWords is the length of a message. Long lines are cut, so their ends differ.
const messageWords = 12

// Message returns the words of a failed server's log line that every such failure has.
// Journals store the result, so it must not change.
func Message(line string) string {
	line = beforeException.ReplaceAllString(line, "$1")
	line = strings.ReplaceAll(line, `","`, " ") // JSON has no spaces between its fields
	words := strings.Fields(particulars.ReplaceAllString(line, " "))
	return strings.Join(words[:min(messageWords, len(words))], " ")
}
