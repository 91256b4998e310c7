package netd

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"
	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// tableName is the name of the agent's table, in its own network namespace.
const tableName = "faultline"

// priority makes our chains run before other filters.
const priority = -200

const (
	// NFQUEUE numbers: queueNumber receives only packet headers, and wholeNumber receives whole
	// packets.
	queueNumber = 7
	wholeNumber = 8
)

// nftRules is the agent's table in the kernel's packet filter, nf_tables. Every change replaces all
// rules in one transaction.
type nftRules struct {
	conn    *nftables.Conn
	table   *nftables.Table
	in, out *nftables.Chain
	queue   *queue     // nil until a packet must be delayed
	whole   *queue     // nil until a packet must be duplicated or corrupted
	traps   *trapQueue // nil until a trap is set
	netem   *netem     // nil if the kernel does not support it
	noNetem error      // why netem is not used
	on      *Machine   // nil in a container
}

func newRules(on *Machine) (rules, error) {
	conn, err := nftables.New(nftables.AsLasting())
	if err != nil {
		return nil, fmt.Errorf("nf_tables: %w", err)
	}
	r := &nftRules{conn: conn, on: on}
	t := &nftables.Table{Family: nftables.TableFamilyIPv4, Name: tableName}
	conn.AddTable(t)
	conn.DelTable(t) // left by a previous agent
	r.ensureTable()
	if err := conn.Flush(); err != nil { // fails if the kernel does not support nf_tables
		return nil, errors.Join(fmt.Errorf("nf_tables: %w", err), conn.CloseLasting())
	}
	if err := r.drop(); err != nil {
		return nil, errors.Join(err, conn.CloseLasting())
	}
	if on == nil {
		r.netem, r.noNetem = newNetem()
	} else {
		r.noNetem = errors.New("netem is not used, since it would change the devices of this machine")
	}
	return r, nil
}

// ensureTable adds the table and its chains to the transaction if they do not exist.
func (r *nftRules) ensureTable() {
	if r.table != nil {
		return
	}
	r.table = r.conn.AddTable(&nftables.Table{Family: nftables.TableFamilyIPv4, Name: tableName})
	accept := nftables.ChainPolicyAccept
	chain := func(name string, hook *nftables.ChainHook) *nftables.Chain {
		return r.conn.AddChain(&nftables.Chain{
			Name: name, Table: r.table, Type: nftables.ChainTypeFilter,
			Hooknum: hook, Priority: nftables.ChainPriorityRef(priority), Policy: &accept,
		})
	}
	if r.on != nil { // these hooks also see the packets of containers
		r.in, r.out = chain("in", nftables.ChainHookPrerouting), chain("out", nftables.ChainHookPostrouting)
		return
	}
	r.in, r.out = chain("in", nftables.ChainHookInput), chain("out", nftables.ChainHookOutput)
}

// clearRules removes all rules. It keeps the table while a queue is open. Without the table, the
// kernel would drop the packets in the queue.
func (r *nftRules) clearRules() error {
	if r.queue == nil && r.whole == nil && r.traps == nil || r.table == nil {
		return r.drop()
	}
	r.conn.FlushChain(r.in)
	r.conn.FlushChain(r.out)
	if err := r.conn.Flush(); err != nil {
		return fmt.Errorf("nf_tables: %w", err)
	}
	return nil
}

// drop removes the table, so that the kernel no longer filters packets for the agent.
func (r *nftRules) drop() error {
	if r.table == nil {
		return nil
	}
	r.conn.DelTable(r.table)
	r.table, r.in, r.out = nil, nil, nil
	if err := r.conn.Flush(); err != nil {
		return fmt.Errorf("nf_tables: %w", err)
	}
	return nil
}

// close removes the table with all rules, the lanes and the queues.
func (r *nftRules) close() error {
	err := r.drop()
	if r.netem != nil {
		r.netem.clear()
	}
	for _, q := range []**queue{&r.queue, &r.whole} {
		if *q != nil {
			(*q).close()
			*q = nil
		}
	}
	if r.traps != nil {
		r.traps.close()
	}
	return errors.Join(err, r.conn.CloseLasting())
}

