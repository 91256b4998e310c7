package tradeoff

import "github.com/faultline-dev/faultline/reports/verdict"

// DamageCounts counts what went wrong in the run, by the names of anomalies.
func (r Run) DamageCounts() map[string]int {
	c := r.AnomalyCounts()
	if n, _ := verdict.StaleReads(&r.Results); n > 0 {
		c["stale-read"] = n
	}
	return c
}
