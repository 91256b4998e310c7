package netd

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

const (
	// devicePrefix is the prefix of the names of the agent's own devices.
	devicePrefix = "faultline"
	// wayIn and wayOut are the hooks of the kernel where filters for incoming and outgoing packets
	// are attached.
	wayIn, wayOut uint32 = netlink.HANDLE_MIN_INGRESS, netlink.HANDLE_MIN_EGRESS
	// tableSize is the maximum length of netem's delay distribution table. An entry equal to
	// tableScale means one standard deviation.
	tableSize, tableScale = 16384, 8192
	// maxJitter is the maximum jitter that netem supports. minRate is the minimum rate that the
	// token bucket supports, in bits per second.
	maxJitter = math.MaxInt32 * time.Nanosecond
	minRate   = 1000
	// maxWaiting is the maximum number of packets that wait in netem for one link. Further packets
	// are lost.
	maxWaiting = 4 * maxHeld
	// headers is an upper bound on the link-layer header bytes that the MTU does not count.
	headers = 100
	// drained is the extra time an unused device gets to deliver its queued packets before it is
	// removed.
	drained = 500 * time.Millisecond
)

// netem degrades packets with the kernel's network emulator (netem). It redirects the traffic of
// each affected address through a dedicated virtual device, called a lane.
type netem struct {
	lanes []lane
	made  int
}

// lane is a virtual (IFB) device that degrades the packets from or to one address. A lane is
// replaced rather than reconfigured, because it may still hold queued packets.
type lane struct {
	way  uint32
	addr string // address of the other node, or Clients
	// shapes is nil for a pass-through lane, which keeps a node's packets away from the catch-all
	// filter for Clients.
	shapes []agent.Shape

	device  netlink.Link  // nil if shapes is nil
	longest time.Duration // maximum time that a packet waits in the lane
	prio    uint16
	filters []netlink.Filter
}

// equal reports whether both lanes treat the same packets in the same way.
func (l lane) equal(o lane) bool {
	return l.way == o.way && l.addr == o.addr && slices.Equal(l.shapes, o.shapes)
}

// newNetem tests on a temporary device whether the kernel supports everything that lanes need.
func newNetem() (*netem, error) {
	n := &netem{}
	n.clear()
	defer n.clear()
	try := lane{way: wayIn, addr: agent.Clients, shapes: []agent.Shape{{Jitter: 1, Loss: 0.1, Duplicate: 0.1, Rate: 1e6}}}
	err := n.build(&try, nil)
	if err == nil {
		err = guard(try.device)
	}
	if err == nil {
		err = n.redirect(&try, []netlink.Link{try.device})
	}
	if err != nil {
		return nil, err
	}
	return n, nil
}

// clear removes all lanes with the packets in them, including those left by a previous agent.
func (n *netem) clear() {
	n.lanes = nil
	all, _ := netlink.LinkList()
	if !slices.ContainsFunc(all, isLane) {
		return
	}
	for _, d := range all {
		if isLane(d) {
			_ = netlink.LinkDel(d)
		} else {
			_ = netlink.QdiscDel(clsact(d))
		}
	}
}

// isLane reports whether a device belongs to a lane.
func isLane(d netlink.Link) bool { return strings.HasPrefix(d.Attrs().Name, devicePrefix) }

// apply creates the netem devices that f needs and closes the others. It returns the part of f that
// netem cannot implement.
func (n *netem) apply(f filter) (filter, error) {
	in, restIn := lanesFor(wayIn, f.peers, f.shapeIn)
	out, restOut := lanesFor(wayOut, f.peers, f.shapeOut)
	f.shapeIn, f.shapeOut = restIn, restOut
	want := append(in, out...)
	if len(want)+len(n.lanes) == 0 {
		return f, nil
	}
	on, err := devices()
	if err != nil {
		return f, err
	}
	// Old lanes are closed only after the new lanes are open, so that every packet goes through a
	// lane.
	old := n.lanes
	for _, l := range want {
		if slices.ContainsFunc(old, l.equal) {
			continue
		}
		if err := n.open(l, on); err != nil {
			return f, err
		}
	}
	n.lanes = slices.DeleteFunc(n.lanes, func(l lane) bool {
		if slices.ContainsFunc(want, l.equal) {
			return false
		}
		failed := l.close() // the next call of apply tries again
		err = errors.Join(err, failed)
		return failed == nil
	})
	if len(n.lanes) == 0 {
		for _, d := range on {
			_ = netlink.QdiscDel(clsact(d))
		}
	}
	return f, err
}

