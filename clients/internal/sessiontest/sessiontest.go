// Package sessiontest tests clients of the workloads session and election on a healthy cluster.
package sessiontest

import (
	"context"
	"maps"
	"testing"
	"time"
)

// Client has the methods of session.Keeper, sessionuse.Racer, election.Elector and lock.Freezer.
type Client interface {
	OpenSession(ctx context.Context, ttl time.Duration) (session any, id string, lasts time.Duration, err error)
	RenewSession(ctx context.Context, session any) (lasts time.Duration, alive bool, err error)
	CloseSession(ctx context.Context, session any) (alive bool, err error)
	CloseAmid(ctx context.Context, session any, key string, names []string) (alive bool, err error)
	CreateEntry(ctx context.Context, session any, key, name string) (version int64, alive bool, err error)
	ListEntries(ctx context.Context, session any, key string, current bool) (owners map[string]string, version int64, err error)

	Campaign(ctx context.Context, key, candidate string, ttl, wait time.Duration) (term int64, err error)
	Proclaim(ctx context.Context, key, candidate string) (leads bool, err error)
	Resign(ctx context.Context, key, candidate string) error
	Candidates(ctx context.Context, key string) (map[int64]string, error)

	Freeze()
	Thaw()
	Close() error
}

// eventually waits until f returns true.
func eventually(t *testing.T, what string, f func() bool) {
	t.Helper()
	for start := time.Now(); !f(); time.Sleep(50 * time.Millisecond) {
		if time.Since(start) > time.Minute {
			t.Fatalf("waited a minute until %s", what)
		}
	}
}

// Sessions tests that a session outlives its client, moves to the node of b, and ends with its
// entries when it is closed or left alone. It closes a.
func Sessions(t *testing.T, a, b Client, ttl time.Duration) {
	t.Helper()
	ctx := t.Context()
	open := func(c Client, name string) (session any, id string, version int64) {
		session, id, lasts, err := c.OpenSession(ctx, ttl)
		if err != nil || lasts != ttl {
			t.Fatalf("opened for %v: %v", lasts, err)
		}
		version, alive, err := c.CreateEntry(ctx, session, "k", name)
		if err != nil || !alive || version == 0 {
			t.Fatalf("created at version %d, alive %v: %v", version, alive, err)
		}
		return session, id, version
	}
	moved, id, created := open(a, "moved")
	_ = a.Close()
	eventually(t, "the other node accepts the session", func() bool {
		owners, version, err := b.ListEntries(ctx, moved, "k", false)
		if err == nil && (version < created || !maps.Equal(owners, map[string]string{"moved": id})) {
			t.Fatalf("after the move: %v at version %d; created by %s at version %d", owners, version, id, created)
		}
		return err == nil
	})
	if _, alive, err := b.RenewSession(ctx, moved); err != nil || !alive {
		t.Errorf("renewed: alive %v: %v", alive, err)
	}
	if alive, err := b.CloseSession(ctx, moved); err != nil || !alive {
		t.Errorf("closed: alive %v: %v", alive, err)
	}
	if owners, version, err := b.ListEntries(ctx, nil, "k", true); err != nil || len(owners) > 0 || version <= created {
		t.Errorf("after the close: %v at version %d: %v", owners, version, err)
	}
	raced, _, _ := open(b, "raced")
	if alive, err := b.CloseAmid(ctx, raced, "k", []string{"x", "y", "z"}); err != nil || !alive {
		t.Errorf("closed amid writes: alive %v: %v", alive, err)
	}
	if owners, _, err := b.ListEntries(ctx, nil, "k", true); err != nil || len(owners) > 0 {
		t.Errorf("after the close amid writes: %v: %v", owners, err)
	}
	left, _, _ := open(b, "left")
	eventually(t, "the session expires", func() bool {
		owners, _, err := b.ListEntries(ctx, nil, "k", true)
		return err == nil && len(owners) == 0
	})
	eventually(t, "a renewal is answered", func() bool {
		_, alive, err := b.RenewSession(ctx, left)
		if alive {
			t.Fatal("an expired session was renewed")
		}
		return err == nil
	})
}

// Clean tests that the function clean, given a prefix, deletes the entries and candidates of
// sessions that are still alive.
func Clean(t *testing.T, c Client, ttl time.Duration, clean func(prefix string) error) {
	t.Helper()
	ctx := t.Context()
	session, _, _, err := c.OpenSession(ctx, ttl)
	if err != nil {
		t.Fatal(err)
	}
	_, created, err := c.CreateEntry(ctx, session, "run-k", "a")
	if term, e := c.Campaign(ctx, "run-k", "a", ttl, ttl); !created || term == 0 {
		t.Fatal(err, e)
	}
	if err := clean("run-"); err != nil {
		t.Fatal(err)
	}
	if owners, _, err := c.ListEntries(ctx, nil, "run-k", true); err != nil || len(owners) > 0 {
		t.Errorf("entries: %v, %v", owners, err)
	}
	if names, err := c.Candidates(ctx, "run-k"); err != nil || len(names) > 0 {
		t.Errorf("candidates: %v, %v", names, err)
	}
}

// Election lets the client `paused` lose its session while it waits behind `first`. It reports
// whether that candidate is elected nevertheless.
func Election(t *testing.T, key string, first, paused Client, ttl time.Duration) (elected bool) {
	t.Helper()
	ctx := t.Context()
	campaign := func(c Client, name string) (int64, error) {
		return c.Campaign(ctx, key, name, ttl, 50*time.Millisecond)
	}
	candidates := func(n int) (names map[int64]string) {
		eventually(t, "the candidates are listed", func() bool {
			names, _ = first.Candidates(ctx, key)
			return len(names) == n
		})
		return names
	}
	var term int64
	eventually(t, "the only candidate leads", func() bool {
		term, _ = campaign(first, "a")
		return term > 0
	})
	if term, err := campaign(paused, "b"); term != 0 || err != nil {
		t.Fatalf("the second candidate: term %d: %v", term, err)
	}
	if names := candidates(2); names[term] != "a" {
		t.Errorf("the candidates are %v, but a has the term %d", names, term)
	}
	paused.Freeze()
	candidates(1)
	paused.Thaw()
	if leads, err := first.Proclaim(ctx, key, "a"); !leads || err != nil {
		t.Errorf("the leader proclaims: %v, %v", leads, err)
	}
	if err := first.Resign(ctx, key, "a"); err != nil {
		t.Error(err)
	}
	eventually(t, "the campaign ends", func() bool {
		term, err := campaign(paused, "b")
		elected = term > 0
		return elected || err != nil
	})
	if leads, _ := paused.Proclaim(ctx, key, "b"); leads {
		t.Error("a candidate without a session proclaims")
	}
	return elected
}
