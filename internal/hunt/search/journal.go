package search

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/faultline-dev/faultline/internal/base/bounded"
	"github.com/faultline-dev/faultline/internal/base/fileformat"
	lines "github.com/faultline-dev/faultline/internal/base/journal"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/run/contents"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	// JournalFile has one entry on each line.
	JournalFile = "hunt.jsonl"
	// Format is that of the journal and the summary. Format 1 has no cases and no classes.
	// Format 2 has no gaps, no sightings and no sites. Format 4 has no contents, turns and omissions.
	// The tests of format 5 have no binary. Format 8 has a fast digest of each file.
	Format = fileformat.Hunt
	// journalMax limits the size of a journal that is read.
	journalMax = 1 << 30
)

// A Header says what a hunt searches. It is the first entry of the journal.
type Header struct {
	Format  int       `json:"format"`
	System  string    `json:"system"`
	Version string    `json:"version,omitempty"`
	Test    spec.Test `json:"test"`
	Shard   int       `json:"shard,omitempty"`
	// Only has the operations to which the hunt is limited.
	Only string `json:"only,omitempty"`
	// Unsurvived lists the kinds of faults that the system is not built to survive.
	Unsurvived []string `json:"unsurvived,omitempty"`
}

// Continues reports whether both are hunts of the same test, apart from the seed.
func (h Header) Continues(old Header) bool {
	h.Test.Seed = old.Test.Seed
	sameVersion := h.Version == old.Version || old.Version == "" // older hunts did not know that of an image
	return h.Shard == old.Shard && h.Only == old.Only && sameVersion && slices.Equal(h.Test.Args(), old.Test.Args())
}

// ReadContents reads the files and images of the subject. known is the file of accepted findings, or "".
func (c *Core) ReadContents(ctx context.Context, known string) {
	t, system := c.Subject.Test, c.Subject.System
	on, _ := c.Parts.Environment(t.On) // the subject has been resolved
	s := spec.ContentsOf(t, system, on)
	s.Version, s.Results = c.Subject.Version, []string{c.Session.Folder, known}
	c.contents = contents.Read(ctx, s)
}

// MayResume reports whether the earlier hunt in dir has tested the same contents, and says why not.
func (c *Core) MayResume(dir string, earlier *Record) bool {
	why := c.changeSince(dir, earlier)
	if why != "" {
		c.Say("beginning a new hunt instead of resuming %s, because %s", dir, why)
	}
	return why == ""
}

// A Journal is the file from which a hunt can be resumed and merged.
type Journal struct {
	// Dir is the hunt's folder.
	Dir  string
	file *lines.File
}

// OpenJournal creates the journal in a folder, or opens it to append. It stays locked until Close.
func OpenJournal(dir string) (*Journal, error) {
	file, err := lines.Open(filepath.Join(dir, JournalFile))
	return &Journal{dir, file}, err
}

// Append adds a line.
func (j *Journal) Append(entry any) error { return j.file.Add(entry) }

// Close releases the journal.
func (j *Journal) Close() error { return j.file.Close() }

// Replace puts other entries in the place of all.
func (j *Journal) Replace(entries []any) error { return j.file.Replace(entries) }

// ReadJournal returns the header and all entries of the hunt in dir. It ignores an incomplete last line. check gets
// each entry, since the folder may come from elsewhere.
func ReadJournal[E any](dir string, check func(*E) error) (h Header, entries []E, _ error) {
	name := filepath.Join(dir, JournalFile)
	file, err := rundir.OpenFile(name)
	if err != nil {
		return h, nil, err
	}
	defer file.Close()
	text, err := bounded.ReadAll(file, journalMax)
	if err != nil {
		return h, nil, fmt.Errorf("%s: %w", name, err)
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1]
	if h, err = headerOf(name, text); err != nil {
		return h, nil, err
	}
	for line := range bytes.Lines(text) {
		var e E
		err := json.Unmarshal(line, &e)
		if err == nil {
			err = check(&e)
		}
		if err != nil {
			return h, nil, fmt.Errorf("%s:%d: %w", name, len(entries)+1, err)
		}
		entries = append(entries, e)
	}
	return h, entries, nil
}

// headerOf reads the format before anything else, since a newer one may differ in any other way.
func headerOf(name string, text []byte) (Header, error) {
	first, _, _ := bytes.Cut(text, []byte("\n"))
	var e struct{ Start Header }
	err := json.Unmarshal(first, &e)
	switch {
	case e.Start.Format > Format:
		return e.Start, fmt.Errorf("%s: %w", name, fileformat.Check(e.Start.Format, Format))
	case err != nil && len(first) > 0:
		return e.Start, fmt.Errorf("%s:1: %w", name, err)
	case e.Start.Format < 1:
		return e.Start, fmt.Errorf("%s:1: expected the start of a hunt", name)
	}
	return e.Start, nil
}

// Confine returns an error if the entry names a folder outside of its hunt, and keeps the runs of a finding within
// the finding's folder.
func (e *Entry) Confine() error {
	f := e.Finding
	if f == nil {
		return nil
	}
	if !filepath.IsLocal(f.Folder) {
		return fmt.Errorf("the folder %q is outside of the hunt", f.Folder)
	}
	if !slices.Contains([]string{findings.FirstRun, findings.SmallerRun, findings.RepeatedRun, findings.OwnFolder}, f.Run) {
		f.Run = ""
	}
	for i, v := range f.Variants {
		f.Variants[i].Folder = filepath.Base(v.Folder)
	}
	return nil
}
