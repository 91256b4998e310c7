// Package reference tests the workloads. It contains a simple store in memory that every workload
// can use, and bugs that can be planted in it. Each workload is tested in two ways: runs against
// the correct store must never report an anomaly, and runs against a broken store must report the
// right one.
//
// The tests use the same runner, generators and faults as real tests, but in the simulator. Clients
// send requests to simulated nodes. Nodes can be killed, paused and isolated; replies can be late,
// lost or refused; sessions can end. Each request takes effect in a single step, so the correct
// store is linearizable.
//
// Each promise is broken in at least three ways. A checker sees answers and not their causes, so a bug may also appear
// under other names. For example, a lost write of a register looks like a stale read if the next write replaces it.
package reference

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/env/sim"
	"github.com/faultline-dev/faultline/options"
)

// Store is the state of one run. All nodes share it.
type Store struct {
	world     *sim.World
	nodes     []string
	rng       *rand.Rand
	behaviour nodeBehaviour
	bug       string  // the planted bug, or "" for a correct store
	rate      float64 // the probability that the bug occurs each time it is possible

	calls     map[string]*Call // requests in progress, by number
	number    uint64
	revision  int64 // revision of the newest change; all keys share one sequence
	cells     map[string]*cell
	sets      map[string][]any // by key: all elements that were ever added
	batches   map[string][]*logged
	locks     map[string]*mutex
	queues    map[string]*fifo
	logs      map[string]*partition
	counters  map[string][]*change
	rows      map[string][]*state // by key: its states, for workloads with transactions
	commits   []time.Duration     // when each transaction that wrote something was committed
	lastID    int64
	issued    map[int64]bool     // the ids that clients have received
	total     int64              // sum of the balances of all bank accounts
	accounts  int                // number of bank accounts
	forks     map[string][2]bool // for each pair of keys, named by its first key: whether some read has missed the write to each key
	tenancy   tenancy
	ballots   map[string]*ballot
	stuckNode string // with a planted bug: this node ignores all revisions after stuckAt
	stuckAt   int64
	layered   bool // count wrong answers per operation, not per request
	wrong     int  // number of wrong answers that clients received
	appendLog appendLog
	revised   *mvcc
	spaces    map[string]*apiSpace

	znodes   *ensemble
	tracking map[string]*trackingServer // by node
}

// nodeBehaviour describes how the nodes behave, apart from faults.
type nodeBehaviour struct {
	refuse   float64                  // probability that a request is refused
	patience time.Duration            // how long a node waits for a majority before it refuses a request
	ahead    map[string]time.Duration // by node: how much its clock is ahead
}

func newStore(x Setup) *Store {
	return &Store{
		rng: rand.New(rand.NewPCG(x.Seed, 0x7265666572)), bug: x.Break.Way, rate: x.Rate,
		calls: map[string]*Call{}, cells: map[string]*cell{}, sets: map[string][]any{},
		locks: map[string]*mutex{}, queues: map[string]*fifo{}, logs: map[string]*partition{}, counters: map[string][]*change{},
		batches: map[string][]*logged{}, rows: map[string][]*state{}, forks: map[string][2]bool{},
		issued: map[int64]bool{},
	}
}

func (s *Store) now() time.Duration { return s.world.Simulated() }

func (s *Store) chance(p float64) bool { return p > 0 && s.rng.Float64() < p }

// breaks reports whether the given kind of bug triggers now. If it is the planted bug, it triggers
// with probability s.rate.
func (s *Store) breaks(way string) bool { return s.bug == way && s.chance(s.rate) }

// next returns the next revision or token in a sequence, and whether a planted bug corrupted it.
func (s *Store) next(last *int64) (n int64, wrong bool) {
	const back, ahead = 5, 1_000_000
	switch {
	case *last > 0 && s.breaks(share):
		return *last, true
	case *last > back && s.breaks(rewind):
		*last -= back
		return *last, true
	}
	*last++
	if s.breaks(leap) {
		return *last + ahead, true
	}
	return *last, false
}

// nextRevision returns the revision of the change that q makes.
func (s *Store) nextRevision(q *Call) int64 {
	if len(s.locks) > 0 {
		s.revision++ // the planted bugs apply to the tokens instead
		return s.revision
	}
	n, wrong := s.next(&s.revision)
	if wrong {
		q.OnReceived(func() { s.wrong++ })
	}
	return n
}

