package hunt

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/internal/hunt/crash"
	"github.com/faultline-dev/faultline/internal/hunt/random"
	"github.com/faultline-dev/faultline/internal/hunt/requests"
	"github.com/faultline-dev/faultline/internal/hunt/schedules"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// The entries of the core and of the searches, under names that one struct can embed.
type (
	coreEntry    = search.Entry
	runEntry     = random.Entry
	crashEntry   = crash.Entry
	programEntry = requests.Entry
	ownEntry     = schedules.Entry
)

// An entry is any line of the journal.
type entry struct {
	coreEntry
	runEntry
	crashEntry
	programEntry
	ownEntry
}

// state is all that a hunt has learned. It follows from the journal alone.
type state struct {
	record  *search.Record
	runs    *random.Knowledge
	crashes *crash.Knowledge
	program *requests.Report // nil unless the requests of a client program were tried
	// operations is nil unless the program's own operations were tried.
	operations *schedules.Report
}

func replay(entries ...entry) *state {
	s := &state{record: &search.Record{}, crashes: &crash.Knowledge{}}
	s.runs = random.NewKnowledge(s.record)
	for _, e := range entries {
		s.record.Learn(e.coreEntry)
		s.runs.Learn(e.runEntry)
		s.crashes.Learn(e.crashEntry)
		s.learnReports(e.Program, e.Operations)
	}
	return s
}

// learnReports keeps the reports of the passes that have got furthest. Either may be nil.
func (st *state) learnReports(program *requests.Report, operations *schedules.Report) {
	if program != nil && (st.program == nil || !st.record.KeepsEarlierPass(requests.Name)) {
		st.program = program
	}
	if operations != nil && (st.operations == nil || !st.record.KeepsEarlierPass(schedules.Name)) {
		st.operations = operations
	}
}

// read returns the header of the hunt in dir as it is stored, and its entries in the newest format.
func read(dir string) (search.Header, []entry, error) {
	header, entries, err := search.ReadJournal(dir, (*entry).confine)
	if err != nil {
		return header, nil, err
	}
	return header, upgraded(header, entries), nil
}

// confine returns an error if the entry names a folder outside of its hunt.
func (e *entry) confine() error {
	for _, g := range cmp.Or(e.Program, &requests.Report{}).Guarantees {
		if g.Proof != nil && !filepath.IsLocal(g.Proof.Folder) {
			return fmt.Errorf("the folder %q is outside of the hunt", g.Proof.Folder)
		}
	}
	return e.Confine()
}

// open begins a hunt in a new folder. With resume, it continues the latest one like it, if its subject is unchanged.
func open(core *search.Core, start search.Header, resume bool) (*search.Journal, *state, error) {
	runs := core.Session.Folder
	var earlier []string
	if resume {
		earlier, _ = filepath.Glob(filepath.Join(runs, "hunt-*")) // the pattern is valid
	}
	for _, dir := range slices.Backward(earlier) {
		header, entries, err := read(dir)
		if header.Format > search.Format && header.System == start.System { // it may be the hunt that the user means
			return nil, nil, err
		}
		if err != nil || !start.Continues(header) {
			continue
		}
		if core.MayResume(dir, replay(entries...).record) {
			return reopen(dir, header, entries)
		}
		break
	}
	name := fmt.Sprintf("hunt-%s-%s", start.System, time.Now().UTC().Format("20060102T150405Z"))
	folder, err := rundir.CreateNamed(runs, name)
	if err != nil {
		return nil, nil, err
	}
	journal, err := search.OpenJournal(folder.Path)
	if err != nil {
		return nil, nil, err
	}
	first := entry{coreEntry: search.Entry{Start: &start}}
	return journal, replay(first), journal.Append(first)
}

// reopen continues a hunt.
func reopen(dir string, stored search.Header, entries []entry) (*search.Journal, *state, error) {
	journal, err := search.OpenJournal(dir)
	if err != nil {
		return nil, nil, err
	}
	if err := raiseFormat(journal, stored, entries); err != nil {
		return nil, nil, errors.Join(err, journal.Close())
	}
	return journal, replay(entries...), nil
}

// Is reports whether dir is the folder of a hunt.
func Is(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, search.JournalFile))
	return err == nil
}

// Merge returns one summary of the hunts in several folders. It groups all their findings anew.
func Merge(dirs ...string) (Summary, error) {
	var all *state
	seen := map[[2]uint64]string{} // by seed and shard
	for _, dir := range dirs {
		header, entries, err := read(dir)
		if err != nil {
			return Summary{}, err
		}
		own := replay(entries...)
		if all == nil {
			all = replay(entries[0])
		}
		which := [2]uint64{header.Test.Seed, uint64(max(0, header.Shard))}
		switch {
		case header.Subject() != all.record.Subject():
			return Summary{}, fmt.Errorf("%s is a hunt in %s, but %s is one in %s", dir, header.Subject(), dirs[0], all.record.Subject())
		case own.testsProgram() && all.testsProgram() && header.Test.Client != all.record.Test.Client:
			return Summary{}, fmt.Errorf("%s and %s have hunted different client programs", dirs[0], dir)
		case seen[which] != "":
			return Summary{}, fmt.Errorf("%s and %s have the same seed and shard; name only one of them", seen[which], dir)
		}
		all.adopt(own, dir)
		seen[which] = dir
	}
	return all.summary(""), nil
}

func (st *state) testsProgram() bool { return st.program != nil || st.operations != nil }

// adopt learns all that another hunt, in the folder dir, has learned.
func (st *state) adopt(other *state, dir string) {
	start := st.record.Searched()
	st.record.Adopt(other.record, dir)
	st.runs.Adopt(other.runs, dir, start)
	st.crashes.Adopt(other.crashes, dir)
	st.operations = cmp.Or(st.operations, other.operations)
	if st.program == nil {
		st.program = other.program
	} else if other.program != nil {
		st.program.Runs += other.program.Runs // its guarantees follow from the cases
	}
}
