package command

import (
	"context"
	"io"
	"net/url"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/cmd/faultline/recorded"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/serve"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

type compareFlags struct {
	checkFlags
	html, baseline string
	served         string // the folder that `faultline serve` shows, if that has started the command
	gates          []string
	verbose        bool
}

func newCompareCmd(env *Env) *cobra.Command {
	var f compareFlags
	c := &cobra.Command{
		Use:   "compare RUN|HISTORY|DIR…",
		Short: "Compare runs: consistency, anomalies, availability, staleness",
		Long: `Compare prints one row for each configuration: what it promises, the strongest
consistency model that held, its stale reads and lost writes, and which side of a
partition stayed available. What the runs could not have shown is "not tested", with the
reason. --verbose adds all figures. --html also draws the models, latency against
staleness, what each side of the partitions did, and a witness for each violation.

To run several configurations under the same partitions and compare them in one step, write a
suite file with 'compare: true'; see 'faultline suite --help'.

Locks and caches get another table: what went wrong when the leader or a holder was cut
off, in a crash, or with wrong clocks. Runs that differ only in their faults share a row.

Histories without results are checked first. For a folder of runs it includes all runs in
it, grouped by what they tested, and gives the counts of the worst run. Each workload gets
its own table, whose configurations are named by what differs, such as the number of
nodes. Latencies and outages on an overloaded machine do not count.

With --baseline it exits with 1 if a verdict or a consistency model is significantly
worse than in the runs of that folder. --gate does the same for any figure of --verbose.
Both need several runs on each side; if there are too few, compare prints how many
to record. It exits with 2 if a test of the baseline is missing, or if a run was killed
or has no verdict any more.`,
		Example: `  faultline run --system etcd --nemesis partition --runs runs/reads
  faultline run --system etcd --nemesis partition --runs runs/reads --opt reads=serializable
  faultline compare --html compare.html runs/reads
  faultline compare --baseline last-release/ --gate "stale reads" runs/`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.parse(cmd); err != nil {
				return err
			}
			return compareRuns(cmd.Context(), env, &f, args)
		},
	}
	f.add(c)
	c.Flags().BoolVar(&f.json, "json", false, "print the comparison as JSON, and nothing else")
	c.Flags().BoolVar(&f.verbose, "verbose", false, "also print each model, and all figures such as latencies")
	c.Flags().StringVar(&f.html, "html", "", "write the comparison to this file as one HTML page, with its drawings and witnesses")
	c.Flags().StringVar(&f.baseline, "baseline", "", "compare with the earlier runs in this folder; exit 1 if a verdict or consistency model is worse now")
	c.Flags().StringArrayVar(&f.gates, "gate", nil, "with --baseline: also exit 1 if this figure is worse, e.g. \"stale reads\"; repeatable")
	c.Flags().StringVar(&f.served, "served", "", "link to the runs as 'faultline serve' shows them for this folder")
	_ = c.Flags().MarkHidden("served") // fails only for an unknown flag
	return c
}

func compareRuns(ctx context.Context, env *Env, f *compareFlags, args []string) error {
	defer f.watch(env, append([]string{f.baseline}, args...))()
	if err := claimOutputs(append([]string{f.baseline}, args...), output{"--html", f.html}); err != nil {
		return err
	}
	if f.baseline == "" && len(f.gates) > 0 {
		return exit.Usagef("--gate needs a folder of earlier runs; add --baseline DIR")
	}
	runs, err := recorded.Collect(ctx, env.Lab, args, f.options())
	if err != nil {
		return &exit.Error{Code: exit.Usage, Err: err}
	}
	groups, base := runs.Groups, reports.Baseline{Worse: []reports.Regression{}}
	if f.baseline != "" {
		if base, err = compareWith(ctx, env, f, runs); err != nil {
			return exit.Usagef("--baseline %s: %w", f.baseline, err)
		}
	}
	var pageDir string
	if f.served != "" {
		linkPages(groups, f.served, serve.RunsPath)
	} else if f.html != "" {
		pageDir = filepath.Dir(f.html)
		linkPages(groups, pageDir, "")
	}
	c := reports.Compare(groups)
	for _, folder := range runs.Killed {
		c.Limits = slices.Insert(c.Limits, 0, render.Statement{Kind: render.Warning, Rank: render.Limit, Text: folder + ": " + killedReason + "."})
	}
	if f.html != "" {
		c.Dir = pageDir
		if err := writeFile(f.html, func(w io.Writer) error { return reports.WriteCompareHTML(w, c, base) }); err != nil {
			return err
		}
	}
	env.code = exit.Of(base.Verdict())
	if f.json {
		return printJSON(env.Stdout, struct {
			reports.Comparison
			reports.Baseline
		}{c, base})
	}
	var figures render.Document
	if f.verbose {
		figures = c.Figures()
	} else {
		c.Limits = c.Limits.Within(limitLines, env.screen(), "--verbose lists them all.")
	}
	return env.print(render.Document{c.Document(), figures, base.Document()})
}

// limitLines leaves room for a table on the same screen.
const limitLines = 10

// linkPages gives each run that has a report its address: the prefix, and its path as seen from the folder dir.
func linkPages(groups []reports.Group, dir, prefix string) {
	dir, _ = filepath.Abs(dir) // without a working directory, Rel fails too
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		dir = target
	}
	for i, g := range groups {
		groups[i].Pages = make([]string, len(g.Runs))
		for k, folder := range g.Folders {
			report, _ := filepath.Abs(filepath.Join(folder, rundir.IndexFile))
			target, err := filepath.EvalSymlinks(report)
			if folder == "" || err != nil {
				continue
			}
			if path, err := filepath.Rel(dir, target); err == nil {
				groups[i].Pages[k] = (&url.URL{Path: prefix + filepath.ToSlash(path)}).String()
			}
		}
	}
}

// compareWith compares runs with the baseline. A killed run on either side lets the comparison not pass.
func compareWith(ctx context.Context, env *Env, f *compareFlags, now recorded.Runs) (reports.Baseline, error) {
	before, err := recorded.Collect(ctx, env.Lab, []string{f.baseline}, f.options())
	if err != nil {
		return reports.Baseline{}, err
	}
	base, err := reports.CompareBaseline(before.Groups, now.Groups, f.gates)
	for _, folder := range slices.Concat(before.Killed, now.Killed) {
		base.Uncompared = append(base.Uncompared, folder+": "+killedReason+"; repeat it, and remove this folder")
	}
	return base, err
}
