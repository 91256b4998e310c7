package command

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/auto"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/porcupine"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/watchdog"
	"github.com/faultline-dev/faultline/cmd/faultline/recorded"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

type checkFlags struct {
	model, level, engine, format, memory string
	timeout                              time.Duration
	json, ladder, join, verbose          bool
	edn, page                            string // paths to which the history is written as EDN, and its report
	initial                              string // value before the first operation; "" means none
	client                               string // the command of a program that judges
	unit, order                          string
	clients                              int
	ignore, ignoreOps                    []string
	names                                history.Names
	replies                              map[string]string
	arguments                            map[string]bool // as given; a folder stands for the histories in it

	spec     model.Spec // empty if the model is chosen automatically
	bytes    int64
	timeUnit time.Duration
	// alone is true if only a run's operations are checked, not its faults and logs.
	alone bool
	// watchdog limits the whole command. parallel is the number of histories checked at the same time.
	watchdog *watchdog.Watchdog
	parallel int
	// text has the options of the results on a terminal. In a pipe, its Width is 0. several is set if there is more
	// than one history.
	text    reports.TextOptions
	several bool
}

func newCheckCmd(env *Env) *cobra.Command {
	var f checkFlags
	c := &cobra.Command{
		Use:   "check HISTORY…",
		Short: "Check recorded runs and histories again",
		Long: `Check says whether the operations of a history are linearizable, or satisfy the level
that you name. A history is a file, - for standard input, or a folder in which Jepsen or
Maelstrom stored tests. It may be JSON, EDN, CSV, Jepsen's log or history.txt, and may be
compressed with gzip or zstd. The format and the model are detected.

For the folder of a run, check runs all checkers of the run's workloads again, including
those for test coverage. --level chooses another consistency model for them, and --engine
another algorithm. With a flag such as --model, or with an isolation level, check looks only
at the run's operations.

On a terminal it prints what went wrong and the verdict, as run does. Into a pipe it prints
a line for each history with file, verdict, model, engine, number of operations and
milliseconds, separated by tabs. Then follow notes on what it assumed or ignored, and the
anomalies with their lines in the file.

If a reply, error or field that check does not understand could change the verdict, the
verdict is unknown. The reason names the line, and the flag that settles it: --field, --op,
--outcome or --reply.

Exit codes: 0 all valid, 1 at least one anomaly, 2 no anomaly but at least one unknown
verdict, 254 bad input.`,
		Example: `  faultline check runs/latest
  faultline check --level promised runs/latest
  faultline check history.edn
  faultline check --html report.html store/latest
  faultline check --level snapshot-isolation --ladder transactions.edn

  ./my-test | faultline check -
  faultline check --join client0.jsonl client1.jsonl
  faultline check --field obj=key,won=applied,colour=ignore history.csv
  faultline check --op 0=put,1=get,2=delete porcupine.json
  faultline check --outcome ErrGone=absent,503=info,dequeue:-1=absent history.jsonl
  faultline check --reply incr=previous counter.jsonl
  faultline check --level causal --clients 10 history.edn
  faultline check --ignore negative-value --initial 100 bank.edn
  faultline check --client "python3 client.py" history.jsonl
  faultline check --edn history.edn runs/latest`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.initial == "" && cmd.Flags().Changed("initial") {
				f.initial = `""`
			}
			if err := f.parse(cmd); err != nil {
				return err
			}
			return check(cmd.Context(), env, &f, args)
		},
	}
	f.add(c)
	f.addNames(c)
	c.Flags().StringVar(&f.client, "client", "", "judge with the model or function of this client program, as in \"python3 client.py\"")
	c.Flags().BoolVar(&f.ladder, "ladder", false, "also print which other consistency models or isolation levels hold, and how stale reads were")
	c.Flags().StringVar(&f.initial, "initial", "", "value of registers and counters before the first operation, or the total of a bank, as JSON or a plain word")
	c.Flags().StringSliceVar(&f.ignore, "ignore", nil, "comma-separated anomalies that do not count, such as G2-item")
	c.Flags().StringSliceVar(&f.ignoreOps, "ignore-op", nil, "comma-separated operations to leave out, because they change no data")
	c.Flags().IntVar(&f.clients, "clients", 0, "number of clients, if process P belongs to client P mod this number, as in Jepsen; --level then holds for each client across its processes")
	c.Flags().BoolVar(&f.join, "join", false, "check all files as one history, in the order of their times; a folder stands for its files")
	c.Flags().StringVar(&f.unit, "time-unit", "auto", "unit of times that are plain numbers: auto|ns|us|ms|s")
	c.Flags().StringVar(&f.order, "order", "auto", "what orders the events if their times and lines disagree: auto|time|file")
	c.Flags().StringVar(&f.page, "html", "", "also write the full report to this file")
	c.Flags().StringVar(&f.edn, "edn", "", "also write the history to this file as Jepsen's EDN, for other checkers")
	c.Flags().BoolVar(&f.verbose, "verbose", false, verboseDoc)
	c.Flags().BoolVar(&f.json, "json", false, "print each result as JSON in the format of results.json, and nothing else")
	return c
}

