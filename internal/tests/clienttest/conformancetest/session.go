package conformancetest

import (
	"context"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
)

// session opens a session with a healthy node.
func (w *fixture) session(t *testing.T, node int) clients.Client {
	t.Helper()
	c, err := clienttest.Retry(func() (clients.Client, error) { return w.open(t.Context(), node) })
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// store writes a value at a healthy node.
func (w *fixture) store(ctx context.Context, c clients.Client, key string, v int64) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	_, err := clienttest.Retry(func() (history.Reply, error) { return c.(clienttest.RegisterClient).Write(ctx, key, v) })
	return err
}
