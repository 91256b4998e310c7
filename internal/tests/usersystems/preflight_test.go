package usersystems_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/run/probes/service"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// oneKill and onePartition are schedules that begin when the clients have done some work.
const (
	oneKill      = `{time: 3s, steps: [{fault: "kill:n1", at: 1s, for: 300ms}]}`
	onePartition = `{time: 3s, steps: [{fault: "partition:n2", at: 500ms, for: 1500ms}]}`
)

// toyTest returns a short test. Its operations start in groups, so that enough of them overlap on any machine.
func toyTest(file, plan string, options ...string) faultline.Test {
	t := faultline.Test{System: file, Plan: plan, Rate: 300, Seed: 1, Options: map[string]string{"ops-together": "5"}}
	if plan == "" {
		t.Nemesis, t.Time = "none", 2*time.Second
	}
	for _, o := range options {
		name, value, _ := strings.Cut(o, "=")
		t.Options[name] = value
	}
	return t
}

func alone(t faultline.Test) faultline.Test {
	t.Nodes = 1
	return t
}

func requireVerdict(t *testing.T, test faultline.Test, want checker.Verdict) faultline.Run {
	t.Helper()
	lab := toyLab(t)
	run, err := lab.Run(t.Context(), test)
	if err != nil || run.Verdict != want {
		t.Fatalf("got %v, %v; want %v", run, err, want)
	}
	if kept, _ := filepath.Glob(filepath.Join(lab.Folder, "toy-*")); len(kept) != 1 {
		t.Errorf("only the run itself may leave a folder, but there are %v", kept)
	}
	folder, err := rundir.Open(run.Folder)
	if err != nil {
		t.Fatal(err)
	}
	again, _, err := lab.Check(t.Context(), folder, rundir.CheckBudget{}, "")
	if err != nil || again.Verdict != want {
		t.Errorf("a second check gives %v, %v; want %v", again.Verdict, err, want)
	}
	return run
}

func convergence(run faultline.Run) checker.Verdict { return run.Consistency.Converged }

func TestABrokenSetupIsNoBug(t *testing.T) {
	t.Parallel()
	for habit, want := range map[string]error{
		"separate": clients.ErrApart, "encodes": service.ErrGarbled, "keyless": faultline.ErrInput,
	} {
		t.Run(habit, func(t *testing.T) {
			t.Parallel()
			run, err := toyLab(t).Run(t.Context(), toyTest(toyFile(t, habit, toyRegisters), "", "startup=3s"))
			if !errors.Is(err, want) || run.Verdict != checker.Unknown || len(run.Anomalies) > 0 {
				t.Errorf("got %v, %v; want the error %v", run, err, want)
			}
		})
	}
}

func TestAStoreThatKeepsNothingIsInvalidWithAWarning(t *testing.T) {
	t.Parallel()
	run := requireVerdict(t, alone(toyTest(toyFile(t, "drops", toyRegisters), "", "startup=3s")), checker.Invalid)
	if blame := verdict.Blame(run.Results); !strings.Contains(blame, "only if the client reads what it writes") {
		t.Errorf("the result says: %s", blame)
	}
}

func TestOneRegisterWithoutKeysIsValid(t *testing.T) {
	t.Parallel()
	test := toyTest(toyFile(t, "keyless", toyRegisters), "")
	test.Keys = 1
	requireVerdict(t, test, checker.Valid)
}

func TestNodesThatNeedTheFirstStartInOrder(t *testing.T) {
	t.Parallel()
	run := requireVerdict(t, toyTest(toyFile(t, "late", toyRegisters), ""), checker.Valid)
	if !run.Preflight.InOrder {
		t.Errorf("the preflight is %+v", run.Preflight)
	}
}

func TestAFileCanAskForTheOrder(t *testing.T) {
	t.Parallel()
	file := toyFile(t, "", toyRegisters)
	text, _ := os.ReadFile(file)
	inOrder := strings.Replace(string(text), "  ports:", "  start: in-order\n  ports:", 1)
	if err := os.WriteFile(file, []byte(inOrder), 0o600); err != nil {
		t.Fatal(err)
	}
	if run := requireVerdict(t, toyTest(file, ""), checker.Valid); !run.Preflight.InOrder {
		t.Errorf("the preflight is %+v", run.Preflight)
	}
}

func TestFollowersMayRefuseInTheirOwnWords(t *testing.T) {
	t.Parallel()
	test := toyTest(toyFile(t, "refuses", toyRegisters), "", "min-ok=10")
	delete(test.Options, "ops-together")
	run := requireVerdict(t, test, checker.Valid)
	if !slices.Equal(run.Preflight.Refusing, []string{"n2", "n3"}) || convergence(run) != checker.Unknown {
		t.Errorf("convergence is %v, with the preflight %+v", convergence(run), run.Preflight)
	}
}

