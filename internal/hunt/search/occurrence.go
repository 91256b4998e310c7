package search

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/flagadvice"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// huntLacks reports whether a run's advice can name a flag that `faultline hunt` does not have.
func huntLacks(flag string) bool {
	return flag == "--interval" || flag == "--max-outage" || flag == "--engine" || flag == "--level"
}

// CaseOf returns the case of a stored or an unstored run. failed is the error of the run.
func CaseOf(search string, run runner.Outcome, failed error) findings.Case {
	c := findings.Case{Case: verdict.Case{Search: search}, Shown: occurrences(run.Results, run.Folder)}
	c.Outcome, c.Why = verdict.OutcomeOf(run.Results)
	if failed != nil && c.Outcome != verdict.Violated {
		c.Outcome, c.Why = verdict.Undecided, failed.Error()
	}
	if c.Outcome == verdict.Passed && len(c.Shown) > 0 { // design limitations that the promise allows
		c.Outcome = verdict.Documented
	}
	c.Why, c.Failovers = OneLine(flagadvice.Without(c.Why, huntLacks)), run.Failovers
	c.IgnoresTTL = run.IgnoresTTL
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
func occurrences(r rundir.Results, folder string) (all []findings.Occurrence) {
	plan := Executed(folder)
	add := func(a rundir.Anomaly, allowed bool) {
		o := occurrenceOf(a)
		o.Allowed = allowed
		if a.Guarantee == "" { // the faults of a scenario are chosen one by one, and need no further examination
			o.Faults = findings.KindsOf(stepsBefore(plan, r, a.Time))
		}
		all = append(all, o)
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
	return findings.Distinct(all)
}

func occurrenceOf(a rundir.Anomaly) findings.Occurrence {
	o := findings.Occurrence{
		Anomaly: a.Name, Form: a.Form, Message: Message(a.LogLine), Bug: a.Reference, Limitation: a.Cause,
		Guarantee: a.Guarantee, Example: a,
	}
	if len(a.Commands) > 0 {
		o.Trigger = a.Form
	}
	return o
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

// FixAfterCancel says how to avoid the bugs that show when a caller gives up.
const FixAfterCancel = "A request can take effect after its caller has given up. Release what it may have claimed, with a " +
	"context that has not ended. Read and drop its reply before the connection serves another call."

// DamageBy returns the Damage of a scenario in which a request is to blame. It returns "" for no request.
func DamageBy(request string) string {
	if request == "" {
		return ""
	}
	return "The bug shows at this request: " + request
}
