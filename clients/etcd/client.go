package etcd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/stats"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/clients/internal/framing"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// Client is one connection to one member. It never reconnects: if the connection is lost, the
// session ends. This keeps the driver from retrying requests.
type Client struct {
	driver *clientv3.Client
	weak   bool // true if the member answers reads from its own data, without a quorum
	limit  time.Duration
	closed sync.Once
	style  *forms.Style

	wire    *clients.Wire // the TCP connection, set when the driver dials it
	frames  frames
	guarded bool // writes under a lock require that the lock is held
	locks   locks
	stream  stream

	checksReplies bool
	lastChecked   atomic.Int64 // the store's revision at the last findChecked

	electing electing
	peers    peers
}

// errRedial is the error that the driver gets if it tries to reconnect.
var errRedial = errors.New("the connection is lost")

// Open connects to the target's member and waits for the end of the HTTP/2 handshake. A TCP
// connection is not enough, because Docker's port proxy accepts connections even if the member is
// down.
func Open(ctx context.Context, t clients.Target) (*Client, error) {
	addr := t.Node.Ports[clientPort]
	reads := t.Options.String("reads")
	c := &Client{weak: reads == serializable || reads == "local", limit: t.Timeout, guarded: t.Options.String("recipe") == recipeGuarded}
	c.electing.checked = t.Options.String("campaign") == campaignChecked
	c.peers.target, c.peers.open = t, map[string]peer{}
	c.checksReplies = t.Options.Bool("check-replies")
	c.style = offer().Style(t.Options)
	access := clients.AccessTo(t.Cluster)
	var dialed atomic.Bool
	var err error
	c.driver, err = clientv3.New(clientv3.Config{
		Endpoints: []string{addr},
		Username:  access.User, Password: access.Password, DialTimeout: t.Timeout,
		Logger: zap.NewNop(),
		// MaxUnaryRetries includes the first attempt.
		MaxUnaryRetries:    1,
		MaxCallRecvMsgSize: clients.AnswerMost,
		DialOptions: []grpc.DialOption{
			grpc.WithDisableRetry(),
			grpc.WithStaticStreamWindowSize(streamWindow), grpc.WithStaticConnWindowSize(clients.AnswerMost),
			grpc.WithMaxHeaderListSize(maxHeaders),
			grpc.WithDefaultCallOptions(grpc.ForceCodecV2(newCodec())),
			grpc.WithStatsHandler(sendRecorder{}),
			grpc.WithChainStreamInterceptor(openChecked),
			grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
				if dialed.Swap(true) {
					return nil, errRedial
				}
				tcp, err := access.Dial(ctx, addr, "h2")
				if err != nil {
					return nil, err
				}
				c.wire = &clients.Wire{Conn: tcp, Inspect: framing.Split(c.frames.count)}
				return c.wire, nil
			}),
		},
	})
	if err != nil { // includes a rejected password
		return nil, history.Definite(fmt.Errorf("etcd: no session with %s at %s: %w", t.Node.Name, addr, err))
	}
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	if err := handshake(ctx, c.driver.ActiveConnection()); err != nil {
		_ = c.Close()
		return nil, history.Definite(fmt.Errorf("etcd: no session with %s at %s: %w", t.Node.Name, addr, err))
	}
	return c, nil
}

// handshake waits until the connection is ready for requests.
func handshake(ctx context.Context, conn *grpc.ClientConn) error {
	conn.Connect()
	for {
		s := conn.GetState()
		switch s {
		case connectivity.Ready:
			return nil
		case connectivity.TransientFailure, connectivity.Shutdown:
			return errors.New("connection refused, or closed before the handshake")
		case connectivity.Idle, connectivity.Connecting:
		}
		if !conn.WaitForStateChange(ctx, s) {
			return fmt.Errorf("waiting for the handshake: %w", ctx.Err())
		}
	}
}

// Close implements clients.Client.
func (c *Client) Close() (err error) {
	c.closed.Do(func() {
		c.peers.close()
		err = c.driver.Close() // also ends the lease session of the client's locks
	})
	return err
}

