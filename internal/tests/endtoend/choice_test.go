package endtoend_test

import (
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/cmd/faultline/recorded"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// compared returns the comparison of some simulated runs, and the cells of each row.
func compared(t *testing.T, tests ...faultline.Test) (reports.Comparison, map[string]map[string]string) {
	t.Helper()
	var folders []string
	for _, test := range tests {
		test.On, test.Seed, test.Time, test.Rate, test.Keys = "sim", 1, 10*time.Second, 200, 2
		test.Options["vary"] = "false"
		folders = append(folders, storedRun(t, test).Folder)
	}
	runs, err := recorded.Collect(t.Context(), testlab.Lab(), folders, recorded.Options{})
	if err != nil {
		t.Fatal(err)
	}
	c, cells := reports.Compare(runs.Groups), map[string]map[string]string{}
	for _, row := range c.Situations {
		cells[row.Name] = row.Cells
	}
	return c, cells
}

func TestCompareTellsAFencedLockFromALease(t *testing.T) {
	t.Parallel()
	var tests []faultline.Test
	for _, recipe := range []string{"lease", "fenced"} {
		for _, fault := range []string{"pause:clients", "partition:leader"} {
			tests = append(tests, faultline.Test{
				Workload: "lock", Nemesis: fault, Options: map[string]string{"recipe": recipe, "hold": "100ms"},
			}.WithSeed(0))
		}
	}
	c, cells := compared(t, tests...)
	for recipe, want := range map[string]string{"lease": "lost update, two holders", "fenced": "two holders, no lost update"} {
		row := cells["recipe="+recipe]
		if row["holder paused"] != want || row["leader cut off"] != "safe" || row["crash"] != "not tested" {
			t.Errorf("%s: got %q", recipe, row)
		}
	}
	var page strings.Builder
	if err := reports.WriteCompareHTML(&page, c, reports.Baseline{}); err != nil {
		t.Fatal(err)
	}
	text := c.Document().Text(render.Log())
	if len(c.Answer) != 4 || !strings.Contains(page.String(), "<h1>Which lock") || !strings.Contains(text, "holder paused") {
		t.Errorf("got %q, and the table:\n%s", c.Answer, text)
	}
}

func TestAFaultOfClientsIsNotDescribedAsOneOfNodes(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"pause:clients", "partition:clients"} {
		run := storedRun(t, faultline.Test{On: "sim", Seed: 1, Workload: "lock", Nemesis: fault, Rate: 50})
		test, err := (&rundir.Folder{Path: run.Folder}).Test()
		if err != nil {
			t.Fatal(err)
		}
		name, _, _ := strings.Cut(fault, ":")
		if docs := test.About.Faults; len(docs) != 1 || !strings.Contains(docs[name], "clients") {
			t.Errorf("%s is described as %q", fault, docs)
		}
	}
}

func TestCompareShowsStoresAndStrategiesInOneTable(t *testing.T) {
	t.Parallel()
	strategy := func(name string) faultline.Test {
		opts := map[string]string{"strategy": name, "mark-misses": "true"}
		return faultline.Test{Workload: "cache-aside", Nemesis: "pause:clients", Options: opts}.WithSeed(0)
	}
	store := faultline.Test{Workload: "cache", Nemesis: "partition:leader", Options: map[string]string{"reads": "local"}}.WithSeed(0)
	_, cells := compared(t, store, strategy("write-through"), strategy("lease"))
	for name, want := range map[string]string{"raft": "yes, up to", "strategy=write-through": "yes, up to", "strategy=lease": "no"} {
		row := cells[name]
		if !strings.HasPrefix(row["stale reads"], want) || row["stale reads"] == "not tested" || !strings.HasSuffix(row["hit rate"], "%") {
			t.Errorf("%s: got %q", name, cells)
		}
	}
}

func TestCompareShowsEachWorkloadOfARun(t *testing.T) {
	t.Parallel()
	all := func(reads string) faultline.Test {
		return faultline.Test{Workload: "lock,register,cache", Nemesis: "partition:leader", Options: map[string]string{"reads": reads}}
	}
	c, _ := compared(t, all("linearizable"), all("local"))
	text := strings.Join(strings.Fields(c.Document().Text(render.Log())), " ")
	for _, want := range []string{"Which lock", "must be current: reads=linearizable served", "Stale reads: reads=local", "both, for reads"} {
		if !strings.Contains(text, want) || strings.Contains(text, "not read") {
			t.Errorf("%q is missing, or a history was not read:\n%s", want, text)
		}
	}
}
