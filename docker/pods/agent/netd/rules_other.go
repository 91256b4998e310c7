//go:build !linux

package netd

import (
	"errors"
	"net"
	"net/netip"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

func newRules(*Machine) (rules, error) {
	return nil, errors.New("the network agent runs on Linux only")
}

func enclose(netip.Addr, []string, bool) error { return errors.New(agent.NoHarness) }

func assignAddresses(agent.Home, []string) error { return errors.ErrUnsupported }

func enlargeBuffer(*net.UDPConn) {}

func resetConnections([]string) ([]string, error) { return nil, errors.ErrUnsupported }
