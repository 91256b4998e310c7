//go:build !short

package tests_test

import (
	"testing"

	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/internal/tests/clienttest/conformancetest"
)

func kit() clienttest.Kit {
	return clienttest.Kit{
		System: zookeeper.System(),
		// The tests verify writes by reading from a different server.
		Options: map[string]string{"reads": "sync"},
	}
}

func TestIntegrationConformance(t *testing.T) { conformancetest.Run(t, kit()) }
