// Package speed lets benchmarks compare their figures with their limits.
// `make bench` collects these figures in one table.
package speed

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/base/lists"
)

// Full reports whether the benchmarks are to run all their variants. By default, each row has only some.
func Full() bool { return os.Getenv("FAULTLINE_GRID") == "full" || os.Getenv("FAULTLINE_LONG") != "" }

// Variants returns the default variant of a benchmark, and in the full grid the others too.
func Variants[T any](usual T, others ...T) []T {
	if Full() {
		return append(others, usual)
	}
	return []T{usual}
}

// Marker precedes each Figure in the output of a benchmark. The rest of the line is JSON.
const Marker = "figure: "

// A Figure is the result of one variant of a benchmark.
type Figure struct {
	// Row is the same for all variants that share a limit.
	Row      string
	Unit     string
	Limit    float64
	Measured float64
	// Minimum is true if the figure must not be below the limit. Otherwise it must not be above it.
	Minimum bool
}

// Margin returns by which share the time or memory could grow until it reaches the limit. It is negative beyond the limit.
func (f Figure) Margin() float64 {
	if f.Minimum {
		return f.Measured/f.Limit - 1
	}
	return f.Limit/f.Measured - 1
}

// AtMost reports a figure, and fails if it is above the limit.
func AtMost(b *testing.B, row string, limit, measured float64, unit string) {
	b.Helper()
	report(b, Figure{Row: row, Unit: unit, Limit: limit, Measured: measured})
}

// AtLeast reports a figure, and fails if it is below the limit.
func AtLeast(b *testing.B, row string, limit, measured float64, unit string) {
	b.Helper()
	report(b, Figure{Row: row, Unit: unit, Limit: limit, Measured: measured, Minimum: true})
}

func report(b *testing.B, f Figure) {
	b.Helper()
	b.ReportMetric(0, "ns/op") // it would include the peer's time
	b.ReportMetric(f.Measured, f.Unit)
	text, err := json.Marshal(f)
	if err != nil {
		b.Fatal(err)
	}
	fmt.Fprintf(os.Stdout, "%s%s\n", Marker, text)
	if f.Margin() < 0 {
		b.Errorf("%s: %.4g %s, but the limit is %g", f.Row, f.Measured, f.Unit, f.Limit)
	}
}

// ProcessorClock returns the processor time that this process and its ended children have used.
func ProcessorClock() (sum time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var used syscall.Rusage
		_ = syscall.Getrusage(who, &used) // it fails only for other arguments
		sum += time.Duration(used.Utime.Nano() + used.Stime.Nano())
	}
	return sum
}

// ProcessorTime returns the processor time that work takes, including that of the garbage collector.
func ProcessorTime(work func()) time.Duration {
	runtime.GC()
	began := ProcessorClock()
	work()
	return ProcessorClock() - began
}

// MedianRatio returns the median of ours[i]/baseline[i]. Each pair must be measured close together, since the speed of a
// shared machine changes within seconds.
func MedianRatio[T ~int64 | ~float64](ours, baseline []T) float64 {
	ratios := make([]float64, len(ours))
	for i := range ratios {
		ratios[i] = float64(ours[i]) / float64(baseline[i])
	}
	return lists.Median(ratios)
}