func (r *nftRules) apply(f filter) error {
	if r.netem != nil {
		var err error
		if f, err = r.netem.apply(f); err != nil {
			return err
		}
	}
	if err := setQueue(&r.queue, f, false, isQueued); err != nil {
		return err
	}
	if err := setQueue(&r.whole, f, true, isCopied); err != nil {
		return err
	}
	if err := r.setTrap(f.trap); err != nil {
		return err
	}
	if f.empty() {
		return r.clearRules()
	}
	fresh := r.table == nil
	r.ensureTable()
	r.conn.FlushChain(r.in)
	r.conn.FlushChain(r.out)
	r.fill(r.in, source, f)
	r.fill(r.out, destination, f)
	if err := r.conn.Flush(); err != nil {
		if fresh {
			r.table, r.in, r.out = nil, nil, nil // the table was not created, since the whole transaction failed
		}
		return fmt.Errorf("nf_tables: %w", err)
	}
	return nil
}

// setQueue opens a queue to user space if a shape needs one, and passes the current shapes to it.
func setQueue(at **queue, f filter, whole bool, needs func(agent.Shape) bool) error {
	if *at == nil && slices.ContainsFunc(slices.Concat(f.shapeIn, f.shapeOut), func(s shaped) bool { return needs(s.shape) }) {
		q, err := openQueue(whole)
		if err != nil {
			return fmt.Errorf("cannot process packets in user space: %w", err)
		}
		*at = q
	}
	if *at != nil {
		(*at).set(f.peers, f.shapeIn, f.shapeOut)
	}
	return nil
}

// side is the position of the source or destination address in an IP header.
type side uint32

const (
	source      side = 12
	destination side = 16
)

func (r *nftRules) fill(c *nftables.Chain, s side, f filter) {
	peers := f.peers
	count, refused, drop, shapes := f.countIn, f.refused, f.in, f.shapeIn
	if s == destination {
		count, refused, drop, shapes = f.countOut, nil, f.out, f.shapeOut
	}
	add := func(exprs []expr.Any) {
		r.conn.AddRule(&nftables.Rule{Table: r.table, Chain: c, Exprs: exprs})
	}
	if r.on != nil {
		add(spare(r.on.SSH, s))
	}
	r.count(c, s, peers, count)
	for _, addr := range refused {
		add(append(match(addr, s, peers), acceptResets()...))
		add(append(match(addr, s, peers), refuse()...))
	}
	for _, addr := range drop {
		add(append(match(addr, s, peers), &expr.Counter{}, &expr.Verdict{Kind: expr.VerdictDrop}))
	}
	if f.trap != nil {
		for _, addr := range f.trap.peers {
			add(slices.Concat(match(addr, s, peers), isTCP(), []expr.Any{toQueue(trapNumber)}))
		}
	}
	var queued, copied []string
	for _, sh := range shapes {
		if isCopied(sh.shape) {
			copied = union(copied, []string{sh.addr})
		}
		if isQueued(sh.shape) {
			queued = union(queued, []string{sh.addr})
		}
		if sh.shape.Loss > 0 {
			add(append(match(sh.addr, s, peers), lose(sh.shape.Loss)...))
		}
	}
	if len(copied) > 0 {
		add(ownCopies())
	}
	for _, addr := range queued {
		number := uint16(queueNumber)
		if slices.Contains(copied, addr) {
			number = wholeNumber
		}
		add(append(match(addr, s, peers), &expr.Counter{}, toQueue(number)))
	}
}

// spare returns a rule that accepts the packets from and to a TCP port of this machine.
func spare(port uint16, s side) []expr.Any {
	offset := uint32(destinationPort)
	if s == destination {
		offset = sourcePort
	}
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: 2},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: binaryutil.BigEndian.PutUint16(port)},
		&expr.Verdict{Kind: expr.VerdictAccept},
	}
}

// ownCopies returns a rule that accepts duplicates sent by the agent itself, so that they are not
// degraded a second time.
func ownCopies() []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyMARK, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: binaryutil.NativeEndian.PutUint32(copyMark)},
		&expr.Verdict{Kind: expr.VerdictAccept},
	}
}

// match returns a condition for packets from or to addr. For Clients, it matches all addresses that
// belong to no node, except on the loopback device.
func match(addr string, s side, peers []string) []expr.Any {
	load := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: uint32(s), Len: 4}
	if addr != agent.Clients {
		return []expr.Any{load, &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: ipv4(addr)}}
	}
	key := expr.MetaKeyIIFNAME
	if s == destination {
		key = expr.MetaKeyOIFNAME
	}
	var lo [unix.IFNAMSIZ]byte
	copy(lo[:], "lo")
	out := []expr.Any{
		&expr.Meta{Key: key, Register: 1}, &expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: lo[:]},
		load,
	}
	for _, p := range peers {
		out = append(out, &expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: ipv4(p)})
	}
	return out
}