// lanesFor returns the lanes for one direction, and the shapes that must be implemented in user
// space.
func lanesFor(way uint32, peers []string, shapes []shaped) (out []lane, rest []shaped) {
	at := func(addr string) int {
		return slices.IndexFunc(out, func(l lane) bool { return l.addr == addr })
	}
	for _, s := range shapes {
		jitters := slices.ContainsFunc(shapes, func(o shaped) bool { return o.addr == s.addr && o.shape.Jitter > 0 })
		mine, left := split(s.shape, jitters)
		if left != (agent.Shape{}) {
			rest = append(rest, shaped{s.addr, left})
		}
		if mine == (agent.Shape{}) {
			continue
		}
		if at(s.addr) < 0 {
			out = append(out, lane{way: way, addr: s.addr})
		}
		l := &out[at(s.addr)]
		l.shapes = append(l.shapes, mine)
	}
	if at(agent.Clients) >= 0 {
		for _, p := range peers {
			if at(p) < 0 {
				out = append(out, lane{way: way, addr: p})
			}
		}
	}
	return out, rest
}

// split divides a shape between netem and user space. User space handles corruption, values outside
// netem's limits, and reordering on links that also have jitter.
func split(s agent.Shape, jitters bool) (kernel, user agent.Shape) {
	if s.Jitter > maxJitter || s.Rate > 0 && s.Rate < minRate {
		return agent.Shape{}, s
	}
	kernel = s
	user.Corrupt, kernel.Corrupt = s.Corrupt, 0
	if jitters {
		user.Reorder, kernel.Reorder = s.Reorder, 0
	}
	return kernel, user
}

// devices returns the node's active network devices, without loopback and lanes.
func devices() ([]netlink.Link, error) {
	all, err := netlink.LinkList()
	if err != nil {
		return nil, fmt.Errorf("netem: cannot list devices: %w", err)
	}
	return slices.DeleteFunc(all, func(l netlink.Link) bool {
		a := l.Attrs()
		return a.Flags&net.FlagLoopback != 0 || a.Flags&net.FlagUp == 0 || isLane(l)
	}), nil
}

func (n *netem) open(l lane, on []netlink.Link) error {
	if err := n.build(&l, on); err != nil {
		return err
	}
	err := func() error {
		for _, d := range on {
			if err := guard(d); err != nil {
				return err
			}
		}
		return n.redirect(&l, on)
	}()
	if err != nil {
		return errors.Join(err, l.close())
	}
	n.lanes = append(n.lanes, l)
	return nil
}

// build creates the lane's device and the queue that degrades the packets.
func (n *netem) build(l *lane, on []netlink.Link) error {
	if l.shapes == nil {
		return nil
	}
	attrs := netlink.NewLinkAttrs()
	n.made++
	attrs.Name = fmt.Sprint(devicePrefix, n.made)
	for _, d := range on {
		attrs.MTU = max(attrs.MTU, d.Attrs().MTU)
	}
	if err := netlink.LinkAdd(&netlink.Ifb{LinkAttrs: attrs}); err != nil {
		return unsupported("ifb", err)
	}
	var err error
	if l.device, err = netlink.LinkByName(attrs.Name); err != nil {
		return unsupported("ifb", err)
	}
	e := emulate(l.shapes)
	l.longest = e.maxWait(l.device.Attrs().MTU)
	if err = e.add(l.device); err != nil {
		err = unsupported("netem", err)
	} else if e.rate > 0 {
		err = unsupported("tbf", netlink.QdiscAdd(e.bucket(l.device)))
	}
	if err == nil {
		err = unsupported("ifb", netlink.LinkSetUp(l.device))
	}
	if err != nil {
		_ = netlink.LinkDel(l.device)
	}
	return err
}

