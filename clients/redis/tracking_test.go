package redis_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/internal/resp"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/notify"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
)

// scripted returns a client of an existing server, and a function that returns the commands so far. The
// server answers a command with the given text, in which "|" ends a line, or else with OK.
func scripted(t *testing.T, answers map[string]string) (*redis.Client, func() []string) {
	t.Helper()
	var mu sync.Mutex
	var got []string
	c, err := redis.Open(t.Context(), clienttest.Fake(t, kit("single", 1), func(c net.Conn) {
		for r := (resp.Reader{In: bufio.NewReader(c), MaxBytes: 1000}); ; {
			v, err := r.Reply()
			if err != nil {
				return
			}
			words := v.([]any)
			name := strings.ToUpper(words[0].(string))
			mu.Lock()
			got = append(got, name)
			mu.Unlock()
			answer, ok := answers[name]
			if name == "HELLO" && words[1] == "2" {
				answer = "-ERR unknown command|"
			} else if !ok {
				answer = "+OK|"
			}
			_, _ = io.WriteString(c, strings.ReplaceAll(answer, "|", "\r\n"))
		}
	}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(got)
	}
}

func TestAnExistingServerIsNeverFlushed(t *testing.T) {
	c, commands := scripted(t, nil)
	for _, form := range []string{notify.Plain, notify.Async, notify.Transaction} {
		if r, err := c.Tracked(t.Context(), notify.TrackedRequest{Op: notify.Flush, Form: form, Key: "k"}); err != nil || r.Done {
			t.Errorf("%s: %+v, %v", form, r, err)
		}
	}
	if got := strings.Join(commands(), " "); strings.Contains(got, "FLUSH") {
		t.Errorf("the server got %s", got)
	}
}

func TestInvalidationsKeepTheirPlace(t *testing.T) {
	const push = ">2|$10|invalidate|*1|$1|"
	c, _ := scripted(t, map[string]string{"GET": push + "a|$1|7|" + push + "b|", "MGET": "*2|_|>2|$10|invalidate|_|_|"})
	r, err := c.Tracked(t.Context(), notify.TrackedRequest{Op: notify.Get, Key: "k"})
	if err != nil || r.Value != int64(7) || !slices.Equal(r.Keys, []string{"a"}) || r.All || r.Inside {
		t.Errorf("the first reply: %+v, %v", r, err)
	}
	r, err = c.Tracked(t.Context(), notify.TrackedRequest{Op: notify.Get, Form: notify.Several, Key: "k"})
	if err != nil || r.Value != nil || !slices.Equal(r.Keys, []string{"b"}) || !r.All || !r.Inside {
		t.Errorf("the second reply: %+v, %v", r, err)
	}
}

func TestErrorsEndTracking(t *testing.T) {
	for _, x := range []struct {
		command, answer, form string
		want                  history.Type
	}{
		{"CLIENT", "-ERR unknown subcommand|", notify.Plain, history.Fail},
		{"SET", "-READONLY a replica|", notify.Plain, history.Fail},
		{"SET", "", notify.Plain, history.Info},
		{"SET", "nonsense|", notify.Plain, history.Info},
		{"SET", "_|", notify.Plain, history.Info},
		{"EXEC", "*2|+OK|-ERR no such key|", notify.Rename, history.Info},
		{"EXEC", "-EXECABORT discarded|", notify.Transaction, history.Fail},
	} {
		c, _ := scripted(t, map[string]string{x.command: x.answer})
		limit := time.Minute
		if x.answer == "" {
			if _, err := c.Tracked(t.Context(), notify.TrackedRequest{Op: notify.Ping}); err != nil {
				t.Fatal(err)
			}
			limit = 50 * time.Millisecond
		}
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		_, err := c.Tracked(ctx, notify.TrackedRequest{Op: notify.Set, Form: x.form, Key: "k"})
		cancel()
		if history.TypeOf(err) != x.want || !history.IsSessionLost(err) {
			t.Errorf("%+v: got %v, %v", x, history.TypeOf(err), err)
		}
		if _, err := c.Tracked(t.Context(), notify.TrackedRequest{Op: notify.Ping}); history.TypeOf(err) != history.Fail {
			t.Errorf("%+v: the next request: %v", x, err)
		}
	}
}
