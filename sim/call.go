package sim

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/stores/protocol"
	"github.com/faultline-dev/faultline/stores/replica"
)

// The errors that a client gets if a node stops during the request, or was not running.
var (
	errReset   = errors.New("connection reset by peer")
	errRefused = fmt.Errorf("connection refused: %w", cluster.ErrNotSent)
)

// call is a client's request and its reply.
type call struct {
	to     int
	path   string // "" for the simulator's own requests, which use q and reply instead of JSON
	body   []byte
	q      replica.Request
	reply  replica.Reply
	status int
	answer []byte
	err    error
	done   bool
	began  time.Duration // when the node began to work on it
	wait   *waiter
}

// Call implements cluster.Caller. If the request or the reply is lost, Call returns when ctx ends.
// It returns errRefused if the node is not running, and errReset if the node stops before it has
// replied.
func (w *World) Call(ctx context.Context, name, path string, body []byte) (int, []byte, error) {
	n, err := w.node(name)
	if err != nil {
		return 0, nil, errors.Join(err, cluster.ErrNotSent)
	}
	if err := ctx.Err(); err != nil {
		return 0, nil, errors.Join(err, cluster.ErrNotSent)
	}
	c := &call{to: n.i, path: path, body: body}
	if w.perform(ctx, c); !c.done {
		return 0, nil, ctx.Err()
	}
	return c.status, c.answer, c.err
}

// perform sends a request, and waits until its reply arrives or ctx ends.
func (w *World) perform(ctx context.Context, c *call) {
	c.wait = w.newWaiter(ctx)
	if p := w.pass(w.clients(), c.to, len(c.body), w.now, false); !p.lost {
		w.at(p.at, (*request)(c))
	}
	c.wait.wait(w)
}

// askTimeout is the timeout of the simulator's own requests.
const askTimeout = 400 * time.Millisecond

// ask sends a request from the simulator's built-in client to a node and returns the reply.
func (w *World) ask(node int, q replica.Request) replica.Reply {
	ctx, cancel := w.WithTimeout(context.Background(), askTimeout)
	defer cancel()
	c := &call{to: node, q: q}
	if w.perform(ctx, c); !c.done || c.err != nil {
		return replica.Reply{Err: "no reply", Definite: errors.Is(c.err, errRefused)}
	}
	return c.reply
}

// request is an event: a client's request arrives at a node.
type request call

func (r *request) fire(w *World) {
	c := (*call)(r)
	n := w.nodes[c.to]
	if w.links[w.clients()][c.to].cut > 0 {
		return
	}
	w.requests++
	w.trace.mix(traceRequest, uint64(w.now), uint64(c.to))
	w.trace.bytes(c.body)
	if n.state == cluster.Dead {
		n.live.asked(w.now)
		w.answer(c.to, c, 0, nil, errRefused)
		return
	}
	n.take(r)
}

func (r *request) do(n *node) { n.serve((*call)(r)) }

// serve passes a request to the replica.
func (n *node) serve(c *call) {
	if c.path == "" {
		n.begin(c, askTimeout*4/5)
		return
	}
	if c.path == protocol.Status {
		status, body := protocol.EncodeStatus(n.r.Status())
		n.w.answer(n.i, c, status, body, nil)
		return
	}
	q, timeout, err := protocol.Decode(c.path, c.body, n.w.cfg.Reads)
	if err != nil {
		status, body := protocol.Refuse(http.StatusBadRequest, err.Error(), true)
		n.w.answer(n.i, c, status, body, nil)
		return
	}
	c.q = q
	if q.Reads != replica.Local {
		n.live.asked(n.w.now)
	}
	n.begin(c, timeout)
}

func (n *node) begin(c *call, timeout time.Duration) {
	n.nextID++
	c.q.ID, c.q.Deadline = n.nextID, n.time()+timeout
	n.calls[c.q.ID], c.began = c, n.w.now
	n.w.resized = n.w.resized || c.q.Admin != nil && c.q.Admin.Transfer == ""
	n.r.Request(c.q)
}

// reply sends the replica's reply to the client that sent the request.
func (n *node) reply(x *replica.Reply) {
	c := n.calls[x.ID]
	if c == nil {
		return
	}
	delete(n.calls, x.ID)
	if x.Err == "" {
		n.w.answered[c.q.Command.Op] = true
	}
	if c.path == "" {
		c.reply = *x
		n.checkConfirmed(c)
		n.w.answer(n.i, c, 0, nil, nil)
		return
	}
	status, body := protocol.Encode(&c.q, x)
	if status == http.StatusOK && c.q.Reads != replica.Local {
		n.live.served = true
	}
	n.w.answer(n.i, c, status, body, nil)
}

// answer sends the client a reply. If err is not nil, the client gets err instead.
func (w *World) answer(from int, c *call, status int, body []byte, err error) {
	if p := w.pass(from, w.clients(), len(body), w.now, false); !p.lost {
		w.at(p.at, &answer{c, from, status, body, err})
	}
}

type answer struct {
	c      *call
	from   int
	status int
	body   []byte
	err    error
}

func (a *answer) fire(w *World) {
	if w.links[a.from][w.clients()].cut > 0 || a.c.done {
		return
	}
	w.trace.mix(traceReply, uint64(w.now), uint64(a.from), uint64(a.status))
	w.trace.bytes(a.body)
	a.c.status, a.c.answer, a.c.err, a.c.done = a.status, a.body, a.err, true
	a.c.wait.wake(w)
}
