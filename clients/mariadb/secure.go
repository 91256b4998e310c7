package mariadb

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"

	"github.com/faultline-dev/faultline/clients"
)

// secure encrypts a driver's connection with TLS. If the driver itself used TLS, Wire.Inspect would
// see only encrypted data.
//
// To start TLS, secure inserts an SSLRequest packet before the login. The driver is unaware of this
// packet, so secure adjusts the sequence numbers for the rest of the login.
type secure struct {
	net.Conn // the raw connection; handles Close and deadlines

	encrypt func(net.Conn) (net.Conn, error)
	data    net.Conn  // the connection that carries data: Conn until TLS begins
	begun   bool      // whether TLS has begun
	ready   bool      // whether the login has ended
	packet  io.Reader // the rest of the current packet, until the login ends
	err     error     // why TLS failed; the driver does not return this error
}

// newSecure returns a connection that switches to TLS when the driver logs in.
func newSecure(ctx context.Context, raw net.Conn, access clients.Access, addr string) *secure {
	encrypt := func(c net.Conn) (net.Conn, error) { return clients.Encrypt(ctx, c, access.Config(addr)) }
	return &secure{Conn: raw, encrypt: encrypt, data: raw, packet: bytes.NewReader(nil)}
}

const (
	headLength = 4       // length of a packet (3 bytes) and its number (1 byte)
	loginStart = 32      // length of the part of the login that asks for TLS
	flagTLS    = 1 << 11 // in the client's capabilities, which are the first 4 bytes of the login
)

// Write implements net.Conn. The driver writes each login packet with a single call.
func (s *secure) Write(b []byte) (int, error) {
	if s.begun && !s.ready && b[3] == 0 { // the first command
		s.ready = true
	}
	if s.ready {
		return s.data.Write(b)
	}
	b = slices.Clone(b)
	if !s.begun {
		if s.err = s.begin(b); s.err != nil {
			return 0, s.err
		}
	}
	b[3]++
	return s.data.Write(b)
}

// begin asks the server for TLS and performs the handshake.
func (s *secure) begin(login []byte) error {
	if len(login) < headLength+loginStart {
		return errors.New("the login is too short")
	}
	login[headLength+1] |= flagTLS >> 8
	request := slices.Clone(login[:headLength+loginStart])
	request[0], request[1], request[2] = loginStart, 0, 0
	if _, err := s.Conn.Write(request); err != nil {
		return err
	}
	encrypted, err := s.encrypt(s.Conn)
	if errors.As(err, new(tls.RecordHeaderError)) {
		return errors.New("the server does not support TLS")
	}
	if err != nil {
		return err
	}
	s.data, s.begun = encrypted, true
	return nil
}

// Read implements net.Conn. Until the login ends, it reads one packet at a time, so that TLS can
// begin between two packets.
func (s *secure) Read(b []byte) (int, error) {
	if s.ready {
		return s.data.Read(b)
	}
	for {
		if n, err := s.packet.Read(b); n > 0 || !errors.Is(err, io.EOF) {
			return n, err
		}
		head := make([]byte, headLength)
		if _, err := io.ReadFull(s.data, head); err != nil {
			return 0, err
		}
		size := int64(head[0]) | int64(head[1])<<8 | int64(head[2])<<16
		if s.begun {
			head[3]--
		}
		s.packet = io.MultiReader(bytes.NewReader(head), io.LimitReader(s.data, size))
	}
}