// guard adds a clsact qdisc to a device, so that filters can be attached to it.
func guard(d netlink.Link) error {
	if err := netlink.QdiscAdd(clsact(d)); !errors.Is(err, syscall.EEXIST) {
		return unsupported("clsact", err)
	}
	return nil
}

func clsact(d netlink.Link) netlink.Qdisc {
	return &netlink.Clsact{QdiscAttrs: netlink.QdiscAttrs{
		LinkIndex: d.Attrs().Index, Handle: netlink.MakeHandle(0xffff, 0), Parent: netlink.HANDLE_CLSACT,
	}}
}

// redirect adds filters that send packets through the lane. Filters for nodes come before the
// filter for Clients, which matches every packet.
func (n *netem) redirect(l *lane, on []netlink.Link) error {
	offset := source
	if l.way == wayOut {
		offset = destination
	}
	sel := &netlink.TcU32Sel{Flags: nl.TC_U32_TERMINAL, Keys: []netlink.TcU32Key{{}}}
	first := uint16(1)
	if l.addr == agent.Clients {
		first = math.MaxUint16 / 2
	} else {
		sel.Keys[0] = netlink.TcU32Key{Mask: math.MaxUint32, Val: binary.BigEndian.Uint32(ipv4(l.addr)), Off: int32(offset)}
	}
	l.prio = first
	for slices.ContainsFunc(n.lanes, func(o lane) bool { return o.prio == l.prio }) {
		l.prio++
	}
	for _, d := range on {
		f := &netlink.U32{Sel: sel, FilterAttrs: netlink.FilterAttrs{
			LinkIndex: d.Attrs().Index, Parent: l.way, Priority: l.prio, Protocol: unix.ETH_P_IP,
		}}
		if l.device != nil {
			f.Actions = []netlink.Action{netlink.NewMirredAction(l.device.Attrs().Index)}
		}
		if err := netlink.FilterAdd(f); err != nil {
			return unsupported("u32 and mirred", err)
		}
		l.filters = append(l.filters, f)
	}
	return nil
}

// close removes the lane's filters immediately. It removes the lane's device later, when all
// packets have certainly left it.
func (l lane) close() error {
	for _, f := range l.filters {
		err := netlink.FilterDel(f)
		gone := errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ENODEV) // a dead container loses its device
		if err != nil && !gone {
			return fmt.Errorf("netem: %w", err)
		}
	}
	if l.device != nil {
		time.AfterFunc(l.longest+drained, func() { _ = netlink.LinkDel(l.device) })
	}
	return nil
}

// unsupported returns an error that names the feature missing in the kernel, or nil if err is nil.
func unsupported(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %s", what, reason(err))
}

// emulation is the combined effect of several shapes on packets.
type emulation struct {
	delay, jitter   time.Duration
	loss, duplicate float64
	held            []float64 // for reordering: held[i] is the probability of an extra delay of i*overtaken
	rate            float64   // bytes per second, 0 for unlimited
}

func emulate(shapes []agent.Shape) emulation {
	e := emulation{held: []float64{1}}
	passes, once, variance := 1.0, 1.0, 0.0
	for _, s := range shapes {
		e.delay += s.Delay
		variance += float64(s.Jitter) * float64(s.Jitter)
		passes *= 1 - s.Loss
		once *= 1 - s.Duplicate
		if s.Reorder > 0 {
			next := make([]float64, len(e.held)+1)
			for i, p := range e.held {
				next[i] += p * (1 - s.Reorder)
				next[i+1] += p * s.Reorder
			}
			e.held = next
		}
		if r := float64(s.Rate) / 8; r > 0 && (e.rate == 0 || r < e.rate) {
			e.rate = r
		}
	}
	e.jitter = min(time.Duration(math.Sqrt(variance)), maxJitter)
	e.loss, e.duplicate = 1-passes, 1-once
	return e
}

