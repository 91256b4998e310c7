// Package programs looks after the client programs of a run. It tells the bugs of a program from the failures of the
// store, so that a run ends early with a program that cannot work, and it tries the cache of a program.
package programs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/run/probes"
	"github.com/faultline-dev/faultline/internal/run/probes/cacheprobe"
	"github.com/faultline-dev/faultline/nemesis"
)

// A run ends early if a kind of operation has never succeeded, has ended badly before the first fault,
// and hopelessAfter operations have ended badly. Unless the program has crashed or printed nonsense,
// that must also have gone on for hopelessAfter timeouts.
const hopelessAfter = 3

// Config describes the client programs of one workload.
type Config struct {
	probes.Site

	Driver *clientprogram.Driver
	// Relayed is nil unless the run intercepts the requests of the programs. The group does not close it.
	Relayed *clientprogram.Pool
	Plan    nemesis.Plan
	// StoreStderr gets what each worker's programs have written to standard error.
	StoreStderr func(texts map[int]string)

	// Caches has what earlier runs have found out about the cache of the same program.
	Caches *cacheprobe.Memory
	// IsRelayable is set if a relay can show the requests of the program to the trial of its cache.
	IsRelayable bool

	// SomeRefuse is set if the probes have found nodes that refuse all operations.
	SomeRefuse bool
	// WasProbed reports whether the program has performed a kind of operation in the probes of the store.
	WasProbed func(f string) bool
}

// A Group is the client programs of one workload, and what is known about their bugs.
type Group struct {
	*clientprogram.Pool
	Config

	broken atomic.Bool // the workload was ended early

	mu      sync.Mutex
	worked  map[string]bool // kinds of operation that have succeeded
	serving []string        // nodes at which an operation has succeeded
	late    map[string]bool // kinds of operation that have timed out before the first fault
	suspect []suspect
	bad     int           // operations with an unknown outcome or a lost session
	faulted time.Duration // when the first fault began, or 0
	errors  int           // crashes and wrong answers
	last    error
}

// suspect is the first operation of its kind that ended badly before the first fault.
type suspect struct {
	history.Event

	err error
}

// NewGroup returns a group whose programs have not started yet. The caller must call End.
func NewGroup(c Config) *Group {
	g := &Group{Pool: c.Relayed, Config: c, worked: map[string]bool{}, late: map[string]bool{}}
	if c.Relayed == nil {
		g.Pool = c.Driver.NewPool(slices.ContainsFunc(c.Plan.Faults(), cutsProgram))
	}
	return g
}

// ArePrograms tells the group from built-in clients, which get other time limits.
func (*Group) ArePrograms() bool { return true }

// Prepare starts the programs of the first workers.
func (g *Group) Prepare(ctx context.Context, workers int) error {
	if err := g.Start(ctx, g.Targets(workers)); err != nil {
		return g.Secrets.Error(fmt.Errorf("cannot start the clients: %w", err))
	}
	return nil
}

// Session opens a session with the program of a worker. Its start does not count against the timeout.
func (g *Group) Session(ctx context.Context, worker int, to clients.Target) (clients.Client, error) {
	c, err := g.Open(ctx, worker, to)
	return c, g.Secrets.Error(err)
}

// End ends the programs, and returns what they have said about themselves. It warns of their bugs that have not ended
// the workload.
func (g *Group) End() (notes []string) {
	if g.Relayed == nil {
		g.closePool(g.Pool)
	}
	g.StoreStderr(g.TakeStderr())
	for _, note := range g.Notes() {
		notes = append(notes, g.Secrets.Hide(note))
	}
	if g.errors > 0 && !g.IsBroken() {
		g.Warn(fmt.Sprintf("%d operations ended because of a bug in the client program; the last time: %v", g.errors, g.last))
	}
	return notes
}

func (g *Group) closePool(pool *clientprogram.Pool) {
	if err := pool.Close(); err != nil {
		g.Warn("cannot end a client program: " + err.Error())
	}
}

// NoteFault records that a fault began or ended.
func (g *Group) NoteFault(at time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.faulted == 0 {
		g.faulted = max(1, at)
	}
}

// IsBroken reports whether the workload was ended because the program does not work.
func (g *Group) IsBroken() bool { return g.broken.Load() }

// Review takes the outcome of an operation. If that shows for the first time that the program does not work, Review
// returns the reason, and otherwise "". hasFault is set if the operation has failed while a fault is active.
func (g *Group) Review(op, done history.Event, err error, hasFault bool) (why string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	bug, buggy := errors.AsType[*clientprogram.ProgramError](err)
	switch {
	case err == nil || done.Observed != nil:
		g.worked[op.F] = true
		if !slices.Contains(g.serving, op.Node) {
			g.serving = append(g.serving, op.Node)
		}
		return ""
	case buggy:
		g.errors, g.last = g.errors+1, err
	case !history.IsSessionLost(err) && history.TypeOf(err) != history.Info:
		return ""
	case g.mayRefuse(op.Node) && !errors.Is(err, context.DeadlineExceeded):
		return ""
	}
	g.bad++
	isEarly := g.faulted == 0 || op.Time < g.faulted
	if isEarly && errors.Is(err, context.DeadlineExceeded) {
		g.late[op.F] = true
	}
	if isEarly && !slices.ContainsFunc(g.suspect, func(s suspect) bool { return s.F == op.F }) {
		g.suspect = append(g.suspect, suspect{op, err})
	}
	i := slices.IndexFunc(g.suspect, func(s suspect) bool { return !g.worked[s.F] })
	hopeless := i >= 0 && g.bad >= hopelessAfter
	switch {
	case g.IsBroken():
		return ""
	case buggy && (bug.Fatal || hopeless):
		why = err.Error()
	case !hopeless || done.Time-g.suspect[i].Time < hopelessAfter*g.OpTimeout || hasFault:
		return ""
	case g.isSwamped():
		return ""
	case errors.Is(g.suspect[i].err, context.DeadlineExceeded):
		why = fmt.Sprintf("it has never answered %s within %v (--opt timeout), even before the first fault; does it hang, or not flush its output?", g.suspect[i].F, g.OpTimeout)
		if _, printed, found := strings.Cut(g.suspect[i].err.Error(), "; "); found { // it quotes the program's output
			why += " Meanwhile " + printed
		}
	default:
		why = fmt.Sprintf("no %s has ever succeeded, even before the first fault: %v", g.suspect[i].F, g.suspect[i].err)
	}
	g.broken.Store(true)
	return why
}

// mayRefuse reports whether a node may be a follower that refuses all operations. Its errors then say nothing about the
// program. The caller must hold the lock.
func (g *Group) mayRefuse(node string) bool {
	return g.SomeRefuse && !slices.Contains(g.serving, node)
}

// isSwamped reports whether operations have timed out that the program is known to perform, in this run or in its
// probes. Then the store is too slow for the run's clients, and the program is not to blame. The caller must hold
// the lock.
func (g *Group) isSwamped() bool {
	for f := range g.late {
		if g.worked[f] || g.WasProbed(f) {
			return true
		}
	}
	return false
}

// cutsProgram reports whether the pool of client programs must cut one of them off for a fault. The gateway does
// that for a fault at a request, and the cluster for a partition.
func cutsProgram(fault string) bool {
	does := traits.Of(fault)
	return does.Has(traits.CutsClient) && !does.Any(traits.AtRequest|traits.Silences)
}
