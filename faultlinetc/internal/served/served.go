// Package served lets closures play a client program: it speaks the program's side of the client protocol.
package served

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"sync"
	"time"

	helper "github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

// ErrRefused marks an operation that had no effect, and never will.
var ErrRefused = errors.New("refused")

// A Program is what the protocol needs to know about some closures.
type Program struct {
	// Declares has the fields of the first answer.
	Declares map[string]any
	// Connect creates an instance, which performs requests until ctx is done.
	Connect func(ctx context.Context, servers map[string]Server) (Perform, error)
}

// A Server is a store as one instance reaches it.
type Server struct{ Address, URL string }

// Perform performs one operation.
type Perform func(ctx context.Context, r Request) (any, error)

// A Request is an operation with its arguments.
type Request struct {
	F, Key  string
	Fixture json.RawMessage
	// Value is the argument of a program's own operations. The other fields belong to locks.
	Value int64
	Owner string
	TTL   time.Duration
	// Lost reports that the lock of Owner may be lost.
	Lost func()
}

// Serve is used as clients.Program.Serve.
func (p Program) Serve(ctx context.Context, in io.Reader, out io.Writer) error {
	lines, encoder := json.NewDecoder(in), json.NewEncoder(out)
	var sending sync.Mutex
	send := func(message map[string]any) error {
		sending.Lock()
		defer sending.Unlock()
		return encoder.Encode(message)
	}
	var hello struct {
		Stores map[string]Server
		Probe  bool
		TTL    float64
	}
	if err := lines.Decode(&hello); err != nil {
		return err
	}
	first := map[string]any{"keep": true, "connects": true, "stacks": true}
	maps.Copy(first, p.Declares)
	if err := send(first); err != nil || hello.Probe {
		return err
	}
	perform, err := p.Connect(ctx, hello.Stores)
	if err != nil {
		return fmt.Errorf("cannot connect: %w", err)
	}
	if err := send(map[string]any{"ready": true}); err != nil {
		return err
	}
	tell := func(message map[string]any) { _ = send(message) } // it fails only if the program has ended
	for line, err := range helper.Requests(lines, tell) {
		if err != nil {
			return err
		}
		id, r, err := parse(line)
		if err != nil {
			return err
		}
		r.TTL = time.Duration(hello.TTL * float64(time.Second))
		r.Lost = func() { tell(map[string]any{"lost": r.Owner}) }
		answer := answerTo(ctx, perform, r)
		answer["id"] = id
		if err := send(answer); err != nil {
			return err
		}
	}
	return nil
}

func parse(request json.RawMessage) (id int64, r Request, _ error) {
	var line struct {
		ID             int64
		F, Key         string
		Value, Fixture json.RawMessage
	}
	if err := json.Unmarshal(request, &line); err != nil {
		return 0, r, err
	}
	r = Request{F: line.F, Key: line.Key, Fixture: line.Fixture}
	var holder struct{ Owner string }
	if json.Unmarshal(line.Value, &holder) == nil {
		r.Owner = holder.Owner
		return line.ID, r, nil
	}
	err := json.Unmarshal(line.Value, &r.Value)
	return line.ID, r, err
}

func answerTo(ctx context.Context, perform Perform, r Request) map[string]any {
	value, err := perform(ctx, r)
	switch {
	case errors.Is(err, ErrRefused):
		return map[string]any{"type": "fail", "error": err.Error()}
	case err != nil:
		return map[string]any{"type": "info", "error": err.Error()}
	}
	return map[string]any{"type": "ok", "value": value}
}
