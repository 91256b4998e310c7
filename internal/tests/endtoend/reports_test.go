package endtoend_test

import (
	"archive/zip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/reference"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// unpacked returns a folder with the content of an archive in testdata.
func unpacked(t *testing.T, name string) string {
	t.Helper()
	archive, err := zip.OpenReader(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = archive.Close() }) // it was only read
	dir := t.TempDir()
	if err := os.CopyFS(dir, archive); err != nil {
		t.Fatal(err)
	}
	return dir
}

// The archive has runs of real servers, which the release 0.5.0 recorded. Each test.json has the command.
func TestReportsOfRealFindings(t *testing.T) {
	t.Parallel()
	dir := unpacked(t, "findings.zip")
	for name, want := range map[string][]string{
		"zookeeper-lost-write": {
			"ZooKeeper 3.9.6 lost acknowledged writes on n1.", "n1 is cut off", "acknowledges add 6", "(SNAP)",
			"from its log on disk", "n1 begins to get a DIFF", "! n1 (follower) answers that k4 does not contain 6.",
		},
		"zookeeper-uncommitted-write": {
			"ZooKeeper 3.9.6 left its nodes with different data.", "“remove 2” on k2 to n3 (leader, cut off)",
			"n3 truncates its log", "  n1 (follower) answers that k2 contains 2.", "! n3 (follower) answers",
		},
		"redis-failover": {
			"Redis 8.8.0 lost writes that n1 had acknowledged.", "n1 (primary, cut off) acknowledges add 3",
			"n2 becomes the primary", "(full resync)", "! n2 (primary) answers a read of k3: 3 elements; 3 is missing.",
		},
		"redis-lock": {
			"Redis 8.8.0 lost an update that the lock k0 should have protected.", "Client 4 is paused",
			"  Client 3 has read 2", "! Client 4 has read 2",
		},
		"etcd-stale-read": {
			"etcd 3.6.16 returned stale data.", "acknowledges cas 12 → 18", "! n3 (follower, cut off) answers",
		},
	} {
		got := checkReport(t, filepath.Join(dir, name)).String()
		for _, text := range want {
			if !strings.Contains(got, text) {
				t.Errorf("%s: no %q in\n%s", name, text, got)
			}
		}
	}
}

// The stored results of these runs describe only some anomalies. A new check finds the nodes of all.
func TestANewCheckNamesTheNodesOfRealFindings(t *testing.T) {
	t.Parallel()
	dir := unpacked(t, "findings.zip")
	for name, want := range map[string]string{
		"zookeeper-uncommitted-write": "ZooKeeper 3.9.6 left n3 with other data than the other nodes.",
		"etcd-stale-read":             "etcd 3.6.16 returned stale data on n3.",
	} {
		folder, err := rundir.Open(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		r, _, err := testlab.Lab().Check(t.Context(), folder, rundir.CheckBudget{}, "")
		if got, _ := reports.Headline(r); err != nil || got != want {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

// roundSeeds bounds the search for each bug. Many need faults that rounds do not have.
const roundSeeds = 3

func TestReportsOfPlantedBugsInRounds(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	stories := 0
	for _, s := range testlab.Lab().Systems {
		for _, b := range s.SelfTest.Bugs {
			if b.Workload != "register" {
				continue
			}
			for _, workload := range []string{"register", "set"} {
				test := faultline.Test{System: b.System, Bug: b.Name, On: "sim", Workload: workload}
				test.Options = map[string]string{"plan": "rounds"}
				stories += checkFirstReport(t, test)
			}
		}
	}
	if stories < 20 {
		t.Errorf("only %d runs had a story", stories)
	}
}

// checkFirstReport checks the reports of some seeds until one is invalid. It returns 1 if that has a story.
func checkFirstReport(t *testing.T, test faultline.Test) int {
	t.Helper()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	for run, err := range lab.Seeds(t.Context(), test, 1, roundSeeds) {
		if err != nil {
			t.Fatalf("%s, seed %d: %v", test.Bug, run.Test.Seed, err)
		}
		if run.Verdict == checker.Invalid {
			return min(1, len(checkReport(t, run.Folder).Story))
		}
	}
	return 0
}

// The reference store shows the anomalies of all workloads. One run stands for the bugs with the same anomaly.
func TestReportsOfTheReferenceStore(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	seen := map[[2]string]bool{}
	for _, b := range reference.Breaks() {
		i := slices.IndexFunc(reference.Cases(), b.Of)
		if i < 0 || seen[[2]string{b.Workload, b.Anomaly}] {
			continue
		}
		seen[[2]string{b.Workload, b.Anomaly}] = true
		setup := reference.Setup{Seed: 1, Standard: true, Break: b, Rate: 0.3, Runs: t.TempDir()}
		if _, err := reference.Cases()[i].Run(t.Context(), setup); err != nil {
			t.Fatal(err)
		}
		folders, err := filepath.Glob(filepath.Join(setup.Runs, "reference-*"))
		if err != nil || len(folders) != 1 {
			t.Fatalf("the run has the folders %v: %v", folders, err)
		}
		checkReport(t, folders[0])
		if slices.Contains([]string{"register", "lock", "cache", "cache-aside"}, b.Workload) {
			requireStories(t, folders[0])
		}
	}
}
