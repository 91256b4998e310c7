//go:build !short

package bench

import (
	"os"
	"slices"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

// BenchmarkUndeclared hunts each planted bug of the Raft store's registers twice: in the built-in system, and through
// a system file that declares nothing. It prints how many each hunt finds in two minutes, on local processes.
func BenchmarkUndeclared(b *testing.B) {
	program := os.Getenv("FAULTLINE_BIN")
	if program == "" {
		b.Skip("make undeclared-bugs runs this benchmark")
	}
	finds := func(flags ...string) int {
		flags = append(flags, "--on", "local", "--workload", "register", "--seed", "1")
		flags = append(flags, "--for", "2m", "--findings", "1", "--replays", "0", "--json")
		return min(1, len(hunt(b, program, append([]string{"hunt"}, flags...)).Findings))
	}
	const file = "testdata/undeclared/store.yaml"
	if finds("--system", file) > 0 {
		b.Fatal("the hunt blames the correct store")
	}
	systems := testlab.Lab().Systems
	raft := systems[slices.IndexFunc(systems, func(s clients.System) bool { return s.Name == "raft" })]
	bugs, builtIn, undeclared := 0, 0, 0
	for _, bug := range raft.Bugs {
		if bug.Workload != "register" {
			continue
		}
		known, unknown := finds("--system", "raft", "--bug", bug.Name), finds("--system", file, "--opt", "planted="+bug.Name)
		b.Logf("%-22s built-in %d, system file %d", bug.Name, known, unknown)
		bugs, builtIn, undeclared = bugs+1, builtIn+known, undeclared+unknown
	}
	b.ReportMetric(float64(bugs), "bugs")
	b.ReportMetric(float64(builtIn), "found-built-in")
	b.ReportMetric(float64(undeclared), "found-through-file")
}
