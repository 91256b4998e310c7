package service

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
)

const (
	// After a session has failed for slowAfter, its operations get slowFactor times the run's timeout. The machine may
	// be busy, and a store may be slow to create its first queue or table.
	slowAfter  = 5 * time.Second
	slowFactor = 4
	// replaceAfter is how long a program may fail before it is replaced. A program that never reconnects must not look
	// like a store that never recovers.
	replaceAfter = 10 * time.Second
)

// A session performs the probes at one node, one after the other.
type session struct {
	prober *Prober
	node   cluster.Node
	// turn is held during an operation, and protects the next fields.
	turn         chan struct{}
	client       clients.Client
	program      *clientprogram.Pool // nil unless a program runs
	programSince time.Time
	failingSince time.Time // zero after a success
	process      history.Process
	lane         *history.Lane // nil unless operations are recorded

	mu       sync.Mutex
	current  map[bool]*attempt // by whether it writes
	key      string            // of the latest attempt that has written, or ""
	failures int               // of the attempts, in a row
}

func (p *Prober) newSession(number int, n cluster.Node) *session {
	return &session{
		prober: p, node: n, turn: make(chan struct{}, 1), process: history.Process(number), current: map[bool]*attempt{},
	}
}

// An operation is a step of a probe.
type operation = func(ctx context.Context, client any, key string) (history.Reply, error)

// perform performs one operation. It records the operation as the given event, unless that is empty.
func (s *session) perform(ctx context.Context, op operation, event history.Event, key string) (Answer, error) {
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return Answer{}, ctx.Err()
	}
	cfg := s.prober.cfg
	if err := s.open(ctx); err != nil {
		s.failed(err)
		return Answer{}, sessionError{cfg.Secrets.Error(err)}
	}
	ctx, cancel := context.WithTimeout(ctx, s.timeout())
	defer cancel()

	complete := s.record(event, key)
	began := time.Now()
	var reply history.Reply
	err := <-clients.Go(func() error { // a driver may panic
		client, err := clientFor(s.client, s.prober.workload)
		if err == nil {
			reply, err = op(ctx, client, cfg.Prefix+key)
		}
		return err
	})
	answer := Answer{reply: reply, Server: reply.Node, Took: time.Since(began)}
	if answer.Server == "" {
		answer.Server = s.node.Name
	}
	if err != nil && ctx.Err() != nil {
		err = history.SessionLost(err)
	}
	err = cfg.Secrets.Error(cfg.System.Drivers.Errors.Apply(err))
	complete(reply, err)
	if err != nil {
		s.failed(err)
	} else {
		s.failingSince = time.Time{}
		s.prober.watch.noteSuccess(answer.Took)
	}
	return answer, err
}

// A sessionError means that an operation was not sent.
type sessionError struct{ error }

func (e sessionError) Unwrap() error { return e.error }

func (s *session) undo(ctx context.Context, key string, written history.Reply) error {
	undo := func(ctx context.Context, client any, key string) (history.Reply, error) {
		return history.Reply{}, s.prober.kind.undo(ctx, client, key, written)
	}
	_, err := s.perform(ctx, undo, history.Event{}, key)
	return err
}

func (s *session) failingFor() time.Duration {
	if s.failingSince.IsZero() {
		return 0
	}
	return time.Since(s.failingSince)
}

func (s *session) timeout() time.Duration {
	if s.failingFor() >= slowAfter {
		return slowFactor * s.prober.timeout()
	}
	return s.prober.timeout()
}

func (s *session) open(ctx context.Context) (err error) {
	if s.client != nil {
		return nil
	}
	cfg := s.prober.cfg
	target := cfg.Target
	target.Node, target.Timeout = s.node, s.timeout()
	var client clients.Client
	if cfg.Driver == nil {
		ctx, cancel := context.WithTimeout(ctx, target.Timeout)
		defer cancel()
		client, err = cfg.System.Open(ctx, target)
	} else {
		if s.program == nil {
			s.program, s.programSince = cfg.Driver.NewPool(false), time.Now()
		}
		client, err = s.program.Open(ctx, 0, target)
	}
	if err != nil {
		return fmt.Errorf("no session: %w", err)
	}
	s.client = client
	return nil
}

// failed closes what an error has made useless. A late reply could be mistaken for that of the next operation.
func (s *session) failed(err error) {
	if s.failingSince.IsZero() {
		s.failingSince = time.Now()
	}
	hasStarted := s.client != nil
	switch {
	case s.program != nil && hasStarted && min(s.failingFor(), time.Since(s.programSince)) >= replaceAfter:
		_ = s.end() // the next program may work
	case history.IsSessionLost(err) || history.TypeOf(err) == history.Info:
		s.disconnect()
	}
}

// forgetRedirects lets the next operation begin at the session's own node. A built-in client remembers where a node has
// sent it, so its probes would succeed although that node no longer serves.
func (s *session) forgetRedirects() {
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-s.prober.ctx.Done():
		return
	}
	if s.program == nil {
		s.disconnect()
	}
}

func (s *session) disconnect() {
	if s.client != nil {
		_ = s.client.Close() // all its operations have ended
		s.client = nil
		s.process += history.Process(len(s.prober.nodes))
	}
}

// end closes the session and its program. s may be nil.
func (s *session) end() error {
	if s == nil {
		return nil
	}
	s.disconnect()
	program := s.program
	if s.program = nil; program == nil {
		return nil
	}
	return program.Close()
}

// record records an invocation, and returns the function that records its completion.
func (s *session) record(op history.Event, key string) (complete func(history.Reply, error)) {
	if s.lane == nil || op.F == "" {
		return func(history.Reply, error) {}
	}
	op.Type, op.Process, op.Node, op.Key = history.Invoke, s.process, s.node.Name, key
	op = s.lane.Record(op)
	isRead := op.F == s.prober.kind.readEvent.F
	return func(reply history.Reply, err error) {
		op.Type = history.TypeOf(err)
		if reply.Node != op.Node {
			op.Server = reply.Node
		}
		switch {
		case isRead && err == nil:
			op.Value = reply.Value
		case isRead:
			op.Type = history.Fail
		}
		s.lane.Record(op)
	}
}
