package netd

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// isTCP returns a condition for TCP packets.
func isTCP() []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_TCP}},
	}
}

// acceptResets returns a rule that lets the other node's refusals arrive.
func acceptResets() []expr.Any {
	return append(isTCP(),
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: flagsOffset, Len: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{flagRST}, Xor: []byte{0}},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{flagRST}},
		&expr.Verdict{Kind: expr.VerdictAccept})
}

// refuse returns a rule that answers each TCP packet with a reset.
func refuse() []expr.Any { return append(isTCP(), &expr.Reject{Type: unix.NFT_REJECT_TCP_RST}) }

// resetConnections aborts the TCP connections with some addresses. A rule alone would reset a
// connection only when one side next sends something. It returns the addresses that had a connection.
func resetConnections(addrs []string) (aborted []string, _ error) {
	sockets, err := netlink.SocketDiagTCP(unix.AF_INET)
	if errors.Is(err, unix.ENOENT) || errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.EPROTONOSUPPORT) {
		return nil, nil // the kernel has no sock_diag, so the rules must suffice
	}
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return nil, fmt.Errorf("cannot list the connections: %w", err)
	}
	dualStack, _ := netlink.SocketDiagTCP(unix.AF_INET6) // the kernel may lack IPv6
	for _, s := range slices.Concat(sockets, dualStack) {
		if s.State == netlink.TCP_TIME_WAIT || !slices.Contains(addrs, s.ID.Destination.String()) {
			continue
		}
		// A connection that has just closed cannot be aborted. The rules refuse whatever remains.
		if abort(s.ID) == nil {
			aborted = append(aborted, s.ID.Destination.String())
		}
	}
	return aborted, nil
}

// abort is a variable, so that a test can make it fail as Docker Desktop's kernel does.
var abort = destroySocket //nolint:gochecknoglobals // only tests change it

// destroySocket aborts an IPv4 connection, as `ss --kill` does. netlink.SocketDestroy sends no cookie, so
// it would close the server's listening socket if the connection had ended meanwhile.
func destroySocket(id netlink.SocketID) error {
	address := func(ip net.IP) []byte { return slices.Concat(ip.To4(), make([]byte, 12)) }
	query := []byte{unix.AF_INET, unix.IPPROTO_TCP, 0, 0, 0, 0, 0, 0} // struct inet_diag_req_v2
	query = binary.BigEndian.AppendUint16(query, id.SourcePort)
	query = binary.BigEndian.AppendUint16(query, id.DestinationPort)
	query = slices.Concat(query, address(id.Source), address(id.Destination))
	for _, n := range []uint32{id.Interface, id.Cookie[0], id.Cookie[1]} {
		query = binary.NativeEndian.AppendUint32(query, n)
	}
	request := nl.NewNetlinkRequest(nl.SOCK_DESTROY, unix.NLM_F_ACK)
	request.AddRawData(query)
	_, err := request.Execute(unix.NETLINK_INET_DIAG, 0)
	return err
}

// whyNoAborts returns why the agent cannot abort connections, or "".
func whyNoAborts() string {
	if _, err := netlink.SocketDiagTCP(unix.AF_INET); !errors.Is(err, netlink.ErrDumpInterrupted) && err != nil {
		return reason(err)
	}
	err := abort(netlink.SocketID{Source: net.IPv4zero, Destination: net.IPv4zero})
	if errors.Is(err, unix.ENOENT) { // the kernel has looked for this socket, which cannot exist
		return ""
	}
	return reason(err)
}
