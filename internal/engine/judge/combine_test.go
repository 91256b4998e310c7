package judge

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/verdict"
	"github.com/faultline-dev/faultline/rundir"
)

func TestAnInvalidWorkloadKeepsWhatItLacks(t *testing.T) {
	own := rundir.Results{Workload: "set", Verdict: checker.Invalid}
	own.Power.Missing = []string{"kill never took effect"}
	whole := Combine(rundir.Test{}, []rundir.Results{own})
	if why := verdict.Incomplete(whole); !strings.Contains(why, own.Power.Missing[0]) {
		t.Errorf("got %q", why)
	}
}
