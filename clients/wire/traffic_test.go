package wire_test

import (
	"flag"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/faultline-dev/faultline/clients/wire"
)

var update = flag.Bool("update", false, "rewrite the diagrams in testdata")

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

var drivers = []string{"redis-py-resp2", "redis-py-resp3", "kazoo", "etcd-go", "etcd3gw", "pgx", "psql"}

// recorded returns a connection between a real driver and a real server. All passwords were "secret".
func recorded(tb testing.TB, driver string) (turns []turn) {
	tb.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", driver+".traffic"))
	check(tb, err)
	sides := map[byte]wire.Side{'>': wire.Client, '<': wire.Server}
	for line := range strings.Lines(string(text)) {
		sent, err := strconv.Unquote(strings.TrimSpace(line[1:]))
		check(tb, err)
		turns = append(turns, turn{sides[line[0]], sent})
	}
	return turns
}

func TestRealDrivers(t *testing.T) {
	for _, driver := range drivers {
		t.Run(driver, func(t *testing.T) {
			turns, path := recorded(t, driver), filepath.Join("testdata", driver+".diagram")
			if *update {
				parse(t, turns, whole) // as in expect
				messages, _ := parse(t, turns, whole)
				check(t, os.WriteFile(path, []byte(diagram(t, messages)+"\n"), 0o644))
			}
			want, err := os.ReadFile(path)
			check(t, err)
			expect(t, turns, strings.TrimSpace(string(want)))
			if strings.Contains(string(want), "secret") {
				t.Error("the diagram has a password")
			}
		})
	}
}

func TestKeysOfPgcryptoAreHidden(t *testing.T) {
	for _, function := range []string{"pgp_sym_encrypt", "pgp_sym_decrypt_bytea", "encrypt_iv", "hmac"} {
		start := encoded(t, &pgproto3.StartupMessage{ProtocolVersion: 3 << 16, Parameters: map[string]string{"user": "u"}})
		query := encoded(t, &pgproto3.Query{String: "SELECT " + function + "(v, 'secret') FROM t"})
		expect(t, []turn{client(start, query)}, "SELECT …")
	}
}

func TestPostgresWithTLS(t *testing.T) {
	sslRequest := recorded(t, "psql")[0]
	messages, _ := parse(t, []turn{sslRequest, server("S"), client("\x16\x03\x01"), server("\x16\x03")}, whole)
	if got := diagram(t, messages); got != "request of 3 bytes → 2 bytes" {
		t.Error(got)
	}
}

// FuzzConversation replaces one turn of a real connection, so that it reaches the parsers' later states.
func FuzzConversation(f *testing.F) {
	var all [][]turn
	for i, driver := range drivers {
		all = append(all, recorded(f, driver))
		for at, turn := range all[i] {
			f.Add(uint8(i), uint8(at), turn.bytes)
		}
	}
	f.Fuzz(func(t *testing.T, driver, at uint8, sent string) {
		turns := append([]turn{}, all[int(driver)%len(all)]...)
		turns[int(at)%len(turns)].bytes = sent
		parse(t, turns, whole)
	})
}

func TestAHandshakeEndsWithTheFirstRequest(t *testing.T) {
	messages, _ := parse(t, []turn{
		client("*2\r\n$5\r\nHELLO\r\n$1\r\n2\r\n"), server("+OK\r\n"),
		client("CLIENT SETINFO a b\r\n", "SELECT 1\r\n"), server("+OK\r\n", "+OK\r\n"),
		client("GET k\r\n"), server(":1\r\n"), client("SELECT 2\r\n"), server("+OK\r\n"),
	}, whole)
	var got []string
	for _, m := range messages {
		if m.Handshake > 0 {
			got = append(got, strconv.Itoa(m.Handshake), m.Name)
		}
	}
	if strings.Join(got, " ") != "1 HELLO 2 CLIENT SETINFO" {
		t.Errorf("got %q", got)
	}
	for _, driver := range []string{"kazoo", "pgx"} {
		if messages, _ := parse(t, recorded(t, driver), whole); messages[1].Handshake != 1 {
			t.Errorf("%s: the first answer is %+v", driver, messages[1])
		}
	}
}
