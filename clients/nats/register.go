package nats

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strconv"

	driver "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
)

// Headers and codes of messages that only report a status.
const (
	statusHeader, descriptionHeader = "Status", "Description"

	noMessages = "404"
	endOfBatch = "408"
)

func statusError(m *driver.Msg) error {
	return fmt.Errorf("nats: status %s: %s", m.Header.Get(statusHeader), m.Header.Get(descriptionHeader))
}

// bucket returns the name of the stream that stores the bucket.
func (c *Client) bucket() string { return bucketPrefix + c.name }

// entry returns the subject of a key of the bucket.
func (c *Client) entry(key string) string { return "$KV." + c.name + "." + key }

// Read implements register.Store.
func (c *Client) Read(ctx context.Context, key string) (history.Reply, error) {
	if c.target.Options.String("reads") == readAny {
		return c.readDirect(ctx, key)
	}
	return c.get(ctx, c.bucket(), map[string]any{"last_by_subj": c.entry(key)})
}

// get asks the leader of a stream for one message. Reply.Version is the message's sequence number,
// or 0 if there is no such message.
func (c *Client) get(ctx context.Context, stream string, request map[string]any) (history.Reply, error) {
	var r struct {
		Message struct {
			Seq  int64
			Data []byte
		}
	}
	switch err := c.api(ctx, "STREAM.MSG.GET."+stream, request, &r); {
	case code(err) == jetstream.JSErrCodeMessageNotFound:
		return history.Reply{}, nil
	case err != nil:
		return history.Reply{}, err
	}
	return history.Reply{Value: clients.Decode(string(r.Message.Data)), Version: r.Message.Seq}, nil
}

// readDirect reads a key from a replica that the server chooses.
func (c *Client) readDirect(ctx context.Context, key string) (history.Reply, error) {
	m, err := c.request(ctx, &driver.Msg{Subject: apiPrefix + "DIRECT.GET." + c.bucket() + "." + c.entry(key)}, nil)
	if err != nil || m.Header.Get(statusHeader) == noMessages {
		return history.Reply{}, err
	}
	seq, err := strconv.ParseInt(m.Header.Get(jetstream.SequenceHeader), 10, 64)
	if err != nil {
		return history.Reply{}, statusError(m)
	}
	return history.Reply{Value: clients.Decode(string(m.Data)), Version: seq}, nil
}

// Write implements register.Store.
func (c *Client) Write(ctx context.Context, key string, value any) (history.Reply, error) {
	seq, err := c.publish(ctx, c.entry(key), value, nil)
	return history.Reply{Version: seq}, err
}

var errUnequal = errors.New("the current value is not the expected one")

// CAS implements register.Swapper. It reads the key, and writes it on condition that its revision
// is still the same.
func (c *Client) CAS(ctx context.Context, key string, prev, next any) (history.Reply, error) {
	r, err := c.Read(ctx, key)
	if err != nil {
		return history.Reply{}, history.Definite(err)
	}
	if !reflect.DeepEqual(r.Value, prev) {
		return history.Reply{Observed: &history.Seen{Value: r.Value}, Version: r.Version}, history.Definite(errUnequal)
	}
	seq, err := c.publish(ctx, c.entry(key), next, driver.Header{jetstream.ExpectedLastSubjSeqHeader: {strconv.FormatInt(r.Version, 10)}})
	return history.Reply{Version: seq}, err
}
