package usermodels

import (
	"math"
	"reflect"
)

// A Bug is a way in which a replicated service fails. Each begins with a replica that has missed some acknowledged
// operations. Unlike Shape.Wrong, a bug can leave a history linearizable, if timeouts or other orders explain its answers.
type Bug string

// The bugs of a service.
const (
	// StaleAnswer lets the replica answer one request, for which the right answer is different.
	StaleAnswer Bug = "stale"
	// LostWrites lets the replica take over, as after a bad fail-over.
	LostWrites Bug = "lost"
)

const (
	// bugPercent is the share of the operations that precede a bug.
	bugPercent = 70
	// missedPerClient makes a replica miss more operations than can be in progress.
	missedPerClient = 4
)

// service starts the subject's service, with the bug of a shape.
func (s Subject) service(shape Shape) func(input any) any {
	primary := s.serve()
	if shape.Bug == "" {
		return primary
	}
	replica, served := s.serve(), 0
	begin := shape.Operations * bugPercent / 100
	return func(input any) any {
		output := primary(input)
		served++
		if isMissed := served <= begin && served > begin-missedPerClient*shape.Clients; isMissed || replica == nil {
			return output
		}
		other := replica(input)
		if shape.Bug == StaleAnswer && !reflect.DeepEqual(other, output) {
			replica = nil
		}
		return other
	}
}

// timesOut reports whether an operation times out, given how many others have reached the service before it. Timeouts
// come in evenly spaced bursts that hit each client once, as faults cause them.
func (shape Shape) timesOut(earlier int) bool {
	timeouts := int(math.Round(shape.Unknown * float64(shape.Operations)))
	if timeouts == 0 {
		return false
	}
	burst := min(shape.Clients, timeouts)
	period := shape.Operations * burst / timeouts
	sinceBurst := earlier%period - period/2
	return sinceBurst >= 0 && sinceBurst < burst
}
