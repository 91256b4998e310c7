//go:build !short

package bench

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/speed"
)

// BenchmarkStartup compares how long two builds take to start three members of etcd in containers:
// FAULTLINE_BIN, and the earlier one in FAULTLINE_BASE.
func BenchmarkStartup(b *testing.B) {
	const rounds = 9
	programs := [2]string{os.Getenv("FAULTLINE_BIN"), os.Getenv("FAULTLINE_BASE")}
	if slices.Contains(programs[:], "") {
		b.Skip("needs Docker, and two builds of faultline in FAULTLINE_BIN and FAULTLINE_BASE")
	}
	var seconds [2][]float64
	for round := range rounds {
		for turn := range programs {
			i := (round + turn) % 2 // each build goes first in every other round
			seconds[i] = append(seconds[i], startup(b, programs[i]))
		}
	}
	var medians [2]float64
	for i, program := range programs {
		slices.Sort(seconds[i])
		medians[i] = seconds[i][rounds/2]
		b.Logf("%s: %v s", program, seconds[i])
	}
	b.ReportMetric(medians[0], "s")
	speed.AtMost(b, "starting three containers", 1.25, medians[0]/medians[1], "x-base")
}

// startup returns the seconds from the first request for a container until all of them run.
func startup(b *testing.B, program string) float64 {
	b.Helper()
	out, err := exec.CommandContext(b.Context(), program, "run", "--system", "etcd", "--nodes", "3",
		"--nemesis", "none", "--time", "1s", "--rate", "500", "--verbose", "--runs", b.TempDir()).CombinedOutput()
	stage := regexp.MustCompile(`(?m)^ready +([\d.]+)s`).FindSubmatch(out)
	if stage == nil {
		b.Fatalf("%s: %v\n%s", program, err, out)
	}
	seconds, err := strconv.ParseFloat(string(stage[1]), 64)
	if err != nil {
		b.Fatal(err)
	}
	return seconds
}
