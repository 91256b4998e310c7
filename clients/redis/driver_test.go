package redis

import (
	"errors"
	"os"
	osexec "os/exec"
	"path/filepath"
	"reflect"
	"sync/atomic"
	"testing"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

// oldestDriver is the oldest release of go-redis that users can pin.
const oldestDriver = "9.7.1"

// TestOldestDriver runs the fast tests of this package again, with go-redis pinned as a user would pin it.
func TestOldestDriver(t *testing.T) {
	scope.Slow(t)
	pinned := t.TempDir()
	for name, added := range map[string]string{
		"go.mod": "replace github.com/redis/go-redis/v9 => github.com/redis/go-redis/v9 v" + oldestDriver + "\n",
		"go.sum": "",
	} {
		text, err := os.ReadFile(filepath.Join("..", "..", name))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(pinned, name), append(text, added...), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmd := osexec.CommandContext(t.Context(), "go", "test", "-mod=mod", "-modfile", filepath.Join(pinned, "go.mod"),
		"-vet=off", "-short", "-skip", "^TestOldestDriver$|^TestLongTimeoutsApply$", ".")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("with go-redis %s: %v\n%s", oldestDriver, err, out)
	}
}

// The compiler does not notice if a release renames an option that is set by its name.
func TestNewerOptionsAreSet(t *testing.T) {
	rdb := newDriver(&driver.Options{})
	defer func() { _ = rdb.Close() }()
	for name, want := range newerOptions() {
		field := reflect.ValueOf(rdb.Options()).Elem().FieldByName(name)
		isSet := field.IsValid() && field.Interface() == want
		if isSet == (driver.Version() == oldestDriver) {
			t.Errorf("with go-redis %s, the option %s is %v", driver.Version(), name, field)
		}
	}
}

func TestAWriteWithoutAReplyIsUnknownAndSentOnce(t *testing.T) {
	var writes atomic.Int64
	c, err := Open(t.Context(), serving(t, map[string]string{"mode": single}, clients.Access{}, func(word string) string {
		if word != "set" {
			return ""
		}
		writes.Add(1)
		return "?\r\n" // no reply of the protocol, so the driver drops the connection
	}))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	for _, want := range []history.Type{history.Info, history.Fail} {
		if _, err := c.Write(t.Context(), "k", int64(1)); history.TypeOf(err) != want || writes.Load() != 1 {
			t.Errorf("got %v with %d writes at the server, want %v with 1: %v", history.TypeOf(err), writes.Load(), want, err)
		}
	}
}

func TestEachCommandOfAnUnsentPipelineFails(t *testing.T) {
	rdb := newDriver(&driver.Options{MaxRetries: -1})
	_ = rdb.Close()
	p := rdb.Pipeline()
	first, second := p.Do(t.Context(), "WATCH", "k"), p.Do(t.Context(), "GET", "k")
	sendAll(t.Context(), p)
	if !errors.Is(first.Err(), driver.ErrClosed) || !errors.Is(second.Err(), driver.ErrClosed) {
		t.Errorf("the errors are %v and %v", first.Err(), second.Err())
	}
}

func TestRefusedLogins(t *testing.T) {
	for text, want := range map[string]bool{
		"NOAUTH Authentication required.":                      true,
		"WRONGPASS invalid username-password pair":             true,
		"ERR Protocol error: unauthenticated multibulk length": true,
		"NOPERM this user has no permissions":                  false,
		"LOADING Redis is loading the dataset in memory":       false,
	} {
		c, err := Open(t.Context(), serving(t, map[string]string{"mode": single}, clients.Access{}, replying("get", "-"+text)))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Read(t.Context(), "k"); isAuthError(err) != want || history.TypeOf(err) != history.Fail {
			t.Errorf("%s: got %v and %v: %v", text, isAuthError(err), history.TypeOf(err), err)
		}
		_ = c.Close()
	}
	if isAuthError(nil) {
		t.Error("a success counts as a refused login")
	}
}
