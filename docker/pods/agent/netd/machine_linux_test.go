package netd

import (
	"errors"
	"net"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// sshPort is the port of the SSH server on the machines of this test.
const sshPort = 2222

// On a machine of the user, faults do not affect SSH, and the agent changes no routes.
func TestMachine(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs to be root, for network namespaces")
	}
	l := newLab(t, onMachine)
	node := l.nodes[1]
	if why := l.ask(node, agent.Request{Op: agent.OpFeatures}).Features[agent.FeatureCut]; why != "" {
		t.Skip(why)
	}
	within(t, node.ns, func() error {
		far := &net.IPNet{IP: net.IPv4(192, 0, 2, 0), Mask: net.CIDRMask(24, 32)}
		if err := netlink.RouteAdd(&netlink.Route{Dst: far, Gw: l.addr(clients)}); err != nil {
			return err
		}
		l.ask(node, agent.Request{Op: agent.OpPeers, Addrs: []string{l.nodes[0].addr, node.addr}})
		if routes, err := netlink.RouteGet(far.IP); err != nil || len(routes) == 0 || routes[0].Gw == nil {
			return errors.New("the route to another network is gone")
		}
		return nil
	})
	passes := func(from, to int) bool { return l.send(from, to, 20, time.Millisecond, 64).Received > 0 }
	l.ask(node, agent.Request{Op: agent.OpCut, ID: "a", In: []string{l.nodes[0].addr, agent.Clients}, Out: []string{agent.Clients}})
	if passes(n1, n2) || passes(clients, n2) || passes(n2, clients) || !passes(n2, n1) {
		t.Error("expected only the link from n2 to n1 to work")
	}
	var server net.Listener
	address := net.JoinHostPort(node.addr, strconv.Itoa(sshPort))
	within(t, node.ns, func() (err error) {
		server, err = net.Listen("tcp4", address)
		return err
	})
	defer server.Close()
	within(t, l.home, func() error {
		c, err := net.DialTimeout("tcp4", address, 5*time.Second)
		if err == nil {
			_ = c.Close()
		}
		return err
	})
	l.ask(node, agent.Request{Op: agent.OpHeal})
	if !passes(n1, n2) {
		t.Error("the link is still cut")
	}
}
