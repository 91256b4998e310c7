package faultlinetest_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/faultlinetest"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/register"
)

// store is a map whose node "slow" returns old data.
type store struct {
	mu   sync.Mutex
	data map[string]any
	old  map[string]any // an earlier copy
}

type client struct {
	s    *store
	slow bool
}

func (client) Close() error { return nil }

func (c client) Read(_ context.Context, key string) (history.Reply, error) {
	time.Sleep(time.Millisecond)
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	if c.slow {
		return history.Reply{Value: c.s.old[key]}, nil
	}
	return history.Reply{Value: c.s.data[key]}, nil
}

func (c client) Write(_ context.Context, key string, value any) (history.Reply, error) {
	time.Sleep(time.Millisecond)
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	c.s.old[key] = c.s.data[key]
	c.s.data[key] = value
	return history.Reply{}, nil
}

func (c client) CAS(_ context.Context, key string, prev, next any) (history.Reply, error) {
	time.Sleep(time.Millisecond)
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	if now := c.s.data[key]; now != prev {
		return history.Reply{Observed: &history.Seen{Value: now}}, history.Definite(errors.New("no match"))
	}
	c.s.old[key] = c.s.data[key]
	c.s.data[key] = next
	return history.Reply{}, nil
}

func system() clients.System {
	s := &store{data: map[string]any{}, old: map[string]any{}}
	return clients.System{
		Name:    "mine",
		Methods: func() any { return client{} },
		Open: func(_ context.Context, t clients.Target) (clients.Client, error) {
			return client{s, t.Node.Ports["client"] == "slow"}, nil
		},
	}
}

func TestRunPassesACorrectStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // a store in this process can be tested in virtual time
		mine := system()
		for range 2 { // the second time with the data of the first
			run := faultlinetest.Run(t, mine, register.Workload(), "a", "b")
			if run.Verdict != checker.Valid || run.Ops.OK < 500 {
				t.Errorf("got %v after %d operations", run.Verdict, run.Ops.OK)
			}
		}
	})
}

// recorder is a test that may fail.
type recorder struct {
	testing.TB
	errors, logs []string
}

func (r *recorder) Errorf(format string, args ...any) {
	r.errors = append(r.errors, fmt.Sprintf(format, args...))
}

func (r *recorder) Logf(format string, args ...any) {
	r.logs = append(r.logs, fmt.Sprintf(format, args...))
}

// Fatalf ends the goroutine, like that of a test.
func (r *recorder) Fatalf(format string, args ...any) {
	r.Errorf(format, args...)
	runtime.Goexit()
}

func TestAFailureHasTheStoryAndTheCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &recorder{TB: t}
		run := faultlinetest.Run(r, system(), register.Workload(), "a", "slow")
		if run.AnomalyCounts()["stale-read"] == 0 || len(r.errors) != 1 || len(r.logs) != 0 {
			t.Fatalf("got %v with %q and %q, want a stale read in one error", run.Verdict, r.errors, r.logs)
		}
		command := fmt.Sprintf("Repeat: FAULTLINE_SEED=%d go test -count=1 -run '^%s$' %s",
			run.Seed, t.Name(), "github.com/faultline-dev/faultline/faultlinetest")
		for _, want := range []string{"The run violates linearizability", " answers a read of ", command, "\nReport: "} {
			if !strings.Contains(r.errors[0], want) {
				t.Errorf("the failure lacks %q:\n%s", want, r.errors[0])
			}
		}
		if lines := strings.Count(r.errors[0], "\n"); lines > 20 {
			t.Errorf("the failure has %d lines:\n%s", lines, r.errors[0])
		}
	})
}

func TestAPassLogsItsSeedAndTheCommand(t *testing.T) {
	seedOfRun := func() (seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			r := &recorder{TB: t}
			seed = faultlinetest.Run(r, system(), register.Workload(), "a").Seed
			want := regexp.MustCompile(fmt.Sprintf(
				`^PASS mine register: [\d,]+ operations, no faults, seed %[1]d\n(.*\n)*Repeat: FAULTLINE_SEED=%[1]d go test .*$`, seed))
			if len(r.errors) > 0 || len(r.logs) != 1 || !want.MatchString(r.logs[0]) {
				t.Errorf("got the errors %q and the lines %q", r.errors, r.logs)
			}
		})
		return seed
	}
	t.Setenv("FAULTLINE_SEED", "")
	if first, second := seedOfRun(), seedOfRun(); first == second {
		t.Errorf("two runs have the seed %d", first)
	}
	for _, want := range []uint64{17, 0} {
		t.Setenv("FAULTLINE_SEED", fmt.Sprint(want))
		if seed := seedOfRun(); seed != want {
			t.Errorf("FAULTLINE_SEED=%d gives the seed %d", want, seed)
		}
	}
}

func TestErrorsNameFieldsInsteadOfFlags(t *testing.T) {
	for want, test := range map[string]faultline.Test{
		"Test.CheckMemory much":               {CheckMemory: "much"},
		`Test.Options["level"] = "strongest"`: {Options: map[string]string{"level": "strongest"}},
	} {
		r := &recorder{TB: t}
		var ended sync.WaitGroup
		ended.Go(func() { faultlinetest.Cluster{Addrs: []string{"a"}}.Check(r, system(), register.Workload(), test) })
		ended.Wait()
		if len(r.errors) != 1 || !strings.Contains(r.errors[0], want) || strings.Contains(r.errors[0], "--") {
			t.Errorf("got %q, want %s and no flag", r.errors, want)
		}
	}
}

func TestExample(t *testing.T) { synctest.Test(t, testStore) }

func TestTheReportOfAPassIsAnArtifact(t *testing.T) {
	artifacts, before := t.TempDir(), flag.Lookup("test.artifacts").Value.String()
	t.Cleanup(func() { _ = flag.Set("test.artifacts", before) })
	if err := flag.Set("test.artifacts", "true"); err != nil {
		t.Fatal(err)
	}
	var log string
	synctest.Test(t, func(t *testing.T) {
		r := &recorder{TB: withArtifacts{t, artifacts}}
		faultlinetest.Run(r, system(), register.Workload(), "a")
		log = strings.Join(r.logs, "\n")
	})
	_, page, _ := strings.Cut(log, "\nReport: ")
	if _, err := os.Stat(page); err != nil || !strings.HasPrefix(page, artifacts) {
		t.Errorf("after the test, no report is in %s: %v\n%s", artifacts, err, log)
	}
}

type withArtifacts struct {
	testing.TB
	folder string
}

func (w withArtifacts) ArtifactDir() string { return w.folder }
