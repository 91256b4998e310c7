package tests_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/serial"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/hunt/schedules"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

// An application is a program of testdata/operations, and what a hunt must say about it.
type application struct {
	system, program string
	verdict         checker.Verdict
	// anomaly is that of one of its bugs, and damage the start of the request that does the damage.
	anomaly, damage string
	// others has the anomalies of its other bugs. Code that can be interrupted halfway can often be seen halfway too.
	others []string
}

func correct(system, program string) application {
	return application{system: system, program: program, verdict: checker.Valid}
}

func buggy(system, program, anomaly, damage string, others ...string) application {
	return application{system, program, checker.Invalid, anomaly, damage, others}
}

var (
	applications = []application{
		correct("postgres", "on_postgres.py Shop"),
		correct("redis", "on_redis.py Claims"),
		buggy("redis", "on_redis.py Sessions revived", serial.RaceCondition, "SET k user"),
		buggy("postgres", "everyday.py Signups extended-protocol", serial.RaceCondition, "INSERT"),
	}
	// Only `make nightly` runs the following lists.
	moreCorrect = []application{
		correct("redis", "on_redis.py Cart"),
		correct("redis", "on_redis.py Sessions"),
		correct("redis", "on_redis.py Limiter"),
		correct("redis", "on_redis.py Jobs"),
		correct("redis", "on_redis.py StreamClaims"),
		correct("redis", "on_redis.py Wallet"),
		correct("redis", "on_redis.py Payments"),
		correct("redis", "on_redis.py Remembering"),
		correct("postgres", "on_postgres.py Accounts"),
		correct("redis+postgres", "two_stores.py Operations"),
		correct("redis+postgres", "two_stores.py CacheAside"),
		correct("redis+postgres", "django_shop.py"),
		correct("postgres", "everyday.py LastSeat"),
		correct("postgres", "everyday.py Signups"),
		correct("postgres", "everyday.py Settings"),
		correct("postgres", "everyday.py Renewals"),
		correct("postgres", "everyday.py OwnClock"),
		correct("postgres", "everyday.py Deposits"),
		correct("postgres", "everyday.py Outbox"),
		correct("postgres", "job_queue.py"),
		correct("etcd", "on_coordinators.py Etcd"),
		correct("zookeeper", "on_coordinators.py ZooKeeper"),
		{system: "postgres", program: "on_postgres.py Invoices", verdict: checker.Unknown}, // large ids are a suspected bug
		{system: "redis", program: "on_redis.py Lottery", verdict: checker.Unknown},
	}
	moreBuggy = []application{
		buggy("redis", "on_redis.py Limiter get-set", serial.RaceCondition, "SET k"),
		buggy("redis", "on_redis.py Limiter check-then-count", serial.RaceCondition, "EVAL"),
		buggy("redis", "on_redis.py Limiter create-then-count", serial.MissingExpiry, "INCR"),
		buggy("redis", "on_redis.py Limiter late-expiry", serial.MissingExpiry, ""),
		buggy("redis", "on_redis.py Limiter driver-retries", serial.RepeatedRequest, "EVAL"),
		buggy("redis", "on_redis.py Jobs pop-then-work", serial.PartialOperation, "",
			serial.PartialOperation, serial.RaceCondition, serial.RaceCondition),
		buggy("redis", "on_redis.py Claims drops", serial.PartialOperation, ""),
		buggy("redis", "on_redis.py Cart unwatched", serial.RaceCondition, "EXEC"),
		buggy("redis", "on_redis.py Wallet wrong-invariant", serial.BrokenInvariant, ""),
		buggy("redis", "on_redis.py Payments mark-first", serial.PartialOperation, "", serial.RaceCondition),
		buggy("postgres", "on_postgres.py Accounts overdraft", serial.RaceCondition, "UPDATE"),
		buggy("postgres", "on_postgres.py Shop no-lock", serial.RaceCondition, "UPDATE"),
		buggy("postgres", "on_postgres.py Shop no-transaction", serial.PartialOperation, "", serial.RaceCondition),
		buggy("postgres", "on_postgres.py Shop no-retry", serial.UnexpectedError, ""),
		buggy("postgres", "on_postgres.py Slots no-lock", serial.RaceCondition, "UPDATE"),
		buggy("redis+postgres", "two_stores.py Operations swallows", serial.WrongOutcome, ""),
		buggy("redis+postgres", "django_shop.py no-lock", serial.RaceCondition, "UPDATE"),
		buggy("postgres", "everyday.py Signups simple-protocol", serial.RaceCondition, "INSERT"),
		buggy("postgres", "everyday.py Settings second-row", serial.RaceCondition, "INSERT"),
		buggy("postgres", "everyday.py Renewals checks-once", serial.RaceCondition, "UPDATE"),
		buggy("postgres", "everyday.py OwnClock checks-once", serial.RaceCondition, "UPDATE"),
		buggy("postgres", "everyday.py LastSeat locks-customer", serial.RaceCondition, "COMMIT"),
		buggy("postgres", "everyday.py Deposits gives-up-silently", serial.RaceCondition, ""),
		buggy("postgres", "job_queue.py no-recovery", serial.PartialOperation, ""),
		buggy("etcd", "on_coordinators.py Etcd blind", serial.RaceCondition, "Put"),
		buggy("zookeeper", "on_coordinators.py ZooKeeper blind", serial.RaceCondition, "setData"),
	}
)