func TestAPartitionThatCutsNoDataDoesNotCount(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	run := requireVerdict(t, toyTest(toyFile(t, "bypasses", toyRegisters), onePartition), checker.Unknown)
	if !strings.Contains(run.Why(), "past faultline's proxies") {
		t.Errorf("the reason is %s", run.Why())
	}
}

func TestLinkFaultsDoNotCountIfTheExperimentFails(t *testing.T) {
	t.Parallel()
	lab := toyLab(t)
	lab.Faults = slices.DeleteFunc(lab.Faults, func(f nemesis.Fault) bool { return f.Name == "partition" })
	const oneDelay = `{time: 3s, steps: [{fault: "delay:n2", at: 500ms, for: 1500ms}]}`
	run, err := lab.Run(t.Context(), toyTest(toyFile(t, "", toyRegisters), oneDelay))
	if err != nil || run.Verdict != checker.Unknown || !strings.Contains(run.Why(), "whether partitions cut the data") {
		t.Errorf("got %v, %v, because %s", run, err, run.Why())
	}
}

func TestThePartitionExperimentAppliesToAClientWithoutKeys(t *testing.T) {
	t.Parallel()
	for habits, want := range map[string]checker.Verdict{"keyless": checker.Valid, "keyless bypasses": checker.Unknown} {
		t.Run(habits, func(t *testing.T) {
			t.Parallel()
			test := toyTest(toyFile(t, habits, toyRegisters), onePartition)
			test.Keys = 1
			p := requireVerdict(t, test, want).Preflight
			if (len(p.Gaps()) == 0) != (want == checker.Valid) {
				t.Errorf("the gaps are %v", p.Gaps())
			}
		})
	}
}

func TestTheExperimentAfterARunIsNoPartOfIt(t *testing.T) {
	t.Parallel()
	run := requireVerdict(t, toyTest(toyFile(t, "fences", toyRegisters), "", "level=eventual"), checker.Valid)
	isPartition := func(e rundir.Experiment) bool { return e.Name == rundir.ExperimentPartitions && !e.Gap }
	if !slices.ContainsFunc(run.Preflight.Experiments, isPartition) {
		t.Errorf("the preflight is %+v", run.Preflight)
	}
}

func TestConvergenceNeedsTheNodesOwnCopies(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	const sameDigest, ownDigest = "digest: {command: [echo, same]}\n", "digest: {command: [echo, \"{{.Node}}\"]}\n"
	for name, c := range map[string]struct {
		habits, rest, level string
		verdict, converged  checker.Verdict
	}{
		"forwarded reads":            {"", toyRegisters, "linearizable", checker.Valid, checker.Unknown},
		"reads of own copies":        {"copies", toyRegisters, "eventual", checker.Valid, checker.Valid},
		"a local read of good ones":  {"copies", toyRegisters + toyLocalRead, "eventual", checker.Valid, checker.Valid},
		"a local read of empty ones": {"", toyRegisters + toyLocalRead, "linearizable", checker.Invalid, checker.Invalid},
		"equal digests":              {"", toyRegisters + sameDigest, "linearizable", checker.Valid, checker.Valid},
		"different digests":          {"", toyRegisters + ownDigest, "linearizable", checker.Invalid, checker.Invalid},
		"an evicted node's digest":   {"evicts", toyRegisters + ownDigest, "linearizable", checker.Unknown, checker.Unknown},
		"a digest that fails":        {"", toyRegisters + "digest: {command: [\"false\"]}", "linearizable", checker.Unknown, checker.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run := requireVerdict(t, toyTest(toyFile(t, c.habits, c.rest), onePartition, "level="+c.level), c.verdict)
			if convergence(run) != c.converged {
				t.Errorf("convergence is %v, want %v; the preflight is %+v", convergence(run), c.converged, run.Preflight)
			}
			if c.converged == checker.Invalid && run.Consistency.ByClient["eventual"].Verdict != checker.Invalid {
				t.Errorf("the models are %v", run.Consistency.ByClient)
			}
		})
	}
}

func TestAFindingNamesTheErrorOnWhichItRests(t *testing.T) {
	t.Parallel()
	run := requireVerdict(t, alone(toyTest(toyFile(t, "misleads", toyRegisters), "")), checker.Invalid)
	const line = `errors: {"leadership lost": unknown}`
	if sentence := reports.Sentence(run.Results); !strings.Contains(sentence, line) || strings.Contains(sentence, "This is a bug.") {
		t.Fatalf("the result is: %s", sentence)
	}
	requireVerdict(t, alone(toyTest(toyFile(t, "misleads", toyRegisters+line), "")), checker.Valid)
}

