package netd

import (
	"fmt"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/userdata"
	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// Offsets of the ports in a TCP or UDP header.
const sourcePort, destinationPort = 0, 2

// count adds rules that count the system's packets from or to each address: all of TCP, and UDP except
// for the agents' probes.
func (r *nftRules) count(c *nftables.Chain, s side, peers, addrs []string) {
	protocol := func(number byte) []expr.Any {
		return []expr.Any{&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{number}}}
	}
	notProbe := func(offset uint32) []expr.Any {
		return []expr.Any{
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: 2},
			&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: binaryutil.BigEndian.PutUint16(agent.Port)},
		}
	}
	for _, addr := range addrs {
		for _, kind := range [][]expr.Any{protocol(unix.IPPROTO_TCP), slices.Concat(protocol(unix.IPPROTO_UDP), notProbe(sourcePort), notProbe(destinationPort))} {
			r.conn.AddRule(&nftables.Rule{
				Table: r.table, Chain: c, Exprs: slices.Concat(match(addr, s, peers), kind, []expr.Any{&expr.Counter{}}),
				UserData: userdata.AppendString(nil, userdata.TypeComment, addr),
			})
		}
	}
}

func (r *nftRules) counted() (map[flow]uint64, error) {
	packets := map[flow]uint64{}
	if r.table == nil {
		return packets, nil
	}
	for _, c := range []*nftables.Chain{r.in, r.out} {
		all, err := r.conn.GetRules(r.table, c)
		if err != nil {
			return nil, fmt.Errorf("nf_tables: %w", err)
		}
		for _, rule := range all {
			if addr, ok := userdata.GetString(rule.UserData, userdata.TypeComment); ok && len(rule.Exprs) > 0 {
				if counter, ok := rule.Exprs[len(rule.Exprs)-1].(*expr.Counter); ok {
					packets[flow{addr, c == r.out}] += counter.Packets
				}
			}
		}
	}
	return packets, nil
}
