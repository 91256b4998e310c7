package bench

import (
	"os"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"
)

var (
	long    = os.Getenv("FAULTLINE_LONG") != ""
	cpuTime = os.Getenv("FAULTLINE_CPU_TIME") != ""
)

// now returns the time of the selected clock. CPU time includes ended child processes.
func now() time.Duration {
	if !cpuTime {
		return time.Duration(time.Now().UnixNano())
	}
	total := int64(0)
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var u syscall.Rusage
		_ = syscall.Getrusage(who, &u)
		total += u.Utime.Nano() + u.Stime.Nano()
	}
	return time.Duration(total)
}

// timed returns the duration of work, which is repeated until it has taken 40 ms.
func timed(work func()) time.Duration {
	runtime.GC()
	start := now()
	for n := 1; ; n++ {
		work()
		if t := now() - start; t > 40*time.Millisecond {
			return t / time.Duration(n)
		}
	}
}

// compare runs both functions alternately, and returns our median time and the median speedup.
func compare(b *testing.B, ours, theirs func()) (took time.Duration, ratio float64) {
	b.Helper()
	var times []time.Duration
	var ratios []float64
	for b.Loop() {
		them, us := timed(theirs), timed(ours)
		times, ratios = append(times, us), append(ratios, float64(them)/float64(us))
	}
	b.ReportMetric(0, "ns/op") // the time of a round is meaningless
	slices.Sort(times)
	slices.Sort(ratios)
	return times[len(times)/2], ratios[len(ratios)/2]
}

// allocated returns the number of bytes that work allocates, including what it frees meanwhile.
func allocated(work func()) float64 {
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	work()
	runtime.ReadMemStats(&after)
	return float64(after.TotalAlloc - before.TotalAlloc)
}

// atMost reports a figure and fails if it is above the promised one.
func atMost(b *testing.B, promised, got float64, unit string) {
	b.Helper()
	b.ReportMetric(got, unit)
	if got > promised {
		b.Errorf("%.4g %s, but at most %g are promised", got, unit, promised)
	}
}

// atLeast reports a figure and fails if it is below the promised one.
func atLeast(b *testing.B, promised, got float64, unit string) {
	b.Helper()
	b.ReportMetric(got, unit)
	if got < promised {
		b.Errorf("%.4g %s, but at least %g are promised", got, unit, promised)
	}
}
