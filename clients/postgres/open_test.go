package postgres_test

import (
	"testing"

	"github.com/faultline-dev/faultline/clients/postgres"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
)

func kit() clienttest.Kit {
	return clienttest.Kit{
		System: postgres.System(), Nodes: 1, Unversioned: true, Committed: true,
		Options: map[string]string{"isolation": "repeatable-read"}, // the default allows lost updates
	}
}

func TestOpen(t *testing.T) {
	clienttest.Open(t, kit())
	k := kit()
	k.Options = map[string]string{"mode": "patroni"}
	clienttest.Open(t, k)
}
