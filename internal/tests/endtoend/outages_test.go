package endtoend_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/rounds"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const livenessBug = "leads-without-majority"

// lonelyLeader leaves the leader of five nodes one follower. With the planted bug, the others never replace it.
func lonelyLeader(t *testing.T, bug string, limit time.Duration) faultline.Test {
	t.Helper()
	test := faultline.Test{On: "sim", Seed: 1, Nodes: 5, Bug: bug, Rate: 50, Options: map[string]string{"vary": "false"}}
	test.Plan = `{rounds: [{writes: 1}]}`
	nodes := storedRun(t, test).Rounds[0].Before // the same seed elects the same leader
	test.MaxOutage = limit
	test.Plan = fmt.Sprintf(`{time: 30s, steps: [{fault: "partition:%s", at: 2s, for: 20s}, `+
		`{fault: "partition:%s|%s+%s", at: 2s, for: 20s}]}`, nodes[1], nodes[0], nodes[2], nodes[3])
	return test
}

func storedRun(t *testing.T, test faultline.Test) faultline.Run {
	t.Helper()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	run, err := lab.Run(t.Context(), test)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func TestAnOutageFailsATimedRunOnlyWithALimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		bug   string
		limit time.Duration
		want  checker.Verdict
	}{
		{livenessBug, 0, checker.Valid},
		{livenessBug, 25 * time.Second, checker.Valid},
		{livenessBug, 5 * time.Second, checker.Invalid},
		{"", 5 * time.Second, checker.Valid},
	} {
		run := storedRun(t, lonelyLeader(t, c.bug, c.limit))
		if run.Verdict != c.want || run.Outages.Notable() != (c.bug != "") {
			t.Errorf("%+v: got %v with %+v", c, run, run.Outages)
		}
		if c.limit > 0 && !strings.Contains(run.Reproduce, "--max-outage") {
			t.Errorf("the command %q lacks the limit", run.Reproduce)
		}
	}
}

func TestReportsShowAnOutageAlsoInARunOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	run := storedRun(t, lonelyLeader(t, livenessBug, 0))
	folder, err := rundir.Open(run.Folder)
	if err != nil {
		t.Fatal(err)
	}
	var old strings.Builder
	run.Outages = nil
	if err := run.Encode(&old); err != nil {
		t.Fatal(err)
	}
	results := strings.Replace(old.String(), `"format": 8`, `"format": 4`, 1)
	if err := os.WriteFile(filepath.Join(run.Folder, rundir.ResultsFile), []byte(results), 0o600); err != nil {
		t.Fatal(err)
	}
	source, err := reports.Read(folder)
	if err != nil {
		t.Fatal(err)
	}
	var text, page strings.Builder
	if err := reports.Text(&text, source.Results, source.History, reports.TextOptions{}); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(text.String()), "\n")
	if outage := lines[len(lines)-2]; !strings.Contains(outage, "No write succeeded for") ||
		!strings.Contains(outage, "Consistency was not tested during partition:n") {
		t.Errorf("beside the headline stands %q", outage)
	}
	if err := reports.WriteHTML(&page, source); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`<dt>Outage</dt><dd><span class="limit">No write succeeded`, "cannot reach", "led until then", `class="refused"`} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

func TestTheCorrectStoreServesInEachPartialPartition(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for seed, nodes := range []int{3, 4, 5, 5} {
		run := storedRun(t, faultline.Test{
			On: "sim", Seed: uint64(seed + 1), Nodes: nodes, Rate: 30, MaxOutage: 5 * time.Second,
			Options: map[string]string{"plan": "cuts", "vary": "false"},
		})
		if run.Verdict != checker.Valid || len(run.Rounds) != 2*len(rounds.Topologies(nodes)) {
			t.Errorf("%d nodes: %d rounds, %v", nodes, len(run.Rounds), run)
		}
	}
}

func TestARoundWithoutLoadTellsAStallFromAnElection(t *testing.T) {
	t.Parallel()
	for bug, want := range map[string]checker.Verdict{"": checker.Valid, livenessBug: checker.Invalid} {
		run := storedRun(t, faultline.Test{
			On: "sim", Seed: 1, Nodes: 5, Bug: bug, Rate: 50, Options: map[string]string{"vary": "false"},
			Plan: `{rounds: [{away: follower1, cut: "leader|follower2+follower3", writes: 3}]}`,
		})
		if run.Verdict != want || bug != "" && run.Anomalies[0].Name != "outage" {
			t.Errorf("with the bug %q: %v, %+v", bug, run, run.Outages)
		}
	}
}

func TestEachModeOfRedisNeedsItsOwnNumberOfNodes(t *testing.T) {
	t.Parallel()
	lab := testlab.Lab()
	parts := spec.Parts{Systems: lab.Systems, Workloads: lab.Workloads, Faults: lab.Faults, Environments: lab.Environments}
	for _, c := range []struct {
		options     map[string]string
		nodes, want int
	}{
		{map[string]string{"mode": "sentinel"}, 5, 3},
		{map[string]string{"mode": "sentinel", "wait": "3"}, 5, 4},
		{map[string]string{"mode": "replicated"}, 3, 3},
		{map[string]string{"mode": "cluster"}, 6, 5},
	} {
		j, err := job.Resolve(parts, faultline.Test{System: "redis", Seed: 1, Nodes: c.nodes, Options: c.options})
		if err != nil {
			t.Fatal(err)
		}
		if about := j.About(); about.Needed != c.want || about.Progress {
			t.Errorf("%+v: got %d, and progress %v", c, about.Needed, about.Progress)
		}
	}
}

func TestAHarmlessFaultDoesNotHideAnOutage(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{`"duplicate:all", opts: {p: 0.01}`, `"delay:all", opts: {by: 1ms, jitter: 0s}`} {
		run := storedRun(t, faultline.Test{
			On: "sim", Seed: 1, Workload: "set", MaxOutage: 500 * time.Millisecond,
			Options: map[string]string{"vary": "false", "election-ticks": "60"},
			Plan:    `{time: 6s, steps: [{fault: ` + fault + `, at: 1s, for: 5s}, {fault: "partition:leader", at: 2s, for: 3s}]}`,
		})
		if run.Verdict != checker.Invalid || run.Totals["outage"].Count != 1 {
			t.Errorf("%s: got %v", fault, run)
		}
	}
}

func TestADelayBelowTheLatencyOfTheSimulatedNetworkIsReverted(t *testing.T) {
	t.Parallel()
	run := storedRun(t, faultline.Test{
		On: "sim", Seed: 1, Workload: "register", Options: map[string]string{"vary": "false"},
		Plan: `{time: 6s, steps: [{fault: "delay:all", at: 1s, for: 2s, opts: {by: 1ms}}]}`,
	})
	if run.Verdict != checker.Valid {
		t.Errorf("got %v", run)
	}
}
