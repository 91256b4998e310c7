//go:build unix

package usersystems_test

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/reports/live"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/counter"
	"github.com/faultline-dev/faultline/workloads/register"
)

// everything is the first answer of a program that ignores its workload. Its node keeps registers, locks and cached
// values in one map.
const everything = `{"operations":["read","write","acquire","release","get","set","delete",` +
	`"campaign","proclaim","resign","candidates"],"keep":true,"renews":false,"lock":"fenced-data"}`

func (n *node) sharedLab(t *testing.T) faultline.Lab {
	t.Helper()
	lab := n.lab(t)
	lab.Workloads = slices.Concat([]workloads.Workload{register.Workload()}, lab.Workloads, []workloads.Workload{counter.Workload()})
	lab.NoSecondOpinion = true
	return lab
}

func sharedTest(names, bug string) faultline.Test {
	test := faultline.Test{
		System: "fake", Client: "echo started >&2; " + relayed(bug, everything), Workload: names, Nemesis: "none",
		Nodes: 1, Time: 2 * time.Second, Seed: 1, Options: map[string]string{"min-ok": "3", "min-overlap": "0"},
	}
	if strings.Contains(names, "lock") {
		test.Options["lock:ttl"], test.Options["hold"] = "200ms", "40ms"
	}
	return test
}

// members returns the run of each workload.
func members(t *testing.T, run faultline.Run) map[string]faultline.Run {
	t.Helper()
	all := map[string]faultline.Run{}
	for name := range strings.SplitSeq(run.Test.Workload, ",") {
		member, err := faultline.Open(filepath.Join(run.Folder, rundir.WorkloadDir(name)))
		if err != nil {
			t.Fatal(err)
		}
		all[name] = member
	}
	return all
}

func TestProgramsShareAClusterUnderTheirFaults(t *testing.T) {
	scope.Slow(t)
	lab, test := (&node{}).sharedLab(t), sharedTest("register,lock,cache", "")
	test.Nemesis, test.Time = "client:kill,client:cut", 6*time.Second
	run, err := lab.Run(t.Context(), test)
	if err != nil || run.Verdict != checker.Valid {
		t.Fatal(err, run.Verdict, run.Why())
	}
	all := members(t, run)
	for name, member := range all {
		log, err := os.ReadFile(filepath.Join(member.Folder, "clients.log"))
		if starts := strings.Count(string(log), "started"); err != nil || starts <= 4 {
			t.Errorf("%s: %d programs have started, want four and one for each kill (%v)", name, starts, err)
		}
	}
	for _, recorded := range []faultline.Run{run, all["lock"]} {
		again, err := lab.Replay(t.Context(), recorded)
		if err != nil || again.Verdict != checker.Valid || again.Test.Workload != recorded.Test.Workload {
			t.Errorf("the replay of %s: %s is %v (%s), %v", recorded.Test.Workload, again.Test.Workload, again.Verdict, again.Why(), err)
		}
	}
}

func TestEachWorkloadOfAProgramHasItsOwnVerdict(t *testing.T) {
	scope.Slow(t)
	const valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
	for name, c := range map[string]struct {
		forever bool
		bug     string
		want    map[string]checker.Verdict
	}{
		"values never expire":       {true, "", map[string]checker.Verdict{"register": valid, "lock": valid, "cache": invalid}},
		"the program cannot delete": {false, "garbage@delete", map[string]checker.Verdict{"register": valid, "lock": valid, "cache": unknown}},
	} {
		t.Run(name, func(t *testing.T) {
			run, err := (&node{forever: c.forever}).sharedLab(t).Run(t.Context(), sharedTest("all", c.bug))
			if err != nil {
				t.Fatal(err)
			}
			got := map[string]checker.Verdict{}
			for name, member := range members(t, run) {
				got[name] = member.Verdict
			}
			if !maps.Equal(got, c.want) {
				t.Errorf("%v, want %v: %s", got, c.want, run.Why())
			}
		})
	}
}

func TestWorkloadsThatCouldCollideRunAlone(t *testing.T) {
	t.Parallel()
	lastDigits := func(_, key string) string { return key[max(0, len(key)-7):] }
	keylessCache := func(f, key string) string {
		if f == "get" || f == "set" {
			return "the only key"
		}
		return key
	}
	for want, c := range map[string]struct {
		names string
		place func(f, key string) string
	}{
		"cache cannot share a cluster, because the program reads the data of another workload": {"register,cache", lastDigits},
		"cache cannot share a cluster, because the program reads at one key":                   {"register,cache", keylessCache},
		"election cannot share a cluster, because faultline has no probe":                      {"register,election", nil},
		"the workload counter needs a client with the operations":                              {"register,counter", nil},
	} {
		lab := (&node{place: c.place}).sharedLab(t)
		_, err := lab.Run(t.Context(), sharedTest(c.names, ""))
		if !errors.Is(err, faultline.ErrInput) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}

	lab, said := (&node{place: keylessCache}).sharedLab(t), ""
	lab.Log = func(text string) { said += text + "\n" }
	test := sharedTest("all", "")
	test.Time = 100 * time.Millisecond
	run, err := lab.Run(t.Context(), test)
	if err != nil || run.Test.Workload != "register,lock" || !strings.Contains(said, "cache needs a cluster of its own, because") {
		t.Errorf("--workload all has run %s (%v), and said:\n%s", run.Test.Workload, err, said)
	}
}

func TestAnInterruptionEndsTheProgramsOfAllWorkloads(t *testing.T) {
	t.Parallel()
	lab, test := (&node{}).sharedLab(t), sharedTest("register,cache", "")
	test.Time = time.Hour
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	lab.Progress = func(s live.Snapshot) {
		if s.OK > 0 {
			interrupt()
		}
	}
	run, err := lab.Run(ctx, test) // the node's cleanup waits until all programs have closed their connections
	if err != nil {
		t.Fatal(err)
	}
	for name, member := range members(t, run) {
		_, missing := os.Stat(filepath.Join(member.Folder, "clients.log"))
		if member.Verdict != checker.Unknown || missing != nil {
			t.Errorf("%s: %v (%s), %v", name, member.Verdict, member.Why(), missing)
		}
	}
}

func TestAllWorkloadsOfASystemFileAtThePromisedLevel(t *testing.T) {
	t.Parallel()
	file := toyFile(t, "", toyRegisters+toyQueues+"promise: {queue: at-least-once}\n")
	given := faultline.Test{System: file, Workload: "all", Nemesis: "none", Options: map[string]string{"level": "promised"}}.WithSeed(0)
	test, err := toyLab(t).Resolve(given)
	if err != nil || test.Workload != "register,queue" || test.Options["queue:level"] != "promised" {
		t.Errorf("%s with %v, %v", test.Workload, test.Options, err)
	}
}

func TestSeveralWorkloadsHaveFewPrograms(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "store.yaml")
	text := "name: store\nnodes: {command: [sh], ports: {http: 8080}}\nclient: {command: [sh]}\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	lab := toyLab(t)
	for _, c := range []struct {
		names, given string
		nodes        int
		want         string
	}{
		{"register", "", 3, "10"},
		{"register,set,queue", "", 3, "6"},
		{"register,set,queue", "", 7, "8"},
		{"register,set,queue", "12", 3, "12"},
	} {
		test, err := lab.Resolve(faultline.Test{System: file, Workload: c.names, Nodes: c.nodes, Concurrency: c.given, Nemesis: "none"}.WithSeed(0))
		if err != nil || test.Concurrency != c.want {
			t.Errorf("%+v: %s clients, %v", c, test.Concurrency, err)
		}
	}
}
