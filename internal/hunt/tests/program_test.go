package tests_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/hunt/requests"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

// A planted is a program of testdata/programs.py, and what a hunt must say about it.
type planted struct {
	program string
	// mistake is the start of the guarantee that it breaks, and request that of the guilty request. A lock
	// without a request must get none.
	mistake, request string
	// answers has the answers of a correct program that do not depend on the machine's speed, by row.
	answers map[int]requests.Answer
}

const inLease, freeAgain, staleForEver = "exclusive within its lease", "free again", "never stale"

const noFaults, learns, keeps = "exclusive without faults", "a renewing holder learns", "a renewing holder keeps"

// inRestart is the row of a lock that a power cut violates.
const inRestart = 5

var (
	leased  = map[int]requests.Answer{0: requests.Yes, 1: requests.Yes, 2: requests.Yes, 4: requests.Limit}
	renewed = map[int]requests.Answer{
		0: requests.Yes, 2: requests.Yes, 4: requests.Limit, 7: requests.Yes, 8: requests.Yes,
	}

	pairs = []planted{
		{"Lock check-then-delete", inLease, "DEL", nil},
		{"Lock late-expiry", freeAgain, "SETNX", nil},
		{"Lock", "", "", map[int]requests.Answer{
			0: requests.Yes, 1: requests.Limit, 2: requests.Yes, 4: requests.Limit, inRestart: requests.Limit,
		}},
		{"Cache invalidates-first", staleForEver, "SET store:k", nil},
		{"Cache", "", "", map[int]requests.Answer{0: requests.Yes, 2: requests.Limit}},
	}
	// Each of these takes about ten seconds or less, so CI runs all of them.
	quickPrograms = []planted{
		{"Lock check-then-set", inLease, "SET", nil},
		{"Lock blind-cleanup", inLease, "DEL", nil},
		{"Lock constant-owner", inLease, "EVAL", nil},
		{"Fenced expiring-counter", "data safe", "", nil},
		{"Semaphore count-then-add", "exclusive", "EVAL", nil},
		{"ReadWrite frees-all-readers", "exclusive", "DEL", nil},
		{"Waiting grants-at-timeout", noFaults, "", nil},
		{"Patient gives-up", keeps, "", nil},
		{"Reentrant inner-release-frees", noFaults, "EVAL", nil},
	}
	// Only `make nightly` runs these.
	slowPrograms = []planted{
		{"Blocking check-then-delete", inLease, "DEL", nil},
		{"Blocking late-expiry", freeAgain, "SETNX", nil},
		{"Stamped blind-takeover", inLease, "DEL", nil},
		{"Renewing silent-error", learns, "", nil},
		{"Renewing renews-after-error", freeAgain, "SET", nil},
		{"Renewing growing-lease", freeAgain, "SET", nil},
		{"Semaphore no-lease", freeAgain, "EVAL", nil},
		{"Cache late-fill", staleForEver, "SET k", nil},
		{"Renewing no-renewal-after-error", learns, "", nil},
		{"Patient counts-from-call", keeps, "", nil},
		{"Patient impatient", "acquire works", "", nil},
		{"Patient tired", noFaults, "", nil},
		{"Blocking tired", noFaults, "", nil},
		{"Patient retakes", learns, "EVAL", nil},
		{"Notified misses-release", freeAgain, "", nil},
		{"Queued watches-only-one", inLease, "", nil},
		{"Retrying fails-open", learns, "", nil},
		{"Retrying", "", "", renewed},
		{"Notified", "", "", leased},
		{"Queued", "", "", map[int]requests.Answer{2: requests.Yes, 4: requests.Limit}},
		{"Patient", "", "", renewed},
		{"Reentrant", "", "", renewed},
		{"CachedScripts", "", "", renewed},
		{"Bounded", staleForEver, "", nil},
		{"Waiting", "", "", leased},
		{"RarelyRenewing", "", "", map[int]requests.Answer{3: requests.Limit}},
		{"Persistent", "", "", map[int]requests.Answer{1: requests.Yes, 3: requests.Limit}},
		{"Blocking", "", "", leased},
		{"Stamped", "", "", leased},
		{"Semaphore", "", "", map[int]requests.Answer{1: requests.Yes, 2: requests.Yes}},
		{"ReadWrite", "", "", leased},
		{"Fenced", "", "", map[int]requests.Answer{1: requests.Yes, 4: requests.Yes}},
		{"Renewing", "", "", map[int]requests.Answer{2: requests.Yes, 4: requests.Limit}},
	}
)

// needPrograms prepares the environment of testdata/programs.py.
func needPrograms(t *testing.T) {
	t.Helper()
	dockertest.Need(t)
	helpers, _ := filepath.Abs("../../../examples/client")
	t.Setenv("PYTHONPATH", helpers)
	python, err := exec.Command("python3", "-c", "import sys; print(sys.executable, end='')").Output()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(string(python))+":"+os.Getenv("PATH")) // a version manager would slow each start
}

