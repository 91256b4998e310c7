package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/cluster/usage"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/harness"
	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/internal/suites/deployment"
	"github.com/faultline-dev/faultline/internal/suites/shards"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

type suiteFlags struct {
	shard, junit, markdown, figures, runs, seed     string
	json, quiet, failFast, resume                   bool
	annotations, dry, strict, keep, ignoreKnownBugs bool
	parallel                                        int
	hasParallel                                     bool // the user has given --parallel
	examining                                       faultline.Shrinking

	release    suites.Release
	deployment deploymentFlags
	cases      []string
	opts       []string

	part shards.Shard
	base uint64
}

const suiteHelp = `Suite runs a list of tests. 'faultline suite core' tests a lock, a register and a cache on
ZooKeeper, Redis, etcd and the bundled Raft store, in containers and under partitions.
'faultline list suites' describes the other bundled suites.

Your own suite is a YAML file. Its fields are named like the flags of 'faultline run':
  name: mine
  defaults: {system: etcd, nodes: 3}
  runs:
    - {name: default reads}
    - {name: serializable reads, opts: {reads: serializable}, expect: invalid}

A case must be valid, unless it has 'expect: invalid'. To compare the cases in one table instead,
add the line 'compare: true', and leave out expect and nemesis. Each case then needs at least
three nodes. 'faultline list systems NAME' shows the options for opts, and 'config: FILE' starts
the servers of a case with your own settings.

The bundled suites zookeeper, redis, etcd and raft test what the system promises about
registers, locks, caches, sessions, watches and durability. They end with a table that shows
across which events each promise was tested, such as an election or a power cut. A known
bug fails them if a newer release fixes it. Otherwise they name it with its workaround, and pass.
The suites models, locks and caches compare systems. 'faultline init --ci' sets a suite up for CI.

With --config or --compose, the suite tests your deployment of redis, valkey, zookeeper or etcd
instead. Its table says what is lost if the leader fails, after a power cut, and in other
situations. Experiments then find the setting that prevents a loss. --max-outage and
--max-loss say what you allow in every situation, and --known accepts single risks.

--opt changes an option in each case that has it, unless the case is about that option.
For example, a case about Sentinel ignores --opt mode=single.`

