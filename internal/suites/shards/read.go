package shards

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/fileformat"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	maxLine   = 16 << 20 // maximum size of a line, and of a file with indented JSON, in bytes
	maxBraces = 8        // maximum number of pairs of braces in a line that hold no JSON, as in "{GMT}"
	maxFiles  = 100_000  // maximum number of files and folders in a folder
)

// Field is the name of the JSON field by which a Merger recognizes a result, with its quotes.
const Field = `"shard"`

// mark occurs once in each result.
var mark = regexp.MustCompile(Field + `\s*:\s*"\d+/\d+"`)

// wanted is the part of an error message that describes the expected input.
const wanted = "expected the output of `faultline run --seeds A..B --json` or `faultline suite --json`"

// Merger reads the results of shards and merges them.
type Merger struct {
	// If Canary is true, at least one shard must have run with a planted bug.
	Canary bool

	parts []part
	empty []string // the names of files without results
	// damaged contains the positions of results that are cut off or mixed with other text.
	damaged []string
}

// part is the result of one shard: either a sweep or an execution of a suite.
type part struct {
	Shard

	at    string // position, such as "pods.log:17"
	sweep *Sweep
	suite *suites.Report
}

// Open reads a file, or all files in a folder whose names end with .json, .jsonl, .log or .txt,
// also followed by .gz. It ignores links, and the histories, traces and nodes' logs of runs.
func (m *Merger) Open(name string) error {
	before := len(m.parts) + len(m.empty) + len(m.damaged)
	fi, err := os.Stat(name)
	if err == nil && fi.IsDir() {
		err = m.openFolder(name)
	} else if err == nil {
		err = m.openFile(filepath.Dir(name), filepath.Base(name))
	}
	if err == nil && len(m.parts)+len(m.empty)+len(m.damaged) == before {
		m.empty = append(m.empty, name)
	}
	return err
}

func (m *Merger) openFolder(dir string) error {
	root, err := rundir.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	n := 0
	return fs.WalkDir(rundir.FS(root), ".", func(name string, d fs.DirEntry, err error) error {
		if n++; err != nil || n > maxFiles {
			return errors.Join(err, fmt.Errorf("%s: the folder has more than %d files; name only the files with results", dir, maxFiles))
		}
		if slices.Contains([]string{rundir.NodesDir, rundir.HistoryFile, rundir.TraceFile, rundir.ClientsLog}, strings.TrimSuffix(d.Name(), ".gz")) {
			if _, err := root.Lstat(path.Join(path.Dir(name), rundir.TestFile)); err == nil {
				if d.IsDir() {
					return fs.SkipDir
				}
				return nil
			}
		}
		plain, packed := strings.CutSuffix(name, ".gz")
		if !d.Type().IsRegular() || !slices.Contains([]string{".json", ".jsonl", ".log", ".txt"}, path.Ext(plain)) {
			return nil
		}
		if _, err := root.Lstat(plain); packed && err == nil { // a copy of that file
			return nil
		}
		return m.openFile(dir, name)
	})
}

// openFile reads a file in a folder. It follows links only within the folder.
func (m *Merger) openFile(dir, name string) error {
	root, err := rundir.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	full := filepath.Join(dir, name)
	f, err := rundir.OpenRegular(root, name)
	if err != nil {
		return fmt.Errorf("%s: %w; expected a file, a folder, or - for standard input", full, errors.Unwrap(err))
	}
	defer f.Close()
	return m.Read(f, full)
}

// line parses the JSON results in one log line. The line may have a prefix, such as a pod name.
// Other text cannot hide a result: if the line has more marks than results, it counts as damaged.
func (m *Merger) line(text []byte, at string) error {
	if !bytes.Contains(text, []byte(Field)) {
		return nil
	}
	all := text
	before, braces := len(m.parts), 0
	for start := bytes.IndexByte(text, '{'); start >= 0; start = bytes.IndexByte(text, '{') {
		var object json.RawMessage
		d := json.NewDecoder(bytes.NewReader(text[start:]))
		if d.Decode(&object) != nil {
			end := start + 1 + bytes.IndexAny(text[start+1:], "{}")
			if braces++; braces > maxBraces || text[end] != '}' { // a result may be part of what is broken
				break
			}
			text = text[end:]
			continue
		}
		text = text[start+int(d.InputOffset()):]
		if err := m.object(object, at); err != nil {
			return err
		}
	}
	if results := len(m.parts) - before; len(mark.FindAllIndex(all, results+1)) > results {
		m.damaged = append(m.damaged, at)
	}
	return nil
}

// object reads a JSON object. It ignores objects of other programs.
func (m *Merger) object(text []byte, at string) error {
	var kind, unmarked struct {
		Shard string
		Seeds *int
		Cases *json.RawMessage
	}
	_ = json.Unmarshal(mark.ReplaceAll(text, []byte(`"":0`)), &unmarked)
	if unmarked.Shard != "" { // the field is spelt differently, so any mark belongs to a nested object
		return nil
	}
	if json.Unmarshal(text, &kind) != nil || kind.Shard == "" || kind.Seeds == nil && kind.Cases == nil {
		return nil //nolint:nilerr // another program's object
	}
	newest := sweepFormat
	if kind.Cases != nil {
		newest = fileformat.SuiteReport
	}
	err := fileformat.CheckJSON(text, newest)
	if err != nil {
		return err
	}
	s, err := Parse(kind.Shard, func(string) string { return "" })
	if err != nil {
		return fmt.Errorf("shard %q: %w", checker.Short(kind.Shard), err)
	}
	if err := rundir.Bounded(text); err != nil {
		return err
	}
	p := part{Shard: s, at: at}
	if kind.Cases != nil {
		p.suite = &suites.Report{}
		err = json.Unmarshal(text, p.suite)
		p.suite.Name = checker.Short(p.suite.Name) // a report prints the name once for each case
		upgradeReport(p.suite)
		final := []suites.State{suites.Expected, suites.Documented, suites.Known, suites.Unexpected, suites.Undecided, suites.Untested, suites.Skipped}
		states := statesOf(p.suite)
		if i := slices.IndexFunc(states, func(s suites.State) bool { return !slices.Contains(final, s) }); i >= 0 && err == nil {
			err = fmt.Errorf("the state %q of a case is not one of %q", checker.Short(string(states[i])), final)
		}
	} else {
		p.sweep = &Sweep{}
		if err = json.Unmarshal(text, p.sweep); err == nil {
			_, err = faultline.ParseSeedRange(p.sweep.Range)
		}
		if slices.ContainsFunc(p.sweep.Groups, func(g Group) bool { return len(g.Soonest) == 0 }) {
			err = errors.New("a group has no runs")
		}
		p.sweep.Failed, p.sweep.Unknown = nil, nil // the groups contain what is needed
	}
	m.parts = append(m.parts, p)
	return err
}

// statesOf returns those of all cases in a report, and of their workloads.
func statesOf(r *suites.Report) (all []suites.State) {
	for _, c := range r.Cases {
		all = append(all, c.State)
		for _, w := range c.Workloads {
			all = append(all, w.State)
		}
	}
	return all
}
