package postgres

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// TestNoPasswordIsSent checks that a server cannot ask for the passwords in ~/.pgpass.
func TestNoPasswordIsSent(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pgpass")
	if err := os.WriteFile(file, []byte("*:*:*:*:secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PGPASSFILE", file)
	t.Setenv("PGPASSWORD", "")
	services := filepath.Join(t.TempDir(), "services")
	if err := os.WriteFile(services, []byte("[other]\npassword=secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PGSERVICEFILE", services)
	t.Setenv("PGSERVICE", "other")
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	password := make(chan string, 1)
	go func() {
		defer close(password)
		c, err := l.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		server := pgproto3.NewBackend(c, c)
		if _, err = server.ReceiveStartupMessage(); err != nil {
			return
		}
		server.Send(&pgproto3.AuthenticationCleartextPassword{})
		if server.Flush() != nil || server.SetAuthType(pgproto3.AuthTypeCleartextPassword) != nil {
			return
		}
		if m, err := server.Receive(); err == nil {
			if p, ok := m.(*pgproto3.PasswordMessage); ok {
				password <- p.Password
			}
		}
	}()
	to := clients.Target{Node: cluster.Node{Name: "n1", Ports: map[string]string{sqlPort: l.Addr().String()}}, Timeout: 30 * time.Second}
	if c, err := Open(t.Context(), to); err == nil {
		_ = c.Close()
		t.Error("the session was opened")
	}
	if p := <-password; p != "" {
		t.Errorf("the server got the password %q", p)
	}
}

// TestRedirectsAreNotFollowed checks that Patroni cannot send the harness to other servers.
func TestRedirectsAreNotFollowed(t *testing.T) {
	const members = `{"members": [{"name": "n2", "role": "leader"}]}`
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(members)) }))
	defer other.Close()
	first := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusFound))
	defer first.Close()
	for server, want := range map[*httptest.Server]string{other: "n2", first: ""} {
		n := cluster.Node{Name: "n1", Ports: map[string]string{patroniPort: strings.TrimPrefix(server.URL, "http://")}}
		if got, err := memberWith(t.Context(), "leader", n); got != want || (err == nil) != (want != "") {
			t.Errorf("the leader is %q, %v; want %q", got, err, want)
		}
	}
}

// TestLittleIsKept checks that a server cannot exhaust memory with messages that the driver keeps.
func TestLittleIsKept(t *testing.T) {
	long := strings.Repeat("x", 200<<10)
	for name, c := range map[string]struct {
		message func(n int) pgproto3.BackendMessage
		lost    bool
	}{
		"short parameters": {func(n int) pgproto3.BackendMessage {
			return &pgproto3.ParameterStatus{Name: strconv.Itoa(n), Value: long[:100]}
		}, false},
		"long parameters": {func(n int) pgproto3.BackendMessage {
			return &pgproto3.ParameterStatus{Name: strconv.Itoa(n), Value: long}
		}, true},
		"long notifications": {func(int) pgproto3.BackendMessage {
			return &pgproto3.NotificationResponse{Channel: "c", Payload: long}
		}, true},
		"a long name of a column": {func(int) pgproto3.BackendMessage {
			return &pgproto3.RowDescription{Fields: []pgproto3.FieldDescription{{Name: []byte(long)}}}
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			go refuse(l, c.message)
			to := clients.Target{
				Node:    cluster.Node{Name: "n1", Ports: map[string]string{sqlPort: l.Addr().String()}},
				Options: options.Values{"isolation": readCommitted, "reads": "primary"}, Timeout: 30 * time.Second,
			}
			s, err := Open(t.Context(), to)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = s.Close() }()
			for range 10 {
				_, err = s.Read(t.Context(), "x")
			}
			if history.IsSessionLost(err) != c.lost {
				t.Errorf("after 10 reads: %v; want a lost session: %v", err, c.lost)
			}
		})
	}
}

// refuse accepts one session and answers each statement with a message and an error.
func refuse(l net.Listener, message func(n int) pgproto3.BackendMessage) {
	respond(l, func(server *pgproto3.Backend, _ pgproto3.FrontendMessage, n int) {
		server.Send(message(n))
		server.Send(&pgproto3.ErrorResponse{Severity: "ERROR", Code: "40001", Message: "no"})
		server.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	})
}

// respond accepts one session and calls answer with each message and its number.
func respond(l net.Listener, answer func(*pgproto3.Backend, pgproto3.FrontendMessage, int)) {
	c, err := l.Accept()
	if err != nil {
		return
	}
	defer c.Close()
	server := pgproto3.NewBackend(c, c)
	if _, err = server.ReceiveStartupMessage(); err != nil {
		return
	}
	server.Send(&pgproto3.AuthenticationOk{})
	server.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	for n := 0; server.Flush() == nil; n++ {
		request, err := server.Receive()
		if err != nil {
			return
		}
		answer(server, request, n)
	}
}

func TestManyRoundsAreRefused(t *testing.T) {
	for rounds, refused := range map[string]bool{"4096": false, "100000": false, "100001": true, "+09999999": true} {
		message, _ := (&pgproto3.AuthenticationSASLContinue{Data: []byte("r=a,s=YQ==,i=" + rounds)}).Encode(nil)
		if err := limitRetained()(message); (err != nil) != refused {
			t.Errorf("%s rounds: %v", rounds, err)
		}
	}
}

// TestLittleIsKeptOfPieces checks that the limits hold however the server's data is split.
func TestLittleIsKeptOfPieces(t *testing.T) {
	for last, bad := range map[string]bool{"S\x00\x0f\xff\xf0": false, "S\x00\x0f\xff\xf1": true, "T\x00\x01\x00\x01": true} {
		data := "Z\x00\x00\x00\x05IS\x00\x00\x00\x10" + strings.Repeat("S", 12) + last
		for piece := 1; piece <= len(data); piece++ {
			inspect, refused := limitRetained(), false
			for at := 0; at < len(data) && !refused; at += piece {
				refused = inspect([]byte(data[at:min(at+piece, len(data))])) != nil
			}
			if refused != bad {
				t.Errorf("%q, in pieces of %d bytes: refused %v, want %v", last, piece, refused, bad)
			}
		}
	}
}
