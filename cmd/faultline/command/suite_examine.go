package command

import (
	"context"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/harness"
	"github.com/faultline-dev/faultline/internal/suites"
)

const againstDoc = "version of the system on which the experiments repeat the failed run " +
	"(default: the release that --binary or --image replaces)"

// validateControl fails if a suite cannot run on the version of its control. That must show before the first case,
// and not after the failure.
func validateControl(env *Env, s suites.Suite, version string) error {
	control, err := s.With(suites.Release{Version: version})
	if err == nil && len(control.Cases) > 0 {
		err = checkVersion(env, control.Cases[0].Test)
	}
	if err != nil {
		return fmt.Errorf("--against %s: %w", version, err)
	}
	return nil
}

// checkVersion fails if a test cannot run, or if its version is none from which faultline could build an image.
func checkVersion(env *Env, t faultline.Test) error {
	if _, err := env.Resolve(t.WithSeed(t.Seed)); err != nil {
		return err
	}
	i := slices.IndexFunc(env.Systems, func(s clients.System) bool { return s.Name == t.System })
	if i < 0 || len(env.Systems[i].Startup.Images) != 1 {
		return nil
	}
	var err error
	switch image := env.Systems[i].Startup.Images[0]; {
	case image.Module != nil:
		_, err = image.Module(t.Version)
	case image.Maven != nil:
		_, err = image.Maven(t.Version)
	case image.Release != nil:
		_, err = image.Release(t.Version)
	}
	return err
}

// examineFailures performs the experiments of --shrink.
func examineFailures(ctx context.Context, env *Env, f *suiteFlags, j *suites.Journal, m suites.Summary) (suites.Summary, error) {
	lab, end := env.lab(view{runs: f.runs, quiet: f.quiet || f.json}, harness.Note{})
	defer end()
	lab.Shrinking = f.examining
	return j.Examine(ctx, lab, m)
}