// maxWait returns how long a packet of up to size bytes may wait on the link.
func (e emulation) maxWait(size int) time.Duration {
	d := e.delay + 4*e.jitter + time.Duration(len(e.held)-1)*overtaken
	if e.rate > 0 {
		d += backlog + time.Duration(float64(size+headers)/e.rate*float64(time.Second))
	}
	return d
}

// spread returns netem's jitter and a table of factors. A packet's additional delay is the jitter
// times a random entry of the table.
func (e emulation) spread() (sigma time.Duration, table []byte) {
	value := func(p float64) float64 { return math.Sqrt2 * math.Erfinv(2*p-1) } // the normal distribution
	switch {
	case e.jitter > 0:
		sigma = e.jitter
	case len(e.held) > 1:
		sigma = overtaken
		value = func(p float64) float64 {
			times := 0
			for ; times < len(e.held)-1 && p > e.held[times]; times++ {
				p -= e.held[times]
			}
			return float64(times)
		}
	default:
		return 0, nil
	}
	table = make([]byte, 0, 2*tableSize)
	for i := range tableSize {
		v := math.Round(tableScale * value((float64(i)+0.5)/tableSize))
		v = min(max(v, math.MinInt16), math.MaxInt16)
		table = binary.NativeEndian.AppendUint16(table, uint16(int16(v)))
	}
	return sigma, table
}

// Netem attribute types that the netlink library does not define.
const (
	attrLatency64 = 10
	attrJitter64  = 11
)

// add installs netem as the root qdisc of d. It builds the request by hand, because the netlink
// library supports neither delay distributions nor nanosecond precision.
func (e emulation) add(d netlink.Link) error {
	share := func(p float64) uint32 { return uint32(min(p, 1) * math.MaxUint32) }
	opt := nl.TcNetemQopt{Limit: maxWaiting, Loss: share(e.loss), Duplicate: share(e.duplicate)}
	options := nl.NewRtAttr(nl.TCA_OPTIONS, opt.Serialize())
	options.AddRtAttr(attrLatency64, nl.Uint64Attr(uint64(e.delay)))
	if sigma, table := e.spread(); table != nil {
		options.AddRtAttr(attrJitter64, nl.Uint64Attr(uint64(sigma)))
		options.AddRtAttr(nl.TCA_NETEM_DELAY_DIST, table)
	}
	if e.jitter > 0 {
		fast := nl.TcNetemRate{Rate: math.MaxUint32} // with a rate limit, netem keeps packets in order
		options.AddRtAttr(nl.TCA_NETEM_RATE, fast.Serialize())
	}
	q := nl.NewNetlinkRequest(unix.RTM_NEWQDISC, unix.NLM_F_CREATE|unix.NLM_F_EXCL|unix.NLM_F_ACK)
	q.AddData(&nl.TcMsg{
		Family: nl.FAMILY_ALL, Ifindex: int32(d.Attrs().Index),
		Handle: netlink.MakeHandle(1, 0), Parent: netlink.HANDLE_ROOT,
	})
	q.AddData(nl.NewRtAttr(nl.TCA_KIND, nl.ZeroTerminated("netem")))
	q.AddData(options)
	_, err := q.Execute(unix.NETLINK_ROUTE, 0)
	return err
}

// bucket limits the rate of the packets that leave netem. It drops packets that would wait longer
// than backlog.
func (e emulation) bucket(d netlink.Link) netlink.Qdisc {
	one := float64(d.Attrs().MTU + headers) // the bucket drops packets that are larger than this
	rate := uint64(max(e.rate, 1))
	burst := uint32(max(e.rate*time.Millisecond.Seconds(), one))
	return &netlink.Tbf{
		QdiscAttrs: netlink.QdiscAttrs{LinkIndex: d.Attrs().Index, Handle: netlink.MakeHandle(2, 0), Parent: netlink.MakeHandle(1, 1)},
		Rate:       rate, Buffer: netlink.Xmittime(rate, burst),
		Limit: uint32(min(max(e.rate*backlog.Seconds(), one), math.MaxUint32)),
	}
}
