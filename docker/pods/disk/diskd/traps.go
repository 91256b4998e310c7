//go:build linux

package diskd

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/cluster/crashfs"
)

const (
	// recovery is how long after a restart the calls count as part of the recovery.
	recovery = 3 * time.Second
	// callsMax limits the kinds of calls that are counted.
	callsMax = 500
	// holdMax is the time after which a held call continues, even if nobody has cleared its trap.
	holdMax = time.Hour
	// sprungWait is how long OpSprung waits.
	sprungWait = 200 * time.Millisecond
)

// traps counts the program's file operations, and stops the threads that make certain ones. It keeps its
// state in a file, so that a trap also catches what the program does first after a restart.
type traps struct {
	file       string
	recovering time.Time // end of the recovery
	killed     chan struct{}
	kill       func()

	mu    sync.Mutex
	set   map[string]*trap
	calls map[cluster.FileCall]*cluster.CallCount
	kinds map[string]string // the patterns of recent files, since most calls concern the same few
}

// trap is the state of a cluster.Trap.
type trap struct {
	cluster.Trap

	Seen int    `json:"seen"`
	Held string `json:"held"` // path of the call at which the trap has sprung

	sprung  chan struct{}
	outcome chan syscall.Errno
}

// trapState is the content of the file.
type trapState struct {
	Set   map[string]*trap    `json:"set"`
	Calls []cluster.CallCount `json:"calls"`
}

func (t *trap) ready() *trap {
	t.sprung, t.outcome = make(chan struct{}), make(chan syscall.Errno, 1)
	return t
}

// loadTraps continues with the state that an earlier supervisor has left in the file, if there is one.
func loadTraps(file string) *traps {
	t := &traps{
		file: file, killed: make(chan struct{}), set: map[string]*trap{}, calls: map[cluster.FileCall]*cluster.CallCount{},
		kinds: map[string]string{},
	}
	t.kill = sync.OnceFunc(func() { close(t.killed) })
	var old trapState
	if b, err := os.ReadFile(file); err != nil || json.Unmarshal(b, &old) != nil {
		return t
	}
	t.recovering = time.Now().Add(recovery)
	for id, x := range old.Set {
		t.set[id] = x.ready()
	}
	for _, c := range old.Calls {
		t.calls[c.FileCall] = &c
	}
	return t
}

func (t *traps) save() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	b, err := json.Marshal(trapState{t.set, t.counts()})
	if err != nil {
		return err
	}
	return replaceFile(t.file, b)
}

func (t *traps) counts() []cluster.CallCount {
	var all []cluster.CallCount
	for _, c := range t.calls {
		all = append(all, *c)
	}
	slices.SortFunc(all, func(a, b cluster.CallCount) int { return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Op, b.Op)) })
	return all
}

// take returns the calls since it was last called.
func (t *traps) take() []cluster.CallCount {
	t.mu.Lock()
	defer t.mu.Unlock()
	defer clear(t.calls)
	return t.counts()
}

// update makes wanted the set of traps. The calls that other traps hold continue, or fail if the trap's
// ID is failing.
func (t *traps) update(wanted map[string]cluster.Trap, failing string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, x := range t.set {
		if _, stays := wanted[id]; !stays {
			if delete(t.set, id); id == failing {
				x.outcome <- syscall.EIO
			}
			close(x.outcome)
		}
	}
	for id, w := range wanted {
		if t.set[id] == nil {
			t.set[id] = (&trap{Trap: w}).ready()
		}
	}
}

// sprung waits for a short time, and returns the path at which a trap has sprung, or "".
func (t *traps) sprung(ctx context.Context, id string) string {
	t.mu.Lock()
	x := cmp.Or(t.set[id], &trap{})
	t.mu.Unlock()
	select {
	case <-x.sprung:
	case <-ctx.Done():
	case <-time.After(sprungWait):
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return x.Held
}

// holdsWrite reports whether a trap has sprung after a write.
func (t *traps) holdsWrite() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, x := range t.set {
		if x.Held != "" && x.Op == cluster.CallWrite && x.After {
			return true
		}
	}
	return false
}

// around performs a file operation on the given paths, and lets the traps stop its thread before and
// after it.
func (t *traps) around(op string, do func() syscall.Errno, paths ...string) syscall.Errno {
	t.count(op, paths[0])
	errno := t.pass(op, false, paths)
	if errno == 0 {
		errno = do()
	}
	if errno == 0 {
		errno = t.pass(op, true, paths)
	}
	return errno
}

func (t *traps) count(op, file string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.kinds[file] == "" {
		if len(t.kinds) == callsMax {
			clear(t.kinds)
		}
		t.kinds[file] = crashfs.Pattern(file)
	}
	call := cluster.FileCall{Op: op, Path: t.kinds[file]}
	c := t.calls[call]
	if c == nil {
		if len(t.calls) == callsMax || file == deletedName || strings.HasPrefix(file, deletedPrefix) {
			return
		}
		c = &cluster.CallCount{FileCall: call}
		t.calls[call] = c
	}
	if c.Count++; time.Now().Before(t.recovering) {
		c.Recovering++
	}
}

// pass waits while a trap holds the call. It ignores the kernel's requests to interrupt the call, since
// runtimes send signals to their threads all the time.
func (t *traps) pass(op string, after bool, paths []string) syscall.Errno {
	x := t.spring(op, after, paths)
	if x == nil {
		return 0
	}
	select {
	case errno := <-x.outcome:
		return errno
	case <-t.killed:
		return syscall.EIO
	case <-time.After(holdMax):
		return 0
	}
}

// spring returns the trap that this call springs, or nil.
func (t *traps) spring(op string, after bool, paths []string) *trap {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.set) == 0 {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(t.set)) {
		x := t.set[id]
		if x.Held != "" || x.Op != op || x.After != after || !slices.ContainsFunc(paths, x.matches) {
			continue
		}
		if x.Seen++; x.Seen >= x.Count {
			x.Held = paths[0]
			close(x.sprung)
			return x
		}
	}
	return nil
}

func (t *trap) matches(file string) bool {
	if !strings.Contains(t.Path, "/") {
		file = path.Base(file)
	}
	ok, _ := path.Match(cmp.Or(t.Path, "*"), file) // the schedule was checked
	return ok
}
