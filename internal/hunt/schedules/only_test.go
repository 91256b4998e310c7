package schedules

import (
	"fmt"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

func TestOnlyTheNamedOperationsAreTested(t *testing.T) {
	for names, want := range map[string]checker.Verdict{
		"f f": checker.Invalid, "g f": checker.Invalid, "f": checker.Valid, "g g": checker.Valid,
	} {
		options := Options{Only: strings.Fields(names), RequiredOnly: true}
		got := hunt{program: lostUpdate.beside(add(0)), options: options}.run(t)
		if got.Verdict != want || !strings.Contains(fmt.Sprint(got.report.Reach()), "--only") {
			t.Errorf("%s: got %v with %q", names, got.Verdict, fmt.Sprint(got.report.Reach()))
		}
	}
}

// A hunt may have no time for anything beyond the required schedules.
func TestRequiredSchedulesKeepTheirBound(t *testing.T) {
	scope.Slow(t)
	deeper := 0
	for seed := *firstSeed; seed < *firstSeed+*programCount; seed++ {
		p := generate(seed)
		if firstBug(p, 3) == "" {
			continue
		}
		h := hunt{program: p, seed: seed, limits: search.Limits{Findings: 1}, options: Options{RequiredOnly: true}}
		if h.run(t).Verdict != checker.Valid {
			continue
		}
		deeper++
		if bug := firstBug(p, 1); bug != "" {
			t.Errorf("seed %d is valid, but goes wrong if, %s\n%v", seed, bug, p)
		}
	}
	t.Logf("%d bugs need a similar state", deeper)
}
