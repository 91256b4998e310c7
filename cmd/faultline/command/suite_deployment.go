package command

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/harness"
	"github.com/faultline-dev/faultline/internal/base/scratch"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/internal/suites/deployment"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// deploymentFlags make a suite test an operator's deployment.
type deploymentFlags struct {
	config, compose string
	nodes           int
	tolerance       suites.Tolerance
}

// adviceTime is the default of --shrink for a deployment. It is enough for about five situations.
const adviceTime = 10 * time.Minute

// maxLossMax limits --max-loss. Each situation must write for longer than that, in a round of at most five minutes.
const maxLossMax = 4 * time.Minute

func (d *deploymentFlags) add(flags *pflag.FlagSet) {
	addConfigFlag(flags, &d.config)
	flags.StringVar(&d.compose, "compose", "", "test the servers in this Compose file")
	flags.StringVar(&d.tolerance.Known, "known", "", "file of the risks that you accept in your deployment; copy them from known-risks.yaml")
	flags.DurationVar(&d.tolerance.MaxOutage, "max-outage", deployment.UsualOutage, "longest time in which your deployment may take no write")
	flags.DurationVar(&d.tolerance.MaxLoss, "max-loss", 0,
		"accept the loss of this many seconds of writes, for example 2s, if your settings are its cause (default: none)")
	flags.StringSliceVar(&d.tolerance.Accept, "accept", nil, "kinds of differences from your deployment that you accept, as its warnings name them")
	flags.IntVar(&d.nodes, "nodes", 0, "number of nodes for --config (default: as many as the files suggest)")
}

func (d *deploymentFlags) given() bool { return d.config != "" || d.compose != "" }

// checkDeployment returns an error for flags that do not fit each other.
func (f *suiteFlags) checkDeployment(names []string, isGiven func(flag string) bool) error {
	d := f.deployment
	switch {
	case f.strict && !f.dry:
		return exit.Usagef("--strict needs --dry-run")
	case !d.given() && slices.ContainsFunc([]string{"known", "accept", "max-outage", "max-loss", "nodes"}, isGiven):
		return exit.Usagef("--known, --accept, --max-outage, --max-loss and --nodes describe your deployment; add --config FILE or --compose FILE")
	case !d.given():
		return nil
	case d.tolerance.MaxOutage <= 0:
		return exit.Usagef("--max-outage %v: expected a duration above 0, such as 30s", d.tolerance.MaxOutage)
	case d.tolerance.MaxLoss < 0 || d.tolerance.MaxLoss > maxLossMax:
		return exit.Usagef("--max-loss %v: expected a duration such as 2s, of at most %v", d.tolerance.MaxLoss, maxLossMax)
	case d.config != "" && d.compose != "":
		return exit.Usagef("give either --config or --compose")
	case len(names) != 1 || !slices.Contains([]string{"redis", "valkey", "zookeeper", "etcd"}, names[0]):
		return exit.Usagef("name one system before --config or --compose: redis, valkey, zookeeper or etcd")
	case d.compose != "" && (f.release != suites.Release{} || d.nodes != 0):
		return exit.Usagef("the Compose file has the images and the nodes; omit --version, --image, --binary and --nodes")
	case f.examining.Against != "" || f.release.Bug != "":
		return exit.Usagef("--against and --bug do not apply to a deployment; to test another release, use --version")
	}
	return nil
}

// deploymentSuite returns the suite for --config or --compose.
func deploymentSuite(ctx context.Context, env *Env, f *suiteFlags, system string) (s suites.Suite, err error) {
	d := f.deployment
	t := faultline.Test{
		System: system, Config: d.config, Nodes: d.nodes, Version: f.release.Version, Image: f.release.Image, Binary: f.release.Binary,
	}
	if t.Options, err = parseOpts(f.opts); err != nil {
		return s, err
	}
	if d.compose != "" {
		runs := f.runs
		if f.dry { // the system file must not stay
			temporary, err := scratch.New()
			if err != nil {
				return s, err
			}
			defer func() { _ = temporary.Remove() }() // a later run removes what is left
			runs = temporary.Path
		}
		if t.System, err = describeCompose(ctx, d.compose, system, runs); err != nil {
			return s, &exit.Error{Code: exit.Usage, Err: err}
		}
	}
	lab, end := env.lab(view{runs: f.runs, quiet: f.quiet || f.json}, harness.Note{})
	defer end()
	lab.Progress = nil
	if s, err = suites.ForDeployment(ctx, lab, t, d.tolerance, f.dry); err != nil {
		return s, err
	}
	env.warn(s.Warnings...)
	if f.cases != nil {
		s.Cases, err = casesNamed(s, f.cases)
	}
	if err == nil {
		err = s.Validate(env.Lab)
	}
	if err != nil {
		return s, &exit.Error{Code: exit.Usage, Err: err}
	}
	return s.Shard(f.part.Index, f.part.Total), nil
}
