//go:build linux

package diskd

import (
	"io/fs"
	"path/filepath"

	"github.com/faultline-dev/faultline/cluster/crashfs"
)

// syncAll makes every change so far durable. dir is the backing directory.
func (j *journal) syncAll(dir string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.recording != nil {
		j.recordSyncs(dir)
	}
	for i := range j.recent {
		j.settle(&j.recent[i])
	}
	j.recent, j.first = nil, j.next()
}

// recordSyncs adds a sync of each file and folder with unsynced changes to the recording, so that no later crash
// state loses these changes. The caller holds the lock.
func (j *journal) recordSyncs(dir string) {
	unsynced := j.unsynced()
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		id := j.idAt(path)
		if err != nil || !unsynced[id] {
			return nil //nolint:nilerr // a file that cannot be read must not keep the others from being synced
		}
		op := crashfs.Op{Kind: crashfs.Sync, File: id, Covers: j.next()}
		op.Path, _ = filepath.Rel(dir, path) // the path begins with dir
		if entry.IsDir() {
			op.Kind = crashfs.SyncFolder
		}
		j.add(change{Op: op})
		return nil
	})
}

// unsynced returns the files and folders that have changed since their last full sync. The caller holds the lock.
func (j *journal) unsynced() map[crashfs.ID]bool {
	lastChange, unsynced := map[crashfs.ID]int{}, map[crashfs.ID]bool{}
	for i, c := range j.recent {
		switch c.Kind {
		case crashfs.Sync, crashfs.SyncFolder:
			if !c.Failed && !c.DataOnly && c.Covers > lastChange[c.File] {
				delete(unsynced, c.File)
			}
		case crashfs.Close:
		default:
			for _, id := range []crashfs.ID{c.File, c.Folder, c.ToFolder} {
				lastChange[id], unsynced[id] = j.first+i, true
			}
		}
	}
	delete(unsynced, 0) // the ID of no file
	return unsynced
}
