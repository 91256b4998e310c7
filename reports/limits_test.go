package reports

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// rendered returns the page of a run with this trace and changed results.
func rendered(t *testing.T, trace rundir.Trace, change func(*rundir.Results)) string {
	t.Helper()
	f := synthetic.Folder(t, 100, synthetic.StaleRead)
	r, err := f.Results()
	if err != nil {
		t.Fatal(err)
	}
	change(&r)
	for _, err := range []error{f.WriteResults(r), f.WriteTrace(trace), Render(f)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	b, err := os.ReadFile(filepath.Join(f.Path, rundir.IndexFile))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func names(n int, prefix string) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprint(prefix, i)
	}
	return all
}

// TestMessagesAreLimited checks that a trace with many nodes and a witness with many operations do
// not result in a huge drawing, and that the page says what is missing.
func TestMessagesAreLimited(t *testing.T) {
	t.Parallel()
	page := rendered(t, rundir.Trace{Nodes: names(3000, "n")}, func(r *rundir.Results) {
		r.Anomalies[0].Ops = nil
		for i := range 200 {
			r.Anomalies[0].Ops = append(r.Anomalies[0].Ops, i)
		}
	})
	if n := strings.Count(page, "<line"); n > 2*stNodes*stWindows {
		t.Errorf("the page has %d lines", n)
	}
	if !strings.Contains(page, "Not drawn: 2,936 of 3,000 nodes, ") {
		t.Error("the page does not say how many nodes are missing")
	}
	page = rendered(t, rundir.Trace{Nodes: names(3, "n")}, func(*rundir.Results) {})
	if !strings.Contains(page, `id="messages"`) || strings.Contains(page, "Not drawn") {
		t.Error("the drawing of a small run is missing or incomplete")
	}
}

// TestLongNamesAreNotRepeated checks that a long text in a run's results does not appear in the
// reports once for each node or check.
func TestLongNamesAreNotRepeated(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 10_000)
	f := synthetic.Folder(t, 100, synthetic.StaleRead)
	r, err := f.Results()
	if err != nil {
		t.Fatal(err)
	}
	r.Faults = []rundir.Fault{{Fault: long, Targets: names(2000, "n")}}
	r.Anomalies[0].Explain = long
	for range 2000 {
		r.Checks = append(r.Checks, rundir.Check{Checker: "linear", Verdict: checker.Invalid})
	}
	if err := errors.Join(f.WriteResults(r), f.WriteTrace(rundir.Trace{Nodes: names(2000, "n")}), Render(f)); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{rundir.IndexFile, rundir.JUnitFile, rundir.SummaryFile} {
		fi, err := os.Stat(filepath.Join(f.Path, name))
		if err != nil {
			t.Fatal(err)
		}
		if fi.Size() > 2<<20 {
			t.Errorf("%s has %d bytes", name, fi.Size())
		}
	}
}

// TestComparisonsHaveFewRows checks that the rows of a comparison are limited, and that it says how
// many are missing.
func TestComparisonsHaveFewRows(t *testing.T) {
	t.Parallel()
	r := rundir.Results{Totals: map[string]checker.Total{}}
	for _, name := range names(1000, "a") {
		r.Totals[name] = checker.Total{Count: 1}
	}
	for _, s := range Compare([]Group{{Name: "a", Runs: []rundir.Results{r}}, {Name: "b", Runs: []rundir.Results{r}}}).Sections {
		if n := len(s.Rows); n > maxRows+1 || n > maxRows && s.Rows[maxRows].Name != "and 700 more" {
			t.Errorf("%s: %d rows, the last is %q", s.Title, n, s.Rows[n-1].Name)
		}
	}
}

// TestLongNamesWidenNoTable checks that a long name in one row does not make all rows long.
func TestLongNamesWidenNoTable(t *testing.T) {
	t.Parallel()
	r := rundir.Results{Totals: map[string]checker.Total{strings.Repeat("x", 1<<20): {Count: 1}}}
	for _, name := range names(200, "a") {
		r.Totals[name] = checker.Total{Count: 1}
	}
	c := Compare([]Group{{Name: strings.Repeat("y", 1<<20), Runs: []rundir.Results{r}}})
	if text := verbose(c, Baseline{}); len(text) > 1<<20 {
		t.Errorf("the table has %d bytes", len(text))
	}
}

// quadratic is far more than linear work takes in these tests, even on a busy machine.
const quadratic = time.Minute

// TestComparisonsOfManyNamesEnd checks that runs with many names of anomalies are compared quickly.
func TestComparisonsOfManyNamesEnd(t *testing.T) {
	t.Parallel()
	r := rundir.Results{Totals: map[string]checker.Total{}}
	for _, name := range names(9990, "a") {
		r.Totals[name] = checker.Total{Count: 1}
		r.Anomalies = append(r.Anomalies, rundir.Anomaly{Anomaly: checker.Anomaly{Name: name}})
	}
	start := time.Now()
	Compare(slices.Repeat([]Group{{Name: "a", Runs: []rundir.Results{r}}}, 24))
	if took := time.Since(start); took > quadratic {
		t.Errorf("24 runs took %v", took)
	}
}
