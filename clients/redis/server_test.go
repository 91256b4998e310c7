package redis

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
)

// serving returns the target for a server that calls answer with each word of a command, in lower case,
// and sends what it returns.
func serving(t *testing.T, given map[string]string, access clients.Access, answer func(word string) string) clients.Target {
	t.Helper()
	k := clienttest.Kit{System: System(), Options: given}
	addr := clienttest.Fake(t, k, func(c net.Conn) {
		for s := bufio.NewScanner(c); s.Scan(); {
			switch word := strings.ToLower(s.Text()); word {
			case "ping":
				_, _ = io.WriteString(c, "+PONG\r\n")
			case "hello", "client":
				_, _ = io.WriteString(c, "-ERR unknown command\r\n")
			default:
				_, _ = io.WriteString(c, answer(word))
			}
		}
	}).Node.Ports[redisPort]
	to := clienttest.At(t, k, addr, access)
	to.Node.Ports[sentinelPort] = addr
	return to
}

// replying returns an answer for serving that replies to one command with a text.
func replying(command, text string) func(string) string {
	return func(word string) string {
		if word != command {
			return ""
		} else if strings.HasPrefix(text, "-") {
			return text + "\r\n"
		}
		return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text)
	}
}

func TestVersion(t *testing.T) {
	for info, want := range map[string]string{
		"# Server\r\nredis_version:8.8.0\r\n":                                               "8.8.0",
		"# Server\r\nredis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:9.1.0\r\n": "9.1.0 (Valkey)",
		"# Server\r\n": "",
	} {
		if got, err := version(t.Context(), serving(t, nil, clients.Access{}, replying("info", info))); got != want || (err != nil) != (want == "") {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

// The driver's own timeout is 5 s by default.
func TestLongTimeoutsApply(t *testing.T) {
	t.Parallel()
	c, err := Open(t.Context(), serving(t, map[string]string{"mode": single}, clients.Access{}, func(word string) string {
		if word == "get" {
			time.Sleep(5200 * time.Millisecond)
		}
		return replying("get", "7")(word)
	}))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if r, err := c.Read(t.Context(), "k"); err != nil || r.Value != int64(7) {
		t.Errorf("got %v, %v", r.Value, err)
	}
	if pool := reflect.ValueOf(*c.write.rdb.PoolStats()).FieldByName("PipelineStats"); pool.IsValid() && !pool.IsNil() {
		t.Error("the driver has a second pool, so EXEC could use another connection than WATCH")
	}
}

func TestTimersOfSentinels(t *testing.T) {
	for timers, want := range map[string]bool{"short": true, "default": false} {
		var set atomic.Bool
		to := serving(t, map[string]string{"sentinel-timers": timers}, clients.Access{}, func(word string) string {
			if word == "tilt-trigger" {
				set.Store(true)
			} else if word != "master" {
				return ""
			}
			return "-ERR no\r\n"
		})
		to.Cluster = struct{ cluster.Cluster }{to.Cluster} // hides Access
		_ = sentinelReady(t.Context(), to)
		listed := slices.ContainsFunc(changes(to.Options, 3), func(s clients.Setting) bool { return s.Name == "SENTINEL DEBUG tilt-trigger" })
		if set.Load() != want || listed != want {
			t.Errorf("%s: tilt-trigger was set: %v, and is listed: %v", timers, set.Load(), listed)
		}
		if conf := sentinelConf(cluster.Launch{Nodes: []string{"n1"}}, to.Options); !slices.Contains(conf, "sentinel down-after-milliseconds faultline 1000") {
			t.Errorf("the configuration is %q", conf)
		}
	}
}

func TestFormed(t *testing.T) {
	const (
		alone   = "role:master\r\nconnected_slaves:0\r\nmaster_replid:b\r\nmaster_replid2:0\r\n"
		primary = "role:master\r\nconnected_slaves:1\r\nmaster_replid:a\r\n"
		replica = "role:slave\r\nconnected_slaves:0\r\nmaster_replid:a\r\n"
		first   = "a h:1@2 myself,master - 0 0 1 connected 0-16383\n"
		second  = "b h:3@4 myself,slave a 0 0 1 connected\n"
	)
	other := func(line string) string { return strings.Replace(line, "myself,", "", 1) }
	for _, c := range []struct {
		mode, space, a, b string
		apart             bool
	}{
		{sentinel, "", primary, replica, false},
		{replicated, "", primary, alone, true},
		{replicated, "x", primary, alone, true},
		{replicated, "x", primary, "-NOPERM no", false},
		{clustered, "", first + other(second), other(first) + second, false},
		{clustered, "", first, other(first) + second, true},
		{clustered, "x", first, "c" + first[1:], true},
		{independent, "", "run_id:a\r\n", "run_id:b\r\n", false},
		{independent, "", "run_id:a\r\n", "run_id:a\r\n", true},
	} {
		command := "info"
		if c.mode == clustered {
			command = "cluster"
		}
		var nodes []clients.Target
		for _, text := range []string{c.a, c.b} {
			nodes = append(nodes, serving(t, map[string]string{"mode": c.mode}, clients.Access{Space: c.space}, replying(command, text)))
		}
		if err := System().Startup.Formed(t.Context(), nodes); (err != nil) != c.apart || errors.Is(err, clients.ErrApart) != c.apart {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
