package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// The mistakes. Each changes one step of the correct store.
const (
	none           = "none"
	noFolderSync   = "no-folder-sync"
	noDataSync     = "no-data-sync"
	rewriteInPlace = "rewrite-in-place"
	unsafeRecovery = "unsafe-recovery"
)

func mistakes() []string {
	return []string{none, noFolderSync, noDataSync, rewriteInPlace, unsafeRecovery}
}

const (
	// compactAfter is the number of changes between two snapshots. It is small, so that short runs compact.
	compactAfter = 6
	commitRecord = "commit\n"
)

// files is a store with three files. "snapshot" has a whole state, and "changes" a line for each later
// change. A change counts when "commits" has a record for it.
type files struct {
	state

	mistake          string
	changes, commits *os.File
}

type state struct {
	Last      int // number of the last change
	Registers map[string]string
	Sets      map[string][]string
}

type change struct {
	Number           int
	Kind, Key, Value string
}

func (s *state) apply(c change) {
	s.Last = c.Number
	if c.Kind == "write" {
		s.Registers[c.Key] = c.Value
		return
	}
	s.Sets[c.Key] = slices.DeleteFunc(s.Sets[c.Key], func(v string) bool { return v == c.Value })
	if c.Kind == "add" {
		s.Sets[c.Key] = append(s.Sets[c.Key], c.Value)
	}
}

func (s *state) read(key string) string {
	if value, ok := s.Registers[key]; ok {
		return value
	}
	return absent
}

func (s *state) elements(key string) string { return "[" + strings.Join(s.Sets[key], ",") + "]" }

func (s *state) contains(key, value string) bool { return slices.Contains(s.Sets[key], value) }

func (f *files) write(key, value string) { f.commit(change{f.Last + 1, "write", key, value}) }

func (f *files) add(key, value string) { f.commit(change{f.Last + 1, "add", key, value}) }

func (f *files) remove(key, value string) { f.commit(change{f.Last + 1, "remove", key, value}) }

// commit makes a change durable, and applies it.
func (f *files) commit(c change) {
	must(json.NewEncoder(f.changes).Encode(c))
	if f.mistake != noDataSync {
		must(f.changes.Sync())
	}
	_, err := f.commits.WriteString(commitRecord)
	must(err)
	if f.mistake == noDataSync { // too late: the record may be on the disk already
		must(f.changes.Sync())
	}
	must(f.commits.Sync())
	f.apply(c)
	if f.Last%compactAfter == 0 {
		f.saveSnapshot()
		f.clearLog()
	}
}

// saveSnapshot replaces the snapshot. After a crash, the file has the old state or the new one.
func (f *files) saveSnapshot() {
	name := "snapshot.new"
	if f.mistake == rewriteInPlace {
		name = "snapshot"
	}
	file, err := os.Create(name)
	must(err)
	must(json.NewEncoder(file).Encode(f.state))
	must(errors.Join(file.Sync(), file.Close()))
	if name != "snapshot" {
		must(os.Rename(name, "snapshot"))
	}
	if f.mistake != noFolderSync {
		syncFolder()
	}
}

// clearLog removes the commit records first, so that none is ever without its change.
func (f *files) clearLog() {
	for _, file := range []*os.File{f.commits, f.changes} {
		must(file.Truncate(0))
		must(file.Sync())
	}
}

// openFiles recovers the state. It ends with a snapshot and an empty log, which removes what a crash has
// left incomplete.
func openFiles(mistake string) *files {
	if !slices.Contains(mistakes(), mistake) {
		must(fmt.Errorf("unknown mistake %q; choose one of %v", mistake, mistakes()))
	}
	f := &files{mistake: mistake, changes: openLog("changes"), commits: openLog("commits")}
	syncFolder()
	f.loadSnapshot()
	f.replay()
	if mistake == unsafeRecovery {
		f.clearLog() // too early: only the memory has these changes now
	}
	f.saveSnapshot()
	f.clearLog()
	return f
}

// openLog also syncs the file, since a killed process can leave changes that are not on the disk yet.
func openLog(name string) *os.File {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	must(err)
	must(file.Sync())
	return file
}

func (f *files) loadSnapshot() {
	f.state = state{Registers: map[string]string{}, Sets: map[string][]string{}}
	text, err := os.ReadFile("snapshot")
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	must(err)
	if err := json.Unmarshal(text, &f.state); err != nil {
		must(fmt.Errorf("the snapshot is damaged: %w", err))
	}
}

// replay applies the committed changes that the snapshot lacks.
func (f *files) replay() {
	records, err := os.ReadFile("commits")
	must(err)
	text, err := os.ReadFile("changes")
	must(err)
	changes := json.NewDecoder(bytes.NewReader(text))
	for range bytes.Count(records, []byte(commitRecord)) {
		var c change
		if err := changes.Decode(&c); err != nil {
			must(fmt.Errorf("a committed change is missing: %w", err))
		}
		if c.Number > f.Last {
			f.apply(c)
		}
	}
}
