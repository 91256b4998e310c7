package recorded

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Runs are the runs and histories at some paths.
type Runs struct {
	// Groups are the columns for reports.Compare.
	Groups []reports.Group
	// Killed has the folders of the runs that have not ended. Groups includes those that have a history.
	Killed []string
}

// Collect reads runs, history files, and folders of runs, which yield one column per configuration. Runs and histories
// without stored results are checked first.
func Collect(ctx context.Context, lab faultline.Lab, paths []string, o Options) (all Runs, _ error) {
	for _, path := range onlyRuns(paths) {
		folders := runsIn(path)
		if folders == nil {
			g, err := all.read(ctx, lab, path, o)
			if err != nil {
				return all, err
			}
			all.Groups = append(all.Groups, g)
			continue
		}
		var found []reports.Group
		for _, folder := range folders {
			g, err := all.read(ctx, lab, folder, o)
			if errors.Is(err, fs.ErrNotExist) { // it has not even begun its history
				all.Killed = append(all.Killed, folder)
			} else if err != nil {
				return all, err
			}
			found = append(found, g)
		}
		all.Groups = append(all.Groups, reports.GroupByCluster(found...)...)
	}
	nameColumns(all.Groups)
	return all, nil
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

// read returns a group with the stored results of a run. If there are none, it checks the run or history.
func (all *Runs) read(ctx context.Context, lab faultline.Lab, path string, o Options) (reports.Group, error) {
	folder, err := rundir.Open(path)
	if err != nil {
		return reports.Group{}, err
	}
	r, err := folder.Results()
	if folder.Path == "" || errors.Is(err, fs.ErrNotExist) {
		r, err = all.check(ctx, lab, path, o)
	}
	if err != nil {
		return reports.Group{}, err
	}
	if target, err := filepath.EvalSymlinks(path); err == nil { // resolve runs/latest
		path = target
	}
	return reports.Group{Name: filepath.Base(path), Runs: []rundir.Results{r}, Folders: []string{folder.Path}}, nil
}

func (all *Runs) check(ctx context.Context, lab faultline.Lab, path string, o Options) (rundir.Results, error) {
	o.Weaker = true
	c, err := Check(ctx, lab, path, o)
	if err != nil {
		return rundir.Results{}, err
	}
	if c.Run != nil && slices.ContainsFunc(c.Histories(), func(own Checked) bool { return own.History == nil || !own.History.Ended }) {
		all.Killed = append(all.Killed, path)
	}
	return c.Results()
}

// runsIn returns the folders of the runs in a folder, also of those that have no results.
func runsIn(dir string) (folders []string) {
	entries, _ := os.ReadDir(dir) // the caller takes any other path for a run or a history, and reports what is wrong with it
	for _, entry := range entries {
		folder := filepath.Join(dir, entry.Name())
		has := func(name string) bool {
			_, err := os.Lstat(filepath.Join(folder, name))
			return err == nil
		}
		if entry.IsDir() && (has(rundir.TestFile) || has(rundir.ResultsFile)) { // a link, such as "latest", is no folder
			folders = append(folders, folder)
		}
	}
	return folders
}
