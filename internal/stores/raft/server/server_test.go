package server_test

import (
	"testing"

	"github.com/faultline-dev/faultline/internal/stores/internal/servertest"
	"github.com/faultline-dev/faultline/internal/stores/raft/server"
	"github.com/faultline-dev/faultline/internal/tests/goroutines"
)

func TestMain(m *testing.M) {
	if servertest.Child(server.Serve) {
		return
	}
	goroutines.MustEnd(m)
}

func TestServer(t *testing.T) { servertest.Run(t, server.Serve) }
