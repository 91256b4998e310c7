package sim_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/env/sim"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// TestEachComparisonAgreesWithTheSimulator holds the summary of a comparison against what really happened, and against
// the summary of a single run. TestEachCellAgreesWithTheSimulator cannot find such faults: it compares one run with
// nothing else, and each of its partial partitions leaves a majority with all its links.
func TestEachComparisonAgreesWithTheSimulator(t *testing.T) {
	scope.Slow(t)
	compared := map[string]int{}
	for seed := range uint64(30) {
		e := perform(t, drawPartitions(seed+1))
		e.compared = compared
		e.partialCell()
		e.shading()
		e.severalRuns()
		if err := os.RemoveAll(e.runs); err != nil {
			t.Fatal(err)
		}
	}
	for rule, count := range compared {
		if count == 0 {
			t.Errorf("no run had the premise of the rule %q", rule)
		}
	}
}

// drawPartitions draws a suite with two partitions, one after the other. One of them has two sides.
func drawPartitions(seed uint64) drawn {
	r := rand.New(rand.NewPCG(seed, 1))
	d := drawn{seed: seed, workload: "register", nodes: pick(r, 3, 5), expectsAny: true, users: map[string]string{}}
	d.own = map[string]string{"vary": "false", "reads": pick(r, "linearizable", "local")}
	shapes := []string{"leader", pick(r, "majorities-ring", "majorities-ring", "bridge", "n1|n2", "random")}
	for i, k := range r.Perm(len(shapes)) {
		d.steps = append(d.steps, fmt.Sprintf(`{fault: "partition:%s", at: %dms, for: 2500ms}`, shapes[k], 1000+3500*i))
	}
	return d
}

// isPartial reports whether the messages of some node reach another one only through a third one.
func (m moment) isPartial() bool {
	for a := range m.Nodes {
		for b := range m.Nodes {
			for c := range m.Nodes {
				if m.Nodes[a].Deaf[b] && !m.Nodes[a].Deaf[c] && !m.Nodes[c].Deaf[b] {
					return true
				}
			}
		}
	}
	return false
}

func (m moment) hasCutLink() bool {
	return slices.ContainsFunc(m.Nodes, func(n sim.NodeTruth) bool { return slices.Contains(n.Deaf, true) })
}

// longestSilence returns the longest time within partial partitions in which no write was acknowledged.
func (t truth) longestSilence() time.Duration {
	acknowledged := map[time.Duration]bool{}
	for _, op := range t.ops("write", "cas") {
		if t.Type(op) == history.OK {
			acknowledged[t.at(t.Done(op)).At] = true
		}
	}
	return t.longest(0, history.Forever, func(m moment) bool { return m.isPartial() && !acknowledged[m.At] })
}

func (e *execution) partialCell() {
	const noticeable = 500 * time.Millisecond
	cell, silence := e.cells["partial partition"], e.longestSilence()
	e.rule("writes that go on were possible", strings.HasPrefix(cell, "writes go on"), func() bool {
		stalls := func(m moment) bool { return m.isPartial() && !m.takesWrites() }
		return max(silence, e.longest(0, history.Forever, stalls)) < noticeable+margin
	})
	e.rule("a stall has its real length", silence > noticeable+margin || strings.HasPrefix(cell, "no write"), func() bool {
		words, _, _ := strings.Cut(strings.TrimPrefix(cell, "no write for "), ",")
		stall, err := time.ParseDuration(strings.ReplaceAll(words, " ", ""))
		return err == nil && (stall-silence).Abs() < margin
	})
}

// groupOf returns a group whose runs all have the execution's history.
func (e *execution) groupOf(runs ...rundir.Results) reports.Group {
	folder := e.runs + "/" + rundir.Latest
	return reports.Group{Name: "raft", Runs: runs, Folders: slices.Repeat([]string{folder}, len(runs))}
}

func (e *execution) shading() {
	partitions := 0
	for i := 1; i < len(e.moments); i++ {
		if e.moments[i].hasCutLink() && !e.moments[i-1].hasCutLink() {
			partitions++
		}
	}
	var page strings.Builder
	if err := reports.WriteCompareHTML(&page, reports.Compare([]reports.Group{e.groupOf(e.results)}), reports.Baseline{}); err != nil {
		e.t.Fatal(err)
	}
	e.rule("both sides shade each partition", partitions > 0, func() bool {
		return strings.Count(page.String(), `<rect class="cut"`)+strings.Count(page.String(), `<rect class="other-cut"`) == 2*partitions
	})
}

func (e *execution) severalRuns() {
	cellsOf := func(runs ...rundir.Results) map[string]string {
		return reports.Compare([]reports.Group{e.groupOf(runs...)}).Summary[0].Cells
	}
	alone := cellsOf(e.results)
	hasCounts := alone["stale reads"] != "none"
	e.rule("copies of a run have its figures", hasCounts, func() bool {
		want := maps.Clone(alone)
		want["runs"] = "3"
		return maps.Equal(cellsOf(e.results, e.results, e.results), want)
	})
	e.rule("a run that was repeated counts once", hasCounts, func() bool {
		attempt := e.results
		attempt.Load = &rundir.Load{Overloaded: true}
		return maps.Equal(cellsOf(attempt, e.results), alone)
	})
	e.rule("another number of nodes is another cluster", true, func() bool {
		larger := e.results
		larger.Nodes += 2
		return len(reports.GroupByCluster(e.groupOf(e.results, larger, e.results))) == 2
	})
}