// lose returns a rule that drops packets with probability p.
func lose(p float64) []expr.Any {
	const modulus = 1 << 20
	return []expr.Any{
		&expr.Numgen{Register: 1, Modulus: modulus, Type: unix.NFT_NG_RANDOM},
		&expr.Byteorder{SourceRegister: 1, DestRegister: 1, Op: expr.ByteorderHton, Len: 4, Size: 4},
		&expr.Cmp{Op: expr.CmpOpLt, Register: 1, Data: binaryutil.BigEndian.PutUint32(uint32(p * modulus))},
		&expr.Counter{}, &expr.Verdict{Kind: expr.VerdictDrop},
	}
}

// toQueue returns an instruction that sends the packet to user space, or accepts it if no process
// reads the queue.
func toQueue(number uint16) expr.Any {
	const bypass = 1
	b := make([]byte, 8) // struct xt_NFQ_info_v3, aligned to 8
	binary.NativeEndian.PutUint16(b[0:], number)
	binary.NativeEndian.PutUint16(b[2:], 1)
	binary.NativeEndian.PutUint16(b[4:], bypass)
	info := xt.Unknown(b)
	return &expr.Target{Name: "NFQUEUE", Rev: 3, Info: &info}
}

// ipv4 returns addr in network byte order. An invalid address becomes 0.0.0.0, which matches
// nothing.
func ipv4(addr string) []byte {
	ip, err := netip.ParseAddr(addr)
	if err != nil || !ip.Is4() {
		return make([]byte, 4)
	}
	return ip.AsSlice()
}

// isQueued reports whether the shape must be applied in user space.
func isQueued(s agent.Shape) bool {
	return s.Delay > 0 || s.Jitter > 0 || s.Reorder > 0 || s.Rate > 0 || isCopied(s)
}

// isCopied reports whether the shape needs complete packets in user space.
func isCopied(s agent.Shape) bool { return s.Duplicate > 0 || s.Corrupt > 0 }

// features tests each feature by adding a rule for an unused address (TEST-NET-1).
func (r *nftRules) features() map[string]string {
	const nobody = "192.0.2.1"
	out := map[string]string{agent.FeatureNetem: ""}
	if r.noNetem != nil {
		out[agent.FeatureNetem] = r.noNetem.Error()
	}
	fresh := r.table == nil
	r.ensureTable()
	try := func(name string, exprs ...expr.Any) {
		r.conn.AddRule(&nftables.Rule{Table: r.table, Chain: r.in, Exprs: append(match(nobody, source, nil), exprs...)})
		out[name] = reason(r.conn.Flush())
	}
	// If the table already existed, these probe rules remain until the next update. That is
	// harmless, because they match no real traffic.
	try(agent.FeatureCut, &expr.Counter{}, &expr.Verdict{Kind: expr.VerdictDrop})
	try(agent.FeatureLoss, lose(0)...)
	try(agent.FeatureRefuse, refuse()...)
	if r.on != nil {
		out[agent.FeatureRefuse] = "the agent does not reset the connections of a user's machine"
	}
	if out[agent.FeatureReset] = out[agent.FeatureRefuse]; out[agent.FeatureReset] == "" {
		out[agent.FeatureReset] = whyNoAborts()
	}
	try(agent.FeatureQueue, &expr.Counter{}, toQueue(queueNumber))
	opens := func(q *queue, whole bool) string {
		if out[agent.FeatureQueue] != "" || q != nil {
			return out[agent.FeatureQueue]
		}
		q, err := openQueue(whole)
		if err == nil {
			q.close()
		}
		return reason(err)
	}
	out[agent.FeatureQueue] = opens(r.queue, false)
	out[agent.FeatureCopy] = opens(r.whole, true)
	if fresh {
		_ = r.drop() // if this fails, the next change removes the table
	}
	return out
}

// reason explains why this kernel does not support a feature. It returns "" if err is nil.
func reason(err error) string {
	switch {
	case err == nil:
		return ""
	case errors.Is(err, syscall.ENOENT), errors.Is(err, syscall.EOPNOTSUPP):
		return "this kernel was built without this feature"
	case errors.Is(err, syscall.EPERM):
		return "this container lacks the capability NET_ADMIN or NET_RAW"
	}
	return err.Error()
}
