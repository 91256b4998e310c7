package netd

import (
	"math/rand/v2"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// copyMark is the packet mark of the duplicates that the agent sends. The agent's own rules accept
// packets with this mark.
const copyMark = 0xfa017

// alter corrupts and duplicates the packet b with the probabilities in s. Each packet is corrupted
// and duplicated at most once.
func (p *packet) alter(b []byte, s agent.Shape) {
	head := int(b[0]&0x0f) * 4 // length of the IP header in bytes
	if p.bad == nil && chance(s.Corrupt) && len(b) > head && head > 0 {
		// The kernel verifies the checksum of the altered packet, and so detects the corruption.
		p.bad = slices.Clone(b)
		p.bad[head+rand.IntN(len(b)-head)] ^= 1 << rand.IntN(8) //nolint:forbidigo // packets depend on real time, so no seed could reproduce this
	}
	if p.twice == nil && chance(s.Duplicate) {
		p.twice = slices.Clone(b)
		if p.bad != nil {
			p.twice = p.bad
		}
	}
}

// copies is a raw socket that sends duplicates of packets, with their original headers.
type copies struct{ fd int }

func openCopies() (*copies, error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.IPPROTO_RAW)
	if err != nil {
		return nil, err
	}
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_MARK, copyMark); err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	return &copies{fd}, nil
}

// send sends a packet with its own IP header. It ignores errors, since packets may be lost.
func (c *copies) send(b []byte) {
	const destination = 16
	to := &unix.SockaddrInet4{Addr: [4]byte(b[destination : destination+4])}
	_ = unix.Sendto(c.fd, b, 0, to)
}

// close closes the socket, if c is not nil.
func (c *copies) close() {
	if c != nil {
		_ = unix.Close(c.fd)
	}
}
