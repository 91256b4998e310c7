package netd

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// A node reaches its own network, and beyond it only other nodes and the harness.
func TestEnclose(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs to be root, for a network namespace")
	}
	for harness, want := range map[string][]string{
		"10.9.0.1":  {"10.9.0.0/24", "10.9.1.3/32"},
		"192.0.2.7": {"10.9.0.0/24", "10.9.1.3/32", "192.0.2.7/32"},
	} {
		var got []string
		var err error
		done := make(chan struct{})
		go func() {
			defer close(done)
			runtime.LockOSThread() // for good: the thread ends with its namespace
			if err = unix.Unshare(unix.CLONE_NEWNET); err == nil {
				got, err = enclosed(netip.MustParseAddr(harness))
			}
		}()
		<-done
		if errors.Is(err, unix.EPERM) || errors.Is(err, unix.EOPNOTSUPP) {
			t.Skip(err)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("for a harness at %s the routes are %v, want %v; %v", harness, got, want, err)
		}
	}
}

// sendBound sends a datagram from a socket that is bound to the device, and so needs no route.
func sendBound(to string) error {
	s, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	addr := &unix.SockaddrInet4{Addr: netip.MustParseAddr(to).As4(), Port: agent.Port}
	return errors.Join(unix.BindToDevice(s, "eth0"), unix.Sendto(s, nil, 0, addr), unix.Close(s))
}

// enclosed returns the routes that remain after enclose on a node that had a default route.
func enclosed(harness netip.Addr) (left []string, err error) {
	device := &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "eth0"}, PeerName: "eth1"}
	if err := netlink.LinkAdd(device); err != nil {
		return nil, err
	}
	lo := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: "lo"}}
	addr, err := netlink.ParseAddr("10.9.0.2/24")
	if err != nil {
		return nil, err
	}
	if err := errors.Join(netlink.AddrAdd(device, addr), netlink.LinkSetUp(device), netlink.LinkSetUp(lo)); err != nil {
		return nil, err
	}
	if err := netlink.RouteAdd(&netlink.Route{LinkIndex: device.Attrs().Index, Gw: net.IPv4(10, 9, 0, 1)}); err != nil {
		return nil, err
	}
	if err := enclose(harness, []string{"10.9.0.3", "10.9.1.3"}, true); err != nil {
		return nil, err
	}
	for to, allowed := range map[string]bool{"10.9.0.2": true, "10.9.0.9": true, "10.9.1.3": true, harness.String(): true, "10.9.1.4": false} {
		if err := sendBound(to); (err == nil) != allowed {
			return nil, fmt.Errorf("a datagram to %s: %s", to, fmt.Sprint(err)) // without EPERM, which would skip the test
		}
	}
	routes, err := netlink.RouteList(device, netlink.FAMILY_V4)
	for _, r := range routes {
		left = append(left, r.Dst.String())
	}
	slices.Sort(left)
	return left, err
}
