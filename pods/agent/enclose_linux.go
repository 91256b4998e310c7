package agent

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
)

// enclose removes the node's routes to other networks. The system can then reach only its own
// network, the other nodes and the harness.
func enclose(harness netip.Addr, peers []string) error {
	if !harness.IsValid() {
		return errors.New(NoHarness)
	}
	routes, err := netlink.RouteList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return fmt.Errorf("cannot list the routes: %w", err)
	}
	var kept []netlink.Route
	for _, addr := range append([]string{harness.String()}, peers...) {
		ip := net.ParseIP(addr).To4()
		if r := routeTo(routes, ip); r.Gw != nil {
			r.Dst = &net.IPNet{IP: ip, Mask: net.CIDRMask(32, 32)}
			r.Flags &= int(netlink.FLAG_ONLINK) // the other flags describe the state of the link
			kept = append(kept, r)
		}
	}
	for _, r := range routes {
		if r.Gw != nil {
			err = errors.Join(err, netlink.RouteDel(&r))
		}
	}
	for _, r := range kept {
		err = errors.Join(err, netlink.RouteReplace(&r))
	}
	if err != nil {
		return fmt.Errorf("cannot block the routes to other networks: %w", err)
	}
	return nil
}

// routeTo returns the most specific route to an IPv4 address, or an empty route.
func routeTo(routes []netlink.Route, ip net.IP) (best netlink.Route) {
	longest := -1
	for _, r := range routes {
		if r.Dst == nil || !r.Dst.Contains(ip) {
			continue
		}
		if bits, _ := r.Dst.Mask.Size(); bits > longest {
			best, longest = r, bits
		}
	}
	return best
}
