package reference

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history"
)

// programs is the mode that accesses the store through a simulated external client program (see
// package systemfile). The program is unreliable: it sometimes hangs, dies, prints garbage, or
// answers late or twice.
const programs = "program"

// program simulates a client program. It implements clientprogram.Pipe in virtual time.
type program struct {
	client  *Client
	asked   []byte   // the line that the program has not read yet
	printed [][]byte // the lines that faultline has not read yet
	dead    bool
}

// connect returns a client that uses a faulty client program.
func (c *Client) connect(ctx context.Context) (clients.Client, error) {
	return clientprogram.Connect(ctx, &program{client: c}, c.node, "")
}

// programOperations are the operations that the client program supports.
func programOperations() []string {
	return []string{"read", "write", "cas", "increment", "count", "add", "remove", "contains", "enqueue", "dequeue", "txn"}
}

var errDead = errors.New("the client program has ended")

// Send implements clientprogram.Pipe.
func (p *program) Send(_ context.Context, line []byte) error {
	if p.dead {
		return errDead
	}
	p.asked = slices.Clone(line)
	return nil
}

// Close implements clientprogram.Pipe.
func (p *program) Close() error {
	p.dead = true
	return p.client.Close()
}

// Receive implements clientprogram.Pipe. The program performs the operation during this call.
func (p *program) Receive(ctx context.Context) ([]byte, error) {
	for len(p.printed) == 0 {
		switch {
		case p.dead:
			return nil, errDead
		case p.asked == nil:
			return nil, p.hang(ctx)
		}
		line := p.asked
		p.asked = nil
		if err := p.work(ctx, line); err != nil {
			return nil, err
		}
	}
	line := p.printed[0]
	p.printed = p.printed[1:]
	return line, nil
}

// hang waits until faultline gives up.
func (p *program) hang(ctx context.Context) error {
	for ctx.Err() == nil {
		_ = p.client.s.world.Sleep(ctx, time.Hour)
	}
	return ctx.Err()
}

func (p *program) print(v any) {
	line, _ := json.Marshal(v) // only JSON values
	p.printed = append(p.printed, line)
}

// asked is a line that the program reads: the request to perform one operation.
type asked struct {
	ID    int64           `json:"id"`
	F     string          `json:"f"`
	Key   string          `json:"key"`
	Value json.RawMessage `json:"value"`
}

type answered struct {
	ID       int64  `json:"id"`
	Type     string `json:"type"`
	Value    any    `json:"value"`
	Observed any    `json:"observed,omitempty"`
	Error    string `json:"error,omitempty"`
}

// work performs the operation that a line requests, and prints the result. It misbehaves in one out
// of 50 operations.
func (p *program) work(ctx context.Context, line []byte) error {
	var q asked
	if err := json.Unmarshal(line, &q); err != nil {
		return err
	}
	if q.ID == 0 {
		p.print(map[string][]string{"operations": programOperations()})
		return nil
	}
	s, refused := p.client.s, answered{ID: q.ID, Type: "fail"}
	const mistakes = 9
	mistake := s.rng.IntN(50 * mistakes)
	switch mistake {
	case 0:
		p.dead = true // before it performs the operation
		return nil
	case 1:
		return p.hang(ctx)
	}
	a := p.perform(ctx, q)
	switch mistake {
	case 2:
		p.dead = true
	case 3:
		return p.hang(ctx)
	case 4:
		p.printed = append(p.printed, []byte(`Traceback (most recent call last):`))
	case 5:
		p.printed = append(p.printed, []byte(`{"id":`))
		p.dead = true
	case 6:
		p.print(a)
		p.print(refused)
	case 7:
		refused.ID-- // a late answer to the previous operation
		p.print(refused)
		p.print(a)
	case 8:
		if err := s.world.Sleep(ctx, time.Duration(s.rng.Int64N(int64(3*time.Second)))); err != nil {
			return err
		}
		p.print(a)
	default:
		p.print(a)
	}
	return nil
}

// perform performs an operation as a correct program does.
func (p *program) perform(ctx context.Context, q asked) answered {
	c := p.client
	var number int64
	var pair [2]int64
	var list any
	_, _, _ = json.Unmarshal(q.Value, &number), json.Unmarshal(q.Value, &pair), json.Unmarshal(q.Value, &list) // the value has one of these types
	var r history.Reply
	var err error
	switch q.F {
	case "read":
		r, err = c.Read(ctx, q.Key)
	case "write":
		r, err = c.Write(ctx, q.Key, number)
	case "cas":
		r, err = c.CAS(ctx, q.Key, pair[0], pair[1])
	case "increment":
		r, err = c.Increment(ctx, q.Key, number)
	case "count":
		r, err = c.Count(ctx, q.Key)
	case "add":
		r, err = c.AddElement(ctx, q.Key, number)
	case "remove":
		r, err = c.RemoveElement(ctx, q.Key, number)
	case "contains":
		r, err = c.HasElement(ctx, q.Key, number)
	case "enqueue":
		r, err = c.Enqueue(ctx, q.Key, number)
	case "dequeue":
		r, err = c.Dequeue(ctx, q.Key)
	case "txn":
		r, err = p.txn(ctx, list)
	}
	a := answered{ID: q.ID, Type: history.TypeOf(err).String(), Value: r.Value}
	if err != nil {
		a.Error = err.Error()
	}
	if r.Observed != nil {
		a.Observed = r.Observed.Value
	}
	return a
}

func (p *program) txn(ctx context.Context, list any) (history.Reply, error) {
	mops, err := history.MopsOf(list)
	if err != nil {
		return history.Reply{}, history.Definite(err)
	}
	for i, m := range mops {
		if n, ok := m.Value.(float64); ok {
			mops[i].Value = int64(n)
		}
		mops[i].List = true // only the append workload sends transactions here
	}
	r, err := p.client.Txn(ctx, mops)
	if done, ok := r.Value.([]history.Mop); ok {
		r.Value = history.MopsValue(done)
	}
	return r, err
}
