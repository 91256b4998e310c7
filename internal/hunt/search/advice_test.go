package search

import (
	"testing"

	"github.com/faultline-dev/faultline/internal/run/runner"
)

func TestACaseAdvisesOnlyFlagsOfAHunt(t *testing.T) {
	var run runner.Outcome
	run.Reason = "no lease expired: use a longer --time, or a longer --interval"
	if got := CaseOf("run", run, nil).Why; got != "no lease expired: use a longer --time" {
		t.Errorf("got %q", got)
	}
}
