package shards

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/suites"
)

// Shrink repeats one simulated run of each group, searches for a smaller run with the same anomaly,
// and sets Group.Shrunk. It returns an error for each run that it cannot repeat.
func (s Summary) Shrink(ctx context.Context, l faultline.Lab) error {
	var all error
	for _, c := range s.Cases {
		if c.State != suites.Unexpected || c.Canary {
			continue
		}
		for i := range c.Shown() {
			g := &c.Groups[i]
			if len(g.Anomalies) == 0 {
				continue
			}
			t := c.Test
			t = t.WithSeed(g.Soonest[0].Seed)
			var err error
			if g.Shrunk, err = shrink(ctx, l, t); err != nil {
				all = errors.Join(all, fmt.Errorf("seed %d: %w", t.Seed, err))
			}
		}
	}
	return all
}

// shrink reruns t, minimizes it, and returns the folder of the smallest failing run. Since t may
// come from an untrusted file, shrink rejects tests that could run commands or read other files.
func shrink(ctx context.Context, l faultline.Lab, t faultline.Test) (string, error) {
	if !(spec.Parts{Environments: l.Environments}).Simulated(t.On) {
		return "", errors.New("only simulated runs can be repeated here; use the printed command, and then `faultline shrink runs/latest`")
	}
	if clients.IsSystemFile(t.System) || t.FaultFile != "" || t.Client != "" || t.Image+t.Binary+t.Config != "" || t.Addresses != "" || t.Target != "" || t.Plan != "" && !strings.HasPrefix(t.Plan, "{") {
		return "", errors.New("the test reads other files; if you trust these files, repeat the test with the printed command")
	}
	run, err := l.Run(ctx, t)
	if err != nil {
		return "", err
	}
	if len(run.Anomalies) == 0 {
		return "", errors.New("the repeated run has no anomaly; use the version of faultline that found the anomaly")
	}
	run, err = l.Shrink(ctx, run)
	return run.Folder, err
}