func TestALossIsNotBlamedOnAnUnrelatedError(t *testing.T) {
	t.Parallel()
	file := toyFile(t, "memory refuses", toyRegisters+`errors: {"somebody else": fail}`)
	run := requireVerdict(t, toyTest(file, oneKill), checker.Invalid)
	if run.Doubt != nil {
		t.Errorf("got the doubt %v", run.Doubt)
	}
}

func TestAFaultThatTheStoreNeedNotSurvive(t *testing.T) {
	t.Parallel()
	file := toyFile(t, "memory", toyRegisters+"survives: [partition, pause]")
	if test, err := toyLab(t).Resolve(faultline.Test{System: file}.WithSeed(0)); err != nil || test.Nemesis != "partition" {
		t.Errorf("the default faults are %q, %v", test.Nemesis, err)
	}
	run := requireVerdict(t, alone(toyTest(file, oneKill)), checker.Invalid)
	if slices.ContainsFunc(run.Classes, func(c rundir.ClassCount) bool { return c.Class != anomaly.Documented }) {
		t.Errorf("the classes are %v", run.Classes)
	}
}

func TestAQueueMayDeliverAtLeastOnce(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		habits, promise string
		want            checker.Verdict
	}{
		{"", "at-least-once", checker.Valid},
		{"", "{register: eventual}", checker.Invalid},
		{"memory", "{queue: at-least-once}", checker.Invalid},
		{"memory", "at-least-once:until-crash", checker.Valid},
	} {
		t.Run(c.habits+" "+c.promise, func(t *testing.T) {
			t.Parallel()
			test := alone(toyTest(toyFile(t, c.habits, toyQueues+"promise: "+c.promise), oneKill, "level=promised"))
			test.Workload = "queue"
			run := requireVerdict(t, test, c.want)
			if sentence := reports.Sentence(run.Results); strings.Contains(sentence, "eventual") {
				t.Errorf("the result does not speak of a queue: %s", sentence)
			}
		})
	}
}

func TestANodeThatOnlyReadsHasNotRecovered(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	run := requireVerdict(t, alone(toyTest(toyFile(t, "wedges", toyRegisters), oneKill)), checker.Invalid)
	if run.Anomalies[0].Name != "no-recovery" {
		t.Errorf("got %v", run)
	}
}

func TestHuntsFollowTheFile(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		habits, rest string
		nodes        int
		want         checker.Verdict
		workload     string
		// shown is a part of the result.
		shown string
	}{
		"a weak promise":             {"memory", toyRegisters + "promise: linearizable:until-crash", 1, checker.Valid, "register", ""},
		"no kills":                   {"memory", toyRegisters + "survives: [pause]", 1, checker.Valid, "register", "kill"},
		"only a queue":               {"", toyQueues + "promise: at-least-once", 1, checker.Valid, "queue", ""},
		"no promise":                 {"memory", toyRegisters, 1, checker.Invalid, "register", ""},
		"a loss in the preflight":    {"buffers", toyRegisters, 1, checker.Invalid, "register", "In the preflight"},
		"nodes that form no cluster": {"separate", toyRegisters, 0, checker.Unknown, "register", "do not form one cluster"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test := faultline.Test{System: toyFile(t, c.habits, c.rest), Nodes: c.nodes, Seed: 1, Options: map[string]string{"startup": "5s"}}
			limits := faultline.Hunting{For: 10 * time.Second, Parallel: 1, Findings: 1, Replays: -1, Shrink: -1}
			h, err := toyLab(t).Hunt(t.Context(), test, limits)
			if err != nil || h.Verdict != c.want {
				t.Fatalf("got %+v, %v; want %v", h.Conclusion, err, c.want)
			}
			if !slices.Equal(h.Preflight.Workloads, []string{c.workload}) || len(h.Coverage) != 1 {
				t.Errorf("the preflight has %v, and the hunt %+v", h.Preflight.Workloads, h.Coverage)
			}
			page, err := os.ReadFile(filepath.Join(h.Folder, "index.html"))
			if err != nil || !strings.Contains(string(page), c.shown) || !strings.Contains(string(page), "Preflight") {
				t.Errorf("the page lacks the preflight or %q: %v", c.shown, err)
			}
		})
	}
}

func TestPreflightOfAHealthyStore(t *testing.T) {
	t.Parallel()
	lab := toyLab(t)
	file := toyFile(t, "copies", toyRegisters+toyQueues+"promise: eventual\nfailover: never")
	p, err := lab.Preflight(t.Context(), faultline.Test{System: file}.WithSeed(0))
	if err != nil || len(p.Anomalies) > 0 || p.Bypassed != "" || p.Restart == 0 || p.InOrder {
		t.Fatalf("got %+v, %v", p, err)
	}
	if !slices.Equal(p.Workloads, []string{"register", "queue"}) {
		t.Errorf("the workloads are %v", p.Workloads)
	}
	if _, err := os.Stat(lab.Folder); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the preflight has left %s: %v", lab.Folder, err)
	}
}
