package history_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"syscall"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/synth"
	"github.com/faultline-dev/faultline/history"
)

// processorTime returns the processor time that work takes.
func processorTime(work func()) time.Duration {
	now := func() time.Duration {
		var u syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	runtime.GC()
	began := now()
	work()
	return now() - began
}

func atMost(b *testing.B, promised, got float64, unit string) {
	b.Helper()
	b.ReportMetric(0, "ns/op")
	if b.ReportMetric(got, unit); got > promised {
		b.Errorf("%.2f %s, but at most %v are promised", got, unit, promised)
	}
}

// cost returns the least processor time and peak memory of three runs of `faultline check`.
func cost(b *testing.B, path string) (seconds, kilobytes float64) {
	b.Helper()
	// Linux counts the peak memory of this process toward that of its child, so reset it.
	debug.FreeOSMemory()
	if err := os.WriteFile("/proc/self/clear_refs", []byte("5"), 0); err != nil {
		b.Fatal(err)
	}
	seconds, kilobytes = 1e9, 1e9
	for range 3 {
		c := exec.CommandContext(b.Context(), os.Getenv("FAULTLINE_BIN"), "check", path)
		if out, err := c.CombinedOutput(); err != nil {
			b.Fatalf("%v: %s", err, out)
		}
		u, _ := c.ProcessState.SysUsage().(*syscall.Rusage)
		seconds, kilobytes = min(seconds, (c.ProcessState.UserTime()+c.ProcessState.SystemTime()).Seconds()), min(kilobytes, float64(u.Maxrss))
	}
	return seconds, kilobytes
}

var subjects = []synth.Options{
	{Model: "register", Ops: 1_000_000, Processes: 8, Keys: 10, Seed: 1},
	{Model: "append", Ops: 100_000, Processes: 8, Keys: 10, Seed: 1},
}

// BenchmarkFormats compares `faultline check` of each text format with that of faultline's own.
func BenchmarkFormats(b *testing.B) {
	if os.Getenv("FAULTLINE_BIN") == "" {
		b.Skip("FAULTLINE_BIN must name the command, as in make bench")
	}
	for _, o := range subjects {
		b.Run(o.Model, func(b *testing.B) {
			dir := b.TempDir()
			write := func(f form) string {
				path := filepath.Join(dir, f.name)
				if err := os.WriteFile(path, f.write(clean(b, o)), 0o600); err != nil {
					b.Fatal(err)
				}
				return path
			}
			base := write(forms()[0])
			for _, f := range forms()[1:] {
				b.Run(f.name, func(b *testing.B) {
					path := write(f)
					b.Cleanup(func() { _ = os.Remove(path) })
					ownSeconds, ownMemory := cost(b, base)
					seconds, memory := cost(b, path)
					atMost(b, 3, seconds/ownSeconds, "x-cpu")
					atMost(b, 2, memory/ownMemory, "x-memory")
				})
			}
		})
	}
}

// BenchmarkLoad compares Load with Read, which knows only faultline's own format.
func BenchmarkLoad(b *testing.B) {
	for _, o := range subjects {
		b.Run(o.Model, func(b *testing.B) {
			text := own(clean(b, o))
			must := func(_ *history.History, err error) {
				if err != nil {
					b.Fatal(err)
				}
			}
			strict, lenient := history.Forever, history.Forever
			for range 7 { // in turns, so that other load on the machine slows both
				strict = min(strict, processorTime(func() { must(history.Read(bytes.NewReader(text), "h")) }))
				lenient = min(lenient, processorTime(func() { must(load(history.LoadOptions{Memory: 2 << 30}, text)) }))
			}
			atMost(b, 1.25, lenient.Seconds()/strict.Seconds(), "x-read")
		})
	}
}

// BenchmarkRefusal compares the slowest refusal of an input that exceeds a limit with loading a
// million operations.
func BenchmarkRefusal(b *testing.B) {
	var slowest time.Duration
	for name, open := range endlessInputs() {
		slowest = max(slowest, processorTime(func() {
			if refusal(open()) == nil {
				b.Fatalf("%s: accepted", name)
			}
		}))
	}
	text := own(clean(b, subjects[0]))
	loading := processorTime(func() {
		if _, err := load(history.LoadOptions{}, text); err != nil {
			b.Fatal(err)
		}
	})
	b.ReportMetric(slowest.Seconds(), "s")
	atMost(b, 3, slowest.Seconds()/loading.Seconds(), "x-load")
}
