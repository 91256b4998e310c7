package agent

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
)

// enclose removes the node's routes to other networks. The system can then reach only the other
// nodes, the machine of the container engine, and the harness.
func enclose(harness netip.Addr) error {
	if !harness.IsValid() {
		return errors.New(NoHarness)
	}
	routes, err := netlink.RouteList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return fmt.Errorf("cannot list the routes: %w", err)
	}
	near := false
	for _, r := range routes {
		near = near || r.Gw == nil && r.Dst != nil && r.Dst.Contains(harness.AsSlice())
	}
	for _, r := range routes {
		if r.Gw == nil {
			continue
		}
		if !near && harness.Is4() == (r.Gw.To4() != nil) {
			only := &netlink.Route{LinkIndex: r.LinkIndex, Gw: r.Gw, Dst: &net.IPNet{IP: harness.AsSlice(), Mask: net.CIDRMask(harness.BitLen(), harness.BitLen())}}
			err = errors.Join(err, netlink.RouteReplace(only))
		}
		err = errors.Join(err, netlink.RouteDel(&r))
	}
	if err != nil {
		return fmt.Errorf("cannot block the routes to other networks: %w", err)
	}
	return nil
}
