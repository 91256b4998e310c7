//go:build !short

package tests_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/internal/run/probes/cacheprobe"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// onRedis returns a test of a program in testdata/caches.py.
func onRedis(t *testing.T, program string) (faultline.Lab, faultline.Test) {
	t.Helper()
	dockertest.Need(t)
	helpers, _ := filepath.Abs("../../../../../examples/client")
	t.Setenv("PYTHONPATH", helpers)
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	client := "python3 -BS testdata/caches.py " + program
	return lab, faultline.Test{System: "redis", Client: client, Options: map[string]string{"mode": "single"}}.WithSeed(0)
}

func TestIntegrationRuns(t *testing.T) {
	for _, c := range []struct {
		program, workload string
		verdict           checker.Verdict
		warns             bool
	}{
		{"Scripted", "cache-aside", checker.Valid, false},
		{"Plain cold", "cache-aside", checker.Unknown, false},
		{"Plain cold", "cache", checker.Unknown, false},
		{"Plain", "cache", checker.Valid, true},
		{"Plain milliseconds", "cache", checker.Invalid, false},
	} {
		t.Run(c.program+" in "+c.workload, func(t *testing.T) {
			lab, test := onRedis(t, c.program)
			test.Workload, test.Nemesis, test.Time = c.workload, "none", 3*time.Second
			test.Online, test.Options["min-ok"] = true, "3"
			run, err := lab.Run(t.Context(), test)
			if err != nil {
				t.Fatal(err)
			}
			isCold := strings.HasPrefix(run.Why(), cacheprobe.NoHits)
			warns := slices.Contains(run.Warnings, judge.IgnoredTTL)
			if run.Verdict != c.verdict || isCold != (c.verdict == checker.Unknown) || warns != c.warns {
				t.Errorf("got %v (%s), with the warnings %q", run.Verdict, run.Why(), run.Warnings)
			}
		})
	}
}

func TestIntegrationHuntWithoutHits(t *testing.T) {
	lab, test := onRedis(t, "Scripted cold")
	s, err := lab.Hunt(t.Context(), test, faultline.Hunting{})
	if err != nil {
		t.Fatal(err)
	}
	isSafe := func(row verdict.RowAnswer) bool { return row.Answer == verdict.Safe }
	if s.Verdict != checker.Unknown || slices.ContainsFunc(s.Conclusion.Rows, isSafe) || len(s.Runs) > 0 {
		t.Errorf("got %+v, and %d runs", s.Conclusion, len(s.Runs))
	}
	if missing := strings.Join(s.Conclusion.Missing, " "); !strings.Contains(missing, "(HGET store KEY)") {
		t.Errorf("the request of the store is not named: %s", missing)
	}
}
