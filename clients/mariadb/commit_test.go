package mariadb

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// oneCell returns the packets of a result with one short text.
func oneCell(text string) []string {
	const end = "\xfe\x00\x00\x02\x00"
	const column = "\x03def\x00\x00\x00\x01v\x00\x0c\x21\x00\xff\x00\x00\x00\xfd\x00\x00\x00\x00\x00"
	return []string{"\x01", column, end, string([]byte{byte(len(text))}) + text, end}
}

// scripted returns a target whose server accepts one session. It answers a statement that contains a
// key of answers with these packets, and any other with OK. statements waits for the end of the session.
func scripted(t *testing.T, s clients.System, given map[string]string, answers map[string][]string) (to clients.Target, statements func() []string) {
	t.Helper()
	var all []string
	to, served := listen(t, func(s *fake) error {
		if err := s.login(nil); err != nil {
			return err
		}
		for {
			s.number = 0
			query, err := s.receive()
			if err != nil {
				return nil //nolint:nilerr // the client has closed the connection
			}
			all = append(all, query[1:])
			packets := []string{"\x00\x00\x00\x02\x00\x00\x00"}
			for part, answer := range answers {
				if strings.Contains(query, part) {
					packets = answer
				}
			}
			for _, p := range packets {
				_ = s.send(p) // fails only if the client has closed the connection
			}
		}
	})
	var err error
	if to.Options, err = options.Resolve(s.Options, given); err != nil {
		t.Fatal(err)
	}
	return to, func() []string {
		if err := <-served; err != nil {
			t.Errorf("the server: %v", err)
		}
		return all
	}
}

func opened(t *testing.T, to clients.Target) *Client {
	t.Helper()
	c, err := Open(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// START TRANSACTION commits an open transaction, so it must not follow one that was reported as failed.
func TestFailedTransactionIsNeverCommitted(t *testing.T) {
	to, statements := scripted(t, System(), nil, nil)
	c := opened(t, to)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err := c.Do(ctx, true, func(ctx context.Context, tx relational.Tx) (any, error) {
		defer cancel() // the deadline passes just before COMMIT
		return tx.Exec(ctx, "INSERT")
	})
	if history.TypeOf(err) != history.Fail || !history.IsSessionLost(err) {
		t.Errorf("got %v; want a definite error that ends the session", err)
	}
	_, _ = c.Write(t.Context(), "k", int64(1))
	_ = c.Close()
	if all := statements(); slices.Contains(all[slices.Index(all, "INSERT"):], "START TRANSACTION") {
		t.Errorf("the server received %q", all)
	}
}

func TestDeadlockAtCommitInGalera(t *testing.T) {
	conflict, outside := []string{"\xff\xbd\x04#40001deadlock"}, []string{"\xff\x17\x04#08S01not prepared"}
	for _, c := range []struct {
		system clients.System
		read   []string
		want   history.Type
		last   string // the last statement
	}{
		{System(), outside, history.Fail, "COMMIT"},
		{Galera(), oneCell("0"), history.Fail, "SET wsrep_sync_wait = DEFAULT"},
		{Galera(), outside, history.Info, probe},
	} {
		to, statements := scripted(t, c.system, nil, map[string][]string{"COMMIT": conflict, probe: c.read})
		s := opened(t, to)
		_, err := s.Write(t.Context(), "k", int64(1))
		_ = s.Wire.Close()
		if all := statements(); history.TypeOf(err) != c.want || all[len(all)-1] != c.last {
			t.Errorf("%s: got %v after %q; want %v after %s", c.system.Name, err, all, c.want, c.last)
		}
	}
}
