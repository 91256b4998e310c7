package kafka

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/faultline-dev/faultline/clients"
)

// canned is a connection whose answers are known in advance.
type canned struct {
	net.Conn

	answers io.Reader
}

func (c canned) Read(b []byte) (int, error) { return c.answers.Read(b) }
func (canned) Write(b []byte) (int, error)  { return len(b), nil }
func (canned) Close() error                 { return nil }

// answering returns a broker that answers one request with this body.
func answering(body []byte) *broker {
	header := []byte{0, 0, 0, 1, 0} // the first request, and no tags
	frame := slices.Concat(binary.BigEndian.AppendUint32(nil, uint32(len(header)+len(body))), header, body)
	return &broker{conn: &conn{Conn: canned{answers: bytes.NewReader(frame)}}}
}

func listing(topics ...string) []byte {
	r := kmsg.MetadataResponse{Version: 12}
	for _, t := range topics {
		r.Topics = append(r.Topics, kmsg.MetadataResponseTopic{Topic: &t, Partitions: make([]kmsg.MetadataResponseTopicPartition, 1)})
	}
	return r.AppendTo(nil)
}

// Overlong topic names would make sorting slow, because each comparison parses them.
func TestLongTopicsAreIgnored(t *testing.T) {
	found, _, err := new(Client).metadata(t.Context(), answering(listing("k", strings.Repeat("9-", 16_000))), nil)
	if len(found) != 1 || err != nil {
		t.Errorf("%d topics, %v", len(found), err)
	}
}

func TestManyRoundsAreRefused(t *testing.T) {
	var answers []byte
	for i, r := range []kmsg.Response{
		&kmsg.SASLHandshakeResponse{Version: 1},
		&kmsg.SASLAuthenticateResponse{Version: 1, SASLAuthBytes: []byte("r=a,s=YQ==,i=1000000")},
	} {
		body := r.AppendTo([]byte{0, 0, 0, byte(i + 1)})
		answers = append(binary.BigEndian.AppendUint32(answers, uint32(len(body))), body...)
	}
	c := &conn{Conn: canned{answers: bytes.NewReader(answers)}}
	err := c.login(t.Context(), mechanism("scram-sha-512", clients.Access{User: "me", Password: "secret"}))
	if err == nil || !strings.Contains(err.Error(), "iterations of SCRAM") {
		t.Errorf("got %v", err)
	}
}

// FuzzAnswers checks that no answer causes a panic, and that a poll returns only its own topics.
func FuzzAnswers(f *testing.F) {
	f.Add(listing("k"))
	f.Add((&kmsg.FetchResponse{Version: 12, Topics: []kmsg.FetchResponseTopic{{
		Topic: "k", Partitions: []kmsg.FetchResponseTopicPartition{{RecordBatches: (&kmsg.RecordBatch{Length: 49, Magic: 2}).AppendTo(nil)}},
	}}}).AppendTo(nil))
	f.Add((&kmsg.ListOffsetsResponse{Version: 6, Topics: make([]kmsg.ListOffsetsResponseTopic, 1)}).AppendTo(nil))
	f.Fuzz(func(t *testing.T, body []byte) {
		ctx, k, positions := t.Context(), partition{topic: "k"}, map[string]int64{"k": 0}
		_, _, _ = new(Client).metadata(ctx, answering(body), nil)
		_, _ = (&Client{home: answering(body)}).coordinator(ctx, ofGroup, "g")
		_, _ = answering(body).end(ctx, k)
		_ = (&member{coordinator: answering(body)}).heartbeat(ctx, 1)
		_ = (&producer{name: new("p"), coordinator: answering(body)}).add(ctx, "k")
		if _ = answering(body).fetch(ctx, []partition{k}, positions, map[string]any{}); len(positions) != 1 {
			t.Errorf("positions %v", positions)
		}
	})
}
