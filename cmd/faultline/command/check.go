package command

import (
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/exit"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/rundir"
)

type checkFlags struct {
	model, level, engine, format, memory string
	timeout                              time.Duration
	json, ladder                         bool
	edn                                  string // path to which the history is also written, as EDN
	initial                              string // value of registers before the first operation; "" means null

	spec  *model.Spec // nil if the model is chosen automatically
	bytes int64
	// lab contains the workloads. alone is true if only a run's operations are checked, not its
	// faults and logs.
	lab   faultline.Lab
	alone bool
	// watchdog limits the whole command. parallel is the number of histories checked at the same time.
	watchdog *watchdog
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
			if err := f.parse(); err != nil {
				return err
			}
			f.lab = env.Lab
			f.alone = cmd.Flags().Changed("model") || cmd.Flags().Changed("level") || cmd.Flags().Changed("engine") || cmd.Flags().Changed("format") || f.initial != ""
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
	var names []string
	for _, s := range model.All() {
		names = append(names, s.Name)
	}
	c.Flags().StringVar(&f.model, "model", "auto", "consistency model of the data: auto|"+strings.Join(names, "|")+"|"+transactions)
	c.Flags().StringVar(&f.level, "level", txn.Serializable, "isolation level that transactions must satisfy: "+strings.Join(txn.Levels(), "|"))
	c.Flags().StringVar(&f.engine, "engine", linear.Auto, "algorithm: auto|fast|search|porcupine; auto uses the fastest exact one for each key")
	c.Flags().StringVar(&f.format, "format", "auto", "auto|"+strings.Join(history.Formats(), "|"))
	c.Flags().DurationVar(&f.timeout, "timeout", time.Minute, "time limit for reading each history, and again for checking it (in a run: for each checker); 0 for no limit")
	c.Flags().StringVar(&f.memory, "memory", "2GiB", "memory limit of the check, in addition to the loaded history")
}

