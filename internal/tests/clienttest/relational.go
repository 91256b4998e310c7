package clienttest

import (
	"context"
	"slices"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
)

// Interleaving is a test of an isolation level: two concurrent transactions read the keys x and y,
// and then each writes one of them.
type Interleaving struct {
	Options []string // alternating names and values of the system's options
	// First and Other are the keys that the transactions write.
	First, Other string
	// Both is true if both transactions must commit.
	Both bool
}

// Isolation tests whether the chosen isolation level lets both transactions commit. open returns a
// new session with the given options.
func Isolation(t *testing.T, open func(options ...string) clients.Client, tests []Interleaving) {
	t.Helper()
	for i, x := range tests {
		a, b := open(x.Options...).(computer), open(x.Options...).(computer)
		name := string(rune('a' + i))
		write := func(key string) []history.Mop { return []history.Mop{set(name+key, 1)} }
		keys := []string{name + "x", name + "y"}
		committed := 0
		count := func(err error) {
			if err == nil {
				committed++
			} else if history.TypeOf(err) == history.Info {
				t.Errorf("%v: %v; expected a definite error", x, err)
			}
		}
		_, err := a.Compute(t.Context(), keys, func(values []any) []history.Mop {
			if slices.ContainsFunc(values, func(v any) bool { return v != nil }) {
				t.Errorf("%v: read %v", x, values)
			}
			_, err := b.Compute(t.Context(), keys, func([]any) []history.Mop { return write(x.Other) })
			count(err)
			return write(x.First)
		})
		count(err)
		if want := map[bool]int{true: 2, false: 1}[x.Both]; committed != want {
			t.Errorf("%v: %d transactions committed, want %d", x, committed, want)
		}
	}
}

// swapper is a register with compare-and-set.
type swapper interface {
	RegisterClient
	CAS(ctx context.Context, key string, prev, next any) (history.Reply, error)
}

// Register tests the operations of the workload register on a key that does not exist.
func Register(t *testing.T, client clients.Client) {
	t.Helper()
	c, ctx := client.(swapper), t.Context()
	if r, err := c.Read(ctx, "k"); err != nil || r.Value != nil {
		t.Errorf("a read of an absent key returned %+v, %v", r, err)
	}
	if r, err := c.CAS(ctx, "k", int64(1), int64(2)); history.TypeOf(err) != history.Fail || r.Observed == nil || r.Observed.Value != nil {
		t.Errorf("a compare-and-set of an absent key returned %+v, %v; expected a definite error", r, err)
	}
	if _, err := c.CAS(ctx, "k", nil, int64(3)); err != nil {
		t.Error(err)
	}
	if r, err := c.CAS(ctx, "k", int64(1), int64(2)); history.TypeOf(err) != history.Fail || r.Observed == nil || r.Observed.Value != int64(3) {
		t.Errorf("a compare-and-set that expects a wrong value returned %+v, %v; expected a definite error", r, err)
	}
	if _, err := c.CAS(ctx, "k", int64(3), int64(-4)); err != nil {
		t.Error(err)
	}
	if r, err := c.Read(ctx, "k"); err != nil || r.Value != int64(-4) {
		t.Errorf("a read returned %+v, %v; expected -4", r, err)
	}
	if _, err := c.Write(ctx, "k", "text"); history.TypeOf(err) != history.Fail {
		t.Errorf("writing text returned %v; expected a definite error", err)
	}
}
