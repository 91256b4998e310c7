package command

import (
	"fmt"
	"os"
	"slices"

	"github.com/faultline-dev/faultline/cmd/faultline/internal/harness"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/watchdog"
	"github.com/faultline-dev/faultline/reports/live"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// supervises reports whether the command runs tests or reads untrusted files, and therefore needs a
// child process. In Go tests it returns false.
func (env *Env) supervises(args []string) bool {
	readers := []string{"check", "report", "compare", "merge"}
	asksForHelp := func(flag string) bool { return flag == "--help" || flag == "-h" || flag == "--"+helpAll }
	return env.harness == nil && len(args) > 0 && (runsTests(args) || slices.Contains(readers, args[0])) &&
		slices.Equal(args, os.Args[1:]) && !slices.ContainsFunc(flagsOf(args), asksForHelp)
}

// flagsOf returns the arguments that are flags.
func flagsOf(args []string) []string {
	if end := slices.Index(args, "--"); end >= 0 {
		args = args[:end]
	}
	return slices.DeleteFunc(slices.Clone(args), func(a string) bool { return len(a) < 2 || a[0] != '-' })
}

// runsTests reports whether the command runs tests.
func runsTests(args []string) bool {
	return len(args) > 0 && slices.Contains([]string{"run", "replay", "shrink", "suite", "hunt"}, args[0])
}

// supervise runs the command in a harness and returns the exit code.
func supervise(env *Env, args []string) int {
	code, crash, runs, err := harness.Run(args, env.Stderr)
	if err != nil {
		fmt.Fprintf(env.Stderr, "faultline: cannot start the process that runs tests: %v\n", err)
		return exit.Broken
	}
	if crash == "" {
		return code
	}
	fmt.Fprintf(env.Stderr, "faultline: %s\n", harness.CrashReason(crash))
	if len(runs) == 0 {
		fmt.Fprintln(env.Stderr, plain.Lines(crash)) // there is no run folder to which it could be written
	}
	if args[0] == "suite" || args[0] == "hunt" {
		fmt.Fprintln(env.Stderr, "faultline: add --resume to continue the "+args[0])
	}
	code = exit.Crashed
	for _, n := range runs {
		if finishInChild(n, crash) == exit.Anomalies {
			code = exit.Anomalies // the history up to the crash contains anomalies
		}
	}
	return code
}

// watchInput limits the time and memory of this process until stop is called. The limits grow with
// the size of the input at paths. They apply only in the supervised child process, not in Go tests.
func (env *Env) watchInput(paths ...string) (w *watchdog.Watchdog, stop func()) {
	w = watchdog.New(paths...)
	if env.harness == nil || env.Getenv(watchdog.TrustEnv) == "1" {
		return w, func() {}
	}
	return w, w.Start(env.complain)
}

// watchRuns returns a function that follows the progress of runs, one after another. While clients
// talk to servers, it lets this process crash if a driver takes too much memory. The supervisor then
// writes the results.
func (env *Env) watchRuns(others int) func(live.Snapshot) {
	var w *watchdog.Watchdog
	stop := func() {}
	return func(s live.Snapshot) {
		switch {
		case env.harness == nil || env.Getenv(watchdog.TrustEnv) == "1":
		case s.Milestone == live.Began:
			stop()
			w = watchdog.ForRun(others)
			stop = w.Start(func(error) {
				panic("the clients use too much memory, perhaps because of a server's replies; if you trust it, set " + watchdog.TrustEnv + "=1")
			})
		case s.Milestone == live.Recorded: // checkers have their own limits
			stop()
		case w != nil:
			w.Performed(s.OK + s.Fail + s.Info)
		}
	}
}
