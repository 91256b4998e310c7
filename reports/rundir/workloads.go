package rundir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause/way"
)

// WorkloadsDir is part of a run with several workloads. It has a folder for each, which is that of an ordinary run.
const WorkloadsDir = "workloads"

// A WorkloadResult is the outcome of one workload in a run with several. The workload's own folder has the details.
type WorkloadResult struct {
	Workload string          `json:"workload"`
	Verdict  checker.Verdict `json:"verdict"`
	// Reason explains an unknown verdict. After an invalid one, it says why further anomalies could have been missed.
	Reason  string                   `json:"reason,omitempty"`
	Ops     Count                    `json:"ops"`
	Totals  map[string]checker.Total `json:"totals,omitempty"`
	Damage  map[string]Damage        `json:"damage,omitempty"`
	Classes []ClassCount             `json:"classes,omitempty"`
	Ways    []way.Tested             `json:"ways,omitempty"`
}

// WorkloadDir returns the folder of a workload, relative to that of its run, with slashes.
func WorkloadDir(workload string) string {
	return WorkloadsDir + "/" + strings.ReplaceAll(fileName(workload), ".", "_")
}

// Several reports whether the run has several workloads, each with its own folder.
func (t Test) Several() bool { return strings.Contains(t.Workload, ",") }

// CreateFor creates the folder of one workload.
func (f *Folder) CreateFor(workload string) (*Folder, error) {
	path := filepath.Join(f.Path, WorkloadDir(workload))
	if err := os.MkdirAll(path, 0o755); err != nil { //nolint:gosec // runs are for everyone to read
		return nil, fmt.Errorf("cannot make %s: %w", path, cause(err))
	}
	return &Folder{Path: path, history: filepath.Join(path, HistoryFile)}, nil
}

// OpenFor opens the folder of one workload.
func (f *Folder) OpenFor(workload string) (*Folder, error) {
	path := filepath.Join(f.Path, WorkloadDir(workload))
	if leavesFolder(filepath.Dir(path)) || leavesFolder(path) {
		return nil, fmt.Errorf("%s is missing, or is a link to another folder", path)
	}
	return Open(path)
}

// Workloads opens the folder of each workload. The folder of a run with one workload is that workload's.
func (f *Folder) Workloads() (all []*Folder, _ error) {
	t, err := f.Test()
	if err != nil {
		return nil, err
	}
	if !t.Several() {
		return []*Folder{f}, nil
	}
	for name := range strings.SplitSeq(t.Workload, ",") {
		own, err := f.OpenFor(name)
		if err != nil {
			return nil, err
		}
		all = append(all, own)
	}
	return all, nil
}

// LinkNodes gives the folder the files that describe the nodes of another one. They take no further space, unless the
// file system has no hard links.
func (f *Folder) LinkNodes(from *Folder) error {
	link := func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		to := filepath.Join(f.Path, strings.TrimPrefix(path, from.Path))
		if entry.IsDir() {
			return os.MkdirAll(to, 0o755) //nolint:gosec // as above
		}
		if os.Link(path, to) == nil { //nolint:gosec // this process has written both folders
			return nil
		}
		content, err := os.ReadFile(path)                         //nolint:gosec // as above
		return errors.Join(err, os.WriteFile(to, content, 0o644)) //nolint:gosec // as above
	}
	for _, name := range []string{NodesDir, NodesFile} {
		path := filepath.Join(from.Path, name)
		if !exists(path) {
			continue
		}
		if err := filepath.WalkDir(path, link); err != nil {
			return err
		}
	}
	return nil
}
