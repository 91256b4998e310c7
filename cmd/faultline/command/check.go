package command

import (
	"context"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/auto"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/exit"
	"github.com/faultline-dev/faultline/internal/porcupine"
	"github.com/faultline-dev/faultline/internal/watchdog"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/recorded"
	"github.com/faultline-dev/faultline/rundir"
)

type checkFlags struct {
	model, level, engine, format, memory string
	timeout                              time.Duration
	json, ladder                         bool
	edn                                  string // path to which the history is also written, as EDN
	initial                              string // value of registers before the first operation; "" means null

	spec  model.Spec // empty if the model is chosen automatically
	bytes int64
	// alone is true if only a run's operations are checked, not its faults and logs.
	alone bool
	// watchdog limits the whole command. parallel is the number of histories checked at the same time.
	watchdog *watchdog.Watchdog
	parallel int
}

func newCheckCmd(env *Env) *cobra.Command {
	var f checkFlags
	c := &cobra.Command{
		Use:   "check HISTORY…",
		Short: "Check recorded runs and histories again",
		Long: `For the folder of a run, check runs all checkers of the run's workload again,
including those for test coverage. For any other history, or with --model, --level or
--engine, it only checks whether the operations are linearizable, or whether transactions
satisfy an isolation level. It reads faultline's own histories, Jepsen's EDN and text log,
Porcupine's key-value log and elle-cli's JSON.

For each history it prints a line with file, verdict, model, engine, number of
operations and milliseconds, separated by tabs, and then the anomalies.

Exit codes: 0 all valid, 1 at least one anomaly, 2 no anomaly but at least one unknown
verdict, 254 bad input.`,
		Example: `  faultline check runs/latest
  faultline check --model cas-register --engine search history.edn
  faultline check --initial 0 registers.edn
  faultline check --level snapshot-isolation --ladder transactions.edn
  faultline check --timeout 5s --memory 512MiB --json history.jsonl
  faultline check --edn history.edn runs/latest`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.parse(cmd); err != nil {
				return err
			}
			if f.ladder && f.initial != "" {
				return exit.Usagef("--ladder works only for registers that start with null; omit --initial")
			}
			return check(cmd.Context(), env, &f, args)
		},
	}
	f.add(c)
	c.Flags().BoolVar(&f.ladder, "ladder", false, "also print which other consistency models or isolation levels hold, and how stale reads were")
	c.Flags().StringVar(&f.initial, "initial", "", "value of registers before the first operation, as JSON or a plain word (default null)")
	c.Flags().StringVar(&f.edn, "edn", "", "also write the history to this file as Jepsen's EDN, for other checkers")
	c.Flags().BoolVar(&f.json, "json", false, "print each result as JSON in the format of results.json, and nothing else")
	return c
}

// add adds the flags that are common to check and its variants.
func (f *checkFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.model, "model", "auto", "consistency model of the data: auto|"+strings.Join(modelNames(), "|")+"|"+auto.Transactions)
	c.Flags().StringVar(&f.level, "level", txn.Serializable, "isolation level that transactions must satisfy: "+strings.Join(txn.Levels(), "|"))
	c.Flags().StringVar(&f.engine, "engine", linear.Auto, "algorithm: auto|fast|search|porcupine; auto uses the fastest exact one for each key")
	c.Flags().StringVar(&f.format, "format", "auto", "auto|"+strings.Join(history.Formats(), "|"))
	c.Flags().DurationVar(&f.timeout, "timeout", time.Minute, "timeout for reading a history, and separately for each checker; 0 for no limit")
	c.Flags().StringVar(&f.memory, "memory", "2GiB", "memory limit of the check, in addition to the loaded history")
}