func TestIntegrationOperations(t *testing.T) {
	dockertest.Need(t)
	python := testlab.Python(t, "testdata/operations/requirements.txt")
	helpers, _ := filepath.Abs("../../../examples/client")
	t.Setenv("PYTHONPATH", helpers)
	more := slices.Concat(moreCorrect, moreBuggy)
	if scope.EachCommit() {
		more = nil
	}
	for _, a := range slices.Concat(applications, more) {
		t.Run(a.program, func(t *testing.T) { a.hunt(t, python) })
	}
}

func TestIntegrationFurtherStoresTryTheSameSchedules(t *testing.T) {
	dockertest.Need(t)
	python := testlab.Python(t, "testdata/operations/requirements.txt")
	helpers, _ := filepath.Abs("../../../examples/client")
	t.Setenv("PYTHONPATH", helpers)
	test := faultline.Test{System: "redis", Client: python + " -B testdata/operations/on_redis.py Sessions"}.WithSeed(0)
	bounds := func(parallel int) []schedules.Bound {
		lab := testlab.Lab()
		lab.Folder = t.TempDir()
		s, err := lab.Hunt(t.Context(), test, faultline.Hunting{Parallel: parallel, Only: "login,visit,visit"})
		if err != nil || s.Verdict != checker.Valid || s.Operations.Parallel != parallel {
			t.Fatalf("%s, %+v: %v", s.Headline(), s.Operations, err)
		}
		return s.Operations.Bounds
	}
	if one, two := bounds(1), bounds(2); !slices.Equal(one, two) {
		t.Errorf("one store has tried %+v, and two %+v", one, two)
	}
}

func (a application) hunt(t *testing.T, python string) {
	t.Helper()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	test := faultline.Test{System: a.system, Client: python + " -B testdata/operations/" + a.program}.WithSeed(0)
	s, err := lab.Hunt(t.Context(), test, faultline.Hunting{Replays: 2, Stage: hunt.StageRequests})
	if err != nil || s.WriteText(t.Output()) != nil {
		t.Fatal(err)
	}
	if s.Verdict != a.verdict || (len(s.Findings) > 0) != (a.anomaly != "") {
		t.Fatalf("got %v with %d findings, want %v", s.Verdict, len(s.Findings), a.verdict)
	}
	if a.anomaly == "" {
		return
	}
	a.requireNoOtherBug(t, s.Findings)
	i := slices.IndexFunc(s.Findings, func(f findings.Finding) bool {
		_, damage, _ := strings.Cut(f.Scenario.Damage, ": ")
		return f.Anomaly == a.anomaly && strings.HasPrefix(damage, a.damage) && (damage == "") == (a.damage == "")
	})
	if i < 0 {
		t.Fatalf("no finding is %s by %q", a.anomaly, a.damage)
	}
	f := s.Findings[i]
	if f.Replays.Shown != 2 {
		t.Errorf("its replays gave %+v", f.Replays)
	}
	merged, err := hunt.Merge(s.Folder)
	if err != nil || merged.Verdict != s.Verdict || merged.Operations.Runs != s.Operations.Runs {
		t.Errorf("the journal gives %+v, %v", merged, err)
	}
	stored, err := faultline.Open(f.Best())
	if err != nil {
		t.Fatal(err)
	}
	again, err := lab.Replay(t.Context(), stored)
	if err != nil || again.Totals[a.anomaly].Count == 0 {
		t.Errorf("the stored run gives %v, %v", again, err)
	}
}

func (a application) requireNoOtherBug(t *testing.T, findings []findings.Finding) {
	t.Helper()
	var got []string
	for _, f := range findings {
		got = append(got, f.Anomaly)
	}
	want := append([]string{a.anomaly}, a.others...)
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("got the findings %q, want %q", got, want)
	}
}