// add adds the flags that are common to check and its variants.
func (f *checkFlags) add(c *cobra.Command) {
	models := []string{"auto"}
	for _, m := range auto.Models() {
		models = append(models, m.Name)
	}
	c.Flags().StringVar(&f.model, "model", "auto", "kind of data: "+strings.Join(models, ", ")+", or a name such as list-append or g-set")
	c.Flags().StringVar(&f.level, "level", "", "what the system promises; see 'faultline list levels' (default: serializable for transactions and banks, else linearizable)")
	c.Flags().StringVar(&f.engine, "engine", linear.Auto, "algorithm: auto|fast|search|porcupine; auto uses the fastest exact one for each key")
	c.Flags().StringVar(&f.format, "format", "auto", "auto|"+strings.Join(history.Formats(), "|"))
	c.Flags().DurationVar(&f.timeout, "timeout", time.Minute, "timeout for reading a history, and separately for each checker; 0 for no limit")
	c.Flags().StringVar(&f.memory, "memory", "2GiB", "memory limit for reading a history file, and separately for checking it")
}

func (f *checkFlags) parse(cmd *cobra.Command) error {
	f.engine, f.format, f.order, f.unit = strings.ToLower(f.engine), strings.ToLower(f.format), strings.ToLower(f.order), strings.ToLower(f.unit)
	if !strings.EqualFold(f.model, "auto") {
		f.spec = model.Spec{Name: f.model}
	}
	f.alone = f.spec.Name != "" || f.format != "auto" || f.initial != "" || cmd.Flags().Changed("level") ||
		len(f.ignore) > 0 || len(f.ignoreOps) > 0 || f.clients != 0 || !f.names.IsZero() || len(f.replies) > 0
	var err error
	if f.bytes, err = options.ParseSize(f.memory); err != nil {
		return exit.Usagef("--memory %s: %w", f.memory, err)
	}
	units := map[string]time.Duration{"": 0, "auto": 0, "ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "ms": time.Millisecond, "s": time.Second}
	var known bool
	switch f.timeUnit, known = units[f.unit]; {
	case !known:
		return exit.Usagef("--time-unit: unknown unit %q; expected one of auto, ns, us, ms, s", f.unit)
	case !slices.Contains([]string{"", "auto", "time", "file"}, f.order):
		return exit.Usagef("--order: unknown order %q; expected one of auto, time, file", f.order)
	case f.client != "" && (f.spec.Name != "" || f.level != "" || f.initial != "" || f.engine != linear.Auto || f.ladder ||
		len(f.ignore)+len(f.ignoreOps)+len(f.replies)+f.clients > 0):
		return exit.Usagef("--client: the program decides what is right; omit --model, --level, --initial, --engine, " +
			"--ladder, --ignore, --ignore-op, --reply and --clients")
	case f.timeout < 0:
		return exit.Usagef("--timeout %v: expected a duration of 0 or more", f.timeout)
	case !slices.Contains([]string{linear.Auto, linear.Fast, linear.Search, linear.Porcupine}, f.engine):
		return exit.Usagef("--engine: unknown engine %q; expected one of auto, fast, search, porcupine", f.engine)
	case f.format != "auto" && !slices.Contains(history.Formats(), f.format):
		return exit.Usagef("--format: unknown format %q; expected one of auto, %s", f.format, strings.Join(history.Formats(), ", "))
	}
	if err := cmp.Or(f.names.Validate(), f.options().Validate()); err != nil {
		return exit.Usagef("%w", err)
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
		Options: auto.Options{
			Level: f.level, Clients: f.clients, Initial: f.initial, Format: f.format, Ignore: f.ignore, IgnoreOps: f.ignoreOps,
			Replies: f.replies,
			Options: linear.Options{
				Model: f.spec, Engine: f.engine, Timeout: f.timeout, Memory: f.bytes,
				Workers: max(1, runtime.GOMAXPROCS(0)/parallel), Porcupine: new(porcupine.Children).Run,
			},
		},
		Names: f.names, Client: f.client,
		TimeUnit: f.timeUnit, Order: f.order, OperationsOnly: f.alone, Weaker: f.ladder || f.page != "",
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
	f.arguments = map[string]bool{}
	for _, path := range paths {
		f.arguments[path] = true
	}
	given := paths
	paths, err := findHistories(given, f.join, f.alone || f.join || f.client != "" || f.edn != "")
	if err != nil {
		return cmp.Or(exit.Usagef("%w", err), claimOutputs(given, output{"--html", f.page}))
	}
	defer f.watch(env, paths)()
	var joined []string
	if f.join {
		paths, joined = paths[:1], paths[1:]
	}
	outputs := []output{{"--edn", f.edn}, {"--html", f.page}}
	for _, out := range outputs {
		if out.path != "" && len(paths) != 1 {
			return exit.Usagef("%s writes one history, but %d were given; check them one by one", out.flag, len(paths))
		}
	}
	inputs := slices.Concat(paths, joined, inputsOf(faultline.Test{Client: f.client}))
	if err := spareInputs(inputs, outputs[0]); err != nil { // --edn may replace the history in a folder, after it was read
		return err
	}
	if err := claimOutputs(inputs, outputs[1]); err != nil {
		return err
	}
	limitHeap(f.bytes)
	f.text, f.several = env.textOptions(f.verbose), len(paths) > 1
	verdict, bad := checker.Valid, false
	f.parallel = 1
	if len(paths) > 16 {
		f.parallel = runtime.GOMAXPROCS(0)
		// Heap ballast: this unused allocation makes the garbage collector run less often.
		ballast := make([]byte, 64<<20)
		defer runtime.KeepAlive(ballast)
	}
	out := env.Stdout
	if f.text.Color && !f.json {
		out = plain.Raw(out) // the text is already harmless, and has colours
	}
	var failed error
	forEach(paths, f.parallel, func(p string) outcome {
		j, err := f.checkOne(ctx, env, p, joined)
		return f.render(&j, err)
	}, func(o outcome) {
		if o.err != nil {
			env.complain(o.err)
			bad = true
			return
		}
		verdict = checker.Merge(verdict, o.verdict)
		if _, err := out.Write(o.text); err != nil {
			failed = err
		}
		if f.page != "" && f.text.Width == 0 && !f.json {
			fmt.Fprintf(env.Stderr, "report: %s\n", f.page) // the lines on standard output are for programs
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

// checkOne checks one history, and writes the files that the flags ask for.
func (f *checkFlags) checkOne(ctx context.Context, env *Env, path string, joined []string) (recorded.Checked, error) {
	o, all := f.options(), append([]string{path}, joined...)
	o.Join, o.InFolder = joined, !f.arguments[path]
	isOneRun := len(f.arguments) == 1 && f.alone // whose workloads are checked one by one
	o.SecondOpinion, o.SecondOpinionOnRuns = f.page != "", !f.several || isOneRun
	if slices.Contains(all, "-") {
		var stop func()
		o.Stdin, stop = limitedInput(ctx, f.watchdog.Counted(env.Stdin), f.timeout)
		defer stop()
	}
	if slices.ContainsFunc(all, mayExpand) {
		o.Starting(1) // only --timeout and --memory limit the reading
	}
	workload := maelstromWorkload(path)
	if f.spec.Name == "" {
		o.Model.Name = workload
	}
	j, err := recorded.Check(ctx, env.Lab, path, o)
	if err != nil {
		return j, err
	}
	if f.spec.Name == "" && workload != "" {
		j.Result.Notes = append(j.Result.Notes, "the model is that of Maelstrom's workload "+workload+", after which the folder is named")
	}
	if f.ladder && j.Weaker == nil && j.Run == nil {
		j.Result.Notes = append(j.Result.Notes, "--ladder has no other levels to check for this history")
	}
	if f.edn != "" {
		write := history.WriteEDN
		if j.Model == declared.Workload {
			write = history.WriteVerbatimEDN
		}
		err = writeFile(f.edn, func(w io.Writer) error { return write(w, j.History) })
	}
	if err == nil && f.page != "" {
		o.Starting(len(j.Histories())) // for Porcupine's drawings
		err = writePage(f.page, &j)
	}
	if !f.ladder {
		j.Weaker = nil // it was only for the page
		for i := range j.Workloads {
			j.Workloads[i].Weaker = nil
		}
	}
	return j, err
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