func newSuiteCmd(env *Env) *cobra.Command {
	f := &suiteFlags{}
	c := &cobra.Command{
		Use:   "suite NAME|FILE.yaml…",
		Short: "Run a bundled list of tests such as core, or your own list",
		Long:  suiteHelp,
		Example: `  faultline suite core
  faultline suite mine.yaml --junit junit.xml
  faultline suite zookeeper --version 3.9.3    does this release keep its promises?
  faultline suite redis --config redis.conf    what can your deployment lose?

  faultline suite core --case raft --bug stale-read
  faultline suite etcd --binary bin/etcd --shrink 5m
  faultline suite redis --config redis.conf --config sentinel.conf
  faultline suite etcd --compose compose.yaml --known accepted.yaml
  faultline suite --parallel 2 --junit junit.xml --markdown "$GITHUB_STEP_SUMMARY" suite.yaml
  faultline suite --resume soak`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f.hasParallel = cmd.Flags().Changed("parallel")
			if f.deployment.given() && !cmd.Flags().Changed("shrink") {
				f.examining.Limit = adviceTime
			}
			if err := cmp.Or(f.checkDeployment(args, cmd.Flags().Changed), f.parse(env)); err != nil {
				return err
			}
			return runSuites(cmd.Context(), env, f, args)
		},
	}
	c.Flags().StringVar(&f.shard, "shard", "1/1", "run only one part, for example 2/8 for the second of 8; all parts take about the same time; 'auto' reads the index and total from CI variables, 'auto/8' reads only the index")
	c.Flags().StringArrayVar(&f.cases, "case", nil, "run only the cases whose names contain this text; repeatable")
	c.Flags().StringVar(&f.junit, "junit", "", "write JUnit XML to this file")
	c.Flags().StringVar(&f.markdown, "markdown", "", "write a summary in Markdown to this file; $GITHUB_STEP_SUMMARY is appended to")
	c.Flags().StringVar(&f.figures, "figures", "", "write the results of all cases, with statistics, to this Markdown file")
	c.Flags().StringVar(&f.runs, "runs", "runs", "folder for the results of runs")
	c.Flags().StringVar(&f.seed, "seed", "", "random seed (default: the suite's own, or a new one)")
	c.Flags().StringVar(&f.release.Version, "version", "", "test this version of the suite's system")
	c.Flags().StringVar(&f.release.Image, "image", "", "test this container image of the suite's system")
	c.Flags().StringVar(&f.release.Binary, "binary", "",
		"test your own build: the Linux executable of etcd, Redis or Valkey, or ZooKeeper's jar")
	c.Flags().StringArrayVar(&f.opts, "opt", nil, "your setting for each case that has this option, as key=value; repeatable")
	c.Flags().StringVar(&f.release.Bug, "bug", "", "plant this bug in a bundled store, to see the suite fail")
	c.Flags().BoolVar(&f.ignoreKnownBugs, "ignore-known-bugs", false, "let known bugs pass even if a newer release fixes them")
	c.Flags().BoolVar(&f.json, "json", false, "print the outcome of each case as JSON, and nothing else")
	c.Flags().BoolVar(&f.annotations, "annotations", false, "also print unexpected outcomes as annotations for a CI service")
	c.Flags().BoolVar(&f.quiet, "quiet", false, "print only the result, no progress")
	c.Flags().BoolVar(&f.failFast, "fail-fast", false, "stop after the first case that fails")
	c.Flags().BoolVar(&f.resume, "resume", false, "continue the last interrupted execution of the same suite")
	c.Flags().BoolVar(&f.dry, "dry-run", false, "check the suites and list their runs without running them")
	c.Flags().BoolVar(&f.strict, "strict", false, "with --dry-run, exit with 1 if there is a warning")
	c.Flags().BoolVar(&f.keep, "keep-clusters", false, "reuse containers between consecutive runs that have the same configuration and no faults")
	c.Flags().DurationVar(&f.examining.Limit, "shrink", 0,
		"after a failure, spend at most this time on experiments that show what it needs, for example 5m (default: 10m for your deployment)")
	c.Flags().StringVar(&f.examining.Against, "against", "", againstDoc)
	f.deployment.add(c.Flags())
	c.Flags().IntVar(&f.parallel, "parallel", 1, "number of tests to run at the same time; "+
		"overrides 'parallel' in the suite's file")
	return c
}

func (f *suiteFlags) parse(env *Env) (err error) {
	if f.part, err = shards.Parse(f.shard, env.Getenv); err != nil {
		return exit.Usagef("--shard %s: %w", f.shard, err)
	}
	if f.parallel < 1 || f.parallel > 256 {
		return exit.Usagef("--parallel %d: expected 1 to 256", f.parallel)
	}
	if f.examining.Limit < 0 {
		return exit.Usagef("--shrink %v: expected a duration such as 5m, or 0 for no experiments", f.examining.Limit)
	}
	if f.examining.Against != "" && f.examining.Limit == 0 {
		return exit.Usagef("--against names the control of the experiments; add --shrink 5m")
	}
	if f.keep && f.parallel > 1 {
		return exit.Usagef("--keep-clusters works with one run at a time; omit --parallel %d", f.parallel)
	}
	if f.release.Version != "" && f.release.Image != "" {
		return exit.Usagef("an image has its own version; give either --version or --image")
	}
	if f.release.Binary != "" && f.release.Version+f.release.Image != "" {
		return exit.Usagef("--binary decides what is tested; omit --version and --image")
	}
	if f.base = seeds.Random(); f.seed == "" {
		return nil
	}
	if f.base, err = faultline.ParseSeed(f.seed); err != nil {
		return exit.Usagef("--seed %s: %w", f.seed, err)
	}
	return nil
}

