package systemfile

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
)

// Pipe is a connection to a client program. Both sides send lines of text.
type Pipe interface {
	// Send sends one line, which ends in a line break.
	Send(ctx context.Context, line []byte) error
	// Receive returns the next line. The returned bytes are valid until the next call of Receive.
	Receive(ctx context.Context) ([]byte, error)
	// Close ends the program. It may be called twice.
	Close() error
}

// hello is the first line that a client program gets.
type hello struct {
	Node    string            `json:"node"`
	Address string            `json:"address"` // address of the port to which clients connect
	Ports   map[string]string `json:"ports"`   // port → address
	Options map[string]string `json:"options"`
	Timeout float64           `json:"timeout"` // time limit of an operation in seconds
	// The fields below are set only for an existing cluster (clients.Existing).
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
	TLS      bool   `json:"tls,omitempty"`
}

// greeting is the program's answer to hello.
type greeting struct {
	Operations []string `json:"operations"`
	Lock       string   `json:"lock"`      // what the locks guarantee; see promises
	Isolation  string   `json:"isolation"` // isolation level of the transactions
}

// question is a request to perform an operation.
type question struct {
	ID    int64  `json:"id"`
	F     string `json:"f"`
	Key   string `json:"key,omitempty"`
	Value any    `json:"value"`
}

// answer is the program's answer to a question.
type answer struct {
	ID       int64           `json:"id"`
	Type     string          `json:"type"`
	Value    json.RawMessage `json:"value"`
	Observed json.RawMessage `json:"observed"`
	Error    string          `json:"error"`
}

// shown is the maximum number of bytes that an error quotes from a line.
const shown = 120

func excerpt(line []byte) string {
	if len(line) > shown {
		return fmt.Sprintf("%q…", line[:shown])
	}
	return fmt.Sprintf("%q", line)
}

// Connect performs the handshake with a client program and returns a Client that talks to it.
func Connect(ctx context.Context, p Pipe, node, address string) (*Client, error) {
	return connect(ctx, p, hello{Node: node, Address: address})
}

// connect sends the hello line and reads which operations the program supports. No operation has
// been sent yet, so all errors are marked with history.Definite.
func connect(ctx context.Context, p Pipe, h hello) (*Client, error) {
	g, err := greet(ctx, p, h)
	if err != nil {
		return nil, history.Definite(errors.Join(err, p.Close()))
	}
	return &Client{caller: &session{pipe: p}, greeting: g}, nil
}

func greet(ctx context.Context, p Pipe, h hello) (greeting, error) {
	const expected = `expected {"operations": ["read", …]} as the answer to the first line, before the program connects to its node`
	var g greeting
	line, err := json.Marshal(h)
	if err == nil {
		err = p.Send(ctx, append(line, '\n'))
	}
	if err != nil {
		return g, fmt.Errorf("%w; %s", err, expected)
	}
	b, err := p.Receive(ctx)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return g, fmt.Errorf("the client program did not answer in time; %s; does it flush its output?", expected)
	case err != nil:
		return g, fmt.Errorf("%w; %s", err, expected)
	case json.Unmarshal(b, &g) != nil || len(g.Operations) == 0:
		return g, fmt.Errorf("the client program printed %s; %s", excerpt(b), expected)
	}
	known := operations()
	for _, f := range g.Operations {
		if !slices.Contains(known, f) {
			return g, fmt.Errorf("the client program lists an operation that faultline does not know: %.80q; expected one of %s", f, strings.Join(known, ", "))
		}
	}
	return g, nil
}

// session performs operations one after another with a client program. It ends as soon as an
// outcome is unknown. Otherwise a late answer could be mistaken for the answer to the next
// operation.
type session struct {
	pipe Pipe

	mu   sync.Mutex
	id   int64
	over bool
}

var errOver = errors.New("the session with the client program has ended")

// Close implements caller.
func (s *session) Close() error { return s.pipe.Close() }

// call implements caller.
func (s *session) call(ctx context.Context, f, key string, value any) (reply, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return reply{}, history.SessionLost(history.Definite(errOver))
	}
	s.id++
	line, err := json.Marshal(question{s.id, f, key, value})
	if err != nil {
		return reply{}, history.Definite(err)
	}
	r, err := s.exchange(ctx, append(line, '\n'))
	if err != nil && history.TypeOf(err) == history.Info {
		s.over = true
		err = history.SessionLost(fmt.Errorf("%s: %w", f, err))
	}
	return r, err
}

// exchange sends a request and reads the answer. It marks an error with history.Definite only if
// the program answered "fail".
func (s *session) exchange(ctx context.Context, line []byte) (reply, error) {
	if err := s.pipe.Send(ctx, line); err != nil {
		return reply{}, err
	}
	b, err := s.pipe.Receive(ctx)
	if err != nil {
		return reply{}, err
	}
	var a answer
	if err := json.Unmarshal(b, &a); err != nil {
		return reply{}, fmt.Errorf("the client program printed %s, which is not an answer: %w", excerpt(b), err)
	}
	if a.ID != s.id {
		return reply{}, fmt.Errorf("the client program answered operation %d instead of %d", a.ID, s.id)
	}
	said := errors.New(a.Error)
	if a.Error == "" {
		said = fmt.Errorf("the client program answered %s", a.Type)
	}
	r := reply{hasValue: a.Value != nil, value: decode(a.Value), raw: a.Value}
	switch a.Type {
	case "ok":
		return r, nil
	case "fail":
		if a.Observed != nil {
			r.observed = &history.Seen{Value: decode(a.Observed)}
		}
		return r, history.Definite(said)
	case "info":
		return reply{}, said
	}
	return reply{}, fmt.Errorf("the client program answered with the type %.40q; expected ok, fail or info", a.Type)
}

// decode converts a JSON value to the types used in histories. Integers may be JSON strings, such
// as "17", since many stores support only strings. Other values become text.
func decode(b json.RawMessage) any {
	if len(b) == 0 {
		return nil
	}
	switch b[0] {
	case 'n':
		return nil
	case 't', 'f':
		return b[0] == 't'
	case '"':
		var s string
		if json.Unmarshal(b, &s) != nil {
			return clients.Decode(string(b))
		}
		return clients.Decode(s)
	}
	return clients.Decode(strings.Join(strings.Fields(string(b)), "")) // a JSON list may contain spaces
}