func testOf(program string) faultline.Test {
	return faultline.Test{
		System: "redis", Client: "python3 -BS testdata/programs.py " + program, Options: map[string]string{"mode": "single"},
	}.WithSeed(0)
}

func TestIntegrationProgramsAndTheirTwins(t *testing.T) {
	needPrograms(t)
	chosen := slices.Concat(pairs, slowPrograms)
	if scope.EachCommit() {
		chosen = pairs
	}
	for _, c := range slices.Concat(quickPrograms, chosen) {
		t.Run(c.program, c.hunt)
	}
}

func (c planted) hunt(t *testing.T) {
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	test, losesData := testOf(c.program), c.answers[inRestart] == requests.Limit
	if c.mistake == "" && !losesData {
		test.Options["fsync"] = "always"
	}
	s, err := lab.Hunt(t.Context(), test, faultline.Hunting{Findings: 1, Replays: 2, Shrink: -1})
	if err != nil || s.WriteText(t.Output()) != nil || s.Program == nil {
		t.Fatal(err)
	}
	rows := s.Program.Guarantees
	found := slices.IndexFunc(rows, func(g requests.Guarantee) bool { return g.Answer == requests.Mistake && g.Proof != nil })
	for row, want := range c.answers {
		if rows[row].Answer != want {
			t.Errorf("%s: got %q, want %q", rows[row].Name, rows[row].Answer, want)
		}
	}
	if (found >= 0) != (c.mistake != "") {
		t.Fatalf("want the mistake %q", c.mistake)
	}
	if found < 0 { // the program keeps its promise, unless that is full exclusion with a lease, or the servers lose the lock
		want := checker.Valid
		if s.Program.Promise == "exclusion" || losesData {
			want = checker.Invalid
		}
		if s.Verdict != want || len(s.Findings) > 0 || len(s.Conclusion.Missing) > 0 {
			t.Errorf("got %+v, want %v", s.Conclusion, want)
		}
		if len(s.Runs) == 0 {
			t.Error("the hunt has no random run")
		}
		return
	}
	g := rows[found]
	if !strings.HasPrefix(g.Name, c.mistake) || !strings.HasPrefix(g.Proof.Request, c.request) || s.Verdict != checker.Invalid {
		t.Errorf("got %q at %q, want %q at %q", g.Name, g.Proof.Request, c.mistake, c.request)
	}
	if s.Findings[0].Workload == "lock" && c.request == "" && g.Proof.Request != "" {
		t.Errorf("%q is blamed, although it is correct", g.Proof.Request)
	}
	merged, err := hunt.Merge(s.Folder)
	if err != nil || len(merged.Findings) != len(s.Findings) || merged.Program.Guarantees[found].Proof.Folder != g.Proof.Folder {
		t.Errorf("the journal gives %+v, %v", merged, err)
	}
}

func TestIntegrationOneStuckLockDoesNotHideAnother(t *testing.T) {
	if scope.EachCommit() {
		t.Skip("make nightly runs this test")
	}
	needPrograms(t)
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	test := testOf("Renewing renews-after-error late-expiry")
	s, err := lab.Hunt(t.Context(), test, faultline.Hunting{Stage: "requests", Replays: -1})
	if err != nil || s.WriteText(t.Output()) != nil {
		t.Fatal(err)
	}
	var stuckIn []string
	for _, f := range s.Findings {
		if f.Anomaly == locks.StuckLock {
			stuckIn = append(stuckIn, f.Signature.Operation)
		}
	}
	if slices.Sort(stuckIn); !slices.Equal(stuckIn, []string{locks.Acquire, locks.Release}) {
		t.Errorf("the lock is stuck after faults in %q", stuckIn)
	}
}

// TestIntegrationRequestsOfRecipes strikes built-in clients, in a scenario and among random operations.
func TestIntegrationRequestsOfRecipes(t *testing.T) {
	dockertest.Need(t)
	for plan, want := range map[string]string{
		`{scenario: free, steps: [{fault: "request:pause-client", when: {holder: true}, until: {rival: holds}, for: 9s}]}`: "double-hold",
		`{scenario: free, steps: [{fault: "request:kill-client", when: {reply: SET}, for: 10ms}]}`:                         "valid",
		`{scenario: free, steps: [{fault: "request:lose", when: {request: NEVER}, for: 1s}]}`:                              "never fired",
		`{time: 6s, steps: [{fault: "request:hold", when: {request: "*", op: release}, until: {rival: holds}, for: 5s}]}`:  "valid",
	} {
		lab := testlab.Lab()
		lab.Folder = t.TempDir()
		options := map[string]string{"mode": "single", "ttl": "2s", "hold": "50ms", "min-ok": "2"}
		run, err := lab.Run(t.Context(), faultline.Test{System: "redis", Workload: "lock", Keys: 2, Rate: 200, Plan: plan, Options: options}.WithSeed(0))
		if err != nil || run.Totals[want].Count == 0 && run.Verdict.String() != want && !strings.Contains(run.Why(), want) {
			t.Errorf("%s: %v, %v", plan, run, err)
		}
	}
}
