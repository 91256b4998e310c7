package netd

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods/agent"
)

const (
	// maxTokens is the maximum number of measurements whose counts are kept.
	maxTokens = 32
	// maxToken is the maximum length of a token, the name of a measurement.
	maxToken = 64
	// maxCount is the maximum number of datagrams per request. The agent ignores datagrams with
	// higher numbers, since they cannot belong to a measurement.
	maxCount = 100_000
	// alive is the interval of keepalive datagrams to the harness. The container engine drops UDP
	// flows that are idle for 90 s.
	alive = 20 * time.Second
)

// probe measures links: it sends numbered datagrams and counts those that it receives. It does not
// reply to datagrams, so each direction of a link is measured separately.
type probe struct {
	conn *net.UDPConn
	done chan struct{}
	wg   sync.WaitGroup

	mu     sync.Mutex
	peers  []string
	client netip.AddrPort // the address from which the harness last sent a datagram
	tokens []string
	counts map[string]map[string]*agent.Tally // token → sender → counted datagrams
}

func listen() (*probe, error) {
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{Port: agent.Port})
	if err != nil {
		return nil, err
	}
	enlargeBuffer(conn)
	p := &probe{conn: conn, done: make(chan struct{}), counts: map[string]map[string]*agent.Tally{}}
	p.wg.Go(p.receive)
	p.wg.Go(p.keepAlive)
	return p, nil
}

func (p *probe) close() {
	close(p.done)
	_ = p.conn.Close()
	p.wg.Wait()
}

func (p *probe) setPeers(addrs []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.peers = addrs
}

// harnessAddr returns the address from which the harness last sent a datagram. The address is
// invalid if the harness has not sent a datagram yet.
func (p *probe) harnessAddr() netip.Addr {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.client.Addr().Unmap()
}

func (p *probe) receive() {
	b := make([]byte, 1<<16)
	for {
		n, from, err := p.conn.ReadFromUDPAddrPort(b)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			continue
		}
		if d, ok := agent.DecodeDatagram(b[:n]); ok {
			p.record(from, d, n)
		}
	}
}

// record counts a datagram. A datagram without a token is not counted; it only tells the agent the
// harness's address.
func (p *probe) record(from netip.AddrPort, d agent.Datagram, size int) {
	now, token := time.Now(), d.Token
	p.mu.Lock()
	defer p.mu.Unlock()
	who := from.Addr().Unmap().String()
	if !slices.Contains(p.peers, who) {
		who, p.client = agent.Clients, from
	}
	if token == "" || len(token) > maxToken || d.Seq < 0 || d.Seq >= maxCount {
		return
	}
	if p.counts[token] == nil {
		if len(p.tokens) == maxTokens {
			delete(p.counts, p.tokens[0])
			p.tokens = p.tokens[1:]
		}
		p.tokens = append(p.tokens, token)
		p.counts[token] = map[string]*agent.Tally{}
	}
	if p.counts[token][who] == nil {
		p.counts[token][who] = &agent.Tally{}
	}
	p.counts[token][who].Add(d, size, now)
}

func (p *probe) count(token string) map[string]cluster.Quality {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := map[string]cluster.Quality{}
	for who, t := range p.counts[token] {
		out[who] = t.Quality()
	}
	return out
}

// send sends datagrams to each address in the background.
func (p *probe) send(token string, addrs []string, probes cluster.Probes) error {
	if probes.Count > maxCount {
		return fmt.Errorf("the request asks for %d datagrams; at most %d are allowed", probes.Count, maxCount)
	}
	var to []netip.AddrPort
	for _, a := range addrs {
		dst, err := p.resolve(a)
		if err != nil {
			return err
		}
		if dst.IsValid() {
			to = append(to, dst)
		}
	}
	p.wg.Go(func() {
		agent.Paced(p.done, probes, func(seq int) {
			b := agent.Datagram{Token: token, Seq: seq, Sent: time.Now().UnixNano()}.Encode(probes.Size)
			for _, dst := range to {
				// Ignore errors: an injected fault may be dropping outgoing packets.
				_, _ = p.conn.WriteToUDPAddrPort(b, dst)
			}
		})
	})
	return nil
}

// resolve returns the address and port for datagrams to addr. For Clients, this is the harness.
func (p *probe) resolve(addr string) (netip.AddrPort, error) {
	if addr == agent.Clients {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.client, nil
	}
	ip, err := netip.ParseAddr(addr)
	return netip.AddrPortFrom(ip, agent.Port), err
}

func (p *probe) keepAlive() {
	t := time.NewTicker(alive)
	defer t.Stop()
	for {
		select {
		case <-p.done:
			return
		case <-t.C:
		}
		if dst, err := p.resolve(agent.Clients); err == nil && dst.IsValid() {
			_, _ = p.conn.WriteToUDPAddrPort(agent.Datagram{}.Encode(0), dst)
		}
	}
}
