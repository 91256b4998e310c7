package command

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/harness"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/explain/shrink"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/live"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// view contains the flags that determine where runs are stored and how they are shown.
type view struct {
	runs                     string
	json, quiet, annotations bool
	verbose                  bool
	others                   int // number of other runs that this process may perform at the same time
}

func (v *view) add(f *pflag.FlagSet) {
	f.StringVar(&v.runs, "runs", "runs", "folder for the results of runs")
	f.BoolVar(&v.json, "json", false, "print only the results, as JSON, on standard output")
	f.BoolVar(&v.quiet, "quiet", false, "print only the result, no progress")
}

// addOne adds the flags of a command that prints the result of one run.
func (v *view) addOne(f *pflag.FlagSet) {
	v.add(f)
	f.BoolVar(&v.verbose, "verbose", false, verboseDoc)
}

const verboseDoc = "print the full text, with the operations that prove each anomaly, and all faults, checks and models"

// textOptions returns the options for the text of a result on standard output.
func (env *Env) textOptions(verbose bool) reports.TextOptions {
	return reports.TextOptions{Color: env.color(), Width: env.width(), Brief: !verbose}
}

// silent reports whether no progress is shown.
func (v *view) silent() bool { return v.json || v.quiet }

func newRunCmd(env *Env) *cobra.Command {
	var v view
	var t faultline.Test
	var opts []string
	var many seedFlags
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run one test: operations and faults, then a check and a report",
		Long: `Run performs one test. It starts a cluster, and injects faults while clients perform the
operations of a workload. Then it checks the recorded history, and writes a report.

Without flags it tests the bundled Raft store on local processes for 10 seconds
under partitions and kills; that needs neither Docker nor root.`,
		Example: `  faultline run
  faultline run --bug stale-read                the same with a planted bug
  faultline run --system zookeeper --workload lock --nemesis partition,kill --time 30s
  faultline run --system etcd --nemesis partition --opt reads=serializable

  faultline run --system etcd --workload register,lock,cache --opt lock:ttl=2s
  faultline run --system redis --binary src/redis-server    your own build
  faultline run --system zookeeper --config zoo.cfg         your own settings
  faultline run --system ./mystore.yaml         your own store, see 'faultline init'
  faultline run --on sim --seeds 1..1000 --keep-going --shard 2/4 --json    see 'faultline merge'
  faultline run --on sim --seeds 1.. --for 8h
  faultline run --nemesis partition:leader,kill:majority --opt partition.for=1s --seed 7
  faultline run --system redis --opt mode=replicated --nodes n1=10.0.0.1:6379,n2=10.0.0.2:6379
  faultline run --nodes n1=10.0.0.1:7000,n2=10.0.0.2:7000 --opt ssh=root --nemesis partition,delay
  faultline run --system redis --target statefulset/redis --nemesis pod:delete,drain,partition`,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if t.Options, err = parseOpts(opts); err != nil {
				return err
			}
			if t, err = job.WithLevelAsOption(spec.Parts{Systems: env.Systems, Environments: env.Environments}, t); err != nil {
				return err
			}
			if err := levelMistake(t); err != nil {
				return err
			}
			t = spec.WithSomeSeed(t)
			if needsPod(t) {
				return env.delegateRun(cmd.Context(), v, t, many)
			}
			if many.seeds != "" {
				return runSeeds(cmd.Context(), env, v, t, many)
			}
			if err := seedsMistake(cmd.Flags()); err != nil {
				return err
			}
			var prepared faultline.Job
			_, stop := env.watchInput(t.Plan)
			err = untilSignal(cmd.Context(), func() (err error) { prepared, err = env.Prepare(t); return err })
			stop()
			if err != nil {
				return err
			}
			if !v.silent() {
				env.noteFiles(t)
			}
			return env.show(v, new(prepared.Test()), func(l faultline.Lab) (faultline.Run, error) { return l.Perform(cmd.Context(), prepared) })
		},
	}
	f := cmd.Flags()
	v.addOne(f)
	addTestFlags(f, &t)
	f.StringArrayVar(&opts, "opt", nil, "an option of the system, the workload or a fault, as key=value; repeatable")
	many.add(f)
	f.BoolVar(&v.annotations, "annotations", false, "print the findings as annotations for a CI service as well")
	return cmd
}

