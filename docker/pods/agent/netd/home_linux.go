package netd

import (
	"errors"
	"net"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// assignAddresses gives an enclosed node its own addresses, and routes to those of its peers. The translation comes
// first, so no route exists without it.
func assignAddresses(h agent.Home, peers []string) error {
	if err := translate(h.Aliases, withAliases(peers, h.Aliases)); err != nil {
		return err
	}
	lo, err := netlink.LinkByName("lo")
	if err != nil {
		return err
	}
	var from net.IP
	for _, own := range slices.Backward(h.Own) {
		if ip := net.ParseIP(own); !ip.IsLoopback() {
			from = ip
			err = errors.Join(err, netlink.AddrReplace(lo, &netlink.Addr{IPNet: single(own)}))
		}
	}
	for _, alias := range h.Aliases {
		if !slices.Contains(h.Own, alias.Address) {
			route := netlink.Route{Dst: single(alias.Address), Gw: net.ParseIP(alias.Node), Src: from}
			err = errors.Join(err, netlink.RouteReplace(&route))
		}
	}
	if err != nil {
		return err
	}
	return dropUnrouted()
}

func single(addr string) *net.IPNet { return &net.IPNet{IP: ipv4(addr), Mask: net.CIDRMask(32, 32)} }

// The translation runs before and after all other chains, so these see only the addresses of the files.
const firstPriority, lastPriority = -450, 450

// translate installs the rules that exchange addresses with their stand-ins. They keep no state, so no fault can make
// them forget a connection. It also keeps the node from opening connections to anything but its peers.
func translate(aliases []agent.Alias, peers []string) error {
	var conn nftables.Conn
	table := conn.AddTable(&nftables.Table{Family: nftables.TableFamilyIPv4, Name: tableName + "-home"})
	chain := func(name string, hook *nftables.ChainHook, priority nftables.ChainPriority) func(...[]expr.Any) {
		c := conn.AddChain(&nftables.Chain{Name: name, Table: table, Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: &priority})
		return func(parts ...[]expr.Any) {
			conn.AddRule(&nftables.Rule{Table: table, Chain: c, Exprs: slices.Concat(parts...)})
		}
	}
	arriving := chain("in", nftables.ChainHookPrerouting, firstPriority)
	leaving := chain("out", nftables.ChainHookPostrouting, lastPriority)

	// Only the harness and the engine's machine are left in the node's network. They get answers, and the agent's probes.
	toOthers, drop := match(agent.Clients, destination, peers), []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}}
	leaving(toOthers, opensConnection(), drop)
	leaving(toOthers, isForeignDatagram(), drop)

	for _, alias := range aliases {
		for _, s := range []side{source, destination} {
			arriving(match(alias.StandIn, s, nil), setAddress(s, alias.Address))
			leaving(match(alias.Address, s, nil), setAddress(s, alias.StandIn))
		}
	}
	return conn.Flush()
}

// setAddress returns an instruction that replaces an address in the IP header, and corrects the checksums.
func setAddress(s side, addr string) []expr.Any {
	const checksumOffset = 10
	return []expr.Any{
		&expr.Immediate{Register: 1, Data: ipv4(addr)},
		&expr.Payload{
			OperationType: expr.PayloadWrite, SourceRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: uint32(s), Len: 4,
			CsumType: expr.CsumTypeInet, CsumOffset: checksumOffset, CsumFlags: unix.NFT_PAYLOAD_L4CSUM_PSEUDOHDR,
		},
	}
}

// opensConnection returns a condition for the first packet of a TCP connection.
func opensConnection() []expr.Any {
	return append(isTCP(),
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: flagsOffset, Len: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{flagSYN | flagACK}, Xor: []byte{0}},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{flagSYN}})
}

// isForeignDatagram returns a condition for the UDP packets that the agent has not sent.
func isForeignDatagram() []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_UDP}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: sourcePort, Len: 2},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: binaryutil.BigEndian.PutUint16(agent.Port)},
	}
}
