package serve

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/fileformat"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A batch is a hunt, or one execution of a suite.
type batch struct {
	Kind kind
	Name string
	// Verdict is one of those of a run. Label is the word that the batch's own page has for it.
	Verdict, Label string
	Text           string
	Changed        time.Time
	// Page is set if the batch has written its page.
	Page bool

	suite string // the name of the suite, or "" if it is unknown
}

// maxBatches is the number of the latest hunts, and of the latest suites, that are listed. Each takes the reading of a
// large file.
const maxBatches = 50

// latest describes the newest of the named hunts or suites, the newest first.
func (s *Server) latest(k kind, names []string, most int) []batch {
	var all []batch
	for _, name := range names {
		all = append(all, batch{Kind: k, Name: name, Changed: s.changed(name)})
	}
	slices.SortFunc(all, newestFirst)
	all = all[:min(len(all), most)]
	for i := range all {
		s.describe(&all[i])
	}
	return all
}

func newestFirst(a, b batch) int {
	return cmp.Or(b.Changed.Compare(a.Changed), cmp.Compare(b.Name, a.Name))
}

// changed returns when a hunt or a suite was last active.
func (s *Server) changed(name string) time.Time {
	for _, file := range []string{huntJournal, rundir.SuiteFile, suiteJournal} {
		if fi, err := s.root.Stat(path.Join(name, file)); err == nil {
			return fi.ModTime()
		}
	}
	return time.Time{}
}

// describe adds the result that the batch has stored, or the reason why there is none.
func (s *Server) describe(b *batch) {
	b.Page = s.runs.has(b.Name, rundir.IndexFile)
	read := s.readSuite
	if b.Kind == huntKind {
		read = s.readHunt
	}
	err := read(b)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		b.Verdict, b.Text = broken, fmt.Sprintf("no results yet: the %s is still active or was killed", b.Kind)
	case err != nil:
		b.Verdict, b.Text = broken, err.Error()
	}
	b.Label, b.Text = cmp.Or(b.Label, b.Verdict), checker.Short(b.Text)
}

// storedHunt is the part of hunt.json that the list shows.
type storedHunt struct {
	huntOfFormat1

	Format     int
	Verdict    checker.Verdict
	Conclusion struct{ Headline string }
}

func (s *Server) readHunt(b *batch) error {
	var stored storedHunt
	if err := s.decode(b.Name, huntSummary, &stored, &stored.Format, fileformat.Hunt); err != nil {
		return err
	}
	stored.upgrade()
	b.Verdict, b.Text = stored.Verdict.String(), stored.Conclusion.Headline
	return nil
}

// storedSuite is the part of suite.json that the list shows.
type storedSuite struct {
	Format      int
	Name, State string
	Cases       []struct {
		caseOfFormat3

		State     string
		Runs      []storedRun
		KnownBugs []string `json:"known_bugs"`
		Workloads []struct{ State string }
	}
}

type storedRun struct{ State, Verdict string }

// These are states of a suite, of its cases and of their runs. In the state known, a known bug has broken a promise.
const expected, documented, known, unexpected = "expected", "documented", "known", "unexpected"

func (s *Server) readSuite(b *batch) error {
	var stored storedSuite
	if err := s.decode(b.Name, rundir.SuiteFile, &stored, &stored.Format, fileformat.SuiteReport); err != nil {
		return err
	}
	stored.upgrade()
	const asExpected = "expected failure"
	cases, all := map[string]int{}, 0
	var bugs []string
	for _, c := range stored.Cases {
		all += max(1, len(c.Workloads))
		for _, w := range c.Workloads {
			cases[w.State]++
		}
		if c.State == expected && slices.Contains(c.Runs, storedRun{expected, "invalid"}) {
			c.State = asExpected
		}
		if len(c.Workloads) == 0 {
			cases[c.State]++
		}
		bugs = append(bugs, c.KnownBugs...)
	}
	slices.Sort(bugs)
	b.suite = checker.Short(stored.Name)
	b.Text = fmt.Sprintf("%s: %d of %d cases passed", b.suite, cases[expected], all)
	if n := cases[asExpected] + cases[documented]; n > 0 {
		b.Text += fmt.Sprintf("; %d failed as expected", n)
	}
	if cases[known] > 0 {
		b.Text += fmt.Sprintf("; in %s, a known bug broke a promise", phrase.Plural(cases[known], "case"))
	}
	if len(bugs) > 0 {
		b.Text += ": " + strings.Join(slices.Compact(bugs), ", ")
	}
	switch stored.State {
	case expected:
		b.Verdict, b.Label = "valid", "pass"
	case documented, known:
		b.Verdict, b.Label = "unknown", stored.State
	case unexpected:
		b.Verdict, b.Label = "invalid", "fail"
	default:
		b.Verdict = "unknown"
	}
	return nil
}

// maxSummary is the maximum size of a hunt.json or a suite.json in bytes.
const maxSummary = 16 << 20

// decode reads the summary of a batch. format points to the field of `into` that receives the file's format.
func (s *Server) decode(folder, file string, into any, format *int, newest int) error {
	f, err := s.runs.open(folder, file)
	if err != nil {
		return err
	}
	defer f.Close()
	err = json.NewDecoder(io.LimitReader(f, maxSummary)).Decode(into)
	if err = cmp.Or(fileformat.Check(*format, newest), err); err != nil { // a newer format explains other errors
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}
