package doctor

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/all"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/internal/env/local"
	"github.com/faultline-dev/faultline/internal/env/sim"
	"github.com/faultline-dev/faultline/options"
)

var update = flag.Bool("update", false, "write docs/reference/catalogue.md again")

// TestCatalogue generates docs/reference/catalogue.md from what systems, workloads and faults declare.
func TestCatalogue(t *testing.T) {
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("the page describes linux/amd64")
	}
	t.Setenv("DOCKER_HOST", "unix:///nowhere/docker.sock") // the capabilities of an engine can differ
	lab := all.Lab()
	var page strings.Builder
	row := func(cells ...string) { fmt.Fprintf(&page, "| %s |\n", strings.Join(cells, " | ")) }
	table := func(title string, columns ...string) {
		fmt.Fprintf(&page, "\n## %s\n\n", title)
		row(columns...)
		page.WriteString(strings.Repeat("|---", len(columns)) + "|\n")
	}
	yes := map[bool]string{true: "yes", false: "no"}
	page.WriteString("# Systems and faults\n\n`make docs` generates this page. " +
		"[options.md](options.md) describes each [workload](options.md#workloads) and [fault](options.md#faults).\n")

	table("Systems", "system", "versions", "workloads", "has a leader", "can change members", "fail-over by default")
	cells := lab.Matrix()
	for _, s := range lab.Systems {
		row(s.Name, strings.Join(s.Versions.Known, ", "), workloadsOf(s, cells), yes[s.Leader.Find != nil], yes[s.Admin.Members != nil], failoverOf(s))
	}
	table("Where faults are possible", "faults", onLocal, onDocker, onSim)
	l, err := localCluster(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	d, err := docker.New(docker.Config{Nodes: local.Names(2), Bare: true})
	if err != nil {
		t.Fatal(err)
	}
	var answers [][3]string
	faults := map[[3]string][]string{} // those with the same answers share a row
	for _, a := range Abilities(lab.Faults, map[string]cluster.Cluster{onSim: sim.New(sim.Draw(1)), onLocal: l, onDocker: d}, nil) {
		where := [3]string{yes[a.Environments[onLocal] == ""], yes[a.Environments[onDocker] == ""], yes[a.Environments[onSim] == ""]}
		if faults[where] == nil {
			answers = append(answers, where)
		}
		faults[where] = append(faults[where], a.Fault)
	}
	for _, where := range answers {
		row(strings.Join(faults[where], ", "), where[0], where[1], where[2])
	}

	page.WriteString("\n`--on kubernetes` has [the faults of containers](../kubernetes.md#rights-that-faults-need). Nodes that are already running have " +
		"[network faults and your own](../running-cluster.md#add-faults). With `--target`, they have [`pod`, `drain` and faults of processes and links](../kubernetes.md#test-your-statefulset).\n")

	const path = "../../../../docs/reference/catalogue.md"
	if *update {
		if err := os.WriteFile(path, []byte(page.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if old, err := os.ReadFile(path); err != nil || string(old) != page.String() {
		t.Errorf("docs/reference/catalogue.md is outdated: run make docs (%v)", err)
	}
}

func workloadsOf(s clients.System, cells []faultline.Cell) string {
	var names []string
	for _, c := range cells {
		if c.Runs && c.System == s.Name {
			names = append(names, c.Workload)
		}
	}
	return strings.Join(slices.Compact(names), ", ")
}

func failoverOf(s clients.System) string {
	if defaults, _ := options.Resolve(s.Options, nil); s.Leader.Failover != nil && s.Leader.Failover(defaults) > 0 {
		return s.Leader.Failover(defaults).String()
	}
	return ""
}
