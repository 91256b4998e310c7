package command

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/harness"
	"github.com/faultline-dev/faultline/internal/base/heap"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/internal/suites/shards"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// seedFlags are the flags of `faultline run` for many seeds.
type seedFlags struct {
	seeds, shard string
	limit        time.Duration
	keepGoing    bool
}

func (f *seedFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.seeds, "seeds", "", "run every seed of a range like 1..1000; simulated runs in parallel, others one after the other")
	flags.BoolVar(&f.keepGoing, "keep-going", false, "with --seeds: continue after a failure")
	flags.DurationVar(&f.limit, "for", 0, "with --seeds: stop starting new runs after this long; allows an open range like 1..")
	flags.StringVar(&f.shard, "shard", "1/1", "with --seeds: run only one part, for example 2/8 for the second of 8; 'auto' reads the index and total from CI variables, 'auto/8' reads only the index")
}

// parse returns the complete range of seeds, and the shard to run.
func (f *seedFlags) parse(env *Env) (all faultline.SeedRange, part shards.Shard, err error) {
	if all, err = faultline.ParseSeedRange(f.seeds); err != nil {
		return all, part, exit.Usagef("--seeds %w", err)
	}
	if part, err = shards.Parse(f.shard, env.Getenv); err != nil {
		return all, part, exit.Usagef("--shard %s: %w", f.shard, err)
	}
	switch {
	case f.limit < 0:
		return all, part, exit.Usagef("--for %v: expected a duration greater than 0, like 8h", f.limit)
	case f.limit > 0:
		all.Until = time.Now().Add(f.limit)
	case all.Endless():
		return all, part, exit.Usagef("--seeds %s has no end; add one, like %s1000, or a time limit, like --for 1h", f.seeds, f.seeds)
	}
	if last := all.Shard(part.Total, part.Total); last.First > last.Last {
		return all, part, exit.Usagef("--seeds %s has fewer seeds than the %d shards", f.seeds, part.Total)
	}
	return all, part, nil
}

// sweep shows the results of `run --seeds`, which runs a test with every seed of a range.
type sweep struct {
	*shards.Sweep

	env       *Env
	v         view
	simulated bool
	limited   bool // the test ends after a certain time
	seeds     faultline.SeedRange
	start     time.Time
	printed   time.Time
	unknown   []shards.Result // the first runs with an unknown verdict
	// These fields are only for runs on real nodes. healthy counts the runs after which all faults
	// were reverted and all nodes were healthy. slow is the longest time from a run's last fault
	// until all nodes responded.
	healthy int
	slow    time.Duration
	keeper  *faultline.Keeper
}

// runSeeds runs the test with each seed of a range. It stops after the first failure, unless
// keepGoing is true.
func runSeeds(ctx context.Context, env *Env, v view, t faultline.Test, f seedFlags) error {
	all, part, err := f.parse(env)
	if err != nil {
		return err
	}
	s := &sweep{env: env, v: v, limited: f.limit > 0, seeds: all.Shard(part.Index, part.Total), start: time.Now(), keeper: &faultline.Keeper{}}
	l, end := env.lab(view{runs: v.runs, quiet: true, others: runtime.GOMAXPROCS(0)}, harness.Note{})
	defer end()
	if !v.silent() {
		l.Log = func(text string) { fmt.Fprintln(env.Stderr, text) }
	}
	if s.simulated = (spec.Parts{Environments: l.Environments}).Simulated(t.On); s.simulated {
		defer heap.ForSimulation()()
	} else if t.Options["reuse"] == "true" {
		l.Keep = s.keeper
	}
	s.Sweep, err = shards.Run(ctx, l, t, shards.Options{Seeds: all, Shard: part, KeepGoing: f.keepGoing, Update: s.show})
	if err != nil {
		return err
	}
	if err := s.keeper.Close(context.WithoutCancel(ctx)); err != nil {
		return exit.Brokenf("%w", err)
	}
	env.code = suites.Conclude("", s.State()).ExitCode
	return s.report()
}

