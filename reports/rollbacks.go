package reports

import (
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/rollback"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// rollbacksShown is the number of rollbacks that a report states. results.json has all.
const rollbacksShown = 3

// allowedLosses says which writes the crashes and fail-overs of a run were allowed to lose. It returns "" if there
// were none, or if the cause of the run's anomalies already says so.
func allowedLosses(r rundir.Results) string {
	told := func(x replication.Rollback) bool { return strings.Contains(causeWords(r), x.Event) }
	if len(r.Rollbacks) == 0 || slices.ContainsFunc(r.Rollbacks, told) {
		return ""
	}
	var sentences []string
	for _, x := range r.Rollbacks[:min(len(r.Rollbacks), rollbacksShown)] {
		sentences = append(sentences, upper(checker.Short(rollback.Clause(x)))+".")
	}
	if more := len(r.Rollbacks) - rollbacksShown; more > 0 {
		sentences = append(sentences, "The file results.json lists "+phrase.Plural(more, "further event")+".")
	}
	if len(r.Anomalies) > 0 && verdict.LeadAnomaly(r).Class == anomaly.Bug {
		sentences = append(sentences, "This bug goes beyond that.")
	}
	return strings.Join(sentences, " ")
}