// do performs one operation and classifies its error. quorum is true for writes and linearizable
// reads. A member without a leader rejects these operations at once, so their outcome is known.
func (c *Client) do(ctx context.Context, quorum bool, f func(context.Context) error) error {
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	if quorum {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	c.frames.received.Store(0)
	sent := new(atomic.Bool)
	err := errRedial // without a connection, the driver would wait for a new one until the deadline
	if c.driver.ActiveConnection().GetState() == connectivity.Ready {
		err = f(context.WithValue(ctx, sentKey{}, sent))
	}
	if err == nil {
		return nil
	}
	err = classify(err, sent.Load())
	if history.TypeOf(err) == history.Fail {
		wait.BackOff(ctx)
	}
	return err
}

// Read implements register.Store.
func (c *Client) Read(ctx context.Context, key string) (history.Reply, error) {
	return c.get(ctx, key, c.weak)
}

// get reads a key with a quorum or, if weak is true, from the member's own data.
func (c *Client) get(ctx context.Context, key string, weak bool) (history.Reply, error) {
	r := history.Reply{Form: c.style.Next()}
	kvs, err := c.find(ctx, r.Form, key, weak)
	if len(kvs) > 0 {
		r.Value, r.Version = clients.Decode(string(kvs[0].Value)), kvs[0].ModRevision
	}
	return r, err
}

// find reads a key or a range in the given form.
func (c *Client) find(ctx context.Context, form, key string, weak bool, opts ...clientv3.OpOption) ([]*mvccpb.KeyValue, error) {
	if c.checksReplies && len(opts) == 0 && (form == forms.Transaction || form == nested) {
		return c.findChecked(ctx, form, key, weak)
	}
	if weak {
		opts = append(opts, clientv3.WithSerializable())
	}
	result, _, err := c.single(ctx, form, !weak, clientv3.OpGet(key, opts...))
	return result.GetResponseRange().GetKvs(), err
}

// Write implements register.Store.
func (c *Client) Write(ctx context.Context, key string, value any) (history.Reply, error) {
	return c.put(ctx, key, value)
}

// errUnequal is the error of a compare-and-set that found another value.
var errUnequal = errors.New("the current value is not the expected one")

// CAS implements register.Store with one transaction. If the value is not prev, the transaction
// returns the current value.
func (c *Client) CAS(ctx context.Context, key string, prev, next any) (history.Reply, error) {
	text, err := c.style.Encode(next)
	if err != nil {
		return history.Reply{}, err
	}
	cmp := clientv3.Compare(clientv3.CreateRevision(key), "=", 0)
	if prev != nil {
		old, err := c.style.Encode(prev)
		if err != nil {
			return history.Reply{}, err
		}
		if len(old)+len(text) > largest {
			return c.swapLarge(ctx, key, prev, text)
		}
		cmp = clientv3.Compare(clientv3.Value(key), "=", old)
	}
	reply := history.Reply{Form: c.txnForm()}
	r, err := c.txn(ctx, reply.Form, true, []clientv3.Cmp{cmp}, []clientv3.Op{clientv3.OpPut(key, text)}, []clientv3.Op{clientv3.OpGet(key)})
	if err != nil {
		return reply, err
	}
	if r.Succeeded {
		reply.Version = r.Header.GetRevision()
		return reply, nil
	}
	if len(r.Responses) != 1 {
		return reply, fmt.Errorf("etcd: the server returned %d results for one key", len(r.Responses))
	}
	reply.Observed = &history.Seen{}
	if kvs := r.Responses[0].GetResponseRange().GetKvs(); len(kvs) > 0 {
		reply.Observed.Value, reply.Version = clients.Decode(string(kvs[0].Value)), kvs[0].ModRevision
	}
	return reply, history.Definite(errUnequal)
}

// swapLarge is a compare-and-set whose two values do not fit into one request. It reads the key, and
// then writes unless the key has changed.
func (c *Client) swapLarge(ctx context.Context, key string, prev any, next string) (history.Reply, error) {
	old, err := c.get(ctx, key, false)
	if err != nil {
		return history.Reply{Form: old.Form}, history.Definite(fmt.Errorf("nothing was written: %w", err))
	}
	if old.Value != prev {
		return history.Reply{Form: old.Form, Observed: &history.Seen{Value: old.Value}, Version: old.Version}, history.Definite(errUnequal)
	}
	return c.ifUnchanged(ctx, clientv3.Compare(clientv3.ModRevision(key), "=", old.Version), clientv3.OpPut(key, next))
}

// sentKey is the context key for an *atomic.Bool that records whether the request was sent.
type sentKey struct{}

// sendRecorder sets the flag stored under sentKey when the driver writes a request's headers or
// data. If the flag stays false, the server cannot have received the request.
type sendRecorder struct{}

// TagRPC implements stats.Handler.
func (sendRecorder) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }

// HandleRPC implements stats.Handler.
func (sendRecorder) HandleRPC(ctx context.Context, s stats.RPCStats) {
	switch s.(type) {
	case *stats.OutHeader, *stats.OutPayload:
		if sent, ok := ctx.Value(sentKey{}).(*atomic.Bool); ok {
			sent.Store(true)
		}
	}
}

// TagConn implements stats.Handler.
func (sendRecorder) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

// HandleConn implements stats.Handler.
func (sendRecorder) HandleConn(context.Context, stats.ConnStats) {}