func (f *checkFlags) parse(cmd *cobra.Command) error {
	f.alone = f.model != "auto" || f.engine != linear.Auto || f.format != "auto" || f.initial != "" || cmd.Flags().Changed("level")
	var err error
	if f.bytes, err = options.ParseSize(f.memory); err != nil {
		return exit.Usagef("--memory %s: %w", f.memory, err)
	}
	if f.timeout < 0 {
		return exit.Usagef("--timeout %v: expected a duration of 0 or more", f.timeout)
	}
	if !slices.Contains(txn.Levels(), f.level) {
		return exit.Usagef("--level: unknown isolation level %q; expected one of %s", f.level, strings.Join(txn.Levels(), ", "))
	}
	if f.model == auto.Transactions {
		f.spec = model.Spec{Name: auto.Transactions}
	} else if f.model != "auto" && f.model != "" {
		spec, err := model.Named(f.model)
		if err != nil {
			return exit.Usagef("--model: %w", err)
		}
		f.spec = spec
	}
	switch f.engine {
	case linear.Auto, linear.Fast, linear.Search, linear.Porcupine:
	default:
		return exit.Usagef("--engine: unknown engine %q; expected one of auto, fast, search, porcupine", f.engine)
	}
	if f.format != "auto" {
		if slices.Contains(history.Formats(), f.format) {
			return nil
		}
		return exit.Usagef("--format: unknown format %q; expected one of auto, %s", f.format, strings.Join(history.Formats(), ", "))
	}
	return nil
}

func (f *checkFlags) limits() rundir.CheckBudget {
	return rundir.CheckBudget{Timeout: f.timeout, Memory: f.bytes}
}

// watch starts the watchdog of a command that checks the histories at paths.
func (f *checkFlags) watch(env *Env, paths []string) (stop func()) {
	f.watchdog, stop = env.watchInput(paths...)
	return stop
}

// options converts the flags to options of recorded.Check.
func (f *checkFlags) options() recorded.Options {
	parallel := max(1, f.parallel)
	o := recorded.Options{
		Options: auto.Options{Level: f.level, Initial: f.initial, Format: f.format, Options: linear.Options{
			Model: f.spec, Engine: f.engine, Timeout: f.timeout, Memory: f.bytes,
			Workers: max(1, runtime.GOMAXPROCS(0)/parallel), Porcupine: new(porcupine.Children).Run,
		}},
		OperationsOnly: f.alone, Weaker: f.ladder,
		Starting: func(checkers int) { f.watchdog.Allow(checkers, parallel, f.limits()) },
	}
	if f.parallel == 1 {
		o.Loaded = func() { holdHeap(f.bytes) }
	}
	return o
}

// check checks all histories and prints the results in the order of the arguments. It checks
// several small histories concurrently.
func check(ctx context.Context, env *Env, f *checkFlags, paths []string) error {
	for _, p := range paths {
		if _, err := os.Stat(p); err != nil {
			return exit.Usagef("%w", err)
		}
	}
	if f.edn != "" && len(paths) != 1 {
		return exit.Usagef("--edn writes one history, but %d were given; check them one by one", len(paths))
	}
	defer f.watch(env, paths)()
	limitHeap(f.bytes)
	verdict, bad := checker.Valid, false
	f.parallel = 1
	if len(paths) > 16 {
		f.parallel = runtime.GOMAXPROCS(0)
		// Heap ballast: this unused allocation makes the garbage collector run less often.
		ballast := make([]byte, 64<<20)
		defer runtime.KeepAlive(ballast)
	}
	var failed error
	forEach(paths, f.parallel, func(p string) outcome {
		j, err := recorded.Check(ctx, env.Lab, p, f.options())
		if err == nil && f.edn != "" {
			err = writeFile(f.edn, func(w io.Writer) error { return history.WriteEDN(w, j.History) })
		}
		return f.render(&j, err)
	}, func(o outcome) {
		if o.err != nil {
			env.complain(o.err)
			bad = true
			return
		}
		verdict = checker.Merge(verdict, o.verdict)
		if _, err := env.Stdout.Write(o.text); err != nil {
			failed = err
		}
	})
	if failed != nil {
		return failed
	}
	if env.code = exit.Of(verdict); bad {
		env.code = exit.Usage
	}
	return nil
}

type outcome struct {
	verdict checker.Verdict
	text    []byte
	err     error
}

// forEach calls work for all paths concurrently. It passes the outcomes to emit in the order of the
// paths.
func forEach(paths []string, parallel int, work func(string) outcome, emit func(outcome)) {
	if parallel <= 1 {
		for _, p := range paths {
			emit(work(p))
		}
		return
	}
	slots := make([]chan outcome, len(paths))
	for i := range slots {
		slots[i] = make(chan outcome, 1)
	}
	var next atomic.Int64
	var wg sync.WaitGroup
	for range parallel {
		wg.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(paths)); i = next.Add(1) - 1 {
				slots[i] <- work(paths[i])
			}
		})
	}
	for i := range slots {
		emit(<-slots[i])
		slots[i] = nil
	}
	wg.Wait()
}