// readSuites reads all suites and checks their tests without running them.
func readSuites(env *Env, f *suiteFlags, paths []string) ([]suites.Suite, error) {
	_, stop := env.watchInput(paths...)
	defer stop()
	var all []suites.Suite
	for _, path := range suites.Expand(paths) {
		s, err := suites.Open(path)
		if err == nil {
			env.warn(suiteWarnings(s)...)
			s, err = withRelease(s, f)
		}
		chosen := s
		if err == nil && f.cases != nil {
			chosen.Cases, err = casesNamed(s, f.cases)
		}
		if err == nil {
			err = chosen.Validate(env.Lab)
		}
		if len(f.opts) == 0 { // an option is wrong only if no case of the whole suite takes it
			s = chosen
		}
		if err == nil && f.examining.Against != "" {
			err = validateControl(env, s, f.examining.Against)
		}
		if err != nil {
			return nil, &exit.Error{Code: exit.Usage, Err: err}
		}
		if f.ignoreKnownBugs {
			s = s.IgnoringKnownBugs()
		}
		all = append(all, s)
	}
	given, err := parseOpts(f.opts)
	if err != nil {
		return nil, err
	}
	if all, err = suites.WithOptions(env.Lab, all, given); err != nil {
		return nil, err
	}
	for i, s := range all {
		if f.cases != nil {
			s.Cases, _ = casesNamed(s, f.cases) // it has succeeded above
		}
		all[i] = s.Shard(f.part.Index, f.part.Total)
	}
	return all, nil
}

// withRelease applies --version, --image, --binary and --bug. They need cases of one system, which --case can select.
func withRelease(s suites.Suite, f *suiteFlags) (suites.Suite, error) {
	whole, err := s.With(f.release)
	if err == nil || f.cases == nil {
		return whole, err
	}
	if s.Cases, err = casesNamed(s, f.cases); err != nil {
		return s, err
	}
	return s.With(f.release)
}

// casesNamed returns the cases whose names contain one of the texts. Each text must select some.
func casesNamed(s suites.Suite, texts []string) ([]suites.Case, error) {
	for _, text := range texts {
		if !slices.ContainsFunc(s.Cases, func(c suites.Case) bool { return strings.Contains(c.Name, text) }) {
			if why := s.WhyUntested(text); why != "" {
				return nil, fmt.Errorf("%s: %s; omit that --case", s.File, why)
			}
			return nil, fmt.Errorf("%s: no case has %q in its name; --dry-run without --case lists them", s.File, text)
		}
	}
	return slices.DeleteFunc(slices.Clone(s.Cases), func(c suites.Case) bool {
		return !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(c.Name, text) })
	}), nil
}

// suiteWarnings returns the likely mistakes in a suite and in its system files.
func suiteWarnings(s suites.Suite) []string {
	all := slices.Clone(s.Warnings)
	systems, sizes := map[string]bool{}, map[string]bool{}
	for _, c := range s.Cases {
		if t := c.Test; !systems[t.System] {
			systems[t.System], all = true, append(all, systemWarnings(t.System, true)...)
		}
		if t := c.Test; !sizes[t.CheckMemory] {
			sizes[t.CheckMemory], all = true, append(all, sizeWarnings(c.Pos+": check-memory", t.CheckMemory)...)
		}
	}
	return all
}

// dryRun shows what the suites would do.
func (f *suiteFlags) dryRun(env *Env, all []suites.Suite) (err error) {
	hasWarnings := slices.ContainsFunc(all, func(s suites.Suite) bool { return len(suiteWarnings(s)) > 0 })
	if f.deployment.given() {
		hasWarnings, err = len(all[0].Warnings) > 0, all[0].WritePlan(env.Stdout)
	} else {
		err = listRuns(env, all)
	}
	if err == nil && f.strict && hasWarnings {
		return &exit.Error{Code: exit.Anomalies, Err: errors.New("--strict: there are warnings; see above")}
	}
	return err
}

