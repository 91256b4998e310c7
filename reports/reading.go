package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/excuses"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// fromFile reports whether the results are those of a history file without a run's folder.
func fromFile(r rundir.Results) bool { return r.System == "" && r.Workload == "" }

// causeWords returns the documented behavior that can explain the verdict, or its worst anomaly.
func causeWords(r rundir.Results) string {
	if r.Explanations == nil || len(r.Anomalies) == 0 {
		return plain.Clip(strings.Join(r.Causes, " "), 2*aboutRunes)
	}
	var texts []string
	for _, e := range explanations(r) {
		if e.Bug {
			texts = append(texts, "A known bug:")
		}
		texts = append(texts, e.Text)
		if e.Inferred {
			texts = append(texts, "(That is our inference from the documentation.)")
		}
		if e.Fixed != "" {
			texts = append(texts, "Release "+e.Fixed+" fixes it.")
		}
		if e.Evidence != "" {
			texts = append(texts, "In this run, "+e.Evidence+".")
		}
	}
	return plain.Clip(strings.Join(texts, " "), 2*aboutRunes)
}

// explanations returns the known bug or the documented behavior that explains the worst anomaly.
func explanations(r rundir.Results) []rundir.Explanation {
	a := verdict.LeadAnomaly(r)
	var all []rundir.Explanation
	for _, e := range r.Explanations {
		fits := e.Anomaly == a.Name && a.Class != anomaly.Bug && e.Reference == a.Reference
		same := func(other rundir.Explanation) bool { return other.Text == e.Text } // from another workload
		if fits && !slices.ContainsFunc(all, same) {
			all = append(all, e)
		}
	}
	return all
}

// blame explains why the anomaly is not an error of measurement.
func blame(r rundir.Results, h *history.History, w witness) string {
	switch w.anomaly.Name {
	case "panic", "fatal", "data-race", "corruption", "failed-assertion":
		return "The node's log shows it."
	case "replica-mismatch", "changed-state":
		return "No other client used these keys. The nodes had caught up, and showed the same difference twice."
	case "wrong-reply-count":
		return "The client counted the replies on its connection, without a driver."
	case "pipelining-mismatch":
		return "No other client used these keys. The same requests were sent twice, each time to new keys."
	case "no-recovery":
		return "All faults were reverted (verified), the node's machine and network were healthy, and the node was restarted."
	}
	if fromFile(r) { // faultline does not know how the history was recorded
		return ""
	}
	if len(w.spans) == 0 || w.anomaly.Name == "duplicate" { // a client's retries can cause duplicates
		return ""
	}
	answered, open := 0, 0
	for _, s := range w.spans {
		switch {
		case s.Type == history.OK:
			answered++
		case s.open || s.Type == history.Info:
			open++
		}
	}
	var b strings.Builder
	if answered > 0 {
		b.WriteString("All times come from one clock, taken before each call and after its reply. Client delays can hide anomalies, never cause false ones.")
	}
	if open > 0 {
		fmt.Fprintf(&b, " The outcome of %s is unknown, but the anomaly is certain.", phrase.Plural(open, "operation"))
	}
	if w.anomaly.Name == "double-hold" || w.anomaly.Name == "lost-update-under-lock" {
		b.WriteString(" " + pauseWords(r, h, w))
	}
	return strings.TrimSpace(b.String())
}

// pauseWords explains how a lock could have two holders.
func pauseWords(r rundir.Results, h *history.History, w witness) string {
	c := excuses.Run{History: h, Faults: faults.Spans(h)}.Case(w.anomaly.Anomaly)
	_, ended := c.Meets(excuses.Condition{Needs: []cause.Event{cause.LeaseEnd}})
	_, paused := c.Meets(excuses.Condition{Fault: "pause", Variants: []string{"clients"}})
	if !paused {
		_, paused = c.Meets(excuses.Condition{Fault: "request", Variants: []string{"pause-client"}})
	}
	text := ""
	switch {
	case ended && paused:
		return "The test paused a client, as garbage collection or a busy host can at any time. The system gave the lock to another client, " +
			"and the first client then continued as if it still held the lock. Leases cannot prevent this, but fencing tokens can, if the system checks them."
	case !paused:
		text = "No client was paused."
	}
	if !ended && w.anomaly.Name == "double-hold" {
		text += " The end of a lease does not explain the second holder."
	}
	if recipe := r.Options["recipe"]; recipe != "" {
		text += " Clients used the lock recipe " + recipe + "."
	}
	return strings.TrimSpace(text)
}

// rungAnomalies returns, for each violated consistency model or isolation level, an anomaly that
// proves the violation.
func rungAnomalies(r rundir.Results) map[string]checker.Anomaly {
	broken := map[string]checker.Anomaly{}
	all := []map[string]consistency.Outcome{detail[consistency.Results](r, "ladder").Models, detail[txn.Results](r, "txn").Levels}
	if c := r.Consistency; c != nil {
		all = append(all, c.ByConnection, c.ByClient)
	}
	for _, outcomes := range all {
		for name, rung := range outcomes {
			if rung.Anomaly != nil {
				broken[name] = *rung.Anomaly
			}
		}
	}
	return broken
}

const (
	shownErrors = 3
	mostFail    = 0.5 // errors are listed if the success rate is below this
)

// errorWords returns the most frequent errors if most operations failed: "connection refused (412
// times)".
func errorWords(r rundir.Results, h *history.History) string {
	if h == nil || r.Ops.Total == 0 || r.Ops.Answered() >= mostFail {
		return ""
	}
	var words []string
	for _, e := range clientErrors(h, shownErrors) {
		words = append(words, fmt.Sprintf("%s (%s)", plain.Clip(e.Text, 120), phrase.Plural(e.Count, "time")))
	}
	s := fmt.Sprintf("%s of %s operations succeeded.", phrase.Thousands(r.Ops.OK), phrase.Thousands(r.Ops.Total))
	if len(words) > 0 {
		s += " Errors: " + strings.Join(words, "; ") + "."
	}
	return s
}
