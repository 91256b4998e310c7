// Package usage describes what the nodes of a cluster have taken from their machine.
package usage

import (
	"context"
	"time"
)

// Usage is the cost of a running cluster, and the size of the machine or container engine on which it runs.
type Usage struct {
	// Memory is what the nodes use now, in bytes. Processor is their processor time since they started.
	Memory    int64
	Processor time.Duration

	MachineMemory     int64
	MachineProcessors int
}

// A Meter is a cluster that can measure its usage.
type Meter interface {
	Usage(ctx context.Context) (Usage, error)
}

const (
	// growth allows for runs with five nodes instead of three, for their data, and for the machine's other work.
	growth = 4
	// longestStart is how long clusters that start together may keep all processors busy. The nodes of those that
	// already run would otherwise miss their timeouts.
	longestStart = 10 * time.Second
	// Rounds wait for elections most of the time, so two clusters can share a processor.
	perProcessor = 2
)

// Clusters returns how many such clusters fit on the machine at once. It must be measured right after the start.
func (u Usage) Clusters() int {
	byMemory := u.MachineMemory / max(1, growth*u.Memory)
	byStart := int64(time.Duration(u.MachineProcessors) * longestStart / max(1, u.Processor))
	return int(max(1, min(byMemory, byStart, int64(MostClusters(u.MachineProcessors)))))
}

// MostClusters returns how many of the cheapest clusters fit on some processors. One of them is starting or ending.
func MostClusters(processors int) int { return perProcessor*processors + 1 }

// askTimeout is enough for a busy container engine.
const askTimeout = 10 * time.Second

// Of returns the usage of a cluster, or zero if it cannot tell. Some engines have no statistics without root.
func Of(ctx context.Context, cluster any) Usage {
	meter, ok := cluster.(Meter)
	if !ok {
		return Usage{}
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	u, err := meter.Usage(ctx)
	if err != nil {
		return Usage{}
	}
	return u
}