func runSuites(ctx context.Context, env *Env, f *suiteFlags, paths []string) error {
	var all []suites.Suite
	var err error
	files, d := f.resultFiles(), f.deployment
	inputs := inputsOf(faultline.Test{Config: d.config, Binary: f.release.Binary})
	inputs = append(inputs, append(suites.Expand(paths), d.compose, d.tolerance.Known)...)
	if d.given() {
		if err := files.claim(inputs, f.dry); err != nil { // planning starts the servers, which takes a while
			return err
		}
		all = make([]suites.Suite, 1)
		all[0], err = deploymentSuite(ctx, env, f, paths[0])
	} else {
		err = untilSignal(ctx, func() (err error) { all, err = readSuites(env, f, paths); return err })
	}
	if err != nil {
		return cmp.Or(err, files.claim(inputs, f.dry))
	}
	for _, s := range all {
		inputs = append(inputs, s.File)
	}
	if err := files.claim(append(inputs, inputsOf(testsOf(all)...)...), f.dry); err != nil {
		return err
	}
	if f.dry {
		return f.dryRun(env, all)
	}
	if err := env.checkBinaries(ctx, !f.quiet && !f.json, testsOf(all)...); err != nil {
		return err
	}
	var sums []suites.Summary
	for _, s := range all {
		m, e := runSuite(ctx, env, f, s, func(m suites.Summary) { files.draft(append(slices.Clip(sums), m)) })
		err = errors.Join(err, e)
		if e != nil && m.Cases == nil {
			return err // no case of the suite was run
		}
		sums = append(sums, m)
		failed := !m.State().Allowed() && m.State() != suites.Undecided
		if f.failFast && failed || ctx.Err() != nil {
			break
		}
	}
	var states []suites.State
	for _, m := range sums {
		states = append(states, m.State())
	}
	env.code = suites.Conclude("", states...).ExitCode
	err = errors.Join(err, files.write(sums))
	if f.annotations {
		err = errors.Join(err, suites.WriteAnnotations(env.Stderr, sums...))
	}
	if f.json {
		err = errors.Join(err, printSuites(env, sums))
	} else if len(sums) > 1 {
		err = errors.Join(err, suites.WriteOverview(env.Stdout, sums...))
	}
	return err
}

func testsOf(all []suites.Suite) (tests []faultline.Test) {
	for _, s := range all {
		for _, c := range s.Cases {
			tests = append(tests, c.Test)
		}
	}
	return tests
}

// listRuns prints what the suites would run, separated by tabs: suite, case, number of runs,
// expectation and flags.
func listRuns(env *Env, all []suites.Suite) error {
	for _, s := range all {
		for _, c := range s.Cases {
			args := c.Test.Args()
			if args = args[1:]; c.Test.Seed == 0 { // the suite chooses the seed
				args = args[:len(args)-2]
			}
			if _, err := fmt.Fprintf(env.Stdout, "%s\t%s\t%d of %d\t%s\t%s\n",
				plain.Clean(s.Name), plain.Clean(c.Name), c.Need, c.Of, plain.Clean(c.Expect.String()), shell.Join(args...)); err != nil {
				return err
			}
		}
	}
	return nil
}

// parallelOf returns the value for suites.Options.Parallel, and how many runs can then be in progress.
func (f *suiteFlags) parallelOf(s suites.Suite) (parallel, most int) {
	switch {
	case f.hasParallel || f.keep:
		return f.parallel, f.parallel
	case s.Parallel() == suites.AsManyAsFit:
		return suites.AsManyAsFit, usage.ClustersMax
	}
	return s.Parallel(), s.Parallel()
}

