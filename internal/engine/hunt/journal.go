package hunt

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	lines "github.com/faultline-dev/faultline/internal/base/journal"
	"github.com/faultline-dev/faultline/internal/engine/guarantees"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/rundir"
)

const (
	// journalFile has one entry on each line.
	journalFile = "hunt.jsonl"
	format      = 1
	// journalMax limits the size of a journal that is read.
	journalMax = 1 << 30
)

// header says what a hunt searches.
type header struct {
	Format  int       `json:"format"`
	System  string    `json:"system"`
	Version string    `json:"version,omitempty"`
	Test    spec.Test `json:"test"`
	Shard   int       `json:"shard,omitempty"`
}

// continues reports whether both are hunts of the same test, apart from the seed.
func (h header) continues(old header) bool {
	h.Test.Seed = old.Test.Seed
	return h.Shard == old.Shard && h.Version == old.Version && slices.Equal(h.Test.Args(), old.Test.Args())
}

// An entry is the start of a hunt, a run, the newest state of a finding, what a client program guarantees,
// the logs of a valid run, or all accepted findings.
type entry struct {
	Start    *header            `json:"start,omitempty"`
	Run      *trial             `json:"run,omitempty"`
	Finding  *Finding           `json:"finding,omitempty"`
	Program  *guarantees.Report `json:"program,omitempty"`
	Logs     *validLogs         `json:"logs,omitempty"`
	Accepted []Accepted         `json:"accepted,omitzero"`
	Promises []Promise          `json:"promises,omitempty"` // further ones that the hunt could test
	// Recording is a run whose crash states were searched.
	Recording *Recording `json:"recording,omitempty"`
}

// journal is the file from which a hunt can be continued.
type journal struct {
	dir  string
	file *lines.File
}

// openJournal begins a hunt in a new folder in runs. With resume, it continues the latest one like it, if
// there is one.
func openJournal(runs string, start header, resume bool) (*journal, *knowledge, error) {
	old, _ := filepath.Glob(filepath.Join(runs, "hunt-*"))
	for _, dir := range slices.Backward(old) {
		if !resume {
			break
		}
		if entries, err := readJournal(dir); err == nil && start.continues(*entries[0].Start) {
			j, err := appendTo(dir)
			return j, replay(entries), err
		}
	}
	folder, err := rundir.CreateNamed(runs, fmt.Sprintf("hunt-%s-%s", start.System, time.Now().UTC().Format("20060102T150405Z")))
	if err != nil {
		return nil, nil, err
	}
	j, err := appendTo(folder.Path)
	if err != nil {
		return nil, nil, err
	}
	return j, newKnowledge(start), j.append(entry{Start: &start})
}

func appendTo(dir string) (*journal, error) {
	file, err := lines.Open(filepath.Join(dir, journalFile))
	return &journal{dir, file}, err
}

func (j *journal) append(e entry) error { return j.file.Add(e) }

func (j *journal) close() error { return j.file.Close() }

// readJournal returns the entries of the hunt in dir. It ignores an incomplete last line.
func readJournal(dir string) (entries []entry, err error) {
	name := filepath.Join(dir, journalFile)
	file, err := rundir.OpenFile(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	b, err := io.ReadAll(io.LimitReader(file, journalMax))
	if err != nil {
		return nil, err
	}
	b = b[:bytes.LastIndexByte(b, '\n')+1]
	for line := range bytes.Lines(b) {
		var e entry
		if err := json.Unmarshal(line, &e); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, len(entries)+1, err)
		}
		if e.Finding != nil && !filepath.IsLocal(e.Finding.Folder) {
			return nil, fmt.Errorf("%s:%d: the folder %q is outside of the hunt", name, len(entries)+1, e.Finding.Folder)
		}
		e.Finding.confine()
		if e.Recording != nil {
			e.Recording.Examples = slices.DeleteFunc(e.Recording.Examples, func(x Example) bool { return !filepath.IsLocal(x.Folder) })
		}
		entries = append(entries, e)
	}
	switch {
	case len(entries) == 0 || entries[0].Start == nil:
		return nil, fmt.Errorf("%s:1: expected the start of a hunt", name)
	case entries[0].Start.Format != format:
		return nil, fmt.Errorf("%s has format %d; this version of faultline reads only format %d", name, entries[0].Start.Format, format)
	}
	return entries, nil
}

// confine keeps the runs of a finding from a journal within its folder. f may be nil.
func (f *Finding) confine() {
	if f == nil {
		return
	}
	if f.Run != smallerRun && f.Run != repeatedRun && f.Run != firstRun {
		f.Run = ""
	}
	for i, v := range f.Variants {
		f.Variants[i].Folder = filepath.Base(v.Folder)
	}
}

func replay(entries []entry) *knowledge {
	k := newKnowledge(*entries[0].Start)
	for _, e := range entries {
		k.learn(e)
	}
	return k
}

// Is reports whether dir is the folder of a hunt.
func Is(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, journalFile))
	return err == nil
}

// Merge returns one summary of the hunts in several folders. It groups all their findings anew.
func Merge(dirs ...string) (Summary, error) {
	var k *knowledge
	var searched time.Duration
	seen := map[[2]uint64]string{}
	for _, dir := range dirs {
		entries, err := readJournal(dir)
		if err != nil {
			return Summary{}, err
		}
		own := replay(entries)
		if k == nil {
			k = newKnowledge(own.start)
		}
		which := [2]uint64{own.start.Test.Seed, uint64(max(0, own.start.Shard))}
		switch {
		case own.subject() != k.subject():
			return Summary{}, fmt.Errorf("%s is a hunt in %s, but %s is one in %s", dir, own.subject(), dirs[0], k.subject())
		case own.program != nil && k.program != nil && own.start.Test.Client != k.start.Test.Client:
			return Summary{}, fmt.Errorf("%s and %s have hunted different client programs", dirs[0], dir)
		case seen[which] != "":
			return Summary{}, fmt.Errorf("%s and %s have the same seed and shard; name only one of them", seen[which], dir)
		}
		k.adopt(own, dir, searched)
		seen[which], searched = dir, searched+own.searched
	}
	k.searched = searched
	return k.summary(""), nil
}

// adopt learns all that another hunt, in the folder dir, has learned. It counts as beginning at `start`.
func (k *knowledge) adopt(other *knowledge, dir string, start time.Duration) {
	k.adoptProgram(other, dir)
	k.offer(other.offered)
	k.baseline.add(other.baseline.runs, slices.Collect(maps.Keys(other.baseline.patterns)))
	for _, a := range other.accepted {
		if !slices.ContainsFunc(k.accepted, func(b Accepted) bool { return reflect.DeepEqual(a, b) }) {
			k.accepted = append(k.accepted, a)
		}
	}
	for _, f := range other.findings {
		if moved := *f; f.Guarantee == "" {
			moved.Folder = filepath.Join(dir, f.Folder)
			k.learn(entry{Finding: &moved})
		}
	}
	for _, r := range other.recordings {
		k.recordings = append(k.recordings, r.within(dir))
	}
	for _, t := range other.runs {
		t.Began += start
		e := entry{Run: &t}
		if t.Folder != "" {
			t.Folder = filepath.Join(dir, t.Folder)
		}
		k.learn(e)
	}
}
