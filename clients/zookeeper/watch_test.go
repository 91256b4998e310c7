package zookeeper_test

import (
	"bytes"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/notify"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
)

// accepted is a listener with one connection.
type accepted struct {
	net.Listener

	conn net.Conn
}

func (a accepted) Accept() (net.Conn, error) { return a.conn, nil }

// After nonsense, a read fails and keeps its session, but a write may have taken effect.
func TestWatchesAtAServerThatSendsNonsense(t *testing.T) {
	event := append(bytes.Repeat([]byte{0xff}, 12), 0, 0, 0, 0)
	for name, x := range map[string]struct {
		reply func(header []byte) []byte
		want  string
	}{
		"a short header":  {func(h []byte) []byte { return h[:5] }, "too short"},
		"another request": {func([]byte) []byte { return make([]byte, 16) }, "answered request 0"},
		"an error code":   {func(h []byte) []byte { return append(h[:15], 9) }, "error code 9"},
		"a long path":     {func([]byte) []byte { return append(event, 0, 0, 0, 3, 0, 0, 0, 3, 0x7f, 0, 0, 0) }, "invalid event"},
		"many children":   {func(h []byte) []byte { return append(h, 0x7f, 0xff, 0xff, 0xff) }, "too short"},
	} {
		t.Run(name, func(t *testing.T) {
			c, err := zookeeper.Open(t.Context(), clienttest.Fake(t, kit(), func(conn net.Conn) {
				serve(accepted{conn: conn}, false, func(request []byte) [][]byte {
					header := append(slices.Clone(request[:4]), make([]byte, 12)...)
					if !bytes.Contains(request, []byte("/key")) {
						return [][]byte{header}
					}
					return [][]byte{x.reply(header)}
				})
			}))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = c.Close() }()
			_, err = c.Znode(t.Context(), notify.ZnodeRequest{Op: notify.GetChildren, Key: "key", Watch: true})
			if history.TypeOf(err) != history.Fail || history.IsSessionLost(err) || !strings.Contains(err.Error(), x.want) {
				t.Errorf("a read: %v", err)
			}
			if _, err = c.Znode(t.Context(), notify.ZnodeRequest{Op: notify.SetData, Key: "key"}); name != "many children" && history.TypeOf(err) != history.Info {
				t.Errorf("a write: %v", err)
			}
		})
	}
}
