package clientprogram

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
)

// session performs operations one after another with a client program. Unless the program is kept, the
// session ends as soon as an outcome is unknown. Otherwise a late answer could be mistaken for the
// answer to the next operation.
type session struct {
	pipe    Pipe
	keep    bool
	custom  bool                 // the program has its own workload, so the names of operations mean nothing
	tracer  *tracer              // may be nil
	servers map[string]string    // a node's name or address → its name
	version func(version string) // gets the server_version of answers; may be nil

	mu   sync.Mutex
	id   int64
	over bool
	// late is the operation that a kept program has not answered in time, and lateSince is that time.
	late      *question
	lateSince time.Time
	// undo contains the operations that end the locks and candidacies which the program may have, by
	// owner. If abandoned is set, the workload has forgotten them, so they precede the next operation.
	undo      map[string]question
	abandoned bool
	// erringSince is the time of the first of the answers "info" that the program has given in a row, or zero.
	erringSince time.Time
}

var errOver = errors.New("the session with the client program has ended")

// busyError means that an operation was not sent, since the program still works on an earlier one.
type busyError struct{ earlier question }

func (busyError) Error() string {
	return "the client program has not yet answered an earlier operation"
}

// reportedError is the error with which a program has answered "info".
type reportedError struct{ error }

// Close implements Caller.
func (s *session) Close() error { return s.pipe.Close() }

// busyMost is how long a kept program may leave an operation unanswered before it is replaced.
const busyMost = 30 * time.Second

// abandon lets another process of the workload continue with the program. It returns false if the
// program must be replaced. harmless reports whether it may end while it hangs on a key since some time.
func (s *session) abandon(harmless func(key string, since time.Time) bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.abandoned = true
	if s.over || s.late == nil {
		return !s.over
	}
	return time.Since(s.lateSince) < busyMost || !harmless(s.late.Key, s.lateSince)
}

// erringMost is how long the program of a system file may answer only "info" before it is replaced. That is half the
// time that a run gives its store after the last fault.
const erringMost = 5 * time.Second

// keepsErring reports whether the program may have lost its connection for good, and holds nothing that its end would
// give up.
func (s *session) keepsErring() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.erringSince.IsZero() && time.Since(s.erringSince) >= erringMost && s.late == nil && len(s.undo) == 0
}

// Call implements Caller.
func (s *session) Call(ctx context.Context, f, key string, value any) (Reply, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.catchUp(ctx); err != nil { // this operation has not been sent
		return Reply{}, history.SessionLost(history.Definite(err))
	}
	r, err := s.exchange(ctx, question{F: f, Key: key, Value: value})
	if err != nil && history.TypeOf(err) == history.Info {
		err = history.SessionLost(fmt.Errorf("%s: %w", f, err))
	}
	return r, err
}

// catchUp waits for a late answer, and undoes what the workload has abandoned.
func (s *session) catchUp(ctx context.Context) error {
	if s.over {
		return errOver
	}
	if p, ok := s.pipe.(*program); ok {
		if err := p.gone(); err != nil {
			s.over = true
			return err
		}
	}
	if s.late != nil {
		switch _, err := s.await(ctx, *s.late); {
		case s.over:
			return err
		case s.late != nil:
			return busyError{*s.late}
		}
	}
	if !s.abandoned {
		return nil
	}
	for _, owner := range slices.Sorted(maps.Keys(s.undo)) {
		if _, err := s.exchange(ctx, s.undo[owner]); err != nil && history.TypeOf(err) == history.Info {
			return fmt.Errorf("an earlier %s is not done yet: %w", s.undo[owner].F, err)
		}
	}
	s.abandoned = false
	return nil
}

