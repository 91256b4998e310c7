//go:build linux

package diskd

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/cluster/crashfs"
)

// Beyond these limits the oldest changes become durable, as when a kernel is short of memory.
const (
	recentMost = 100_000   // operations
	heldMost   = 256 << 20 // bytes that were overwritten or deleted
)

// journal performs the operations on one mount, and remembers how to undo those that a power cut can still
// lose. It also decides which operations fail.
type journal struct {
	traps   *traps
	mu      sync.Mutex
	files   map[uint64]*inode
	handles map[*handle]bool
	ids     map[uint64]crashfs.ID // by inode number
	lastID  crashfs.ID
	written map[crashfs.ID]writtenPages
	recent  []change // in the order of the operations
	first   int      // sequence number of recent[0]
	held    int64    // the sum of change.held
	// recording is nil unless the operations are being recorded. It begins with sequence number 0.
	recording *crashfs.Recording
	faults    []cluster.Disk
	damage    cluster.Damage
	last      time.Time // time of the last change
	rng       *rand.Rand
	// frozen is closed when the supervisor has killed the program; all later operations fail.
	frozen chan struct{}
	off    bool
	trash  string
	kept   int // number of the next file in trash
	// keepCache is set when the program is killed without a power cut; see supervisor.end.
	keepCache atomic.Bool
	// mapped is set when the kernel has written back a page of a shared mapping.
	mapped atomic.Bool
}

// change is an operation without its data, and what is needed to undo it.
type change struct {
	crashfs.Op
	in      *inode    // the file whose content has changed, until that is durable
	old     []byte    // its previous content, from Op.Off on
	oldTime time.Time // its previous modification time
	back    func()    // undoes a change of names, modes or owners
	forget  string    // file in trash to delete when the change is durable
	held    int64     // bytes in old and forget
}

func newJournal(trash string, damage cluster.Damage) *journal {
	return &journal{
		traps: loadTraps(filepath.Join(filepath.Dir(trash), trapsName)),
		files: map[uint64]*inode{}, handles: map[*handle]bool{}, ids: map[uint64]crashfs.ID{},
		written: map[crashfs.ID]writtenPages{},
		trash:   trash, damage: damage, frozen: make(chan struct{}),
		rng: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())), //nolint:gosec // not a secret
	}
}

// monotonic returns the clock of crashfs.Op.Time. It makes a system call, which no clock fault affects.
func monotonic() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // every Linux has this clock
	return time.Duration(now.Nano())
}

// next returns the sequence number of the next operation. The caller holds the lock.
func (j *journal) next() int { return j.first + len(j.recent) }

// add appends an operation that has been performed. The caller holds the lock.
func (j *journal) add(c change) {
	c.Time = monotonic()
	if j.recording != nil {
		j.recording.Add(c.Op)
	}
	if c.in != nil {
		c.in.pending = append(c.in.pending, j.next())
		c.in.written.note(c.Op)
		j.stampFile(c.in)
	}
	c.Data = nil
	j.recent = append(j.recent, c)
	j.held += c.held
	for len(j.recent) > 0 && (len(j.recent) > recentMost || j.held > heldMost || j.recent[0].Time < c.Time-crashfs.WrittenBack) {
		j.settle(&j.recent[0])
		j.recent, j.first = j.recent[1:], j.first+1
	}
}

// settle frees what undoing a change would need. Of one file's changes, it must be the oldest.
func (j *journal) settle(c *change) {
	if c.forget != "" {
		_ = os.Remove(c.forget)
	}
	if c.in != nil {
		c.in.pending = c.in.pending[1:]
		j.drop(c.in)
	}
	j.held -= c.held
	*c = change{Op: c.Op}
}

// id returns the ID of the file with an inode number. The caller holds the lock.
func (j *journal) id(number uint64) crashfs.ID {
	if j.ids[number] == 0 {
		j.lastID++
		j.ids[number] = j.lastID
	}
	return j.ids[number]
}

// idAt returns the ID of the file at a path, or 0. The caller holds the lock.
func (j *journal) idAt(path string) crashfs.ID {
	var st syscall.Stat_t
	if syscall.Lstat(path, &st) != nil {
		return 0
	}
	return j.id(st.Ino)
}

// hit returns the active fault of kind f if it affects the current operation. The caller holds the
// lock.
func (j *journal) hit(f cluster.DiskFault) (cluster.Disk, bool) {
	for _, d := range j.faults {
		if d.Fault == f && (d.P == 0 || j.rng.Float64() < d.P) {
			return d, true
		}
	}
	return cluster.Disk{}, false
}

// check returns the error with which the current change must fail, or 0.
func (j *journal) check(needsSpace bool) syscall.Errno {
	if j.off {
		return syscall.EIO
	}
	if _, ok := j.hit(cluster.FailIO); ok {
		j.damage.Failed++
		return syscall.EIO
	}
	if _, ok := j.hit(cluster.Full); ok && needsSpace {
		j.damage.Failed++
		return syscall.ENOSPC
	}
	j.last = time.Now()
	return 0
}

// recordedSync is the least duration of a sync during a recording. It is about that of a real disk, and
// lets a reply that does not wait for its sync arrive first.
const recordedSync = 2 * time.Millisecond

// sync performs a sync of a file, or of the folder at `path` if in is nil. It covers no change that is made
// while it runs.
func (j *journal) sync(op crashfs.Op, in *inode, path string) syscall.Errno {
	j.mu.Lock()
	op.Covers = j.next()
	if in != nil {
		op.Kind, op.File = crashfs.Sync, in.id
	} else {
		op.Kind, op.File = crashfs.SyncFolder, j.idAt(path)
	}
	slow, slowed := j.hit(cluster.SlowSync)
	if slowed {
		j.damage.Slowed++
	}
	if j.recording != nil && !j.recording.Full {
		slow.Delay = max(slow.Delay, recordedSync)
	}
	j.mu.Unlock()
	if slow.Delay > 0 {
		select {
		case <-time.After(slow.Delay):
		case <-j.frozen:
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	errno := j.check(false)
	if j.off {
		return errno
	}
	op.Failed = errno != 0
	if in != nil && op.Failed {
		in.failed = max(in.failed, j.next())
	}
	// A power cut needs the old pages of a failed sync, whatever is synced later.
	for in != nil && len(in.pending) > 0 && in.pending[0] < op.Covers && in.pending[0] >= in.failed {
		j.settle(&j.recent[in.pending[0]-j.first])
	}
	j.add(change{Op: op})
	return errno
}

// freeze makes all further operations fail.
func (j *journal) freeze() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.off {
		j.off = true
		close(j.frozen)
	}
}

// writing reports whether the system has written data recently.
func (j *journal) writing() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return time.Since(j.last) < cluster.InUse
}

func errnoOf(err error) syscall.Errno {
	if err == nil {
		return 0
	}
	if e, ok := err.(syscall.Errno); ok { //nolint:errorlint // system calls return them bare
		return e
	}
	return syscall.EIO
}
