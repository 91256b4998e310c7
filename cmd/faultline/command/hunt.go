package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/cluster/usage"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/harness"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/suites/shards"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

type huntFlags struct {
	view

	test         faultline.Test
	limits       faultline.Hunting
	opts         []string
	shard, junit string
}

const stageHelp = "use only one search: 'runs' tries random faults, 'crashes' restarts a node from what a power cut can " +
	"leave on its disk, 'rounds' tries many short partitions, and 'requests' delays or drops single requests of --client"

func newHuntCmd(env *Env) *cobra.Command {
	var f huntFlags
	c := &cobra.Command{
		Use:   "hunt",
		Short: "Search a system, or your own application, lock or cache, for bugs",
		Long: `Hunt searches for bugs when you do not know which test would show them. It tries many
workloads, settings and faults under which the system promises to be correct.

With --client, it tests your own lock, cache or application; 'faultline init' writes an example.
It first tries every fault at every request of your program, and prints in which situations
the program is safe. If the program declares its own operations, the hunt compares them with
what they do one after the other.

The search begins with a partition, a kill and a pause. Each run has many workloads, and random
settings and faults; flags fix some of these choices. A cluster also gets rounds, which change
who is connected as fast as it can react. In Docker, the hunt also starts the servers on the data
folders that a kill or a power cut could leave. It tries each of these briefly, and then gives
most time to what shows something new.

Each cause is one finding: a bug, a known bug, or a design limitation of your program. At the
end the hunt replays and shrinks each bug, and drafts a report.`,
		Example: `  faultline hunt --system etcd --version 3.5.9 --for 20m
  faultline hunt --system redis --client "python3 my_lock.py"
  faultline hunt --system etcd --for 1h --ignore-known-bugs         fail only for new bugs

  faultline hunt --system postgres --client "python3 shop.py" --only redeem,redeem
  faultline hunt --system etcd --version 3.5.9 --for 20m --resume --against 3.7.5
  faultline hunt --system etcd --for 1h --known accepted.yaml       fail only for other findings
  faultline hunt --system ./mystore.yaml --for 8h --shard 3/20      see 'faultline merge'
  faultline hunt --system ./mystore.yaml --stage crashes --for 2m   only crash states`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f.test = spec.WithSomeSeed(f.test)
			if err := f.parse(env); err != nil {
				return err
			}
			if !cmd.Flags().Changed("system") && !f.silent() {
				hang(env.Stderr, "", "Without --system, this hunts in faultline's own Raft store. To hunt in another "+
					"system, add a flag such as --system redis; `faultline list systems` shows all.", env.width())
			}
			if !cmd.Flags().Changed("for") {
				f.limits.For = 0 // the default depends on what is hunted
			}
			return f.run(cmd.Context(), env)
		},
	}
	flags := c.Flags()
	f.add(flags)
	chosen := map[string]string{
		"workload": "use only this workload", "nemesis": "use only these faults, separated by commas", "time": "duration of each run",
		"nodes": "number of nodes in each run", "concurrency": "number of clients in each run", "keys": "number of keys in each run",
		"rate": "operations per second in each run", "on": "where the nodes run: docker, kubernetes or local (default: docker if the system runs there)",
	}
	for _, x := range f.test.Fields() {
		if chosen[x.Name] != "" || slices.Contains([]string{"system", "client", "version", "image", "binary", "bug", "faults", "seed", "check-timeout", "check-memory"}, x.Name) {
			flags.Var(x, x.Name, cmp.Or(chosen[x.Name], x.Doc))
		}
	}
	addConfigFlag(flags, &f.test.Config)
	flags.StringArrayVar(&f.opts, "opt", nil, "an option that all runs have, as key=value; repeatable")
	flags.DurationVar(&f.limits.For, "for", 10*time.Minute, "how long to search; examining the findings comes on top")
	flags.IntVar(&f.limits.Findings, "findings", 0, "end the search after this many bugs that are not accepted; 0 for no limit")
	flags.IntVar(&f.limits.Parallel, "parallel", 0, "number of tests to run at the same time "+
		"(default: as many as the machine has room for)")
	flags.IntVar(&f.limits.Replays, "replays", 3, "how often to repeat each finding; 0 for never, which also leaves it as it is")
	flags.DurationVar(&f.limits.Shrink, "shrink", 3*time.Minute,
		"time for each of three steps after a finding: making its run smaller, making it fail more often, and testing which faults it needs; 0 skips them")
	flags.StringVar(&f.limits.Against, "against", "", "repeat each finding on this version too, often enough to tell whether it is gone")
	flags.StringVar(&f.limits.Known, "known", "", "file of accepted findings, which do not fail the hunt; each hunt writes a known.yaml")
	flags.BoolVar(&f.limits.IgnoreKnownBugs, "ignore-known-bugs", false, "fail only for bugs that faultline does not know")
	flags.StringVar(&f.limits.Stage, "stage", "", stageHelp)
	flags.StringVar(&f.limits.Only, "only", "",
		"test only these operations of --client, alone and beside each other; name one twice to let it overlap itself")
	addCallerFlag(flags, &f.limits.Caller)
	flags.BoolVar(&f.limits.Resume, "resume", false, "continue the last hunt with the same system and flags")
	flags.StringVar(&f.shard, "shard", "1/1", "this machine's part, such as 3/20 or auto; each part performs other runs")
	flags.StringVar(&f.junit, "junit", "", "write JUnit XML to this file")
	return c
}

