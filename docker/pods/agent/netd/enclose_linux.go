package netd

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// enclose removes the node's routes to other networks. The system can then reach only its own
// network, the other nodes and the harness. canFilter is whether the kernel has nf_tables.
func enclose(harness netip.Addr, peers []string, canFilter bool) error {
	if !harness.IsValid() {
		return errors.New(agent.NoHarness)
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
	if err == nil && canFilter {
		err = dropUnrouted()
	}
	if err != nil {
		return fmt.Errorf("cannot block the routes to other networks: %w", err)
	}
	return nil
}

// dropUnrouted drops outgoing IPv4 packets to addresses that have no route. A socket that is bound to
// a device can send without a route, and an ARP proxy would forward its packets.
func dropUnrouted() error {
	const loopback = 1 // index of this device in every namespace
	routes, err := netlink.RouteList(nil, netlink.FAMILY_V4)
	if err != nil {
		return err
	}
	var conn nftables.Conn
	table := conn.AddTable(&nftables.Table{Family: nftables.TableFamilyIPv4, Name: tableName + "-enclosure"})
	chain := conn.AddChain(&nftables.Chain{
		Name: "out", Table: table, Type: nftables.ChainTypeFilter,
		Hooknum: nftables.ChainHookOutput, Priority: nftables.ChainPriorityFilter, Policy: new(nftables.ChainPolicyDrop),
	})
	conn.FlushChain(chain)
	accept := func(condition ...expr.Any) {
		conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: append(condition, &expr.Verdict{Kind: expr.VerdictAccept})})
	}
	for _, r := range routes {
		accept(
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: uint32(destination), Len: 4},
			&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4, Mask: r.Dst.Mask, Xor: make([]byte, 4)},
			&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: r.Dst.IP.To4()},
		)
	}
	accept(&expr.Meta{Key: expr.MetaKeyOIF, Register: 1}, &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: binaryutil.NativeEndian.PutUint32(loopback)})
	return conn.Flush()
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
