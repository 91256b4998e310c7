package netd

import (
	"container/heap"
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/florianl/go-nfqueue/v2"
	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

const (
	// maxHeld is the maximum number of delayed packets. Further packets pass without delay.
	maxHeld = 65535
	// readBuffer is the size of the socket's buffer in bytes, enough for a burst of packets.
	readBuffer = 8 << 20
	// header is the number of bytes needed from a packet: its IP header with length and addresses.
	header = 20
	// backlog is the maximum time that packets wait because of a rate limit. Packets that would
	// wait longer are dropped.
	backlog = 500 * time.Millisecond
	// overtaken is the extra delay used to reorder a packet: it lets later packets pass.
	overtaken = 10 * time.Millisecond
)

// queue degrades packets in user space. It is used for everything that the kernel's netem does not
// support.
type queue struct {
	nf     *nfqueue.Nfqueue
	copies *copies // nil if the queue receives only the packets' headers
	cancel context.CancelFunc
	wake   chan struct{}
	wg     sync.WaitGroup

	mu      sync.Mutex
	held    packets
	peers   []string
	in, out []shaped
	last    map[string]time.Time // address → when the last packet is released
	free    map[string]time.Time // address → when the rate-limited link is free again
	seq     uint64
}

// packet is a packet that waits in the queue.
type packet struct {
	id    uint32
	due   time.Time
	seq   uint64
	bad   []byte // if not nil, the corrupted packet that is sent instead
	twice []byte // if not nil, the duplicate that is sent too
}

type packets []packet

func (p *packets) Len() int { return len(*p) }
func (p *packets) Less(i, j int) bool {
	a, b := (*p)[i], (*p)[j]
	if a.due.Equal(b.due) {
		return a.seq < b.seq
	}
	return a.due.Before(b.due)
}
func (p *packets) Swap(i, j int) { (*p)[i], (*p)[j] = (*p)[j], (*p)[i] }
func (p *packets) Push(x any)    { *p = append(*p, x.(packet)) }
func (p *packets) Pop() any {
	old := *p
	x := old[len(old)-1]
	*p = old[:len(old)-1]
	return x
}

// openQueue opens the queue for packet headers or, if complete is true, the queue for complete
// packets.
func openQueue(complete bool) (*queue, error) {
	cfg := nfqueue.Config{
		NfQueue: queueNumber, MaxQueueLen: maxHeld, Copymode: nfqueue.NfQnlCopyPacket, MaxPacketLen: header,
		Flags: nfqueue.NfQaCfgFlagFailOpen | nfqueue.NfQaCfgFlagGSO, WriteTimeout: 50 * time.Millisecond,
	}
	var c *copies
	if complete {
		var err error
		if c, err = openCopies(); err != nil {
			return nil, err
		}
		cfg.NfQueue, cfg.MaxPacketLen, cfg.Flags = wholeNumber, 0xffff, nfqueue.NfQaCfgFlagFailOpen
	}
	nf, err := nfqueue.Open(&cfg)
	if err != nil {
		c.close()
		return nil, err
	}

	ctx, cancel := context.WithCancel(context.Background())
	q := &queue{
		nf: nf, copies: c, cancel: cancel, wake: make(chan struct{}, 1),
		last: map[string]time.Time{}, free: map[string]time.Time{},
	}

	if err := listenTo(ctx, nf, q.receive); err != nil {
		cancel()
		_ = nf.Close()
		c.close()
		return nil, err
	}
	q.wg.Go(func() { q.release(ctx) })
	return q, nil
}

// listenTo lets receive get the packets of a queue until ctx is done.
func listenTo(ctx context.Context, nf *nfqueue.Nfqueue, receive nfqueue.HookFunc) error {
	const noENOBUFS = 5 // NETLINK_NO_ENOBUFS
	_ = nf.SetOption(noENOBUFS, true)
	_ = nf.Con.SetReadBuffer(readBuffer)
	onError := func(error) int {
		if ctx.Err() != nil {
			return 1
		}
		return 0
	}
	return nf.RegisterWithErrorFunc(ctx, receive, onError)
}

func (q *queue) close() {
	q.cancel()
	q.wg.Wait()
	_ = q.nf.Close()
	q.copies.close()
}

// set replaces the shapes. Packets that are already waiting keep their release times.
func (q *queue) set(peers []string, in, out []shaped) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.peers, q.in, q.out = peers, in, out
	clear(q.last)
	clear(q.free)
}