func (f *huntFlags) parse(env *Env) (err error) {
	if f.test.Options, err = parseOpts(f.opts); err != nil {
		return err
	}
	part, err := shards.Parse(f.shard, env.Getenv)
	switch l := &f.limits; {
	case err != nil:
		return exit.Usagef("--shard %s: %w", f.shard, err)
	case l.Caller != "" && f.junit != "":
		return exit.Usagef("the test runner reports this hunt; omit --junit")
	case l.For <= 0:
		return exit.Usagef("--for %v: expected a positive duration, like 20m", l.For)
	case l.Parallel < 0 || l.Parallel > 256:
		return exit.Usagef("--parallel %d: expected 1 to 256", l.Parallel)
	case l.Findings < 0 || l.Replays < 0 || l.Shrink < 0:
		return exit.Usagef("--findings, --replays and --shrink must not be negative")
	}
	f.limits.Shard, f.limits.Replays, f.limits.Shrink = part.Index, cmp.Or(f.limits.Replays, -1), cmp.Or(f.limits.Shrink, -1)
	return claimOutputs(append(inputsOf(f.test), f.limits.Known), output{"--junit", f.junit})
}

func (f *huntFlags) run(ctx context.Context, env *Env) error {
	if err := env.checkBinaries(ctx, !f.silent(), f.test); err != nil {
		return err
	}
	hunting := ctx
	if f.limits.Caller != "" {
		hunting = untilEnd(ctx, os.Stdin)
	}
	l, end := env.lab(view{runs: f.runs, quiet: true, others: cmp.Or(f.limits.Parallel, usage.ClustersMax) - 1}, harness.Note{})
	defer end()
	switch {
	case f.silent():
	case f.limits.Caller != "":
		l.Log = callerProgress(env.Stderr, time.Now)
	default:
		l.Log = func(text string) { fmt.Fprintln(env.Stderr, plain.Lines(text)) }
		env.noteFiles(f.test)
	}
	s, err := l.Hunt(hunting, f.test, f.limits)
	if f.limits.Caller != "" && errors.Is(err, errNoEngine) {
		return exit.Brokenf("%w, which this test needs; start it, and check that your user may run `docker ps`", errNoEngine)
	}
	if s.Folder == "" {
		return err
	}
	if err != nil && s.Verdict == checker.Invalid { // the exit code shows the findings, which matter more
		env.complain(err)
		err = nil
	}
	if f.limits.Caller != "" {
		env.code = s.Conclusion.ExitCode
		unanswered := answerCaller(env.Stdout, s)
		if unanswered != nil || ctx.Err() != nil && !waitsAfterSignal(f.limits.Caller) {
			showOnTerminal(s)
		}
		return errors.Join(err, unanswered)
	}
	return errors.Join(err, env.printHunt(s, f.json, f.junit, ""))
}

// printHunt prints the summary of a hunt, writes the files that are not "", and sets the exit code.
func (env *Env) printHunt(s faultline.Hunt, asJSON bool, junit, html string) (err error) {
	env.code = s.Conclusion.ExitCode
	if junit != "" {
		err = writeFile(junit, s.WriteJUnit)
	}
	if html != "" {
		err = errors.Join(err, writeFile(html, func(w io.Writer) error { return s.WriteHTML(w, filepath.Dir(html)) }))
	}
	if asJSON {
		return errors.Join(err, json.NewEncoder(env.Stdout).Encode(s))
	}
	return errors.Join(err, env.print(s.Brief(env.screen())))
}

// mergeHunts prints one summary of the hunts in several folders.
func mergeHunts(env *Env, f mergeFlags, folders []string) error {
	if f.shrink || f.canary {
		return exit.Usagef("--shrink and --canary do not apply to hunts; omit them")
	}
	s, err := hunt.Merge(folders...)
	if err != nil {
		return &exit.Error{Code: exit.Usage, Err: err}
	}
	return env.printHunt(s, f.json, f.junit, f.html)
}

func addCallerFlag(flags *pflag.FlagSet, caller *string) {
	flags.StringVar(caller, "caller", "", "set by the packages for test runners")
	flags.Lookup("caller").Hidden = true
}
