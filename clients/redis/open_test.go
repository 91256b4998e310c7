package redis_test

import (
	"testing"

	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
)

func kit(mode string, nodes int) clienttest.Kit {
	return clienttest.Kit{
		System: redis.System(), Options: map[string]string{"mode": mode}, Nodes: nodes,
		Lossy: mode != "single", Unversioned: true,
	}
}

func TestOpen(t *testing.T) {
	for _, mode := range []string{"single", "sentinel", "cluster"} {
		t.Run(mode, func(t *testing.T) { clienttest.Open(t, kit(mode, 1)) })
	}
}
