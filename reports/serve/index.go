package serve

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// maxResults is the maximum size of a results.json in bytes. Reading it can take 40 times as much
// memory.
const maxResults = 4 << 20

// maxListed limits the cached size of each run, in bytes. Without a limit, thousands of links to
// one large file could exhaust memory.
const maxListed = 32 << 10

// entry is a run in the folder that the server shows.
type entry struct {
	Name    string
	Results rundir.Results // in the cache, without the fields that the list of runs does not show
	Err     error          // reason why the results cannot be read, or nil

	sentence string // the headline, a newline and the details; empty in lists

	mod  time.Time
	size int64
}

// Verdict returns the verdict, or "broken" if the results cannot be read.
func (e *entry) Verdict() string {
	switch {
	case e.Err != nil:
		return broken
	case e.Results.Error != "":
		return "error"
	}
	return e.Results.Verdict.String()
}

// Target returns the file that a click on the run opens: its report, or "" for the page with its files.
func (e *entry) Target() string {
	if e.Err != nil {
		return ""
	}
	return rundir.IndexFile
}

// maxCached is the maximum number of runs in the cache.
const maxCached = 10_000

// index is a cache of the runs. For each run, it keeps only what the list of runs shows. It reads a
// run again when its results.json has changed.
type index struct {
	root *os.Root
	mu   sync.Mutex
	seen map[string]*entry
}

func newIndex(root *os.Root) *index { return &index{root: root, seen: map[string]*entry{}} }

// runs returns the named runs. Only the fields needed for the list page are set.
func (x *index) runs(names []string) (all []*entry) {
	for _, name := range names {
		all = append(all, x.listed(name))
	}
	return all
}

// listed returns the run with the given name, from the cache if possible.
func (x *index) listed(name string) *entry {
	x.mu.Lock()
	defer x.mu.Unlock()
	if e := x.seen[name]; e != nil {
		fi, err := x.root.Stat(path.Join(name, rundir.ResultsFile))
		if err == nil && e.mod.Equal(fi.ModTime()) && e.size == fi.Size() {
			return e
		}
		delete(x.seen, name)
	}
	e := x.get(name)
	if e.mod.IsZero() {
		return e // not kept in memory, since there are no results yet
	}
	r := e.Results
	e.sentence = ""
	b, _ := json.Marshal(rundir.Results{ // cannot fail: the values came from JSON
		Verdict: r.Verdict, Error: r.Error, System: r.System, Version: r.Version, Bug: r.Bug, Workload: r.Workload,
		Nemesis: r.Nemesis, Drawn: r.Drawn, Options: r.Options, On: r.On, Started: r.Started, Duration: r.Duration,
		Settings: r.Settings, Nodes: r.Nodes, Concurrency: r.Concurrency, Image: r.Image, Binary: r.Binary, Client: r.Client,
		Ops: rundir.Ops{Count: r.Ops.Count}, Totals: r.Count(), Damage: r.Violations(),
	})
	// Keep a decoded copy, since the original can refer to much more memory than it shows.
	if e.Results = (rundir.Results{}); len(b) > maxListed || json.Unmarshal(b, &e.Results) != nil {
		e.Err = fmt.Errorf("%s: the description of the run has more than %d bytes", rundir.ResultsFile, maxListed)
	}
	if len(x.seen) >= maxCached {
		clear(x.seen)
	}
	x.seen[name] = e
	return e
}

// get reads the run with the given name.
func (x *index) get(name string) *entry {
	fi, err := x.root.Stat(path.Join(name, rundir.ResultsFile))
	if errors.Is(err, fs.ErrNotExist) {
		err = errors.New("no results yet: the run is still active or was interrupted")
	}
	if err != nil {
		return &entry{Name: name, Err: err}
	}
	e := &entry{Name: name, mod: fi.ModTime(), size: fi.Size()}
	e.Results, e.sentence, e.Err = x.read(name, fi)
	return e
}

// read returns a run's results, and their headline.
func (x *index) read(name string, fi fs.FileInfo) (rundir.Results, string, error) {
	if fi.Size() > maxResults {
		return rundir.Results{}, "", fmt.Errorf("%s has %d bytes; the maximum is %d", rundir.ResultsFile, fi.Size(), maxResults)
	}
	f, err := x.open(name, rundir.ResultsFile)
	if err != nil {
		return rundir.Results{}, "", err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, maxResults))
	if err != nil {
		return rundir.Results{}, "", err
	}
	r, err := rundir.DecodeResults(b)
	if err != nil {
		return rundir.Results{}, "", fmt.Errorf("%s: %s", rundir.ResultsFile, checker.Short(err.Error()))
	}
	first, details := reports.Headline(r)
	return r, first + "\n" + details, nil
}

// open opens a file of a run. It follows no link out of the run's folder.
func (x *index) open(run, name string) (*os.File, error) {
	if fi, err := x.root.Stat(run); err != nil || !fi.IsDir() { // OpenRoot would block at a named pipe
		return nil, fs.ErrNotExist
	}
	folder, err := x.root.OpenRoot(run)
	if err != nil {
		return nil, err
	}
	defer func() { _ = folder.Close() }()
	return rundir.OpenRegular(folder, name)
}
