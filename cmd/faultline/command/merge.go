package command

import (
	"context"
	"encoding/json"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/cmd/faultline/internal/harness"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/internal/suites/shards"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

type mergeFlags struct {
	junit, html, runs    string
	json, shrink, canary bool
}

func newMergeCmd(env *Env) *cobra.Command {
	var f mergeFlags
	c := &cobra.Command{
		Use:   "merge DIR|FILE|-…",
		Short: "Merge the results of several machines into one",
		Long: `Merge reads the results of all shards and prints one result. Each shard is a run of
'faultline run --seeds A..B --json' or 'faultline suite --json' with its own --shard.
The input can be logs: merge skips all other lines. A dash stands for standard input.
The inputs can also all be folders of 'faultline hunt'.

Failures with the same workload and anomalies form a group. Merge shows the 5 seeds of
each group that failed soonest.

Runs with a planted bug (--bug) are canaries: if they find nothing, merge fails,
because the other runs would not have found a bug either.

Exit codes: 0 all as expected, 1 anomalies or a canary that found nothing, 2 an unknown
verdict, 254 bad input, such as a shard with two results, 255 a shard has no result, or
a test could not be performed.`,
		Example: `  faultline merge results/
  faultline merge --junit junit.xml --html merged.html shard-*.json
  kubectl logs -l app=seeds --tail=-1 --max-log-requests=20 | faultline merge --canary -`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return merge(cmd.Context(), env, f, args) },
	}
	c.Flags().StringVar(&f.junit, "junit", "", "write JUnit XML to this file")
	c.Flags().StringVar(&f.html, "html", "", "write an HTML page to this file")
	c.Flags().BoolVar(&f.json, "json", false, "print the merged results as JSON, and nothing else")
	c.Flags().BoolVar(&f.canary, "canary", false, "require that at least one shard ran with a planted bug")
	c.Flags().BoolVar(&f.shrink, "shrink", false, "for each kind of failure, repeat one simulated run on this machine and shrink it")
	c.Flags().StringVar(&f.runs, "runs", "runs", "with --shrink: folder for the results of runs")
	return c
}

func merge(ctx context.Context, env *Env, f mergeFlags, args []string) error {
	if err := claimOutputs(args, output{"--junit", f.junit}, output{"--html", f.html}); err != nil {
		return err
	}
	w, stop := env.watchInput(args...)
	defer stop()
	if hunt.Is(args[0]) {
		return mergeHunts(env, f, args)
	}
	var sum shards.Summary
	err := untilSignal(ctx, func() (err error) { sum, err = readShards(w.Counted(env.Stdin), f.canary, args); return err })
	if err != nil {
		return &exit.Error{Code: exit.Usage, Err: err}
	}
	if f.shrink {
		stop() // the watchdog limits only reading, not shrinking
		l, end := env.lab(view{runs: f.runs, json: f.json}, harness.Note{})
		if err := sum.Shrink(ctx, l); err != nil {
			env.complain(err)
		}
		end()
	}
	env.code = suites.Conclude("", sum.States()...).ExitCode
	if f.junit != "" {
		err = writeFile(f.junit, sum.WriteJUnit)
	}
	if f.html != "" {
		err = errors.Join(err, writeFile(f.html, sum.WriteHTML))
	}
	if f.json {
		return errors.Join(err, json.NewEncoder(env.Stdout).Encode(sum))
	}
	screen := env.screen()
	if screen.Piped { // scripts search the log for reasons such as a missing shard
		screen.Width = 0
	}
	return errors.Join(err, sum.Text(screen).WriteText(env.Stdout, screen))
}

func readShards(stdin io.Reader, canary bool, args []string) (shards.Summary, error) {
	m := shards.Merger{Canary: canary}
	for _, name := range args {
		var err error
		if name == "-" {
			err = m.Read(stdin, "standard input")
		} else {
			err = m.Open(name)
		}
		if err != nil {
			return shards.Summary{}, err
		}
	}
	return m.Merge()
}
