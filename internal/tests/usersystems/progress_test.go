package usersystems_test

import (
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

// Nothing replaces n1 of the toy store, so the others stall while they cannot reach it.
func TestAStallIsAFindingOnlyIfProgressIsPromised(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	const promise = "progress: majority\n"
	for name, c := range map[string]struct {
		lines, round string
		want         checker.Verdict
	}{
		"away":               {promise, "away: n1", checker.Invalid},
		"without its links":  {promise, `cut: "n1|n2+n3"`, checker.Invalid},
		"without one link":   {promise, `cut: "n1|n2"`, checker.Valid},
		"without a majority": {promise, `cut: "n1|n2|n3"`, checker.Unknown},
		"without a promise":  {"", "away: n1", checker.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run, err := toyLab(t).Run(t.Context(), faultline.Test{
				System: toyFile(t, "", toyRegisters+"failover: 1s\n"+c.lines), Plan: "{rounds: [{" + c.round + ", writes: 3}]}",
			}.WithSeed(0))
			if err != nil || run.Verdict != c.want || c.want == checker.Invalid && run.Anomalies[0].Name != "no-recovery" {
				t.Errorf("got %v, %v; want %v", run, err, c.want)
			}
		})
	}
}
