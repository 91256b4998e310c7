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
	"syscall"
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

// Who does not know the key is not served, nor is what somebody else said before.
func TestSideServesOnlyItsAgent(t *testing.T) {
	name, served := begin(t, Key("right"))
	if b, err := forward(t.Context(), name, Key("right"), json.RawMessage(`{"a":"<1>"}`)); err != nil || !strings.Contains(string(b), "a") || served.Load() != 1 {
		t.Fatalf("the agent got %s, %v", b, err)
	}
	for _, key := range []Key{nil, Key("wrong")} {
		if _, err := forward(t.Context(), name, key, json.RawMessage(`{}`)); !errors.Is(err, errNoAnswer) {
			t.Errorf("with the key %q: %v", key, err)
		}
	}
	c, err := net.Dial("unix", name)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_ = Key("right").write(c, toSide, "an older nonce", []byte(`{}`))
	if b, _ := io.ReadAll(c); strings.Count(string(b), "\n") > 1 || served.Load() != 1 {
		t.Errorf("a repeated request was served: %s", b)
	}
}

// One that connects and says nothing does not keep the agent waiting.
func TestSideServesBesideIdleConnections(t *testing.T) {
	name, _ := begin(t, Key("right"))
	idle, err := net.Dial("unix", name)
	if err != nil {
		t.Fatal(err)
	}
	defer idle.Close()
	if _, err := forward(t.Context(), name, Key("right"), json.RawMessage(`{}`)); err != nil {
		t.Error(err)
	}
}

// A process that took the name first cannot answer for the one that is meant.
func TestForwardRefusesAnotherListener(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs sockets without a file")
	}
	name := SideName(t.Name(), fmt.Sprint(os.Getpid()))
	l, err := net.Listen("unix", name)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		c, err := l.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		_, _ = io.WriteString(c, "nonce\n")
		line, err := bufio.NewReader(c).ReadString('\n')
		if err == nil {
			_, _ = io.WriteString(c, line) // the only message with a valid code that it has
		}
	}()
	_, err = forward(t.Context(), name, Key("right"), json.RawMessage(`{}`))
	if err == nil || errors.Is(err, syscall.ECONNREFUSED) || !strings.Contains(err.Error(), "another process answers") {
		t.Errorf("the answer was accepted: %v", err)
	}
}