// parseOpts parses key=value options.
func parseOpts(opts []string) (map[string]string, error) {
	m := map[string]string{}
	for _, o := range opts {
		k, v, ok := strings.Cut(o, "=")
		if !ok || k == "" {
			return nil, exit.Usagef("--opt %s: expected key=value", o)
		}
		if old, twice := m[k]; twice && old != v {
			return nil, exit.Usagef("--opt %s is given twice, as %s and %s; use one of them", k, old, v)
		}
		m[k] = v
	}
	return m, nil
}

// lab returns a Lab that stores and shows runs as the flags specify. `prints` selects the output
// format that the parent process uses if this one crashes. The caller must call end, which removes
// the progress display.
func (env *Env) lab(v view, prints harness.Note) (l faultline.Lab, end func()) {
	l = env.Lab
	l.Folder = v.runs
	var warned sync.Map // each workload of a run finds the same problems with its nodes
	l.Warn = func(text string) {
		if _, isRepeated := warned.LoadOrStore(text, true); !isRepeated {
			fmt.Fprintf(env.Stderr, "faultline: %s\n", text)
		}
	}
	var mu sync.Mutex // Progress is called from several goroutines
	var shown *live.View
	if !v.silent() {
		l.Log = func(text string) { fmt.Fprintln(env.Stderr, text) }
		shown = live.New(env.Stderr, env.Terminal)
		shown.EachStage = v.verbose
	}
	guard := env.watchRuns(v.others)
	l.Progress = func(s live.Snapshot) {
		mu.Lock()
		defer mu.Unlock()
		guard(s)
		switch s.Milestone {
		case live.Began:
			prints.Folder = s.Folder
			env.harness.Tell(prints)
		case live.Ended:
			env.harness.Tell(harness.Note{Folder: s.Folder, Ended: true})
			return
		default:
		}
		if shown != nil {
			columns, _ := env.size()
			shown.SetWidth(columns)
			shown.Update(s)
		}
	}
	return l, func() {
		mu.Lock()
		defer mu.Unlock()
		if shown != nil {
			shown.Close()
			shown = nil
		}
	}
}

// show performs one run, shows its progress and prints its results. If t is not nil, show first
// prints a description of this test.
func (env *Env) show(v view, t *faultline.Test, perform func(faultline.Lab) (faultline.Run, error)) error {
	l, end := env.lab(v, harness.Note{JSON: v.json, Text: !v.json})
	if t != nil && !v.silent() {
		hang(env.Stderr, "", fmt.Sprintf("seed %d: %s", t.Seed, *t), env.width())
	}
	run, err := perform(l)
	end()
	if run.Note != "" && !v.json {
		fmt.Fprintln(env.Stdout, run.Note)
	}
	if run.Folder == "" {
		return err
	}
	if err != nil && run.Verdict == checker.Invalid {
		env.complain(err) // the exit code shows the anomaly, which is more important than this error
		err = nil
	}
	env.code = verdict.OfRun(run.Results).ExitCode
	return errors.Join(printEnd(env, v, run.Folder, run.Results), err)
}

// printEnd prints the results as JSON or as text.
func printEnd(env *Env, v view, path string, res rundir.Results) (err error) {
	if v.annotations {
		err = reports.WriteAnnotations(env.Stderr, res, path)
	}
	if v.json {
		return errors.Join(err, res.Encode(env.Stdout))
	}
	folder, e := rundir.Open(path)
	if e != nil {
		return errors.Join(err, e)
	}
	var h *history.History
	if res.Verdict != checker.Valid { // the text of a valid run does not need the history
		if h, e = folder.History(); e != nil {
			h = nil // without the history, the text contains no drawing of the witness
		}
	}
	o := env.textOptions(v.verbose)
	o.Folder = folder.Path
	return errors.Join(err, reports.Text(env.Stdout, res, h, o))
}