func (f *checkFlags) parse() error {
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
	if f.model == transactions {
		f.spec = &model.Spec{Name: transactions}
	} else if f.model != "auto" && f.model != "" {
		spec, err := model.Named(f.model)
		if err != nil {
			return exit.Usagef("--model: %w", err)
		}
		f.spec = &spec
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

// transactions is the name of the model for histories of transactions.
const transactions = "txn"

func hasTransactions(h *history.History) bool { return slices.Contains(h.Fs(), transactions) }

// judged is one history with the result of checking it.
type judged struct {
	name, path, format string
	h                  *history.History
	started            *history.History // the history that was checked: h, or with --initial a copy of h that begins with a write
	spec               model.Spec
	result             checker.Result
	ladder             *checker.Result
	err                error
	run                *rundir.Results // set if a complete run was checked
}

func (f *checkFlags) limits() rundir.CheckBudget {
	return rundir.CheckBudget{Timeout: f.timeout, Memory: f.bytes}
}

// watch starts the watchdog of a command that checks the histories at paths.
func (f *checkFlags) watch(env *Env, paths []string) (stop func()) {
	f.watchdog, stop = env.watchInput(paths...)
	return stop
}

// runCheckers is an upper limit for the number of checkers of a run.
const runCheckers = 16

// announce tells the watchdog that a number of checks begin, each with the user's limits.
func (f *checkFlags) announce(checks int) {
	f.watchdog.allow(checks, max(1, f.parallel), f.limits())
}

// open opens a run or a history, and starts the time limit for reading it.
func (f *checkFlags) open(path string) (*rundir.Folder, error) {
	folder, err := rundir.Open(path)
	if err == nil && f.timeout > 0 {
		folder.Deadline = time.Now().Add(f.timeout)
	}
	return folder, err
}

// folder checks a complete run, with its faults and logs. It returns false if only the operations
// must be checked, or if path is not a run's folder.
func (f *checkFlags) folder(ctx context.Context, path string) (j judged, is bool) {
	folder, err := f.open(path)
	if f.alone || err != nil || folder.Path == "" {
		return j, false
	}
	j.name = path
	f.announce(runCheckers)
	began := time.Now()
	res, h, err := f.lab.Check(ctx, folder, f.limits())
	if err != nil {
		j.err = err
		return j, true
	}
	j.h, j.run = h, &res
	j.result = checker.Result{Verdict: res.Verdict, Reason: res.Why(), Ops: res.Ops.Total, Duration: time.Since(began)}
	if res.Verdict != checker.Unknown {
		j.result.Reason = ""
	}
	for _, a := range res.Anomalies {
		j.result.Anomalies = append(j.result.Anomalies, a.Anomaly)
	}
	if len(res.Checks) > 0 {
		j.result.Engine = res.Checks[0].Engine
	}
	j.spec.Name = res.Workload
	return j, true
}

// load reads a history from a file or a run's folder.
func (f *checkFlags) load(path string) judged {
	j := judged{name: path}
	folder, err := f.open(path)
	if err != nil {
		j.err = err
		return j
	}
	j.path = folder.HistoryPath()
	file, err := folder.OpenHistory()
	if err != nil {
		j.err = err
		return j
	}
	defer file.Close()
	j.h, j.format, j.err = history.Decode(file, j.path, f.format)
	if j.err != nil {
		return j
	}
	if j.spec, j.err = f.specOf(j.h, j.format); j.err == nil {
		j.started, j.err = f.started(&j)
	}
	if j.err != nil {
		j.err = fmt.Errorf("%s: %w", path, j.err)
	}
	return j
}

// specOf returns the requested model, or else one that fits the history.
func (f *checkFlags) specOf(h *history.History, format string) (model.Spec, error) {
	if f.spec != nil {
		return *f.spec, nil
	}
	if hasTransactions(h) {
		return model.Spec{Name: transactions}, nil
	}
	spec, err := model.Guess(h)
	// In Jepsen's text logs, a failed compare-and-set proves that the register had another value.
	if err == nil && spec.Name == "cas-register" && format == "jepsen-log" {
		spec = model.ExcludingRegister()
	}
	return spec, err
}

func (f *checkFlags) judge(ctx context.Context, j *judged, workers int) {
	f.announce(1)
	if j.spec.Name == transactions {
		j.result = f.isolation().Check(ctx, j.h)
	} else {
		j.result = linear.New(linear.Options{
			Model: j.spec, Engine: f.engine, Timeout: f.timeout, Memory: f.bytes, Workers: workers, Porcupine: new(children).run,
		}).Check(ctx, j.started)
		j.original(j.started)
		f.hint(j)
	}
	f.doubt(j)
	if j.h.Cut {
		j.result.Verdict = checker.Merge(j.result.Verdict, checker.Unknown)
		j.result.Reason = "the file ends in the middle of an event, so the rest of the history is missing"
	}
}

func (f *checkFlags) isolation() checker.Checker {
	return txn.New(txn.Options{Level: f.level, Timeout: f.timeout, Memory: f.bytes})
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
		// This unused memory makes the heap larger, so that the garbage collector runs less often.
		ballast := make([]byte, 64<<20)
		defer runtime.KeepAlive(ballast)
	}
	var failed error
	forEach(paths, f.parallel, func(p string) outcome {
		if j, ok := f.folder(ctx, p); ok {
			if j.err == nil && f.edn != "" {
				j.err = writeFile(f.edn, func(w io.Writer) error { return history.WriteEDN(w, j.h) })
			}
			if j.err == nil && f.ladder {
				f.climb(ctx, &j)
			}
			return f.render(&j)
		}
		j := f.load(p)
		if j.err == nil && f.edn != "" {
			j.err = writeFile(f.edn, func(w io.Writer) error { return history.WriteEDN(w, j.h) })
		}
		if j.err == nil {
			if f.parallel == 1 {
				holdHeap(f.bytes)
			}
			f.judge(ctx, &j, max(1, runtime.GOMAXPROCS(0)/f.parallel))
			if f.ladder {
				f.climb(ctx, &j)
			}
		}
		return f.render(&j)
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

// climb determines which weaker consistency models or isolation levels the history satisfies.
func (f *checkFlags) climb(ctx context.Context, j *judged) {
	f.announce(1)
	if hasTransactions(j.h) {
		if j.ladder = &j.result; j.run != nil {
			r := f.isolation().Check(ctx, j.h)
			j.ladder = &r
		}
		return
	}
	switch j.spec.Name {
	case "register", "cas-register", "excluding-register":
		o := consistency.Options{Timeout: f.timeout, Memory: f.bytes}
		if j.run == nil {
			o.Linear = &j.result
		}
		r := consistency.New(o).Check(ctx, j.h)
		j.ladder = &r
	}
}
