package redis

import (
	"context"
	"strconv"
	"sync"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/options"
)

const (
	// catchUpTime is how long a final read waits for a replica. It leaves most of the usual timeout of 1 s to the read.
	catchUpTime = 250 * time.Millisecond
	// catchUpPoll is about the time in which a healthy replica gets a write.
	catchUpPoll = 2 * time.Millisecond
)

// strayEvery says how rarely a request strays to a replica. A refusal ends the session, so the others must be the rule.
const strayEvery = 20

const (
	// One of hesitatesEvery transactions waits for hesitatesFor before its EXEC. That is about half of the time in which
	// a slot moves, and costs a client few of its operations.
	hesitatesEvery = 8
	hesitatesFor   = 50 * time.Millisecond
)

func strayOption() options.Option {
	return options.Option{
		Name: "stray-requests", Kind: options.Bool, Advanced: true, Default: "false",
		Doc: "whether clients send some requests to a replica, as after a change of the primary; " +
			"with reads=replica, the replica must refuse writes; a Cluster must also redirect reads, and transactions whose slot has moved",
		Fixed: "a refused request tests nothing else",
	}
}

// strays reports whether the next request goes to a replica.
func (c *Client) strays() bool {
	return c.mayStray && c.requests.Add(1)%strayEvery == 0
}

// hesitation returns how long the next transaction waits before its EXEC. Its slot may move in that time, or its
// server may become a replica. Sentinel would end the session then, so only the clients of a Cluster wait.
func (c *Client) hesitation() time.Duration {
	if c.mayStray && c.router != nil && c.style.Pick(hesitatesEvery) == 0 {
		return hesitatesFor
	}
	return 0
}

// writer returns the connection for a write. In a Cluster, the router chooses it.
func (c *Client) writer() *conn {
	if c.router == nil && c.strays() {
		return c.read
	}
	return c.write
}

// An ownReplica is the node of a session that reads at the primary. It answers the session's final reads, since
// a run could not otherwise show that all nodes end with the same data.
type ownReplica struct {
	target clients.Target

	mu     sync.Mutex
	conn   *conn // nil until the first final read
	closed bool
}

// fetch performs a read, and notes if the session's own replica has answered in place of the primary.
func (c *Client) fetch(ctx context.Context, read func(*conn) (history.Reply, error)) (history.Reply, error) {
	server := c.reader(ctx)
	r, err := read(server)
	if server != c.read {
		r.Form = cause.CopyOf + c.read.node
	}
	return r, err
}

// reader returns the connection for a read. A final read goes to the session's own replica if that has received all
// that the primary has executed, so the read is as fresh as one at the primary.
func (c *Client) reader(ctx context.Context) *conn {
	if c.replica == nil || !clients.IsFinal(ctx) {
		return c.read
	}
	primary, err := positionOf(ctx, c.write)
	if err != nil || primary.role != "master" {
		return c.read
	}
	replica := c.replica.connect(ctx)
	for deadline := time.Now().Add(catchUpTime); replica != nil && time.Now().Before(deadline); {
		own, err := positionOf(ctx, replica)
		if err != nil || !own.linked || own.history != primary.history {
			break
		}
		if own.offset >= primary.offset {
			return replica
		}
		if wait.Sleep(ctx, catchUpPoll) != nil {
			break
		}
	}
	return c.read
}

// connect returns the connection to the replica, or nil if there is none.
func (r *ownReplica) connect(ctx context.Context) *conn {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.conn == nil && !r.closed {
		ctx, cancel := context.WithTimeout(ctx, catchUpTime)
		defer cancel()
		r.conn, _ = dial(ctx, r.target, r.target.Node, redisPort) // without it, the primary answers
	}
	return r.conn
}

func (r *ownReplica) close() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	if r.conn != nil {
		r.conn.close()
	}
}

// A position says how much of a primary's writes a server has executed.
type position struct {
	role    string
	linked  bool   // a replica is connected to its primary, and has loaded its data
	history string // the replication ID; offsets of different histories cannot be compared
	offset  int64
}

func positionOf(ctx context.Context, server *conn) (p position, _ error) {
	var info string
	err := server.do(ctx, func(ctx context.Context, rdb *driver.Client) (err error) {
		info, err = rdb.Info(ctx, "replication").Result()
		return err
	})
	if err != nil {
		return p, err
	}
	return parsePosition(info)
}

// parsePosition reads a reply to INFO.
func parsePosition(info string) (p position, err error) {
	p.role, p.history = infoField(info, "role"), infoField(info, "master_replid")
	p.linked = infoField(info, "master_link_status") == "up"
	offset := "slave_repl_offset"
	if p.role == "master" {
		offset = "master_repl_offset"
	}
	p.offset, err = strconv.ParseInt(infoField(info, offset), 10, 64)
	return p, err
}
