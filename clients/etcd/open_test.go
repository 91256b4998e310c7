package etcd_test

import (
	"testing"

	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
)

func kit() clienttest.Kit {
	return clienttest.Kit{System: etcd.System()}
}

func TestOpen(t *testing.T) { clienttest.Open(t, kit()) }
