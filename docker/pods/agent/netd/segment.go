package netd

import (
	"encoding/binary"
	"net/netip"
	"slices"
)

// A segment is an IPv4 packet with a TCP header.
type segment []byte

// The flags in a TCP header, and their offset.
const (
	flagFIN, flagSYN, flagRST, flagACK = 0x01, 0x02, 0x04, 0x10
	flagsOffset                        = 13
)

// leastHeader is the length of an IPv4 header or a TCP header without options.
const leastHeader = 20

func (s segment) ipLength() int  { return int(s[0]&0x0f) * 4 }
func (s segment) tcp() []byte    { return s[s.ipLength():] }
func (s segment) tcpLength() int { return int(s.tcp()[12]>>4) * 4 }
func (s segment) flags() byte    { return s.tcp()[flagsOffset] }
func (s segment) data() []byte   { return s.tcp()[s.tcpLength():] }

// complete reports whether both headers are there. The other methods require that.
func (s segment) complete() bool {
	if len(s) < leastHeader || s.ipLength() < leastHeader || len(s) < s.ipLength()+leastHeader {
		return false
	}
	return s.tcpLength() >= leastHeader && len(s.tcp()) >= s.tcpLength()
}

func (s segment) from() netip.AddrPort { return endpoint(s[12:16], s.tcp()[0:2]) }
func (s segment) to() netip.AddrPort   { return endpoint(s[16:20], s.tcp()[2:4]) }

func endpoint(addr, port []byte) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte(addr)), binary.BigEndian.Uint16(port))
}

// halved returns a valid packet with the first half of the data.
func (s segment) halved() segment {
	const totalLength, ipChecksum, tcpChecksum, protocolTCP = 2, 10, 16, 6
	half := slices.Clone(s[:len(s)-len(s.data())/2])
	ip, tcp := half[:half.ipLength()], half.tcp()
	tcp[flagsOffset] &^= flagFIN

	binary.BigEndian.PutUint16(ip[totalLength:], uint16(len(half)))
	binary.BigEndian.PutUint16(ip[ipChecksum:], 0)
	binary.BigEndian.PutUint16(ip[ipChecksum:], checksum(ip))

	pseudoHeader := slices.Concat([]byte(ip[12:20]), []byte{0, protocolTCP})
	pseudoHeader = binary.BigEndian.AppendUint16(pseudoHeader, uint16(len(tcp)))
	binary.BigEndian.PutUint16(tcp[tcpChecksum:], 0)
	binary.BigEndian.PutUint16(tcp[tcpChecksum:], checksum(slices.Concat(pseudoHeader, tcp)))
	return half
}

// checksum returns the Internet checksum (RFC 1071).
func checksum(b []byte) uint16 {
	var sum uint32
	for pair := range slices.Chunk(b, 2) {
		sum += uint32(pair[0]) << 8
		if len(pair) == 2 {
			sum += uint32(pair[1])
		}
	}
	for sum > 0xffff {
		sum = sum&0xffff + sum>>16
	}
	return ^uint16(sum)
}
