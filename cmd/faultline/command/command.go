// Package command implements faultline's command line. Import it to build a binary with additional
// systems, workloads and faults:
//
//	func main() {
//		env := command.Default()
//		env.Systems = append(env.Systems, mystore.System())
//		os.Exit(command.Main(os.Args[1:], env))
//	}
package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/all"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/harness"
	"github.com/faultline-dev/faultline/internal/base/build"
	"github.com/faultline-dev/faultline/internal/suites/shards"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// Env contains everything that commands use: the systems, workloads and faults that they can test,
// and their input and output.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Getenv         func(string) string
	// Terminal is true if Stderr is a terminal.
	Terminal bool
	// Size returns the terminal's current number of columns and rows, or 0 if unknown.
	Size func() (columns, rows int)

	faultline.Lab

	// args are the arguments of the command.
	args []string
	// code is the exit code if a command ends without an error.
	code int
	// harness is set only in the child process that runs the tests; see supervise.
	harness *harness.Harness
}

// Default returns the Env of the faultline binary.
func Default() Env {
	return Env{
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr,
		Getenv: os.Getenv, Terminal: isTerminal(os.Stderr),
		Size: func() (int, int) { return sizeOf(os.Stderr) },
		Lab:  all.Lab(),
	}
}

// size returns the size of the terminal, or a default if it is unknown.
func (env *Env) size() (columns, rows int) {
	if env.Size != nil {
		columns, rows = env.Size()
	}
	if columns <= 0 || rows <= 0 {
		return 80, 24
	}
	return columns, rows
}

// color reports whether output on standard output is coloured.
func (env *Env) color() bool {
	f, ok := plain.Raw(env.Stdout).(*os.File)
	return ok && isTerminal(f) && env.Getenv("NO_COLOR") == ""
}

// width returns the number of columns of standard output, or 0 if it is not a terminal.
func (env *Env) width() int {
	f, ok := plain.Raw(env.Stdout).(*os.File)
	if !ok || !isTerminal(f) {
		return 0
	}
	columns, _ := sizeOf(f)
	return columns
}

// screen says how to write text on standard output.
func (env *Env) screen() render.Screen { return env.textOptions(false).Screen() }

// print writes a block on standard output.
func (env *Env) print(b render.Block) error {
	return render.Document{b}.WriteText(env.Stdout, env.screen())
}

func isTerminal(f *os.File) bool { return term.IsTerminal(int(f.Fd())) && os.Getenv("TERM") != "dumb" }

// Main runs one command and returns its exit code. After a first signal, such as Ctrl-C, the
// command stops the test and writes its report. A second signal ends the process immediately.
//
// Tests run in a child process, so that this process can report a crash.
func Main(args []string, env Env) int {
	build.SetCommand()
	standard := env.Stderr == io.Writer(os.Stderr)
	env.args = args
	if len(args) == 0 || args[0] != "agent" { // an agent's environment can come from a hostile image
		env.harness = harness.Attach()
	}
	if env.harness != nil && standard { // Attach has replaced os.Stderr
		env.Stderr, env.Terminal = os.Stderr, isTerminal(os.Stderr)
	}
	// Logs mix both streams, and a server's error message must not look like a result to `merge`.
	env.Stdout, env.Stderr = plain.NewWriter(env.Stdout), plain.NewWriter(plain.Without(env.Stderr, shards.Field))
	for _, flag := range flagsOf(args) {
		if _, err := os.Lstat(flag); err == nil { // a pattern such as *.json can match a hostile file's name
			fmt.Fprintf(env.Stderr, "faultline: %q is both a flag and the name of a file; remove the file, or put -- before the files\n", flag)
			return exit.Usage
		}
	}
	if env.supervises(args) {
		return supervise(&env, args)
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	stopSignals := onSignals(cancel, env.Stderr, env.harness, runsTests(args))
	defer stopSignals()

	for i, e := range env.Environments {
		if e.Owned != nil { // the containers belong to the process that the user started, not to this child
			env.Environments = slices.Clone(env.Environments)
			env.Environments[i] = e.Owned(env.harness.Owner())
		}
	}
	root := newRootCmd(&env)
	root.SetArgs(args)
	root.SetIn(env.Stdin)
	root.SetOut(env.Stdout)
	root.SetErr(env.Stderr)
	correctBashCompletion(root)
	cmd, err := root.ExecuteContextC(ctx)
	if err != nil && !unread(err) {
		env.complain(err)
		var coded *exit.Error
		if !errors.As(err, &coded) && !cmd.HasParent() {
			return exit.Usage // cobra found invalid arguments before any command ran
		}
		return exit.Code(err)
	}
	return env.code
}

// complain prints an error to Stderr. It prints nothing if the error's text is empty.
func (env *Env) complain(err error) {
	if text := err.Error(); text != "" {
		fmt.Fprintf(env.Stderr, "faultline: %s\n", plain.Lines(checker.Short(text)))
	}
}

// The environments that `faultline doctor` checks.
const (
	onSim    = "sim"
	onLocal  = "local"
	onDocker = "docker"
)

// echoTime is how long after a signal another one counts as the same. The command timeout, for example, signals
// the process and then its group.
const echoTime = time.Second

// quitsNow reports whether a signal that comes some time after the first one asks to quit without a report. A terminal
// that is closed sends several SIGHUP.
func quitsNow(s os.Signal, after time.Duration) bool { return s != syscall.SIGHUP && after >= echoTime }

func onSignals(cancel context.CancelFunc, stderr io.Writer, h *harness.Harness, testing bool) (stop func()) {
	signals := make(chan os.Signal, 4)
	done := make(chan struct{})
	received, report := signals, ""
	if testing {
		report = " and writing the report"
	}
	if h != nil {
		received = make(chan os.Signal, 1) // never read: this process ignores signals, since the supervisor forwards them
		go h.Signals(signals)
	}
	harness.Notify(received)
	pipes := make(chan os.Signal, 1) // never read; without this channel, writing to a closed standard output would end the process
	signal.Notify(pipes, syscall.SIGPIPE)
	go func() {
		var stopped time.Time
		for {
			select {
			case <-done:
				return
			case s := <-signals:
				switch {
				case stopped.IsZero():
					fmt.Fprintf(stderr, "faultline: %v: stopping%s; Ctrl-C again to quit now\n", s, report)
					cancel()
					stopped = time.Now()
				case quitsNow(s, time.Since(stopped)):
					fmt.Fprintln(stderr, "faultline: quitting now; `faultline doctor` lists leftovers")
					os.Exit(exit.Broken) //nolint:forbidigo // the user asked for this with a second signal
				}
			}
		}
	}()
	return func() { signal.Stop(received); signal.Stop(pipes); close(done) }
}

// untilSignal calls f, which may block on input forever. If a signal cancels ctx, untilSignal
// returns an error without waiting for f.
func untilSignal(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return exit.Brokenf("interrupted while reading the input")
	}
}

