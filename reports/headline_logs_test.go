package reports_test

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestAHeadlineIsOneSentenceWithoutALog(t *testing.T) {
	const withLog = "n1 does not respond; its log ends with:\n  bye"
	for want, r := range map[string]rundir.Results{
		"No verdict for db: n1 does not respond.": {System: "db", Reason: withLog},
		"Could not test db.":                      {System: "db", Error: withLog},
		"No verdict for db.":                      {System: "db", Reason: "It is slow. Wait longer"},
	} {
		if first, details := reports.Headline(r); first != want || strings.Contains(details, "\n") {
			t.Errorf("got %q and %q, want %q", first, details, want)
		}
	}
}