func newReplayCmd(env *Env) *cobra.Command {
	var v view
	var own trusted
	c := &cobra.Command{
		Use:   "replay RUN",
		Short: "Run a recorded test again, with the same schedule and seed",
		Long: `Replay repeats a run with the same system, options, schedule of faults and seed, and
writes a new folder. Real nodes get the same faults at the same times, but the result can
differ. A simulated run produces exactly the same history with the build that recorded it.
If another build recorded an anomaly and the replay shows none, the verdict is unknown.

If the run used a container image that faultline did not build, name it with --image. If
it used a system file, name that with --system: its commands are started again. If it
used a version that 'faultline list systems' does not show, name that with --version.

Options for connecting to running nodes, such as password-file, are not taken from the
recorded run: repeat them with --opt. The same applies to the options of a system file
that differ from their defaults.`,
		Example: `  faultline replay runs/latest
  faultline replay --system ./mystore.yaml runs/latest
  faultline replay --image quay.io/coreos/etcd:v3.5.2 runs/latest
  faultline replay --nodes n1=10.0.0.1:6379 --opt password-env=REDIS_PASSWORD runs/latest`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			run, err := env.open(args[0], own)
			if err != nil {
				return err
			}
			if needsPod(run.Test) {
				return env.delegateRecorded(cmd.Context(), v, run, args[0])
			}
			return env.show(v, &run.Test, func(l faultline.Lab) (faultline.Run, error) { return l.Replay(cmd.Context(), run) })
		},
	}
	own.add(c)
	v.addOne(c.Flags())
	return c
}

func newShrinkCmd(env *Env) *cobra.Command {
	var v view
	var own trusted
	s := shrink.WithDefaults(faultline.Shrinking{})
	c := &cobra.Command{
		Use:   "shrink RUN",
		Short: "Find out what an anomaly needs, and the smallest run that shows it",
		Long: `Shrink performs experiments on a run that had an anomaly. It repeats the run on a control,
without faults, with single workloads, with fewer rounds, and without each setting of the
servers. The result says what the anomaly needs, and gives a short command that shows it.
The control is the release that --binary or --image replaces, or the version --against.

If the faults follow the clock, shrink then removes further parts as long as the same
anomaly appears. From a simulated run it removes faults, nodes, processes, operations and
time. On real nodes it removes faults, time, processes and keys. There, an anomaly does not
appear in every run. So it runs each candidate --tries times, and --keep sets the fraction
of these runs that must show the anomaly.

The smallest run gets a folder of its own, also when --limit expires. Its file shrink.json
lists all attempts.

For safety, some settings are not taken from the recorded run. As with replay, pass them
again with --image, --binary, --version, --system, --nodes, --target, --faults or --opt.`,
		Example: `  faultline shrink runs/latest
  faultline shrink runs/latest --binary bin/etcd --against 3.6.16
  faultline shrink runs/latest --tries 10 --keep 0.3 --limit 20m`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			const most = 1000
			if s.Tries < 1 || s.Tries > most || s.Share <= 0 || s.Share > 1 {
				return exit.Usagef("--tries %d --keep %v: expected 1 to %d for --tries, and a share above 0 and at most 1 for --keep", s.Tries, s.Share, most)
			}
			run, err := env.open(args[0], own)
			if err != nil {
				return err
			}
			if needsPod(run.Test) {
				return env.delegateRecorded(cmd.Context(), v, run, args[0])
			}
			return env.show(v, nil, func(l faultline.Lab) (faultline.Run, error) {
				l.Shrinking = s
				if !cmd.Flags().Changed("tries") { // the experiments need fewer
					l.Shrinking.Tries = 0
				}
				return l.Shrink(cmd.Context(), run)
			})
		},
	}
	v.addOne(c.Flags())
	own.add(c)
	c.Flags().DurationVar(&s.Limit, "limit", 0, "time limit for the search (default: 1m in the simulator, 10m for real nodes)")
	c.Flags().StringVar(&s.Against, "against", "", againstDoc)
	c.Flags().IntVar(&s.Tries, "tries", s.Tries, "real nodes: number of runs of each candidate")
	c.Flags().Float64Var(&s.Share, "keep", s.Share, "real nodes: accept a candidate if at least this share of its runs shows the anomaly")
	return c
}

// addTestFlags adds a flag for each field of a test.
func addTestFlags(f *pflag.FlagSet, t *faultline.Test) {
	addConfigFlag(f, &t.Config)
	for _, x := range t.Fields() {
		if x.Name == configFlag {
			continue
		}
		flag := f.VarPF(x, x.Name, "", x.Doc)
		flag.DefValue = x.Default
		if x.Type() == "bool" {
			flag.NoOptDefVal = "true"
		}
	}
}
