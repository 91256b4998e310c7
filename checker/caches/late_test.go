package caches_test

import (
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/internal/tests/timeline"
)

func TestAValueMustNotOutliveTheYoungestForLong(t *testing.T) {
	t.Parallel()
	const (
		old     = `1 n1 set k {"v":1,"ttl_ns":1000000000};`
		young   = `2 n1 set youngest-value {"v":1,"ttl_ns":1000000000}; 2.5 n1 get youngest-value 1;`
		expired = young + "4 n1 get youngest-value null;"
	)
	for name, c := range map[string]struct {
		text string
		want checker.Verdict
	}{
		"overdue":                    {old + expired + "9.1 n1 get k 1", checker.Invalid},
		"two elections explain it":   {old + expired + "9 n1 get k 1", checker.Unknown},
		"gone in the end":            {old + expired + "20 n1 get k 1; 21 n1 get k null", checker.Valid},
		"nothing has expired":        {old + young + "20 n1 get youngest-value 1; 20 n1 get k 1", checker.Unknown},
		"a clock was wrong":          {old + "1.5 clock n1;" + expired + "20 n1 get k 1", checker.Unknown},
		"it is the younger one":      {expired + `5 n1 set k {"v":1,"ttl_ns":1}; 20 n1 get k 1`, checker.Unknown},
		"no time to live":            {`1 n1 set k {"v":1};` + expired + "20 n1 get k 1", checker.Valid},
		"the run has not awaited it": {old + "20 n1 get k 1", checker.Valid},
	} {
		h, _ := timeline.Parse(t, c.text)
		r := caches.New(caches.Options{Earliest: true}).Check(t.Context(), h)
		if r.Verdict != c.want || (r.Count()[caches.LateExpiry].Count > 0) != (c.want == checker.Invalid) {
			t.Errorf("%s: got %v", name, r)
		}
	}
}
