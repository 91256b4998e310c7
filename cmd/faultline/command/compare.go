package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/internal/exit"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/rundir"
)

type compareFlags struct {
	checkFlags
	html, baseline string
	gates          []string
}

func newCompareCmd(env *Env) *cobra.Command {
	var f compareFlags
	c := &cobra.Command{
		Use:   "compare RUN|HISTORY|DIR…",
		Short: "Compare runs: consistency, anomalies, availability, staleness",
		Long: `Compare prints a table of runs. Histories without results are checked first. For a
folder of runs it includes all runs in it, grouped by what they tested.

With --baseline it exits with 1 if a verdict or a consistency model is significantly
worse than in the runs of that folder. --gate does the same for a figure of the table.
Both need several runs on each side; if there are too few, compare prints how many
to record.`,
		Example: `  faultline compare runs/etcd-register-*
  faultline compare --html compare.html --baseline last-release/ runs/
  faultline compare --baseline last-release/ --gate "stale reads" runs/`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.parse(cmd, env); err != nil {
				return err
			}
			return compareRuns(cmd.Context(), env, &f, args)
		},
	}
	f.add(c)
	c.Flags().BoolVar(&f.json, "json", false, "print the comparison as JSON, and nothing else")
	c.Flags().StringVar(&f.html, "html", "", "write the comparison as an HTML page to this file")
	c.Flags().StringVar(&f.baseline, "baseline", "", "compare with the earlier runs in this folder; exit 1 if a verdict or consistency model is worse now")
	c.Flags().StringArrayVar(&f.gates, "gate", nil, "with --baseline: also exit 1 if this figure is worse, e.g. \"stale reads\"; repeatable")
	return c
}

func compareRuns(ctx context.Context, env *Env, f *compareFlags, args []string) error {
	defer f.watch(env, append([]string{f.baseline}, args...))()
	groups, runs, err := f.groups(ctx, args)
	if err != nil {
		return &exit.Error{Code: exit.Usage, Err: err}
	}
	base := reports.Baseline{Worse: []reports.Regression{}}
	if f.baseline != "" {
		if base, err = compareWith(env, f, runs); err != nil {
			return err
		}
	} else if len(f.gates) > 0 {
		return exit.Usagef("--gate needs a folder of earlier runs; add --baseline DIR")
	}
	c := reports.Compare(groups)
	if f.html != "" {
		if err := writeFile(f.html, func(w io.Writer) error { return reports.WriteCompareHTML(w, c, base) }); err != nil {
			return err
		}
	}
	if len(base.Worse) > 0 {
		env.code = exit.Anomalies
	}
	if f.json {
		e := json.NewEncoder(env.Stdout)
		e.SetIndent("", "  ")
		return e.Encode(struct {
			reports.Comparison
			reports.Baseline
		}{c, base})
	}
	return reports.WriteCompareText(env.Stdout, c, base)
}

// compareWith compares runs with earlier runs of the same configurations. It prints the
// configurations that have no earlier run. If none has an earlier run, it returns an error.
func compareWith(env *Env, f *compareFlags, runs []rundir.Results) (reports.Baseline, error) {
	before, err := resultsIn(f.baseline)
	if err != nil {
		return reports.Baseline{}, &exit.Error{Code: exit.Usage, Err: err}
	}
	base, err := reports.CompareBaseline(before, runs, f.gates)
	if err != nil {
		return base, exit.Usagef("--gate: %w", err)
	}
	for _, kind := range base.New {
		fmt.Fprintf(env.Stderr, "the baseline has no run to compare with %s\n", kind)
	}
	if len(base.New) == len(reports.GroupByKind(runs)) {
		return base, exit.Usagef("--baseline %s: none of its runs has the same system, workload and options as a given run", f.baseline)
	}
	return base, nil
}

// groups returns the columns of the comparison. Each column contains a run, several runs with the
// same configuration, or a history, which groups checks first.
func (f *compareFlags) groups(ctx context.Context, args []string) ([]reports.Group, []rundir.Results, error) {
	var groups []reports.Group
	var all []rundir.Results
	areRuns := map[int]bool{} // indices of the columns that contain runs
	for _, path := range onlyRuns(args) {
		if found, err := resultsIn(path); err == nil {
			for _, g := range reports.GroupByVersion(found) {
				areRuns[len(groups)] = true
				groups = append(groups, g)
			}
			all = append(all, found...)
			continue
		}
		r, err := f.resultsOf(ctx, path)
		if err != nil {
			return nil, nil, err
		}
		if target, err := filepath.EvalSymlinks(path); err == nil { // resolve runs/latest
			path = target
		}
		areRuns[len(groups)] = r.System != ""
		groups = append(groups, reports.Group{Name: filepath.Base(path), Runs: []rundir.Results{r}})
		all = append(all, r)
	}
	for i, name := range differing(groups) {
		if areRuns[i] && name != "" {
			groups[i].Name = name
		}
	}
	return groups, all, nil
}

// onlyRuns removes folders of suites from paths. It also removes the link runs/latest if paths
// contains the run itself.
func onlyRuns(paths []string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
		if _, err := os.Stat(filepath.Join(path, rundir.SuiteFile)); err == nil {
			return true
		}
		target, err := filepath.EvalSymlinks(path)
		return err == nil && filepath.Base(path) == rundir.Latest && slices.ContainsFunc(paths, func(other string) bool {
			run, err := filepath.EvalSymlinks(other)
			return err == nil && other != path && run == target
		})
	})
}

// differing returns a name for each column: the options in which the columns differ, for example
// "reads=local". The name is "" if it would not be unique.
func differing(groups []reports.Group) []string {
	names, columns, same := make([]string, len(groups)), map[string]int{}, map[string]int{}
	words := func(g reports.Group) []string { return strings.Fields(reports.GroupByVersion(g.Runs[:1])[0].Name) }
	for _, g := range groups {
		for _, w := range words(g) {
			columns[w]++
		}
	}
	for i, g := range groups {
		names[i] = strings.Join(slices.DeleteFunc(words(g), func(w string) bool { return columns[w] == len(groups) }), " ")
		same[names[i]]++
	}
	for i, n := range names {
		switch {
		case same[n] > 1:
			names[i] = ""
		case n == "" && len(groups) > 1:
			names[i] = "default options"
		}
	}
	return names
}

// resultsOf returns the stored results of a run. If there are none, it checks the run or history.
func (f *compareFlags) resultsOf(ctx context.Context, path string) (rundir.Results, error) {
	folder, err := rundir.Open(path)
	if err != nil {
		return rundir.Results{}, err
	}
	if folder.Path != "" {
		if r, err := folder.Results(); err == nil || !errors.Is(err, os.ErrNotExist) {
			return r, err
		}
	}
	f.ladder = true
	j := f.one(ctx, path)
	if j.err != nil {
		return rundir.Results{}, j.err
	}
	return j.results()
}

// resultsIn returns the results of all runs in a folder.
func resultsIn(dir string) ([]rundir.Results, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*", rundir.ResultsFile))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	var all []rundir.Results
	for _, file := range files {
		if filepath.Base(filepath.Dir(file)) == rundir.Latest {
			continue
		}
		folder, err := rundir.Open(filepath.Dir(file))
		if err != nil {
			return nil, err
		}
		r, err := folder.Results()
		if err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s contains no runs with results", dir)
	}
	return all, nil
}

// writeFile writes a file to a path that the user specified.
func writeFile(path string, fill func(io.Writer) error) (err error) {
	f, err := os.Create(path)
	if err != nil {
		return exit.Usagef("cannot write %s: %w", path, err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return fill(f)
}
