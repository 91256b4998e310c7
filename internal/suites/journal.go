package suites

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/base/fileformat"
	"github.com/faultline-dev/faultline/internal/base/journal"
	"github.com/faultline-dev/faultline/internal/run/contents"
	"github.com/faultline-dev/faultline/internal/suites/deployment"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// The files in a suite's folder. This folder is next to the folders of the suite's runs.
const (
	JournalFile = "suite.jsonl"
	PageFile    = "index.html"
)

// maxOutcome is the maximum length of a line in the journal, in bytes.
const maxOutcome = 16 << 20

// Journal records the execution of a suite in a file: first a header, then one line for each run
// that has ended. Resume reads this file to continue an interrupted execution.
type Journal struct {
	// Dir is the suite's folder.
	Dir  string
	Seed uint64
	Done []Outcome
	s    Suite
	f    *journal.File
	// older has the outcomes in a journal of an older format, as they are stored. Otherwise it is nil.
	older []any
	// lines are the stored runs of unchanged cases. contents has what each case tests now; see ReadContents.
	lines    []entryLine
	contents []contents.Contents
	// earlier is how long the executions before this one took, and begun is when this one began.
	earlier time.Duration
	begun   time.Time
}

type header struct {
	Format int    `json:"format"`
	Suite  string `json:"suite"`
	Seed   uint64 `json:"seed"`
}

// entryLine is a line of the journal with the outcome of a run. It contains a fingerprint of the
// case, since the user may change the case before resuming the suite.
type entryLine struct {
	Asked string `json:"asked"`
	// Contents has the files and images that the run has tested.
	Contents contents.Digests `json:"contents,omitzero"`
	// Elapsed is how long the suite had taken when the run ended, without the time between its executions.
	Elapsed time.Duration `json:"elapsed_ns,omitempty"`
	Outcome
}

// journalFormat is 9 since its contents have one slow digest of all files, and it embeds results of format 8.
const journalFormat = 9

// fingerprint returns a hash of the case's name and test configuration. The expected result is not
// included.
func (c Case) fingerprint() string {
	h := fnv.New64a()
	fmt.Fprintf(h, "%q %q\n", c.Name, c.Test.Args())
	return fmt.Sprintf("%016x", h.Sum64())
}

// NewJournal creates the folder and the journal of a suite's execution.
func NewJournal(runsDir string, s Suite, seed uint64, now time.Time) (*Journal, error) {
	name := "suite-" + strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, s.Name) + "-" + now.UTC().Format("20060102T150405Z")
	if err := os.MkdirAll(runsDir, 0o755); err != nil { //nolint:gosec // runs are for everyone to read
		return nil, fmt.Errorf("cannot make the runs folder: %w; choose another folder with --runs DIR", err)
	}
	dir := filepath.Join(runsDir, fmt.Sprintf("%s-%d", name, seed))
	for n := 2; n < 1000; n++ {
		err := os.Mkdir(dir, 0o755) //nolint:gosec // as above
		if err == nil {
			break
		}
		if !errors.Is(err, os.ErrExist) {
			return nil, fmt.Errorf("cannot write into the runs folder: %w; choose another folder with --runs DIR", err)
		}
		dir = filepath.Join(runsDir, fmt.Sprintf("%s-%d-%d", name, seed, n))
	}
	f, err := journal.Open(filepath.Join(dir, JournalFile))
	if err != nil {
		return nil, err
	}
	j := &Journal{Dir: dir, Seed: seed, s: s, f: f, begun: time.Now()}
	return j, j.f.Add(header{journalFormat, s.Name, seed})
}

// Resume opens the journal of the latest execution of a suite with the same name. It returns nil if
// there is none. Outcomes of cases that have changed since then are ignored. Call ReadContents to ignore
// also those whose store or client program has changed.
func Resume(runsDir string, s Suite) (*Journal, error) {
	files, err := fs.Glob(os.DirFS(runsDir), "suite-*/"+JournalFile)
	if err != nil {
		return nil, err
	}
	var newest *Journal
	var at time.Time
	for _, name := range files {
		path := filepath.Join(runsDir, name)
		if dir, e := os.Lstat(filepath.Dir(path)); e != nil || !dir.IsDir() {
			continue // a link could lead to files that must not be overwritten
		}
		fi, e := os.Stat(path)
		if e != nil || newest != nil && fi.ModTime().Before(at) {
			continue
		}
		j, e := readJournal(path, s)
		if e != nil {
			return nil, e
		}
		if j != nil {
			newest, at = j, fi.ModTime()
		}
	}
	if newest == nil {
		return nil, nil //nolint:nilnil // there is none
	}
	newest.f, err = journal.Open(filepath.Join(newest.Dir, JournalFile))
	if err != nil {
		return nil, err
	}
	if err := newest.raiseFormat(); err != nil {
		return nil, errors.Join(err, newest.f.Close())
	}
	return newest, nil
}

