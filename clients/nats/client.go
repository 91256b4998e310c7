package nats

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	driver "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// Client is one connection to one server. It never reconnects. It calls the JetStream API directly,
// because the driver's key-value and consumer helpers retry requests.
type Client struct {
	target clients.Target
	conn   *driver.Conn
	wire   *clients.Wire
	name   string // name of both the log stream and the key-value bucket

	awaited atomic.Pointer[awaited]

	mu       sync.Mutex          // guards the fields below
	assigned map[string]position // by partition
	consumer *consumer           // nil until the next poll
	missing  time.Time           // when the log stream was first reported missing
}

// Open connects to the target's server and waits for its response to a ping.
func Open(ctx context.Context, t clients.Target) (*Client, error) {
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	access, addr := clients.AccessTo(t.Cluster), t.Node.Ports[clientPort]
	c := &Client{target: t, name: streamName(t.Cluster)}
	login := driver.UserInfo(access.User, access.Password)
	if access.User == "" {
		login = driver.Token(access.Password)
	}
	var err error
	if c.wire, err = dial(ctx, access, addr); err == nil {
		defer context.AfterFunc(ctx, func() { _ = c.wire.Close() })()
		c.conn, err = driver.Connect(addr, login, driver.SetCustomDialer(dialed{c.wire}), driver.SkipHostLookup(),
			driver.NoReconnect(), driver.IgnoreDiscoveredServers(), driver.SyncQueueLen(maxPoll+1),
			driver.Timeout(max(t.Timeout, driver.DefaultTimeout)), driver.FlusherTimeout(t.Timeout),
			driver.ErrorHandler(func(*driver.Conn, *driver.Subscription, error) {})) // by default, it prints errors
		if err != nil {
			_ = c.wire.Close()
		}
	}
	if err != nil {
		return nil, history.Definite(fmt.Errorf("nats: no session with %s at %s: %w", t.Node.Name, addr, cmp.Or(ctx.Err(), err)))
	}
	return c, nil
}

// Close implements clients.Client.
func (c *Client) Close() error {
	_ = c.wire.Close() // first, so that the driver does not wait for the server
	c.conn.Close()
	return nil
}

// JetStream's error codes that the driver has no names for.
const (
	codeNoPeers     jetstream.ErrorCode = 10005
	codeUnavailable jetstream.ErrorCode = 10008
	// codeInFlight is the "wrong last sequence" error that JetStream returns while another write to
	// the key is still being replicated.
	codeInFlight jetstream.ErrorCode = 10164
)

// code returns the JetStream error code of err, or 0 if it has none.
func code(err error) jetstream.ErrorCode {
	if e, ok := errors.AsType[*jetstream.APIError](err); ok {
		return e.ErrorCode
	}
	return 0
}

// leaderless reports whether a request was refused because the server knows no leader.
func leaderless(err error) bool {
	return errors.Is(err, driver.ErrNoResponders) || code(err) == codeUnavailable
}

// classify marks an error with history.Definite if the request was sent but certainly had no
// effect; see the package comment.
func classify(err error) error {
	if leaderless(err) || code(err) == jetstream.JSErrCodeStreamWrongLastSequence || code(err) == codeInFlight {
		return history.Definite(err)
	}
	return err
}

// request sends a message once. It decodes the response into reply, unless reply is nil.
func (c *Client) request(ctx context.Context, m *driver.Msg, reply any) (*driver.Msg, error) {
	if c.conn.IsClosed() {
		return nil, history.SessionLost(history.Definite(driver.ErrConnectionClosed))
	}
	ctx, cancel := clients.Limited(ctx, c.target.Timeout)
	defer cancel()
	answer, err := c.conn.RequestMsgWithContext(ctx, m)
	if err == nil && reply != nil {
		err = decode(answer.Data, reply)
	}
	if leaderless(err) {
		wait.BackOff(ctx)
	}
	return answer, classify(err)
}

func decode(data []byte, reply any) error {
	var refusal struct{ Error *jetstream.APIError }
	if json.Unmarshal(data, &refusal) == nil && refusal.Error != nil {
		return refusal.Error
	}
	if err := json.Unmarshal(data, reply); err != nil {
		return fmt.Errorf("nats: invalid answer: %w", err)
	}
	return nil
}

const apiPrefix = jetstream.DefaultAPIPrefix

// api calls JetStream's API.
func (c *Client) api(ctx context.Context, subject string, request map[string]any, reply any) (err error) {
	m := &driver.Msg{Subject: apiPrefix + subject}
	if request != nil {
		if m.Data, err = json.Marshal(request); err != nil {
			return err
		}
	}
	_, err = c.request(ctx, m, reply)
	return err
}

// publish stores a message, and returns its sequence number in the stream.
func (c *Client) publish(ctx context.Context, subject string, value any, h driver.Header) (int64, error) {
	text, err := clients.Encode(value)
	if err != nil {
		return 0, err
	}
	var ack struct{ Seq int64 }
	if _, err = c.request(ctx, &driver.Msg{Subject: subject, Header: h, Data: []byte(text)}, &ack); err == nil && ack.Seq <= 0 {
		return 0, errors.New("nats: the acknowledgement lacks a sequence number")
	}
	return ack.Seq, err
}