// unread reports whether err only means that nobody reads the output any more, as in `faultline
// list systems | head -1`.
func unread(err error) bool {
	if all, ok := err.(interface{ Unwrap() []error }); ok {
		return !slices.ContainsFunc(all.Unwrap(), func(e error) bool { return !unread(e) })
	}
	e, ok := errors.AsType[*fs.PathError](err)
	if !ok || e.Path != os.Stdout.Name() && e.Path != os.Stderr.Name() {
		return false
	}
	return errors.Is(e, syscall.EPIPE) || errors.Is(e, syscall.EIO)
}

func newRootCmd(env *Env) *cobra.Command {
	root := &cobra.Command{
		Use:   "faultline",
		Short: "Test the consistency of distributed systems under faults",
		Long: `Faultline tests whether a distributed system keeps its promises. It injects faults while clients
use the system, and checks whether a correct system could have given the same answers.

Exit codes: 0 VALID or PASS, 1 INVALID or FAIL, 2 UNKNOWN (too little was tested), 253 faultline
crashed, 254 bad input, 255 ERROR (the system could not be tested).`,
		Example: `  faultline suite core             test a lock, a register and a cache on four systems
  faultline suite mine.yaml        run your own list of tests, or compare configurations
  faultline run --system etcd      run one test
  faultline run --bug stale-read   see what a bug looks like; needs no Docker`,
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          noArgs,
	}
	version := root.Flags().Bool("version", false, "print faultline's version")
	root.RunE = func(cmd *cobra.Command, _ []string) error {
		if *version {
			return printVersion(env.Stdout)
		}
		return cmd.Help()
	}
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return exit.Usagef("%w; see `%s --help`", flagMistake(cmd, err), cmd.CommandPath())
	})
	root.PersistentPreRun = env.warnOfMistakes
	for _, c := range commands(env) {
		c.Args = usageArgs(env, c)
		onlyOnce(c.Flags())
		env.completeFlags(c)
		root.AddCommand(c)
	}
	addHelpFlags(root)
	root.SetUsageFunc(env.printUsage)
	root.SetHelpFunc(env.printHelp)
	return root
}

// usageArgs wraps a command's argument validation so that it fails with a usage error (exit code
// 254).
func usageArgs(env *Env, c *cobra.Command) cobra.PositionalArgs {
	check := c.Args
	return func(cmd *cobra.Command, args []string) error {
		if err := faultsMistake(env, cmd); err != nil {
			return err
		}
		switch {
		case check != nil:
			if check(cmd, args) != nil {
				return wrongArguments(cmd, args)
			}
		case c.HasSubCommands():
			return noArgs(cmd, args)
		case len(args) > 0:
			return extraArgument(env, cmd, args)
		}
		return nil
	}
}

// noArgs rejects an unknown subcommand with an error that lists the existing ones.
func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
	}
	return exit.Usagef("%w", options.Unknown("command", args[0], names))
}

// commands returns all subcommands. Each has its own file.
func commands(env *Env) []*cobra.Command {
	return append([]*cobra.Command{
		newRunCmd(env),
		newHuntCmd(env),
		newInitCmd(env),
		newReplayCmd(env),
		newShrinkCmd(env),
		newCheckCmd(env),
		newPorcupineCmd(env),
		newCompareCmd(env),
		newReportCmd(env),
		newServeCmd(env),
		newSuiteCmd(env),
		newMergeCmd(env),
		newGenCmd(env),
		newListCmd(env),
		newNodeCmd(env),
		newGuardCmd(env),
		newCrashedCmd(env),
		newVersionCmd(env),
	}, containerCommands(env)...)
}
