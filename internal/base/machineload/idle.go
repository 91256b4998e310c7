package machineload

import (
	"context"
	"math"
	"runtime"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"

	"github.com/faultline-dev/faultline/internal/base/wait"
)

// Idle watches the machine for a period, and returns how many of its processors had no work, such as 0.6. It returns 0
// if the system does not tell.
func Idle(ctx context.Context, period time.Duration) (processors float64) {
	busy, err := cpu.PercentWithContext(ctx, period, true)
	if err != nil {
		_ = wait.Sleep(ctx, period) // the caller looks at the context
		return 0
	}
	for _, percent := range busy {
		processors += 1 - percent/100
	}
	return processors
}

// Usable returns how many processors the servers of a test may use. ofEngine is the number that their container engine
// has, or 0. isAll is false if Idle also counts other processors, as beside a small virtual machine, or in a container
// with a quota.
func Usable(ofEngine int) (processors int, isAll bool) {
	if ofEngine == 0 {
		ofEngine = math.MaxInt
	}
	processors = min(runtime.GOMAXPROCS(0), ofEngine)
	watched, err := cpu.Counts(true)
	return processors, err == nil && watched <= processors
}