// never is a time after the end of every run.
const never = time.Duration(1<<63 - 1)

// Call is a client's request.
type Call struct {
	apply func(*Call) error
	node  string
	local bool // the node does not wait for a majority
	err   error
	// Clock is the time that the node's clock showed when the request took effect.
	Clock time.Duration
	// Invoked is when the client sent the request.
	Invoked  time.Duration
	received []func()
}

// OnReceived makes the client call f when it has received the reply.
func (c *Call) OnReceived(f func()) { c.received = append(c.received, f) }

// Client is a client that is connected to one node.
type Client struct {
	s       *Store
	node    string
	mode    string
	session *session
	loaded  map[string]*version // by key: the version of the guarded data that was read last
	limit   time.Duration       // timeout of an operation
	closed  bool
	at      map[string]int // by partition: the index of the next message to poll

	subscribed bool // the partitions were chosen by the consumer group
}

var errClosed = errors.New("the client is closed")

// Do sends a request to the client's node, which runs f atomically. To refuse the request, f
// returns an error without changing anything.
func (c *Client) Do(ctx context.Context, f func(*Call) error) error {
	return c.send(ctx, &Call{apply: f, node: c.node})
}

// send sends a request to q.node and waits for the reply.
func (c *Client) send(ctx context.Context, q *Call) error {
	s := c.s
	if c.closed {
		return history.SessionLost(history.Definite(errClosed))
	}
	s.number++
	id := strconv.FormatUint(s.number, 10)
	q.Invoked = s.now()
	s.calls[id] = q
	status, _, err := s.world.Call(ctx, q.node, "/v1/read", []byte(`{"key":"`+id+`"}`))
	switch {
	case errors.Is(err, cluster.ErrNotSent):
		delete(s.calls, id)
		return history.SessionLost(history.Definite(err))
	case err != nil:
		return err
	case status != 200:
		return history.Definite(errors.New("refused by " + q.node))
	case q.err != nil:
		return history.Definite(q.err)
	}
	if !s.layered {
		for _, f := range q.received {
			f()
		}
	}
	return nil
}

// Close implements clients.Client.
func (c *Client) Close() error {
	if !c.closed {
		c.endSession()
		c.closed = true
	}
	return nil
}

// System returns the store, in the given mode, as a system that can be tested.
func (s *Store) System(mode string) clients.System {
	open := func(t clients.Target) *Client {
		return &Client{s: s, node: t.Node.Name, mode: mode, limit: t.Timeout, loaded: map[string]*version{}}
	}
	ready := func(ctx context.Context, t clients.Target) error {
		return open(t).Do(ctx, func(*Call) error { return nil })
	}
	as := func(c *Client) clients.Client {
		switch mode {
		case whole:
			return lister{c}
		case merged:
			return merger{lister{c}}
		case confirming, unconfirmed:
			return &durable{Client: c}
		case apiMode:
			return apiClient{c}
		case znodeMode:
			return &znodeClient{Client: c}
		case trackingMode:
			return &trackingClient{Client: c}
		case revised:
			return &reviser{Client: c}
		case group:
			return member{c}
		case leased, ephemeral:
			return keeper{c}
		case refusing:
			return refuser{keeper{c}}
		case racing:
			return racer{keeper{c}}
		case elected:
			return elector{c}
		case modelled:
			return modeller{c}
		case freed:
			return expirer{c}
		case redlock:
			return redlocker{c}
		case queued, guarded:
			return waiter{c}
		}
		return c
	}
	return clients.System{
		Name:    "reference",
		Options: []options.Option{{Name: "mode", Kind: options.String, Default: mode}},
		Ready:   ready,
		Methods: func() any {
			if mode == programs {
				return clientprogram.Unconnected(programOperations()...)
			}
			return as(&Client{})
		},
		Open: func(ctx context.Context, t clients.Target) (clients.Client, error) {
			if mode == programs {
				if err := ready(ctx, t); err != nil {
					return nil, err
				}
				return open(t).connect(ctx)
			}
			return as(open(t)), ready(ctx, t)
		},
		Promises: clients.Promises{Ordered: clients.PerStore},
	}
}
