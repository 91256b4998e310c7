package tests_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

func TestNodesThatDoNotStartBesideOthersAreAnUnknownRun(t *testing.T) {
	t.Parallel()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var runs atomic.Int32
	perform := func(ctx context.Context, _ string, _ job.Job, stage func(string)) (runner.Outcome, error) {
		switch runs.Add(1) {
		case 1:
			stage(runner.StageRun)
			<-ctx.Done()
		case 2:
			return runner.Outcome{}, errors.New("n2 has exited")
		}
		stop()
		return runner.Outcome{}, nil
	}
	parts := testlab.Lab()
	lab := search.Lab{Session: runner.Session{Folder: t.TempDir()}, Perform: perform}
	lab.Parts = spec.Parts{Systems: parts.Systems, Workloads: parts.Workloads, Faults: parts.Faults, Environments: parts.Environments}
	s, err := hunt.Run(ctx, lab, spec.Test{System: "etcd", Seed: 1}, hunt.Options{Parallel: 2, Stage: hunt.StageRuns})
	if err != nil || len(s.Runs) != 1 || s.Runs[0].Outcome != checker.Unknown.String() || !strings.Contains(s.Runs[0].Why, "n2 has exited") {
		t.Errorf("got the runs %+v, %v", s.Runs, err)
	}
}
