// Package appends is the workload "append": transactions append to lists and read them. A list
// shows the order of all appends to it, so this workload finds more anomalies than any other.
package appends

import (
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/internal/txns"
)

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name:    "append",
		Doc:     "transactions that append to lists and read them; checks the promised isolation level",
		Options: txns.RandomOptions(),
		New:     func(p workloads.Params) (*workloads.Instance, error) { return txns.New("append", p, true) },
		Check:   txns.Check,

		Accumulates: true,
		Replayable:  true,
	}
}
