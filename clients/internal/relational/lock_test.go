package relational

import (
	"context"
	"testing"

	"github.com/faultline-dev/faultline/history"
)

func TestLoadReadsWhereClientsWrite(t *testing.T) {
	primary := false
	c := Client{Do: func(_ context.Context, writes bool, _ func(context.Context, Tx) (any, error)) (history.Reply, error) {
		primary = writes
		return history.Reply{}, nil
	}}
	if _, err := c.Load(t.Context(), "k"); err != nil || !primary {
		t.Errorf("a standby could have answered; error %v", err)
	}
}
