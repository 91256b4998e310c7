//go:build linux

package diskd

import (
	"slices"
	"syscall"
	"time"

	"github.com/faultline-dev/faultline/cluster/crashfs"
	"github.com/faultline-dev/faultline/docker/pods/disk"
)

// lose undoes the changes that a power cut loses: all that are not durable, or a part of them if q.Torn
// is true. writing is true if the system was writing data when the power failed. All programs that use the
// files must have ended.
func (j *journal) lose(q disk.Request, writing bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if writing {
		j.damage.Cut++
	}
	recent := &crashfs.Recording{Ops: make([]crashfs.Op, len(j.recent)), End: monotonic()}
	for i, c := range j.recent {
		recent.Ops[i] = c.Op
		recent.Ops[i].Covers = max(0, c.Covers-j.first)
	}
	cut := j.chooseCut(recent, q)
	before := j.damage
	j.undo(cut)
	if j.damage == before {
		return
	}
	switch cut.Need {
	case crashfs.POSIX:
		j.damage.NeedPOSIX++
	case crashfs.XFS:
		j.damage.NeedXFS++
	default:
		j.damage.NeedExt4++
	}
}

func (j *journal) chooseCut(recent *crashfs.Recording, q disk.Request) crashfs.Cut {
	worst := crashfs.XFS
	if q.Sectors {
		worst = crashfs.POSIX
	}
	switch {
	case q.Names:
		return recent.LoseUnsyncedNames()
	case !q.Torn:
		return recent.LoseUnsynced()
	case j.traps.holdsWrite(): // the schedule aims at this write
		return recent.TearLastWrites(j.rng, worst)
	default:
		return recent.Torn(j.rng, worst)
	}
}

// undo makes the files what a cut leaves of them. Its positions are indexes into j.recent.
func (j *journal) undo(cut crashfs.Cut) {
	losses := map[crashfs.ID]crashfs.Loss{}
	for _, l := range cut.Files {
		losses[l.File] = l
	}
	for _, in := range j.files {
		stale := j.stalePages(in, cut.Stale[in.id])
		if l, ok := losses[in.id]; ok {
			j.undoFile(in, l, cut.Journal)
		}
		var st syscall.Stat_t
		if len(stale) > 0 && syscall.Fstat(in.fd, &st) == nil {
			in.put(stale)
			_ = syscall.Ftruncate(in.fd, st.Size)
			in.setModified(modifiedOf(&st))
			j.damage.Lost += len(stale)
		}
		in.pending = nil
	}
	for i, c := range slices.Backward(j.recent) {
		if isLost := i >= cut.Journal || cut.Dropped[i]; isLost && c.back != nil {
			c.back()
			j.damage.Lost++
		}
	}
	j.recent, j.first, j.held = nil, j.next(), 0
}

// piece is a part of a file.
type piece struct {
	off  int64
	data []byte
}

func (in *inode) get(from, to int64) piece {
	p := piece{from, make([]byte, max(0, to-from))}
	_, _ = syscall.Pread(in.fd, p.data, from) // beyond the end, zeros remain
	return p
}

func (in *inode) put(pieces []piece) {
	for _, p := range pieces {
		_, _ = syscall.Pwrite(in.fd, p.data, p.off)
	}
}

// changesSince returns the changes of a file's content from a position on.
func (j *journal) changesSince(in *inode, position int) (changes []*change, positions []int) {
	for _, sequence := range in.pending {
		if i := sequence - j.first; i >= position {
			changes, positions = append(changes, &j.recent[i]), append(positions, i)
		}
	}
	return changes, positions
}

// undoFile takes a file back to l.Kept. Then it repeats the changes of size that the journal has kept, and
// puts back what survives of the later writes.
func (j *journal) undoFile(in *inode, l crashfs.Loss, journal int) {
	changes, positions := j.changesSince(in, l.Kept)
	modified := j.timeAfterCut(in, l, journal)
	var surviving []piece
	for _, c := range changes {
		if c.Kind == crashfs.Write {
			surviving = append(surviving, in.get(max(c.Off, l.From), min(c.Off+c.Size, l.To)))
		}
	}
	for _, c := range slices.Backward(changes) {
		in.put([]piece{{c.Off, c.old}})
		_ = syscall.Ftruncate(in.fd, c.Was)
	}
	lost := 0
	for i, c := range changes {
		if c.Kind != crashfs.Write && positions[i] < journal {
			_ = in.reshape(c.Op)
		} else {
			lost++
		}
	}
	_ = in.grow(l.Size)
	in.put(surviving)
	in.setModified(modified)
	if l.Size > 0 {
		j.damage.Torn++
	} else {
		j.damage.Lost += lost
	}
}

// timeAfterCut returns the modification time that a power cut leaves to a file. As in a crash state, a change
// keeps its time if it is in the journal, or if a part of it survives. Call it before anything is undone.
func (j *journal) timeAfterCut(in *inode, l crashfs.Loss, journal int) time.Time {
	lost, _ := j.changesSince(in, max(l.Kept, journal))
	if len(lost) > 0 && l.From >= l.To {
		return lost[0].oldTime
	}
	var st syscall.Stat_t
	_ = syscall.Fstat(in.fd, &st) // the descriptor is open
	return modifiedOf(&st)
}

// stalePages returns what the disk has of the pages that a failed sync did not write.
func (j *journal) stalePages(in *inode, stale []crashfs.Stale) (pages []piece) {
	for _, s := range stale {
		page := in.get(s.Off, s.Off+crashfs.PageSize)
		changes, _ := j.changesSince(in, s.Since)
		for _, c := range slices.Backward(changes) {
			for at := max(c.Off, s.Off); at < min(c.Off+c.Size, s.Off+crashfs.PageSize); at++ {
				page.data[at-s.Off] = 0
				if at-c.Off < int64(len(c.old)) {
					page.data[at-s.Off] = c.old[at-c.Off]
				}
			}
		}
		pages = append(pages, page)
	}
	return pages
}