// readJournal reads a journal, or returns nil if it belongs to another suite. It ignores an incomplete last line.
func readJournal(path string, s Suite) (*Journal, error) {
	root, err := rundir.OpenRoot(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }()
	f, err := rundir.OpenRegular(root, JournalFile)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; remove the folder to start again", path, err)
	}
	defer f.Close()
	in := bufio.NewReader(f)
	var j *Journal
	cases := map[string]int{} // indexes by fingerprint
	for n := 1; ; n++ {
		line, err := rundir.ReadLine(in, maxOutcome)
		if errors.Is(err, io.EOF) {
			return j, nil
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w; remove the folder to start again", path, n, err)
		}
		if n == 1 {
			var h header
			if err := json.Unmarshal(line, &h); err != nil || h.Format < oldestJournalFormat || h.Suite != s.Name {
				return nil, nil //nolint:nilnil // the journal belongs to another suite
			}
			err = fileformat.Check(h.Format, journalFormat)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", path, err)
			}
			j = &Journal{Dir: filepath.Dir(path), Seed: h.Seed, s: s, begun: time.Now()}
			if h.Format < journalFormat {
				j.older = []any{}
			}
			for i, c := range s.Cases {
				cases[c.fingerprint()], cases[c.firstFingerprint()] = i, i
			}
			continue
		}
		var o entryLine
		if err := errors.Join(rundir.Bounded(line), json.Unmarshal(line, &o)); err != nil {
			return nil, fmt.Errorf("%s:%d: the line is not the outcome of a run; remove the folder to start again", path, n)
		}
		j.upgrade(&o, line)
		j.earlier = cmp.Or(o.Elapsed, j.earlier+o.Took) // older journals have only the times of the runs
		if i, unchanged := cases[o.Asked]; unchanged {
			o.Case = i
			o.Outcome = s.Cases[i].Expect.judged(o.Outcome)
			j.Done = append(j.Done, o.Outcome)
			j.lines = append(j.lines, o)
		}
	}
}

// Add records the outcome of a run that has ended. It ignores runs in any other state.
func (j *Journal) Add(o Outcome) error {
	if slices.Contains([]State{Waiting, Running, Skipped}, o.State) {
		return nil
	}
	if b, err := json.Marshal(o.Results); err != nil || rundir.Bounded(b) != nil { // too large to read back
		if o.Results, err = o.Results.Shortened(); err != nil {
			return err
		}
	}
	return j.f.Add(entryLine{j.s.Cases[o.Case].fingerprint(), j.digestsOf(o.Case), j.earlier + time.Since(j.begun), o})
}

// Execute performs the runs that the journal does not contain yet, records their outcomes, and writes
// the summary to j.Dir. It overrides o.Seed, o.Done and o.Now.
func (j *Journal) Execute(ctx context.Context, o Options) (m Summary, err error) {
	j.begun = time.Now()
	update := o.Update
	o.Seed, o.Done, o.Now = j.Seed, j.Done, time.Now
	o.Update = func(out Outcome) {
		err = errors.Join(err, j.Add(out))
		if update != nil {
			update(out)
		}
	}
	m, failed := j.summarize(Execute(ctx, j.s, o), j.begun.Add(-j.earlier))
	return m, errors.Join(err, failed)
}

// summarize writes the summary of an execution to j.Dir.
func (j *Journal) summarize(outcomes []Outcome, begun time.Time) (Summary, error) {
	m := Sum(j.s, outcomes)
	m.Seed, m.Took = j.Seed, time.Since(begun).Round(time.Second)
	m.Link = func(folder string) string { return "../" + filepath.Base(folder) }
	m.pageDir = j.Dir
	// After Resume, the folder may be untrusted. WriteFile replaces symbolic links and does not follow them.
	dir := rundir.Folder{Path: j.Dir}
	var err error
	if j.s.survey != nil {
		m.knownFile = filepath.Join(j.Dir, deployment.KnownFile)
		err = dir.WriteFile(deployment.KnownFile, deployment.Accepting(m.seenRisks()...).Write)
	}
	return m, errors.Join(err, dir.WriteFile(PageFile, m.WriteHTML), dir.WriteFile(rundir.SuiteFile, m.WriteJSON))
}

// Close closes the journal's file.
func (j *Journal) Close() error { return j.f.Close() }
