package reports

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// partitioned returns a column with one rendered run, whose partitions each cut off one node.
func partitioned(t *testing.T, name string, shape func(*synthetic.Run, *rundir.Results)) Group {
	t.Helper()
	f, r := synthetic.Partitioned(t, shape)
	if err := Render(f); err != nil {
		t.Fatal(err)
	}
	return Group{Name: name, Runs: []rundir.Results{r}, Folders: []string{f.Path}, Pages: []string{filepath.Join(f.Path, rundir.IndexFile)}}
}

func TestAComparisonHoldsItsWitnesses(t *testing.T) {
	t.Parallel()
	groups := []Group{partitioned(t, "correct", nil), partitioned(t, "stale", synthetic.StaleRead), partitioned(t, "lossy", synthetic.LostWrite)}
	var b strings.Builder
	if err := WriteCompareHTML(&b, Compare(groups), Baseline{}); err != nil {
		t.Fatal(err)
	}
	page := b.String()
	links := regexp.MustCompile(`class="(?:proof|stale|lost)"(?: data-column="[^"]*")?(?:><a)? href="([^"]*)"`).FindAllStringSubmatch(page, -1)
	for _, link := range links {
		id, isInside := strings.CutPrefix(link[1], "#")
		if !isInside || strings.Count(page, ` id="`+id+`"`) != 1 {
			t.Errorf("the witness %s is not in the page, or not once", link[1])
		}
	}
	_, cited, _ := strings.Cut(page, `id="witnesses"`)
	if len(links) < 4 || strings.Count(cited, `<div class="drawing"`) < 2 || strings.Contains(cited, `href="#op-`) {
		t.Errorf("%d cells link to these witnesses:\n%s", len(links), cited)
	}
}

func TestOnlyTheSameWorkloadIsCompared(t *testing.T) {
	t.Parallel()
	lock := run("3.6", checker.Invalid, 500, "double-hold")
	lock.Workload, lock.Ladder = "lock", nil
	c := Compare([]Group{
		{Name: "register: 3.5", Runs: []rundir.Results{run("3.5", checker.Valid, 950)}},
		{Name: "lock: etcd", Runs: []rundir.Results{lock}},
		{Name: "register: 3.6", Runs: []rundir.Results{run("3.6", checker.Invalid, 950, "stale-read")}},
	})
	if len(c.Columns) != 3 || len(c.Sections[0].Rows[0].Cells) != 3 || c.Columns[1].Subject != "lock" {
		t.Errorf("the JSON lacks a column: %+v", c.Columns)
	}
	text := c.Figures().Text(render.Log())
	registers, locks, _ := strings.Cut(text, "Workload lock")
	if !strings.Contains(registers, "\n3.6: invalid instead of valid") || strings.Contains(registers, "double-hold") ||
		!strings.Contains(locks, "double-hold") || strings.Contains(locks, "linearizable") {
		t.Errorf("the workloads are mixed:\n%s", text)
	}
}
