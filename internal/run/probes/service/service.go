// Package service finds out whether the nodes of a user's store serve. A node serves when an operation succeeds
// there. An open port proves nothing: the node may not have joined its cluster, or may still replay its log.
//
// The probes use the operations of the run's workload, on keys that no workload uses.
package service

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/workloads"
)

// Config describes a running cluster, and its client.
type Config struct {
	System clients.System
	// Driver is nil unless the client is a program.
	Driver *clientprogram.Driver
	// Target says how clients connect. Its Node does not matter.
	Target   clients.Target
	Workload string
	// Prefix is added to all keys. No error contains one of the Secrets.
	Prefix  string
	Secrets *secrets.Set
	// Disposable is set if no run will use the nodes' data any more, so that the probes may change all of it.
	Disposable bool
}

// A Prober performs probes. It is safe for concurrent use.
type Prober struct {
	cfg      Config
	workload string // whose operations the probes use
	kind     kind
	nodes    []string
	sessions map[string]*session
	// spare is a second session at the first node that has written. Only Await uses it.
	spare *session
	keys  atomic.Int64
	// written is the latest key whose write has succeeded, or nil. Some stores answer reads of other keys with errors.
	written atomic.Pointer[string]
	// writer is the node at which an attempt has succeeded last, or nil.
	writer atomic.Pointer[string]
	// usual is how the healthy cluster serves. Await sets it.
	usual Formation
	watch stopwatch

	ctx      context.Context //nolint:containedctx // the lifetime of the attempts
	stop     context.CancelFunc
	attempts sync.WaitGroup
}

// New returns a prober, which the caller must close. It returns nil if the client has no operations for probes.
func New(cfg Config) *Prober {
	workload := workloadFor(cfg.System.Methods(), cfg.Workload)
	kind, found := kindOf(workload, cfg.System.Methods(), cfg.Disposable)
	if !found {
		return nil
	}
	p := &Prober{cfg: cfg, workload: workload, kind: kind, sessions: map[string]*session{}}
	p.setTimeout(cfg.Target.Timeout)
	if cfg.Disposable {
		p.keys.Store(disposableKeys)
	}
	p.ctx, p.stop = context.WithCancel(context.Background())
	for i, n := range cluster.Serving(cfg.Target.Cluster) {
		p.nodes = append(p.nodes, n.Name)
		p.sessions[n.Name] = p.newSession(i, n)
	}
	return p
}

// workloadFor returns the workload whose operations the probes of a run use, or "". A program gets the name of the
// run's workload when it starts, and may then support no other.
func workloadFor(methods any, workload string) string {
	_, isVaried := methods.(workloads.Varied)
	_, hasRegisters := methods.(register)
	switch {
	case workload == "cache-aside" && isVaried:
		if _, err := clientFor(methods, "cache"); err == nil {
			return "cache"
		}
		return ""
	case isVaried, workload == "set", workload == "counter", workload == "queue":
		return workload
	case hasRegisters:
		return "register"
	}
	return ""
}

// Close ends all sessions. p may be nil.
func (p *Prober) Close() error {
	if p == nil {
		return nil
	}
	p.stop()
	p.attempts.Wait()
	err := p.spare.end()
	for _, s := range p.sessions {
		err = errors.Join(err, s.end())
	}
	return err
}

// Nodes returns the nodes to which clients connect.
func (p *Prober) Nodes() []string { return p.nodes }

// Usual returns how the healthy cluster serves.
func (p *Prober) Usual() Formation { return p.usual }

// firstKey is beyond the keys of all workloads. Like these, a probe's key is a k and a number, since a client may
// rely on that.
const firstKey = 9_000_000

// disposableKeys is added to the keys of a second prober. The first one never uses so many.
const disposableKeys = 800_000

func (p *Prober) newKey() string { return "k" + strconv.FormatInt(firstKey+p.keys.Add(1), 10) }

// A Mark is a write that has succeeded.
type Mark struct {
	key   string
	node  string // that of the session
	reply history.Reply
	view  string // see Change
	At    time.Time
	// Server is the node that has performed it, as far as the client can tell.
	Server string
}

// Write leaves a new mark through a node. The caller must call Undo before it uses that node again.
func (p *Prober) Write(ctx context.Context, node string) (Mark, error) {
	m := Mark{key: p.newKey(), node: node}
	answer, err := p.sessions[node].perform(ctx, p.kind.write, p.kind.writeEvent, m.key)
	m.reply, m.At, m.Server = answer.reply, time.Now(), answer.Server
	return m, err
}

// Undo releases a mark that is a lock. Other marks stay.
func (p *Prober) Undo(ctx context.Context, m Mark) {
	if p.kind.undo != nil {
		_ = p.sessions[m.node].undo(context.WithoutCancel(ctx), m.key, m.reply) // nothing else uses this lock
	}
}

// An Answer is the result of an operation.
type Answer struct {
	reply history.Reply
	// Shown is set if a read has returned the mark.
	Shown bool
	// Server is the node that has answered, as far as the client can tell.
	Server string
	Took   time.Duration
}

// Read looks for a mark through a node.
func (p *Prober) Read(ctx context.Context, node string, m Mark) (Answer, error) {
	if m.view != "" {
		view, answer, err := p.viewAt(ctx, node, m.key)
		answer.Shown = view == m.view
		return answer, err
	}
	return p.read(ctx, p.sessions[node], m.key)
}

func (p *Prober) read(ctx context.Context, s *session, key string) (Answer, error) {
	answer, err := s.perform(ctx, p.kind.read, p.kind.readEvent, key)
	answer.Shown = err == nil && p.kind.shows(answer.reply.Value)
	return answer, err
}

// MarksStay reports whether a mark can be read any number of times, and at any later time.
func (p *Prober) MarksStay() bool { return !p.kind.consumes && p.kind.undo == nil && !p.kind.blind }

// SeesMarks reports whether a read can show a mark at all. p may be nil.
func (p *Prober) SeesMarks() bool { return p != nil && !p.kind.blind }

// Performs reports whether the probes use a kind of operation of a workload. p may be nil.
func (p *Prober) Performs(workload, f string) bool {
	return p != nil && workload == p.workload && (f == p.kind.writeEvent.F || f == p.kind.readEvent.F)
}

// RecordTo adds all further calls of Write and Read to a history of a workload, if they are its operations. Each
// node is one client. No operation may be in progress.
func (p *Prober) RecordTo(workload string, newLane func() *history.Lane) {
	if workload != p.workload || p.kind.writeEvent.F == "" {
		return
	}
	for _, s := range p.sessions {
		s.lane = newLane()
	}
}
