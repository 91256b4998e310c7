package clientprogram

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/clients/wire"
)

const (
	// stackTimeout limits how long a request waits for its stack. It is below the timeouts of most drivers.
	stackTimeout = 400 * time.Millisecond
	// stackPause lets an operation that does not wait for its reply move on, between two looks at its stack.
	stackPause = 2 * time.Millisecond
	// stackLooks leaves the operation two pauses to get from sending its request to waiting.
	stackLooks = 4
	// backgroundMax limits tracer.background, since a script can have another shape each time.
	backgroundMax = 200
)

// Trace says whether the taps of OnStart learn which line of the program has sent each request. That delays
// each request by some milliseconds.
func (p *Pool) Trace(on bool) { p.tracing.Store(on) }

// A frame is a line of the user's code, as a helper reports it.
type frame struct {
	File string `json:"file"`
	Line int    `json:"line"`
}

// A stack is the answer to the question with its number.
type stack struct {
	Number int64   `json:"stack"`
	Frames []frame `json:"frames"`
}

// A tracer asks one program where its operation waits, while the relay has a request. That is the line which has
// sent the request, provided that the program has no other request on its way.
type tracer struct {
	on        *atomic.Bool
	folder    string
	questions atomic.Int64

	mu sync.Mutex
	// program is nil unless it can tell its stack.
	program         *program
	calling, traced bool
	// unanswered has the requests of the present operation that have no reply yet.
	unanswered map[requestID]bool
	requests   int
	// background has the shapes of the requests that the program has sent between its operations.
	background map[string]bool
}

type requestID struct {
	server string
	id     int64
}

// attach is called once the program has connected.
func (t *tracer) attach(p *program) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.program, t.background = p, map[string]bool{}
}

// begin reports whether the next operation is traced. t may be nil, as for end.
func (t *tracer) begin() bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.calling, t.traced = true, t.program != nil && t.on.Load()
	t.unanswered = map[requestID]bool{}
	return t.traced
}

func (t *tracer) end() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.calling, t.traced = false, false
}

// before returns a tap that sets the origin of each request for the next tap.
func (t *tracer) before(next gateway.Tap) gateway.Tap {
	return func(p *gateway.Passage) *gateway.Catch {
		if number, alone := t.note(p); alone {
			frames := t.settledStack()
			if t.isLatest(number) {
				p.Origin = originOf(frames, t.folder)
			}
		}
		return next(p)
	}
}

// note counts a request, and reports whether it is the only one for which a traced operation can be waiting.
func (t *tracer) note(p *gateway.Passage) (number int, alone bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case p.Kind == wire.Reply:
		delete(t.unanswered, requestID{p.To, p.ID})
	case p.Kind != wire.Request || p.Heartbeat || t.program == nil:
	case t.traced:
		alone = len(t.unanswered) == 0 && !t.background[p.Access.Shape]
		t.unanswered[requestID{p.To, p.ID}] = true
		t.requests++
	case !t.calling && len(t.background) < backgroundMax:
		t.background[p.Access.Shape] = true
	}
	return t.requests, alone
}

func (t *tracer) isLatest(number int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.traced && t.requests == number
}

// settledStack returns the frames that two looks in a row have shown, or nil.
func (t *tracer) settledStack() []frame {
	ctx, cancel := context.WithTimeout(context.Background(), stackTimeout)
	defer cancel()
	var earlier []frame
	for look := 0; look < stackLooks && ctx.Err() == nil; look++ {
		frames := t.ask(ctx)
		if len(frames) > 0 && slices.Equal(frames, earlier) {
			return frames
		}
		earlier = frames
		time.Sleep(stackPause)
	}
	return nil
}

func (t *tracer) ask(ctx context.Context) []frame {
	number := t.questions.Add(1)
	if t.program.Send(ctx, fmt.Appendf(nil, "{\"stack\":%d}\n", number)) != nil {
		return nil
	}
	for {
		select {
		case s := <-t.program.stacks:
			if s.Number == number {
				return s.Frames
			}
		case <-ctx.Done():
			return nil
		}
	}
}