// receive is the callback for each queued packet. It drops, releases or delays the packet.
func (q *queue) receive(a nfqueue.Attribute) int {
	if a.PacketID == nil {
		return 0
	}
	q.mu.Lock()
	p, drop := q.decide(time.Now(), a)
	if !drop && !p.due.IsZero() && q.held.Len() < maxHeld {
		q.seq++
		p.seq = q.seq
		heap.Push(&q.held, p)
		first := q.held[0].id == p.id
		q.mu.Unlock()
		if first {
			q.poke()
		}
		return 0
	}
	q.mu.Unlock()
	if drop {
		_ = q.nf.SetVerdict(p.id, nfqueue.NfDrop)
	} else {
		q.letGo(p)
	}
	return 0
}

// letGo releases a packet, or its corrupted version, and sends its duplicate if it has one.
func (q *queue) letGo(p packet) {
	if p.bad == nil {
		_ = q.nf.SetVerdict(p.id, nfqueue.NfAccept)
	} else {
		_ = q.nf.SetVerdictWithOption(p.id, nfqueue.NfAccept, nfqueue.WithAlteredPacket(p.bad))
	}
	if p.twice != nil {
		q.copies.send(p.twice)
	}
}

// decide returns whether to drop a packet. Otherwise, p.due is the time at which to release the
// packet.
func (q *queue) decide(now time.Time, a nfqueue.Attribute) (p packet, drop bool) {
	p.id = *a.PacketID
	if a.Payload == nil || len(*a.Payload) < header {
		return p, false
	}
	b := *a.Payload
	size := int64(b[2])<<8 | int64(b[3])
	shapes, off, way := q.in, source, "in "
	if a.OutDev != nil {
		shapes, off, way = q.out, destination, "out "
	}
	addr := netip.AddrFrom4([4]byte(b[off : off+4])).String()
	if !slices.Contains(q.peers, addr) {
		addr = agent.Clients
	}
	due := now
	if r := lowest(shapes, addr); r > 0 {
		start := later(q.free[way+addr], now)
		if start.Sub(now) > backlog {
			return p, true
		}
		due = start.Add(time.Duration(size * 8 * int64(time.Second) / r))
		q.free[way+addr] = due
	}
	inOrder, none := true, true
	for _, s := range shapes {
		if s.addr != addr || !isQueued(s.shape) {
			continue
		}
		none = false
		if q.copies != nil {
			p.alter(b, s.shape)
		}
		if chance(s.shape.Reorder) {
			inOrder = false // later packets overtake this one
			due = due.Add(overtaken)
		}
		jitter := rand.NormFloat64() * float64(s.shape.Jitter)
		due = due.Add(max(0, s.shape.Delay+time.Duration(jitter)))
	}
	if none {
		return p, false
	}
	if inOrder {
		due = later(due, q.last[way+addr])
		q.last[way+addr] = due
	}
	p.due = due
	return p, false
}

// lowest returns the lowest rate limit for packets from or to an address, in bits per second, or 0 if
// there is none.
func lowest(shapes []shaped, addr string) (rate int64) {
	for _, s := range shapes {
		if r := s.shape.Rate; s.addr == addr && r > 0 && (rate == 0 || r < rate) {
			rate = r
		}
	}
	return rate
}

func chance(p float64) bool {
	return p > 0 && rand.Float64() < p //nolint:forbidigo // packets depend on real time, so no seed could reproduce this
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (q *queue) poke() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// release releases packets when they are due. When ctx is done, it releases all packets and
// returns.
func (q *queue) release(ctx context.Context) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		wait := time.Hour
		now := time.Now()
		q.mu.Lock()
		var ready []packet
		for q.held.Len() > 0 {
			if d := q.held[0].due.Sub(now); d > 0 && ctx.Err() == nil {
				wait = d
				break
			}
			ready = append(ready, heap.Pop(&q.held).(packet))
		}
		q.mu.Unlock()
		for _, p := range ready {
			q.letGo(p)
		}
		if ctx.Err() != nil {
			return
		}
		timer.Reset(wait)
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-q.wake:
		}
	}
}

// enlargeBuffer enlarges a socket's buffer, so that no packets are lost while this process gets no
// CPU time. It ignores errors.
func enlargeBuffer(conn *net.UDPConn) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, readBuffer)
	})
}
