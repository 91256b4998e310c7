package agent

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// begin serves under a name until the test ends, and counts the requests served.
func begin(t *testing.T, key Key) (name string, served *atomic.Int64) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("needs sockets without a file")
	}
	name, served = SideName(t.Name(), fmt.Sprint(os.Getpid())), new(atomic.Int64)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() {
		done <- ServeSide(ctx, name, key, func(_ context.Context, body json.RawMessage) (any, error) {
			served.Add(1)
			return body, nil
		})
	}()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	for range 500 { // until it listens
		if c, err := net.Dial("unix", name); err == nil {
			_ = c.Close()
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	return name, served
}

// Requests without the right key are rejected, and so are replayed requests.
func TestSideServesOnlyItsAgent(t *testing.T) {
	name, served := begin(t, Key("right"))
	if b, err := Forward(t.Context(), name, Key("right"), json.RawMessage(`{"a":"<1>"}`)); err != nil || !strings.Contains(string(b), "a") || served.Load() != 1 {
		t.Fatalf("the agent got %s, %v", b, err)
	}
	for _, key := range []Key{nil, Key("wrong")} {
		if _, err := Forward(t.Context(), name, key, json.RawMessage(`{}`)); !errors.Is(err, errNoAnswer) {
			t.Errorf("with the key %q: %v", key, err)
		}
	}
	c, err := net.Dial("unix", name)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	fmt.Fprintln(c, "nonce")
	_ = Key("right").write(c, toSide, exchange{name, "an older nonce", "nonce"}, []byte(`{}`))
	if b, _ := io.ReadAll(c); strings.Count(string(b), "\n") > 1 || served.Load() != 1 {
		t.Errorf("a repeated request was served: %s", b)
	}
}

// A client that connects but sends nothing does not block the agent.
func TestSideServesBesideIdleConnections(t *testing.T) {
	name, _ := begin(t, Key("right"))
	idle, err := net.Dial("unix", name)
	if err != nil {
		t.Fatal(err)
	}
	defer idle.Close()
	if _, err := Forward(t.Context(), name, Key("right"), json.RawMessage(`{}`)); err != nil {
		t.Error(err)
	}
}

// A process that grabs the socket name first cannot impersonate the helper.
func TestForwardRefusesAnotherListener(t *testing.T) {
	key := Key("right")
	other, served := begin(t, key)
	name := other + "/taken"
	l, err := net.Listen("unix", name)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	request := func(c net.Conn) string {
		fmt.Fprintln(c, "nonce")
		lines := bufio.NewScanner(c)
		lines.Scan() // skip the nonce of the agent
		lines.Scan()
		return lines.Text()
	}
	for attack, answer := range map[string]func(net.Conn){
		"the request itself": func(c net.Conn) { fmt.Fprintln(c, request(c)) },
		"an older answer": func(c net.Conn) {
			request(c)
			_ = key.write(c, fromSide, exchange{name, "nonce", "an older nonce"}, []byte(`{}`))
		},
		"the answer of another helper": func(c net.Conn) {
			if helper, err := net.Dial("unix", other); err == nil {
				defer helper.Close()
				go func() { _, _ = io.Copy(helper, c) }()
				_, _ = io.Copy(c, helper)
				fmt.Fprintln(c, "{}")
			}
		},
	} {
		go func() {
			if c, err := l.Accept(); err == nil {
				defer c.Close()
				answer(c)
			}
		}()
		_, err = Forward(t.Context(), name, key, json.RawMessage(`{}`))
		if err == nil || !strings.Contains(err.Error(), "an unexpected process") || served.Load() > 0 {
			t.Errorf("%s: %v; the other helper served %d requests", attack, err, served.Load())
		}
	}
}

// FuzzSide checks that a helper serves nothing that the system under test can send.
func FuzzSide(f *testing.F) {
	f.Add("nonce\n" + `{"body":"e30=","mac":""}` + "\n")
	f.Fuzz(func(t *testing.T, lines string) {
		c := struct {
			io.Reader
			io.Writer
		}{strings.NewReader(lines), io.Discard}
		serveOne(t.Context(), c, "name", Key("right"), func(_ context.Context, body json.RawMessage) (any, error) {
			t.Errorf("%q was served", body)
			return body, nil
		})
	})
}