// exchange sends a request and reads the answer. It marks an error with history.Definite only if the
// program answered "fail", or got no request.
func (s *session) exchange(ctx context.Context, q question) (Reply, error) {
	s.id++
	q.ID, q.Trace = s.id, s.tracer.begin()
	line, err := json.Marshal(q)
	if err != nil {
		return Reply{}, history.Definite(err)
	}
	if err := s.pipe.Send(ctx, append(line, '\n')); err != nil {
		s.over = true
		return Reply{}, err
	}
	if c, ok := q.Value.(candidacy); ok && q.F == "campaign" {
		s.owe(c.Candidate, question{F: "resign", Key: q.Key, Value: candidacy{Candidate: c.Candidate}})
	}
	if h, ok := q.Value.(holder); ok && h.Nested && q.F == "release" {
		delete(s.undo, h.debt()) // a second one could end the outer hold
	}
	return s.await(ctx, q)
}

// await reads the answer to q.
func (s *session) await(ctx context.Context, q question) (Reply, error) {
	b, err := s.pipe.Receive(ctx)
	if err != nil {
		if s.over = !s.keep || ctx.Err() == nil; s.late == nil {
			s.late, s.lateSince = &q, time.Now()
		}
		return Reply{}, err
	}
	s.late = nil
	s.tracer.end()
	a, err := parseAnswer(b, q.ID)
	if err != nil {
		s.over = true
		return Reply{}, &ProgramError{Err: err, Fatal: s.keep}
	}
	if a.ServerVersion != "" && s.version != nil {
		s.version(a.ServerVersion)
	}
	if !s.custom {
		a = a.reconciled(q.F)
	}
	said := errors.New(a.Error)
	if a.Error == "" {
		said = fmt.Errorf("%s %s", evidence.AnsweredBare, a.Type)
	}
	if a.Type == "info" {
		s.over, s.erringSince = !s.keep, cmp.Or(s.erringSince, time.Now())
		return Reply{}, reportedError{said}
	}
	s.erringSince = time.Time{}
	r := Reply{HasValue: a.Value != nil, Value: Decode(a.Value), Raw: a.Value, Node: nodeNamed(a.Server, s.servers)}
	s.settle(q, a.Type == "ok", r.Value)
	if a.Type == "ok" {
		return r, nil
	}
	if a.Observed != nil {
		r.observed = &history.Seen{Value: Decode(a.Observed)}
	}
	return r, history.Definite(said)
}

// settle updates s.undo after an operation with a known outcome.
func (s *session) settle(q question, ok bool, value any) {
	switch v := q.Value.(type) {
	case holder:
		token, _ := value.(int64)
		release := holder{Owner: v.Owner, Token: token, Shared: v.Shared, Nested: v.Nested}
		if q.F == "acquire" && ok {
			s.owe(v.debt(), question{F: "release", Key: q.Key, Value: release})
		} else if q.F == "release" {
			delete(s.undo, v.debt())
		}
	case candidacy:
		if q.F == "resign" {
			delete(s.undo, v.Candidate)
		}
	}
}

// debt returns the key of a hold in session.undo. A nested hold comes first in their order.
func (h holder) debt() string {
	if h.Nested {
		return " " + h.Owner
	}
	return h.Owner
}

func (s *session) owe(owner string, q question) {
	if s.undo == nil {
		s.undo = map[string]question{}
	}
	s.undo[owner] = q
}

// parseAnswer parses the answer to the operation with the given ID.
func parseAnswer(line []byte, id int64) (a answer, err error) {
	switch err := json.Unmarshal(line, &a); {
	case err != nil:
		return a, fmt.Errorf("the client program printed %s, which is not an answer; messages belong on standard error (%w)", excerpt(line), err)
	case a.ID != id && a.ID == 0:
		return a, fmt.Errorf("the client program printed %s, which lacks the id %d of its operation; "+
			"messages belong on standard error", excerpt(line), id)
	case a.ID != id:
		return a, fmt.Errorf("the client program answered operation %d instead of %d", a.ID, id)
	case a.Type != "ok" && a.Type != "fail" && a.Type != "info":
		return a, fmt.Errorf("the client program answered with the type %.40q; expected ok, fail or info", a.Type)
	}
	return a, nil
}
