package suites

import "math"

const (
	// maxWaiting is the share of waiting up to which further runs start. A run is overloaded from 0.8 on, and cases with
	// the same need differ by about 0.1.
	maxWaiting = 0.7
	// crowdingLooks measurements span a minute, and so the faults of several runs.
	crowdingLooks = 120
)

// crowding predicts for which share of the time tasks will wait for a processor. Runs use the processors in bursts, so
// they can overload a machine that is idle for a third of the time.
type crowding struct {
	// For each of the latest measurements, these have the need of all runs, and the share of waiting.
	needs, waiting []float64
}

func (c *crowding) note(need, waiting float64) {
	c.needs = latest(append(c.needs, need), crowdingLooks)
	c.waiting = latest(append(c.waiting, waiting), crowdingLooks)
}

// waitingAt returns the share of waiting if the runs together have this need. It is 0 before the first measurement.
// The bursts of runs are independent. So if one run leaves 60 % of the time calm, two leave 60 % of that.
func (c *crowding) waitingAt(need float64) float64 {
	if len(c.needs) == 0 {
		return 0
	}
	calm := 1 - mean(c.waiting)
	return 1 - math.Pow(calm, need/mean(c.needs))
}

func mean(values []float64) float64 {
	var sum float64
	for _, value := range values {
		sum += value
	}
	return sum / float64(len(values))
}
