package recorded

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/rundir"
)

// Groups returns the columns for reports.Compare, and all runs in them. Each path is a run, a history
// file, or a folder of runs, which yields one column per configuration. Runs and histories without
// stored results are checked first.
func Groups(ctx context.Context, lab faultline.Lab, paths []string, o Options) ([]reports.Group, []rundir.Results, error) {
	var groups []reports.Group
	var all []rundir.Results
	areRuns := map[int]bool{} // indices of the columns that contain runs
	for _, path := range onlyRuns(paths) {
		if found, err := ResultsIn(path); err == nil {
			for _, g := range reports.GroupByVersion(found) {
				areRuns[len(groups)] = true
				groups = append(groups, g)
			}
			all = append(all, found...)
			continue
		}
		r, err := resultsOf(ctx, lab, path, o)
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
func resultsOf(ctx context.Context, lab faultline.Lab, path string, o Options) (rundir.Results, error) {
	folder, err := rundir.Open(path)
	if err != nil {
		return rundir.Results{}, err
	}
	if folder.Path != "" {
		if r, err := folder.Results(); err == nil || !errors.Is(err, os.ErrNotExist) {
			return r, err
		}
	}
	o.Weaker = true
	c, err := Check(ctx, lab, path, o)
	if err != nil {
		return rundir.Results{}, err
	}
	return c.Results()
}

// ResultsIn returns the results of all runs in a folder.
func ResultsIn(dir string) ([]rundir.Results, error) {
	files, err := fs.Glob(os.DirFS(dir), "*/"+rundir.ResultsFile)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	var all []rundir.Results
	for _, file := range files {
		file = filepath.Join(dir, file)
		if fi, err := os.Lstat(filepath.Dir(file)); err != nil || !fi.IsDir() {
			continue // a link, such as "latest", or one that leads out of dir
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
