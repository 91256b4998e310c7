package diskd

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/cluster/crashfs"
	"github.com/faultline-dev/faultline/docker/pods/disk"
	"github.com/faultline-dev/faultline/internal/tests/mounttest"
)

// An experiment is performed on faultline's file system, which records it for the model, and on real ones.
type experiment struct {
	name  string
	steps []step
	// ext4 and xfs are files that these must be seen to leave. They are "" in random experiments.
	ext4, xfs string

	recording *crashfs.Recording
}

// baseTree returns the durable files with which each experiment begins.
func baseTree(t *testing.T) *crashfs.Tree {
	t.Helper()
	tree, err := crashfs.NewTree(
		crashfs.Entry{Path: "a", Mode: 0o644, Content: crashfs.NewContent([]byte("old"))},
		crashfs.Entry{Path: "d", Mode: fs.ModeDir | 0o755},
		crashfs.Entry{Path: "log", Mode: 0o644, Content: crashfs.NewContent([]byte(strings.Repeat("x", 5000)))},
	)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

// journalLosses returns the experiments that show which changes of names a sync saves.
func journalLosses() []experiment {
	const log = " log=(x×5000)"
	reserved := func(off int64) []step {
		return []step{
			fallocate("w", 0, 0, 8192), writeTo("w", 0, "1"), fsync("w"),
			rename("a", "b"), writeTo("w", off, "2"), fdatasync("w"),
		}
	}
	return []experiment{
		onBoth("an unsynced rename and append", "a=old"+log, rename("a", "b"), appendTo("log", "y")),
		onBoth("an overwrite with fdatasync", "a=old log=y(x×4999)",
			rename("a", "b"), writeTo("log", 0, "y"), fdatasync("log")),
		onBoth("an append with fdatasync", "b=old"+log+"y", rename("a", "b"), appendTo("log", "y"), fdatasync("log")),
		onBoth("a second write to a reserved page", "a=old"+log+" w=12(0×8190)", reserved(1)...),
		onBoth("the first write to a reserved page", "b=old"+log+" w=1(0×4095)2(0×4095)", reserved(4096)...),
		onBoth("a part of the journal", "b=old"+log, rename("a", "b"), commit(), rename("b", "c")),
		onBoth("a synced file in an unsynced folder", "a=old b=new"+log, appendTo("b", "new"), fsync("b")),
		{
			name: "a sync of another folder", steps: []step{rename("a", "b"), fsync("d")},
			ext4: "b=old" + log, xfs: "a=old" + log,
		},
	}
}

// dataLosses returns the experiments that show what is left of unsynced writes.
func dataLosses() []experiment {
	const log = " log=(x×5000)"
	twoPages := strings.Repeat("n", 8000)
	return []experiment{
		onBoth("a truncation without its rewrite", "a="+log, truncate("a", 0), appendTo("a", "new"), commit()),
		onBoth("a truncation within a page", "a=old log=(x×3000)(0×1096)(x×904)",
			truncate("log", 3000), writeBack("log", 0)),
		onBoth("a rename to a new name", "a=old b="+log, appendTo("t", "new"), rename("t", "b"), fsync(".")),
		onBoth("the first page of an append", "a=old b=(n×4096)"+log,
			appendTo("b", twoPages), writeBack("b", 0), commit()),
		onBoth("the last page of an append", "a=old b=(0×4096)(n×3904)"+log,
			appendTo("b", twoPages), writeBack("b", 1), commit()),
		{
			name: "an append within a page", steps: []step{appendTo("a", "new"), rename("log", "z"), fsync(".")},
			ext4: "a=old000 z=(x×5000)", xfs: "a=old z=(x×5000)",
		},
		{
			name: "a rename over a file", steps: []step{appendTo("t", "new"), rename("t", "a"), fsync(".")},
			ext4: "a=000" + log, xfs: "a=" + log,
		},
	}
}

func onBoth(name, left string, steps ...step) experiment {
	return experiment{name: name, steps: steps, ext4: left, xfs: left}
}

func experiments() []experiment {
	all, seeds := append(journalLosses(), dataLosses()...), uint64(30)
	if os.Getenv("FAULTLINE_LONG") != "" {
		seeds = 1000
		all = append(all, experiment{
			name: "a rename that is 7 s old", steps: []step{rename("a", "b"), wait(7 * time.Second)},
			ext4: "b=old log=(x×5000)", xfs: "a=old log=(x×5000)",
		})
	}
	for seed := range seeds {
		all = append(all, experiment{name: fmt.Sprint("seed ", seed), steps: randomSteps(seed)})
	}
	return all
}

// record performs an experiment through the kernel on faultline's file system.
func (e *experiment) record(t *testing.T) {
	t.Helper()
	l := newLab(t)
	l.must(baseTree(t).WriteDir(filepath.Join(l.Folder, disk.FilesDir)))
	l.j.mu.Lock()
	l.record(nil)
	l.j.mu.Unlock()
	l.must(l.recordErr)
	l.must(perform(l.Mount, e.steps))
	e.recording = l.j.endRecording()
	if e.ext4 == "" { // the real file systems are faster, so all steps may fall into one tick of the clock
		e.recording.End = 0
		for i := range e.recording.Ops {
			e.recording.Ops[i].Time = 0
		}
	}
}

// TestIntegrationRealFileSystems tries 30 random sequences, or 1,000 with FAULTLINE_LONG=1, and fixed sequences that
// show the losses themselves. On Linux 7.3, the two file systems differ in these:
//
//	what is lost                                      ext4             XFS
//	a rename before the sync of another folder        kept             lost
//	a rename that is 7 s old                          kept             lost
//	an append within the last page, before a commit   zeros            the old size
//	the data of a file that was renamed over another  zeros, at times  an empty file
func TestIntegrationRealFileSystems(t *testing.T) {
	if testing.Short() {
		t.Skip("this test mounts images; run it without -short")
	}
	all := experiments()
	for i := range all {
		t.Run("record "+all[i].name, all[i].record)
		if all[i].recording == nil {
			mounttest.Impossible(t, "an experiment was not recorded")
		}
	}
	for _, kind := range []crashfs.Need{crashfs.Ext4, crashfs.XFS} {
		t.Run(kind.String(), func(t *testing.T) {
			d := newLoopDisk(t, kind)
			for _, e := range all {
				e.check(t, d, kind)
			}
		})
	}
}

// attempts is how often an experiment may be repeated until it leaves the expected files. Zeros in a replaced
// file need a commit that overtakes the data, and a timer of the kernel can save more than expected.
const attempts = 200

// check requires that the model allows all that a file system leaves, with its label or a milder one. If the
// experiment expects certain files, the file system must leave them, and the search must list them.
func (e *experiment) check(t *testing.T, d *loopDisk, kind crashfs.Need) {
	t.Helper()
	want := map[crashfs.Need]string{crashfs.Ext4: e.ext4, crashfs.XFS: e.xfs}[kind]
	seen := map[string]int{}
	for range attempts {
		got := d.crash(e.recording.Base, e.steps)
		if !e.recording.Allows(crashfs.Ext4, got) && !e.recording.Allows(kind, got) {
			t.Errorf("%s: the model forbids %s after %q", e.name, show(got), e.steps)
		}
		if want == "" {
			return
		}
		seen[show(got)]++
		if show(got) == want {
			e.checkLabel(t, want, kind)
			return
		}
	}
	t.Errorf("%s: got %v, want %s", e.name, seen, want)
}

// checkLabel requires that the search lists the files, and labels those that only XFS leaves as such.
func (e *experiment) checkLabel(t *testing.T, files string, kind crashfs.Need) {
	t.Helper()
	for _, s := range e.recording.States() {
		if s.At < len(e.recording.Ops) || show(e.recording.Build(s)) != files {
			continue
		}
		if onlyXFS := kind == crashfs.XFS && e.xfs != e.ext4; s.Need > kind || onlyXFS && s.Need != crashfs.XFS {
			t.Errorf("%s: %s has the label %v", e.name, files, s.Need)
		}
		return
	}
	t.Errorf("%s: the search does not list %s", e.name, files)
}