// runSuite runs one suite and prints its outcome. draft gets the verdicts before the experiments begin.
func runSuite(ctx context.Context, env *Env, f *suiteFlags, s suites.Suite, draft func(suites.Summary)) (m suites.Summary, err error) {
	begun := time.Now()
	seed := f.base
	if f.seed == "" && s.Seed != 0 {
		seed = s.Seed
	}
	j, err := f.journal(ctx, env, s, seed, begun)
	if err != nil {
		return suites.Summary{}, &exit.Error{Code: exit.Usage, Err: err}
	}
	defer func() {
		err = errors.Join(err, j.Close())
	}()
	repeated, err := j.ReadContents(ctx, env.Lab, f.junit, f.markdown, f.figures)
	if err != nil {
		return suites.Summary{}, &exit.Error{Code: exit.Usage, Err: err}
	}
	for _, note := range repeated {
		fmt.Fprintln(env.Stderr, plain.Clean(note))
	}
	parallel, most := f.parallelOf(s)
	needs := env.checkNeeds(ctx, testsOf([]suites.Suite{s}))
	if needs.noEngine != nil {
		env.complain(needs.noEngine)
	}
	loud := !f.quiet && !f.json && !needs.stopsAll
	if loud {
		fmt.Fprintf(env.Stderr, "seed %d: suite %s, %d runs\n", j.Seed, s.Name, s.Runs())
		for _, sentence := range s.Note(parallel) {
			hang(env.Stderr, "", sentence, env.width())
		}
	}
	shown, stop := watchSuite(env, loud, s, begun)
	var k *faultline.Keeper
	if f.keep {
		k = &faultline.Keeper{}
		defer func() { err = errors.Join(err, k.Close(context.WithoutCancel(ctx))) }()
	}
	m, err = j.Execute(ctx, suites.Options{
		Parallel: parallel, FailFast: f.failFast,
		Run: func(ctx context.Context, t faultline.Test) (faultline.Run, error) {
			l, end := env.lab(view{runs: f.runs, quiet: true, others: most - 1}, harness.Note{})
			defer end()
			l.Suite = filepath.Base(j.Dir)
			if warn := l.Warn; warn != nil && f.deployment.given() {
				l.Warn = func(text string) { warn(deployment.WithoutRemedies(text)) }
			}
			j, err := l.Prepare(t)
			if err != nil {
				return faultline.Run{}, err
			}
			if err := needs.prevents(j.Test()); err != nil {
				return faultline.Run{}, err
			}
			if j.Test().Nemesis == "none" {
				l.Keep = k
			}
			return l.Perform(ctx, j)
		},
		Update: func(o suites.Outcome) {
			if loud {
				shown.Update(o)
			}
		},
	})
	stop()
	if f.examining.Limit > 0 && err == nil {
		if m.State() != suites.Expected { // a later suite may be killed, so the draft must not look like a pass
			draft(m)
		}
		m, err = examineFailures(ctx, env, f, j, m)
	}
	if !f.json && !needs.stopsAll {
		err = errors.Join(err, m.WriteText(env.Stdout))
		fmt.Fprintf(env.Stdout, "summary:   %s\n", filepath.Join(j.Dir, suites.PageFile))
	}
	return m, err
}

// watchSuite creates the progress display of a suite. On a terminal it is also updated during a
// run.
func watchSuite(env *Env, loud bool, s suites.Suite, begun time.Time) (view *suites.View, stop func()) {
	if !env.Terminal || !loud {
		return suites.NewView(env.Stderr, nil, s), func() {}
	}
	view = suites.NewView(env.Stderr, env.size, s)
	over, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		every := time.NewTicker(time.Second)
		defer every.Stop()
		for {
			select {
			case <-every.C:
				view.Tick(time.Since(begun))
			case <-over:
				return
			}
		}
	}()
	return view, func() {
		close(over)
		<-ended
		view.Tick(time.Since(begun))
	}
}

// journal creates the journal of this execution of the suite. With --resume, it opens the journal
// of the last interrupted execution instead.
func (f *suiteFlags) journal(ctx context.Context, env *Env, s suites.Suite, seed uint64, now time.Time) (*suites.Journal, error) {
	if f.resume {
		_, stop := env.watchInput(f.runs)
		defer stop()
		var j *suites.Journal
		if err := untilSignal(ctx, func() (err error) { j, err = suites.Resume(f.runs, s); return err }); err != nil {
			return nil, err
		}
		if j != nil {
			return j, nil
		}
		fmt.Fprintf(env.Stderr, "found no interrupted execution of the suite %s in %s: starting from the beginning\n", s.Name, f.runs)
	}
	return suites.NewJournal(f.runs, s, seed, now)
}

// printSuites prints the outcome of each case as JSON, in one line, so that `faultline merge` finds it
// in a log.
func printSuites(env *Env, sums []suites.Summary) error {
	out := []suites.Report{}
	for _, m := range sums {
		out = append(out, m.Report())
	}
	return json.NewEncoder(env.Stdout).Encode(out)
}
