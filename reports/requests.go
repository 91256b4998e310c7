package reports

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/sequence"
)

// shownExchanges returns the transcript of a scenario, until each kind of its anomalies has shown.
func shownExchanges(r rundir.Results) []rundir.Exchange {
	first := map[string]time.Duration{}
	for _, a := range r.Anomalies {
		first[a.Name] = min(a.Time, cmp.Or(first[a.Name], a.Time))
	}
	if len(first) == 0 {
		return r.Exchanges
	}
	return sequence.Until(r.Exchanges, slices.Max(slices.Collect(maps.Values(first))))
}