// show prints a line for each run on real nodes. For simulated runs, it prints only anomalies and,
// from time to time, the number of runs.
func (s *sweep) show(sum *shards.Sweep, run faultline.Run, r shards.Result, err error) {
	if r.Verdict == checker.Unknown && r.Problem != "" && len(s.unknown) < 5 {
		s.unknown = append(s.unknown, r)
	}
	if err == nil && run.Unhealthy() == "" {
		s.healthy++
	}
	if s.simulated && err != nil {
		s.env.complain(fmt.Errorf("seed %d: %w", r.Seed, err))
	}
	responded := s.keeper.Responded()
	s.slow = max(s.slow, responded)
	if s.simulated && r.Verdict == checker.Invalid && !run.Explained && !s.v.json {
		fmt.Fprintf(s.env.Stdout, "seed %d: %s\n", r.Seed, strings.Join(r.Anomalies, ", "))
		if run.Folder != "" {
			fmt.Fprintf(s.env.Stdout, "  %s\n  folder: %s\n  replay: %s\n", run.Anomalies[0].Explain, run.Folder, run.Reproduce)
		}
	}
	switch {
	case s.v.silent():
	case !s.simulated:
		text := ""
		if responded > 0 {
			text = fmt.Sprintf(", all nodes responded within %v after the last fault", responded.Round(10*time.Millisecond))
		}
		fmt.Fprintf(s.env.Stderr, "seed %d: %s, %d faults, %d operations%s %s\n", r.Seed, r.Verdict, len(run.Faults), run.Ops.Total, text, r.Problem)
	case time.Since(cmp.Or(s.printed, s.start)) > 5*time.Second || s.env.Terminal && time.Since(cmp.Or(s.printed, s.start)) > time.Second:
		s.printed = time.Now()
		before, after := "", "\n"
		if s.env.Terminal {
			before, after = "\r\x1b[K", ""
		}
		fmt.Fprintf(plain.Raw(s.env.Stderr), "%sseeds %d%s  %.0f/s  operations %d  failures %d%s", before, sum.Seeds, s.total(),
			float64(sum.Seeds)/time.Since(s.start).Seconds(), sum.Operations, sum.Failures(), after)
	}
}

// total returns the number of seeds, such as " of 1000", or the remaining time if only the time is
// limited.
func (s *sweep) total() string {
	if s.seeds.Endless() {
		return fmt.Sprintf(", %v left", time.Until(s.seeds.Until).Round(time.Second))
	}
	return fmt.Sprintf(" of %d", (s.seeds.Last-s.seeds.First)/s.seeds.Step+1)
}

// report prints the results.
func (s *sweep) report() error {
	if s.env.Terminal && !s.printed.IsZero() {
		fmt.Fprintln(s.env.Stderr)
	}
	if s.v.json {
		return json.NewEncoder(s.env.Stdout).Encode(s.Sweep)
	}
	const limitLines = 8 // the counts must stay on the screen
	err := s.env.print(s.Statements().Within(limitLines, s.env.screen(), "--json has all."))
	if s.simulated {
		s.printSimulated()
	} else {
		s.printReal()
	}
	if s.limited {
		fmt.Fprintf(s.env.Stdout, "last seed: %d\n", s.Last)
	}
	return err
}

func (s *sweep) printSimulated() {
	took := s.Duration.Seconds()
	for _, r := range s.unknown {
		fmt.Fprintf(s.env.Stdout, "seed %d: unknown: %s\n", r.Seed, r.Problem)
	}
	s.printMissing()
	fmt.Fprintf(s.env.Stdout, "\n%10s %14s %12s %10s %10s %10s %12s\n", "seeds", "simulated", "operations", "failures", "unknown", "seeds/s", "speed-up")
	fmt.Fprintf(s.env.Stdout, "%10d %14s %12d %10d %10d %10.1f %12.0f\n", s.Seeds, s.Simulated.Round(time.Second), s.Operations,
		s.Failures(), s.Undecided, float64(s.Seeds)/took, s.Simulated.Seconds()/took)
	for _, name := range slices.Sorted(maps.Keys(s.Explained)) {
		fmt.Fprintf(s.env.Stdout, "%s in %d runs, each explained by a fault that the system is not designed to tolerate\n", name, s.Explained[name])
	}
}

func (s *sweep) printMissing() {
	for _, m := range s.Missing() {
		fmt.Fprintf(s.env.Stdout, "no verdict: %s\n", m)
	}
}

func (s *sweep) printReal() {
	invalid := 0
	for _, g := range s.Groups {
		if len(g.Anomalies) > 0 {
			invalid += g.Count
		}
	}
	for _, r := range s.Failed {
		fmt.Fprintf(s.env.Stdout, "seed %d: %s %s\n  folder: %s\n", r.Seed, strings.Join(r.Anomalies, ", "), r.Problem, r.Run)
	}
	if len(s.Failed) == 0 {
		s.printMissing()
	}
	fmt.Fprintf(s.env.Stdout, "%d runs in %v: %d reverted all faults and left every node healthy, %d had anomalies, %d had an unknown verdict",
		s.Seeds, s.Duration.Round(time.Second), s.healthy, invalid, s.Undecided)
	if s.keeper.Clusters > 0 {
		fmt.Fprintf(s.env.Stdout, "; %d clusters were started", s.keeper.Clusters)
	}
	if s.slow > 0 {
		fmt.Fprintf(s.env.Stdout, "; within %v after the last fault was reverted, every node accepted reads and writes again", s.slow.Round(10*time.Millisecond))
	}
	fmt.Fprintln(s.env.Stdout)
}
