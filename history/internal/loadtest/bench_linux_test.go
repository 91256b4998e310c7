package loadtest_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/synth"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/tests/speed"
)

// cost returns the processor time and peak memory of `faultline check`.
func cost(b *testing.B, path string) (seconds, kilobytes float64) {
	b.Helper()
	// Linux counts the peak memory of this process toward that of its child, so reset it.
	debug.FreeOSMemory()
	if err := os.WriteFile("/proc/self/clear_refs", []byte("5"), 0); err != nil {
		b.Fatal(err)
	}
	c := exec.CommandContext(b.Context(), os.Getenv("FAULTLINE_BIN"), "check", path)
	if out, err := c.CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
	u, _ := c.ProcessState.SysUsage().(*syscall.Rusage)
	return (c.ProcessState.UserTime() + c.ProcessState.SystemTime()).Seconds(), float64(u.Maxrss)
}

var subjects = []synth.Options{
	{Model: "register", Ops: 1_000_000, Processes: 8, Keys: 10, Seed: 1},
	{Model: "append", Ops: 100_000, Processes: 8, Keys: 10, Seed: 1},
}

// writeForms writes each subject in the forms that names has for it, into files such as register.dates. It keeps no
// history in memory, since that would count toward the memory of the command.
func writeForms(dir string, names map[string][]string) error {
	return wait.All(len(subjects), func(i int) error {
		model := subjects[i].Model
		h, err := cleanHistory(subjects[i])
		for _, f := range forms() {
			if err == nil && slices.Contains(names[model], f.name) {
				err = os.WriteFile(filepath.Join(dir, model+"."+f.name), f.write(h), 0o600)
			}
		}
		return err
	})
}

// BenchmarkFormats compares `faultline check` of each text format with that of faultline's own.
func BenchmarkFormats(b *testing.B) {
	if os.Getenv("FAULTLINE_BIN") == "" {
		b.Skip("FAULTLINE_BIN must name the command, as in make bench")
	}
	if !speed.Full() {
		compareForms(b, map[string][]string{"register": {"own", "dates"}, "append": {"own", "indented"}}) // the hardest
		return
	}
	for _, f := range forms()[1:] {
		pair := []string{"own", f.name}
		b.Run(f.name, func(b *testing.B) { compareForms(b, map[string][]string{"register": pair, "append": pair}) })
	}
}

// compareForms compares the second form of each subject with the first.
func compareForms(b *testing.B, names map[string][]string) {
	b.Helper()
	dir := b.TempDir()
	if err := writeForms(dir, names); err != nil {
		b.Fatal(err)
	}
	for _, o := range subjects {
		base, other := o.Model+"."+names[o.Model][0], o.Model+"."+names[o.Model][1]
		b.Run(other, func(b *testing.B) {
			var ownSeconds, ownMemory, seconds, memory [3]float64
			for i := range seconds {
				ownSeconds[i], ownMemory[i] = cost(b, filepath.Join(dir, base))
				seconds[i], memory[i] = cost(b, filepath.Join(dir, other))
			}
			speed.AtMost(b, "other text formats", 3, speed.MedianRatio(seconds[:], ownSeconds[:]), "x-cpu")
			speed.AtMost(b, "other text formats", 2, speed.MedianRatio(memory[:], ownMemory[:]), "x-memory")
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
			var strict, lenient []time.Duration
			for range 7 { // in turns, so that other load on the machine slows both
				strict = append(strict, speed.ProcessorTime(func() { must(history.Read(bytes.NewReader(text), "h")) }))
				lenient = append(lenient, speed.ProcessorTime(func() { must(load(history.LoadOptions{Memory: 2 << 30}, text)) }))
			}
			speed.AtMost(b, "the reader of all formats", 1.25, speed.MedianRatio(lenient, strict), "x-read")
		})
	}
}

// BenchmarkRefusal compares the slowest refusal of an input that exceeds a limit with loading a
// million operations.
func BenchmarkRefusal(b *testing.B) {
	var slowest time.Duration
	for name, open := range endlessInputs() {
		slowest = max(slowest, speed.ProcessorTime(func() {
			if refusal(open()) == nil {
				b.Fatalf("%s: accepted", name)
			}
		}))
	}
	text := own(clean(b, subjects[0]))
	loading := speed.ProcessorTime(func() {
		if _, err := load(history.LoadOptions{}, text); err != nil {
			b.Fatal(err)
		}
	})
	b.ReportMetric(slowest.Seconds(), "s")
	speed.AtMost(b, "refusing a file that exceeds a limit", 3, slowest.Seconds()/loading.Seconds(), "x-load")
}
