package kafka

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
)

const (
	// maxAnswer is the maximum length of a response. It is small because the decoder may allocate a
	// whole struct for each byte.
	maxAnswer = 256 << 10
	// maxList is the maximum size in bytes of a metadata response that lists all topics.
	maxList = 1 << 20
)

// conn is a connection to one broker, with one request at a time.
type conn struct {
	net.Conn

	requests int32
	features map[string]int16 // the cluster's finalized features, such as transaction.version
}

// dial connects to a node, waits for its first response, and logs in.
func dial(ctx context.Context, t clients.Target, n cluster.Node) (*conn, error) {
	access := clients.AccessTo(t.Cluster)
	tcp, err := access.Dial(ctx, n.Ports[clientPort])
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: tcp, features: map[string]int16{}}
	r, err := (&kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "faultline", ClientSoftwareVersion: "1"}).RequestWith(ctx, c)
	if err == nil {
		err = kerr.ErrorForCode(r.ErrorCode)
	}
	if err == nil && access.User != "" {
		err = c.login(ctx, mechanism(t.Options.String("sasl"), access))
	}
	if err != nil {
		_ = tcp.Close()
		return nil, err
	}
	for _, f := range r.FinalizedFeatures {
		c.features[f.Name] = f.MaxVersionLevel
	}
	return c, nil
}

func mechanism(name string, a clients.Access) sasl.Mechanism {
	switch auth := (scram.Auth{User: a.User, Pass: a.Password}); name {
	case "scram-sha-256":
		return auth.AsSha256Mechanism()
	case "scram-sha-512":
		return auth.AsSha512Mechanism()
	}
	return plain.Auth{User: a.User, Pass: a.Password}.AsMechanism()
}

func (c *conn) login(ctx context.Context, m sasl.Mechanism) error {
	offer, err := (&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: m.Name()}).RequestWith(ctx, c)
	if err != nil {
		return err
	}
	if offer.ErrorCode != 0 {
		return fmt.Errorf("the broker does not offer SASL %s; choose another mechanism with --opt sasl", m.Name())
	}
	session, message, err := m.Authenticate(ctx, "")
	for done := false; err == nil && !done; { // the mechanisms have at most two steps
		var r *kmsg.SASLAuthenticateResponse
		if r, err = (&kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: message}).RequestWith(ctx, c); err != nil {
			return err
		}
		if err = cmp.Or(kerr.ErrorForCode(r.ErrorCode), clients.CheckSCRAM(r.SASLAuthBytes)); err == nil {
			done, message, err = session.Challenge(r.SASLAuthBytes)
		}
	}
	return err
}

// Request implements kmsg.Requestor. After an error, the caller must close the connection.
func (c *conn) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	r, err := c.roundTrip(req)
	return r, cmp.Or(ctx.Err(), err)
}

func (c *conn) roundTrip(req kmsg.Request) (kmsg.Response, error) {
	c.requests++
	if _, err := c.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("faultline")).AppendRequest(nil, req, c.requests)); err != nil {
		return nil, err
	}
	var size, most uint32 = 0, maxAnswer
	if m, ok := req.(*kmsg.MetadataRequest); ok && m.Topics == nil {
		most = maxList
	}
	if err := binary.Read(c, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size > most {
		return nil, fmt.Errorf("the broker announced an answer of %d bytes; at most %d are allowed", size, most)
	}
	b := kbin.Reader{Src: make([]byte, size)}
	if _, err := io.ReadFull(c, b.Src); err != nil {
		return nil, err
	}
	if b.Int32() != c.requests {
		return nil, errors.New("the broker's response has the wrong correlation ID")
	}
	r := req.ResponseKind()
	if r.IsFlexible() && r.Key() != kmsg.ApiVersions.Int16() {
		kmsg.SkipTags(&b)
	}
	return r, r.ReadFrom(b.Src)
}
